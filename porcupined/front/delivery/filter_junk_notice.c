// SPDX-License-Identifier: GPL-2.0-or-later
/* A user who reads mail elsewhere never sees what stays here. The forwarding address gets a daily notice. */
#include <assert.h>
#include <errno.h>

#include "porcupined/envelope/forward_notice.h"
#include "porcupined/front/delivery/filter_owner.h"
#include "tools/lib/keel/cleanup.h"

static_assert(FORWARD_NOTICE_KEY_SIZE == SIEVE_KEY_SIZE, "the notice's key is among those of the account's script");

/* Returns 1 if the notice is due, 0 if it is not, or -errno. */
static int notice_prepare(struct owner *owner, struct forward_notice *notice)
{
	const struct filter *filter = owner->filter;
	int ret;

	notice->account = envelope_text(filter->envelope, owner->target->address);
	notice->hostname = filter->rules->hostname;
	notice->message_id = filter->message->entry.message_id;
	ret = forward_notice_build(notice);
	/* The job tests the key again, atomically. This test spares the account's limits. */
	if (!ret)
		ret = owner_key_exists(owner, notice->key);
	return ret < 0 ? ret : !ret;
}

static int notice_queue(struct owner *owner, const char *recipient)
{
	KEEL_CLEANUP(forward_notice_exit)
	struct forward_notice notice = { .cause = FORWARD_CAUSE_JUNK, .recipient = recipient };
	bool is_forbidden;
	int ret = owner_target_check(owner, recipient, &is_forbidden);

	if (ret || is_forbidden)
		return ret;
	ret = notice_prepare(owner, &notice);
	if (ret <= 0)
		return ret;
	return owner_entry_add(owner, notice.queued, recipient);
}

int owner_limit_notify(struct owner *owner, const char *recipient)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer path = { 0 };
	KEEL_CLEANUP(forward_notice_exit) struct forward_notice notice = { .cause = FORWARD_CAUSE_LIMIT };
	int ret;

	if (envelope_address_quote(&path, recipient, true))
		return -ENOMEM;
	notice.recipient = (const char *)path.data;
	ret = notice_prepare(owner, &notice);
	if (ret <= 0)
		return ret;
	/* A suspension holds the entries of this account. */
	notice.queued.entry.account = owner->account.address;
	notice.queued.entry.account_ref = envelope_keep_ref(owner->filter->envelope, owner->target);
	envelope_queue(owner->filter->envelope, owner->filter->message, &notice.queued);
	return 0;
}

static bool action_stores_junk(const struct sieve_action *action, bool is_spam)
{
	if (action->kind != SIEVE_STORE)
		return false;
	if (!action->mailbox)
		return is_spam;
	return !strcasecmp(action->mailbox, ENVELOPE_JUNK) || !strcasecmp(action->mailbox, "Spam");
}

static int redirect_notify(struct owner *owner, const char *address)
{
	const int ret = owner_domain_is_local(owner, address);

	/* A local address has received the message. */
	if (ret)
		return ret < 0 ? ret : 0;
	return notice_queue(owner, address);
}

int owner_junk_notify(struct owner *owner, const struct sieve_plan *plan)
{
	const struct sieve_forward *forward = owner->input.forward;
	bool is_in_junk = false, is_forwarded = false;
	int ret = 0;

	for (size_t i = 0; !ret && i < plan->n; i++) {
		const struct sieve_action *action = &plan->actions[i];

		is_in_junk |= action_stores_junk(action, owner->input.spam || owner->stays);
		if (action->kind != SIEVE_REDIRECT)
			continue;
		is_forwarded |= action->preset;
		if (owner->withheld && (owner->input.spam || owner->stays))
			ret = redirect_notify(owner, action->address);
	}
	if (!forward || !is_in_junk || is_forwarded)
		return ret;
	for (size_t i = 0; !ret && i < forward->n; i++)
		ret = notice_queue(owner, forward->targets[i]);
	return ret;
}

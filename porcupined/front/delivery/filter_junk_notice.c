// SPDX-License-Identifier: GPL-2.0-or-later
/* A user who reads mail elsewhere never sees Junk. The forwarding address gets a notice, at most once a day. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "porcupined/front/delivery/filter_owner.h"
#include "porcupined/message/message.h"
#include "tools/lib/keel/cleanup.h"

#define NOTICE_SECONDS 86400

/* It quotes nothing from the message, or the next server could take the site for a source of spam. */
static int notice_append(struct keel_buffer *out, const struct owner *owner, const char *id, const char *domain)
{
	const char *address = envelope_text(owner->filter->envelope, owner->target->address);

	keel_buffer_printf(out, "From: Mail system <postmaster@%s>\r\nTo: <%s>\r\nDate: ", domain, address);
	message_date_append(out, owner->input.now);
	return keel_buffer_printf(out,
				  "\r\nMessage-ID: <junk.%s@%s>\r\n"
				  "Subject: New mail in your Junk mailbox\r\n"
				  "Auto-Submitted: auto-generated\r\n"
				  "MIME-Version: 1.0\r\n"
				  "Content-Type: text/plain; charset=utf-8\r\n"
				  "Content-Transfer-Encoding: 8bit\r\n\r\n"
				  "Mail that looks like spam or like a forgery was not forwarded to you.\r\n"
				  "To read it, log in to this account and open its Junk mailbox:\r\n\r\n"
				  "    %s\r\n\r\n"
				  "Further messages that arrive there within a day get no notice.\r\n",
				  id, owner->filter->rules->hostname, address);
}

static int notice_queue(struct owner *owner, const char *recipient)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const char *account = owner->account.address, *domain = strrchr(account, '@') + 1;
	const uint64_t hash = filter_hash(filter_hash(0, account, strlen(account) + 1), recipient, strlen(recipient));
	char id[40], name[OWNER_KEY_SIZE], argument[OWNER_KEY_SIZE + STORE_ADDRESS_MAX + 24];
	struct envelope_queued queued = { .sender = "",
					  .flags = QUEUE_JOB_ONCE << QUEUE_JOB_SHIFT,
					  .entry = { .id = id, .signer = domain, .argument = argument },
					  .text = &text };
	uint8_t key[SIEVE_KEY_SIZE] = "junk";
	int ret;

	memcpy(key + sizeof(key) - sizeof(hash), &hash, sizeof(hash));
	/* The job tests the key again, atomically. This test spares the account's limits. */
	ret = owner_key_exists(owner, key);
	if (ret)
		return ret < 0 ? ret : 0;
	owner_key_name(key, name);
	snprintf(argument, sizeof(argument), "%d %s %s", NOTICE_SECONDS, name, account);
	snprintf(id, sizeof(id), "%" PRIx64 ".%016" PRIx64, owner->input.now, hash);
	if (notice_append(&text, owner, id, domain))
		return -ENOMEM;
	if (message_has_eight_bit(text.data, text.len))
		queued.flags |= QUEUE_EIGHT_BIT | QUEUE_UTF8;
	queued.entry.message_id = owner->filter->message->entry.message_id;
	return owner_entry_add(owner, queued, recipient);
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

	if (!owner->filter->rules->settings.forward_junk_notice)
		return 0;
	for (size_t i = 0; !ret && i < plan->n; i++) {
		const struct sieve_action *action = &plan->actions[i];

		is_in_junk |= action_stores_junk(action, owner->input.spam);
		if (action->kind != SIEVE_REDIRECT)
			continue;
		is_forwarded |= action->preset;
		if (owner->withheld && owner->input.spam)
			ret = redirect_notify(owner, action->address);
	}
	if (!forward || !is_in_junk || is_forwarded)
		return ret;
	for (size_t i = 0; !ret && i < forward->n; i++)
		ret = notice_queue(owner, forward->targets[i]);
	return ret;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Holding, releasing and removing queue entries. An operator or a filter can hold an entry, and so can the suspension
 * of its account; each must leave the other's hold alone. The hold after a theft replaces both, and ends only with a
 * retry that names the entry or its account. The sending node knows only QUEUE_HELD.
 */
#include "porcupined/admin/queue/queue_change.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/admin/queue/queue_select.h"
#include "porcupined/mail/queue/queue.h"
#include "tools/lib/keel/cleanup.h"

#define ACCOUNT_HOLDS (QUEUE_SUSPENDED | QUEUE_HELD_ALSO) /* either is set after a suspension or a theft */
#define ALL_HOLDS (QUEUE_HELD | ACCOUNT_HOLDS)

/* One command for the entries that were listed with (flags & mask) == value. */
struct step {
	uint32_t mask, value;
	enum mail_command command;
	enum store_change how;
	uint32_t flags;
};

static const struct step hold_steps[] = {
	{ QUEUE_SUSPENDED, 0, MAIL_FLAGS, STORE_ADD, QUEUE_HELD },
	{ QUEUE_SUSPENDED, QUEUE_SUSPENDED, MAIL_FLAGS, STORE_ADD, QUEUE_HELD | QUEUE_HELD_ALSO },
};
static const struct step suspend_steps[] = {
	{ QUEUE_HELD, 0, MAIL_FLAGS, STORE_ADD, QUEUE_HELD | QUEUE_SUSPENDED },
	{ ALL_HOLDS, QUEUE_HELD, MAIL_FLAGS, STORE_ADD, ALL_HOLDS },
};
/* QUEUE_HELD_ALSO without QUEUE_SUSPENDED marks the hold after a theft. */
static const struct step theft_steps[] = {
	{ .command = MAIL_FLAGS, .how = STORE_ADD, .flags = QUEUE_HELD | QUEUE_HELD_ALSO },
	{ .command = MAIL_FLAGS, .how = STORE_TAKE, .flags = QUEUE_SUSPENDED },
};
static const struct step resume_steps[] = {
	{ QUEUE_SUSPENDED | QUEUE_HELD_ALSO, QUEUE_SUSPENDED, MAIL_FLAGS, STORE_TAKE, ALL_HOLDS },
	{ QUEUE_HELD_ALSO, QUEUE_HELD_ALSO, MAIL_FLAGS, STORE_TAKE, QUEUE_SUSPENDED | QUEUE_HELD_ALSO },
};
/* The node that sends the entry learns of the retry through its watch; a later one, from the entry's MODSEQ. */
static const struct step retry_steps[] = {
	{ 0, 0, MAIL_FLAGS, STORE_ADD, QUEUE_RETRY },
	{ 0, 0, MAIL_FLAGS, STORE_TAKE, QUEUE_RETRY | ALL_HOLDS },
};
static const struct step spare_step = { ACCOUNT_HOLDS, ACCOUNT_HOLDS, MAIL_FLAGS, STORE_TAKE, QUEUE_HELD_ALSO };
static const struct step remove_step = { .command = MAIL_PURGE };

static int step_run(const struct admin *admin, const struct queue_entries *entries, const struct step *step)
{
	struct store_message *batch = calloc(MAIL_MESSAGES_MAX, sizeof(*batch));
	uint8_t outcomes[MAIL_MESSAGES_MAX];
	int ret = batch ? 0 : -ENOMEM;

	for (size_t i = 0; !ret && i < entries->n;) {
		const struct store_account account = queue_entries_account(entries, i);
		struct mail_submit submit = { .command = step->command,
					      .account = &account,
					      .messages = batch,
					      .how = step->how,
					      .flags = step->flags,
					      .unchanged_since = UINT64_MAX,
					      .outcomes = step->command == MAIL_FLAGS ? outcomes : NULL };
		const struct store_id queue = entries->messages[i].mailbox;

		for (; i < entries->n && submit.n_messages < MAIL_MESSAGES_MAX; i++) {
			if (memcmp(&entries->messages[i].mailbox, &queue, sizeof(queue)) != 0)
				break;
			if ((entries->messages[i].flags & step->mask) == step->value)
				batch[submit.n_messages++] = entries->messages[i];
		}
		if (submit.n_messages)
			ret = admin_submit(admin->mail, &submit);
	}
	free(batch);
	return ret;
}

static int steps_run(const struct admin *admin, const struct queue_entries *entries, const struct step *steps, size_t n)
{
	int ret = 0;

	for (size_t i = 0; !ret && i < n; i++)
		ret = step_run(admin, entries, &steps[i]);
	return ret;
}

/* Keeps the entries with (flags & mask) == value. */
static void entries_keep(struct queue_entries *entries, uint32_t mask, uint32_t value)
{
	size_t kept = 0;

	for (size_t i = 0; i < entries->n; i++)
		if ((entries->messages[i].flags & mask) == value)
			entries->messages[kept++] = entries->messages[i];
	entries->n = kept;
}

/* A retry does not end a claim: that would send a message which has probably arrived. */
static void claims_explain(const struct admin *admin, const struct queue_entries *entries, json_t *result)
{
	size_t n = 0;

	for (size_t i = 0; mail_replicated(admin->mail) && i < entries->n; i++)
		n += (entries->messages[i].flags & QUEUE_CLAIMED) != 0;
	if (!n)
		return;
	json_object_set_new(result, "claimed", json_integer((json_int_t)n));
	json_object_set_new(
		result, "note",
		json_sprintf("not retried yet, because a node has sent the message and has recorded no reply: %zu\n"
			     "the wait ends when that node records the reply or is known to have restarted, "
			     "or after queue.claim_timeout",
			     n));
}

/* ret is the result of the commands. */
static int change_finish(const struct admin *admin, const struct queue_entries *entries, int ret,
			 struct keel_buffer *error)
{
	if (ret)
		return admin_change_failed(admin, ret, "not changed", error);
	if (!entries->unreadable)
		return 0;
	return admin_say(error, -EAGAIN, "changed %zu entries, but %zu of the shards' queues cannot be read%s",
			 entries->n, entries->unreadable, remedy_see("cluster status").text);
}

/* ---- accounts ---- */

static int account_find(const struct admin *admin, const char *address, struct queue_entries *entries,
			struct keel_buffer *error)
{
	struct queue_selection selection = { .entry = 0 };

	snprintf(selection.account, sizeof(selection.account), "%s", address);
	return queue_entries_find(admin, &selection, entries, error);
}

int queue_account_suspend(const struct admin *admin, const char *address, size_t *n, struct keel_buffer *error)
{
	KEEL_CLEANUP(queue_entries_free) struct queue_entries entries = { .n = 0 };
	const int ret = account_find(admin, address, &entries, error);

	if (ret)
		return ret;
	*n = entries.n;
	return change_finish(admin, &entries, steps_run(admin, &entries, suspend_steps, KEEL_COUNT(suspend_steps)),
			     error);
}

int queue_account_hold(const struct admin *admin, const char *address, size_t *n, struct keel_buffer *error)
{
	KEEL_CLEANUP(queue_entries_free) struct queue_entries entries = { .n = 0 };
	const int ret = account_find(admin, address, &entries, error);

	if (ret)
		return ret;
	*n = entries.n;
	return change_finish(admin, &entries, steps_run(admin, &entries, theft_steps, KEEL_COUNT(theft_steps)), error);
}

int queue_account_resume(const struct admin *admin, const char *address, size_t *n, struct keel_buffer *error)
{
	KEEL_CLEANUP(queue_entries_free) struct queue_entries entries = { .n = 0 };
	const int ret = account_find(admin, address, &entries, error);

	if (ret)
		return ret;
	entries_keep(&entries, QUEUE_SUSPENDED, QUEUE_SUSPENDED);
	*n = entries.n;
	return change_finish(admin, &entries, steps_run(admin, &entries, resume_steps, KEEL_COUNT(resume_steps)),
			     error);
}

/* ---- verbs ---- */

static bool entries_are_held(const struct queue_entries *entries)
{
	for (size_t i = 0; i < entries->n; i++) {
		const uint32_t flags = entries->messages[i].flags;

		if (!(flags & (flags & QUEUE_SUSPENDED ? QUEUE_HELD_ALSO : QUEUE_HELD)))
			return false;
	}
	return true;
}

static int request_run(const struct admin *admin, json_t *request, const struct step *steps, size_t n, json_t **result,
		       struct keel_buffer *error)
{
	KEEL_CLEANUP(queue_entries_free) struct queue_entries entries = { .n = 0 };
	struct queue_selection selection;
	int ret = queue_selection_parse(request, false, &selection, error);

	if (!ret)
		ret = queue_entries_find(admin, &selection, &entries, error);
	if (ret)
		return ret;
	ret = steps_run(admin, &entries, steps, n);
	*result = json_pack("{s:I}", "entries", (json_int_t)entries.n);
	if (!ret)
		verb_result_set_changed(*result, steps == hold_steps ? !entries_are_held(&entries) : entries.n > 0);
	return change_finish(admin, &entries, ret, error);
}

/* Whether it selects all mail of one domain, or all mail. */
static bool selection_is_whole(const struct queue_selection *selection)
{
	return !selection->entry && !*selection->account && !selection->sender && !selection->address;
}

/* Returns a note for the operator. The queued entries are held even if the setting cannot be stored. */
static json_t *domain_hold(const struct admin *admin, const char *domain, bool *changed)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	int ret;

	if (!admin->queue_domain_hold)
		return json_sprintf("later mail for %s is not held: the node is not running", domain);
	ret = admin->queue_domain_hold(admin, domain, true, &why);
	*changed = ret > 0;
	/* remedy_hint() would make the retry the remedy of a later error. */
	if (ret >= 0 && remedy_audience(admin->principal) == REMEDY_FOR_PAGE)
		return json_sprintf("later mail for %s is held too, until a retry of the domain", domain);
	if (ret >= 0)
		return json_sprintf("later mail for %s is held too, until porcupinectl queue retry %s", domain, domain);
	return json_sprintf("later mail for %s is not held: %s", domain,
			    why.len ? keel_buffer_text(&why) : strerror(-ret));
}

ADMIN_RUN(admin_queue_hold)
{
	struct queue_selection selection;
	json_auto_t *note = NULL;
	bool holds_domain = false;
	int ret = queue_selection_parse(request, false, &selection, error);

	if (ret)
		return ret;
	if (selection_is_whole(&selection) && *selection.domain)
		note = domain_hold(admin, selection.domain, &holds_domain);
	ret = request_run(admin, request, hold_steps, KEEL_COUNT(hold_steps), result, error);
	if (!ret && note)
		json_object_set(*result, "note", note);
	if (holds_domain)
		verb_result_set_changed(*result, true);
	return ret;
}

ADMIN_RUN(admin_queue_remove)
{
	return request_run(admin, request, &remove_step, 1, result, error);
}

ADMIN_RUN(admin_queue_retry)
{
	KEEL_CLEANUP(queue_entries_free) struct queue_entries entries = { .n = 0 };
	struct queue_selection selection;
	size_t found;
	int released = 0;
	int ret = queue_selection_parse(request, false, &selection, error);

	if (!ret && admin->queue_domain_hold && selection_is_whole(&selection))
		released = admin->queue_domain_hold(admin, *selection.domain ? selection.domain : NULL, false, error);
	if (released < 0)
		return released;
	if (!ret)
		ret = queue_entries_find(admin, &selection, &entries, error);
	if (ret)
		return ret;
	found = entries.n;
	/* Only a request that names the entry or its account overrides a suspension or a theft's hold. */
	if (!selection.entry && !*selection.account) {
		ret = step_run(admin, &entries, &spare_step);
		entries_keep(&entries, ACCOUNT_HOLDS, 0);
	}
	if (!ret)
		ret = steps_run(admin, &entries, retry_steps, KEEL_COUNT(retry_steps));
	*result = json_pack("{s:I}", "entries", (json_int_t)entries.n);
	verb_result_set_changed(*result, released || (found && !ret));
	ret = change_finish(admin, &entries, ret, error);
	if (ret)
		return ret;
	claims_explain(admin, &entries, *result);
	if (found > entries.n)
		json_object_set_new(*result, "suspended", json_integer((json_int_t)(found - entries.n)));
	return 0;
}

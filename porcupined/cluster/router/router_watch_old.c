// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Until an upgrade from release 0.6.0 is finished, a watch asks another node in three steps: it finds the mailbox,
 * subscribes, and lists all messages. Each step is a try of the same call, on the host's thread.
 */
#include <sys/param.h>

#include "porcupined/cluster/router/router_state.h"
#include "porcupined/mail/mirror.h"
#include "porcupined/mail/wire/rows.h"

bool router_old_watch_continues(const struct router_call *call)
{
	const struct router_watch *watch = ((struct router_hold *)call->arg)->watch;

	/* A try that has failed may have left results, or a subscription. */
	return watch->step != ROUTER_STEP_NONE && watch->step_generation == call->generation &&
	       watch->step_tries == call->tries;
}

void router_old_watch_prepare(struct router_call *call)
{
	struct router_hold *hold = call->arg;
	struct router_watch *watch = hold->watch;
	struct mail_call mode = call->request.call;

	if (watch->step == ROUTER_STEP_NONE) {
		watch->step = store_id_is_hidden(&watch->mailbox) ? ROUTER_STEP_SUBSCRIBE : ROUTER_STEP_FIND;
		watch->changes->mailbox = (struct store_mailbox){ .id = watch->mailbox };
	} else if (!store_id_is_hidden(&watch->mailbox)) {
		mode.synced = true;
	}
	if (watch->step == ROUTER_STEP_SUBSCRIBE) {
		mode.op = MAIL_OP_WATCH;
		call->request.watch = (struct mail_watch){ .call = mode,
							   .account = &hold->account,
							   .mailbox = watch->changes->mailbox.id,
							   .keywords = &watch->names };
		return;
	}
	mode.op = MAIL_OP_LIST;
	call->request.list = (struct mail_list){ .call = mode, .kind = MAIL_LIST_MAILBOXES, .account = &hold->account };
	if (watch->step == ROUTER_STEP_FIND) {
		keel_buffer_clear(&call->rows);
		rows_collect(&call->request.list, &call->rows);
		return;
	}
	call->request.list.kind = MAIL_LIST_MESSAGES;
	call->request.list.mailbox = watch->changes->mailbox.id;
	call->request.list.sets = &watch->sets;
}

static int mailbox_match(const struct store_mailbox *mailbox, void *arg)
{
	struct mail_changes *changes = arg;

	if (changes->name && strcmp(mailbox->name, changes->name) != 0)
		return 0;
	if (!changes->name && memcmp(&mailbox->id, &changes->mailbox.id, sizeof(mailbox->id)) != 0)
		return 0;
	changes->mailbox = *mailbox;
	return 1;
}

static int mailbox_take(struct router_call *call, struct mail_changes *changes)
{
	const struct mail_list match = { .kind = MAIL_LIST_MAILBOXES, .each_mailbox = mailbox_match, .arg = changes };
	const int ret = rows_visit(&match, &call->rows);

	if (ret <= 0)
		return ret ?: -ENOENT;
	return changes->limit && changes->mailbox.usage.messages > changes->limit ? -E2BIG : 0;
}

static int messages_take(struct mail_list *list, struct mail_changes *changes)
{
	KEEL_AUTO_FREE struct store_message *messages = keel_take(list->messages);
	struct store_mailbox *mailbox = &changes->mailbox;

	mail_changes_free(changes);
	changes->is_whole = true;
	changes->is_exact = false;
	mailbox->usage.messages = list->n;
	for (size_t i = 0; i < list->n; i++) {
		mailbox->highestmodseq = MAX(mailbox->highestmodseq, messages[i].modseq);
		mailbox->uidnext = MAX(mailbox->uidnext, messages[i].uid + 1);
	}
	return keel_buffer_append(&changes->messages, messages, list->n * sizeof(*messages));
}

int router_old_watch_accept(struct router_call *call)
{
	struct router_hold *hold = call->arg;
	struct router_watch *watch = hold->watch;
	int ret;

	router_check_thread(call->router);
	if (watch->step == ROUTER_STEP_LIST) {
		ret = messages_take(&call->request.list, watch->changes);
		if (ret)
			return ret;
		/* The subscription has been lost meanwhile. */
		if (hold->generation != call->generation)
			return -EREMOTE;
		watch->step = ROUTER_STEP_NONE;
		return 0;
	}
	if (watch->step == ROUTER_STEP_FIND) {
		ret = mailbox_take(call, watch->changes);
	} else {
		router_watch_names_take(hold);
		ret = router_hold_attach(hold, call);
	}
	if (ret)
		return ret;
	watch->step++;
	watch->step_generation = call->generation;
	watch->step_tries = call->tries;
	return -EREMOTE;
}

/* ---- events ---- */

/* Returns whether the owner knows the message, which it does after an arrival. */
static bool lsn_is_known(struct keel_buffer *lsns, uint64_t lsn, bool arrives)
{
	size_t offset;

	if (mirror_array_find(lsns, sizeof(lsn), lsn, &offset))
		return true;
	if (arrives)
		mirror_array_insert(lsns, offset, &lsn, sizeof(lsn));
	return arrives;
}

void router_old_watch_remember(struct router_watch *watch)
{
	size_t n;
	const struct store_message *messages = mail_changes_messages(watch->changes, &n);

	keel_buffer_free(&watch->known_lsns);
	watch->is_inexact = !watch->changes->is_exact;
	for (size_t i = 0; watch->is_inexact && i < n; i++)
		lsn_is_known(&watch->known_lsns, messages[i].lsn, true);
}

/*
 * The listing's MODSEQ is that of its messages, so it does not cover the last changes of a message that it lacks. Their
 * events would report an expunge twice, or that of a message which the owner has never seen.
 */
bool router_old_watch_admits(struct router_watch *watch, const struct router_event *e)
{
	if (!watch->is_inexact || watch->known_lsns.failed)
		return true;
	return lsn_is_known(&watch->known_lsns, e->message.lsn, e->event == STORE_ARRIVED);
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/jobs/junk/gesture.h"

#include <stdio.h>

#include "porcupined/message/use.h"

/* ---- mailboxes ---- */

struct transfer_end {
	const struct store_id *id;
	char name[STORE_NAME_MAX];
	uint32_t uses; /* its own and its ancestors' */
};

struct transfer {
	struct transfer_end from, to;
	bool has_had_junk;
};

static int transfer_take_name(const struct store_mailbox *mailbox, void *arg)
{
	struct transfer *transfer = arg;

	if (!memcmp(&mailbox->id, transfer->from.id, sizeof(mailbox->id)))
		snprintf(transfer->from.name, sizeof(transfer->from.name), "%s", mailbox->name);
	if (!memcmp(&mailbox->id, transfer->to.id, sizeof(mailbox->id)))
		snprintf(transfer->to.name, sizeof(transfer->to.name), "%s", mailbox->name);
	return 0;
}

static bool name_is_within(const char *name, const char *ancestor)
{
	const size_t len = strlen(ancestor);

	return !strncmp(name, ancestor, len) && (!name[len] || name[len] == '/');
}

static int transfer_take_uses(const struct store_mailbox *mailbox, void *arg)
{
	const struct message_use_claim claim = { mailbox->name, mailbox->uses, mailbox->uses_lsn };
	struct transfer *transfer = arg;
	uint64_t score;

	if (!transfer->has_had_junk && mailbox->uidnext > 1)
		transfer->has_had_junk = message_use_score(&claim, &score) & MESSAGE_USE_JUNK;
	if (name_is_within(transfer->from.name, mailbox->name))
		transfer->from.uses |= message_use_score(&claim, &score);
	if (name_is_within(transfer->to.name, mailbox->name))
		transfer->to.uses |= message_use_score(&claim, &score);
	return 0;
}

static int transfer_list(struct mail *mail, const struct store_account *account, struct transfer *transfer,
			 int (*each)(const struct store_mailbox *mailbox, void *arg))
{
	struct mail_list list = { .call.synced = true,
				  .kind = MAIL_LIST_MAILBOXES,
				  .account = account,
				  .each_mailbox = each,
				  .arg = transfer };

	return mail_list(mail, &list) == MAIL_DONE ? 0 : list.call.error;
}

int gesture_locate(struct gesture *gesture, struct mail *mail, const struct store_id *source)
{
	struct transfer transfer = { .from.id = source, .to.id = &gesture->mailbox };
	int ret = transfer_list(mail, &gesture->account, &transfer, transfer_take_name);

	if (!ret)
		ret = transfer_list(mail, &gesture->account, &transfer, transfer_take_uses);
	gesture->uses = transfer.to.uses;
	gesture->former_uses = transfer.from.uses;
	gesture->may_rescue = transfer.has_had_junk && !strcmp(transfer.to.name, "INBOX");
	return ret;
}

/* ---- meanings ---- */

bool gesture_crosses_junk(const struct gesture *gesture)
{
	if (gesture->uses & MESSAGE_USE_JUNK)
		return !(gesture->former_uses & MESSAGE_USE_JUNK);
	return gesture->former_uses & MESSAGE_USE_JUNK && !(gesture->uses & MESSAGE_USE_TRASH);
}

static enum sender_evidence copy_interpret(const struct gesture *gesture, struct junk_evidence *message)
{
	enum junk_label label;

	/* As junk_keywords_overrule() leaves it. */
	if (gesture_crosses_junk(gesture)) {
		message->has_junk_keyword = message->has_wanted_keyword = false;
		message->is_rescued = gesture->former_uses & MESSAGE_USE_JUNK;
	}
	label = junk_label(message);
	if (label == JUNK_LABEL_JUNK) {
		/* A client may delete a message so soon after its keyword that the job finds it only in Trash. */
		const bool is_discarded = gesture->uses & (MESSAGE_USE_JUNK | MESSAGE_USE_TRASH);

		return is_discarded && !(gesture->former_uses & MESSAGE_USE_JUNK) ? SENDER_JUNKED : SENDER_NO_EVIDENCE;
	}
	if (label != JUNK_LABEL_WANTED)
		return SENDER_NO_EVIDENCE;
	if (message->is_rescued)
		return SENDER_RESCUED;
	/* "Send and archive" moves a message before the job has read it. */
	return gesture->n == 1 && message->is_answered ? SENDER_ANSWERED_BEFORE : SENDER_NO_EVIDENCE;
}

static enum sender_evidence append_interpret(const struct gesture *gesture, const struct junk_evidence *message)
{
	if (junk_label(message) == JUNK_LABEL_JUNK)
		return SENDER_JUNKED;
	/* Only its header shows whether an upload is a rescue. */
	return gesture->may_rescue && gesture->n == 1 ? SENDER_UPLOADED : SENDER_NO_EVIDENCE;
}

static bool gesture_answers(const struct gesture *gesture)
{
	return gesture->how != STORE_TAKE && gesture->named.flags & STORE_ANSWERED;
}

static enum sender_evidence flags_interpret(const struct gesture *gesture, const struct junk_keywords *keywords,
					    struct junk_evidence *message)
{
	const bool sets = gesture->how != STORE_TAKE, is_in_junk = gesture->uses & MESSAGE_USE_JUNK;
	const bool names_junk = keyword_masks_meet(&gesture->named, &keywords->junk);
	const bool names_wanted = keyword_masks_meet(&gesture->named, &keywords->wanted);
	enum junk_label label;

	message->is_rescued = names_junk && !sets;
	label = junk_label(message);
	if (label == JUNK_LABEL_JUNK && names_junk && sets)
		return is_in_junk ? SENDER_JUNKED_AGAIN : SENDER_JUNKED;
	if (label != JUNK_LABEL_WANTED)
		return SENDER_NO_EVIDENCE;
	if (message->is_rescued)
		return is_in_junk ? SENDER_RESCUED : SENDER_UNMARKED;
	if (is_in_junk && names_wanted && sets)
		return SENDER_RESCUED;
	if (!gesture_answers(gesture))
		return SENDER_NO_EVIDENCE;
	if (gesture->how == STORE_ADD)
		return SENDER_ANSWERED;
	return gesture->n == 1 ? SENDER_ANSWERED_BEFORE : SENDER_NO_EVIDENCE;
}

/* An opinion that the message had before the gesture teaches nothing new. */
static enum junk_label lesson_find(const struct gesture *gesture, enum junk_label label, enum sender_evidence evidence)
{
	if (label == JUNK_LABEL_NONE || label == JUNK_LABEL_READ)
		return JUNK_LABEL_NONE;
	if (evidence != SENDER_NO_EVIDENCE)
		return label;
	if (label == JUNK_LABEL_JUNK)
		return JUNK_LABEL_NONE;
	return gesture->action != GESTURE_FLAGS || gesture_answers(gesture) ? label : JUNK_LABEL_NONE;
}

static struct store_message message_get(const struct gesture *gesture, const struct gesture_message *message)
{
	return (struct store_message){ .mailbox = gesture->mailbox,
				       .lsn = message->lsn,
				       .flags = message->flags,
				       .keyword_digest = message->keyword_digest };
}

static int message_interpret(const struct gesture *gesture, struct junk_keywords *keywords,
			     struct gesture_message *message)
{
	const struct store_message stored = message_get(gesture, message);
	struct junk_evidence facts = { .uses = gesture->uses };
	const int ret = junk_evidence_read(keywords, &stored, &facts);

	if (ret)
		return ret;
	if (gesture->action == GESTURE_COPY)
		message->evidence = copy_interpret(gesture, &facts);
	else if (gesture->action == GESTURE_APPEND)
		message->evidence = append_interpret(gesture, &facts);
	else
		message->evidence = flags_interpret(gesture, keywords, &facts);
	message->lesson = lesson_find(gesture, junk_label(&facts), message->evidence);
	return 0;
}

static bool gesture_has_keywords(const struct gesture *gesture)
{
	for (size_t i = 0; i < gesture->n; i++)
		if (gesture->messages[i].flags & KEYWORD_FLAGS || gesture->messages[i].keyword_digest)
			return true;
	return gesture_crosses_junk(gesture) || !keyword_mask_is_empty(&gesture->named);
}

int gesture_interpret(struct gesture *gesture, struct junk_keywords *keywords)
{
	int ret = 0;

	if (gesture_has_keywords(gesture))
		ret = junk_keywords_load(keywords);
	for (size_t i = 0; !ret && i < gesture->n; i++)
		ret = message_interpret(gesture, keywords, &gesture->messages[i]);
	return ret;
}

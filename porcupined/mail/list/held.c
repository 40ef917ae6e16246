// SPDX-License-Identifier: GPL-2.0-or-later
/* Held messages are those of the list's INBOX. Their delivered-to text is "ID REASON". */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "porcupined/mail/list/state.h"
#include "porcupined/message/message.h"
#include "porcupined/mail/queue/queue.h"
#include "tools/lib/keel/cleanup.h"

#define MESSAGE_ID_MAX 255 /* bytes, for the trace */

int list_held_list(const struct list_state *state, uint64_t now, struct clock_reading clock,
		   struct keel_buffer *messages)
{
	struct mail_list list = { .kind = MAIL_LIST_MESSAGES,
				  .account = &state->account,
				  .mailbox = state->account.id };
	struct mail_submit expunge = { .command = MAIL_EXPUNGE, .account = &state->account };

	if (mail_list(state->mail, &list) != MAIL_DONE)
		return list.call.error;
	expunge.messages = list.messages;
	for (size_t i = 0; i < list.n; i++) {
		const uint64_t date = list.messages[i].date, term = LIST_HELD_DAYS * LIST_DAY;

		if (date + term > now)
			keel_buffer_append(messages, &list.messages[i], sizeof(*list.messages));
		else if (clock_reading_age(&clock, date) >= term && expunge.n_messages < MAIL_MESSAGES_MAX)
			list.messages[expunge.n_messages++] = list.messages[i];
	}
	/* After a failure, the next listing tries again. */
	if (expunge.n_messages)
		mail_submit(state->mail, &expunge);
	free(list.messages);
	return messages->failed;
}

int list_held_read(const struct list_state *state, struct list_held *held, size_t max, struct keel_buffer *text)
{
	KEEL_CLEANUP(mail_read_close)
	struct mail_read read = { .account = &state->account, .mailbox = state->account.id, .lsn = held->message.lsn };
	const char *reason;

	if (mail_read_open(state->mail, &read) != MAIL_DONE)
		return read.call.error;
	reason = strchr(read.delivered_to, ' ');
	snprintf(held->id, sizeof(held->id), "%s", read.delivered_to);
	held->reason = list_reason_find(reason ? reason + 1 : "");
	while (max && text->len < max && mail_read_next(&read) == MAIL_DONE && read.len)
		if (keel_buffer_append(text, read.data, read.len))
			return text->failed;
	return read.call.error;
}

int list_held_find(const struct list_state *state, const char *id, uint64_t now, struct clock_reading clock,
		   struct list_held *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer messages = { 0 };
	int ret = list_held_list(state, now, clock, &messages);

	for (size_t at = messages.len; at && (!ret || ret == -ENOENT); at -= sizeof(out->message)) {
		memcpy(&out->message, messages.data + at - sizeof(out->message), sizeof(out->message));
		ret = list_held_read(state, out, 0, NULL);
		if (!ret && !strcasecmp(out->id, id))
			return 0;
	}
	return ret ? ret : -ENOENT;
}

static int update_deliver(struct mail *mail, struct mail_submit *update, struct store_delivery delivery,
			  struct message_text text)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer front = { 0 };
	KEEL_CLEANUP(mail_body_close) struct mail_body body = { 0 };
	struct mail_submit submit = *update;
	int ret = message_front_append(&front, "", delivery.delivered_to);

	if (!ret)
		ret = mail_body_open_accepted(mail, &body);
	if (!ret)
		ret = mail_body_append(&body, text.at, text.len);
	if (ret)
		return ret;
	delivery.return_path = "";
	delivery.size = text.len + front.len;
	submit.body = &body;
	submit.deliveries = &delivery;
	submit.n_deliveries = 1;
	mail_submit(mail, &submit);
	return submit.call.error;
}

int list_held_add(const struct list_state *state, const struct list_held *held, struct message_text text,
		  struct mail_submit *update)
{
	char label[LIST_KEY_SIZE];

	snprintf(label, sizeof(label), "%s %s", held->id, list_reasons[held->reason].key);
	return update_deliver(state->mail, update,
			      (struct store_delivery){ .account = state->account.id,
						       .bucket = state->account.bucket,
						       .flags = held->message.flags,
						       .delivered_to = label },
			      text);
}

int list_held_decide(const struct list_state *state, struct list_held *held, bool approve)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 }, entry = { 0 }, message_id = { 0 };
	struct mail_submit update = {
		.command = MAIL_UPDATE, .account = &state->account, .messages = &held->message, .n_messages = 1
	};
	struct store_delivery delivery = { .queued = true, .flags = QUEUE_JOB_LIST << QUEUE_JOB_SHIFT };
	char argument[LIST_ADDRESS_SIZE + LIST_KEY_SIZE];
	struct list_message message;
	int ret = list_held_read(state, held, SIZE_MAX, &text);

	if (!ret)
		ret = list_message_read(&message, &state->list, &(struct list_arrival){ "" }, text.data, text.len);
	if (!ret)
		ret = list_line_append(&message_id, message.message_id, MESSAGE_ID_MAX);
	if (ret)
		return ret;
	snprintf(argument, sizeof(argument), "%s %s %s", state->list.address, approve ? "approve" : "reject",
		 list_reasons[held->reason].key);
	keel_buffer_puts(&entry, state->list.address);
	if (queue_entry_append(&entry,
			       &(struct queue_entry){ held->id, keel_buffer_text(&message_id), .argument = argument }))
		return -ENOMEM;
	delivery.flags |= held->message.flags & LIST_HELD_UTF8 ? QUEUE_UTF8 : 0;
	delivery.flags |= held->message.flags & LIST_HELD_UNPROVEN ? QUEUE_UNPROVEN : 0;
	delivery.delivered_to = keel_buffer_text(&entry);
	return update_deliver(state->mail, &update, delivery, message.text);
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/queue/delegate.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/queue/claim.h"
#include "tools/lib/keel/cleanup.h"

#define ABANDONED_SECONDS 10 /* without a poll */

/* ---- the encoding ---- */

static void text_encode(struct keel_buffer *out, const void *text, size_t len)
{
	keel_buffer_le32(out, (uint32_t)len);
	keel_buffer_append(out, text, len);
}

static void text_decode(struct keel_cursor *in, char *out, size_t size)
{
	const size_t len = keel_cursor_le32(in);
	const uint8_t *text = keel_cursor_take(in, len);

	snprintf(out, size, "%.*s", text ? (int)len : 0, text ? (const char *)text : "");
}

void delegate_entry_encode(const struct item *item, struct tls_need need, struct keel_buffer *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer envelope = { 0 };
	const struct store_message *message = &item->message;

	keel_buffer_putc(out, need.policy);
	keel_buffer_putc(out, need.level);
	keel_buffer_le16(out, item->queue->account.bucket);
	keel_buffer_append(out, &message->mailbox, sizeof(message->mailbox));
	keel_buffer_append(out, &message->id, sizeof(message->id));
	keel_buffer_append(out, &message->body, sizeof(message->body));
	keel_buffer_le64(out, message->lsn);
	keel_buffer_le64(out, message->modseq);
	keel_buffer_le64(out, message->date);
	keel_buffer_le64(out, message->size);
	keel_buffer_le32(out, message->uid);
	keel_buffer_le32(out, message->flags);
	keel_buffer_append(&envelope, item->sender, strlen(item->sender) + 1);
	keel_buffer_puts(&envelope, item->recipient);
	if (queue_entry_append(&envelope, &item->entry))
		out->failed = envelope.failed;
	text_encode(out, envelope.data, envelope.len);
}

/* Returns the sender with the recipient behind it, to free(); NULL if the entry is malformed or memory is short. */
static char *entry_decode(struct keel_cursor *in, struct tls_need *need, uint16_t *bucket,
			  struct store_message *message)
{
	const uint8_t *text;
	char *envelope;
	size_t len;

	need->policy = keel_cursor_u8(in);
	need->level = keel_cursor_u8(in);
	*bucket = keel_cursor_le16(in);
	keel_cursor_copy(in, &message->mailbox, sizeof(message->mailbox));
	keel_cursor_copy(in, &message->id, sizeof(message->id));
	keel_cursor_copy(in, &message->body, sizeof(message->body));
	message->lsn = keel_cursor_le64(in);
	message->modseq = keel_cursor_le64(in);
	message->date = keel_cursor_le64(in);
	message->size = keel_cursor_le64(in);
	message->uid = keel_cursor_le32(in);
	message->flags = keel_cursor_le32(in);
	len = keel_cursor_le32(in);
	text = keel_cursor_take(in, len);
	if (!text || !memchr(text, '\0', len) || *bucket >= STORE_BUCKETS)
		return NULL;
	envelope = calloc(1, len + 1);
	return envelope ? memcpy(envelope, text, len) : NULL;
}

static void result_encode(struct keel_buffer *out, enum delegate_state state, const struct item *item)
{
	const struct smtp_outcome *outcome;

	keel_buffer_putc(out, state);
	if (state == DELEGATE_OPEN)
		return;
	keel_buffer_le64(out, item && state != DELEGATE_SETTLED && claim_is_own(item) ? item->claimed_at : 0);
	if (!item || state != DELEGATE_DEFERRED)
		return;
	outcome = &item->reply->outcome;
	keel_buffer_le16(out, outcome->code);
	text_encode(out, outcome->status, strlen(outcome->status));
	text_encode(out, outcome->text, strlen(outcome->text));
	text_encode(out, item->reply->server, strlen(item->reply->server));
}

bool delegate_result_decode(struct keel_cursor *in, struct delegate_result *result)
{
	struct smtp_outcome *outcome = &result->reply.outcome;
	const unsigned state = keel_cursor_u8(in);

	if (state > DELEGATE_UNTRIED)
		return false;
	*result = (struct delegate_result){ .state = state, .reply.outcome.fate = SMTP_FATE_LATER };
	if (state != DELEGATE_OPEN)
		result->claimed_at = keel_cursor_le64(in);
	if (state == DELEGATE_DEFERRED) {
		outcome->code = keel_cursor_le16(in);
		text_decode(in, outcome->status, sizeof(outcome->status));
		text_decode(in, outcome->text, sizeof(outcome->text));
		text_decode(in, result->reply.server, sizeof(result->reply.server));
	}
	return keel_cursor_ok(in);
}

/* ---- the items ---- */

/* Returns NULL if out of memory. */
static struct outbound_queue *queue_get(struct outbound *outbound, const struct store_id *id, uint16_t bucket)
{
	struct outbound_queue *queue = outbound->delegated;

	while (queue && memcmp(&queue->account.id, id, sizeof(*id)) != 0)
		queue = queue->next;
	if (queue)
		return queue;
	queue = malloc(sizeof(*queue));
	if (!queue)
		return NULL;
	*queue = (struct outbound_queue){ .next = outbound->delegated,
					  .account = { .id = *id, .bucket = bucket },
					  .ready = UINT64_MAX,
					  .delegated = true };
	outbound->delegated = queue;
	return queue;
}

/* An item that is over stays until its expunge is stored. */
static bool item_is_in_use(const struct item *item)
{
	return item->busy || item->over;
}

/* Takes over the envelope. */
static enum delegate_state entry_add(struct outbound *outbound, uint16_t bucket, const struct store_message *message,
				     char *envelope, struct tls_need need)
{
	const uint64_t key = mail_queue_number(message) | DISPATCH_DELEGATED;
	struct outbound_queue *queue = queue_get(outbound, &message->mailbox, bucket);
	struct item *item = dispatch_find(outbound, key);
	int ret;

	/* It is left from a delegation that its owner has given up. */
	if (item && !item_is_in_use(item))
		dispatch_remove(outbound, item);
	if (!queue) {
		free(envelope);
		return DELEGATE_UNTRIED;
	}
	ret = dispatch_add(outbound, queue, message, envelope, envelope + strlen(envelope) + 1);
	if (ret && ret != -EEXIST)
		return DELEGATE_UNTRIED;
	item = dispatch_find(outbound, key);
	item->polled = dispatch_now();
	item->need = need;
	/* The owner has applied its holds and limits. */
	item->domain_held = false;
	if (!item_is_in_use(item))
		dispatch_release(item, 0);
	return DELEGATE_OPEN;
}

void delegate_answer_entries(struct outbound *outbound, struct keel_cursor *in, struct keel_buffer *answer)
{
	if (outbound->draining || mail_writable(outbound->node->mail) == -EROFS)
		return;
	keel_buffer_le64(answer, outbound->incarnation);
	while (keel_cursor_left(in)) {
		struct store_message message = { 0 };
		struct tls_need need;
		uint16_t bucket;
		char *envelope = entry_decode(in, &need, &bucket, &message);

		if (!envelope)
			break;
		result_encode(answer, entry_add(outbound, bucket, &message, envelope, need), NULL);
	}
	dispatch_soon(outbound);
}

static enum delegate_state item_state(const struct item *item)
{
	if (!item || item->over)
		return DELEGATE_SETTLED;
	if (item->busy || item->listed)
		return DELEGATE_OPEN;
	if (!item->reply)
		return DELEGATE_UNTRIED;
	return item->reply->outcome.fate == SMTP_FATE_LATER ? DELEGATE_DEFERRED : DELEGATE_FAILED;
}

void delegate_answer_results(struct outbound *outbound, struct keel_cursor *in, struct keel_buffer *answer)
{
	keel_buffer_le64(answer, outbound->incarnation);
	while (keel_cursor_left(in) >= sizeof(uint64_t)) {
		struct item *item = dispatch_find(outbound, keel_cursor_le64(in) | DISPATCH_DELEGATED);
		const enum delegate_state state = item_state(item);

		result_encode(answer, state, item);
		if (!item)
			continue;
		item->polled = dispatch_now();
		if (state != DELEGATE_OPEN && !item_is_in_use(item))
			dispatch_remove(outbound, item);
	}
}

void delegate_expire(struct outbound *outbound)
{
	for (const struct outbound_queue *queue = outbound->delegated; queue; queue = queue->next) {
		KEEL_AUTO_FREE struct item **items = NULL;
		size_t n;

		if (!queue->items_n || !dispatch_items(outbound, queue, &items, &n))
			continue;
		for (size_t i = 0; i < n; i++) {
			if (item_is_in_use(items[i]) || dispatch_now() < items[i]->polled + ABANDONED_SECONDS)
				continue;
			dispatch_remove(outbound, items[i]);
			/* An owner that was only paused must not take the missing item for a settled one. */
			outbound->incarnation++;
		}
	}
}

void delegate_exit(struct outbound *outbound)
{
	while (outbound->delegated) {
		struct outbound_queue *queue = outbound->delegated;

		outbound->delegated = queue->next;
		free(queue);
	}
}

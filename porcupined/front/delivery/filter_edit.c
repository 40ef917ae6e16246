// SPDX-License-Identifier: GPL-2.0-or-later
/* Gives stored and redirected copies the header that a script has edited (RFC 5293). */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

#include "porcupined/front/delivery/filter_owner.h"
#include "porcupined/message/message.h"
#include "tools/lib/keel/cleanup.h"

#define FRONT_MAX 2048 /* bytes of added fields that an entry carries */
#define COPY_CHUNK 32768
#define COPY_KEY_SECONDS 86400

_Static_assert(MESSAGE_FRONT_SEPARATOR == QUEUE_FIELD_SEPARATOR, "prefix_join() serves both kinds of entries");

struct copy {
	const struct sieve_action *action;
	size_t index; /* among the envelope's deliveries */
};

/* Returns the length of the fields that an edit has put on top, or 0 if it has done more or an entry cannot hold them. */
static size_t prefix_length(const struct owner *owner, const struct sieve_action *action)
{
	const size_t original = owner->input.header_len - owner->front;
	const size_t added = action->header_len - owner->input.header_len;

	if (action->header_len <= owner->input.header_len || added > FRONT_MAX)
		return 0;
	if (memcmp(action->header + owner->front + added, owner->input.header + owner->front, original) != 0)
		return 0;
	/* An entry's fields have no control characters. */
	if (memchr(action->header + owner->front, '\t', added))
		return 0;
	return added;
}

/* Returns the text followed by the n bytes of added fields, in the form of an entry; or NULL. */
static const char *prefix_join(struct owner *owner, const char *text, const struct sieve_action *action, size_t n)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out = { 0 };
	const uint8_t *fields = action->header + owner->front;

	if (text && *text)
		keel_buffer_printf(&out, "%s%c", text, MESSAGE_FRONT_SEPARATOR);
	for (size_t i = 0; i < n - strlen("\r\n"); i++)
		if (fields[i] != '\r')
			keel_buffer_putc(&out, fields[i] == '\n' ? MESSAGE_FRONT_SEPARATOR : fields[i]);
	text = envelope_keep_text(owner->filter->envelope, keel_buffer_text(&out));
	return out.failed ? NULL : text;
}

static bool prefix_is_private(const uint8_t *fields, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if ((!i || fields[i - 1] == '\n') && strncasecmp((const char *)fields + i, "X-", 2) != 0)
			return false;
	return true;
}

int owner_redirect_edit(struct owner *owner, const struct sieve_action *action, struct queue_entry *entry)
{
	size_t prefix;

	if (!action->header)
		return 0;
	prefix = prefix_length(owner, action);
	/* The site must not sign a recipient's words in the author's name. */
	if (!prefix || !prefix_is_private(action->header + owner->front, prefix))
		entry->signer = NULL;
	if (!prefix)
		return 0;
	entry->fields = prefix_join(owner, entry->fields, action, prefix);
	return entry->fields ? 0 : -ENOMEM;
}

static int body_write(const struct owner *owner, const struct sieve_action *action, struct mail_body *body)
{
	const struct filter *filter = owner->filter;
	uint64_t offset = owner->input.header_len - owner->front;
	uint8_t chunk[COPY_CHUNK];
	int ret = mail_body_open_accepted(filter->node->mail, body);

	if (!ret)
		ret = mail_body_append(body, action->header + owner->front, action->header_len - owner->front);
	while (!ret && offset < filter->message->size) {
		const uint64_t left = filter->message->size - offset;
		const size_t n = left < sizeof(chunk) ? (size_t)left : sizeof(chunk);

		ret = filter->read(filter->source, offset, chunk, n);
		if (!ret)
			ret = mail_body_append(body, chunk, n);
		offset += n;
	}
	return ret;
}

/* The accepting command has one body, so this copy has a command of its own. Its key stops a job from repeating it. */
static int copy_submit(struct owner *owner, const struct sieve_action *action, struct store_delivery delivery)
{
	KEEL_CLEANUP(mail_body_close) struct mail_body body = { 0 };
	const char *id = owner->filter->message->entry.id;
	const char *place = action->kind == SIEVE_REDIRECT ? action->address : action->mailbox;
	const uint64_t hash = filter_hash(delivery.size + action->kind, place, place ? strlen(place) : 0);
	char key[STORE_PROPERTY_KEY_MAX];
	const struct store_property_edit edit = { { key, "", 0, owner->input.now + COPY_KEY_SECONDS },
						  STORE_IF_ABSENT };
	struct mail_submit submit = { .call.timeout_ms = OWNER_TIMEOUT_MS,
				      .command = MAIL_UPDATE,
				      .account = &owner->account,
				      .body = &body,
				      .deliveries = &delivery,
				      .n_deliveries = 1,
				      .properties = &edit,
				      .n_properties = id && *id };
	const int ret = body_write(owner, action, &body);

	if (ret)
		return ret;
	snprintf(key, sizeof(key), "sieve/key/copy-%s-%" PRIx64, id ? id : "",
		 filter_hash(hash, action->header, action->header_len));
	delivery.size = delivery.size + action->header_len - owner->input.header_len;
	keel_worker_wait_begin();
	mail_submit(owner->filter->node->mail, &submit);
	keel_worker_wait_end();
	return submit.call.error == -EEXIST ? 0 : submit.call.error;
}

int owner_entry_edit(struct owner *owner, const struct sieve_action *action)
{
	struct keel_buffer *deliveries = &owner->filter->envelope->deliveries;
	const struct copy copy = { action, deliveries->len / sizeof(struct store_delivery) - 1 };
	struct store_delivery *delivery;
	size_t prefix;

	if (!action->header)
		return 0;
	if (deliveries->failed)
		return -ENOMEM;
	prefix = prefix_length(owner, action);
	if (!prefix && owner->filter->nowait)
		return FILTER_WOULD_BLOCK;
	if (!prefix)
		return keel_buffer_append(&owner->copies, &copy, sizeof(copy));
	if (action->kind == SIEVE_REDIRECT)
		return 0;
	delivery = (struct store_delivery *)(void *)deliveries->data + copy.index;
	delivery->delivered_to = prefix_join(owner, delivery->delivered_to, action, prefix);
	delivery->size += prefix;
	return delivery->delivered_to ? 0 : -ENOMEM;
}

int owner_copies_submit(struct owner *owner)
{
	struct keel_buffer *deliveries = &owner->filter->envelope->deliveries;
	struct store_delivery *rows = (struct store_delivery *)(void *)deliveries->data;
	const struct copy *copies = (const struct copy *)(void *)owner->copies.data;

	if (deliveries->failed)
		return -ENOMEM;
	for (size_t i = 0; i < owner->copies.len / sizeof(*copies); i++) {
		const size_t index = copies[i].index - i; /* the earlier copies have left the list */
		const int ret = copy_submit(owner, copies[i].action, rows[index]);

		if (ret)
			return ret;
		deliveries->len -= sizeof(*rows);
		memmove(rows + index, rows + index + 1, deliveries->len - index * sizeof(*rows));
	}
	return 0;
}

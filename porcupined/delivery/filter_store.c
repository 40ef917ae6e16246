// SPDX-License-Identifier: GPL-2.0-or-later
/* The keep and fileinto actions: which mailbox gets the copy, and with which header. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <uninorm.h>

#include "porcupined/delivery/filter_owner.h"
#include "porcupined/message/message.h"
#include "tools/lib/keel/cleanup.h"

#define KNOWN_SECONDS 60     /* for which a node believes that a mailbox exists */
#define LIST_TIMEOUT_MS 1000 /* the copy can be handed over without the answer */
#define FRONT_MAX 2048       /* bytes of added fields that an entry carries */
#define NAME_SHOWN_MAX 160
#define COPY_CHUNK 32768
#define COPY_KEY_SECONDS 86400

/* FNV-1a */
uint64_t filter_hash(uint64_t seed, const void *data, size_t n)
{
	uint64_t hash = seed ^ UINT64_C(0xcbf29ce484222325);

	for (size_t i = 0; i < n; i++)
		hash = (hash ^ ((const uint8_t *)data)[i]) * UINT64_C(0x100000001b3);
	return hash;
}

/* ---- mailboxes ---- */

static bool name_is_ascii(const char *name)
{
	return !message_has_eight_bit(name, strlen(name));
}

/* Returns how much of a name fits into an error, between characters. */
static int name_shown_length(const char *name)
{
	size_t n = strnlen(name, NAME_SHOWN_MAX);

	while (n && (name[n] & 0xc0) == 0x80)
		n--;
	return (int)n;
}

/* RFC 9051 5.1. The exact spelling wins. */
const char *owner_mailbox_find(const struct owner *owner, const char *name)
{
	const struct keel_buffer *names = &owner->mailboxes;
	const bool ascii = name_is_ascii(name);
	const char *equivalent = NULL;

	for (size_t at = 0, len; at < names->len; at += len + 1) {
		const char *other = (const char *)names->data + at;
		int order;

		len = strlen(other);
		if (!strcmp(other, name))
			return other;
		if (ascii || equivalent || name_is_ascii(other))
			continue;
		if (u8_normcmp((const uint8_t *)name, strlen(name), (const uint8_t *)other, len, UNINORM_NFD, &order))
			continue;
		if (!order)
			equivalent = other;
	}
	return equivalent;
}

/* The mark changes with the period, which ends at another time for each bucket. */
static uint64_t name_mark(const struct owner *owner, const char *name)
{
	const uint64_t period = (owner->input.now + owner->account.bucket) / KNOWN_SECONDS;
	const uint64_t account = filter_hash(period, &owner->account.id, sizeof(owner->account.id));
	const uint64_t hash = filter_hash(account, name, strlen(name));

	return hash >> 32 ^ hash;
}

static int mailbox_note(const struct store_mailbox *mailbox, void *names)
{
	return keel_buffer_append(names, mailbox->name, strlen(mailbox->name) + 1);
}

static int mailboxes_load(struct owner *owner)
{
	struct keel_buffer *names = &owner->mailboxes;
	struct mail_list list = { .call.timeout_ms = LIST_TIMEOUT_MS,
				  .kind = MAIL_LIST_MAILBOXES,
				  .account = &owner->account,
				  .each_mailbox = mailbox_note,
				  .arg = names };

	if (names->len)
		return 0;
	mail_list(owner->filter->node->mail, &list);
	if (list.call.error)
		keel_buffer_clear(names);
	for (size_t at = 0; at < names->len; at += strlen((const char *)names->data + at) + 1)
		script_cache_mark(owner->filter->node->scripts, name_mark(owner, (const char *)names->data + at));
	return list.call.error;
}

/*
 * The home puts mail for a missing mailbox into INBOX by itself. For ordinary mail an outdated mark therefore only
 * delays the owner's notice. For spam it would select the wrong mailbox, so spam always asks.
 */
int owner_mailbox_resolve(struct owner *owner, struct sieve_action *action)
{
	struct script_cache *cache = owner->filter->node->scripts;
	const char *name = action->mailbox, *found;
	const bool spam = owner->input.spam;

	if (!name || !strcmp(name, "INBOX") || (action->create && name_is_ascii(name)))
		return 0;
	if (!spam && script_cache_is_marked(cache, name_mark(owner, name)))
		return 0;
	if (owner->filter->nowait)
		return FILTER_WOULD_BLOCK;
	/* Mail must not wait for a home that is down; that home resolves the name later. */
	found = mailboxes_load(owner) ? name : owner_mailbox_find(owner, name);
	if (found && !strcmp(found, name))
		script_cache_mark(cache, name_mark(owner, name));
	if (!found && action->create)
		return 0;
	action->mailbox = found;
	if (found || *owner->error.text || (spam && !strcmp(name, ENVELOPE_JUNK)))
		return 0;
	owner_fail(owner, action->line, "fileinto: mailbox \"%.*s\" not found; create it, or use :create",
		   name_shown_length(name), name);
	return 0;
}

/* ---- headers ---- */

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

static int prefix_attach(struct owner *owner, struct store_delivery *delivery, const uint8_t *fields, size_t n)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	keel_buffer_printf(&text, "%s%c", delivery->delivered_to, MESSAGE_FRONT_SEPARATOR);
	for (size_t i = 0; i < n - strlen("\r\n"); i++)
		if (fields[i] != '\r')
			keel_buffer_putc(&text, fields[i] == '\n' ? MESSAGE_FRONT_SEPARATOR : fields[i]);
	delivery->delivered_to = envelope_keep_text(owner->filter->envelope, keel_buffer_text(&text));
	delivery->size += n;
	return text.failed || !delivery->delivered_to ? -ENOMEM : 0;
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
	const char *id = owner->filter->message->entry.id, *mailbox = action->mailbox ? action->mailbox : "";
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
		 filter_hash(filter_hash(delivery.size, mailbox, strlen(mailbox)), action->header, action->header_len));
	delivery.size = delivery.size + action->header_len - owner->input.header_len;
	keel_worker_wait_begin();
	mail_submit(owner->filter->node->mail, &submit);
	keel_worker_wait_end();
	return submit.call.error == -EEXIST ? 0 : submit.call.error;
}

int owner_store(struct owner *owner, const struct sieve_action *action)
{
	struct filter *filter = owner->filter;
	struct keel_buffer *deliveries = &filter->envelope->deliveries;
	struct store_delivery *delivery;
	size_t prefix;

	envelope_file(filter->envelope, filter->message, owner->target, action->flags,
		      (struct store_filing){ action->mailbox, action->keywords, .create = action->create });
	if (!action->header)
		return 0;
	if (deliveries->failed)
		return -ENOMEM;
	delivery = (struct store_delivery *)(void *)(deliveries->data + deliveries->len) - 1;
	prefix = prefix_length(owner, action);
	if (prefix)
		return prefix_attach(owner, delivery, action->header + owner->front, prefix);
	if (filter->nowait)
		return FILTER_WOULD_BLOCK;
	deliveries->len -= sizeof(*delivery);
	return copy_submit(owner, action, *delivery);
}

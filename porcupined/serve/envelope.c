// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/serve/envelope.h"

#include <string.h>

#include "porcupined/auth/address.h"
#include "porcupined/message/message.h"
#include "tools/lib/keel/cleanup.h"

#define KEPT 1024 /* octets of memory an idle session keeps for recipients */

void envelope_init(struct envelope *e)
{
	keel_buffer_init(&e->targets, 0);
	keel_buffer_init(&e->texts, 0);
	e->recipients = 0;
}

void envelope_free(struct envelope *e)
{
	keel_buffer_free(&e->targets);
	keel_buffer_free(&e->texts);
	e->recipients = 0;
}

static void trim(struct keel_buffer *b)
{
	if (b->cap > KEPT || b->failed)
		keel_buffer_free(b);
	else
		keel_buffer_clear(b);
}

void envelope_clear(struct envelope *e)
{
	trim(&e->targets);
	trim(&e->texts);
	e->recipients = 0;
}

const struct envelope_target *envelope_targets(const struct envelope *e, size_t *n)
{
	*n = e->targets.len / sizeof(struct envelope_target);
	return (const struct envelope_target *)(const void *)e->targets.data;
}

const char *envelope_text(const struct envelope *e, const struct envelope_target *target)
{
	return (const char *)e->texts.data + target->delivered_to;
}

/* An account that two recipients lead to gets one copy, and so does an address elsewhere. */
static bool has(const struct envelope *e, const struct envelope_target *one)
{
	size_t n;
	const struct envelope_target *t = envelope_targets(e, &n);

	for (size_t i = 0; i < n; i++)
		if (!memcmp(&t[i].account, &one->account, sizeof(one->account)) &&
		    (!one->elsewhere || !strcmp(envelope_text(e, &t[i]), envelope_text(e, one))))
			return true;
	return false;
}

static void add(struct envelope *e, const struct envelope_target *one)
{
	if (!e->texts.failed && !has(e, one))
		keel_buffer_append(&e->targets, one, sizeof(*one));
}

/* All or nothing: back to what there was. */
static enum smtp_reason finish(struct envelope *e, enum smtp_reason reason, size_t texts, size_t targets)
{
	if (reason == SMTP_REASON_NONE && (e->texts.failed || e->targets.failed))
		reason = SMTP_REASON_STORAGE;
	if (reason == SMTP_REASON_NONE) {
		e->recipients++;
		return reason;
	}
	e->texts.len = texts;
	e->targets.len = targets;
	return reason;
}

enum smtp_reason envelope_add(struct envelope *e, const struct smtp_path *path, const struct recipient *found,
			      const char *postmaster)
{
	const size_t text = e->texts.len, before = e->targets.len;

	if (*path->domain)
		message_address_append(&e->texts, path->local, path->domain);
	else
		keel_buffer_puts(&e->texts, postmaster);
	keel_buffer_putc(&e->texts, '\0');
	for (size_t i = 0; i < found->resolve.n; i++)
		add(e, &(struct envelope_target){ found->resolve.accounts[i], found->resolve.buckets[i], false, text });
	return finish(e, SMTP_REASON_NONE, text, before);
}

/* The domain as A-labels (RFC 5890), or a literal as it is. */
static enum smtp_reason put_elsewhere(const struct smtp_path *path, struct keel_buffer *out)
{
	char domain[256];

	if (*path->domain == '[')
		message_address_append(out, path->local, path->domain);
	else if (address_domain(path->domain, domain))
		return SMTP_REASON_BAD_RECIPIENT;
	else
		message_address_append(out, path->local, domain);
	return SMTP_REASON_NONE;
}

enum smtp_reason envelope_add_elsewhere(struct envelope *e, const struct smtp_path *path,
					const struct store_account *queue)
{
	const size_t text = e->texts.len, before = e->targets.len;
	const enum smtp_reason reason = put_elsewhere(path, &e->texts);

	keel_buffer_putc(&e->texts, '\0');
	if (reason == SMTP_REASON_NONE)
		add(e, &(struct envelope_target){ queue->id, queue->bucket, true, text });
	return finish(e, reason, text, before);
}

int envelope_deliveries(const struct envelope *e, const struct store_delivery *common, uint32_t queue_flags,
			struct store_delivery *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer lines;
	size_t n;
	const struct envelope_target *t = envelope_targets(e, &n);

	keel_buffer_init(&lines, 0);
	for (size_t i = 0; i < n; i++) {
		out[i] = *common;
		out[i].account = t[i].account;
		out[i].bucket = t[i].bucket;
		out[i].delivered_to = envelope_text(e, &t[i]);
		if (t[i].elsewhere)
			out[i].flags = queue_flags;
		keel_buffer_clear(&lines);
		message_front_append(&lines, common->return_path, out[i].delivered_to);
		if (lines.failed)
			return lines.failed;
		out[i].size += lines.len;
	}
	return 0;
}

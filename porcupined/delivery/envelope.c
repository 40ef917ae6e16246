// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/delivery/envelope.h"

#include <errno.h>
#include <stdlib.h>
#include <strings.h>

#include "porcupined/auth/address.h"
#include "porcupined/message/message.h"
#include "tools/lib/keel/cleanup.h"

void envelope_free(struct envelope *e)
{
	keel_buffer_free(&e->targets);
	keel_buffer_free(&e->texts);
	keel_buffer_free(&e->deliveries);
	keel_buffer_free(&e->entries);
	*e = (struct envelope){ 0 };
}

static struct envelope_target *envelope_rows(const struct envelope *e, size_t *n)
{
	*n = e->targets.len / sizeof(struct envelope_target);
	return (struct envelope_target *)(void *)e->targets.data;
}

const struct envelope_target *envelope_targets(const struct envelope *e, size_t *n)
{
	return envelope_rows(e, n);
}

const char *envelope_text(const struct envelope *e, size_t offset)
{
	return offset ? (const char *)e->texts.data + offset : "";
}

/* ---- recipients ---- */

/* Keeps an address in the form of a path. ascii: with its domain as A-labels (RFC 5890), if it has that form. */
static size_t address_keep(struct envelope *e, const char *address, bool ascii)
{
	const char *at = strrchr(address, '@');
	KEEL_AUTO_FREE char *local = strndup(address, at ? (size_t)(at - address) : strlen(address));
	const size_t offset = e->texts.len;
	char domain[256];

	if (!local)
		e->texts.failed = -ENOMEM;
	else
		message_address_append(&e->texts, local,
				       !at                                        ? ""
				       : ascii && !address_domain(at + 1, domain) ? domain
										  : at + 1);
	keel_buffer_putc(&e->texts, '\0');
	return offset;
}

/* Without an ORCPT from the client, a report about the target of an alias would not name the recipient. */
static size_t orcpt_keep(struct envelope *e, const char *orcpt, size_t recipient)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer made = { 0 };
	const size_t offset = e->texts.len;

	if (!orcpt && !e->texts.failed) {
		for (const char *at = envelope_text(e, recipient); *at; at++)
			if (*at & 0x80)
				return 0;
		keel_buffer_puts(&made, "rfc822;");
		smtp_xtext_encode(&made, envelope_text(e, recipient));
		orcpt = made.failed ? NULL : keel_buffer_text(&made);
	}
	return orcpt && !keel_buffer_append(&e->texts, orcpt, strlen(orcpt) + 1) ? offset : 0;
}

/* RFC 3461 5.2.7: a sole forwarding target inherits the request for a success report; otherwise we answer it. */
static void targets_add(struct envelope *e, struct envelope_target base, const struct mail_targets *targets)
{
	const char *texts = (const char *)targets->texts.data;
	size_t n, full = 0, forwards = 0;
	const struct mail_target *found = mail_targets_get(targets, &n);

	if (targets->srs_sender)
		base.srs_sender = address_keep(e, texts + targets->srs_sender, true);
	for (size_t i = 0; i < n; i++) {
		struct envelope_target row = base;

		row.account = found[i].account;
		row.bucket = found[i].bucket;
		row.address = address_keep(e, texts + found[i].address, found[i].kind == MAIL_TARGET_FORWARD);
		row.kind = found[i].kind == MAIL_TARGET_FORWARD   ? ENVELOPE_FORWARD
			   : found[i].kind == MAIL_TARGET_DISCARD ? ENVELOPE_DISCARD
			   : found[i].full                        ? ENVELOPE_NOTICE
								  : ENVELOPE_ACCOUNT;
		row.notice = found[i].full ? QUEUE_NOTICE_FULL : QUEUE_NOTICE_NONE;
		if (n > 1 && row.notify & SMTP_NOTIFY_SUCCESS)
			row.notify = row.notify == SMTP_NOTIFY_SUCCESS ? SMTP_NOTIFY_NEVER
								       : row.notify & (uint8_t)~SMTP_NOTIFY_SUCCESS;
		if (!row.orcpt && (row.kind == ENVELOPE_FORWARD || row.notice))
			row.orcpt = base.orcpt = orcpt_keep(e, NULL, base.recipient);
		full += found[i].full;
		forwards += row.kind == ENVELOPE_FORWARD;
		keel_buffer_append(&e->targets, &row, sizeof(row));
	}
	e->forwarded |= forwards > 0;
	if (!(base.notify & SMTP_NOTIFY_SUCCESS) || (n == 1 && forwards))
		return;
	base.kind = ENVELOPE_NOTICE;
	base.notice = forwards || full ? QUEUE_NOTICE_EXPANDED : QUEUE_NOTICE_DELIVERED;
	keel_buffer_append(&e->targets, &base, sizeof(base));
}

int envelope_add(struct envelope *e, const char *recipient, const struct mail_targets *targets,
		 const struct smtp_dsn *dsn)
{
	const size_t texts = e->texts.len, rows = e->targets.len;
	struct envelope_target base = { .kind = ENVELOPE_REMOTE, .notify = dsn->notify };
	int ret;

	if (!texts)
		keel_buffer_putc(&e->texts, '\0');
	base.recipient = base.address = address_keep(e, recipient, !targets);
	if (dsn->orcpt)
		base.orcpt = orcpt_keep(e, dsn->orcpt, 0);
	if (targets)
		targets_add(e, base, targets);
	else
		keel_buffer_append(&e->targets, &base, sizeof(base));
	ret = e->texts.failed || e->targets.failed                   ? -ENOMEM
	      : e->targets.len / sizeof(base) > ENVELOPE_TARGETS_MAX ? -E2BIG
								     : 0;
	if (ret) {
		e->texts.len = texts;
		e->targets.len = rows;
		e->texts.failed = e->targets.failed = 0;
		return ret;
	}
	e->queued |= !targets || e->forwarded;
	e->recipients++;
	return 0;
}

void envelope_remove(struct envelope *e, const char *recipient)
{
	size_t n;
	struct envelope_target *rows = envelope_rows(e, &n);

	for (size_t i = 0; i < n; i++) {
		if (recipient && strcasecmp(envelope_text(e, rows[i].recipient), recipient) != 0)
			continue;
		rows[i].kind = ENVELOPE_DISCARD;
		rows[i].notice = QUEUE_NOTICE_NONE;
	}
}

/* ---- loops ---- */

void envelope_break_loop(struct envelope *e, const char *delivered_to)
{
	size_t n;
	struct envelope_target *rows = envelope_rows(e, &n);

	for (size_t first = 0, end; first < n; first = end) {
		bool forwards = false;

		for (end = first; end < n && rows[end].recipient == rows[first].recipient; end++)
			forwards |= rows[end].kind == ENVELOPE_FORWARD;
		if (!forwards || strcasecmp(envelope_text(e, rows[first].recipient), delivered_to) != 0)
			continue;
		for (size_t i = first; i < end; i++) {
			rows[i].kind = ENVELOPE_NOTICE;
			rows[i].notice = QUEUE_NOTICE_LOOP;
			rows[i].address = rows[i].recipient;
		}
	}
}

bool envelope_is_loop(const struct envelope *e)
{
	size_t n;
	const struct envelope_target *rows = envelope_rows(e, &n);

	while (n && rows[n - 1].notice == QUEUE_NOTICE_LOOP)
		n--;
	return !n;
}

/* ---- deliveries ---- */

static int target_class(const struct envelope_target *target)
{
	return target->kind == ENVELOPE_FORWARD ? ENVELOPE_REMOTE : (int)target->kind;
}

/* Orders targets that get the same result next to each other. */
static int target_compare(const struct envelope *e, const struct envelope_target *a, const struct envelope_target *b)
{
	const int order = target_class(a) != target_class(b) ? target_class(a) - target_class(b)
							     : (int)a->notice - (int)b->notice;

	return order ? order : strcmp(envelope_text(e, a->address), envelope_text(e, b->address));
}

static int index_compare(const void *a, const void *b, void *e)
{
	const size_t x = *(const size_t *)a, y = *(const size_t *)b;
	size_t n;
	const struct envelope_target *rows = envelope_rows(e, &n);
	const int order = target_compare(e, &rows[x], &rows[y]);

	return order ? order : x < y ? -1 : x > y;
}

/* An account that two recipients lead to gets one copy, and so does an address in another domain. */
static int repeats_mark(struct envelope *e)
{
	size_t n;
	struct envelope_target *rows = envelope_rows(e, &n);
	KEEL_AUTO_FREE size_t *order = n > 1 ? calloc(n, sizeof(*order)) : NULL;

	if (!order)
		return n > 1 ? -ENOMEM : 0;
	for (size_t i = 0; i < n; i++)
		order[i] = i;
	qsort_r(order, n, sizeof(*order), index_compare, e);
	for (size_t i = 1; i < n; i++)
		rows[order[i]].repeated = !target_compare(e, &rows[order[i - 1]], &rows[order[i]]);
	return 0;
}

static bool target_has_entry(const struct envelope_target *target, const char *sender)
{
	if (target->repeated || target->kind == ENVELOPE_DISCARD)
		return false;
	if (target->kind != ENVELOPE_NOTICE)
		return true;
	if (target->notice == QUEUE_NOTICE_DELIVERED || target->notice == QUEUE_NOTICE_EXPANDED)
		return *sender;
	return *sender && (!target->notify || target->notify & SMTP_NOTIFY_FAILURE);
}

/* Appends the entry's text to e->entries. */
static void delivery_queue(struct envelope *e, const struct envelope_target *target,
			   const struct envelope_message *message, struct store_delivery *delivery)
{
	struct queue_entry entry = message->entry;

	entry.orcpt = envelope_text(e, target->orcpt);
	if (target->kind == ENVELOPE_FORWARD) {
		entry.alias = envelope_text(e, target->recipient);
		entry.srs_sender = envelope_text(e, target->srs_sender);
	}
	keel_buffer_puts(&e->entries, envelope_text(e, target->address));
	queue_entry_append(&e->entries, &entry);
	keel_buffer_putc(&e->entries, '\0');
	delivery->account = message->queue->id;
	delivery->bucket = message->queue->bucket;
	delivery->queued = true;
	delivery->delivered_to = NULL;
	delivery->flags = message->queue_flags | (message->spam ? QUEUE_SPAM : 0) | (message->held ? QUEUE_HELD : 0) |
			  (uint32_t)target->notify << QUEUE_NOTIFY_SHIFT | (uint32_t)message->ret << QUEUE_RET_SHIFT |
			  (uint32_t)target->notice << QUEUE_NOTICE_SHIFT;
}

int envelope_deliveries(struct envelope *e, const struct envelope_message *message, struct mail_submit *submit)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer front = { 0 };
	const size_t sender = address_keep(e, message->sender, false);
	struct store_delivery *deliveries;
	size_t n;
	const struct envelope_target *rows = envelope_rows(e, &n);

	if (e->texts.failed || repeats_mark(e))
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		const bool local = rows[i].kind == ENVELOPE_ACCOUNT;
		struct store_delivery delivery = {
			.account = rows[i].account,
			.bucket = rows[i].bucket,
			.flags = message->flags,
			.return_path = envelope_text(e, sender),
			.delivered_to = envelope_text(e, local ? rows[i].recipient : rows[i].address),
		};

		if (!target_has_entry(&rows[i], message->sender))
			continue;
		/* An entry's size includes the fields that a reader puts in front of the body. */
		front.len = 0;
		message_front_append(&front, delivery.return_path, delivery.delivered_to);
		delivery.size = message->size + front.len;
		if (!local)
			delivery_queue(e, &rows[i], message, &delivery);
		keel_buffer_append(&e->deliveries, &delivery, sizeof(delivery));
	}
	if (front.failed || e->entries.failed || e->deliveries.failed)
		return -ENOMEM;
	submit->deliveries = deliveries = (struct store_delivery *)(void *)e->deliveries.data;
	submit->n_deliveries = e->deliveries.len / sizeof(*deliveries);
	/* Only now has the memory of the texts stopped moving. */
	for (size_t i = 0, at = 0; i < submit->n_deliveries; i++) {
		if (deliveries[i].delivered_to)
			continue;
		deliveries[i].delivered_to = (const char *)e->entries.data + at;
		at += strlen(deliveries[i].delivered_to) + 1;
	}
	return 0;
}

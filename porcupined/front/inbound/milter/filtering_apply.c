// SPDX-License-Identifier: GPL-2.0-or-later
/* Carries out what the filters have changed: first the text of the message, then its envelope. */
#include <errno.h>

#include "porcupined/front/inbound/milter/filtering_state.h"
#include "porcupined/protocol/smtp/path.h"
#include "porcupined/front/inbound/verification/verification.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"

#define COPY_ROUNDS 4 /* buffers that are copied before the loop serves others */

static int path_read(struct filtering *f, const char *address, enum smtp_path_kind kind)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	struct keel_cursor c;

	if (keel_buffer_printf(&text, "<%s>", address))
		return -ENOMEM;
	keel_cursor_init(&c, text.data, text.len);
	return smtp_path_parse(&c, kind, &f->path_texts, &f->path) == SMTP_REASON_NONE ? 0 : -EINVAL;
}

/* ---- the envelope ---- */

static const char *added_current(const struct filtering *f)
{
	size_t n;
	const struct milter_recipient *rows = milter_draft_recipients(&f->draft, &n);

	return f->position < n ? milter_draft_text(&f->draft, rows[f->position].address) : NULL;
}

/* A filter may add a recipient in any domain. If it cannot be served, the client keeps the message. */
static enum smtp_reason added_take(struct filtering *f)
{
	static struct keel_log_limit limit = { .burst = 20, .interval = 60 };
	const enum smtp_reason reason =
		recipient_take(&f->found, &f->path, true, &(struct smtp_dsn){ 0 }, &f->in->envelope);

	if (reason != SMTP_REASON_NONE)
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot add a filter's recipient", "id", f->in->id, "to",
				 added_current(f), "reason", smtp_reason_name(reason), NULL);
	f->position++;
	return reason == SMTP_REASON_NONE ? reason : SMTP_REASON_MILTER_FAILED;
}

static enum smtp_reason forwards_take(struct filtering *f)
{
	const struct mail_targets *targets = &f->found.targets;

	f->draft.sender_changed = false;
	return f->found.resolve.call.error || envelope_set_srs_sender(&f->in->envelope, targets) ? SMTP_REASON_STORAGE
												 : SMTP_REASON_NONE;
}

/* Returns a recipient that forwards: its look-up gives the SRS form of a new sender. */
static const char *forwards_find(const struct envelope *envelope)
{
	size_t n;
	const struct envelope_target *targets = envelope_targets(envelope, &n);

	for (size_t i = 0; i < n; i++)
		if (targets[i].kind == ENVELOPE_FORWARD)
			return envelope_text(envelope, targets[i].recipient);
	return NULL;
}

static const char *lookup_next(struct filtering *f)
{
	const char *address = f->draft.sender_changed ? forwards_find(&f->in->envelope) : NULL;
	size_t n;
	const struct milter_recipient *rows = milter_draft_recipients(&f->draft, &n);

	f->draft.sender_changed = address;
	while (f->position < n && (!rows[f->position].added || rows[f->position].removed))
		f->position++;
	return address ?: added_current(f);
}

static enum smtp_reason lookup_take(struct filtering *f)
{
	return f->draft.sender_changed ? forwards_take(f) : added_take(f);
}

static void lookup_done(struct mail_call *call);

static void lookups_run(struct filtering *f, enum smtp_reason reason)
{
	const struct connection *c = f->in->c;

	while (reason == SMTP_REASON_NONE) {
		const char *address = lookup_next(f);

		if (!address)
			break;
		mail_targets_free(&f->found.targets);
		f->found = (struct recipient){ .resolve = { .call = { .box = c->loop->box, .done = lookup_done },
							    .sender = (const char *)f->in->sender.data },
					       .mail = c->loop->node->mail,
					       .rules = c->rules };
		if (path_read(f, address, SMTP_PATH_FORWARD))
			reason = SMTP_REASON_STORAGE;
		else if (recipient_find(&f->found, &f->path, 0))
			return;
		else
			reason = lookup_take(f);
	}
	filtering_end(f, reason);
}

static void lookup_done(struct mail_call *call)
{
	struct filtering *f = KEEL_CONTAINER_OF(call, struct filtering, found.resolve.call);

	if (!recipient_resume(&f->found))
		lookups_run(f, lookup_take(f));
}

static int sender_replace(struct filtering *f)
{
	struct keel_buffer sender = { 0 };
	const int ret = path_read(f, milter_draft_text(&f->draft, f->draft.sender), SMTP_PATH_REVERSE);

	if (ret)
		return ret;
	if (*f->path.local || *f->path.domain)
		keel_buffer_printf(&sender, "%s@%s", f->path.local,
				   *f->path.domain ? f->path.domain : f->in->c->rules->origin);
	if (keel_buffer_putc(&sender, '\0')) {
		keel_buffer_free(&sender);
		return -ENOMEM;
	}
	keel_buffer_free(&f->in->sender);
	f->in->sender = sender;
	return 0;
}

static void envelope_apply(struct filtering *f)
{
	size_t n;
	const struct milter_recipient *rows = milter_draft_recipients(&f->draft, &n);

	/* A call of the mail interface cannot be cancelled, and ends by itself at a shutdown. */
	loop_wait_end(&f->wait);
	for (size_t i = 0; i < n; i++) {
		if (!rows[i].removed || rows[i].added)
			continue;
		envelope_remove(&f->in->envelope, milter_draft_text(&f->draft, rows[i].address));
		f->in->has_lost_recipients = true;
	}
	lookups_run(f, f->draft.sender_changed && sender_replace(f) ? SMTP_REASON_STORAGE : SMTP_REASON_NONE);
}

/* ---- the text ---- */

static int rewrite_append(struct filtering *f, const uint8_t *data, size_t n)
{
	uint8_t all = 0;

	for (size_t i = 0; i < n; i++)
		all |= data[i];
	f->in->eight_bit |= all > 127;
	return mail_body_append(&f->rewritten, data, n);
}

static void rewrite_continue(struct filtering *f)
{
	const struct mail_body *body = filtering_body(f);
	uint8_t *buffer = f->in->c->loop->clients->input;

	for (int round = 0; f->offset < body->size; round++) {
		const size_t n = body->size - f->offset < LOOP_INPUT ? (size_t)(body->size - f->offset) : LOOP_INPUT;
		int ret;

		if (round == COPY_ROUNDS) {
			filtering_defer(f, rewrite_continue);
			return;
		}
		ret = mail_body_read(body, f->offset, buffer, n) ?: rewrite_append(f, buffer, n);
		if (ret) {
			filtering_fail(f, ret);
			return;
		}
		f->offset += n;
	}
	verification_keep_body(f->in);
	mail_body_close(&f->in->body);
	f->in->body = f->rewritten;
	f->rewritten = (struct mail_body){ 0 };
	envelope_apply(f);
}

static int rewrite_begin(struct filtering *f)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer header = { 0 };
	struct incoming *in = f->in;

	milter_header_write(&f->draft.header, &header);
	if (keel_buffer_puts(&header, f->has_body || f->replacement.spool ? "\r\n" : ""))
		return header.failed;
	in->eight_bit = false;
	return incoming_replace_header(in, header.data, header.len)
		       ?: mail_body_open(in->c->loop->node->mail, &f->rewritten)
				  ?: rewrite_append(f, header.data, header.len);
}

void filtering_apply(struct filtering *f)
{
	int ret;

	/* An added recipient may be the first in another domain, for which the copy finds 8-bit text. */
	if (!f->draft.header.changed && !f->replacement.spool && !f->draft.added) {
		envelope_apply(f);
		return;
	}
	ret = rewrite_begin(f);
	if (ret)
		filtering_fail(f, ret);
	else
		rewrite_continue(f);
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/sendmail/record.h"

#include "tools/lib/keel/cursor.h"

#define MAGIC "porcupine-spool 1\n"
#define RECIPIENTS_MAX 30000 /* the greatest limits.recipients; each costs a hundred times its size in memory */
#define NOTIFY_MAX (2 * SMTP_NOTIFY_DELAY - 1)

static void text_append(struct keel_buffer *out, const char *text)
{
	keel_buffer_puts(out, text ? text : "");
	keel_buffer_putc(out, '\0');
}

int record_encode(const struct job *job, struct keel_buffer *out)
{
	size_t i = 0;

	keel_buffer_puts(out, MAGIC);
	keel_buffer_putc(out, job->dsn.ret);
	keel_buffer_putc(out, job->dsn.notify);
	text_append(out, job->sender);
	text_append(out, job->author.name);
	text_append(out, job->dsn.envid);
	for (const char *recipient = NULL; (recipient = job_recipient_next(job, recipient)); i++) {
		if (job->outcomes.len && !outcome_is_open(&job_outcomes(job)[i]))
			continue;
		keel_buffer_putc(out, RECORD_OPEN);
		text_append(out, recipient);
	}
	if (i > RECIPIENTS_MAX)
		return -E2BIG;
	keel_buffer_putc(out, '\0');
	keel_buffer_le32(out, (uint32_t)job->draft.header.len);
	keel_buffer_append(out, job->draft.header.data, job->draft.header.len);
	keel_buffer_append(out, job->draft.body.data, job->draft.body.len);
	return job->draft.header.failed ? job->draft.header.failed : out->failed;
}

/* Returns NULL if the NUL is missing. */
static const char *text_take(struct keel_cursor *c)
{
	const size_t left = keel_cursor_left(c);

	return (const char *)keel_cursor_take(c, left ? strnlen((const char *)c->at, left) + 1 : 1);
}

/* The same for a text that goes into commands and the log, where a control character would forge a line. */
static const char *word_take(struct keel_cursor *c)
{
	const char *word = text_take(c);

	for (const char *at = word; at && *at; at++)
		if ((uint8_t)*at < ' ')
			return NULL;
	return word;
}

static bool recipients_take(struct keel_cursor *c, const uint8_t *start, struct job *job, struct keel_buffer *offsets)
{
	const char *word;

	while ((word = word_take(c)) && *word) {
		const size_t offset = (size_t)((const uint8_t *)word - start);

		if (*word == RECORD_SETTLED)
			continue;
		if (*word != RECORD_OPEN || offsets->len / sizeof(offset) == RECIPIENTS_MAX)
			return false;
		text_append(&job->recipients, word + 1);
		keel_buffer_append(offsets, &offset, sizeof(offset));
	}
	return word != NULL;
}

static bool envelope_take(struct keel_cursor *c, struct job *job)
{
	const char *sender, *envid;

	job->dsn.ret = keel_cursor_u8(c);
	job->dsn.notify = keel_cursor_u8(c);
	sender = word_take(c);
	job->author.name = text_take(c);
	envid = word_take(c);
	if (!sender || !envid)
		return false;
	job_set_sender(job, sender);
	job->dsn.envid = *envid ? envid : NULL;
	return job->dsn.ret <= SMTP_RET_FULL && job->dsn.notify <= NOTIFY_MAX;
}

int record_decode(const struct keel_buffer *record, struct job *job, struct keel_buffer *offsets)
{
	struct draft *draft = &job->draft;
	const uint8_t *magic, *header;
	struct keel_cursor c;
	uint32_t header_len;

	keel_cursor_init(&c, record->data, record->len);
	magic = keel_cursor_take(&c, strlen(MAGIC));
	if (!magic || memcmp(magic, MAGIC, strlen(MAGIC)) != 0)
		return -EBADMSG;
	if (!envelope_take(&c, job) || !recipients_take(&c, record->data, job, offsets))
		return -EBADMSG;
	header_len = keel_cursor_le32(&c);
	header = keel_cursor_take(&c, header_len);
	if (!keel_cursor_ok(&c))
		return -EBADMSG;
	if (keel_buffer_append(&draft->header, header, header_len))
		return -ENOMEM;
	if (keel_buffer_append(&draft->body, c.at, keel_cursor_left(&c)))
		return -ENOMEM;
	return job->recipients.failed || offsets->failed ? -ENOMEM : 0;
}

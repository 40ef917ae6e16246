// SPDX-License-Identifier: GPL-2.0-or-later
/* APPEND (RFC 3501 6.3.11): its message goes to the backend while it comes, and never lies in memory here. */
#include <errno.h>
#include <stdio.h>

#include "porcupined/imap/name.h"
#include "porcupined/imap/session.h"

void imap_append_forget(struct imap_session *s)
{
	if (!s->append)
		return;
	if (s->append->begun)
		s->backend->body_drop(s->arg);
	s->append = NULL;
	keel_buffer_free(&s->append_memory);
}

/* "tag APPEND mailbox [flags] [date-time] {n}": all but the message. */
static bool take_head(struct imap_session *s, struct imap_append *a)
{
	struct imap_cursor c = { s->line.data, s->line.data + s->line.len };
	struct imap_text name;

	if (!imap_keep_tag(s, &c) || !imap_take(&c, ' ') || !imap_take_word(&c, "APPEND") || !imap_take(&c, ' ') ||
	    !imap_take_astring(&c, &name) || !imap_take(&c, ' '))
		return false;
	if (c.at < c.end && *c.at == '(') {
		const uint8_t *end = memchr(c.at, ')', (size_t)(c.end - c.at));

		if (!end)
			return false;
		a->flags = (size_t)(c.at - s->line.data);
		a->flags_len = (size_t)(end + 1 - c.at);
		c.at += a->flags_len;
		if (!imap_take(&c, ' '))
			return false;
	}
	a->dated = c.at < c.end && *c.at == '"';
	if (a->dated && (!imap_take_date_time(&c, &a->date) || !imap_take(&c, ' ')))
		return false;
	if (c.at == c.end || *c.at != '{')
		return false;
	if (!imap_name_read(&name, a->name))
		a->refuse = IMAP_REASON_BAD_NAME;
	return true;
}

static enum imap_reason reason_of(int error)
{
	switch (error) {
	case 0:
		return IMAP_REASON_NONE;
	case -EDQUOT:
		return IMAP_REASON_QUOTA;
	case -EFBIG:
		return IMAP_REASON_TOO_BIG;
	case -ENOSPC:
	case -EROFS:
		return IMAP_REASON_NO_SPACE;
	default:
		return IMAP_REASON_TRY_AGAIN;
	}
}

bool imap_append_begin(struct imap_session *s, uint64_t octets, bool sync, struct keel_buffer *out)
{
	struct imap_append *a;

	if (!(s->state & IMAP_STATE_IN))
		return false;
	keel_buffer_free(&s->append_memory);
	if (keel_buffer_reserve(&s->append_memory, sizeof(*a))) {
		imap_session_expire(s, IMAP_REASON_NO_MEMORY, out);
		return true;
	}
	a = (struct imap_append *)(void *)s->append_memory.data;
	memset(a, 0, sizeof(*a));
	if (!take_head(s, a)) {
		keel_buffer_free(&s->append_memory);
		return false;
	}
	s->append = a;
	a->left = octets;
	a->line_len = s->line_from = s->line.len;
	if (!a->refuse && !octets)
		a->refuse = IMAP_REASON_EMPTY;
	if (!a->refuse && octets > s->config->message_size)
		a->refuse = IMAP_REASON_TOO_BIG;
	if (!a->refuse) {
		a->refuse = (uint8_t)reason_of(s->backend->body_begin(s->arg, octets));
		a->begun = !a->refuse;
	}
	if (a->refuse && sync) {
		imap_refuse(s, a->refuse, out); /* forgets the append, too */
		return true;
	}
	if (sync)
		keel_buffer_puts(out, "+ Ready\r\n");
	s->mode = octets ? IMAP_MODE_BODY : IMAP_MODE_COMMAND;
	return true;
}

void imap_append_data(struct imap_session *s, const uint8_t *data, size_t n)
{
	struct imap_append *a = s->append;

	a->left -= n;
	if (a->refuse)
		return;
	a->refuse = (uint8_t)reason_of(s->backend->body_data(s->arg, data, n));
	if (a->refuse) {
		s->backend->body_drop(s->arg);
		a->begun = false;
	}
}

static void store(struct imap_session *s, struct keel_buffer *out)
{
	const struct imap_append *a = s->append;
	struct imap_cursor flags_at = { s->line.data + a->flags, s->line.data + a->flags + a->flags_len };
	struct imap_mailbox to;
	struct imap_flags flags = { 0 };
	uint32_t uid;
	char code[64];
	int ret = imap_find(s, a->name, &to);

	if (!ret && s->state != IMAP_STATE_SELECTED)
		ret = imap_keywords_load(s);
	/* RFC 3501 6.3.11: flags SHOULD be set; the message matters more than a keyword. */
	if (!ret && a->flags_len)
		ret = imap_flags_take(s, &flags_at, IMAP_NEW_KEYWORD_TRY_ADD, &flags, out);
	if (!ret)
		ret = s->backend->body_store(s->arg, &to, &flags, a->dated ? &a->date : NULL, &uid);
	if (ret == -ENOENT) {
		imap_refuse(s, IMAP_REASON_TRY_CREATE, out);
	} else if (ret == -EINVAL) {
		imap_error(s, IMAP_REASON_SYNTAX, out);
	} else if (ret) {
		imap_fail(s, ret, out);
	} else {
		snprintf(code, sizeof(code), "APPENDUID %u %u", to.uidvalidity, uid);
		imap_done(s, code, "Stored", out);
	}
}

IMAP_HANDLER(imap_append)
{
	if (!s->append || s->line.len != s->append->line_len)
		imap_error(s, IMAP_REASON_SYNTAX, out);
	else if (s->append->refuse)
		imap_refuse(s, s->append->refuse, out);
	else
		store(s, out);
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* APPEND (RFC 3501 6.3.11, RFC 3502): its messages go to the backend while they come, and never lie in memory here. */
#include <errno.h>

#include "porcupined/protocol/imap/session.h"

/* Limits of one command with several messages, which the store holds in memory while it commits them. */
#define APPEND_MESSAGES_MAX 16384u
#define APPEND_TOTAL_MAX (64u << 20) /* one transaction: in memory, and ahead of all others in a cluster */
#define APPEND_FLAGS_MAX (1u << 20)

struct append_head {
	uint64_t size, date;
	size_t flags_len; /* of its list in imap_append.flags; 0: none */
	bool dated;
};

void imap_append_forget(struct imap_session *s)
{
	if (!s->append)
		return;
	if (s->append->begun)
		s->backend->body_drop(s->arg);
	keel_buffer_free(&s->append->heads);
	keel_buffer_free(&s->append->flags);
	s->append = NULL;
	keel_buffer_free(&s->append_memory);
}

/* " [flags] [date-time] [~]{n}", up to the end of the line. *flags is set to the list. */
static bool head_take(struct imap_cursor *c, struct append_head *head, const uint8_t **flags)
{
	if (!imap_take(c, ' '))
		return false;
	*flags = c->at;
	if (c->at < c->end && *c->at == '(') {
		const uint8_t *end = memchr(c->at, ')', (size_t)(c->end - c->at));

		if (!end)
			return false;
		head->flags_len = (size_t)(end + 1 - c->at);
		c->at += head->flags_len;
		if (!imap_take(c, ' '))
			return false;
	}
	head->dated = c->at < c->end && *c->at == '"';
	if (head->dated && (!imap_take_date_time(c, &head->date) || !imap_take(c, ' ')))
		return false;
	imap_take(c, '~'); /* literal8 (RFC 3516 4.4): any octet is stored anyway */
	return imap_take(c, '{') && !memchr(c->at, '{', (size_t)(c->end - c->at));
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

static bool append_start(struct imap_session *s, const struct imap_text *name)
{
	struct imap_append *a;

	if (keel_buffer_reserve(&s->append_memory, sizeof(*a)))
		return false;
	a = (struct imap_append *)(void *)s->append_memory.data;
	memset(a, 0, sizeof(*a));
	a->line_len = s->line.len;
	if (!imap_mailbox_name_read(s, name, a->name))
		a->refuse = IMAP_REASON_BAD_NAME;
	s->append = a;
	return true;
}

static enum imap_reason message_begin(struct imap_session *s, const struct append_head *head, const uint8_t *flags)
{
	struct imap_append *a = s->append;
	const size_t n = a->heads.len / sizeof(*head);
	int ret;

	if (!head->size) /* RFC 3502 6.3.11: also how a client cancels the command */
		return IMAP_REASON_EMPTY;
	if (head->size > s->config->message_size)
		return IMAP_REASON_TOO_BIG;
	a->total += head->size;
	if (n && (n == APPEND_MESSAGES_MAX || a->total > APPEND_TOTAL_MAX ||
		  a->flags.len + head->flags_len > APPEND_FLAGS_MAX))
		return IMAP_REASON_APPEND_LIMIT;
	if (keel_buffer_append(&a->heads, head, sizeof(*head)) || keel_buffer_append(&a->flags, flags, head->flags_len))
		return IMAP_REASON_TRY_AGAIN;
	if (imap_name_is_shared(s, a->name))
		ret = s->backend->sharing->body_begin(s->arg, head->size);
	else
		ret = s->backend->body_begin(s->arg, head->size);
	a->begun |= !ret;
	return reason_of(ret);
}

/* Takes the command up to the announcement of a message: "tag APPEND mailbox head", or only a head behind a message. */
static bool line_take(struct imap_session *s, struct imap_text *name, struct append_head *head, const uint8_t **flags)
{
	struct imap_cursor c = { s->line.data, s->line.data + s->line.len };
	struct imap_append *a = s->append;

	if (!a)
		return imap_keep_tag(s, &c) && imap_take(&c, ' ') && imap_take_word(&c, "APPEND") &&
		       imap_take(&c, ' ') && imap_take_astring(&c, name) && head_take(&c, head, flags);
	c.at += a->line_len;
	a->malformed = a->malformed || !head_take(&c, head, flags);
	return !a->malformed;
}

bool imap_append_begin(struct imap_session *s, uint64_t octets, bool sync, struct keel_buffer *out)
{
	struct append_head head = { .size = octets };
	struct imap_append *a;
	struct imap_text name;
	const uint8_t *flags;

	if (!(s->state & IMAP_STATE_IN) || !line_take(s, &name, &head, &flags))
		return false;
	if (!s->append && !append_start(s, &name)) {
		keel_buffer_free(&s->append_memory);
		imap_session_expire(s, IMAP_REASON_NO_MEMORY, out);
		return true;
	}
	a = s->append;
	a->left = octets;
	if (!a->refuse)
		a->refuse = (uint8_t)message_begin(s, &head, flags);
	s->line_from = s->line.len = a->line_len;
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

static bool flags_have_keyword(const struct keel_buffer *lists)
{
	for (size_t i = 1; i < lists->len; i++) {
		const bool begins_flag = lists->data[i - 1] == '(' || lists->data[i - 1] == ' ';

		if (begins_flag && lists->data[i] != '\\' && lists->data[i] != ')')
			return true;
	}
	return false;
}

/* Appends a struct imap_new_message for each head. */
static int messages_describe(struct imap_session *s, const struct imap_mailbox *to, struct keel_buffer *messages)
{
	const struct imap_append *a = s->append;
	const struct append_head *head = (const struct append_head *)(const void *)a->heads.data;
	const bool keywords_differ = to->owner || s->view.shared;
	int ret = 0;

	if (s->state != IMAP_STATE_SELECTED && !keywords_differ && flags_have_keyword(&a->flags))
		ret = imap_keywords_load(s);
	for (size_t i = 0, at = 0; !ret && i < a->heads.len / sizeof(*head); at += head[i++].flags_len) {
		struct imap_new_message message = { head[i].size, head[i].date, head[i].dated };

		/* RFC 3501 6.3.11: flags SHOULD be set; the message matters more than a keyword. */
		if (head[i].flags_len) {
			struct imap_cursor list = { a->flags.data + at, a->flags.data + at + head[i].flags_len };

			if (keywords_differ)
				ret = imap_flags_take_for(s, &list, to, &message.flags);
			else
				ret = imap_flags_take(s, &list, IMAP_NEW_KEYWORD_TRY_ADD, &message.flags);
		}
		if (!ret)
			ret = keel_buffer_append(messages, &message, sizeof(message));
	}
	return ret;
}

/* "APPENDUID uidvalidity uids" (RFC 4315 3) */
static void code_append(const struct imap_session *s, const uint32_t *uids, size_t n, struct keel_buffer *code)
{
	uint32_t uidvalidity = s->append->uidvalidity;
	struct imap_run run = { 0 };

	if (!uidvalidity)
		uidvalidity = s->backend->stored_uidvalidity(s->arg);
	keel_buffer_printf(code, "APPENDUID %u ", uidvalidity);
	for (size_t i = 0; i < n; i++)
		imap_run_add(&run, uids[i], code);
	imap_run_add(&run, 0, code);
}

/* Ends the change that an attempt has submitted, and writes the response code. */
static int message_resume(struct imap_session *s, struct keel_buffer *code)
{
	struct imap_message stored;
	const int ret = s->backend->result(s->arg, &stored, 1, NULL);

	if (!ret)
		code_append(s, &stored.uid, 1, code);
	return ret;
}

/* Stores the messages, and writes the response code. */
static int messages_store(struct imap_session *s, const struct imap_mailbox *to, struct keel_buffer *code,
			  struct keel_buffer *out)
{
	const size_t n = s->append->heads.len / sizeof(struct append_head);
	struct keel_buffer messages = { 0 }, memory = { 0 };
	uint32_t *uids;
	int ret;

	if (s->attempting && n > 1)
		return -EAGAIN;
	s->append->uidvalidity = to->uidvalidity;
	ret = messages_describe(s, to, &messages);
	if (!ret)
		ret = keel_buffer_reserve(&memory, n * sizeof(*uids));
	uids = (uint32_t *)(void *)memory.data;
	if (!ret)
		ret = s->backend->body_store(s->arg, to, (const struct imap_new_message *)(const void *)messages.data,
					     n, uids);
	/* RFC 4315 3: the UIDs of a mailbox are only for users who may read it. */
	if (!ret && (imap_mailbox_rights(to) & IMAP_RIGHT_READ))
		code_append(s, uids, n, code);
	keel_buffer_free(&messages);
	keel_buffer_free(&memory);
	return ret;
}

/* Returns false if the command has ended. A keyword is allocated only for a mailbox that is known to exist. */
static bool target_find(struct imap_session *s, struct imap_mailbox *to, struct keel_buffer *out)
{
	const struct imap_append *a = s->append;

	if (!s->backend->stored_uidvalidity || imap_name_is_shared(s, a->name) || flags_have_keyword(&a->flags))
		return imap_require(s, a->name, IMAP_RIGHT_INSERT, IMAP_REASON_TRY_CREATE, to, out);
	*to = (struct imap_mailbox){ 0 };
	memcpy(to->name, a->name, sizeof(to->name));
	return true;
}

static void store(struct imap_session *s, struct keel_buffer *out)
{
	struct keel_buffer code = { 0 };
	struct imap_mailbox to;
	int ret;

	if (s->submitted)
		ret = message_resume(s, &code);
	else if (target_find(s, &to, out))
		ret = messages_store(s, &to, &code, out);
	else
		return;
	if (ret == -ENOENT)
		imap_refuse(s, IMAP_REASON_TRY_CREATE, out);
	else if (ret == -EINVAL)
		imap_error(s, IMAP_REASON_SYNTAX, out);
	else if (ret)
		imap_fail(s, ret, out);
	else
		imap_done_with(s, &code, "Stored", out);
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

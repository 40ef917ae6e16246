// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * IMAP sessions against any client. The first octets choose the configuration and the state to begin in, and seed the account, what other
 * sessions do, the store's errors and the cuts; the rest is what the client sends. It is sent twice, cut in two ways: replies and events must be
 * the same. Watched: replies are well-formed (imap_reply.h), a command that works ends in one tagged reply, the backend is used as imap.h says,
 * limits hold. The first FILLERS_MAX occurrences of FILLER each stand for 256 KiB, which makes a command too long.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/fuzz/imap_reply.h"
#include "tests/unit/protocol/imap/backend.h"

#define OPENING 8
#define ERRORS 9
#define LOGINS 3
#define FILLER "<256K>"
#define FILLERS_MAX 3
#define REPLIES_MAX (4u << 20) /* octets, then it is enough */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct world {
	struct imap_session *s;
	struct imap_config config;
	struct keel_buffer out, log; /* log: events */
	struct imap_replies replies;
	size_t read;            /* of out, by replies */
	uint32_t answers, cuts; /* states of the generators */
	bool working;           /* a command has begun and was not answered */
	bool closed, tls, inside;
};

static struct account account;

static void require(bool holds, const char *what)
{
	if (!holds) {
		fprintf(stderr, "fuzz imap: %s\n", what);
		abort();
	}
}

static uint32_t draw(uint32_t *state, uint32_t below)
{
	*state = *state * 1664525 + 1013904223;
	return (*state >> 8) % below;
}

/* ---- the account --------------------------------------------------------------------------------------------- */

static void add_octets(const void *octets, size_t n)
{
	require(n <= sizeof(account.octets) - account.used, "no room for messages");
	memcpy(account.octets + account.used, octets, n);
	account.used += n;
}

static void add_message(uint32_t *state, size_t mailbox)
{
	static const char *const pieces[] = { "\r\n",
					      "\r\n",
					      "From: a <b@c>\r\n",
					      "Subject: =?utf-8?q?x=C3=A9?=\r\n",
					      "Date: 1 Jan 2026 00:00:00 +0100\r\n",
					      "Content-Type: multipart/mixed; boundary=x\r\n",
					      "--x\r\n",
					      "--x--\r\n",
					      "Content-Type: message/rfc822\r\n",
					      "Content-Transfer-Encoding: base64\r\n",
					      "text",
					      "\x80\xff",
					      "To: \"",
					      "\n",
					      "Content-Type: text/html; charset=latin1\r\n" };
	const size_t at = account.used;

	for (uint32_t n = draw(state, 16); n; n--) {
		const char *piece = pieces[draw(state, sizeof(pieces) / sizeof(*pieces))];

		add_octets(piece, strlen(piece));
	}
	add_octets("", draw(state, 2) || at == account.used); /* a NUL; no message is empty */
	account_add_message(&account, mailbox, at)->flags = draw(state, 32);
}

static void fill(const uint8_t *opening)
{
	static uint8_t great[IMAP_SLICE + 5000];
	uint32_t state = opening[1];

	account_init(&account);
	account_add_mailbox(&account, "a/b");
	account_add_mailbox(&account, "Sent");
	strcpy(account.subscriptions[0], "a/b");
	account.limit = opening[0] & 16 ? 3000 : 0;
	account.piece = opening[5];
	account.mailboxes[0].first_recent = opening[1] % 8;
	for (unsigned n = opening[4] % 12; n; n--)
		add_message(&state, draw(&state, 3) ? 0 : 1);
	if (opening[4] >= 240) {
		add_octets(great, sizeof(great));
		account_add_message(&account, 0, account.used - sizeof(great));
		account.piece *= 256; /* octet by octet it takes too long */
	}
}

/* Before a command works: another session does something, or the store will fail. */
static void happen(struct world *w)
{
	static const char *const names[] = { "mailboxes", "subscriptions", "create",    "open",     "message",
					     "keywords",  "set_flags",     "expunge",   "copy",     "read",
					     "next",      "body_store",    "subscribe", "expunged", "recent_count" };
	static const int errors[] = { -EIO, -ENOENT, -ENOSPC, -EBADMSG, -EEXIST };
	const uint32_t what = draw(&w->answers, 40), one = draw(&w->answers, (uint32_t)account.count + 1);
	const struct account_message *m = &account.messages[one];
	const bool there = one < account.count && m->mailbox == account.open && !m->gone;

	if (what == 0) {
		strcpy(account.fails, names[draw(&w->answers, sizeof(names) / sizeof(*names))]);
		account.error = errors[draw(&w->answers, 5)];
		account.calls = draw(&w->answers, 3);
	} else if (what < 6 && there) {
		account_expunge(&account, m->m.uid);
	} else if (what < 12 && there) {
		account_set_flags(&account, m->m.uid, draw(&w->answers, 64));
	} else if (what < 15 && account.open < ACCOUNT_MAILBOXES && account.count < 1000) {
		account_arrive(&account, account.used - (account.used > 0));
	} else if (what == 15 && account.open < ACCOUNT_MAILBOXES && account.open) {
		account_remove_open(&account);
	}
}

/* ---- the session ------------------------------------------------------------------------------------------------ */

static void check_replies(struct world *w)
{
	w->read =
		(size_t)(imap_replies_read(&w->replies, w->out.data + w->read, w->out.data + w->out.len) - w->out.data);
	if (w->replies.wrong)
		fwrite(w->out.data + w->read, 1, w->out.len - w->read < 300 ? w->out.len - w->read : 300, stderr);
	require(!w->replies.wrong, w->replies.wrong);
	require(!account.broken, account.broken);
}

static void on_login(struct world *w, const uint8_t *at, const uint8_t *end)
{
	static const enum imap_reason some[] = { IMAP_REASON_NONE, IMAP_REASON_NONE, IMAP_REASON_LOGIN_FAILED,
						 IMAP_REASON_TRY_AGAIN };
	const enum imap_reason reason = w->inside ? IMAP_REASON_NONE : some[draw(&w->answers, 4)];
	const uint8_t *before = at;

	require(imap_session_step(w->s, &at, end, &w->out) == IMAP_EVENT_WAIT && at == before,
		"not waiting for an answer");
	keel_buffer_puts(&w->log, imap_session_credentials(w->s)->user);
	keel_buffer_puts(&w->log, imap_session_credentials(w->s)->secret);
	imap_session_login(w->s, reason, &backend_functions, &account, &w->out);
}

static void on_work(struct world *w)
{
	struct keel_buffer slice;
	const unsigned tagged = w->replies.tagged;

	if (!w->working)
		happen(w);
	keel_buffer_init(&slice, 0);
	imap_session_work(w->s, &slice);
	keel_buffer_append(&w->out, slice.data, slice.len);
	keel_buffer_free(&slice);
	check_replies(w);
	require(w->replies.tagged <= tagged + 1, "two answers to a command");
	w->working = w->replies.tagged == tagged;
	if (w->out.len > REPLIES_MAX)
		imap_session_expire(w->s, IMAP_REASON_SHUTDOWN, &w->out);
}

static void feed(struct world *w, const uint8_t *octets, size_t n)
{
	uint8_t *input = malloc(n ? n : 1);
	const uint8_t *at = input;

	memcpy(input, octets, n);
	while (!w->closed && !w->tls) {
		const enum imap_event event = imap_session_step(w->s, &at, input + n, &w->out);

		require(at >= input && at <= input + n, "cursor outside the input");
		require(!w->working || event == IMAP_EVENT_WORK || event == IMAP_EVENT_CLOSE,
			"a command without an answer");
		check_replies(w);
		if (event == IMAP_EVENT_INPUT)
			break;
		if (event == IMAP_EVENT_LOGIN)
			on_login(w, at, input + n);
		else if (event == IMAP_EVENT_WORK)
			on_work(w);
		w->closed = event == IMAP_EVENT_CLOSE;
		w->tls = event == IMAP_EVENT_TLS;
		keel_buffer_putc(&w->log, (uint8_t)('A' + event));
		check_replies(w);
		require(w->closed || event == IMAP_EVENT_WORK || w->read == w->out.len, "a reply without its end");
	}
	require(w->closed || w->tls || at == input + n, "input left over");
	require(imap_session_memory(w->s) < (2u << 20), "a session too big");
	free(input);
}

static void feed_text(struct world *w, const char *text)
{
	feed(w, (const uint8_t *)text, strlen(text));
}

static void begin(struct world *w, const uint8_t *opening, bool whole)
{
	*w = (struct world){ .answers = opening[2], .cuts = opening[3] + 1u + whole };
	w->config = (struct imap_config){ .hostname = "fuzz.example",
					  .starttls = opening[0] & 1,
					  .errors = opening[0] & 2 ? ERRORS : 0,
					  .logins = LOGINS,
					  .compress = true,
					  .message_size = 5000 };
	fill(opening);
	keel_buffer_init(&w->out, 0);
	keel_buffer_init(&w->log, 0);
	w->s = imap_session_new(&w->config);
	imap_session_greet(w->s, opening[0] & 8, true, IMAP_REASON_NONE, &w->out);
	w->inside = true;
	if (opening[0] & 0xc0)
		feed_text(w, "l LOGIN u p\r\n");
	if ((opening[0] & 0xc0) && opening[6] >= 192)
		feed_text(w, opening[6] & 1 ? "e ENABLE QRESYNC\r\n" : "e ENABLE QRESYNC IMAP4rev2\r\n");
	if (opening[0] & 0x80)
		feed_text(w, opening[0] & 0x20 ? "s EXAMINE INBOX (CONDSTORE)\r\n" : "s SELECT INBOX\r\n");
	w->inside = false;
}

/* piece: the largest one; 0 leaves the data whole. */
static void feed_pieces(struct world *w, const uint8_t *data, size_t size, uint32_t piece)
{
	for (size_t at = 0, n; at < size && !w->closed && !w->tls; at += n) {
		n = size;
		if (piece)
			n = 1 + draw(&w->cuts, draw(&w->cuts, 2) ? 4 : piece);
		n = n < size - at ? n : size - at;
		feed(w, data + at, n);
	}
}

static void feed_input(struct world *w, const uint8_t *data, size_t size, bool whole)
{
	static uint8_t filler[256 << 10];

	if (!*filler)
		memset(filler, 'x', sizeof(filler));
	for (unsigned i = 0; i < FILLERS_MAX; i++) {
		const uint8_t *mark = memmem(data, size, FILLER, strlen(FILLER));

		if (!mark)
			break;
		feed_pieces(w, data, (size_t)(mark - data), whole ? 0 : 300);
		feed_pieces(w, filler, sizeof(filler), whole ? 0 : 100000);
		size -= (size_t)(mark - data) + strlen(FILLER);
		data = mark + strlen(FILLER);
	}
	feed_pieces(w, data, size, whole ? 0 : 300);
}

static void converse(struct world *w, const uint8_t *opening, const uint8_t *data, size_t size, bool whole)
{
	begin(w, opening, whole);
	feed_input(w, data, size, whole);
	if (w->tls) {
		w->tls = false;
		imap_session_secured(w->s);
		feed_text(w, "a CAPABILITY\r\nb LOGIN u p\r\nc LIST \"\" *\r\n");
	} else if (imap_session_idling(w->s) && account.open < ACCOUNT_MAILBOXES) {
		account_arrive(&account, 0);
		imap_session_changed(w->s, &w->out);
	}
	if (!w->closed) {
		imap_session_expire(w->s, IMAP_REASON_SHUTDOWN, &w->out);
		feed(w, data, 0);
		require(w->closed, "a session that does not end");
	}
	imap_session_free(&w->s);
	require(!account.has_body && !account.reading && account.open == ACCOUNT_MAILBOXES, "something left open");
}

static bool same(const struct keel_buffer *a, const struct keel_buffer *b)
{
	return a->len == b->len && (!a->len || !memcmp(a->data, b->data, a->len));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct world one, two;

	if (size < OPENING)
		return 0;
	converse(&one, data, data + OPENING, size - OPENING, true);
	converse(&two, data, data + OPENING, size - OPENING, false);
	require(same(&one.out, &two.out), "the replies depend on how the input was cut");
	require(same(&one.log, &two.log), "the events depend on how the input was cut");
	keel_buffer_free(&one.out);
	keel_buffer_free(&one.log);
	keel_buffer_free(&two.out);
	keel_buffer_free(&two.log);
	return 0;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/protocol/imap/dialogue.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/protocol/imap/backend.h"
#include "tests/unit/protocol/imap/memory.h"

#define WORK_MAX 100000 /* slices of one command */

enum cut { WHOLE, OCTETS, RANDOM };

static struct script script;
static struct account account;
static struct script_text actual;

struct run {
	struct imap_session *s;
	struct keel_buffer out;
	enum cut cut;
	size_t shown;  /* of out */
	size_t logins; /* answered */
	bool closed, tls;
	const char *broken; /* an invariant */
};

static uint32_t random_state;

static uint32_t draw(uint32_t below)
{
	random_state = random_state * 1664525 + 1013904223;
	return (random_state >> 8) % below;
}

static size_t piece(enum cut cut, size_t left)
{
	const size_t n = cut == WHOLE ? left : cut == OCTETS ? 1 : 1 + draw(draw(2) ? 8 : 200);

	return n < left ? n : left;
}

static void show(const char *kind, const char *text, size_t n)
{
	script_add(&actual, kind, 3);
	script_add_escaped(&actual, text, n);
	script_add(&actual, "\n", 1);
}

/* What the server has sent since the last time; the last line may be begun only. */
static void show_replies(struct run *r)
{
	while (r->shown < r->out.len) {
		const char *line = (const char *)r->out.data + r->shown;
		const char *lf = memmem(line, r->out.len - r->shown, "\r\n", 2);

		if (!lf)
			return;
		show("S: ", line, (size_t)(lf - line));
		r->shown += (size_t)(lf + 2 - line);
	}
}

static void show_event(const char *name)
{
	show("E: ", name, strlen(name));
}

static void log_in(struct run *r, const uint8_t *at, const uint8_t *end)
{
	const struct script_answer *a = &script.answers[r->logins++];
	const uint8_t *before = at;
	char text[600];

	snprintf(text, sizeof(text), "LOGIN %s %s", imap_session_credentials(r->s)->user,
		 imap_session_credentials(r->s)->secret);
	show_event(text);
	if (!r->out.failed &&
	    (imap_session_step(r->s, &at, end, &r->out) != IMAP_EVENT_WAIT || at != before || r->shown != r->out.len))
		r->broken = "something happens while an answer is due";
	if (a->expire)
		imap_session_expire(r->s, a->reason, &r->out);
	else
		imap_session_login(r->s, a->reason, &backend_functions, &account, &r->out);
}

/* Any call of an attempt may find that it would have to wait. Returns true if the command has ended. */
static bool attempt(struct run *r, struct keel_buffer *slice)
{
	enum imap_attempt result;

	/* A scripted failure belongs to one call, which an attempt might repeat or take for a wait. */
	if (r->cut != RANDOM || (*account.fails && (account.calls || account.error == -EAGAIN)))
		return false;
	account.attempting = true;
	account.in_memory = draw(2) ? draw(1 + draw(8)) : UINT_MAX;
	result = imap_session_attempt(r->s, slice);
	if (result == IMAP_ATTEMPT_SUBMITTED && imap_session_attempt(r->s, slice) != IMAP_ATTEMPT_ENDED)
		r->broken = "a command that continues after the result of its change";
	account.attempting = false;
	return result != IMAP_ATTEMPT_WORK;
}

/* As the glue does it: what one call appends is sent before the next. */
static void work(struct run *r)
{
	struct keel_buffer slice;

	keel_buffer_init(&slice, 0);
	if (!attempt(r, &slice))
		imap_session_work(r->s, &slice);
	if (slice.len > 3 * IMAP_SLICE)
		r->broken = "a slice too great";
	if (slice.failed)
		r->out.failed = slice.failed;
	else
		keel_buffer_append(&r->out, slice.data, slice.len);
	keel_buffer_free(&slice);
}

static void one_event(struct run *r, enum imap_event event, const uint8_t *at, const uint8_t *end)
{
	switch (event) {
	case IMAP_EVENT_LOGIN:
		log_in(r, at, end);
		break;
	case IMAP_EVENT_WORK:
		work(r);
		break;
	case IMAP_EVENT_TLS:
		if (at != end)
			r->broken = "plaintext kept behind STARTTLS";
		/* it comes with every step until the handshake has ended */
		if (!r->tls)
			show_event("TLS");
		r->tls = true;
		return;
	case IMAP_EVENT_COMPRESS:
		show_event("COMPRESS");
		break;
	case IMAP_EVENT_CLOSE:
		if (r->shown < r->out.len && !r->out.failed)
			show("P: ", (const char *)r->out.data + r->shown, r->out.len - r->shown);
		show_event("CLOSE");
		r->closed = true;
		return;
	case IMAP_EVENT_INPUT:
	case IMAP_EVENT_WAIT:
		r->broken = "WAIT without a question";
	}
	show_replies(r);
}

/* The octets lie in memory of exactly their size, so that a step past their end is seen. */
static void feed(struct run *r, const char *octets, size_t n)
{
	uint8_t *input = malloc(n ? n : 1);
	const uint8_t *at = input;
	unsigned steps = 0;

	memcpy(input, octets, n);
	while (!r->closed && !r->broken) {
		const enum imap_event event = imap_session_step(r->s, &at, input + n, &r->out);

		show_replies(r);
		if (at < input || at > input + n)
			r->broken = "cursor outside the input";
		if (event == IMAP_EVENT_INPUT) {
			if (r->shown < r->out.len && !r->out.failed)
				r->broken = "reply without CRLF";
			break;
		}
		if (++steps > WORK_MAX)
			r->broken = "a command that does not end";
		one_event(r, event, at, input + n);
		if (event == IMAP_EVENT_TLS)
			break;
	}
	if (!r->closed && !r->broken && at != input + n)
		r->broken = "input left over";
	explicit_bzero(input, n); /* the engine may get this memory */
	__real_free(input);
}

static void between(struct run *r, const char *what)
{
	if (!*what)
		return;
	if (!strcmp(what, "secured")) {
		imap_session_secured(r->s);
		r->tls = false;
	} else if (!strncmp(what, "expire ", 7)) {
		imap_session_expire(r->s, script_reason(what + 7), &r->out);
	} else if (!script_happen(&account, what)) {
		script_bug("unknown X", what);
	} else if (imap_session_idling(r->s)) {
		imap_session_changed(r->s, &r->out);
	}
	show_replies(r);
	feed(r, "", 0);
}

/* Runs the script; NULL, or the invariant that broke. */
static const char *converse(const struct dialogue *d, const struct imap_config *config, enum cut cut)
{
	struct run r = { .cut = cut };

	actual.len = 0;
	actual.at[0] = '\0';
	memory_leak = NULL;
	memory_live = 0;
	script_fill(&script, &account);
	account.piece = cut == WHOLE ? 0 : cut == OCTETS ? 1 : 1 + draw(300);
	keel_buffer_init(&r.out, 0);
	r.s = imap_session_new(config);
	if (!r.s)
		return NULL;
	imap_session_greet(r.s, d->secure, !d->no_plaintext, d->refuse, &r.out);
	show_replies(&r);
	feed(&r, "", 0);
	for (size_t i = 0; i < script.segment_count && !r.closed && !r.broken; i++) {
		const struct script_segment *segment = &script.segments[i];

		for (size_t at = segment->start, n; at < segment->end && !r.closed && !r.broken; at += n) {
			n = piece(cut, segment->end - at);
			feed(&r, script.sent.at + at, n);
		}
		if (!r.closed && !r.broken)
			between(&r, segment->after);
	}
	imap_session_free(&r.s);
	keel_buffer_free(&r.out);
	if (!r.broken && memory_live)
		r.broken = "memory that was not given back";
	if (!r.broken && (account.has_body || account.reading || account.open != ACCOUNT_MAILBOXES))
		r.broken = "a mailbox, a message or a body left open";
	return r.broken ? r.broken : memory_leak ? memory_leak : account.broken;
}

static unsigned complain(const struct dialogue *d, const char *how, const char *broken)
{
	printf("FAILED %s (%s)%s%s\n--- expected\n%s--- came\n%s---\n", d->name, how, broken ? ": " : "",
	       broken ? broken : "", script.expected.at, actual.at);
	return 1;
}

static bool says_so(const char *line)
{
	return memmem(line, strcspn(line, "\n"), "[UNAVAILABLE]", 13);
}

/* Without memory: a start of the script, then an answer that says so (changes may be missing in front of it), or the end. */
static bool is_start(void)
{
	const char *came = actual.at, *due = script.expected.at;

	while (*came && *came == *due) {
		came++;
		due++;
	}
	while (came > actual.at && came[-1] != '\n')
		came--;
	return !*came || !strncmp(came, "E: CLOSE\n", 9) || !strncmp(came, "P: ", 3) || says_so(came) ||
	       says_so(strchr(came, '\n') + 1);
}

static unsigned run_without_memory(const struct dialogue *d, const struct imap_config *config)
{
	for (long n = 0;; n++) {
		const char *broken;
		bool used_up;

		memory_left = n;
		broken = converse(d, config, n % 2 ? RANDOM : WHOLE);
		used_up = memory_left == 0;
		memory_left = -1;
		if (!used_up)
			return 0;
		if (broken || !is_start())
			return complain(d, "allocation fails", broken);
	}
}

static unsigned run_one(const struct dialogue *d)
{
	static const char *const names[] = { "whole", "octets", "random" };
	struct imap_config config = d->config;

	if (!config.hostname)
		config.hostname = "mx.example";
	if (!config.message_size)
		config.message_size = 100000;
	script_read(&script, d->script);
	random_state = 1;
	for (int i = 0; i < 20; i++) {
		const enum cut cut = i == 0 ? WHOLE : i == 1 ? OCTETS : RANDOM;
		const char *broken = converse(d, &config, cut);

		if (broken || strcmp(actual.at, script.expected.at))
			return complain(d, names[cut], broken);
	}
	return run_without_memory(d, &config);
}

unsigned dialogue_run(const struct dialogue *dialogues, size_t n)
{
	unsigned failed = 0;

	for (size_t i = 0; i < n; i++)
		failed += run_one(&dialogues[i]);
	if (n > 1 || failed)
		printf("%zu dialogues, %u failed\n", n, failed);
	fflush(stdout); /* a failed assertion leaves no time */
	return failed;
}

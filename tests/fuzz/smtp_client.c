// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The client's engine against any server. The first octets choose the configuration, and the mails and cuts; the rest is what the server
 * says. It is said twice, cut in two ways: commands, events and outcomes must be the same. Watched: commands are whole lines, one mail has
 * one outcome for each recipient, nobody is called served before the final dot has been answered, a password goes out with TLS only where
 * that is needed, no lone dot stands in a message but at its end.
 */
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/protocol/smtp/client.h"

#define OPENING 4
#define RECIPIENTS 3
#define MAILS 4

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct world {
	struct smtp_client *c;
	struct smtp_client_config config;
	struct keel_buffer out, log;
	size_t shown; /* of out */
	uint32_t mails, cuts;
	struct smtp_outcome outcomes[RECIPIENTS];
	size_t n; /* recipients of the mail under way */
	unsigned sent;
	bool secure, in_mail, ended, closed;
};

static void require(bool holds, const char *what)
{
	if (!holds) {
		fprintf(stderr, "fuzz smtp_client: %s\n", what);
		abort();
	}
}

static uint32_t draw(uint32_t *state, uint32_t below)
{
	*state = *state * 1664525 + 1013904223;
	return (*state >> 8) % below;
}

static void check_commands(struct world *w)
{
	const uint8_t *at, *end;

	if (w->shown == w->out.len)
		return;
	for (at = w->out.data + w->shown, end = w->out.data + w->out.len; at < end;) {
		const uint8_t *lf = memchr(at, '\n', (size_t)(end - at));

		require(lf && lf > at && lf[-1] == '\r', "a command without CRLF");
		require(w->secure || !w->config.tls_needed ||
				(memcmp(at, "MAIL", 4) != 0 && memcmp(at, "AUTH", 4) != 0),
			"mail or a password without TLS");
		at = lf + 1;
	}
	keel_buffer_append(&w->log, w->out.data + w->shown, w->out.len - w->shown);
	w->shown = w->out.len;
}

static void mail(struct world *w)
{
	static const char *const recipients[RECIPIENTS] = { "x@y.example", "\xc3\xb8@y.example", "z@y.example" };
	const struct smtp_client_mail m = { .sender = draw(&w->mails, 3) ? "a@b.example" : "",
					    .recipients = recipients,
					    .outcomes = w->outcomes,
					    .n = 1 + draw(&w->mails, RECIPIENTS),
					    .size = draw(&w->mails, 2000),
					    .eight_bit = !draw(&w->mails, 3),
					    .utf8 = !draw(&w->mails, 4) };

	if (w->sent++ == MAILS) {
		smtp_client_quit(w->c, &w->out);
		return;
	}
	w->n = m.n;
	w->in_mail = true;
	w->ended = false;
	smtp_client_mail(w->c, &m, &w->out);
}

static void body(struct world *w)
{
	static const char alphabet[] = "..\n\nab\x80";
	const size_t from = w->out.len;
	const uint8_t *at, *end;

	require(w->in_mail && !w->ended, "a message nobody asked for");
	for (uint32_t i = draw(&w->mails, 20); i; i--) {
		const char octet = alphabet[draw(&w->mails, sizeof(alphabet) - 1)];

		smtp_client_body(w->c, (const uint8_t *)(octet == '\n' ? "\r\n" : &octet), octet == '\n' ? 2 : 1,
				 &w->out);
	}
	smtp_client_body_end(w->c, &w->out);
	w->ended = true;
	require(w->out.len - from >= 3 && !memcmp(w->out.data + w->out.len - 3, ".\r\n", 3),
		"a message without its dot");
	for (at = w->out.data + from, end = w->out.data + w->out.len - 3; at < end;) {
		require(*at != '.' || at[1] == '.', "a dot that was not doubled");
		at = (const uint8_t *)memchr(at, '\n', (size_t)(end - at)) + 1;
		require(at != (const uint8_t *)1, "a last line without its end");
	}
}

static void outcomes(struct world *w)
{
	require(w->in_mail, "outcomes of no mail");
	for (size_t i = 0; i < w->n; i++) {
		const struct smtp_outcome *o = &w->outcomes[i];

		require(o->fate != SMTP_FATE_OPEN, "a recipient without an outcome");
		require(o->fate != SMTP_FATE_TAKEN || (w->ended && o->code / 100 == 2),
			"served without a 250 behind the dot");
		require(*o->status == (o->fate == SMTP_FATE_TAKEN             ? '2'
				       : o->code == 552 || o->code / 100 == 2 ? *o->status
				       : o->fate == SMTP_FATE_LATER           ? '4'
									      : '5'),
			"a status of another class");
		for (const char *t = o->text; *t; t++)
			require(*t >= ' ' && *t <= '~', "a control octet in a text");
		keel_buffer_printf(&w->log, "%u %u %s %s\n", o->fate, o->code, o->status, o->text);
	}
	w->in_mail = false;
}

/* TLS: the rest of the piece is gone, so two ways to cut differ from there on. True: it came. */
static bool feed(struct world *w, const uint8_t *octets, size_t n)
{
	uint8_t *input = malloc(n ? n : 1);
	const uint8_t *at = input;
	bool tls = false;

	if (n)
		memcpy(input, octets, n);
	for (bool more = true; more;) {
		const enum smtp_client_event event = smtp_client_step(w->c, &at, input + n, &w->out);

		require(at >= input && at <= input + n, "cursor outside the input");
		require(smtp_client_patience(w->c) > 0, "no patience");
		check_commands(w);
		if (event != SMTP_CLIENT_INPUT)
			keel_buffer_putc(&w->log, (uint8_t)('A' + event));
		switch (event) {
		case SMTP_CLIENT_INPUT:
			require(at == input + n, "input left over");
			more = false;
			break;
		case SMTP_CLIENT_READY:
			mail(w);
			break;
		case SMTP_CLIENT_BODY:
			body(w);
			break;
		case SMTP_CLIENT_DONE:
			outcomes(w);
			break;
		case SMTP_CLIENT_TLS:
			tls = true;
			more = false;
			break;
		case SMTP_CLIENT_CLOSE:
			require(!w->in_mail, "a session that ends without its outcomes");
			w->closed = true;
			more = false;
			break;
		}
		if (event != SMTP_CLIENT_BODY)
			check_commands(w);
		w->shown = w->out.len;
	}
	free(input);
	return tls;
}

static void converse(struct world *w, const uint8_t *opening, const uint8_t *data, size_t size, bool whole)
{
	const uint8_t flags = opening[0];

	*w = (struct world){ .mails = opening[1], .cuts = opening[2] };
	w->config =
		(struct smtp_client_config){ .hostname = "c.example", .starttls = flags & 1, .tls_needed = flags & 2 };
	if (flags & 4) {
		w->config.user = "user";
		w->config.password = "sesame";
	}
	keel_buffer_init(&w->out, 0);
	keel_buffer_init(&w->log, 0);
	w->c = smtp_client_new(&w->config);
	for (size_t at = 0, n; at < size && !w->closed; at += n) {
		n = whole ? size : 1 + draw(&w->cuts, draw(&w->cuts, 3) ? 4 : 100);
		n = n < size - at ? n : size - at;
		if (feed(w, data + at, n)) {
			/* comparable again only without what follows */
			w->secure = true;
			smtp_client_secured(w->c, &w->out);
			feed(w, (const uint8_t *)"250-a\r\n250 AUTH PLAIN\r\n235 in\r\n", 31);
			break;
		}
	}
	if (!w->closed) {
		smtp_client_lost(w->c, "gone");
		feed(w, data, 0);
		require(w->closed, "a session that outlives its connection");
	}
	smtp_client_free(&w->c);
	keel_buffer_free(&w->out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct world one, two;

	if (size < OPENING)
		return 0;
	converse(&one, data, data + OPENING, size - OPENING, true);
	converse(&two, data, data + OPENING, size - OPENING, false);
	require(one.log.len == two.log.len && (!one.log.len || !memcmp(one.log.data, two.log.data, one.log.len)),
		"the outcome depends on how the octets came");
	keel_buffer_free(&one.log);
	keel_buffer_free(&two.log);
	return 0;
}

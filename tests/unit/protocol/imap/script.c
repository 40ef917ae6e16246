// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/protocol/imap/script.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void script_bug(const char *what, const char *about)
{
	fprintf(stderr, "script: %s: %.60s\n", what, about);
	exit(2);
}

void script_add(struct script_text *t, const char *from, size_t n)
{
	if (n > sizeof(t->at) - 1 - t->len)
		script_bug("text too long", "raise SCRIPT_MAX");
	memcpy(t->at + t->len, from, n);
	t->len += n;
	t->at[t->len] = '\0';
}

void script_add_escaped(struct script_text *t, const char *from, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const unsigned char octet = (unsigned char)from[i];
		char shown[8];

		if (octet == '\r' || octet == '\n')
			snprintf(shown, sizeof(shown), "\\%c", octet == '\r' ? 'r' : 'n');
		else if (octet < ' ' || octet > '~')
			snprintf(shown, sizeof(shown), "\\x%02x", octet);
		else
			snprintf(shown, sizeof(shown), "%c", octet);
		script_add(t, shown, strlen(shown));
	}
}

/* The next octet of an escaped text, and how often it comes. */
static char unescape(const char **at, unsigned long *times)
{
	const char *s = *at;
	char octet = *s++, *rest;

	*times = 1;
	if (octet == '\\' && *s == '*') {
		*times = strtoul(s + 1, &rest, 10);
		octet = *rest;
		s = rest + 1;
	} else if (octet == '\\' && *s == 'x') {
		const char hex[3] = { s[1], s[2], '\0' };

		octet = (char)strtol(hex, NULL, 16);
		s += 3;
	} else if (octet == '\\') {
		octet = *s == 'r' ? '\r' : *s == 'n' ? '\n' : *s == 't' ? '\t' : *s == '0' ? '\0' : *s;
		s++;
	}
	*at = s;
	return octet;
}

static void add_octets(struct account *a, const char *s, const char *end)
{
	unsigned long times;

	while (s < end) {
		const char octet = unescape(&s, &times);

		if (times > sizeof(a->octets) - a->used)
			script_bug("text too long", "raise ACCOUNT_OCTETS");
		memset(a->octets + a->used, octet, times);
		a->used += times;
	}
}

static void add_unescaped(struct script_text *t, const char *s, const char *end)
{
	unsigned long times;

	while (s < end) {
		const char octet = unescape(&s, &times);

		while (times--)
			script_add(t, &octet, 1);
	}
}

enum imap_reason script_reason(const char *name)
{
	const size_t len = strcspn(name, " \n");

#define X(reason, answer, code, text, counter, description)                                                                                \
	if (len == sizeof(#reason) - 1 && !memcmp(name, #reason, len))                                                             \
		return IMAP_REASON_##reason;
	IMAP_REASONS(X)
#undef X
	script_bug("no such reason", name);
}

static struct script_answer read_answer(const char *s)
{
	const bool expire = !strncmp(s, "expire ", 7);

	return (struct script_answer){ script_reason(s + (expire ? 7 : 0)), expire };
}

void script_read(struct script *s, const char *text)
{
	struct script_segment *segment = s->segments;
	size_t logins = 0;

	memset(s, 0, sizeof(*s));
	s->text = text;
	while (*text) {
		const char *end = strchr(text, '\n'), *rest = text + 3;

		if (!end || end < rest - 1 || text[1] != ':')
			script_bug("bad line", text);
		switch (*text) {
		case 'B':
		case 'M':
		case 'F':
		case 'D':
		case 'N':
		case 'U':
		case 'Q':
			break;
		case 'C':
			script_add(&s->sent, rest, (size_t)(end - rest));
			script_add(&s->sent, "\r\n", 2);
			break;
		case 'R':
			add_unescaped(&s->sent, rest, end);
			break;
		case 'E':
			logins += !strncmp(rest, "LOGIN ", 6);
			script_add(&s->expected, text, (size_t)(end - text) + 1);
			break;
		case 'S':
		case 'P':
			script_add(&s->expected, text, (size_t)(end - text) + 1);
			break;
		case 'A':
			s->answers[logins - 1] = read_answer(rest);
			break;
		case 'X':
			segment->end = s->sent.len;
			snprintf(segment->after, sizeof(segment->after), "%.*s", (int)(end - rest), rest);
			segment++;
			segment->start = s->sent.len;
			break;
		default:
			script_bug("bad line", text);
		}
		text = end + 1;
	}
	segment->end = s->sent.len;
	s->segment_count = (size_t)(segment - s->segments) + 1;
}

void script_fill(const struct script *s, struct account *a)
{
	struct imap_message *message = NULL;
	size_t mailbox = 0, subscriptions = 0, at = 0;
	char line[1024];

	account_init(a);
	for (const char *text = s->text, *end; *text; text = end + 1) {
		const char *rest = text + 3;

		end = strchr(text, '\n');
		snprintf(line, sizeof(line), "%.*s", end > rest ? (int)(end - rest) : 0, rest);
		if (*text == 'B') {
			mailbox = account_add_mailbox(a, line);
		} else if (*text == 'M') {
			at = a->used;
			add_octets(a, rest, end);
			message = account_add_message(a, mailbox, at);
		} else if (*text == 'F') {
			message->flags = account_flags(a, line);
		} else if (*text == 'D') {
			message->date = strtoul(line, NULL, 10);
		} else if (*text == 'N') {
			const struct imap_message like = *message;

			for (unsigned long n = strtoul(line, NULL, 10); n; n--) {
				message = account_add_message(a, mailbox, at);
				message->flags = like.flags;
				message->size = like.size;
			}
		} else if (*text == 'U') {
			strcpy(a->subscriptions[subscriptions++], line);
		} else if (*text == 'Q') {
			a->limit = strtoul(line, NULL, 10);
		}
	}
}

bool script_happen(struct account *a, const char *what)
{
	unsigned long uid;
	char *rest;

	if (!strncmp(what, "arrive ", 7)) {
		const size_t at = a->used;

		add_octets(a, what + 7, what + strlen(what));
		account_arrive(a, at);
	} else if (!strncmp(what, "flags ", 6)) {
		uid = strtoul(what + 6, &rest, 10);
		account_set_flags(a, (uint32_t)uid, account_flags(a, rest));
	} else if (!strncmp(what, "expunge ", 8)) {
		account_expunge(a, (uint32_t)strtoul(what + 8, NULL, 10));
	} else if (!strcmp(what, "remove")) {
		account_remove_open(a);
	} else if (!strncmp(what, "recent ", 7)) {
		a->mailboxes[0].first_recent = (uint32_t)strtoul(what + 7, NULL, 10);
	} else if (!strcmp(what, "overflow")) {
		a->overflow = true;
	} else if (!strncmp(what, "fail ", 5)) {
		a->calls = 0;
		if (sscanf(what, "fail %31s %d %u", a->fails, &a->error, &a->calls) < 2)
			script_bug("fail what?", what);
		a->error = -a->error;
	} else {
		return false;
	}
	return true;
}

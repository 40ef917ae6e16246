// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/fuzz/imap_reply.h"

#include <stdlib.h>
#include <string.h>

/* A response at work: at stands behind what was read. */
struct reader {
	const uint8_t *at, *end;
	const char *wrong;
	bool utf8; /* quoted strings may have it */
	bool cut;  /* the rest is to come */
};

static bool take(struct reader *r, const char *text)
{
	const size_t n = strlen(text);

	if ((size_t)(r->end - r->at) < n || memcmp(r->at, text, n) != 0)
		return false;
	r->at += n;
	return true;
}

static void must(struct reader *r, bool holds, const char *what)
{
	if (!holds && !r->wrong)
		r->wrong = what;
}

/* The CRLF that ends the response, or nothing yet. */
static void take_text(struct reader *r)
{
	while (r->at < r->end && *r->at >= ' ' && *r->at < 0x7f)
		r->at++;
	if (r->end - r->at < 2 && (r->at == r->end || *r->at == '\r'))
		r->cut = true;
	else
		must(r, take(r, "\r\n"), "a control octet, or one above 127, in a text");
}

static void take_quoted(struct reader *r)
{
	for (r->at++; r->at < r->end && *r->at != '"'; r->at++) {
		r->at += *r->at == '\\';
		if (r->at < r->end)
			must(r, *r->at && (r->utf8 || *r->at < 0x80) && *r->at != '\r' && *r->at != '\n',
			     "no octet for a quoted string");
	}
	r->cut |= r->at >= r->end;
	r->at += !r->cut;
}

static void take_literal(struct reader *r)
{
	const bool binary = r->at[-1] == '~';
	size_t n = 0, digits = 0;

	for (r->at++; r->at < r->end && *r->at >= '0' && *r->at <= '9'; r->at++, digits++)
		n = n * 10 + (*r->at - '0');
	r->cut |= r->end - r->at < 3;
	if (r->cut)
		return;
	must(r, digits && take(r, "}\r\n"), "a { that begins no literal");
	if (n > (size_t)(r->end - r->at)) {
		r->cut = true;
		return;
	}
	must(r, binary || !memchr(r->at, '\0', n), "a NUL in a literal");
	r->at += n;
}

/* Atoms, strings and lists, with single spaces between them. */
static void take_data(struct reader *r)
{
	unsigned depth = 0;
	uint8_t before = '*';

	while (!r->cut && !r->wrong) {
		if (r->end - r->at < 2) {
			r->cut = true;
			return;
		}
		if (*r->at == '\r')
			break;
		const uint8_t octet = *r->at;

		must(r, !(octet == ' ' && (before == ' ' || before == '(')) && !(octet == ')' && before == ' '),
		     "a space too many");
		must(r, octet >= ' ' && octet < 0x7f, "no octet for an atom");
		must(r, octet != ')' || depth, "a ) without (");
		depth += octet == '(';
		depth -= octet == ')' && depth;
		before = octet;
		if (octet == '"')
			take_quoted(r);
		else if (octet == '{')
			take_literal(r);
		else
			r->at++;
	}
	if (r->cut || r->wrong)
		return;
	must(r, !depth, "a ( without )");
	must(r, before != ' ', "a space at the end");
	must(r, take(r, "\r\n"), "CR without LF");
}

static unsigned long take_number(struct reader *r)
{
	unsigned long n = 0;

	for (; r->at < r->end && *r->at >= '0' && *r->at <= '9'; r->at++)
		n = n * 10 + (*r->at - '0');
	return n;
}

/* "* 3 EXISTS" and its like. */
static void take_count(struct imap_replies *all, struct reader *r)
{
	const unsigned long n = take_number(r);

	if (take(r, " EXISTS\r\n")) {
		must(r, !all->open || n > all->exists, "EXISTS that tells nothing new");
		all->exists = n;
		all->open = true;
	} else if (take(r, " EXPUNGE\r\n")) {
		must(r, all->open && n && n <= all->exists, "EXPUNGE of a message that is not there");
		all->exists--;
	} else if (take(r, " FETCH (")) {
		must(r, all->open && n && n <= all->exists, "FETCH of a message that is not there");
		r->at--;
		take_data(r);
	} else {
		must(r, take(r, " RECENT\r\n"), "a number and no EXISTS, RECENT, EXPUNGE or FETCH");
	}
}

static void take_vanished(struct imap_replies *all, struct reader *r)
{
	do {
		const unsigned long first = take_number(r), last = take(r, ":") ? take_number(r) : first;

		must(r, all->open && first && first <= last && last - first < all->exists,
		     "VANISHED of messages that are not there");
		all->exists -= last - first + 1;
	} while (take(r, ","));
	must(r, take(r, "\r\n"), "VANISHED without a set");
}

static void take_tagged(struct imap_replies *all, struct reader *r)
{
	const uint8_t *tag = r->at;

	while (r->at<r->end && * r->at> ' ' && *r->at < 0x7f && !strchr("(){%*\"\\+", *r->at))
		r->at++;
	must(r, r->at > tag && (take(r, " OK ") || take(r, " NO ") || take(r, " BAD ")), "no response");
	if (take(r, "Closed\r\n"))
		all->open = false;
	else
		take_text(r);
	all->tagged++;
}

static void take_untagged(struct imap_replies *all, struct reader *r)
{
	static const char *const kinds[] = { "CAPABILITY ", "LIST ",      "LSUB ",   "STATUS ", "FLAGS ",
					     "ESEARCH ",    "SEARCH",     "ENABLED", "QUOTA ",  "QUOTAROOT ",
					     "ID ",         "NAMESPACE ", "SORT",    "THREAD",  "VANISHED (EARLIER) " };
	size_t i = 0;

	if (r->at < r->end && *r->at >= '0' && *r->at <= '9') {
		take_count(all, r);
		return;
	}
	if (r->end - r->at > 9 && r->at[9] != '(' && take(r, "VANISHED ")) {
		take_vanished(all, r);
		return;
	}
	if (take(r, "OK [CLOSED]"))
		all->open = false;
	else if (take(r, "BAD "))
		all->tagged++;
	else if (!take(r, "OK ") && !take(r, "BYE ")) {
		while (i < sizeof(kinds) / sizeof(*kinds) && !take(r, kinds[i]))
			i++;
		must(r, i < sizeof(kinds) / sizeof(*kinds), "an unknown response");
		r->at--;
		take_data(r);
		return;
	}
	take_text(r);
}

const uint8_t *imap_replies_read(struct imap_replies *all, const uint8_t *at, const uint8_t *end)
{
	while (at < end && !all->wrong) {
		struct reader r = { .at = at, .end = end, .utf8 = all->rev2 };
		const struct imap_replies before = *all;

		/* a short piece may be the start of anything */
		if (!memchr(at, '\n', (size_t)(end - at)))
			return at;
		if (take(&r, "+ "))
			take_text(&r);
		else if (take(&r, "* "))
			take_untagged(all, &r);
		else
			take_tagged(all, &r);
		if (r.cut) {
			*all = before;
			return at;
		}
		all->wrong = r.wrong;
		all->rev2 |= !strncmp((const char *)at, "* ENABLED", 9) && memmem(at, (size_t)(r.at - at), "rev2", 4);
		at = r.at;
	}
	return at;
}

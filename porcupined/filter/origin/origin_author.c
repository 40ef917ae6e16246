// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The domains that a message claims. Readers disagree about a malformed From: one cuts a domain at an odd byte, another
 * skips that byte, a third decodes the field first. Each reading therefore counts as an author.
 */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>

#include "porcupined/filter/origin/answers.h"
#include "porcupined/filter/origin/origin.h"
#include "porcupined/mail/value/address.h"
#include "porcupined/message/address.h"
#include "porcupined/message/word.h"
#include "tools/lib/keel/cleanup.h"

#define TEXT_SIZE 1024 /* of a domain in UTF-8 */
#define FROM_MAX 8192  /* bytes of all From fields */
#define DOMAIN_BYTES "abcdefghijklmnopqrstuvwxyz0123456789-_."

/* What a reader does at an ASCII byte that no domain has. */
enum reading { READING_CUT, READING_SKIP };

enum domain_kind {
	DOMAIN_PLAIN,      /* the whole text */
	DOMAIN_PARTIAL,    /* a part of it, perhaps none */
	DOMAIN_UNREADABLE, /* IDNA refuses a character, which a reader may not even show */
};

static bool text_has_dot(const char *text)
{
	static const char *const dots[] = { ".", "\u2024", "\u3002", "\ufe52", "\uff0e", "\uff61" };

	for (size_t i = 0; i < KEEL_COUNT(dots); i++)
		if (strstr(text, dots[i]))
			return true;
	return false;
}

/* Sets a canonical domain, or "". */
static enum domain_kind domain_read(struct message_text text, enum reading reading, char out[256])
{
	char kept[TEXT_SIZE];
	size_t len = 0;
	bool is_whole;

	for (size_t i = 0; i < text.len && len + 1 < sizeof(kept); i++) {
		const uint8_t byte = (uint8_t)tolower(text.at[i]);

		if (byte == '.' && (!len || kept[len - 1] == '.'))
			continue;
		if (byte & 0x80 || (byte && strchr(DOMAIN_BYTES, byte)))
			kept[len++] = (char)byte;
		else if (reading == READING_CUT)
			break;
	}
	is_whole = len == text.len;
	while (len && kept[len - 1] == '.')
		len--;
	kept[len] = '\0';
	/* IDNA refuses some names that DNS has, such as those with an underscore. */
	if (address_domain(kept, out))
		snprintf(out, 256, "%.255s", kept);
	if (zone_name_is_valid(out) && !out[strspn(out, DOMAIN_BYTES)])
		return is_whole ? DOMAIN_PLAIN : DOMAIN_PARTIAL;
	*out = '\0';
	return message_has_eight_bit(kept, len) && text_has_dot(kept) ? DOMAIN_UNREADABLE : DOMAIN_PARTIAL;
}

static void author_add(struct origin *origin, const char *domain)
{
	if (!*domain)
		return;
	for (unsigned i = 0; i < origin->author_count; i++)
		if (!strcmp(origin->authors[i].domain, domain))
			return;
	if (origin->author_count == ORIGIN_AUTHORS_MAX)
		origin->is_unclear = true;
	else
		strcpy(origin->authors[origin->author_count++].domain, domain);
}

/* Returns whether the text has only one reading. */
static bool readings_add(struct origin *origin, struct message_text text)
{
	char domain[256];

	for (enum reading reading = READING_CUT; reading <= READING_SKIP; reading++) {
		const enum domain_kind kind = domain_read(text, reading, domain);

		origin->is_unclear |= kind == DOMAIN_UNREADABLE;
		/* A single label is a piece of a name with an "@". */
		if (kind == DOMAIN_PLAIN || strchr(domain, '.'))
			author_add(origin, domain);
		if (kind == DOMAIN_PLAIN)
			return true;
	}
	return false;
}

/* The domains of IMAP's ENVELOPE. */
static int address_visit(const struct message_address *address, void *origin)
{
	if (address->domain.len && memchr(address->domain.at, '.', address->domain.len))
		readings_add(origin, address->domain);
	return 0;
}

static bool token_ends_domain(const struct message_token *token)
{
	return token->kind == MESSAGE_TOKEN_SPECIAL && *token->text.at && strchr("<>,;@", *token->text.at);
}

/* Reads what follows an "@", without comments. Returns whether that is one plain domain. */
static bool tokens_read(struct origin *origin, struct keel_cursor cursor)
{
	struct message_token token;
	uint8_t joined[TEXT_SIZE];
	size_t len = 0, count = 0;
	bool is_plain = false;

	while (message_token_next(&cursor, &token) && !token_ends_domain(&token)) {
		if (token.kind == MESSAGE_TOKEN_COMMENT)
			continue;
		if (token.text.len > sizeof(joined) - len) {
			origin->is_unclear = true;
			return false;
		}
		if (!count++)
			is_plain = readings_add(origin, token.text);
		memcpy(joined + len, token.text.at, token.text.len);
		len += token.text.len;
	}
	if (count > 1)
		readings_add(origin, (struct message_text){ joined, len });
	return is_plain && count == 1;
}

/* Reads the field as it is shown: decoded, and with its quotes and comments as text. */
static void shown_read(struct origin *origin, struct message_text value)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer shown = { 0 };

	origin->is_unclear |= message_word_decode(&shown, value.at, value.len) == -ENOMEM;
	for (size_t at = 0, end; at < shown.len && !origin->is_unclear; at++) {
		if (shown.data[at] != '@')
			continue;
		for (end = at + 1; end < shown.len && (!shown.data[end] || !strchr("<>,;@", shown.data[end]));)
			end++;
		readings_add(origin, (struct message_text){ shown.data + at + 1, end - at - 1 });
	}
}

static void field_read(struct origin *origin, struct message_text value)
{
	struct message_token token;
	struct keel_cursor cursor;
	unsigned count = 0, plain = 0;

	for (keel_cursor_init(&cursor, value.at, value.len); message_token_next(&cursor, &token);) {
		if (token.kind != MESSAGE_TOKEN_SPECIAL || *token.text.at != '@')
			continue;
		count++;
		plain += tokens_read(origin, cursor);
	}
	origin->is_unclear |= message_addresses_each(value, address_visit, origin) != 0;
	if (!count || plain < count)
		shown_read(origin, value);
}

void origin_authors_read(struct origin *origin, const void *header, size_t n)
{
	struct message_field field;
	struct keel_cursor cursor;
	size_t total = 0;

	for (keel_cursor_init(&cursor, header, n); !origin->is_unclear && message_field_next(&cursor, &field);) {
		if (!message_text_is(field.name, "From") || !field.value.len)
			continue;
		total += field.value.len;
		if (total > FROM_MAX)
			origin->is_unclear = true;
		else
			field_read(origin, field.value);
	}
}

void origin_sender_set(struct origin *origin, const char *sender)
{
	const char *at = strrchr(sender, '@'), *domain = at ? at + 1 : origin->helo;

	/* RFC 7208 2.4 and 4.3 */
	origin->is_null = !at;
	if (at && at > sender)
		snprintf(origin->local, sizeof(origin->local), "%.*s", (int)(at - sender), sender);
	else
		strcpy(origin->local, "postmaster");
	if (domain_read((struct message_text){ (const uint8_t *)domain, strlen(domain) }, READING_CUT,
			origin->domain) != DOMAIN_PLAIN)
		*origin->domain = '\0';
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/key.h"

#include "porcupined/protocol/imap/imap.h"

enum argument { PLAIN, TEXT, FIELD_TEXT, NUMBER, DATE, FLAG_NAME, SEQUENCE };

/* clang-format off */
static const struct { const char *word; uint8_t kind, argument; uint32_t flags; const char *field; } words[] = {
	{ "ALL",        IMAP_KEY_AND },
	{ "OLD",        IMAP_KEY_OLD },
	{ "NEW",        IMAP_KEY_RECENT,   PLAIN, IMAP_SEEN },
	{ "RECENT",     IMAP_KEY_RECENT },
	{ "ANSWERED",   IMAP_KEY_FLAGS,    PLAIN, IMAP_ANSWERED },
	{ "DELETED",    IMAP_KEY_FLAGS,    PLAIN, IMAP_DELETED },
	{ "DRAFT",      IMAP_KEY_FLAGS,    PLAIN, IMAP_DRAFT },
	{ "FLAGGED",    IMAP_KEY_FLAGS,    PLAIN, IMAP_FLAGGED },
	{ "SEEN",       IMAP_KEY_FLAGS,    PLAIN, IMAP_SEEN },
	{ "UNANSWERED", IMAP_KEY_NO_FLAGS, PLAIN, IMAP_ANSWERED },
	{ "UNDELETED",  IMAP_KEY_NO_FLAGS, PLAIN, IMAP_DELETED },
	{ "UNDRAFT",    IMAP_KEY_NO_FLAGS, PLAIN, IMAP_DRAFT },
	{ "UNFLAGGED",  IMAP_KEY_NO_FLAGS, PLAIN, IMAP_FLAGGED },
	{ "UNSEEN",     IMAP_KEY_NO_FLAGS, PLAIN, IMAP_SEEN },
	{ "KEYWORD",    IMAP_KEY_KEYWORD, FLAG_NAME },
	{ "UNKEYWORD",  IMAP_KEY_NOT,     FLAG_NAME },
	{ "UID",        IMAP_KEY_SET,     SEQUENCE },
	{ "LARGER",     IMAP_KEY_LARGER,  NUMBER },
	{ "SMALLER",    IMAP_KEY_SMALLER, NUMBER },
	{ "MODSEQ",     IMAP_KEY_MODSEQ,  NUMBER },
	{ "BEFORE",     IMAP_KEY_BEFORE,  DATE },
	{ "ON",         IMAP_KEY_ON,      DATE },
	{ "SINCE",      IMAP_KEY_SINCE,   DATE },
	{ "OLDER",      IMAP_KEY_OLDER,   NUMBER },
	{ "YOUNGER",    IMAP_KEY_YOUNGER, NUMBER },
	{ "SENTBEFORE", IMAP_KEY_SENT_BEFORE, DATE },
	{ "SENTON",     IMAP_KEY_SENT_ON,     DATE },
	{ "SENTSINCE",  IMAP_KEY_SENT_SINCE,  DATE },
	{ "BCC",        IMAP_KEY_HEADER, TEXT, .field = "Bcc" },
	{ "CC",         IMAP_KEY_HEADER, TEXT, .field = "Cc" },
	{ "FROM",       IMAP_KEY_HEADER, TEXT, .field = "From" },
	{ "SUBJECT",    IMAP_KEY_HEADER, TEXT, .field = "Subject" },
	{ "TO",         IMAP_KEY_HEADER, TEXT, .field = "To" },
	{ "HEADER",     IMAP_KEY_HEADER, FIELD_TEXT },
	{ "BODY",       IMAP_KEY_BODY, TEXT },
	{ "TEXT",       IMAP_KEY_TEXT, TEXT },
};
/* clang-format on */
#define WORDS (sizeof(words) / sizeof(*words))

static struct imap_key *key_at(struct keel_buffer *keys, uint32_t i)
{
	return (struct imap_key *)(void *)keys->data + i;
}

/* Each of them costs as much as all others together. */
static bool reads_too_much(const struct keel_buffer *keys)
{
	const struct imap_key *key = (const struct imap_key *)(const void *)keys->data;
	size_t reading = 0;

	for (size_t i = 0; i < keys->len / sizeof(*key); i++)
		reading += key[i].kind >= IMAP_KEY_BODY;
	return reading >= IMAP_KEYS_READING;
}

/* Its index, or 0: no room. */
static uint32_t add(struct keel_buffer *keys, enum imap_key_kind kind)
{
	const struct imap_key key = { .kind = (uint8_t)kind };
	const size_t n = keys->len / sizeof(key);

	if (kind >= IMAP_KEY_BODY && reads_too_much(keys))
		return 0;
	return n >= IMAP_KEYS_MAX || keel_buffer_append(keys, &key, sizeof(key)) ? 0 : (uint32_t)n;
}

static uint32_t take_key(struct imap_cursor *c, struct keel_buffer *keys, unsigned depth);

/* As many as there are, or 'count' of them, side by side below parent. */
static bool take_inside(struct imap_cursor *c, struct keel_buffer *keys, uint32_t parent, unsigned count,
			unsigned depth)
{
	uint32_t last = 0;

	do {
		const uint32_t one = take_key(c, keys, depth);

		if (!one)
			return false;
		if (last)
			key_at(keys, last)->next = one;
		else
			key_at(keys, parent)->inside = one;
		last = one;
	} while (--count && imap_take(c, ' ') && c->at < c->end); /* some clients end the command with a space */
	return !count || count > IMAP_KEYS_MAX;
}

/* MODSEQ [entry-name entry-type] number: flags have one MODSEQ together here. */
static bool take_number(struct imap_cursor *c, bool modseq, uint64_t *number)
{
	struct imap_text entry, type;

	if (modseq && c->at < c->end && *c->at == '"' &&
	    !(imap_take_astring(c, &entry) && imap_take(c, ' ') && imap_take_atom(c, &type) && imap_take(c, ' ')))
		return false;
	return imap_take_number(c, number);
}

static bool take_argument(struct imap_cursor *c, size_t word, struct imap_key *key)
{
	int64_t days;

	if (words[word].argument == PLAIN)
		return true;
	if (!imap_take(c, ' '))
		return false;
	switch (words[word].argument) {
	case FIELD_TEXT:
		return imap_take_astring(c, &key->field) && imap_take(c, ' ') && imap_take_astring(c, &key->text);
	case TEXT:
		key->field = (struct imap_text){ (const uint8_t *)words[word].field,
						 words[word].field ? strlen(words[word].field) : 0 };
		return imap_take_astring(c, &key->text);
	case FLAG_NAME:
		return imap_take_atom(c, &key->text);
	case NUMBER:
		return take_number(c, key->kind == IMAP_KEY_MODSEQ, &key->number) &&
		       (key->kind < IMAP_KEY_OLDER || (key->number && key->number <= UINT32_MAX));
	case DATE:
		if (!imap_take_date(c, &days))
			return false;
		key->number = (uint64_t)days;
		return true;
	default:
		key->uid = true;
		return imap_take_set(c, &key->text);
	}
}

static uint32_t take_word(struct imap_cursor *c, struct keel_buffer *keys)
{
	struct imap_key key;
	uint32_t at, inner;
	size_t i = 0;

	while (i < WORDS && !imap_take_word(c, words[i].word))
		i++;
	if (i == WORDS)
		return 0;
	at = add(keys, words[i].kind);
	if (!at)
		return 0;
	key = *key_at(keys, at);
	key.flags = words[i].flags;
	if (!take_argument(c, i, &key))
		return 0;
	if (key.kind == IMAP_KEY_NOT) { /* UNKEYWORD */
		inner = add(keys, IMAP_KEY_KEYWORD);
		if (!inner)
			return 0;
		key_at(keys, inner)->text = key.text;
		key.inside = inner;
	}
	*key_at(keys, at) = key;
	return at;
}

static uint32_t take_key(struct imap_cursor *c, struct keel_buffer *keys, unsigned depth)
{
	uint32_t at;

	if (!depth || c->at == c->end)
		return 0;
	if (imap_take(c, '(')) {
		at = add(keys, IMAP_KEY_AND);
		return at && take_inside(c, keys, at, 0, depth - 1) && imap_take(c, ')') ? at : 0;
	}
	if (imap_take_word(c, "NOT")) {
		at = add(keys, IMAP_KEY_NOT);
		return at && imap_take(c, ' ') && take_inside(c, keys, at, 1, depth - 1) ? at : 0;
	}
	if (imap_take_word(c, "OR")) {
		at = add(keys, IMAP_KEY_OR);
		return at && imap_take(c, ' ') && take_inside(c, keys, at, 2, depth - 1) ? at : 0;
	}
	if ((*c->at >= '0' && *c->at <= '9') || *c->at == '*' || *c->at == '$') {
		struct imap_text set;

		at = add(keys, IMAP_KEY_SET);
		if (!at || !imap_take_set(c, &set))
			return 0;
		key_at(keys, at)->text = set;
		return at;
	}
	return take_word(c, keys);
}

bool imap_keys_take(struct imap_cursor *c, struct keel_buffer *keys)
{
	const struct imap_key all = { .kind = IMAP_KEY_AND };

	return !keel_buffer_append(keys, &all, sizeof(all)) && take_inside(c, keys, 0, 0, IMAP_KEYS_DEPTH) &&
	       c->at == c->end;
}

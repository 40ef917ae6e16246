// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/search/key.h"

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

struct tree {
	struct keel_buffer *keys;
	unsigned reading, sets;
	enum imap_reason refusal; /* if a key cannot be taken */
};

static struct imap_key *key_at(struct tree *tree, uint32_t i)
{
	return (struct imap_key *)(void *)tree->keys->data + i;
}

/* Its index, or 0: no room. */
static uint32_t add(struct tree *tree, enum imap_key_kind kind)
{
	const struct imap_key key = { .kind = (uint8_t)kind };
	const size_t n = tree->keys->len / sizeof(key);

	tree->reading += kind >= IMAP_KEY_BODY;
	tree->sets += kind == IMAP_KEY_SET;
	if (n > IMAP_KEYS_MAX)
		tree->refusal = IMAP_REASON_SEARCH_KEYS;
	else if (tree->reading > IMAP_KEYS_READING)
		tree->refusal = IMAP_REASON_SEARCH_BODIES;
	else if (tree->sets > IMAP_KEYS_SETS)
		tree->refusal = IMAP_REASON_SEARCH_SETS;
	else if (keel_buffer_append(tree->keys, &key, sizeof(key)))
		tree->refusal = IMAP_REASON_NO_MEMORY;
	else
		return (uint32_t)n;
	return 0;
}

static uint32_t take_key(struct imap_cursor *c, struct tree *tree, unsigned depth);

/* As many as there are, or 'count' of them, side by side below parent. */
static bool take_inside(struct imap_cursor *c, struct tree *tree, uint32_t parent, unsigned count, unsigned depth)
{
	const bool any = !count, either = key_at(tree, parent)->kind == IMAP_KEY_OR;
	uint32_t last = 0;

	do {
		uint32_t one;

		/* OR has two operands, so clients nest it for a list. The inner one's operands join the outer one's. */
		for (; either && imap_take_word(c, "OR"); count++)
			if (!imap_take(c, ' '))
				return false;
		one = take_key(c, tree, depth);
		if (!one)
			return false;
		if (last)
			key_at(tree, last)->next = one;
		else
			key_at(tree, parent)->inside = one;
		last = one;
	} while (--count && imap_take(c, ' ') && c->at < c->end); /* some clients end the command with a space */
	return any || !count;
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

static uint32_t take_word(struct imap_cursor *c, struct tree *tree)
{
	struct imap_key key;
	uint32_t at, inner;
	size_t i = 0;

	while (i < WORDS && !imap_take_word(c, words[i].word))
		i++;
	if (i == WORDS)
		return 0;
	at = add(tree, words[i].kind);
	if (!at)
		return 0;
	key = *key_at(tree, at);
	key.flags = words[i].flags;
	if (!take_argument(c, i, &key))
		return 0;
	if (key.kind == IMAP_KEY_NOT) { /* UNKEYWORD */
		inner = add(tree, IMAP_KEY_KEYWORD);
		if (!inner)
			return 0;
		key_at(tree, inner)->text = key.text;
		key.inside = inner;
	}
	*key_at(tree, at) = key;
	return at;
}

static uint32_t take_key(struct imap_cursor *c, struct tree *tree, unsigned depth)
{
	uint32_t at;

	if (depth > IMAP_KEYS_DEPTH)
		tree->refusal = IMAP_REASON_SEARCH_DEPTH;
	if (depth > IMAP_KEYS_DEPTH || c->at == c->end)
		return 0;
	if (imap_take(c, '(')) {
		at = add(tree, IMAP_KEY_AND);
		return at && take_inside(c, tree, at, 0, depth + 1) && imap_take(c, ')') ? at : 0;
	}
	if (imap_take_word(c, "NOT")) {
		at = add(tree, IMAP_KEY_NOT);
		return at && imap_take(c, ' ') && take_inside(c, tree, at, 1, depth + 1) ? at : 0;
	}
	if (imap_take_word(c, "OR")) {
		at = add(tree, IMAP_KEY_OR);
		return at && imap_take(c, ' ') && take_inside(c, tree, at, 2, depth + 1) ? at : 0;
	}
	if ((*c->at >= '0' && *c->at <= '9') || *c->at == '*' || *c->at == '$') {
		struct imap_text set;

		at = add(tree, IMAP_KEY_SET);
		if (!at || !imap_take_set(c, &set))
			return 0;
		key_at(tree, at)->text = set;
		return at;
	}
	return take_word(c, tree);
}

enum imap_reason imap_keys_take(struct imap_cursor *c, struct keel_buffer *keys)
{
	const struct imap_key all = { .kind = IMAP_KEY_AND };
	struct tree tree = { .keys = keys, .refusal = IMAP_REASON_SYNTAX };

	if (keel_buffer_append(keys, &all, sizeof(all)))
		return IMAP_REASON_NO_MEMORY;
	return take_inside(c, &tree, 0, 0, 0) && c->at == c->end ? IMAP_REASON_NONE : tree.refusal;
}

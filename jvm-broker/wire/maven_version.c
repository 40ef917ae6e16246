// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/wire/maven_version.h"

#include <assert.h>
#include <ctype.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "tools/lib/keel/cleanup.h"

/* In ascending order. Maven nests a list at each hyphen; it is always the last item, so a marker stands for it. */
enum item_kind { ITEM_WORD, ITEM_LIST, ITEM_NUMBER };

enum rank { RANK_ALPHA, RANK_BETA, RANK_MILESTONE, RANK_RC, RANK_SNAPSHOT, RANK_RELEASE, RANK_SP, RANK_OTHER };

struct item {
	enum item_kind kind;
	enum rank rank;   /* of a word */
	const char *text; /* a number has no leading zero, so 0 is empty */
	size_t len;
};

struct version {
	struct item items[3 * MAVEN_VERSION_MAX];
	size_t n;
};

static const struct {
	const char *word;
	enum rank rank;
} qualifiers[] = {
	{ "alpha", RANK_ALPHA }, { "beta", RANK_BETA },     { "milestone", RANK_MILESTONE },
	{ "rc", RANK_RC },       { "cr", RANK_RC },         { "snapshot", RANK_SNAPSHOT },
	{ "ga", RANK_RELEASE },  { "final", RANK_RELEASE }, { "release", RANK_RELEASE },
	{ "sp", RANK_SP },
};

/* Before a digit, the initials a, b and m stand for their words. */
static enum rank word_rank(const char *text, size_t len, bool before_digit)
{
	for (size_t i = 0; i < KEEL_COUNT(qualifiers); i++) {
		const bool initial = before_digit && len == 1 && qualifiers[i].rank <= RANK_MILESTONE;

		if ((initial || len == strlen(qualifiers[i].word)) && !strncasecmp(qualifiers[i].word, text, len))
			return qualifiers[i].rank;
	}
	return RANK_OTHER;
}

/* Compares an item with the absence of one. */
static int item_sign(const struct item *item)
{
	return item->kind == ITEM_WORD ? (int)item->rank - RANK_RELEASE : item->len > 0;
}

static void version_add(struct version *version, struct item item)
{
	assert(version->n < KEEL_COUNT(version->items));
	version->items[version->n++] = item;
}

static bool list_is_empty(const struct version *version)
{
	return !version->n || version->items[version->n - 1].kind == ITEM_LIST;
}

/* Ends the current list, which loses the zeros at its end. */
static void list_open(struct version *version)
{
	while (!list_is_empty(version) && !item_sign(&version->items[version->n - 1]))
		version->n--;
	version_add(version, (struct item){ .kind = ITEM_LIST });
}

static void number_add(struct version *version, const char *text, size_t len)
{
	for (; len && *text == '0'; len--)
		text++;
	version_add(version, (struct item){ .kind = ITEM_NUMBER, .text = text, .len = len });
}

static void word_add(struct version *version, const char *text, size_t len, char next)
{
	const bool before_digit = isdigit((unsigned char)next);

	/* 1.0.RC1 is 1.0-RC1, but a word before a separator stays in its list. */
	if ((before_digit || !next) && !list_is_empty(version))
		list_open(version);
	version_add(version, (struct item){ ITEM_WORD, word_rank(text, len, before_digit), text, len });
}

static void version_parse(struct version *version, const char *text, size_t len)
{
	const char *const end = text + MIN(len, MAVEN_VERSION_MAX);

	version->n = 0;
	while (text < end) {
		const bool digits = isdigit((unsigned char)*text);
		const char *start = text;
		char next = '\0';

		while (text < end && *text != '.' && *text != '-' && !!isdigit((unsigned char)*text) == digits)
			text++;
		if (text < end)
			next = *text;
		if (digits || text == start)
			number_add(version, start, (size_t)(text - start));
		else
			word_add(version, start, (size_t)(text - start), next);
		if (next && next != '.')
			list_open(version);
		text += next == '.' || next == '-';
	}
	list_open(version);
	while (version->n && list_is_empty(version))
		version->n--;
}

static int item_compare(const struct item *a, const struct item *b)
{
	const int longer = (int)a->len - (int)b->len;

	if (a->kind != b->kind)
		return (int)a->kind - (int)b->kind;
	if (a->kind == ITEM_LIST)
		return 0;
	if (a->kind == ITEM_NUMBER)
		return longer ?: memcmp(a->text, b->text, a->len);
	if (a->rank != RANK_OTHER || b->rank != RANK_OTHER)
		return (int)a->rank - (int)b->rank;
	return strncasecmp(a->text, b->text, MIN(a->len, b->len)) ?: longer;
}

static int texts_compare(const char *a_text, size_t a_len, const char *b_text, size_t b_len)
{
	struct version a, b;
	int order = 0;

	version_parse(&a, a_text, a_len);
	version_parse(&b, b_text, b_len);
	for (size_t i = 0; !order && i < MAX(a.n, b.n); i++) {
		if (i >= a.n)
			order = -item_sign(&b.items[i]);
		else if (i >= b.n)
			order = item_sign(&a.items[i]);
		else
			order = item_compare(&a.items[i], &b.items[i]);
	}
	return order;
}

int maven_version_compare(const char *a, const char *b)
{
	return texts_compare(a, strlen(a), b, strlen(b));
}

struct bound {
	const char *text;
	size_t len; /* 0: unbounded */
	bool inclusive;
};

static const char *bound_parse(const char *text, struct bound *bound)
{
	bound->text = text + strspn(text, " ");
	/* Other tools' operators and wildcards would be a version that nothing has. */
	bound->len = strcspn(bound->text, "[](), <>=*^~|");
	return bound->text + bound->len + strspn(bound->text + bound->len, " ");
}

static bool bounds_ascend(const struct bound *low, const struct bound *high)
{
	int order;

	if (!low->len || !high->len)
		return true;
	order = texts_compare(low->text, low->len, high->text, high->len);
	return order < 0 || (!order && low->inclusive && high->inclusive);
}

/* Returns the text after the interval, or NULL. */
static const char *interval_parse(const char *text, struct bound *low, struct bound *high)
{
	if (*text != '[' && *text != '(')
		return NULL;
	low->inclusive = *text == '[';
	text = bound_parse(text + 1, low);
	*high = *low;
	if (*text == ',')
		text = bound_parse(text + 1, high);
	else if (!low->len)
		return NULL;
	if (*text != ']' && *text != ')')
		return NULL;
	high->inclusive = *text == ']';
	return bounds_ascend(low, high) ? text + 1 + strspn(text + 1, " ") : NULL;
}

/* Returns whether the range is valid. */
static bool range_evaluate(const char *range, const char *version, bool *contains)
{
	const struct bound point = { .text = version, .len = strlen(version), .inclusive = true };
	struct bound low = { .inclusive = true }, high;

	*contains = false;
	if (!*bound_parse(range, &low)) {
		*contains = !texts_compare(low.text, low.len, point.text, point.len);
		return low.len > 0;
	}
	for (;; range++) {
		range = interval_parse(range + strspn(range, " "), &low, &high);
		if (!range)
			return false;
		*contains |= bounds_ascend(&low, &point) && bounds_ascend(&point, &high);
		if (*range != ',')
			return !*range;
	}
}

bool maven_range_is_valid(const char *range)
{
	bool contains;

	return range_evaluate(range, "0", &contains);
}

bool maven_range_contains(const char *range, const char *version)
{
	bool contains;

	return range_evaluate(range, *version ? version : "0", &contains) && contains;
}

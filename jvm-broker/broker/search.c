// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/search.h"

#include <assert.h>
#include <string.h>

#include "jvm-broker/broker/path.h"
#include "tools/lib/keel/cleanup.h"

struct search {
	struct archive_inflater *inflater;
	struct keel_arena arena;
	uint64_t budget;
};

bool search_names(const struct archive *a)
{
	for (uint32_t i = 0; i < a->n; i++) {
		const struct archive_entry *e = &a->entries[i];

		if (archive_entry_ends(e, ".class") || archive_entry_ends(e, ".class/") ||
		    path_names_archive(e->name, e->name_len))
			return true;
	}
	return false;
}

bool search_damaged(const uint8_t *data, size_t len)
{
	return memmem(data, len, "PK\1\2", 4) && (memmem(data, len, ".class", 6) || memmem(data, len, ".jar", 4));
}

bool search_is_needed(const uint8_t *data, size_t len)
{
	/* A streaming reader needs no central directory. */
	return (len >= 4 && !memcmp(data, "PK\3\4", 4)) || archive_java_finds_end(data, len);
}

static enum search_result search_zip(struct search *search, const uint8_t *data, size_t len, unsigned depth);

static enum search_result search_entry(struct search *search, const struct archive *a, const struct archive_entry *e,
				       unsigned depth)
{
	const struct keel_arena_mark mark = keel_arena_mark(&search->arena);
	enum search_result result = SEARCH_INCOMPLETE;
	const uint8_t *content;

	if (!e->size && !e->reason)
		return SEARCH_DATA;
	if (e->reason || e->size > search->budget)
		return SEARCH_INCOMPLETE;
	search->budget -= e->size;
	if (!archive_read(a, e, search->inflater, &search->arena, &content))
		result = search_zip(search, content, e->size, depth + 1);
	keel_arena_rewind(&search->arena, mark);
	return result;
}

static enum search_result search_zip(struct search *search, const uint8_t *data, size_t len, unsigned depth)
{
	enum search_result result = SEARCH_DATA;
	struct archive archive;

	if (!search_is_needed(data, len))
		return SEARCH_DATA;
	if (archive_open_as_java(data, len, NULL, &search->arena, &archive))
		return archive_java_finds_end(data, len) && search_damaged(data, len) ? SEARCH_CODE : SEARCH_INCOMPLETE;
	if (search_names(&archive))
		return SEARCH_CODE;
	/* Such an archive is refused for its depth. */
	if (depth > SEARCH_DEPTH_MAX)
		return SEARCH_CODE;
	if (archive.unlisted)
		result = SEARCH_INCOMPLETE;
	for (uint32_t i = 0; i < archive.n && result != SEARCH_CODE; i++) {
		const enum search_result found = search_entry(search, &archive, &archive.entries[i], depth);

		if (found > result)
			result = found;
	}
	return result;
}

enum search_result search_content(const uint8_t *data, size_t len, uint64_t *budget)
{
	struct search search = { .inflater = archive_inflater_new(), .budget = *budget };
	enum search_result result;

	if (!search.inflater)
		return SEARCH_INCOMPLETE;
	keel_arena_init(&search.arena, 0);
	result = search_zip(&search, data, len, 0);
	*budget = search.budget;
	keel_arena_free(&search.arena);
	archive_inflater_free(&search.inflater);
	return result;
}

const char *search_result_text(enum search_result result)
{
	assert(result != SEARCH_DATA);
	if (result == SEARCH_CODE)
		return "it is an archive with classes; set verify.strict";
	return "it is a ZIP that cannot be searched completely for classes";
}

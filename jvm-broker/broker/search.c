// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/search.h"

#include <assert.h>
#include <string.h>

#include "jvm-broker/broker/container.h"
#include "jvm-broker/broker/path.h"
#include "tools/lib/keel/cleanup.h"

struct search {
	struct unpacker *unpacker;
	struct archive_inflater *inflater;
	struct keel_arena arena;
	uint64_t budget;
};

/* Of the members of one container */
struct member_search {
	struct search *search;
	unsigned depth;
	enum search_result result;
};

typedef enum search_result search_step(struct search *search, const uint8_t *data, size_t len, unsigned depth);

static search_step search_any;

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

static bool bytes_name_code(const uint8_t *data, size_t len)
{
	return memmem(data, len, ".class", 6) || memmem(data, len, ".jar", 4);
}

bool search_damaged(const uint8_t *data, size_t len)
{
	return memmem(data, len, "PK\1\2", 4) && bytes_name_code(data, len);
}

static bool zip_is_possible(const uint8_t *data, size_t len)
{
	/* A streaming reader needs no central directory. */
	return (len >= 4 && !memcmp(data, "PK\3\4", 4)) || archive_java_finds_end(data, len);
}

bool search_is_needed(const uint8_t *data, size_t len)
{
	return zip_is_possible(data, len) || container_is_known(data, len);
}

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
		result = search_any(search, content, e->size, depth + 1);
	keel_arena_rewind(&search->arena, mark);
	return result;
}

static enum search_result search_zip(struct search *search, const uint8_t *data, size_t len, unsigned depth)
{
	enum search_result result = SEARCH_DATA;
	struct archive archive;

	if (!zip_is_possible(data, len))
		return SEARCH_DATA;
	if (archive_open_as_java(data, len, NULL, &search->arena, &archive))
		return bytes_name_code(data, len) ? SEARCH_CODE : SEARCH_INCOMPLETE;
	if (search_names(&archive))
		return SEARCH_CODE;
	/* Such an archive is refused for its depth. */
	if (depth > SEARCH_DEPTH_MAX)
		return SEARCH_CODE;
	if (archive.unlisted && bytes_name_code(data, len))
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

static int search_member(void *arg, const struct unpack_member *member)
{
	struct member_search *members = arg;
	const struct keel_arena_mark mark = keel_arena_mark(&members->search->arena);
	enum search_result found;

	/* A JAR without classes can be revoked too. */
	if (container_member_is_class(member) || path_names_archive(member->name, member->name_len))
		return UNPACK_STOPPED;
	found = search_any(members->search, member->data, member->size, members->depth + 1);
	keel_arena_rewind(&members->search->arena, mark);
	if (found > members->result)
		members->result = found;
	return found == SEARCH_CODE ? UNPACK_STOPPED : 0;
}

static enum search_result search_any(struct search *search, const uint8_t *data, size_t len, unsigned depth)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	struct member_search members = { search, depth, SEARCH_DATA };
	enum search_result result = search_zip(search, data, len, depth);

	if (result == SEARCH_CODE || !container_is_known(data, len))
		return result;
	if (depth > SEARCH_DEPTH_MAX)
		return SEARCH_CODE;
	/* A container has no directory, so an unread part can hold anything. Its verification reports the cause. */
	if (unpacker_walk(search->unpacker, data, len, &search->budget, search_member, &members, &why))
		return SEARCH_CODE;
	return members.result > result ? members.result : result;
}

static enum search_result search_run(struct unpacker *unpacker, search_step *step, const uint8_t *data, size_t len,
				     uint64_t *budget)
{
	struct search search = { .unpacker = unpacker, .inflater = archive_inflater_new(), .budget = *budget };
	enum search_result result;

	/* Out of memory must not let code pass. */
	if (!search.inflater)
		return SEARCH_CODE;
	keel_arena_init(&search.arena, 0);
	result = step(&search, data, len, 0);
	*budget = search.budget;
	keel_arena_free(&search.arena);
	archive_inflater_free(&search.inflater);
	return result;
}

enum search_result search_content(struct unpacker *unpacker, const uint8_t *data, size_t len, uint64_t *budget)
{
	if (!search_is_needed(data, len))
		return SEARCH_DATA;
	return search_run(unpacker, search_any, data, len, budget);
}

enum search_result search_tail(struct unpacker *unpacker, const uint8_t *data, size_t len, uint64_t *budget)
{
	return search_run(unpacker, search_zip, data, len, budget);
}

const char *search_result_text(enum search_result result)
{
	assert(result != SEARCH_DATA);
	if (result == SEARCH_CODE)
		return "it may hold classes; set verify.strict";
	return "it is or holds a ZIP that cannot be searched completely for classes";
}

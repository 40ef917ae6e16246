// SPDX-License-Identifier: GPL-2.0-or-later
/* Processes the archives in an archive. */
#include <errno.h>

#include "jvm-broker/broker/making.h"
#include "jvm-broker/broker/path.h"
#include "jvm-broker/broker/search.h"
#include "jvm-broker/wire/wire.h"
#include "tools/lib/keel/cleanup.h"

/* Is an entry that is not named like an archive to be processed as one? If not, reports what that leaves unchecked. */
static bool nested_is_wanted(const struct making *m, const struct archive_entry *e, const struct entry_content *content)
{
	const enum search_result found = search_content(content->octets, content->size, m->searchable);

	if (found == SEARCH_CODE && m->maker->strict)
		return true;
	if (found != SEARCH_DATA)
		report_unchecked(m->report, e, search_result_text(found));
	return false;
}

static int nested_run(struct making *inner, enum archive_reason opened, const struct archive_entry *e,
		      struct keel_buffer *out, struct keel_buffer *error)
{
	size_t mark;
	int ret;

	if (opened == ARCHIVE_REASON_MEMORY || opened == ARCHIVE_REASON_TOO_LARGE)
		return making_refuse(opened, error);
	if (opened)
		return 0;
	if (inner->depth > SEARCH_DEPTH_MAX) {
		keel_buffer_printf(error, "archives are nested more than %d levels deep", SEARCH_DEPTH_MAX);
		return -EBADMSG;
	}
	mark = report_nested_enter(inner->report, e);
	ret = making_run(inner, out, error);
	report_nested_leave(inner->report, mark);
	return ret;
}

static int nested_process(struct making *m, struct entry_hand *hand, const struct archive_entry *e, struct piece *piece,
			  struct keel_buffer *error)
{
	struct making inner = { .maker = m->maker,
				.report = m->report,
				.unpacked = m->unpacked,
				.searchable = m->searchable,
				.depth = m->depth + 1 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer rewritten = { 0 };
	const bool named = path_names_archive(e->name, e->name_len);
	struct entry_content content;
	enum archive_reason reason = entry_read(hand, &m->archive, e, &content);
	char upstream[WIRE_SHA256_SIZE], served[WIRE_SHA256_SIZE];
	int ret;

	if (reason) {
		report_refused(m->report, e, reason);
		return 0;
	}
	if (!named && !nested_is_wanted(m, e, &content))
		return piece_keep(m, hand, e, &content, piece);
	keel_arena_init(&inner.arena, 0);
	reason = making_open(&inner, content.octets, content.size, !named);
	ret = nested_run(&inner, reason, e, &rewritten, error);
	keel_arena_free(&inner.arena);
	if (ret) {
		keel_buffer_printf(error, ", in %.*s", (int)e->name_len, e->name);
		return ret;
	}
	/* Without a readable name of a class, an archive that cannot be opened may still hold another that has one. */
	if (reason && (!named || search_damaged(content.octets, content.size))) {
		report_refused(m->report, e, reason);
		return 0;
	}
	if (reason && search_is_needed(content.octets, content.size))
		report_unchecked(m->report, e, search_result_text(SEARCH_INCOMPLETE));
	wire_sha256(content.octets, content.size, upstream);
	if (rewritten.len) {
		content = (struct entry_content){ rewritten.data, rewritten.len, true };
		wire_sha256(content.octets, content.size, served);
	}
	ret = report_nested_digests(m->report, e, upstream, rewritten.len ? served : upstream);
	if (ret)
		return ret;
	return piece_keep(m, hand, e, &content, piece);
}

/* One after the other: each has all workers to itself. */
int nested_process_all(struct making *m, struct keel_buffer *error)
{
	KEEL_CLEANUP(entry_hand_free) struct entry_hand hand;
	int ret = entry_hand_init(&hand, &(struct passes){ 0 });

	for (uint32_t i = 0; i < m->archive.n && !ret; i++)
		if (m->pieces[i].event == NESTED)
			ret = nested_process(m, &hand, &m->entries[i], &m->pieces[i], error);
	return ret;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* Processes the archives in an archive. */
#include <errno.h>

#include "jvm-broker/broker/container.h"
#include "jvm-broker/broker/making.h"
#include "jvm-broker/broker/path.h"
#include "jvm-broker/broker/search.h"
#include "jvm-broker/wire/wire.h"
#include "tools/lib/keel/cleanup.h"

bool nested_is_wanted(const struct making *m, const struct archive_entry *e, const struct entry_content *content)
{
	const enum search_result found =
		search_content(m->maker->unpacker, content->octets, content->size, m->searchable);

	if (found == SEARCH_CODE && m->maker->strict)
		return true;
	if (found != SEARCH_DATA)
		report_unchecked(m->report, e, search_result_text(found));
	return false;
}

static int nested_run(struct making *inner, const struct archive_entry *e, const struct entry_content *container,
		      struct keel_buffer *out, struct keel_buffer *error)
{
	size_t mark;
	int ret;

	if (inner->depth > SEARCH_DEPTH_MAX) {
		keel_buffer_printf(error, "archives are nested more than %d levels deep", SEARCH_DEPTH_MAX);
		return -EBADMSG;
	}
	mark = report_nested_enter(inner->report, e);
	if (container)
		ret = nested_container_run(inner, container->octets, container->size);
	else
		ret = making_run(inner, out, error);
	report_nested_leave(inner->report, mark);
	return ret;
}

int nested_verify(const struct making *m, const struct archive_entry *e, const struct entry_content *content,
		  enum nested_kind kind, enum archive_reason *unopened, struct keel_buffer *out,
		  struct keel_buffer *error)
{
	struct making inner = { .maker = m->maker,
				.report = m->report,
				.unpacked = m->unpacked,
				.searchable = m->searchable,
				.depth = m->depth + 1,
				.is_in_zip = m->is_in_zip || m->archive.n > 0 };
	int ret = 0;

	*unopened = ARCHIVE_REASON_NONE;
	if (m->maker->strict && kind != NESTED_TAIL && container_is_known(content->octets, content->size))
		return nested_run(&inner, e, content, out, error);
	keel_arena_init(&inner.arena, 0);
	*unopened = making_open(&inner, content->octets, content->size, kind != NESTED_NAMED);
	/* The caller verifies the rest of the container, and writes nothing. */
	if (kind == NESTED_TAIL)
		inner.embedded = false;
	if (*unopened == ARCHIVE_REASON_MEMORY || *unopened == ARCHIVE_REASON_TOO_LARGE)
		ret = making_refuse(*unopened, error);
	else if (!*unopened)
		ret = nested_run(&inner, e, NULL, out, error);
	keel_arena_free(&inner.arena);
	return ret;
}

/* Can java find classes in a nested archive that cannot be opened? */
static bool unopened_has_code(const struct making *m, const struct entry_content *content)
{
	if (search_damaged(content->octets, content->size))
		return true;
	return m->maker->strict &&
	       search_content(m->maker->unpacker, content->octets, content->size, m->searchable) == SEARCH_CODE;
}

static int nested_process(struct making *m, struct entry_hand *hand, const struct archive_entry *e, struct piece *piece,
			  struct keel_buffer *error)
{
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
	ret = nested_verify(m, e, &content, named ? NESTED_NAMED : NESTED_UNNAMED, &reason, &rewritten, error);
	if (ret) {
		keel_buffer_printf(error, ", in %.*s", (int)e->name_len, e->name);
		return ret;
	}
	if (reason && (!named || unopened_has_code(m, &content))) {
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

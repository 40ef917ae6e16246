// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/jar.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "jvm-broker/broker/container.h"
#include "jvm-broker/broker/embedded.h"
#include "jvm-broker/broker/making.h"
#include "jvm-broker/broker/member.h"
#include "jvm-broker/broker/path.h"
#include "jvm-broker/broker/search.h"
#include "jvm-broker/broker/signature.h"
#include "jvm-broker/change/crew.h"
#include "jvm-broker/change/entry.h"
#include "tools/lib/keel/cleanup.h"

#define ENTRIES_MOST 200000
#define BLOCK 32 /* entries that a worker takes at a time */
#define ENTRY_MOST ((uint64_t)256 << 20)
#define HEADER_MIN 30 /* bytes of a local header */

/* A worker */
struct hand {
	struct making *m;
	struct entry_hand entry;
	int error;
};

/* ---- entries ----------------------------------------------------------------------------------------------------------------------------- */

/* A name that would end a line of the manifest */
static bool breaks_lines(const struct archive_entry *e)
{
	for (uint32_t i = 0; i < e->name_len; i++)
		if ((uint8_t)e->name[i] < ' ')
			return true;
	return false;
}

static int keep_packed(struct entry_hand *hand, const struct archive_entry *e, const struct entry_content *content,
		       struct piece *piece)
{
	const void *octets;
	const int ret = entry_pack(hand, e, content, &piece->entry, &octets);

	if (ret)
		return ret;
	piece->octets = malloc(piece->entry.packed + 1);
	if (!piece->octets)
		return -ENOMEM;
	memcpy(piece->octets, octets, piece->entry.packed);
	piece->fate = PACKED;
	return 0;
}

int piece_keep(const struct making *m, struct entry_hand *hand, const struct archive_entry *e,
	       const struct entry_content *content, struct piece *piece)
{
	if (m->sign)
		digest_sha256(content->octets, content->size, piece->digest);
	piece->fate = COPIED;
	return content->changed ? keep_packed(hand, e, content, piece) : 0;
}

static bool entry_is_shadowed(const struct making *m, const struct archive_entry *e)
{
	return m->archive.entries[e - m->entries].reason == ARCHIVE_REASON_DUPLICATE;
}

/* A streaming reader goes on where an entry's deflate data ends, so even one whose content is not needed can hide more. */
static bool entry_hides_data(struct hand *h, const struct archive_entry *e, const struct archive_part *part)
{
	struct entry_content content;

	if (part->role != ARCHIVE_ROLE_FOLDER && part->role != ARCHIVE_ROLE_SIGNATURE)
		return false;
	return e->packed >= HEADER_MIN && entry_read(&h->entry, &h->m->archive, e, &content) == ARCHIVE_REASON_LYING;
}

/* Agents and plugins hide classes from the class path under suffixes such as .classdata. */
static bool entry_is_renamed_class(const struct jar_maker *maker, const struct archive_entry *e,
				   const struct entry_content *content)
{
	if (!maker->strict || archive_entry_is_class(e))
		return false;
	return embedded_is_class(content->octets, content->size) &&
	       !archive_java_finds_end(content->octets, content->size);
}

/* The link checks may have inflated it already. */
static enum archive_reason hand_read(struct hand *h, const struct archive_entry *e, struct entry_content *out)
{
	const struct making *m = h->m;
	const uint8_t *known = m->has_classpath ? classpath_content(&m->classpath, (uint32_t)(e - m->entries)) : NULL;

	if (!known)
		return entry_read(&h->entry, &m->archive, e, out);
	keel_arena_reset(&h->entry.arena);
	*out = (struct entry_content){ .octets = known, .size = e->size };
	return ARCHIVE_REASON_NONE;
}

static int work_on(struct hand *h, const struct archive_entry *e, const struct archive_part *part, struct piece *piece)
{
	const struct jar_maker *maker = h->m->maker;
	struct entry_content content;
	const struct universe *universe = h->entry.passes.universe, *hierarchy = h->entry.passes.hierarchy;
	struct member_result result;
	bool is_renamed, is_class;

	if (maker->policy && path_names_archive(e->name, e->name_len)) {
		piece->event = NESTED;
		return 0;
	}
	piece->reason = hand_read(h, e, &content);
	if (piece->reason) {
		piece->event = REFUSED;
		return 0;
	}
	is_renamed = entry_is_renamed_class(maker, e, &content);
	is_class = is_renamed || archive_entry_is_class(e);
	if (maker->policy && !is_class && search_is_needed(content.octets, content.size)) {
		piece->event = NESTED;
		return 0;
	}
	if (!maker->policy || !is_class)
		return piece_keep(h->m, &h->entry, e, &content, piece);
	/* A shadowed class is usually from another version of a library, and a renamed one is for another loader. */
	if (is_renamed || entry_is_shadowed(h->m, e))
		h->entry.passes.universe = h->entry.passes.hierarchy = NULL;
	result = member_process(maker, &h->entry, is_renamed ? &member_unnamed : part, !is_renamed, &content);
	h->entry.passes.universe = universe;
	h->entry.passes.hierarchy = hierarchy;
	piece->event = CLASS;
	piece->change = result.change;
	piece->newer = result.newer;
	if (result.certifier.len) {
		piece->certifier = strndup((const char *)result.certifier.data, result.certifier.len);
		if (!piece->certifier)
			return -ENOMEM;
	}
	return result.drop ? 0 : piece_keep(h->m, &h->entry, e, &content, piece);
}

static int work_on_entry(struct hand *h, const struct archive_entry *e, struct piece *piece)
{
	struct archive_part part;

	archive_part(&h->m->archive, e, &part);
	piece->reason = e->reason                       ? (enum archive_reason)e->reason
			: h->m->sign && breaks_lines(e) ? ARCHIVE_REASON_NAME
							: ARCHIVE_REASON_NONE;
	piece->hides_data = entry_hides_data(h, e, &part);
	if (piece->reason)
		piece->event = REFUSED;
	else if (part.role == ARCHIVE_ROLE_FOLDER)
		piece->fate = COPIED;
	else if (!part.release && part.role == ARCHIVE_ROLE_SIGNATURE)
		piece->event = SIGNATURE;
	else if (!h->m->sign || part.release || (part.role != ARCHIVE_ROLE_MANIFEST && part.role != ARCHIVE_ROLE_INDEX))
		return work_on(h, e, &part, piece);
	return 0;
}

static uint32_t block_end(const struct archive *a, size_t block)
{
	return a->n - block * BLOCK < BLOCK ? a->n : (uint32_t)(block + 1) * BLOCK;
}

static void work(void *hand, size_t block)
{
	struct hand *h = hand;
	struct making *m = h->m;

	h->error = 0;
	for (uint32_t i = (uint32_t)block * BLOCK; i < block_end(&m->archive, block) && !h->error; i++)
		h->error = work_on_entry(h, &m->entries[i], &m->pieces[i]);
}

static int put(void *hand, size_t block)
{
	const struct hand *h = hand;
	struct making *m = h->m;

	for (uint32_t i = (uint32_t)block * BLOCK; i < block_end(&m->archive, block); i++) {
		const struct archive_entry *e = &m->entries[i];
		const struct piece *piece = &m->pieces[i];
		const bool shadowed = piece->reason == ARCHIVE_REASON_DUPLICATE; /* class loaders never read it */

		m->report->newer += piece->newer;
		m->report->shadowed += entry_is_shadowed(m, e);
		m->hides_data |= piece->hides_data;
		if (piece->event == CLASS)
			report_class(m->report, e, &piece->change);
		else if (piece->event == SIGNATURE && m->sign)
			report_signature(m->report, e);
		else if (shadowed && m->maker->attest)
			report_unchecked(m->report, e, "a later entry shadows it; set verify.strict");
		else if (piece->event == REFUSED)
			report_refused(m->report, e, piece->reason);
	}
	return h->error;
}

static int start_hand(struct making *m, struct hand *h)
{
	static const struct policy none;
	const struct policy *policy = m->maker->policy ?: &none;
	struct passes passes = policy->passes;

	h->m = m;
	if (m->has_classpath) {
		passes.hierarchy = &m->classpath.universe;
		passes.universe = m->manifest.multi_release ? NULL : passes.hierarchy;
		passes.scratch = classpath_scratch(&m->classpath);
	}
	return entry_hand_init(&h->entry, &passes) ?: m->has_classpath && !passes.scratch ? -ENOMEM : 0;
}

static int work_all(struct making *m)
{
	struct crew crew = { .hand_size = sizeof(struct hand), .hands_n = crew_hands(0), .work = work, .put = put };
	struct hand *hands = calloc(crew.hands_n, sizeof(*hands));
	unsigned n = 0;
	int ret = hands ? 0 : -ENOMEM;

	while (!ret && n < crew.hands_n)
		ret = start_hand(m, &hands[n++]);
	crew.hands = hands;
	if (!ret)
		ret = crew_run(&crew, (m->archive.n + BLOCK - 1) / BLOCK);
	while (n)
		entry_hand_free(&hands[--n].entry);
	free(hands);
	return ret;
}

/* ---- all of it --------------------------------------------------------------------------------------------------------------------------- */

static int read_manifest(struct making *m)
{
	const struct archive_entry *e = archive_manifest_find(&m->archive);
	struct archive_inflater *inflater;
	enum archive_reason reason;

	if (!e || e->reason)
		return 0;
	inflater = archive_inflater_new();
	if (!inflater)
		return -ENOMEM;
	reason = archive_read(&m->archive, e, inflater, &m->arena, &m->old);
	archive_inflater_free(&inflater);
	if (reason)
		return reason == ARCHIVE_REASON_MEMORY ? -ENOMEM : 0;
	m->old_len = e->size;
	return archive_manifest_parse(m->old, m->old_len, &m->arena, &m->manifest);
}

static bool has_classes(const struct archive *a)
{
	for (uint32_t i = 0; i < a->n; i++)
		if (archive_entry_ends(&a->entries[i], ".class"))
			return true;
	return false;
}

/* What clients see with this jar; a jar that makes that too large does without, as does one that has other classes for other releases. */
static int see(struct making *m)
{
	int ret;

	if (!m->maker->base || !m->maker->policy || !has_classes(&m->archive))
		return 0;
	/* Guards can still rely on the classes outside a multi-release JAR. */
	if (m->manifest.multi_release && !m->maker->policy->passes.guards.hook.owner)
		return 0;
	ret = classpath_extend(m->maker->base, m->manifest.multi_release ? NULL : &m->archive, &m->classpath);
	m->has_classpath = !ret;
	return ret == -ENOMEM ? ret : 0;
}

enum archive_reason making_open(struct making *m, const uint8_t *data, size_t len, bool may_be_embedded)
{
	const struct archive_limits limits = { .entries = ENTRIES_MOST,
					       .entry_size = ENTRY_MOST,
					       .total_size = *m->unpacked,
					       .any_path = m->maker->attest };
	enum archive_reason reason = archive_open(data, len, &limits, &m->arena, &m->archive);
	uint64_t total;

	if (!reason && m->archive.kind != ARCHIVE_ZIP)
		reason = ARCHIVE_REASON_NO_END;
	m->embedded = reason && may_be_embedded;
	if (m->embedded)
		reason = archive_open_as_java(data, len, &limits, &m->arena, &m->archive);
	if (reason)
		return reason;
	total = m->archive.total;
	m->entries = m->archive.entries;
	if (m->maker->strict && m->maker->attest && m->archive.refused)
		m->entries = archive_unshadow(&m->archive, &limits, &m->arena, &total);
	if (!m->entries)
		return ARCHIVE_REASON_MEMORY;
	if (total > *m->unpacked)
		return ARCHIVE_REASON_TOO_LARGE;
	*m->unpacked -= total;
	return ARCHIVE_REASON_NONE;
}

int making_refuse(enum archive_reason reason, struct keel_buffer *error)
{
	keel_buffer_printf(error, "%s (%s)", archive_reason_text(reason), archive_reason_counter(reason));
	return reason == ARCHIVE_REASON_MEMORY ? -ENOMEM : -EBADMSG;
}

static void making_report_unlisted(struct making *m)
{
	/* An archive that is signed here is written anew, from its central directory. */
	if (m->sign || !(m->archive.unlisted || m->hides_data))
		return;
	if (m->maker->strict)
		report_unverifiable(m->report, NULL, "entries outside the central directory");
	else
		report_unchecked(m->report, NULL, "it has entries outside the central directory; set verify.strict");
}

int making_run(struct making *m, struct keel_buffer *out, struct keel_buffer *error)
{
	enum signature_state signature = SIGNATURE_NONE;
	int ret;

	if (m->embedded && !m->maker->attest) {
		report_unverifiable(m->report, NULL, "a ZIP inside another format cannot be rewritten");
		return 0;
	}
	if (m->embedded)
		report_unchecked(m->report, NULL, "only the ZIP that java finds in it is verified");
	ret = read_manifest(m) ?: signature_verify(&m->archive, m->old, m->old_len, &signature, error) ?: see(m);
	if (ret)
		return ret;
	if (!m->depth)
		m->report->upstream_signature = signature_state_name(signature);
	/* The outer signature covers nested archives. A ZIP that only bundles JARs gains no META-INF. */
	m->sign = !m->maker->attest && !m->depth && (m->maker->always_sign || m->old || has_classes(&m->archive));
	m->pieces = calloc(m->archive.n + 1u, sizeof(*m->pieces));
	ret = m->pieces ? work_all(m) : -ENOMEM;
	if (m->has_classpath)
		classpath_free(&m->classpath);
	making_report_unlisted(m);
	ret = ret ?: nested_process_all(m, error);
	if (!ret && !m->maker->attest)
		ret = repack_write(m, out);
	for (uint32_t i = 0; m->pieces && i < m->archive.n; i++) {
		free(m->pieces[i].octets);
		free(m->pieces[i].certifier);
	}
	free(m->pieces);
	return ret;
}

/* Rewriting replaces a bad class and leaves a bad entry out of a JAR. Other archives must not lose files silently. */
static bool report_is_fatal(const struct jar_maker *maker, const struct report *report)
{
	if (report->unverifiable)
		return true;
	return maker->attest ? report->failures : !maker->always_sign && report->entries_refused > report->shadowed;
}

bool jar_begins_like_one(const uint8_t *data, size_t len)
{
	return len > 2 && (!memcmp(data, "PK", 2) || !memcmp(data, "#!", 2));
}

static int outermost_run(struct making *m, const uint8_t *data, size_t len, struct keel_buffer *out,
			 struct keel_buffer *error)
{
	const bool is_named_jar = m->maker->always_sign;
	enum archive_reason reason;

	if (m->maker->strict && !is_named_jar && container_is_known(data, len))
		return nested_container_run(m, data, len);
	reason = making_open(m, data, len, !is_named_jar && !jar_begins_like_one(data, len));
	if (reason)
		return making_refuse(reason, error);
	return making_run(m, out, error);
}

int jar_make(const struct jar_maker *maker, const uint8_t *octets, size_t len, struct keel_buffer *out,
	     json_t **report_json, struct keel_buffer *error)
{
	KEEL_CLEANUP(report_free) struct report report;
	uint64_t unpacked = maker->unpacked, searchable = maker->unpacked;
	struct making m = { .maker = maker, .report = &report, .unpacked = &unpacked, .searchable = &searchable };
	int ret;

	keel_arena_init(&m.arena, 0);
	report_init(&report);
	ret = outermost_run(&m, octets, len, out, error);
	keel_arena_free(&m.arena);
	if (!ret && !maker->tolerated && report_is_fatal(maker, &report)) {
		report_describe_failures(&report, error);
		keel_buffer_puts(error, "; add the path to verify.tolerated to serve it anyway");
		return -ENOEXEC;
	}
	return ret ?: report_finish(&report, report_json);
}

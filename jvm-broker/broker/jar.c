// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/jar.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "jvm-broker/archive/jar.h"
#include "jvm-broker/broker/manifest.h"
#include "jvm-broker/broker/report.h"
#include "jvm-broker/change/crew.h"
#include "jvm-broker/change/entry.h"
#include "jvm-broker/rewrite/failing.h"
#include "tools/lib/keel/cleanup.h"

#define MANIFEST "META-INF/MANIFEST.MF"
#define ENTRIES_MOST 200000
#define BLOCK 32 /* entries that a worker takes at a time */
#define ENTRY_MOST ((uint64_t)256 << 20)
#define LEVEL 6 /* of deflating what is made here */

/* What becomes of an entry */
struct piece {
	enum { GONE, COPIED, PACKED } fate;
	struct archive_entry entry; /* of PACKED */
	void *octets;               /* owned: what it holds then */
	uint8_t digest[DIGEST_SHA256_LEN];
	/* what there is to tell of it */
	enum { QUIET, SIGNATURE, CLASS, REFUSED } event;
	struct change change;       /* of CLASS */
	enum archive_reason reason; /* of REFUSED */
};

struct making {
	const struct jar_maker *maker;
	struct archive archive;
	struct archive_manifest manifest;
	const uint8_t *old; /* the manifest's octets */
	size_t old_len;
	struct classpath classpath;
	bool has_classpath;
	struct piece *pieces; /* by entry */
	struct keel_arena arena;
	struct report report;
};

/* A worker */
struct hand {
	struct making *m;
	struct entry_hand entry;
	int error;
};

/* ---- classes ----------------------------------------------------------------------------------------------------------------------------- */

static bool is_bad(enum change_outcome outcome)
{
	return outcome != CHANGE_DONE && outcome != CHANGE_FAILING && outcome != CHANGE_NOTHING;
}

/* No class is served that was not verified and made as the policy wants it: one that throws is in its place. False: there can be none. */
static bool put_stub(struct hand *h, const struct archive_part *part, const struct change *change,
		     struct entry_content *content)
{
	static const char info[] = "module-info";
	const size_t len = part->name_len - 6;
	char message[256], *name;

	if (memchr(part->name, ';', len) || memchr(part->name, '[', len) || memchr(part->name, '.', len) ||
	    (len == sizeof(info) - 1 && !memcmp(part->name, info, len)))
		return false;
	name = keel_arena_take(&h->entry.arena, len + 1);
	if (!name)
		return false;
	memcpy(name, part->name, len);
	name[len] = '\0';
	snprintf(message, sizeof(message), "jvm-broker refused this class: %s%s%s", change_counter(change->outcome),
		 change->fault ? ", " : "", change->fault ?: "");
	keel_buffer_clear(&h->entry.changed);
	if (rewrite_failing_stub(name,
				 change->error
					 ?: change->outcome == CHANGE_UNREAD ? "java/lang/ClassFormatError"
									     : "java/lang/VerifyError",
				 message, &h->entry.arena, &h->entry.changed))
		return false;
	*content = (struct entry_content){ h->entry.changed.data, h->entry.changed.len, true };
	return true;
}

/* ---- entries ----------------------------------------------------------------------------------------------------------------------------- */

/* A name that would end a line of the manifest */
static bool breaks_lines(const struct archive_entry *e)
{
	for (uint32_t i = 0; i < e->name_len; i++)
		if ((uint8_t)e->name[i] < ' ')
			return true;
	return false;
}

static int keep_packed(struct hand *h, const struct archive_entry *e, const struct entry_content *content,
		       struct piece *piece)
{
	const void *octets;
	const int ret = entry_pack(&h->entry, e, content, &piece->entry, &octets);

	if (ret)
		return ret;
	piece->octets = malloc(piece->entry.packed + 1);
	if (!piece->octets)
		return -ENOMEM;
	memcpy(piece->octets, octets, piece->entry.packed);
	piece->fate = PACKED;
	return 0;
}

static int work_on(struct hand *h, const struct archive_entry *e, const struct archive_part *part, struct piece *piece)
{
	struct entry_content content;

	piece->reason = entry_read(&h->entry, &h->m->archive, e, &content);
	if (piece->reason) {
		piece->event = REFUSED;
		return 0;
	}
	if (h->m->maker->policy && archive_entry_ends(e, ".class")) {
		piece->event = CLASS;
		piece->change = entry_change(&h->entry, &content);
		if (is_bad(piece->change.outcome) && h->entry.passes.failing &&
		    !put_stub(h, part, &piece->change, &content))
			return 0;
	}
	digest_sha256(content.octets, content.size, piece->digest);
	piece->fate = COPIED;
	return content.changed ? keep_packed(h, e, &content, piece) : 0;
}

static int work_on_entry(struct hand *h, const struct archive_entry *e, struct piece *piece)
{
	struct archive_part part;

	archive_part(&h->m->archive, e, &part);
	piece->reason = e->reason         ? (enum archive_reason)e->reason
			: breaks_lines(e) ? ARCHIVE_REASON_NAME
					  : ARCHIVE_REASON_NONE;
	if (piece->reason)
		piece->event = REFUSED;
	else if (part.role == ARCHIVE_ROLE_FOLDER)
		piece->fate = COPIED;
	else if (!part.release && part.role == ARCHIVE_ROLE_SIGNATURE)
		piece->event = SIGNATURE;
	else if (part.release || (part.role != ARCHIVE_ROLE_MANIFEST && part.role != ARCHIVE_ROLE_INDEX))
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
		h->error = work_on_entry(h, &m->archive.entries[i], &m->pieces[i]);
}

static int put(void *hand, size_t block)
{
	const struct hand *h = hand;
	struct making *m = h->m;

	for (uint32_t i = (uint32_t)block * BLOCK; i < block_end(&m->archive, block); i++) {
		const struct archive_entry *e = &m->archive.entries[i];
		const struct piece *piece = &m->pieces[i];

		if (piece->event == CLASS)
			report_class(&m->report, e, &piece->change);
		else if (piece->event == SIGNATURE)
			report_signature(&m->report, e);
		else if (piece->event == REFUSED)
			report_refused(&m->report, e, piece->reason);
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
		passes.universe = &m->classpath.universe;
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

/* ---- the new jar ------------------------------------------------------------------------------------------------------------------------- */

static int write_manifest(struct making *m, struct keel_buffer *out)
{
	struct manifest_entry *entries = keel_arena_zeroed(&m->arena, m->archive.n + 1u, sizeof(*entries));
	char policy[2 * DIGEST_SHA256_LEN + 1];
	struct manifest_site site = { .class_path = m->maker->class_path };
	size_t n = 0;

	if (!entries)
		return -ENOMEM;
	for (uint32_t i = 0; i < m->archive.n; i++) {
		const struct archive_entry *e = &m->archive.entries[i];

		if (m->pieces[i].fate == GONE || archive_entry_is_folder(e))
			continue;
		entries[n] = (struct manifest_entry){ e->name, e->name_len, { 0 } };
		memcpy(entries[n++].digest, m->pieces[i].digest, DIGEST_SHA256_LEN);
	}
	if (m->maker->policy) {
		digest_text(m->maker->policy->digest, DIGEST_SHA256_LEN, policy);
		site.policy = policy;
	}
	site.removed = report_signatures(&m->report);
	return manifest_write(m->old, m->old_len, &site, entries, n, &m->arena, out);
}

/* Manifest and signature come first, for those who read a jar from its front. */
static int write_head(struct making *m, struct archive_writer *w, struct archive_deflater *deflater)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer manifest, file, block;
	int ret;

	keel_buffer_init(&manifest, 0);
	keel_buffer_init(&file, 0);
	keel_buffer_init(&block, 0);
	ret = write_manifest(m, &manifest) ?: manifest_sign(manifest.data, manifest.len, &file);
	ret = ret ?: signer_sign(m->maker->signer, file.data, file.len, &block);
	ret = ret ?: archive_writer_add(w, MANIFEST, sizeof(MANIFEST) - 1, manifest.data, manifest.len, deflater);
	ret = ret ?: archive_writer_add(w, SIGNER_FILE, sizeof(SIGNER_FILE) - 1, file.data, file.len, deflater);
	return ret ?: archive_writer_add(w, SIGNER_BLOCK, sizeof(SIGNER_BLOCK) - 1, block.data, block.len, deflater);
}

static int write_jar(struct making *m, struct keel_buffer *out)
{
	struct archive_deflater *deflater = archive_deflater_new(LEVEL);
	KEEL_CLEANUP(archive_writer_free) struct archive_writer w;
	int ret;

	archive_writer_init(&w, out, false);
	ret = deflater ? write_head(m, &w, deflater) : -ENOMEM;
	archive_deflater_free(&deflater);
	for (uint32_t i = 0; i < m->archive.n && !ret; i++) {
		const struct piece *piece = &m->pieces[i];

		if (piece->fate == COPIED)
			ret = archive_writer_copy(&w, &m->archive, &m->archive.entries[i]);
		else if (piece->fate == PACKED)
			ret = archive_writer_put(&w, &piece->entry, piece->octets);
	}
	return ret ?: archive_writer_end(&w);
}

/* ---- all of it --------------------------------------------------------------------------------------------------------------------------- */

static int read_manifest(struct making *m)
{
	const struct archive_entry *e = archive_find(&m->archive, MANIFEST, sizeof(MANIFEST) - 1);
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

	if (!m->maker->base || !m->maker->policy || m->manifest.multi_release || !has_classes(&m->archive))
		return 0;
	ret = classpath_extend(m->maker->base, &m->archive, &m->classpath);
	m->has_classpath = !ret;
	return ret == -ENOMEM ? ret : 0;
}

static int make(struct making *m, struct keel_buffer *out)
{
	int ret = read_manifest(m) ?: see(m);

	if (ret)
		return ret;
	m->pieces = calloc(m->archive.n + 1u, sizeof(*m->pieces));
	ret = m->pieces ? work_all(m) : -ENOMEM;
	ret = ret ?: write_jar(m, out);
	for (uint32_t i = 0; m->pieces && i < m->archive.n; i++)
		free(m->pieces[i].octets);
	free(m->pieces);
	if (m->has_classpath)
		classpath_free(&m->classpath);
	return ret;
}

int jar_make(const struct jar_maker *maker, const uint8_t *octets, size_t len, struct keel_buffer *out, json_t **report,
	     struct keel_buffer *error)
{
	const struct archive_limits limits = { ENTRIES_MOST, ENTRY_MOST, maker->unpacked };
	struct making m = { .maker = maker };
	enum archive_reason reason;
	int ret;

	keel_arena_init(&m.arena, 0);
	report_init(&m.report);
	reason = archive_open(octets, len, &limits, &m.arena, &m.archive);
	if (!reason && m.archive.kind != ARCHIVE_ZIP)
		reason = ARCHIVE_REASON_NO_END;
	if (reason) {
		keel_buffer_printf(error, "%s (%s)", archive_reason_text(reason), archive_reason_counter(reason));
		ret = reason == ARCHIVE_REASON_MEMORY ? -ENOMEM : -EBADMSG;
	} else {
		ret = make(&m, out);
	}
	if (!ret)
		ret = report_finish(&m.report, report);
	report_free(&m.report);
	keel_arena_free(&m.arena);
	return ret;
}

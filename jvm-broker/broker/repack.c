// SPDX-License-Identifier: GPL-2.0-or-later
/* Writes a rewritten archive: launch script, manifest and signature, entries, embedded certifiers. */
#include <errno.h>
#include <stdlib.h>

#include "jvm-broker/archive/jar_writer.h"
#include "jvm-broker/broker/making.h"
#include "jvm-broker/broker/manifest.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define MANIFEST "META-INF/MANIFEST.MF"
#define CERTIFIER_FILE CHANGE_CERTIFIER ".class"
#define DEFLATE_LEVEL 6

struct repack {
	struct making *m;
	struct archive_writer writer;
	struct archive_deflater *deflater;
	/* the entries for the manifest; the last 'certifiers_n' are generated */
	struct manifest_entry *entries;
	size_t entries_n;
	struct classfile_text *certifiers; /* content */
	size_t certifiers_n;
};

static int repack_add_certifier(struct repack *r, const struct archive_entry *e, size_t directory_len,
				const char *class)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer content = { 0 };
	const struct keel_arena_mark mark = keel_arena_mark(&r->m->arena);
	const int ret = change_certifier_emit(
		(struct classfile_text){ (const uint8_t *)class, (uint32_t)strlen(class) }, &r->m->arena, &content);
	const size_t name_len = directory_len + strlen(CERTIFIER_FILE);
	char *name;
	uint8_t *copy;

	keel_arena_rewind(&r->m->arena, mark);
	if (ret)
		return ret == -ENAMETOOLONG ? 0 : ret;
	name = keel_arena_take(&r->m->arena, name_len + 1);
	copy = keel_arena_take(&r->m->arena, content.len);
	if (!name || !copy)
		return -ENOMEM;
	memcpy(name, e->name, directory_len);
	memcpy(name + directory_len, CERTIFIER_FILE, sizeof(CERTIFIER_FILE));
	memcpy(copy, content.data, content.len);
	r->certifiers[r->certifiers_n++] = (struct classfile_text){ copy, (uint32_t)content.len };
	r->entries[r->entries_n] = (struct manifest_entry){ name, (uint32_t)name_len };
	digest_sha256(copy, content.len, r->entries[r->entries_n++].digest);
	return 0;
}

/*
 * Each package with deferred link checks gets its own certifier. It is visible to whichever loader has the package,
 * and unlike one shared package it does not split a package between modules.
 */
static int repack_add_certifiers(struct repack *r)
{
	json_t *directories = json_object();
	int ret = directories ? 0 : -ENOMEM;

	for (uint32_t i = 0; i < r->m->archive.n && !ret; i++) {
		const struct archive_entry *e = &r->m->archive.entries[i];
		const char *slash = memrchr(e->name, '/', e->name_len);
		const size_t len = slash ? (size_t)(slash + 1 - e->name) : 0;

		if (!r->m->pieces[i].certifier || json_object_getn(directories, e->name, len))
			continue;
		ret = json_object_setn_new_nocheck(directories, e->name, len, json_true())
			      ? -ENOMEM
			      : repack_add_certifier(r, e, len, r->m->pieces[i].certifier);
	}
	json_decref(directories);
	return ret;
}

static int repack_list_entries(struct repack *r)
{
	struct making *m = r->m;

	r->entries = keel_arena_zeroed(&m->arena, 2 * (size_t)m->archive.n + 1, sizeof(*r->entries));
	r->certifiers = keel_arena_zeroed(&m->arena, m->archive.n + 1u, sizeof(*r->certifiers));
	if (!r->entries || !r->certifiers)
		return -ENOMEM;
	for (uint32_t i = 0; i < m->archive.n; i++) {
		const struct archive_entry *e = &m->archive.entries[i];

		if (m->pieces[i].fate == GONE || archive_entry_is_folder(e))
			continue;
		r->entries[r->entries_n] = (struct manifest_entry){ e->name, e->name_len };
		memcpy(r->entries[r->entries_n++].digest, m->pieces[i].digest, DIGEST_SHA256_LEN);
	}
	return repack_add_certifiers(r);
}

static int repack_add(struct repack *r, const char *name, const struct keel_buffer *content)
{
	return archive_writer_add(&r->writer, name, strlen(name), content->data, content->len, r->deflater);
}

/* The manifest and the signature come first, where JarInputStream expects them. */
static int repack_write_signature(struct repack *r)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer manifest = { 0 }, file = { 0 }, block = { 0 };
	struct making *m = r->m;
	struct manifest_site site = { .class_path = m->maker->class_path, .removed = report_signatures(m->report) };
	char policy[2 * DIGEST_SHA256_LEN + 1];
	int ret;

	if (m->maker->policy) {
		keel_hex_encode(m->maker->policy->digest, DIGEST_SHA256_LEN, policy);
		site.policy = policy;
	}
	ret = manifest_write(m->old, m->old_len, &site, r->entries, r->entries_n, &m->arena, &manifest);
	ret = ret ?: manifest_sign(manifest.data, manifest.len, &file);
	ret = ret ?: signer_sign(m->maker->signer, file.data, file.len, &block);
	ret = ret ?: repack_add(r, MANIFEST, &manifest);
	ret = ret ?: repack_add(r, SIGNER_FILE, &file);
	return ret ?: repack_add(r, SIGNER_BLOCK, &block);
}

static int repack_write_entries(struct repack *r)
{
	const struct manifest_entry *generated = r->entries + r->entries_n - r->certifiers_n;
	const struct making *m = r->m;
	int ret = 0;

	for (uint32_t i = 0; i < m->archive.n && !ret; i++) {
		const struct piece *piece = &m->pieces[i];

		if (piece->fate == COPIED)
			ret = archive_writer_copy(&r->writer, &m->archive, &m->archive.entries[i]);
		else if (piece->fate == PACKED)
			ret = archive_writer_put(&r->writer, &piece->entry, piece->octets);
	}
	for (size_t i = 0; i < r->certifiers_n && !ret; i++)
		ret = archive_writer_add(&r->writer, generated[i].name, generated[i].len, r->certifiers[i].data,
					 r->certifiers[i].len, r->deflater);
	return ret;
}

int repack_write(struct making *m, struct keel_buffer *out)
{
	struct repack r = { .m = m };
	bool changed = m->sign;
	int ret;

	for (uint32_t i = 0; i < m->archive.n; i++)
		changed |= m->pieces[i].fate != COPIED;
	if (!changed)
		return 0;
	r.deflater = archive_deflater_new(DEFLATE_LEVEL);
	archive_writer_init(&r.writer, out, false);
	ret = r.deflater ? repack_list_entries(&r) : -ENOMEM;
	ret = ret ?: archive_writer_copy_prefix(&r.writer, &m->archive);
	if (!ret && m->sign)
		ret = repack_write_signature(&r);
	ret = ret ?: repack_write_entries(&r);
	ret = ret ?: archive_writer_end(&r.writer);
	archive_writer_free(&r.writer);
	archive_deflater_free(&r.deflater);
	return ret;
}

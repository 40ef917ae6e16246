// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/signature.h"

#include <errno.h>
#include <jansson.h>
#include <openssl/cms.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <strings.h>

#include "jvm-broker/archive/jar.h"
#include "tools/lib/keel/cleanup.h"

#define SIGNERS_MAX 16 /* bounds the work on one JAR */

/* Part of a manifest or a signature file, which have the same syntax */
struct span {
	const char *at, *end;
};

enum match { MATCH_UNKNOWN, MATCH_YES, MATCH_NO };

struct verification {
	const struct archive *jar;
	struct span manifest;
	json_t *sections; /* entry name -> text of its manifest sections */
	json_t *covered;  /* set of the entry names that a signature file lists */
	struct archive_inflater *inflater;
	struct keel_arena arena;
	struct keel_buffer line;
	bool unchecked;
	struct keel_buffer *error;
};

const char *signature_state_name(enum signature_state state)
{
	static const char *const names[] = { "none", "unchecked", "partial", "intact" };

	return names[state];
}

static struct span line_next(struct span *rest)
{
	struct span line = { rest->at, rest->at };

	while (line.end < rest->end && *line.end != '\r' && *line.end != '\n')
		line.end++;
	rest->at = line.end;
	if (rest->at < rest->end && *rest->at == '\r')
		rest->at++;
	if (rest->at < rest->end && *rest->at == '\n')
		rest->at++;
	return line;
}

/* The next section with the blank line that ends it, which its digest includes. */
static struct span section_next(struct span *rest)
{
	const char *start = rest->at;
	struct span line;

	do
		line = line_next(rest);
	while (line.at != line.end);
	return (struct span){ start, rest->at };
}

/* Unfolds the next attribute into v->line and returns its value, with a NUL after the name. NULL at the end. */
static const char *attribute_next(struct verification *v, struct span *rest)
{
	while (rest->at < rest->end) {
		struct span line = line_next(rest);
		char *colon;

		keel_buffer_clear(&v->line);
		keel_buffer_append(&v->line, line.at, (size_t)(line.end - line.at));
		while (rest->at < rest->end && *rest->at == ' ') {
			line = line_next(rest);
			keel_buffer_append(&v->line, line.at + 1, (size_t)(line.end - line.at - 1));
		}
		colon = v->line.len && keel_buffer_text(&v->line) ? strstr((char *)v->line.data, ": ") : NULL;
		if (colon) {
			*colon = '\0';
			return colon + 2;
		}
	}
	return NULL;
}

static const char *section_name(struct verification *v, struct span section)
{
	const char *value = attribute_next(v, &section);

	return value && !strcasecmp((const char *)v->line.data, "Name") ? value : NULL;
}

/* Compares data with the attributes of a section that are named ALGORITHM + suffix. */
static enum match section_match(struct verification *v, struct span section, const char *suffix, const void *data,
				size_t len)
{
	const size_t suffix_len = strlen(suffix);
	enum match match = MATCH_UNKNOWN;
	const char *value;

	while ((value = attribute_next(v, &section))) {
		unsigned char digest[EVP_MAX_MD_SIZE], base64[2 * EVP_MAX_MD_SIZE];
		char *name = (char *)v->line.data;
		const size_t name_len = strlen(name);
		size_t digest_len;

		if (name_len <= suffix_len || strcasecmp(name + name_len - suffix_len, suffix) != 0)
			continue;
		name[name_len - suffix_len] = '\0';
		if (!EVP_Q_digest(NULL, strcasecmp(name, "SHA") ? name : "SHA1", NULL, data, len, digest, &digest_len))
			continue;
		EVP_EncodeBlock(base64, digest, (int)digest_len);
		if (strcmp((const char *)base64, value) != 0)
			return MATCH_NO;
		match = MATCH_YES;
	}
	return match;
}

static int verification_reject(struct verification *v, const char *name, size_t len, const char *cause)
{
	keel_buffer_printf(v->error, "%.*s: %s", (int)len, name, cause);
	return -EKEYREJECTED;
}

static int manifest_index(struct verification *v)
{
	struct span rest = v->manifest;

	section_next(&rest);
	while (rest.at < rest.end) {
		const struct span section = section_next(&rest);
		const char *name = section_name(v, section);

		if (!name)
			continue;
		/* the JVM merges sections of one name, so an appended one could override a signed digest */
		if (json_object_set_new_nocheck(v->sections, name,
						json_object_get(v->sections, name)
							? json_null()
							: json_stringn_nocheck(section.at,
									       (size_t)(section.end - section.at))))
			return -ENOMEM;
	}
	return 0;
}

/* Checks a signature file against the manifest, and records the entries that it covers. */
static int signature_file_check(struct verification *v, const struct archive_entry *e, struct span rest)
{
	struct span manifest = v->manifest;
	const struct span head = section_next(&rest), manifest_head = section_next(&manifest);
	const bool whole = section_match(v, head, "-Digest-Manifest", v->manifest.at,
					 (size_t)(v->manifest.end - v->manifest.at)) == MATCH_YES;

	if (!whole && section_match(v, head, "-Digest-Manifest-Main-Attributes", manifest_head.at,
				    (size_t)(manifest_head.end - manifest_head.at)) == MATCH_NO)
		return verification_reject(v, e->name, e->name_len,
					   "the main attributes of the manifest were modified");
	while (rest.at < rest.end) {
		const struct span section = section_next(&rest);
		const char *name = section_name(v, section);
		const json_t *text = name ? json_object_get(v->sections, name) : NULL;
		enum match match = MATCH_YES;

		if (!name)
			continue;
		if (json_object_set_new_nocheck(v->covered, name, json_true()))
			return -ENOMEM;
		if (!whole)
			match = json_is_string(text) ? section_match(v, section, "-Digest", json_string_value(text),
								     json_string_length(text))
						     : MATCH_NO;
		if (match == MATCH_NO)
			return verification_reject(v, e->name, e->name_len, "a section of the manifest was modified");
		v->unchecked |= match == MATCH_UNKNOWN;
	}
	return 0;
}

/* MATCH_NO only for a signature that is wrong, as opposed to one that OpenSSL cannot check. */
static enum match block_match(CMS_ContentInfo *cms, const uint8_t *file, size_t len)
{
	BIO *content = BIO_new_mem_buf(file, (int)len);
	enum match match = MATCH_UNKNOWN;
	unsigned long code;

	ERR_clear_error();
	if (content && CMS_verify(cms, NULL, NULL, content, NULL, CMS_BINARY | CMS_NO_SIGNER_CERT_VERIFY) == 1)
		match = MATCH_YES;
	while ((code = ERR_get_error()))
		if (match == MATCH_UNKNOWN && ERR_GET_LIB(code) == ERR_LIB_CMS &&
		    ERR_GET_REASON(code) == CMS_R_VERIFICATION_FAILURE)
			match = MATCH_NO;
	BIO_free(content);
	return match;
}

/* The length of the name without ".RSA", ".DSA" or ".EC"; 0 if the entry is not a signature block. */
static size_t block_stem(const struct archive *jar, const struct archive_entry *e)
{
	const char *dot = memrchr(e->name, '.', e->name_len);
	struct archive_part part;

	archive_part(jar, e, &part);
	if (e->reason || part.release || part.role != ARCHIVE_ROLE_SIGNATURE || !dot ||
	    !strncasecmp(e->name, "META-INF/SIG-", strlen("META-INF/SIG-")))
		return 0;
	return strncasecmp(dot, ".SF", 3) ? (size_t)(dot - e->name) : 0;
}

static const struct archive_entry *signature_file_find(const struct archive *jar, const char *stem, size_t len)
{
	for (uint32_t i = jar->n; i--;) {
		const struct archive_entry *e = &jar->entries[i];

		if (e->name_len == len + 3 && !strncasecmp(e->name, stem, len) && !strncasecmp(e->name + len, ".SF", 3))
			return e;
	}
	return NULL;
}

static int signer_check(struct verification *v, const struct archive_entry *block, const struct archive_entry *file)
{
	const uint8_t *der, *text;
	CMS_ContentInfo *cms;
	enum match match;

	keel_arena_reset(&v->arena);
	if (archive_read(v->jar, block, v->inflater, &v->arena, &der) ||
	    archive_read(v->jar, file, v->inflater, &v->arena, &text))
		return verification_reject(v, file->name, file->name_len, "the signature cannot be read");
	cms = d2i_CMS_ContentInfo(NULL, &der, (long)block->size);
	if (!cms) { /* the JVM treats such a JAR as unsigned */
		v->unchecked = true;
		return 0;
	}
	match = block_match(cms, text, file->size);
	CMS_ContentInfo_free(cms);
	if (match == MATCH_NO)
		return verification_reject(v, block->name, block->name_len,
					   "the signature block does not match its signature file");
	v->unchecked |= match == MATCH_UNKNOWN;
	return signature_file_check(v, file, (struct span){ (const char *)text, (const char *)text + file->size });
}

static int entry_check(struct verification *v, const struct archive_entry *e)
{
	const json_t *section = json_object_getn(v->sections, e->name, e->name_len);
	const char *text = json_string_value(section);
	enum match match = MATCH_UNKNOWN;
	const uint8_t *content;

	keel_arena_reset(&v->arena);
	if (archive_read(v->jar, e, v->inflater, &v->arena, &content))
		return verification_reject(v, e->name, e->name_len, "the signed entry cannot be read");
	if (text)
		match = section_match(v, (struct span){ text, text + json_string_length(section) }, "-Digest", content,
				      e->size);
	v->unchecked |= match == MATCH_UNKNOWN;
	return match == MATCH_NO ? verification_reject(v, e->name, e->name_len, "the entry was modified after signing")
				 : 0;
}

static bool entry_needs_signature(const struct archive *jar, const struct archive_entry *e, bool *class)
{
	struct archive_part part;

	archive_part(jar, e, &part);
	*class = part.role == ARCHIVE_ROLE_CLASS && !archive_entry_ends(e, "module-info.class");
	return e->reason != ARCHIVE_REASON_DUPLICATE &&
	       (part.role == ARCHIVE_ROLE_CLASS || part.role == ARCHIVE_ROLE_RESOURCE);
}

/* The JVM refuses a package that mixes signed and unsigned classes; signing the JAR anew would hide the mix. */
static int package_check(struct verification *v, json_t *packages, const struct archive_entry *e, bool covered)
{
	const char *slash = memrchr(e->name, '/', e->name_len);
	const size_t len = slash ? (size_t)(slash - e->name) : 0;
	const json_t *known = json_object_getn(packages, e->name, len);

	if (!known)
		return json_object_setn_new_nocheck(packages, e->name, len, json_boolean(covered)) ? -ENOMEM : 0;
	if (json_is_true(known) == covered)
		return 0;
	return verification_reject(v, e->name, e->name_len, "its package mixes signed and unsigned classes");
}

static int entries_check(struct verification *v, bool *partial)
{
	json_t *packages = json_object();
	int ret = packages ? 0 : -ENOMEM;

	for (uint32_t i = 0; i < v->jar->n && !ret; i++) {
		const struct archive_entry *e = &v->jar->entries[i];
		const bool covered = json_object_getn(v->covered, e->name, e->name_len) != NULL;
		bool class;

		if (!entry_needs_signature(v->jar, e, &class))
			continue;
		*partial |= !covered;
		ret = covered ? entry_check(v, e) : 0;
		if (!ret && class)
			ret = package_check(v, packages, e, covered);
	}
	json_decref(packages);
	return ret;
}

static int verification_run(struct verification *v, enum signature_state *state)
{
	bool partial = false, found = false;
	unsigned blocks = 0;
	int ret = 0;

	for (uint32_t i = 0; i < v->jar->n && !ret; i++) {
		const struct archive_entry *block = &v->jar->entries[i], *file;
		const size_t stem = block_stem(v->jar, block);

		if (stem && ++blocks > SIGNERS_MAX)
			return verification_reject(v, block->name, block->name_len, "more than 16 signature blocks");
		file = stem ? signature_file_find(v->jar, block->name, stem) : NULL;
		if (!file)
			continue;
		ret = (found ? 0 : manifest_index(v)) ?: signer_check(v, block, file);
		found = true;
	}
	if (!ret && found)
		ret = entries_check(v, &partial);
	*state = !found         ? SIGNATURE_NONE
		 : v->unchecked ? SIGNATURE_UNCHECKED
		 : partial      ? SIGNATURE_PARTIAL
				: SIGNATURE_INTACT;
	return ret;
}

int signature_verify(const struct archive *jar, const uint8_t *manifest, size_t manifest_len,
		     enum signature_state *state, struct keel_buffer *error)
{
	struct verification v = { .jar = jar, .error = error };
	int ret;

	*state = SIGNATURE_NONE;
	if (!manifest_len)
		return 0;
	v.manifest = (struct span){ (const char *)manifest, (const char *)manifest + manifest_len };
	v.sections = json_object();
	v.covered = json_object();
	v.inflater = archive_inflater_new();
	keel_arena_init(&v.arena, 0);
	ret = v.sections && v.covered && v.inflater ? verification_run(&v, state) : -ENOMEM;
	ERR_clear_error();
	keel_buffer_free(&v.line);
	keel_arena_free(&v.arena);
	archive_inflater_free(&v.inflater);
	json_decref(v.covered);
	json_decref(v.sections);
	return ret;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/product.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "jvm-broker/broker/metrics.h"
#include "jvm-broker/broker/search.h"
#include "jvm-broker/broker/site.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/number.h"

#define LOGGED_NOTES_MAX 20

static bool content_names_code(const uint8_t *data, size_t len)
{
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena;
	struct archive archive;

	keel_arena_init(&arena, 0);
	/* java accepts some damage that the reader does not, such as trailing bytes; such a file must be refused */
	if (archive_open(data, len, NULL, &arena, &archive))
		return jar_begins_like_one(data, len) && search_damaged(data, len);
	return archive.kind == ARCHIVE_ZIP && search_names(&archive);
}

static void unchecked_log(const struct path *path, const char *entry, const char *why)
{
	keel_log(KEEL_LOG_WARNING, "serving unverified content", "path", path->name, "entry", entry, "why", why, NULL);
}

/* A JVM loads classes from a ZIP whatever its name is, so the content decides. */
enum product_kind product_classify(const struct site *site, struct unpacker *unpacker, const struct path *path,
				   const uint8_t *data, size_t len)
{
	const bool is_named_class = path_has_suffix(path->name, ".class");
	uint64_t budget = site->unpacked;
	enum search_result found;

	/* A class can hold a ZIP in an attribute, and would go unverified as that ZIP's prefix. */
	if (site->strict && is_named_class)
		return PRODUCT_CLASS;
	if (path->kind == PATH_JAR || content_names_code(data, len))
		return PRODUCT_ARCHIVE;
	if (is_named_class)
		found = search_tail(unpacker, data, len, &budget);
	else
		found = search_content(unpacker, data, len, &budget);
	if (found == SEARCH_CODE && site->strict)
		return PRODUCT_ARCHIVE;
	if (found != SEARCH_DATA)
		unchecked_log(path, "*", search_result_text(found));
	return is_named_class ? PRODUCT_CLASS : PRODUCT_PLAIN;
}

static const char *json_text(const json_t *object, const char *key)
{
	return json_string_value(json_object_get(object, key));
}

static void report_log(const struct path *path, const json_t *report)
{
	const json_t *notes = json_object_get(report, "notes"), *unchecked = json_object_get(report, "unchecked");

	keel_log(KEEL_LOG_NOTICE, "processed a JAR", "path", path->name, "classes",
		 KEEL_N(json_integer_value(json_object_get(report, "classes"))), "rewritten",
		 KEEL_N(json_integer_value(json_object_get(report, "rewritten"))), "refused",
		 KEEL_N(json_array_size(notes)), "signatures", json_text(report, "removed_signatures") ?: "none", NULL);
	for (size_t i = 0; i < json_array_size(notes) && i < LOGGED_NOTES_MAX; i++) {
		const json_t *note = json_array_get(notes, i);

		keel_log(KEEL_LOG_WARNING, "refused a class", "path", path->name, "entry", json_text(note, "entry"),
			 "outcome", json_text(note, "outcome"), "why",
			 json_text(note, "fault") ?: json_text(note, "reason") ?: "", NULL);
	}
	for (size_t i = 0; i < json_array_size(unchecked) && i < LOGGED_NOTES_MAX; i++) {
		const json_t *note = json_array_get(unchecked, i);

		unchecked_log(path, json_text(note, "entry"), json_text(note, "reason"));
	}
}

int product_build(const struct site *site, struct unpacker *unpacker, const struct path *path,
		  const struct cache_name *record, const uint8_t *data, size_t len, struct product *out,
		  struct keel_buffer *error)
{
	struct jar_maker maker = site_maker(site, path);
	char input[2 * DIGEST_SHA256_LEN + 1];
	json_t *report = NULL;
	int ret;

	if (record->product == PRODUCT_PLAIN) {
		out->report = strdup("{}");
		return out->report ? 0 : -ENOMEM;
	}
	maker.unpacker = unpacker;
	ret = record->product == PRODUCT_CLASS
		      ? jar_make_class(&maker, path->name, data, len, &out->rewritten, &report, error)
		      : jar_make(&maker, data, len, &out->rewritten, &report, error);
	if (ret)
		return ret;
	keel_hex_encode(record->input, DIGEST_SHA256_LEN, input);
	json_object_set_new(report, "input", json_string(input));
	json_object_set_new(report, "mode", json_string(site->attest ? "attest" : "rewrite"));
	out->report = json_dumps(report, JSON_COMPACT | JSON_PRESERVE_ORDER);
	metrics_jar(report);
	report_log(path, report);
	json_decref(report);
	return out->report ? 0 : -ENOMEM;
}

void product_exit(struct product *product)
{
	keel_buffer_free(&product->rewritten);
	free(product->report);
}

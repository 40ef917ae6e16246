// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/attestation.h"

#include <errno.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define ATTESTATION_FORMAT 1

static json_t *attestation_checksums(const struct cache_name *record)
{
	json_t *names = json_array();

	for (enum digest_kind kind = 0; kind < DIGEST_KINDS; kind++)
		if (record->checksums >> kind & 1)
			json_array_append_new(names, json_string(digest_suffix(kind) + 1));
	return names;
}

static json_t *attestation_build(const struct site *site, const struct path *path, const struct cache_name *record,
				 const struct cached *object, const json_t *report)
{
	static const char *const copied[] = { "upstream_signature", "classes", "newer_classes", "deferred_link_checks",
					      "shadowed_entries",   "nested",  "failures",      "notes",
					      "unchecked" };
	char digest[2 * DIGEST_MOST + 1], environment[2 * DIGEST_SHA256_LEN + 1];
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer url = { 0 };
	const bool linked = site_environment(site) != NULL;
	json_t *attestation;

	keel_buffer_putc(&url, '/');
	if (path_escape(path->name, &url))
		return NULL;
	digest_text_of(&object->digests, DIGEST_SHA256, digest);
	if (linked)
		keel_hex_encode(site_environment(site), DIGEST_SHA256_LEN, environment);
	attestation = json_pack("{s:i, s:s, s:s, s:I, s:s, s:s, s:i, s:s?, s:o}", "format", ATTESTATION_FORMAT, "path",
				keel_buffer_text(&url), "sha256", digest, "size", (json_int_t)object->size, "verdict",
				json_integer_value(json_object_get(report, "failures")) ? "failed" : "passed",
				"verifier", "jvm-broker " OSNC_VERSION, "java_release",
				(int)site_maker(site, path).release, "environment", linked ? environment : NULL,
				"upstream_checksums", attestation_checksums(record));
	for (size_t i = 0; attestation && i < KEEL_COUNT(copied); i++)
		if (json_object_set(attestation, copied[i], json_object_get(report, copied[i]))) {
			json_decref(attestation);
			return NULL;
		}
	return attestation;
}

int attestation_write(const struct site *site, const struct path *path, const struct cache_name *record,
		      const struct cached *object, const json_t *report, bool signature, struct keel_buffer *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer document = { 0 };
	json_t *attestation = attestation_build(site, path, record, object, report);
	char *text = attestation ? json_dumps(attestation, JSON_INDENT(2)) : NULL;
	const int ret = text ? keel_buffer_printf(&document, "%s\n", text) : -ENOMEM;

	free(text);
	json_decref(attestation);
	if (ret)
		return ret;
	return signature ? signer_sign(site->signer, document.data, document.len, out)
			 : keel_buffer_append(out, document.data, document.len);
}

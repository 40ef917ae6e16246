// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/central/originals.h"

#include <errno.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"

struct survey {
	const json_t *revoked;
	json_t *originals; /* the reason for each digest */
};

static int object_visit(void *arg, const struct cached *object)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	WIRE_AUTO_JSON json_t *report = NULL;
	const struct survey *survey = arg;
	char served[WIRE_SHA256_SIZE];
	const json_t *revocation;
	int ret;

	digest_text_of(&object->digests, DIGEST_SHA256, served);
	revocation = json_object_get(survey->revoked, served);
	if (!revocation)
		return 0;
	ret = cached_report(object, &text);
	if (ret)
		return ret;
	report = json_loadb((const char *)text.data, text.len, 0, NULL);
	if (!*wire_text(report, "input"))
		return 0;
	ret = json_object_set_new(survey->originals, wire_text(report, "input"),
				  json_string(wire_text(revocation, "reason")));
	return ret ? -ENOMEM : 0;
}

int originals_revoke(struct state *state, struct cache *cache, struct keel_buffer *error)
{
	WIRE_AUTO_JSON json_t *originals = json_object();
	struct survey survey = { .revoked = json_object_get(state->published, "revoked"), .originals = originals };
	const char *sha256;
	json_t *reason;
	int ret;

	if (!json_object_size(survey.revoked))
		return 0;
	ret = cache_visit(cache, 0, object_visit, &survey);
	if (ret) {
		keel_buffer_printf(error, "cannot find the revoked JARs in the cache: %s", strerror(-ret));
		return ret;
	}
	json_object_foreach(originals, sha256, reason) {
		const bool is_withdrawn = json_object_get(json_object_get(state->published, "withdrawn"), sha256);
		const struct revocation revocation = { .name = sha256,
						       .reason = json_string_value(reason),
						       .actor = "jvm-broker" };

		if (!ret && !is_withdrawn && !state_is_revoked(state, sha256))
			ret = state_revoke(state, &revocation, error);
	}
	return ret;
}

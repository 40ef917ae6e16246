// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/policyd/audit/chain.h"
#include "tools/lib/keel/cleanup.h"

struct reader {
	EVP_PKEY *key;
	uint8_t hash[AUDIT_HASH];
	struct audit_report *report;
};

static bool is_signed(EVP_PKEY *key, const uint8_t hash[AUDIT_HASH], const char *hex)
{
	EVP_MD_CTX *context = EVP_MD_CTX_new();
	uint8_t signature[64] = { 0 };
	const bool good = hex && strlen(hex) == 2 * sizeof(signature) &&
			  chain_octets(hex, sizeof(signature), signature) && context &&
			  EVP_DigestVerifyInit(context, NULL, NULL, NULL, key) > 0 &&
			  EVP_DigestVerify(context, signature, sizeof(signature), hash, AUDIT_HASH) > 0;

	EVP_MD_CTX_free(context);
	return good;
}

/* NULL, or what is wrong. The line's end is cut off. */
static const char *check_line(struct reader *r, char *line, size_t len)
{
	uint8_t before[AUDIT_HASH], stated[AUDIT_HASH] = { 0 };
	const char *why = NULL, *event;
	json_t *object;

	if (len <= CHAIN_TAIL || memcmp(line + len - CHAIN_TAIL, ",\"hash\":\"", 9) != 0 ||
	    memcmp(line + len - 2, "\"}", 2) != 0 || !chain_octets(line + len - CHAIN_TAIL + 9, AUDIT_HASH, stated))
		return "not a record";
	line[len - CHAIN_TAIL] = '}';
	line[len - CHAIN_TAIL + 1] = '\0';
	memcpy(before, r->hash, sizeof(before));
	if (chain_step(r->hash, line, len - CHAIN_TAIL + 1) || memcmp(r->hash, stated, sizeof(stated)) != 0)
		return "hash mismatch: this record or an earlier one was altered";
	object = json_loads(line, JSON_REJECT_DUPLICATES, NULL);
	event = json_string_value(json_object_get(object, "event"));
	if (json_integer_value(json_object_get(object, "n")) !=
	    (json_int_t)(r->report->records + r->report->checkpoints + 1)) {
		why = "a record is missing before this one";
	} else if (event && !strcmp(event, "checkpoint")) {
		if (!is_signed(r->key, before, json_string_value(json_object_get(object, "signature"))))
			why = "the signature does not match the key";
		r->report->checkpoints++;
		r->report->unsigned_records = 0;
	} else {
		r->report->records++;
		r->report->unsigned_records++;
	}
	json_decref(object);
	return why;
}

static int fail(struct keel_buffer *error, const char *path, int ret)
{
	keel_buffer_printf(error, "%s: %s", path, strerror(-ret));
	return ret;
}

int audit_verify(const char *path, const char *public_key, struct audit_report *report, struct keel_buffer *error)
{
	struct reader reader = { .report = report };
	FILE *file = fopen(public_key, "re");
	KEEL_AUTO_FREE char *line = NULL;
	size_t room = 0, number = 0;
	const char *why = NULL;
	ssize_t len;

	*report = (struct audit_report){ 0 };
	if (!file)
		return fail(error, public_key, -errno);
	reader.key = PEM_read_PUBKEY(file, NULL, NULL, NULL);
	fclose(file);
	if (!reader.key)
		return fail(error, public_key, -EINVAL);
	file = fopen(path, "re");
	if (!file) {
		EVP_PKEY_free(reader.key);
		return fail(error, path, -errno);
	}
	while (!why && (len = getline(&line, &room, file)) > 0) {
		number++;
		why = line[len - 1] == '\n' ? check_line(&reader, line, (size_t)len - 1) : "the line is truncated";
	}
	fclose(file);
	EVP_PKEY_free(reader.key);
	if (!why)
		return 0;
	keel_buffer_printf(error, "%s:%zu: %s", path, number, why);
	return -EBADMSG;
}

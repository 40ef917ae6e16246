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
	uint64_t n; /* of the last line */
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
	if (json_integer_value(json_object_get(object, "n")) != (json_int_t)++r->n) {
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

/* Anchors the chain at the first line of the first file, or checks that a later file follows. NULL, or what is wrong. */
static const char *reader_enter_file(struct reader *reader, const char *line)
{
	json_auto_t *record = json_loads(line, 0, NULL);
	const char *previous = json_string_value(json_object_get(record, "previous"));
	const char *event = json_string_value(json_object_get(record, "event"));
	const json_int_t n = json_integer_value(json_object_get(record, "n"));
	uint8_t hash[AUDIT_HASH] = { 0 };

	if (!event || strcmp(event, CHAIN_CONTINUED) != 0)
		return reader->n ? "the file does not continue the one before it" : NULL;
	if (n < 1 || !previous || !chain_octets(previous, AUDIT_HASH, hash))
		return "not a record";
	if (reader->n)
		return memcmp(hash, reader->hash, sizeof(hash))
			       ? "records are missing between this file and the one before it"
			       : NULL;
	memcpy(reader->hash, hash, sizeof(hash));
	reader->n = (uint64_t)n - 1;
	reader->report->first = (uint64_t)n;
	return NULL;
}

static int reader_read_file(struct reader *reader, const char *path, struct keel_buffer *error)
{
	FILE *file = fopen(path, "re");
	KEEL_AUTO_FREE char *line = NULL;
	size_t room = 0, number = 0;
	const char *why = NULL;
	ssize_t len;

	if (!file)
		return fail(error, path, -errno);
	while (!why && (len = getline(&line, &room, file)) > 0) {
		if (!number++)
			why = reader_enter_file(reader, line);
		if (!why)
			why = line[len - 1] == '\n' ? check_line(reader, line, (size_t)len - 1)
						    : "the line is truncated";
	}
	if (!why && ferror(file))
		why = "cannot read the next line";
	fclose(file);
	if (!why)
		return 0;
	keel_buffer_printf(error, "%s:%zu: %s", path, number, why);
	return -EBADMSG;
}

int audit_verify(const json_t *paths, const char *public_key, struct audit_report *report, struct keel_buffer *error)
{
	struct reader reader = { .report = report };
	FILE *file = fopen(public_key, "re");
	int ret = 0;

	*report = (struct audit_report){ .first = 1 };
	if (!file)
		return fail(error, public_key, -errno);
	reader.key = PEM_read_PUBKEY(file, NULL, NULL, NULL);
	fclose(file);
	if (!reader.key)
		return fail(error, public_key, -EINVAL);
	for (size_t i = 0; !ret && i < json_array_size(paths); i++)
		ret = reader_read_file(&reader, json_string_value(json_array_get(paths, i)), error);
	EVP_PKEY_free(reader.key);
	return ret;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* A received message and, after each NUL, a TXT record. Every name has these records. */
#include <stdlib.h>

#include "porcupined/filter/origin/origin.h"
#include "tools/lib/keel/cleanup.h"

#define ROUNDS_MAX 160 /* each enters a query, and the limits of the three protocols allow fewer */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static json_t *records_read(const uint8_t *at, const uint8_t *end)
{
	json_t *records = json_array();

	while (at < end) {
		const size_t len = strnlen((const char *)at + 1, (size_t)(end - at - 1));

		json_array_append_new(records, json_stringn((const char *)at + 1, len));
		at += len + 1;
	}
	return records;
}

static bool queries_answer(json_t *answers, json_t *records)
{
	bool answered = false;
	const char *key;
	json_t *answer;

	json_object_foreach(answers, key, answer) {
		if (!json_is_null(answer))
			continue;
		answered = true;
		if (strstr(key, "fail"))
			json_object_set_new(answers, key, json_false());
		else if (strstr(key, "void"))
			json_object_set_new(answers, key, json_array());
		else if (!strncmp(key, "TXT ", 4))
			json_object_set(answers, key, records);
		else
			json_object_set_new(answers, key, json_pack("[s]", *key == 'A' ? "192.0.2.9" : "host.a.b"));
	}
	return answered;
}

static void body_check(struct origin *origin, const uint8_t *body, size_t len, bool simple)
{
	KEEL_CLEANUP(dkim_body_exit) struct dkim_body hash = { 0 };

	dkim_body_init(&hash);
	hash.simple = simple;
	dkim_body_feed(&hash, body, len);
	dkim_claims_check_body(&origin->claims, &hash);
}

/* The sender's text must not add a field, or a result of its own. */
static void results_check(const struct origin *origin)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	unsigned quotes = 0;

	origin_results_write(origin, " ", &text);
	for (size_t i = 0; i < text.len; i++) {
		if (text.data[i] < ' ' || text.data[i] > '~' || text.data[i] == ';' || text.data[i] == '\\')
			abort();
		quotes += text.data[i] == '"';
	}
	if (quotes % 2)
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const size_t len = strnlen((const char *)data, size);
	json_auto_t *answers = json_object(), *records = records_read(data + len, data + size);
	KEEL_AUTO_FREE struct origin *origin = calloc(1, sizeof(*origin));
	struct message_header header = { 0 };
	unsigned rounds = 0;
	const char *why;

	message_header_feed(&header, data, len);
	origin_authors_read(origin, data, header.length);
	origin_gateways_skip(origin, data, header.length, &(struct keel_networks){ 0 });
	if (!*origin->address)
		strcpy(origin->address, size % 2 ? "192.0.2.1" : "2001:db8::1");
	origin_sender_set(origin, size % 3 ? "x-y@a.b" : "");
	dkim_claims_read(&origin->claims, data, header.length, 1000);
	if (size % 5) {
		body_check(origin, data + header.length, len - header.length, false);
		body_check(origin, data + header.length, len - header.length, true);
	}
	do
		origin_evaluate(origin, answers);
	while (queries_answer(answers, records) && ++rounds < ROUNDS_MAX);
	if (rounds == ROUNDS_MAX)
		abort();
	origin_judge(origin, &why);
	results_check(origin);
	return 0;
}

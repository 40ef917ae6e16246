// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The router's codec. The input is a length of two bytes, a request of that length, and its result. A request that decodes
 * must encode to the same bytes; the rows, facts and messages inside a result are decoded too.
 */
#include <stdlib.h>

#include "porcupined/mail/wire/request.h"
#include "porcupined/mail/wire/rows.h"
#include "porcupined/store/local/facts.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void rows_decode(struct mail_list *list)
{
	struct keel_buffer again = { 0 };
	const struct rows_shard shards[] = { { *list->rows, 0, 2047, 2 }, { *list->rows, 2048, STORE_BUCKETS - 1 } };

	rows_collect(list, &again);
	rows_visit(list, &shards->rows);
	rows_merge(list, shards, 2, &(struct rows_rest){ 0 });
	keel_buffer_free(&again);
}

static void facts_decode(const struct mail_facts *request)
{
	struct mail_targets targets = { 0 };
	struct mail_resolve resolve = {
		.address = "a@b", .local_part = "a", .sender = "c@d", .targets = &targets, .check_quota = true
	};
	struct facts facts;

	facts_init(&facts);
	if (!facts_add(&facts, request->rows))
		resolve_run(&facts.source, &resolve);
	facts_exit(&facts);
	mail_targets_free(&targets);
}

static void result_use(union mail_request *request)
{
	struct mail_read read;

	if (request->call.op == MAIL_OP_LIST && request->list.kind == MAIL_LIST_MESSAGES)
		free(request->list.messages);
	if (request->call.op == MAIL_OP_LIST && rows_are_visited(request->list.kind))
		rows_decode(&request->list);
	if (request->call.op == MAIL_OP_FACTS)
		facts_decode(&request->facts);
	if (request->call.op == MAIL_OP_PART && request->part.others)
		for (struct codec c = codec_reader(request->part.others->data, request->part.others->len, NULL);
		     codec_more(&c);)
			request_code_whole(&c, &read);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const size_t len = size < 2 ? 0 : (size_t)(data[0] | data[1] << 8);
	struct codec_memory memory = { 0 };
	struct keel_buffer again = { 0 };
	union mail_request request;
	struct codec c;

	if (size < len + 2)
		return 0;
	memset(&request, 0, sizeof(request));
	c = codec_reader(data + 2, len, &memory);
	if (!request_code(&c, &request)) {
		const uint16_t version = c.version;

		c = codec_writer(&again);
		c.version = version == REQUEST_VERSION ? version : 0;
		if (request_code(&c, &request) || again.len != len || memcmp(again.data, data + 2, len) != 0)
			abort();
		c = codec_reader(data + 2 + len, size - 2 - len, NULL);
		if (!request_code_result(&c, &request))
			result_use(&request);
	}
	codec_memory_free(&memory);
	keel_buffer_free(&again);
	return 0;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* PROXY headers, whose result must not depend on how the bytes arrive, and the records of trace files. */
#include <stdlib.h>
#include <string.h>

#include "porcupined/front/net/proxy.h"
#include "porcupined/node/trace/record.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void header_check(const uint8_t *data, size_t size)
{
	struct proxy_header whole, part;
	const enum proxy_result result = proxy_header_parse(data, size, &whole);

	if (result == PROXY_INCOMPLETE && size >= PROXY_HEADER_MAX)
		abort();
	if (result != PROXY_OK)
		return;
	if (whole.size > size || proxy_header_parse(data, whole.size, &part) != PROXY_OK || part.size != whole.size)
		abort();
	for (size_t len = 0; len < whole.size; len++)
		if (proxy_header_parse(data, len, &part) != PROXY_INCOMPLETE)
			abort();
}

/* Whatever a client calls itself, its record is one valid line that the same text finds. */
static void record_check(const uint8_t *data, size_t size)
{
	char record[TRACE_RECORD_MAX], key[TRACE_VALUE_SIZE], *text = strndup((const char *)data, size);
	const size_t len = trace_record_format(record, 1, &(struct trace_event){ .kind = "refused", .sender = text });
	json_t *event = trace_record_json(record, len - 1);

	trace_key_init(key, text);
	if (!event || memchr(record, '\n', len - 1) || trace_record_matches(record, len - 1, key) != (*text != '\0'))
		abort();
	json_decref(event);
	json_decref(trace_record_json((const char *)data, size));
	trace_record_matches((const char *)data, size, "@b");
	free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	header_check(data, size);
	record_check(data, size);
	return 0;
}

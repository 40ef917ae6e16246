// SPDX-License-Identifier: GPL-2.0-or-later
/* A DNS response of every type. Its records are the answers for a domain, whose SPF is then evaluated. */
#include <stdlib.h>

#include "porcupined/filter/origin/spf.h"
#include "porcupined/node/dns/records.h"
#include "tools/lib/keel/cleanup.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char *const types[] = { "A", "AAAA", "CNAME", "MX", "PTR", "SRV", "TXT" };
	json_auto_t *answers = json_object();

	for (size_t i = 0; i < KEEL_COUNT(types); i++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer texts = { 0 };
		json_auto_t *key = json_sprintf("%s a.b", types[i]), *records = json_array();

		if (records_format(data, size, records_type(types[i]), &texts))
			continue;
		for (size_t at = 0; at < texts.len; at += strlen((char *)texts.data + at) + 1)
			if (json_array_append_new(records, json_string((char *)texts.data + at)))
				abort(); /* not UTF-8 */
		json_object_set(answers, json_string_value(key), records);
	}
	records_have_signature(data, size);
	records_ttl(data, size, records_type("TXT"));
	spf_evaluate(answers, &(struct spf_query){ "192.0.2.1", "a.b" });
	spf_evaluate(answers, &(struct spf_query){ "2001:db8::1", "a.b", "x-y", "h.a.b" });
	return 0;
}

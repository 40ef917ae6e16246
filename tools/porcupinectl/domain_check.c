// SPDX-License-Identifier: GPL-2.0-or-later
/* The output of `domain check`. */
#include "tools/porcupinectl/command.h"

int domain_check_show(json_t *answer, FILE *out)
{
	const bool passed = json_is_true(json_object_get(answer, "passed"));
	const json_int_t unknown = json_integer_value(json_object_get(answer, "unknown"));
	json_t *finding, *record;
	size_t i, j;

	json_array_foreach(json_object_get(answer, "findings"), i, finding) {
		fprintf(out, "%-7s  %-11s  %s: %s\n", text_of(finding, "result"), text_of(finding, "check"),
			text_of(finding, "name"), text_of(finding, "message"));
		json_array_foreach(json_object_get(finding, "records"), j, record)
			fprintf(out, "%22s%s IN %s %s\n", "", text_of(record, "name"), text_of(record, "type"),
				text_of(record, "value"));
	}
	fprintf(out, "\n%s %s; errors: %lld, warnings: %lld, unknown: %lld\n", text_of(answer, "domain"),
		passed ? "passed" : "did not pass", json_integer_value(json_object_get(answer, "errors")),
		json_integer_value(json_object_get(answer, "warnings")), unknown);
	if (unknown)
		fputs("An unknown record may be correct: try again, or check queue.dns and the name servers.\n", out);
	return !passed;
}

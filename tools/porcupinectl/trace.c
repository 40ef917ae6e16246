// SPDX-License-Identifier: GPL-2.0-or-later
/* Output of the trace command. */
#include <time.h>

#include "porcupined/node/trace/event.h"
#include "tools/porcupinectl/command.h"

static void field_show(const char *key, const char *value, FILE *out)
{
	const char *quote = strchr(value, ' ') ? "\"" : "";

	if (key && *value)
		fprintf(out, " %s=%s%s%s", key, quote, value, quote);
}

int trace_show(json_t *answer, FILE *out)
{
	json_t *events = json_object_get(answer, "events"), *row;
	size_t i;

	if (json_is_true(json_object_get(answer, "more")))
		fputs("(older events are left out; use --limit or a narrower key)\n", out);
	json_array_foreach(events, i, row) {
		const time_t seconds = (time_t)json_real_value(json_object_get(row, "time"));
		char when[32] = "";
		struct tm tm;

		if (localtime_r(&seconds, &tm))
			strftime(when, sizeof(when), "%F %T", &tm);
		fprintf(out, "%s %s %-9s", when, text_of(row, "node"), text_of(row, "event"));
#define X(member, key, compared) field_show(key, text_of(row, #member), out);
		TRACE_FIELDS(X)
#undef X
		fputc('\n', out);
	}
	if (!json_array_size(events))
		fputs("no events found\n", out);
	json_array_foreach(json_object_get(answer, "missing"), i, row)
		fprintf(out, "not searched: node %s: %s\n", text_of(row, "node"), text_of(row, "why"));
	return 0;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* The node's background jobs, as text. */
#include <string.h>
#include <time.h>

#include "tools/porcupinectl/command.h"

static const char *amount_format(json_t *progress, const char *name, char out[24])
{
	const json_int_t amount = json_integer_value(json_object_get(progress, name));

	if (!strcmp(text_of(progress, "unit"), "bytes"))
		return size_show((uint64_t)amount, out);
	snprintf(out, 24, "%lld", amount);
	return out;
}

static void progress_show(json_t *progress, FILE *out)
{
	char text[24];

	if (!json_is_object(progress)) {
		fputs("-", out);
		return;
	}
	fputs(amount_format(progress, "done", text), out);
	if (json_is_integer(json_object_get(progress, "total")))
		fprintf(out, " of %s", amount_format(progress, "total", text));
	if (strcmp(text_of(progress, "unit"), "bytes") != 0)
		fprintf(out, " %s", text_of(progress, "unit"));
}

int jobs_show(json_t *answer, FILE *out)
{
	json_t *job;
	size_t i;

	fprintf(out, "%-16s %-8s %-24s %s\n", "JOB", "STATE", "LAST RUN", "PROGRESS");
	json_array_foreach(json_object_get(answer, "jobs"), i, job) {
		const time_t last_run = json_integer_value(json_object_get(job, "last_run"));
		char date[32] = "-";
		struct tm fields;

		if (last_run && gmtime_r(&last_run, &fields))
			strftime(date, sizeof(date), "%F %T UTC", &fields);
		fprintf(out, "%-16s %-8s %-24s ", text_of(job, "name"), text_of(job, "state"), date);
		progress_show(json_object_get(job, "progress"), out);
		fputc('\n', out);
		if (*text_of(job, "error"))
			fprintf(out, "  error: %s\n", text_of(job, "error"));
	}
	return 0;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* The cluster's problems, as text. */
#include <time.h>

#include "tools/porcupinectl/command.h"

static void problem_show(json_t *problem, const char *state, FILE *out)
{
	const time_t since = json_integer_value(json_object_get(problem, "since"));
	const char *subject = text_of(problem, "subject");
	char date[32] = "";
	struct tm fields;

	if (gmtime_r(&since, &fields))
		strftime(date, sizeof(date), "%F %T UTC", &fields);
	fprintf(out, "%s: %s%s%s\n", state, text_of(problem, "title"), *subject ? ": " : "", subject);
	fprintf(out, "  Name:   %s%s%s\n", text_of(problem, "kind"), *subject ? ":" : "", subject);
	fprintf(out, "  Since:  %s\n  Detail: %s\n  Remedy: %s\n", date, text_of(problem, "text"),
		text_of(problem, "remedy"));
}

int problems_show(json_t *answer, FILE *out)
{
	json_t *problems = json_object_get(answer, "problems"), *problem;
	size_t i;

	if (!json_array_size(problems))
		fputs("No problems.\n", out);
	json_array_foreach(problems, i, problem)
		problem_show(problem, text_of(problem, "severity"), out);
	json_array_foreach(json_object_get(answer, "pending"), i, problem)
		problem_show(problem, "pending", out);
	return json_array_size(problems) > 0;
}

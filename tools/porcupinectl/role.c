// SPDX-License-Identifier: GPL-2.0-or-later
/* Output of the commands role and api-token. */

#include "tools/porcupinectl/command.h"

static void domains_show(json_t *row, FILE *out)
{
	const json_t *domains = json_object_get(row, "domains");

	if (!json_array_size(domains))
		fputs("all domains", out);
	for (size_t i = 0; i < json_array_size(domains); i++)
		fprintf(out, "%s%s", i ? "," : "", json_string_value(json_array_get(domains, i)));
}

static int rows_show(json_t *rows, const char *heading, const char *key, FILE *out)
{
	char date[DATE_SIZE];

	fprintf(out, "%-31s %-21s %s\n", heading, "ROLE", "DOMAINS");
	for (size_t i = 0; i < json_array_size(rows); i++) {
		json_t *row = json_array_get(rows, i);

		fprintf(out, "%-31s %-21s ", text_of(row, key), text_of(row, "role"));
		domains_show(row, out);
		if (json_object_get(row, "expires"))
			fprintf(out, "; %s %s", json_object_get(row, "expired") ? "expired" : "expires",
				time_of(row, "expires", date));
		if (json_object_get(row, "last_used"))
			fprintf(out, "; last used %s", time_of(row, "last_used", date));
		fputc('\n', out);
	}
	return 0;
}

int role_show(json_t *answer, FILE *out)
{
	fprintf(out, "%s has the role %s for ", text_of(answer, "address"), text_of(answer, "role"));
	domains_show(answer, out);
	fputc('\n', out);
	return 0;
}

int role_show_list(json_t *answer, FILE *out)
{
	return rows_show(json_object_get(answer, "roles"), "ADDRESS", "address", out);
}

int api_token_show(json_t *answer, FILE *out)
{
	char date[DATE_SIZE];

	fprintf(out, "API token %s with the role %s for ", text_of(answer, "name"), text_of(answer, "role"));
	domains_show(answer, out);
	if (json_object_get(answer, "expires"))
		fprintf(out, " until %s", time_of(answer, "expires", date));
	fprintf(out, ", shown only now:\n%s\n", text_of(answer, "token"));
	return 0;
}

int api_token_show_list(json_t *answer, FILE *out)
{
	return rows_show(json_object_get(answer, "tokens"), "NAME", "name", out);
}

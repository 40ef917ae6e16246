// SPDX-License-Identifier: GPL-2.0-or-later
/* Output of the commands user app-password and user login. */
#include <time.h>

#include "tools/porcupinectl/command.h"

int app_password_show_added(json_t *answer, FILE *out)
{
	fprintf(out, "application password '%s' of %s, shown only now:\n%s\n",
		json_string_value(json_object_get(answer, "name")),
		json_string_value(json_object_get(answer, "address")),
		json_string_value(json_object_get(answer, "password")));
	return 0;
}

static void time_show(const json_t *value, FILE *out)
{
	const time_t seconds = (time_t)json_integer_value(value);
	char text[32] = "never";
	struct tm parts;

	if (seconds && gmtime_r(&seconds, &parts))
		strftime(text, sizeof(text), "%FT%TZ", &parts);
	fprintf(out, "%-22s", text);
}

int app_password_show_list(json_t *answer, FILE *out)
{
	const json_t *rows = json_object_get(answer, "passwords");

	fprintf(out, "%-22s%-22s%s\n", "CREATED", "LAST USED", "NAME");
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);

		time_show(json_object_get(row, "created"), out);
		time_show(json_object_get(row, "last_used"), out);
		fprintf(out, "%s\n", json_string_value(json_object_get(row, "name")));
	}
	return 0;
}

int login_show_list(json_t *answer, FILE *out)
{
	const json_t *rows = json_object_get(answer, "logins");

	fprintf(out, "%-22s%-13s%-14s%s\n", "TIME", "PROTOCOL", "METHOD", "CLIENT");
	for (size_t i = 0; i < json_array_size(rows); i++) {
		json_t *row = json_array_get(rows, i);

		time_show(json_object_get(row, "time"), out);
		fprintf(out, "%-13s%-14s%s\n", text_of(row, "protocol"), text_of(row, "method"),
			text_of(row, "client"));
	}
	return 0;
}

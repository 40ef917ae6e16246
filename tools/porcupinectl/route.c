// SPDX-License-Identifier: GPL-2.0-or-later
/* Requests and output of the route commands. */

#include "tools/lib/keel/cleanup.h"
#include "tools/porcupinectl/command.h"

int route_prepare(json_t *request, json_t *local, struct keel_buffer *error)
{
	if (member_is_given(request, "user"))
		return secret_set(request, "password", local, error);
	if (member_is_given(local, "password_file"))
		return usage_fail(error, "--password-file needs --user");
	return 0;
}

/* As route add takes them. */
static void options_show(json_t *route, FILE *out)
{
	static const char *const names[] = { "tls", "user", "family" };
	json_t *source;
	size_t i;

	if (json_is_true(json_object_get(route, "unknown_users")))
		fputs(" --unknown-users", out);
	if (json_is_true(json_object_get(route, "implicit_tls")))
		fputs(" --implicit-tls", out);
	for (i = 0; i < KEEL_COUNT(names); i++)
		if (*text_of(route, names[i]))
			fprintf(out, " --%s=%s", names[i], text_of(route, names[i]));
	json_array_foreach(json_object_get(route, "sources"), i, source)
		fprintf(out, " --source=%s", json_string_value(source));
}

int route_show_list(json_t *answer, FILE *out)
{
	json_t *routes = json_object_get(answer, "routes"), *route;
	const int domain = column_width(routes, "domain", "DOMAIN"), hop = column_width(routes, "hop", "NEXT HOP");
	size_t i;

	fprintf(out, "MAIL  %-*s  %-*s  OPTIONS\n", domain, "DOMAIN", hop, "NEXT HOP");
	json_array_foreach(routes, i, route) {
		fprintf(out, "%-4s  %-*s  %-*s ", json_is_true(json_object_get(route, "sender")) ? "from" : "to",
			domain, text_of(route, "domain"), hop, *text_of(route, "hop") ? text_of(route, "hop") : "(MX)");
		options_show(route, out);
		fputc('\n', out);
	}
	settings_show_warnings(answer, out);
	return 0;
}

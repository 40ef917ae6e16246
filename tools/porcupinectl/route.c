// SPDX-License-Identifier: GPL-2.0-or-later
/* Requests and output of the route commands. */
#include <errno.h>
#include <string.h>

#include "porcupined/account/password.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/porcupinectl/command.h"

static int login_fill(const struct given *given, json_t *request, struct keel_buffer *error)
{
	char password[PASSWORD_MAX];
	bool generated;
	int ret;

	if (!given->route.user && !given->password_file)
		return 0;
	if (!given->route.user) {
		keel_buffer_puts(error, "--password-file needs --user");
		return -EINVAL;
	}
	ret = secret_get(given, password, &generated, error);
	if (!ret)
		ret = operand_set(request, "password", password, error);
	password_wipe(password, sizeof(password));
	return ret;
}

static int sources_fill(const char **sources, json_t *request, struct keel_buffer *error)
{
	json_t *list;

	if (!sources || !*sources)
		return 0;
	list = json_array();
	if (json_object_set_new(request, "sources", list))
		return -ENOMEM;
	for (; *sources; sources++) {
		if (json_array_append_new(list, json_string(*sources))) {
			keel_buffer_puts(error, "a source is not UTF-8");
			return -EINVAL;
		}
	}
	return 0;
}

int route_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	const struct {
		const char *name, *text;
	} texts[] = {
		{ "domain", operands[0] },         { "hop", n > 1 ? operands[1] : NULL }, { "tls", given->route.tls },
		{ "family", given->route.family }, { "user", given->route.user },
	};
	KEEL_AUTO_FREE const char **sources = given->route.sources;
	int ret = sources_fill(sources, request, error);

	for (size_t i = 0; !ret && i < KEEL_COUNT(texts); i++)
		if (texts[i].text)
			ret = operand_set(request, texts[i].name, texts[i].text, error);
	if (ret)
		return ret;
	json_object_set_new(request, "sender", json_boolean(given->route.sender));
	json_object_set_new(request, "implicit_tls", json_boolean(given->route.implicit_tls));
	json_object_set_new(request, "unknown_users", json_boolean(given->route.unknown_users));
	json_object_set_new(request, "force", json_boolean(given->force));
	return login_fill(given, request, error);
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

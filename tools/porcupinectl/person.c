// SPDX-License-Identifier: GPL-2.0-or-later
/* Output of the commands user show and user leave, and the references that other commands end. */

#include "tools/porcupinectl/command.h"

static bool flag_of(json_t *object, const char *name)
{
	return json_is_true(json_object_get(object, name));
}

static const char *reference_outcome(json_t *row)
{
	if (!json_object_get(row, "restored"))
		return "ended";
	return flag_of(row, "restored") ? "restored" : "not restored, because it has changed since";
}

void references_show(json_t *answer)
{
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(answer, "references"), i, row) {
		const bool is_gone = flag_of(row, "last") && !json_object_get(row, "restored");

		fprintf(stderr, "%s: %s in %s (%s)%s\n", reference_outcome(row), text_of(row, "address"),
			text_of(row, "holder"), text_of(row, "kind"), is_gone ? ", which had no other target" : "");
		names_show(json_object_get(row, "heirs"), "  that mail now goes to ", "", stderr);
	}
}

static void shares_show(json_t *rows, const char *label, const char *key, FILE *out)
{
	json_t *row;
	size_t i;

	json_array_foreach(rows, i, row) {
		fprintf(out, "%s: %s (%s, %s%s", label, text_of(row, key),
			*text_of(row, "mailbox") ? text_of(row, "mailbox") : "all mailboxes",
			flag_of(row, "read_only") ? "read-only" : "read-write",
			flag_of(row, "send_as") ? ", send as" : "");
		if (flag_of(row, "group") && strcmp(key, "user") != 0)
			fprintf(out, ", through %s", text_of(row, "user"));
		fputs(")\n", out);
	}
}

int person_show_left(json_t *answer, FILE *out)
{
	references_show(answer);
	fprintf(out, "%s has left: its logins, credentials and rights have ended, and its mail is kept\n",
		text_of(answer, "address"));
	shares_show(json_object_get(answer, "shares"), "shared with", "user", out);
	settings_show_warnings(answer, out);
	return 0;
}

static const char *state_name(json_t *answer)
{
	if (flag_of(answer, "left"))
		return "has left";
	if (flag_of(answer, "suspended"))
		return "suspended";
	return flag_of(answer, "login") ? "active" : "no login";
}

static void rights_show(json_t *answer, FILE *out)
{
	json_t *role = json_object_get(answer, "role"), *row;
	size_t i;

	names_show(json_object_get(answer, "groups"), "groups: ", "", out);
	json_array_foreach(json_object_get(answer, "lists"), i, row)
		fprintf(out, "list: %s (%s)\n", text_of(row, "address"), text_of(row, "role"));
	json_array_foreach(json_object_get(answer, "references"), i, row)
		fprintf(out, "named by: %s (%s)\n", text_of(row, "holder"), text_of(row, "kind"));
	shares_show(json_object_get(answer, "shares"), "shared with", "user", out);
	shares_show(json_object_get(answer, "received"), "has access to", "owner", out);
	if (json_is_object(role))
		fprintf(out, "role: %s\n", text_of(role, "role"));
	names_show(json_object_get(role, "domains"), "role's domains: ", "", out);
	if (flag_of(answer, "master"))
		fputs("master user: may log in as any account\n", out);
}

int person_show(json_t *answer, FILE *out)
{
	const uint64_t quota = (uint64_t)json_integer_value(json_object_get(answer, "effective_quota"));
	char used[24], limit[24];

	fprintf(out, "address: %s\n", text_of(answer, "address"));
	if (*text_of(answer, "name"))
		fprintf(out, "name: %s\n", text_of(answer, "name"));
	fprintf(out, "state: %s%s\n", state_name(answer), flag_of(answer, "directory") ? ", from the directory" : "");
	fprintf(out, "storage: %s of %s\n",
		size_show((uint64_t)json_integer_value(json_object_get(answer, "octets")), used),
		quota ? size_show(quota, limit) : "unlimited");
	names_show(json_object_get(answer, "addresses"), "addresses: ", "", out);
	rights_show(answer, out);
	forward_show_route(json_object_get(answer, "route"), out);
	return 0;
}

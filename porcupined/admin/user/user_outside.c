// SPDX-License-Identifier: GPL-2.0-or-later
/* The verb user.forward.list. No index has the answer, so it reads the route of each account that may have one. */
#include <errno.h>

#include "porcupined/admin/listing.h"
#include "porcupined/admin/person/person.h"
#include "tools/lib/keel/cleanup.h"

#define ANSWER_BYTES_MAX (512u << 10) /* and one more row; a line of the control socket holds a MiB */

struct scan {
	const struct admin *admin;
	json_t *request;
	json_t *aliases; /* an object with their names as keys */
	const char *text;
	uint32_t limit;
	json_t *answer;
	size_t bytes; /* of its rows */
};

static json_t *alias_row(const char *alias, const char *targets)
{
	return json_string(alias);
}

static json_t *account_row(const struct store_account *account, const struct store_usage *usage)
{
	return json_pack("{s:s, s:b}", "address", account->address, "scripted",
			 (account->flags & STORE_ACCOUNT_SCRIPTED) != 0);
}

/* Visits the rows after the request's "after", until the answer has "next". */
static int scan_run(struct scan *scan, const struct listing_type *type, int (*visit)(struct scan *scan, json_t *row),
		    struct keel_buffer *error)
{
	json_auto_t *query = json_copy(scan->request);

	if (json_object_set_new(query, "limit", json_integer(LISTING_LIMIT_MAX)))
		return -ENOMEM;
	for (;;) {
		json_auto_t *page = NULL;
		int ret = listing_run(scan->admin, type, query, &page, error);
		const json_t *rows = json_object_get(page, type->key);

		for (size_t i = 0; !ret && i < json_array_size(rows); i++) {
			ret = visit(scan, json_array_get(rows, i));
			if (json_object_get(scan->answer, "next"))
				return ret;
		}
		if (ret || !json_object_get(page, "next"))
			return ret;
		if (json_object_set(query, "after", json_object_get(page, "next")))
			return -ENOMEM;
	}
}

static int alias_visit(struct scan *scan, json_t *name)
{
	return json_object_set_new(scan->aliases, json_string_value(name), json_true()) ? -ENOMEM : 0;
}

static bool row_matches(const json_t *row, const char *text)
{
	const json_t *outside = json_object_get(row, "outside");

	for (size_t i = 0; i < json_array_size(outside); i++)
		if (strcasestr(json_string_value(json_array_get(outside, i)), text))
			return true;
	return strcasestr(json_string_value(json_object_get(row, "address")), text);
}

static int row_add(struct scan *scan, json_t *row)
{
	json_t *rows = json_object_get(scan->answer, "users");
	const size_t n = json_array_size(rows);
	int ret;

	if (n == scan->limit || scan->bytes > ANSWER_BYTES_MAX)
		ret = json_object_set(scan->answer, "next", json_object_get(json_array_get(rows, n - 1), "address"));
	else
		ret = json_array_append(rows, row);
	scan->bytes += json_dumpb(row, NULL, 0, JSON_COMPACT);
	return ret ? -ENOMEM : 0;
}

static int route_visit(struct scan *scan, const char *address, json_t *route)
{
	const json_t *dormant = json_object_get(route, "dormant");
	const bool is_unknown = json_is_true(json_object_get(dormant ? dormant : route, "script_unknown"));
	json_t *outside = json_object_get(route, "outside");
	json_auto_t *row = NULL;

	if (!is_unknown && !json_array_size(outside))
		return 0;
	row = json_pack("{s:s, s:O, s:O, s:b, s:b}", "address", address, "outside", outside, "forbidden",
			json_object_get(route, "forbidden"), "unknown", is_unknown, "dormant", dormant != NULL);
	if (!row)
		return -ENOMEM;
	return row_matches(row, scan->text) ? row_add(scan, row) : 0;
}

static int account_visit(struct scan *scan, json_t *row)
{
	const char *address = json_string_value(json_object_get(row, "address"));
	struct store_account account;
	int ret;

	if (!json_is_true(json_object_get(row, "scripted")) && !json_object_get(scan->aliases, address))
		return 0;
	ret = admin_account_find(scan->admin->mail, address, &account);
	if (!ret)
		ret = person_route_describe(scan->admin, &account, row);
	/* The account has been removed since it was listed. */
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	return route_visit(scan, address, json_object_get(row, "route"));
}

ADMIN_RUN(admin_user_forward_list)
{
	static const struct listing_type aliases = { .set = STORE_SET_ALIASES,
						     .key = "aliases",
						     .alias_row = alias_row };
	static const struct listing_type users = { .set = STORE_SET_USERS, .key = "users", .account_row = account_row };
	json_auto_t *names = json_object(), *answer = json_pack("{s:[]}", "users");
	struct scan scan = { .admin = admin,
			     .request = request,
			     .aliases = names,
			     .text = json_string_value(json_object_get(request, "text")) ?: "",
			     .limit = LISTING_LIMIT_MAX,
			     .answer = answer };
	int ret = listing_limit_parse(request, &scan.limit, error);

	if (!ret)
		ret = scan_run(&scan, &aliases, alias_visit, error);
	if (!ret)
		ret = scan_run(&scan, &users, account_visit, error);
	if (ret && !error->len)
		return admin_say(error, ret, "cannot follow the mail of all accounts: %s", strerror(-ret));
	if (!ret)
		*result = keel_take(answer);
	return ret;
}

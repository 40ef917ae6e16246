// SPDX-License-Identifier: GPL-2.0-or-later
/* A reference in a backup means the person who had the address then. */
#include <errno.h>

#include "porcupined/admin/backup/restore.h"
#include "porcupined/admin/domain/domain_end.h"
#include "porcupined/admin/person/person.h"
#include "porcupined/mail/value/address.h"
#include "tools/lib/keel/cleanup.h"

struct search {
	struct restore *restore;
	bool is_saved;
	struct store_account saved;
	int error;
	char address[STORE_ADDRESS_MAX];
	char link[STORE_ADDRESS_MAX];
	struct store_account linked;
};

static int search_follow(const struct store_saved_account *saved, void *arg)
{
	struct search *search = arg;

	search->is_saved = true;
	search->saved = saved->account;
	search->error = restore_account_follow(search->restore, saved, search->address);
	return search->error == -ENOENT ? 0 : search->error;
}

static int search_link(const char *name, const char *const *targets, void *arg)
{
	struct search *search = arg;

	if (targets && *targets && !strcmp(name, search->link))
		account_ref_parse(*targets, &search->linked);
	return 0;
}

static int search_run(struct search *search, const char *address)
{
	struct store_saved *saved = search->restore->saved;
	const uint16_t bucket = address_bucket(address);
	struct store_saved_query query = { { bucket, bucket }, address };
	int ret;

	search->linked.bucket = bucket;
	account_link_name(address, search->link);
	ret = store_saved_each_name(saved, query.range, search_link, search);
	query.range = (struct store_range){ search->linked.bucket, search->linked.bucket };
	return ret ? ret : store_saved_each_account(saved, &query, search_follow, search);
}

/* Whether this run brings back an account that the site lacks: 1, 0 or -errno. */
static int account_will_return(const struct restore *restore, const struct store_account *saved)
{
	struct mail_resolve found;
	int ret = restore_name_check(restore, saved->address);

	if (ret == RESTORE_WANTED)
		ret = restore_account_stays_removed(restore, saved, &(uint64_t){ 0 });
	if (ret)
		return ret < 0 ? ret : 0;
	ret = admin_resolve(restore->admin->mail, saved->address, &found);
	return ret ? ret : !found.n;
}

/* Returns the present address of the backup's person, null if that has none, or NULL with *error. */
static json_t *successor_find(struct restore *restore, const char *address, int *error)
{
	struct search search = { restore };

	if (*address == '@') {
		*error = domain_has_ended(restore->admin, address + 1, restore->time, NULL);
		if (*error < 0)
			return NULL;
		return *error ? json_null() : json_string(address);
	}
	*error = address_is_used(restore->admin->mail, address, NULL);
	if (*error <= 0)
		return *error ? NULL : json_string(address);
	*error = search_run(&search, address);
	if (*error)
		return NULL;
	if (!search.is_saved)
		return json_string(address);
	if (!search.error)
		return json_string(search.address);
	*error = account_will_return(restore, &search.saved);
	if (*error < 0)
		return NULL;
	return *error ? json_string(address) : json_null();
}

static int successor_decide(const char *address, char to[STORE_ADDRESS_MAX], void *arg)
{
	struct restore *restore = arg;
	const char *successor;
	int error = 0;

	if (!restore->successors)
		restore->successors = json_object();
	if (!json_object_get(restore->successors, address) &&
	    json_object_set_new(restore->successors, address, successor_find(restore, address, &error)))
		return error < 0 ? error : -ENOMEM;
	successor = json_string_value(json_object_get(restore->successors, address));
	if (!successor)
		return REFERENCE_ENDED;
	snprintf(to, STORE_ADDRESS_MAX, "%s", successor);
	return strcmp(successor, address) != 0 ? REFERENCE_MOVED : REFERENCE_IGNORED;
}

bool restore_address_is_kept(struct restore *restore, const char *address)
{
	char to[STORE_ADDRESS_MAX];

	return successor_decide(address, to, restore) == REFERENCE_IGNORED;
}

static void references_report(struct restore *restore, const struct references *references)
{
	json_auto_t *rows = references_publish(references);
	json_t *row;
	size_t i;

	json_array_foreach(rows, i, row) {
		const char *address = json_string_value(json_object_get(row, "address"));

		if (json_is_null(json_object_get(restore->successors, address)))
			restore_note(restore, "%s is restored without %s, whose account has been removed since",
				     json_string_value(json_object_get(row, "holder")), address);
	}
}

int restore_references_adapt(struct restore *restore, const struct store_account *account)
{
	KEEL_CLEANUP(references_exit)
	struct references references = { restore->admin, .decide = successor_decide, .arg = restore };
	const int ret = references_apply_account(&references, account);

	references_report(restore, &references);
	return ret ? ret : domain_role_reduce(restore->admin, account, restore->time);
}

int restore_targets_adapt(struct restore *restore, const char *alias, json_t *targets)
{
	KEEL_CLEANUP(references_exit)
	struct references references = { restore->admin, .decide = successor_decide, .arg = restore };
	const int ret = references_rewrite(&references, alias, targets);

	if (ret > 0)
		restore_note(restore, "the alias %s is not restored: its targets have been removed since", alias);
	else
		references_report(restore, &references);
	return ret;
}

int restore_references_return(struct restore *restore, const struct store_account *account)
{
	json_auto_t *rows = json_array();
	const int ret = references_return(restore->admin, account, rows);
	json_t *row;
	size_t i;

	json_array_foreach(rows, i, row)
		if (!json_is_true(json_object_get(row, "restored")))
			restore_note(restore, "%s is no longer named by %s (%s), which has changed since",
				     account->address, json_string_value(json_object_get(row, "holder")),
				     json_string_value(json_object_get(row, "kind")));
	return ret;
}

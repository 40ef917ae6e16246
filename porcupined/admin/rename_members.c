// SPDX-License-Identifier: GPL-2.0-or-later
/* The aliases and mailing lists that name a renamed account. Each step can be repeated. */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/admin/rename_state.h"
#include "porcupined/auth/address.h"
#include "porcupined/mail/list/state.h"
#include "porcupined/store/directory_id.h"
#include "tools/lib/keel/cleanup.h"

/* ---- aliases ---- */

/* The aliases of the two addresses, and those that name the old one. */
struct aliases {
	const struct rename_job *job;
	json_t *targets; /* for each alias, an array of its targets as they will be */
};

static void aliases_exit(struct aliases *aliases)
{
	json_decref(aliases->targets);
}

/* A target that was added for forwarding is local if its domain has become local since. */
static bool target_is(const char *target, const char *address)
{
	char canonical[ADDRESS_MAX];

	if (*target != *MAIL_ALIAS_FORWARD)
		return !strcmp(target, address);
	return !address_parse(target + 1, false, canonical) && !strcmp(canonical, address);
}

/* Appends the targets to list, with the new address once in place of both. Sets *changed if they had the old one. */
static int targets_rewrite(const struct rename_job *job, const char *targets, json_t *list, bool *changed)
{
	KEEL_AUTO_FREE char *copy = strdup(targets);
	bool named = false;

	if (!copy)
		return -ENOMEM;
	for (char *rest = copy; rest;) {
		const char *target = strsep(&rest, ",");

		if (target_is(target, job->from)) {
			*changed = true;
			target = job->to;
		}
		/* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the analyzer ignores KEEL_AUTO_FREE */
		if (!strcmp(target, job->to)) {
			if (named)
				continue;
			named = true;
		}
		if (json_array_append_new(list, json_string_nocheck(target)))
			return -ENOMEM;
	}
	return 0;
}

static int alias_collect(const char *alias, const char *targets, void *arg)
{
	const struct aliases *aliases = arg;
	const struct rename_job *job = aliases->job;
	bool wanted = !strcmp(alias, job->from) || !strcmp(alias, job->to);
	json_t *list = json_array();
	int ret = targets_rewrite(job, targets, list, &wanted);

	if (!ret && wanted && json_object_set_nocheck(aliases->targets, alias, list))
		ret = -ENOMEM;
	json_decref(list);
	return ret;
}

static int aliases_init(struct aliases *aliases, const struct rename_job *job)
{
	struct mail_list list = { .kind = MAIL_LIST_ALIASES, .each_alias = alias_collect, .arg = aliases };

	*aliases = (struct aliases){ job, json_object() };
	return aliases->targets ? admin_list(job->admin->mail, &list) : -ENOMEM;
}

/* Whether the alias comes before the account of its name. targets may be NULL. */
static bool targets_override(const json_t *targets)
{
	const char *first = json_string_value(json_array_get(targets, 0));

	return first && !strcmp(first, MAIL_ALIAS_OVERRIDE);
}

int rename_aliases_check(const struct rename_job *job)
{
	KEEL_CLEANUP(aliases_exit) struct aliases aliases;
	const int ret = aliases_init(&aliases, job);
	json_t *value;
	size_t i;

	if (ret)
		return ret;
	json_array_foreach(json_object_get(aliases.targets, job->to), i, value) {
		const char *target = json_string_value(value);
		const bool is_marker = *target == *MAIL_ALIAS_OVERRIDE || *target == DIRECTORY_MARK_PREFIX;

		if (!is_marker && strcmp(target, job->to) != 0)
			return admin_say(
				job->error, -EEXIST,
				"alias %s exists with other targets: remove it first (porcupinectl alias remove %s)",
				job->to, job->to);
	}
	return 0;
}

/* Puts the alias, or removes it if targets is NULL. */
static int alias_store(const struct rename_job *job, const char *alias, const json_t *targets, bool skips_lease)
{
	KEEL_AUTO_FREE const char **list = (const char **)calloc(json_array_size(targets) + 1, sizeof(*list));
	struct mail_edit edit = admin_edit(targets ? MAIL_EDIT_ALIAS : MAIL_EDIT_ALIAS_REMOVE, alias);
	struct mail_submit submit = {
		.command = MAIL_DIRECTORY, .edits = &edit, .n_edits = 1, .skips_lease = skips_lease
	};

	if (!list)
		return -ENOMEM;
	for (size_t i = 0; i < json_array_size(targets); i++)
		list[i] = json_string_value(json_array_get(targets, i));
	/* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the analyzer ignores KEEL_AUTO_FREE */
	edit.targets = targets ? list : NULL;
	return admin_submit(job->admin->mail, &submit);
}

/* The account's own forwarding goes with it. An alias that only led to the account has served its purpose. */
static int new_alias_settle(const struct rename_job *job, const struct aliases *aliases)
{
	const json_t *old = json_object_get(aliases->targets, job->from);
	const json_t *new = json_object_get(aliases->targets, job->to);

	if (targets_override(old))
		return alias_store(job, job->to, old, false);
	if (new && !targets_override(new))
		return alias_store(job, job->to, NULL, true);
	return 0;
}

/* The old address of a directory's user stays the directory's, which may give it to another. */
static int old_alias_store(const struct rename_job *job)
{
	json_auto_t *targets = json_pack("[o]", json_string_nocheck(job->to));
	struct store_account account;
	const int ret = admin_account_find(job->admin->mail, job->ref, &account);
	const char *id = ret ? NULL : directory_account_id(&account);
	char mark[DIRECTORY_MARK_SIZE];

	if (ret && ret != -ENOENT)
		return ret;
	if (!targets)
		return -ENOMEM;
	if (id) {
		directory_mark_format(DIRECTORY_ALIAS_FORMER, id, mark);
		if (json_array_append_new(targets, json_string_nocheck(mark)))
			return -ENOMEM;
	}
	return alias_store(job, job->from, targets, true);
}

/* A lease confirms only accounts without an alias, so only the edit that gives an account one waits for leases. */
int rename_aliases_move(struct rename_job *job)
{
	KEEL_CLEANUP(aliases_exit) struct aliases aliases;
	int ret = aliases_init(&aliases, job);
	const char *alias;
	json_t *targets;

	if (!ret)
		ret = rename_intent_claim(job);
	if (!ret)
		ret = new_alias_settle(job, &aliases);
	if (!ret)
		ret = old_alias_store(job);
	json_object_foreach(aliases.targets, alias, targets) {
		if (ret)
			break;
		if (strcmp(alias, job->from) != 0 && strcmp(alias, job->to) != 0)
			ret = alias_store(job, alias, targets, true);
	}
	return ret;
}

/* ---- mailing lists ---- */

/* Fills the row that replaces one of the old address, with its extension. Returns false if the row stays. */
static bool row_rewrite(const struct rename_job *job, const struct list *list, const struct list_row *old,
			struct list_row *out)
{
	const char *address = old->person.address, *extension = address + strcspn(address, "+@");
	const char *domain = strrchr(job->to, '@');
	char canonical[ADDRESS_MAX], text[2 * STORE_ADDRESS_MAX];

	/* Most rows of a large list need no parsing. */
	if (strcmp(strrchr(address, '@'), strrchr(job->from, '@')) != 0)
		return false;
	if (address_parse(address, false, canonical) || strcmp(canonical, job->from) != 0)
		return false;
	snprintf(text, sizeof(text), "%.*s%.*s%s", (int)(domain - job->to), job->to, (int)strcspn(extension, "@"),
		 extension, domain);
	/* A list takes no address that needs quoting. The alias still delivers. */
	if (list_row_init(out, list, text))
		return false;
	out->person.since = old->person.since;
	out->person.bounce_day = old->person.bounce_day;
	out->person.bounces = old->person.bounces;
	return true;
}

static int role_move(const struct rename_job *job, const struct list_state *state, enum list_role role)
{
	KEEL_CLEANUP(list_change_free) struct list_change change = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer stored = { 0 };
	int ret = list_rows_read(state, role, &stored);
	size_t n;
	const struct list_row *rows = list_rows_get(&stored, &n);

	for (size_t i = 0; !ret && i < n; i++) {
		struct list_row row;

		if (!row_rewrite(job, &state->list, &rows[i], &row))
			continue;
		ret = list_row_read(state, role, &row);
		list_change_remove_row(&change, role, &rows[i]);
		if (!row.lsn)
			list_change_put_row(&change, role, &row, 0);
	}
	return ret ? ret : list_change_commit(&change, state->mail, &state->account);
}

static int list_move(const struct rename_job *job, const char *address)
{
	struct list_state state;
	int ret = list_state_load(&state, job->admin->mail, address);

	for (enum list_role role = LIST_MEMBER; !ret && role < LIST_PENDING; role++) {
		unsigned tries = 0;

		do {
			ret = role_move(job, &state, role);
		} while (list_is_conflict(ret) && ++tries < LIST_TRIES);
	}
	/* The list has been removed since the listing. */
	if (ret == -ENOENT)
		return 0;
	return list_is_conflict(ret) ? -EAGAIN : ret;
}

static int list_collect(const struct store_account *account, const struct store_usage *usage, void *addresses)
{
	if (!(account->flags & STORE_ACCOUNT_LIST))
		return 0;
	return keel_buffer_append(addresses, account->address, strlen(account->address) + 1);
}

int rename_lists_move(struct rename_job *job)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer addresses = { 0 };
	struct mail_list list = { .kind = MAIL_LIST_ACCOUNTS, .each_account = list_collect, .arg = &addresses };
	int ret = admin_list(job->admin->mail, &list);
	uint64_t claimed = 0;

	for (size_t at = 0; !ret && at < addresses.len; at += strlen((const char *)addresses.data + at) + 1) {
		if (mail_now() >= claimed + RENAME_CLAIM_MS) {
			claimed = mail_now();
			ret = rename_intent_claim(job);
		}
		if (!ret)
			ret = list_move(job, (const char *)addresses.data + at);
	}
	return ret;
}

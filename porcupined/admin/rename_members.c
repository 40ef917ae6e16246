// SPDX-License-Identifier: GPL-2.0-or-later
/* The aliases, mailing lists and grants that name a renamed account. Each step can be repeated. */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/admin/alias_plan.h"
#include "porcupined/admin/rename_state.h"
#include "porcupined/auth/address.h"
#include "porcupined/mail/list/state.h"
#include "porcupined/mail/share/share.h"
#include "porcupined/store/directory_id.h"
#include "porcupined/store/store.h"
#include "tools/lib/keel/arena.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define ALIASES_TRIES 20

/* ---- aliases ---- */

/* The aliases of the two addresses, and those that name the old one. */
struct aliases {
	const struct rename_job *job;
	json_t *targets; /* for each alias, an array of its targets as they will be */
	json_t *stored;  /* for each alias, its targets as they were listed */
};

static void aliases_exit(struct aliases *aliases)
{
	json_decref(aliases->targets);
	json_decref(aliases->stored);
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
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer copy = { 0 };
	bool named = false;

	if (keel_buffer_append(&copy, targets, strlen(targets) + 1))
		return -ENOMEM;
	for (char *rest = (char *)copy.data; *rest;) {
		const char *target = rest;

		rest += alias_target_len(rest);
		if (*rest)
			*rest++ = '\0';
		if (target_is(target, job->from)) {
			*changed = true;
			target = job->to;
		}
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
	if (!ret && wanted && json_object_set_new_nocheck(aliases->stored, alias, json_string_nocheck(targets)))
		ret = -ENOMEM;
	json_decref(list);
	return ret;
}

static int aliases_init(struct aliases *aliases, const struct rename_job *job)
{
	struct mail_list list = { .kind = MAIL_LIST_ALIASES, .each_alias = alias_collect, .arg = aliases };

	*aliases = (struct aliases){ job, json_object(), json_object() };
	if (!aliases->targets || !aliases->stored)
		return -ENOMEM;
	return admin_list(job->admin->mail, &list);
}

/* Whether the alias comes before the account of its name. targets may be NULL. */
static bool targets_override(const json_t *targets)
{
	const char *first = json_string_value(json_array_get(targets, 0));

	return first && !strcmp(first, MAIL_ALIAS_OVERRIDE);
}

/* Whether the alias leads to anything but the account. targets may be NULL. */
static bool targets_have_others(const struct rename_job *job, const json_t *targets)
{
	for (size_t i = 0; i < json_array_size(targets); i++) {
		const char *target = json_string_value(json_array_get(targets, i));

		if (!alias_target_is_marker(target) && strcmp(target, job->to) != 0)
			return true;
	}
	return false;
}

/* Puts the alias, or removes it if targets is NULL. -ESTALE: it has changed since it was listed. */
static int alias_store(const struct aliases *aliases, const char *alias, const json_t *targets, bool skips_lease)
{
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena = { 0 };
	const char **list = (const char **)keel_arena_zeroed(&arena, json_array_size(targets) + 1, sizeof(*list));
	const char *stored = json_string_value(json_object_get(aliases->stored, alias));
	struct mail_edit edit = admin_edit(targets ? MAIL_EDIT_ALIAS : MAIL_EDIT_ALIAS_REMOVE, alias);
	struct mail_submit submit = {
		.command = MAIL_DIRECTORY, .edits = &edit, .n_edits = 1, .skips_lease = skips_lease
	};

	if (!list)
		return -ENOMEM;
	for (size_t i = 0; i < json_array_size(targets); i++)
		list[i] = json_string_value(json_array_get(targets, i));
	edit.targets = targets ? list : NULL;
	edit.account.lsn = store_alias_digest(stored ? stored : "");
	return admin_submit(aliases->job->admin->mail, &submit);
}

int rename_aliases_prepare(const struct rename_job *job)
{
	KEEL_CLEANUP(aliases_exit) struct aliases aliases;
	int ret = aliases_init(&aliases, job);
	const json_t *old = json_object_get(aliases.targets, job->from);

	if (ret)
		return ret;
	if (targets_have_others(job, json_object_get(aliases.targets, job->to)))
		return admin_say(job->error, -EEXIST,
				 "alias %s exists with other targets: remove it first (porcupinectl alias remove %s)",
				 job->to, job->to);
	if (targets_override(old) || !targets_have_others(job, old))
		return 0;
	/* The account was added over an alias that led nowhere. That and its shares must not come back to life. */
	ret = shares_forget_group(job->admin->mail, job->from);
	if (!ret)
		ret = alias_store(&aliases, job->from, NULL, true);
	return ret == -ESTALE ? -EAGAIN : ret;
}

/* An address that has an account is no longer a group, so the account keeps that group's shares as its own. */
static int new_alias_dissolve(const struct rename_job *job)
{
	struct store_account account = { 0 };
	struct share_party user;

	account_ref_parse(job->ref, &account);
	memcpy(account.address, job->to, sizeof(account.address));
	user = share_party_of(&account);
	return shares_pass_group(job->admin->mail, job->to, &user);
}

/* The account's own forwarding goes with it. An alias that only led to the account has served its purpose. */
static int new_alias_settle(const struct aliases *aliases)
{
	const struct rename_job *job = aliases->job;
	const json_t *old = json_object_get(aliases->targets, job->from);
	const json_t *new = json_object_get(aliases->targets, job->to);
	const bool has_others = targets_have_others(job, new);
	int ret = 0;

	/* An earlier run, or a command after the change of the address, has stored the account's forwarding. */
	if (targets_override(new) && has_others)
		return alias_store(aliases, job->to, new, true);
	if (has_others)
		keel_log(KEEL_LOG_WARNING, "a renamed account hides an alias that was added during the rename",
			 "address", job->to, "targets", json_string_value(json_object_get(aliases->stored, job->to)),
			 NULL);
	else if (new)
		ret = new_alias_dissolve(job);
	if (ret)
		return ret;
	if (targets_override(old))
		return alias_store(aliases, job->to, old, false);
	if (new && !has_others && !targets_override(new))
		return alias_store(aliases, job->to, NULL, true);
	return 0;
}

/* The old address of a directory's user stays the directory's, which may give it to another. */
static int old_alias_store(const struct aliases *aliases)
{
	const struct rename_job *job = aliases->job;
	const json_t *old = json_object_get(aliases->targets, job->from);
	json_auto_t *targets = json_pack("[o]", json_string_nocheck(job->to));
	struct store_account account;
	const int ret = admin_account_find(job->admin->mail, job->ref, &account);
	const char *id = ret ? NULL : directory_account_id(&account);
	char mark[DIRECTORY_MARK_SIZE];

	/* An earlier run, or a command after the change of the address, has stored this alias. */
	if (old && !targets_override(old))
		return alias_store(aliases, job->from, old, true);
	if (ret && ret != -ENOENT)
		return ret;
	if (!targets)
		return -ENOMEM;
	if (id) {
		directory_mark_format(DIRECTORY_ALIAS_FORMER, id, mark);
		if (json_array_append_new(targets, json_string_nocheck(mark)))
			return -ENOMEM;
	}
	return alias_store(aliases, job->from, targets, true);
}

/* A lease confirms only accounts without an alias, so only the edit that gives an account one waits for leases. */
static int aliases_move_try(struct rename_job *job)
{
	KEEL_CLEANUP(aliases_exit) struct aliases aliases;
	int ret = aliases_init(&aliases, job);
	const char *alias;
	json_t *targets;

	if (!ret)
		ret = rename_intent_claim(job);
	if (!ret)
		ret = new_alias_settle(&aliases);
	if (!ret)
		ret = old_alias_store(&aliases);
	json_object_foreach(aliases.targets, alias, targets) {
		if (ret)
			break;
		if (strcmp(alias, job->from) != 0 && strcmp(alias, job->to) != 0)
			ret = alias_store(&aliases, alias, targets, true);
	}
	return ret;
}

int rename_aliases_move(struct rename_job *job)
{
	int ret = -ESTALE;

	/* A command or another rename, on another node, has changed one of the aliases. */
	for (unsigned i = 0; ret == -ESTALE && i < ALIASES_TRIES; i++)
		ret = aliases_move_try(job);
	return ret == -ESTALE ? -EAGAIN : ret;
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

/* ---- the accounts that may name the old address ---- */

static int account_collect(const struct store_account *account, const struct store_usage *usage, void *accounts)
{
	return keel_buffer_append(accounts, account, sizeof(*account));
}

static int accounts_collect(struct mail *mail, struct keel_buffer *found)
{
	static const struct store_query queries[] = { { STORE_SET_LISTS }, { STORE_SET_GRANTEES } };
	int ret = 0;

	for (size_t i = 0; !ret && i < KEEL_COUNT(queries); i++) {
		struct mail_list list = {
			.kind = MAIL_LIST_ACCOUNTS, .query = &queries[i], .each_account = account_collect, .arg = found
		};

		ret = admin_list(mail, &list);
	}
	return ret;
}

int rename_accounts_visit(struct rename_job *job)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer found = { 0 };
	int ret = accounts_collect(job->admin->mail, &found);
	const struct store_account *accounts = (const void *)found.data;
	uint64_t claimed = 0;

	for (size_t i = 0; !ret && i < found.len / sizeof(*accounts); i++) {
		if (mail_now() >= claimed + RENAME_CLAIM_MS) {
			claimed = mail_now();
			ret = rename_intent_claim(job);
		}
		if (ret)
			break;
		if (accounts[i].flags & STORE_ACCOUNT_LIST)
			ret = list_move(job, accounts[i].address);
		else
			ret = rename_grants_move(job, &accounts[i]);
	}
	return ret;
}

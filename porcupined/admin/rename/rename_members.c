// SPDX-License-Identifier: GPL-2.0-or-later
/* The aliases of a renamed account's two addresses, and the references to the old one. Each step can be repeated. */
#include <errno.h>

#include "porcupined/admin/alias/alias_targets.h"
#include "porcupined/admin/person/reference.h"
#include "porcupined/admin/rename/rename_state.h"
#include "porcupined/mail/share/share.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define ALIASES_TRIES 20

/* ---- aliases ---- */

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

static int alias_load(struct aliases *aliases, const char *alias)
{
	const struct rename_job *job = aliases->job;
	KEEL_CLEANUP(references_exit) struct references references = { job->admin };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer stored = { 0 };
	json_auto_t *targets = NULL;
	int ret = alias_read(job->admin->mail, alias, &stored);

	if (ret)
		return ret == -ENOENT ? 0 : ret;
	targets = alias_targets_split(keel_buffer_text(&stored));
	ret = references_add(&references, job->from, REFERENCE_MOVED, job->to);
	if (!ret)
		ret = references_rewrite(&references, alias, targets);
	if (ret)
		return ret;
	if (json_object_set_nocheck(aliases->targets, alias, targets))
		return -ENOMEM;
	return json_object_set_new_nocheck(aliases->stored, alias, json_string_nocheck(keel_buffer_text(&stored)))
		       ? -ENOMEM
		       : 0;
}

static int aliases_init(struct aliases *aliases, const struct rename_job *job)
{
	int ret;

	*aliases = (struct aliases){ job, json_object(), json_object() };
	if (!aliases->targets || !aliases->stored)
		return -ENOMEM;
	ret = alias_load(aliases, job->from);
	return ret ? ret : alias_load(aliases, job->to);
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
	const char *stored = json_string_value(json_object_get(aliases->stored, alias));

	return alias_targets_store(aliases->job->admin->mail, alias, stored ? stored : "", targets, skips_lease);
}

int rename_aliases_prepare(struct rename_job *job)
{
	KEEL_CLEANUP(aliases_exit) struct aliases aliases;
	int ret = aliases_init(&aliases, job);
	const json_t *old = json_object_get(aliases.targets, job->from);

	if (ret)
		return ret;
	job->is_exclusive = !json_object_get(aliases.targets, job->to);
	if (directory_kind_is_group(alias_kind(alias_targets_mark(json_object_get(aliases.targets, job->to)))))
		return admin_say(job->error, -EEXIST, "group %s exists", job->to);
	if (targets_have_others(job, json_object_get(aliases.targets, job->to)))
		return admin_say(job->error, -EEXIST, "alias %s exists with other targets: remove it first%s", job->to,
				 remedy_hint("alias remove", job->to).text);
	if (alias_targets_override(old) || !targets_have_others(job, old))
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
	if (alias_targets_override(new) && has_others)
		return alias_store(aliases, job->to, new, true);
	if (has_others)
		keel_log(KEEL_LOG_WARNING, "a renamed account hides an alias that was added during the rename",
			 "address", job->to, "targets", json_string_value(json_object_get(aliases->stored, job->to)),
			 NULL);
	else if (new)
		ret = new_alias_dissolve(job);
	if (ret)
		return ret;
	if (alias_targets_override(old))
		return alias_store(aliases, job->to, old, false);
	if (new && !has_others && !alias_targets_override(new))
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
	if (old && !alias_targets_override(old))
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

	if (!ret)
		ret = rename_intent_claim(job);
	if (!ret)
		ret = new_alias_settle(&aliases);
	return ret ? ret : old_alias_store(&aliases);
}

int rename_aliases_move(struct rename_job *job)
{
	int ret = -ESTALE;

	/* A command or another rename, on another node, has changed one of the aliases. */
	for (unsigned i = 0; ret == -ESTALE && i < ALIASES_TRIES; i++)
		ret = aliases_move_try(job);
	return ret == -ESTALE ? -EAGAIN : ret;
}

/* ---- all other references ---- */

static int job_claim(void *arg)
{
	struct rename_job *job = arg;

	if (mail_now() < job->claimed + RENAME_CLAIM_MS)
		return 0;
	job->claimed = mail_now();
	return rename_intent_claim(job);
}

int rename_references_move(struct rename_job *job)
{
	KEEL_CLEANUP(references_exit) struct references references = { job->admin, .step = job_claim, .arg = job };
	const int ret = references_add(&references, job->from, REFERENCE_MOVED, job->to);

	job->claimed = mail_now();
	return ret ? ret : references_apply(&references);
}

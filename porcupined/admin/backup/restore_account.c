// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * An account's record and properties. An account that is restored whole refuses logins until its mail is there, because
 * a synchronizing client would delete its copies of the rest. A property tells a later run how far this one has come.
 */
#include <errno.h>
#include <time.h>

#include "porcupined/admin/person/person.h"
#include "porcupined/admin/backup/restore.h"
#include "porcupined/admin/role/role.h"
#include "porcupined/admin/web_record.h"
#include "porcupined/admin/undelete/undelete.h"
#include "porcupined/mail/queue/queue.h"
#include "porcupined/mail/value/directory_id.h"
#include "tools/lib/keel/cleanup.h"

#define STATE_KEY RESTORE_KEY_PREFIX "state"
#define STATE_PENDING "pending"
#define STATE_KEPT_DUE "kept-due" /* done, but for the deleted mail */
#define STATE_DONE "done"
#define BATCH_PROPERTIES 50000
#define BATCH_BYTES (16u << 20)

enum target_kind {
	TARGET_ABSENT,
	TARGET_BLANK,    /* the postmaster that came with its domain */
	TARGET_PENDING,  /* an earlier restore was interrupted */
	TARGET_ORIGINAL, /* the backup's own account, or one that was restored before */
	TARGET_OTHER,    /* created anew since */
};

struct target {
	struct restore *restore;
	const struct store_saved_account *saved;
	struct store_account account;
	enum target_kind kind;
	bool kept_due;
	uint64_t removed; /* Unix seconds; 0 unless the site has removed the account */
};

/* A removed account has a hidden name. */
static const char *account_address(const struct store_account *account)
{
	return kept_account_parse(account, &(struct kept_term){ 0 }) ?: account->address;
}

/* Reads the present record of the account that has the saved one's name. */
static int target_load(struct target *target)
{
	const struct store_account *saved = &target->saved->account;
	struct mail *mail = target->restore->admin->mail;

	if (kept_account_is_name(saved->address))
		return undelete_account_find_name(mail, saved, &target->account);
	return admin_account_find(mail, saved->address, &target->account);
}

int restore_account_is_pending(const struct admin *admin, const struct store_account *account)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer state = { 0 };
	const int ret = restore_property_read(&(struct restore){ .admin = admin }, account, STATE_KEY, &state);

	if (ret)
		return ret;
	return state.len == strlen(STATE_PENDING) && !memcmp(state.data, STATE_PENDING, state.len);
}

/* Sets *renamed if the backup's own account still exists, under another address. */
static int target_find_renamed(struct target *target, bool *renamed)
{
	const struct store_account *saved = &target->saved->account;
	char ref[ACCOUNT_REF_SIZE];
	struct store_account account;
	int ret;

	account_ref_format(saved, ref);
	ret = admin_account_find(target->restore->admin->mail, ref, &account);
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	*renamed = true;
	target->account = account;
	target->kind = TARGET_ORIGINAL;
	if (!kept_account_is_name(saved->address))
		restore_note(target->restore, "%s has been renamed to %s", saved->address, account.address);
	return 0;
}

static int target_find(struct target *target)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer state = { 0 };
	const struct store_account *saved = &target->saved->account;
	int ret = target_load(target);

	if (ret == -ENOENT || (!ret && !account_is_same(saved, &target->account))) {
		bool renamed = false;
		const int error = target_find_renamed(target, &renamed);

		if (error || renamed)
			return error;
	}
	if (ret == -ENOENT) {
		target->kind = TARGET_ABSENT;
		return 0;
	}
	if (!ret)
		ret = restore_property_read(target->restore, &target->account, STATE_KEY, &state);
	target->kept_due = !strcmp(keel_buffer_text(&state), STATE_KEPT_DUE);
	if (!strcmp(keel_buffer_text(&state), STATE_PENDING))
		target->kind = TARGET_PENDING;
	else if (state.len || !memcmp(&saved->id, &target->account.id, sizeof(saved->id)))
		target->kind = TARGET_ORIGINAL;
	else if (admin_is_postmaster(saved->address) && !*target->account.hash && !target->account.flags)
		target->kind = TARGET_BLANK;
	else
		target->kind = TARGET_OTHER;
	return ret;
}

static int target_is_stranger(const struct target *target)
{
	if (target->kind < TARGET_ORIGINAL)
		return 0;
	return restore_account_is_stranger(target->restore, &target->saved->account, &target->account,
					   target->kind == TARGET_ORIGINAL);
}

int restore_account_follow(struct restore *restore, const struct store_saved_account *saved,
			   char out[STORE_ADDRESS_MAX])
{
	struct restore quiet = { .admin = restore->admin };
	struct target target = { .restore = &quiet, .saved = saved };
	int ret = target_find(&target);

	keel_buffer_free(&quiet.notes);
	if (ret || target.kind == TARGET_ABSENT)
		return ret ? ret : -ENOENT;
	ret = target_is_stranger(&target);
	memcpy(out, target.account.address, STORE_ADDRESS_MAX);
	return ret > 0 ? -ENOENT : ret;
}

/* Sets *conflict to the reason why the address cannot get the account, or NULL. */
static int target_check(const struct target *target, const char **conflict)
{
	const struct store_account *saved = &target->saved->account;
	struct mail_resolve found;
	int ret;

	*conflict = NULL;
	if (target->kind != TARGET_ABSENT) {
		if ((saved->flags ^ target->account.flags) & STORE_ACCOUNT_LIST)
			*conflict = saved->flags & STORE_ACCOUNT_LIST
					    ? "it is now a user, not a list; remove that first"
					    : "it is now a list, not a user; remove that first";
		ret = *conflict ? 0 : target_is_stranger(target);
		if (ret > 0)
			*conflict =
				"the address is another person's now; add an account for the mail, and name it with "
				"porcupinectl restore --account ADDRESS --as OTHER";
		return ret < 0 ? ret : 0;
	}
	ret = admin_resolve(target->restore->admin->mail, saved->address, &found);
	if (target->restore->selection.mailbox)
		*conflict = "the account does not exist; omit --mailbox to restore all of it";
	else if (found.alias)
		*conflict = "it is now an alias; remove that first (porcupinectl alias remove)";
	return ret;
}

/* Appends the edits of one command, from the property *next on. One of them may borrow renewed. */
static int properties_gather(const struct target *target, size_t *next, struct keel_buffer *edits,
			     struct keel_buffer *renewed)
{
	const struct store_saved_account *saved = target->saved;
	const uint64_t now = (uint64_t)time(NULL);
	size_t bytes = 0;

	for (size_t n = 0; *next < saved->n_properties && n < BATCH_PROPERTIES && bytes < BATCH_BYTES; n++) {
		struct store_property_edit edit = { saved->properties[(*next)++] };
		const bool expired = edit.property.expires && edit.property.expires <= now;
		int ret;

		if (expired || !strncmp(edit.property.key, RESTORE_KEY_PREFIX, strlen(RESTORE_KEY_PREFIX)))
			continue;
		if (restore_key_is_share(edit.property.key))
			continue;
		if (!target->restore->address && restore_key_is_kept(edit.property.key))
			continue;
		/* These may have ended since the backup. */
		if (!strcmp(edit.property.key, WEB_SESSIONS_KEY) || !strcmp(edit.property.key, WEB_RESET_KEY))
			continue;
		ret = restore_secret_renew(target->restore, account_address(&saved->account), &edit.property, renewed);
		if (ret)
			return ret;
		bytes += edit.property.len + strlen(edit.property.key);
		keel_buffer_append(edits, &edit, sizeof(edit));
	}
	return edits->failed;
}

/* Stores the account's record together with its state, and with the other edits. */
static int target_put(struct target *target, const char *state, struct keel_buffer *edits)
{
	const struct store_property_edit mark = { { STATE_KEY, state, strlen(state) } };
	struct mail_edit edit = { MAIL_EDIT_ACCOUNT, target->account };
	struct mail_submit submit = { .command = MAIL_DIRECTORY, .edits = &edit, .n_edits = 1 };
	int ret = keel_buffer_append(edits, &mark, sizeof(mark));

	/* target_check() has found no alias. */
	edit.is_exclusive = store_id_is_zero(&edit.account.id);
	/* With many accounts the waits would add up, and a lease only refuses logins for a moment longer. */
	submit.skips_lease = !target->restore->address;
	submit.properties = (const void *)edits->data;
	submit.n_properties = edits->len / sizeof(mark);
	if (!ret)
		ret = restore_submit(target->restore, &submit);
	target->account = edit.account;
	return ret;
}

static int target_index_role(const struct target *target)
{
	for (size_t i = 0; i < target->saved->n_properties; i++) {
		if (strcmp(target->saved->properties[i].key, ROLE_KEY) != 0)
			continue;
		restore_note(target->restore, "%s has the backup's role (see porcupinectl role list)",
			     account_address(&target->account));
		if (target->restore->selection.dry_run)
			return 0;
		return role_index_add(target->restore->admin->mail, &target->account);
	}
	return 0;
}

static int target_begin(struct target *target)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer edits = { 0 }, renewed = { 0 };
	const struct store_account *saved = &target->saved->account;
	size_t next = 0;
	int ret = properties_gather(target, &next, &edits, &renewed);

	if (target->kind != TARGET_PENDING) {
		memcpy(target->account.address, saved->address, sizeof(saved->address));
		memcpy(target->account.hash, saved->hash, sizeof(saved->hash));
		target->account.quota = saved->quota;
	}
	/* An operator may have suspended the account since an interrupted restore. */
	target->account.flags &= STORE_ACCOUNT_SUSPENDED;
	target->account.flags |= saved->flags | STORE_ACCOUNT_DISABLED;
	restore_logins_note(target->restore, account_address(saved), saved->flags);
	if (!ret)
		ret = target_put(target, STATE_PENDING, &edits);
	while (!ret && next < target->saved->n_properties) {
		struct mail_submit update = { .command = MAIL_UPDATE, .account = &target->account };

		keel_buffer_clear(&edits);
		ret = properties_gather(target, &next, &edits, &renewed);
		update.properties = (const void *)edits.data;
		update.n_properties = edits.len / sizeof(*update.properties);
		if (!ret)
			ret = restore_submit(target->restore, &update);
	}
	return ret ? ret : target_index_role(target);
}

/* The record is read again, because an operator may have changed it meanwhile. */
static int target_finish(struct target *target)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer edits = { 0 };
	const struct store_account *saved = &target->saved->account;
	const struct store_id id = target->account.id;
	const bool always_disabled = saved->flags & STORE_ACCOUNT_DISABLED && !(saved->flags & STORE_ACCOUNT_SUSPENDED);
	int ret;

	if (target->restore->selection.dry_run)
		return 0;
	ret = target_load(target);
	if (ret)
		return ret;
	if (memcmp(&id, &target->account.id, sizeof(id)) != 0)
		return -ESTALE;
	target->account.created = saved->created;
	if (!always_disabled && !(target->account.flags & STORE_ACCOUNT_SUSPENDED))
		target->account.flags &= ~(uint32_t)STORE_ACCOUNT_DISABLED;
	return target_put(target, STATE_DONE, &edits);
}

static int target_restore_kept(const struct target *target)
{
	struct store_account shown = target->account; /* commands go by its id, and notes by its address */

	snprintf(shown.address, sizeof(shown.address), "%s", account_address(&target->account));
	return restore_kept(target->restore, target->saved, &shown);
}

/* Completes an account that an earlier release has restored without its deleted mail. */
static int target_resume_kept(struct target *target)
{
	static const struct store_property_edit done = { { STATE_KEY, STATE_DONE, sizeof(STATE_DONE) - 1 } };
	struct mail_submit update = {
		.command = MAIL_UPDATE, .account = &target->account, .properties = &done, .n_properties = 1
	};
	int ret;

	if (!target->kept_due)
		return 0;
	ret = target_restore_kept(target);
	return ret ? ret : restore_submit(target->restore, &update);
}

static int target_subscribe(const struct target *target)
{
	int ret = 0;

	for (size_t i = 0; !ret && i < target->saved->n_subscriptions; i++)
		ret = restore_submit(target->restore, &(struct mail_submit){ .command = MAIL_SUBSCRIBE,
									     .account = &target->account,
									     .name = target->saved->subscriptions[i] });
	return ret;
}

/*
 * A restored account continues the UIDs of the backup, and nothing tells how far it had come once it is removed again. So
 * only one restore may do that. The queue's account, which outlasts the others, remembers it.
 */
struct revival {
	struct store_account keeper;
	char key[STORE_PROPERTY_KEY_MAX];
	bool has_keeper, repeated;
};

static int revival_find(const struct target *target, struct revival *revival)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer value = { 0 };
	char id[33];
	int ret = admin_account_find(target->restore->admin->mail, QUEUE_ADDRESS, &revival->keeper);

	admin_id_text(&target->saved->account.id, id);
	snprintf(revival->key, sizeof(revival->key), RESTORE_REVIVAL_KEY "%s", id);
	if (ret == -ENOENT) /* no node has run on this store yet */
		return 0;
	revival->has_keeper = true;
	if (!ret)
		ret = restore_property_read(target->restore, &revival->keeper, revival->key, &value);
	revival->repeated = value.len > 0;
	return ret;
}

static int revival_record(const struct target *target, const struct revival *revival)
{
	char ref[ACCOUNT_REF_SIZE];
	const struct store_property_edit mark = { { revival->key, ref, ACCOUNT_REF_SIZE - 1 } };
	struct mail_submit update = {
		.command = MAIL_UPDATE, .account = &revival->keeper, .properties = &mark, .n_properties = 1
	};

	if (revival->repeated) {
		restore_note(target->restore,
			     "%s: was restored before, so its mailboxes got a new UIDVALIDITY; "
			     "IMAP clients will download them again",
			     target->account.address);
		return 0;
	}
	account_ref_format(&target->account, ref);
	return revival->has_keeper ? restore_submit(target->restore, &update) : 0;
}

static int target_adapt(struct target *target)
{
	int ret = target_load(target);

	if (!ret)
		ret = restore_references_adapt(target->restore, &target->account);
	if (ret)
		return ret;
	return restore_references_return(target->restore, target->saved, &target->account);
}

static int target_restore_whole(struct target *target)
{
	struct restore *restore = target->restore;
	struct revival revival = { 0 };
	const uint64_t before = restore->messages;
	int ret = revival_find(target, &revival);

	if (!ret && restore->address)
		ret = restore_domains(restore, strrchr(restore->address, '@') + 1);
	if (!ret)
		ret = target_begin(target);
	if (!ret && restore->address)
		ret = restore_aliases(restore, restore->address);
	if (!ret && !restore->selection.dry_run)
		ret = target_adapt(target);
	if (!ret)
		ret = restore_mail(restore, target->saved, &target->account,
				   revival.repeated ? RESTORE_WHOLE_AGAIN : RESTORE_WHOLE);
	if (!ret)
		ret = target_subscribe(target);
	if (!ret && !restore->selection.dry_run)
		ret = restore_shares(restore, target->saved, &target->account);
	if (!ret && !restore->address)
		ret = target_restore_kept(target);
	if (!ret)
		ret = revival_record(target, &revival);
	if (!ret)
		ret = target_finish(target);
	if (ret)
		return ret;
	/* The look needs every shard, so it is not repeated for each account of a site. */
	if (restore->address)
		restore_note_kept(restore, &target->saved->account);
	selection_report_add(&restore->report, SELECTION_RETURNS, target->account.address, restore->messages - before,
			     target->removed);
	restore->accounts++;
	return 0;
}

static int target_restore(struct target *target)
{
	struct restore *restore = target->restore;
	int ret = 0;

	if (target->kind < TARGET_PENDING)
		ret = restore_account_stays_removed(restore, &target->saved->account, &target->removed);
	if (ret > 0)
		selection_report_add(&restore->report, SELECTION_STAYS_REMOVED, target->saved->account.address, 0,
				     target->removed);
	if (ret)
		return ret > 0 ? 0 : ret;
	if (target->kind <= TARGET_PENDING && !restore->selection.mailbox)
		return target_restore_whole(target);
	restore->accounts_present++;
	/* Its owner has deleted the mail that it lacks, so only a restore that names it brings that back. */
	if (target->kind == TARGET_ORIGINAL && !restore->address)
		return target_resume_kept(target);
	ret = restore_mail(restore, target->saved, &target->account, RESTORE_MISSING);
	/* The address may have passed to another person, who must not undelete the former owner's mail. */
	if (!ret && !restore->address && restore_kept_exists(target->saved))
		restore_note(restore, "%s: the deleted mail of its former account is not restored",
			     target->account.address);
	if (ret || restore->selection.mailbox)
		return ret;
	if (target->kind == TARGET_OTHER)
		restore_note(restore,
			     "%s: was created again after the backup, and keeps its current password and settings",
			     target->account.address);
	return restore_scripts(restore, target->saved, &target->account);
}

/* ---- removed accounts ---- */

static int removed_fill(struct target *target)
{
	const struct store_saved_account *saved = target->saved;
	struct store_account shown = target->account; /* commands go by its id, and notes by its address */
	bool has_shares = false;
	int ret;

	snprintf(shown.address, sizeof(shown.address), "%s", account_address(&saved->account));
	for (size_t i = 0; i < saved->n_properties; i++)
		has_shares |= restore_key_is_share(saved->properties[i].key);
	if (has_shares)
		restore_note(target->restore, "%s: the shares of this removed account are not restored", shown.address);
	ret = restore_mail(target->restore, saved, &shown, RESTORE_WHOLE);
	if (!ret)
		ret = target_subscribe(target);
	return ret ? ret : target_restore_kept(target);
}

/* It gets its hidden name at once, so it never has an address, and ends its term as it would have. */
static int removed_restore(struct target *target, struct kept_term term)
{
	struct restore *restore = target->restore;
	struct revival revival = { 0 };
	int ret;

	if (restore_term_is_over(term)) {
		restore->kept_expired++;
		return 0;
	}
	ret = target_find(target);
	if (!ret)
		ret = revival_find(target, &revival);
	if (ret)
		return ret;
	/* One that was restored before has been undeleted or purged since. */
	if (target->kind != TARGET_PENDING && (target->kind != TARGET_ABSENT || revival.repeated)) {
		restore->accounts_present++;
		return target_resume_kept(target);
	}
	ret = target_begin(target);
	if (!ret)
		ret = removed_fill(target);
	if (!ret && !revival.repeated)
		ret = revival_record(target, &revival);
	if (!ret)
		ret = target_finish(target);
	restore->kept_accounts += !ret;
	return ret;
}

/* An account that was created again since the backup may be another person's. */
static int target_restore_mail(struct target *target)
{
	const struct store_account *saved = &target->saved->account;
	struct restore *restore = target->restore;
	int ret;

	if (kept_account_is_name(saved->address))
		return 0;
	ret = target_find(target);
	if (ret || target->kind != TARGET_ORIGINAL || kept_account_is_name(target->account.address))
		return ret;
	/* A restored account has a new ID, but the time of creation of its original. */
	if (!account_is_same(saved, &target->account) && saved->created != target->account.created)
		return 0;
	restore->accounts_present++;
	return restore_mail(restore, target->saved, &target->account, restore->extent);
}

static int target_restore_into(struct target *target)
{
	struct restore *restore = target->restore;
	const int ret = admin_account(restore->admin, restore->into, &target->account, restore->error);

	if (ret == -ENOENT)
		keel_buffer_printf(restore->error, "; add it first%s", remedy_hint("user add", NULL).text);
	if (ret)
		return ret;
	restore->accounts_present++;
	return restore_mail(restore, target->saved, &target->account, RESTORE_MISSING);
}

int restore_account(const struct store_saved_account *saved, void *arg)
{
	struct target target = { .restore = arg, .saved = saved };
	struct restore *restore = arg;
	struct kept_term term;
	const char *conflict;
	int ret;

	if (!strcmp(saved->account.address, QUEUE_ADDRESS))
		return 0;
	if (!restore->address && !selection_has(&restore->selection, account_address(&saved->account)))
		return 0;
	restore->found = true;
	ret = restore_progress(restore);
	if (!ret && restore->mail_only)
		return target_restore_mail(&target);
	if (!ret && restore->into)
		return kept_account_is_name(saved->account.address) ? 0 : target_restore_into(&target);
	if (!ret && !restore->address)
		ret = restore_name_check(restore, account_address(&saved->account));
	if (ret == RESTORE_DOMAIN_TAKEN) {
		restore->accounts_blocked++;
		restore_note(restore, "%s is not restored: its domain has been removed and added again; use --domain",
			     account_address(&saved->account));
	}
	if (ret > 0)
		return 0;
	if (!ret && kept_account_parse(&saved->account, &term))
		return restore->address ? 0 : removed_restore(&target, term);
	if (!ret)
		ret = target_find(&target);
	if (!ret)
		ret = target_check(&target, &conflict);
	if (ret)
		return ret;
	if (!conflict)
		return target_restore(&target);
	if (restore->address)
		return admin_say(restore->error, -EEXIST, "cannot restore %s: %s", saved->account.address, conflict);
	restore->accounts_blocked++;
	restore_note(restore, "%s is not restored: %s", saved->account.address, conflict);
	return 0;
}

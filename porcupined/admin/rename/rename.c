// SPDX-License-Identifier: GPL-2.0-or-later
/* The steps of a rename. One command changes the address; the others can be repeated, by any node. */
#include <errno.h>
#include <unistd.h>

#include "porcupined/admin/backup/restore.h"
#include "porcupined/admin/person/person.h"
#include "porcupined/admin/rename/link.h"
#include "porcupined/admin/rename/rename_state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define COMMIT_TRIES 20
#define OTHER_WAIT_MS 60000 /* for a node that has taken the rename over */
#define OTHER_POLL_US 200000

static int account_read(const struct rename_job *job, const char *address, struct store_account *out)
{
	char ref[ACCOUNT_REF_SIZE];
	const int ret = admin_account_find(job->admin->mail, address, out);

	if (ret && ret != -ENOENT)
		return ret;
	if (!ret) {
		account_ref_format(out, ref);
		if (!strcmp(ref, job->ref))
			return 0;
	}
	return admin_account_find(job->admin->mail, job->ref, out);
}

/* Sets job->error if the rename is impossible; other errors are temporary. */
static int target_check(struct rename_job *job)
{
	const char *domain = strrchr(job->to, '@') + 1;
	struct store_account other;
	struct mail_resolve found;
	int ret = admin_resolve(job->admin->mail, domain, &found);

	if (ret)
		return ret;
	if (!found.local)
		return admin_say(job->error, -ENOENT, "domain %s is not local: add it first%s", domain,
				 remedy_hint("domain add", domain).text);
	ret = admin_account_find(job->admin->mail, job->to, &other);
	if (!ret)
		return admin_say(job->error, -EEXIST, "%s %s exists",
				 other.flags & STORE_ACCOUNT_LIST ? "list" : "user", job->to);
	return ret == -ENOENT ? rename_aliases_prepare(job) : ret;
}

static int address_change(const struct rename_job *job, const struct store_account *account)
{
	char from[STORE_PROPERTY_KEY_MAX], to[STORE_PROPERTY_KEY_MAX];
	const struct store_property_edit former[] = { { { from, "" } }, { { to }, .remove = true } };
	struct mail_edit edit = { MAIL_EDIT_ACCOUNT, *account };
	struct mail_submit submit = { .command = MAIL_DIRECTORY,
				      .edits = &edit,
				      .n_edits = 1,
				      .properties = former,
				      .n_properties = KEEL_COUNT(former) };

	snprintf(from, sizeof(from), RENAME_FORMER_KEY "%s", job->from);
	snprintf(to, sizeof(to), RENAME_FORMER_KEY "%s", job->to);
	memcpy(edit.account.address, job->to, sizeof(job->to));
	return admin_submit(job->admin->mail, &submit);
}

/* The links follow the read of the account, so that the change fails if either has been released; see link.c. */
static int commit_try(struct rename_job *job, const struct store_account *account)
{
	struct mail *mail = job->admin->mail;
	int ret = admin_link_put(mail, account, job->to, job->is_exclusive);

	/* The link may be that of a removed account. */
	if (ret == -EEXIST && admin_link_drop_dangling(mail, job->to) > 0)
		ret = admin_link_put(mail, account, job->to, job->is_exclusive);
	if (!ret)
		ret = admin_link_put(mail, account, job->from, false);
	if (!ret && !job->is_renewed)
		ret = addresses_release(mail, account, 1);
	if (!ret && !job->is_renewed)
		ret = address_take(mail, account, job->to);
	job->is_renewed = !ret;
	if (!ret)
		ret = rename_intent_claim(job);
	if (!ret)
		ret = address_change(job, account);
	if (ret == -EEXIST)
		return admin_say(job->error, ret, "%s is in use by another account or an alias", job->to);
	return ret;
}

/* Returns 0 once the account has the new address. Sets job->error if it never will. */
static int commit(struct rename_job *job, bool is_checked)
{
	for (unsigned i = 0; i < COMMIT_TRIES; i++) {
		struct store_account account;
		int ret = account_read(job, job->from, &account);

		if (ret == -ENOENT)
			return admin_say(job->error, ret, "no such user: %s", job->from);
		if (ret || !strcmp(account.address, job->to))
			return ret;
		/* A backup may have saved the intent and the account at different times. */
		if (strcmp(account.address, job->from) != 0)
			return admin_say(job->error, -ESTALE, "%s is now %s", job->from, account.address);
		if (!is_checked)
			ret = target_check(job);
		is_checked = true;
		if (!ret)
			ret = commit_try(job, &account);
		if (job->error->len || (ret != -ESTALE && ret != -ENOENT))
			return ret;
	}
	return -EAGAIN;
}

static int links_release(struct rename_job *job)
{
	const char *const addresses[] = { job->from, job->to };
	int ret = rename_intent_claim(job);

	for (size_t i = 0; !ret && i < KEEL_COUNT(addresses); i++)
		ret = admin_link_release(job->admin->mail, addresses[i], job->ref);
	return ret ? ret : rename_intent_remove(job);
}

/* Takes a rename from any state to its end. job->error must be empty, and gets the reason if the rename is impossible. */
static int job_run(struct rename_job *job, bool is_checked)
{
	int ret = rename_intent_claim(job);

	if (!ret)
		ret = commit(job, is_checked);
	if (job->error->len) {
		/* After a failure the intent stays, and the next run comes to the same end. */
		links_release(job);
		return ret;
	}
	if (!ret)
		ret = rename_aliases_move(job);
	if (!ret)
		ret = rename_references_move(job);
	return ret ? ret : links_release(job);
}

/* Ends a rename that was interrupted, one way or the other. */
static int job_resume(struct rename_job job)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer refusal = { 0 };
	int ret;

	job.error = &refusal;
	ret = job_run(&job, false);
	if (refusal.len && !job.lsn) {
		keel_log(KEEL_LOG_WARNING, "abandoned an interrupted rename", "from", job.from, "to", job.to, "why",
			 keel_buffer_text(&refusal), NULL);
		return 0;
	}
	if (!ret)
		keel_log(KEEL_LOG_NOTICE, "completed an interrupted rename", "from", job.from, "to", job.to, NULL);
	return refusal.len ? -EAGAIN : ret;
}

/* Waits for the node that has taken the rename over. Returns 0 if the account then has the new address. */
static int job_await(const struct rename_job *job)
{
	const uint64_t end = mail_now() + OTHER_WAIT_MS;
	struct rename_job other = *job;
	struct store_account account;
	int ret;

	while (!(ret = rename_intent_read(&other)) && mail_now() < end)
		usleep(OTHER_POLL_US);
	if (ret != -ENOENT)
		return ret ? ret : -EBUSY;
	ret = account_read(job, job->to, &account);
	if (!ret && !strcmp(account.address, job->to))
		return 0;
	return ret ? ret : admin_say(job->error, -EBUSY, "another command has renamed %s meanwhile", job->from);
}

/* Completes an earlier rename, and sets from and to. Leaves nothing behind if it fails. */
static int job_prepare(struct rename_job *job, const struct store_account *given, const char *address)
{
	struct store_account account;
	int ret = rename_intent_open(job, given);

	if (ret)
		return ret;
	ret = rename_intent_read(job);
	if (!ret)
		ret = job_resume(*job);
	if (ret && ret != -ENOENT)
		return ret;
	job->lsn = 0;
	ret = account_read(job, given->address, &account);
	if (ret == -ENOENT)
		return admin_say(job->error, ret, "no such user: %s", given->address);
	if (ret)
		return ret;
	memcpy(job->from, account.address, sizeof(job->from));
	snprintf(job->to, sizeof(job->to), "%s", address);
	if (!strcmp(job->from, job->to))
		return 0;
	/* The rest of a restore looks for the account under the backup's address. */
	ret = restore_account_is_pending(job->admin, &account);
	if (ret > 0)
		return admin_say(job->error, -EBUSY, "the restore of %s is not complete: repeat it first", job->from);
	return ret ? ret : target_check(job);
}

static const char *failure_describe(const struct admin *admin, int ret)
{
	if (ret == -EBUSY)
		return "another node is renaming the account";
	if (mail_replicated(admin->mail) && (ret == -EAGAIN || ret == -ETIMEDOUT))
		return remedy_shard_down();
	return strerror(-ret);
}

int admin_rename_refuse(const struct admin *admin, int ret, const char *address, struct keel_buffer *error)
{
	return admin_say(error, ret, "cannot rename %s: %s", address, failure_describe(admin, ret));
}

static int rename_perform(struct rename_job *job, const struct store_account *account, const char *address)
{
	const struct admin *admin = job->admin;
	int ret = job_prepare(job, account, address);

	if (ret && !job->error->len)
		return admin_rename_refuse(admin, ret, account->address, job->error);
	if (ret || !strcmp(job->from, job->to))
		return ret;
	ret = job_run(job, true);
	if (ret == -EBUSY)
		ret = job_await(job);
	if (!ret || job->error->len)
		return ret;
	return admin_say(job->error, ret,
			 "the rename of %s to %s was interrupted: %s; it may complete by itself, or repeat the command",
			 job->from, job->to, failure_describe(admin, ret));
}

int admin_rename(const struct admin *admin, const struct store_account *account, const char *address,
		 struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer reason = { 0 };
	struct rename_job job = { admin, &reason };
	int ret;

	if (!strncmp(address, MAIL_ALIAS_ANY, strlen(MAIL_ALIAS_ANY)))
		return admin_say(error, -EINVAL, "%s is the name of a catch-all, not an address", address);
	pthread_mutex_lock(&admin_lock);
	ret = rename_perform(&job, account, address);
	pthread_mutex_unlock(&admin_lock);
	keel_buffer_append(error, reason.data, reason.len);
	return ret;
}

int admin_renames_resume(const struct admin *admin, struct rename_survey *survey)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer jobs = { 0 };
	const uint64_t abandoned = survey->lsn;
	int ret = rename_intents_list(admin, &jobs, &survey->has_renamed);

	survey->lsn = 0;
	survey->resumed = 0;
	for (size_t at = 0; at < jobs.len; at += sizeof(struct rename_job)) {
		const struct rename_job *job = (const struct rename_job *)(const void *)(jobs.data + at);
		int error;

		if (job->lsn > survey->lsn)
			survey->lsn = job->lsn;
		if (job->lsn > abandoned)
			continue;
		pthread_mutex_lock(&admin_lock);
		error = job_resume(*job);
		pthread_mutex_unlock(&admin_lock);
		survey->resumed++;
		/* With -EBUSY the rename was alive after all. */
		if (error && error != -EBUSY)
			ret = error;
	}
	return ret;
}

/* A rename that is completed later would bring the alias back, and take the memberships of the next user of the address. */
int admin_rename_release(const struct admin *admin, const char *alias, struct keel_buffer *error)
{
	struct rename_job job = { admin };
	char name[STORE_ADDRESS_MAX];
	struct store_account link;
	int ret;

	account_link_name(alias, name);
	ret = admin_account_find(admin->mail, name, &link);
	if (!ret)
		ret = rename_intent_open(&job, &link);
	if (ret == -ENOENT)
		return 0;
	if (!ret)
		ret = rename_intent_read(&job);
	if (!ret)
		ret = job_resume(job);
	if (!ret || ret == -ENOENT)
		ret = admin_link_release(admin->mail, alias, job.ref);
	return ret ? admin_say(error, ret, "%s: %s", alias, failure_describe(admin, ret)) : 0;
}

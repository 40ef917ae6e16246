// SPDX-License-Identifier: GPL-2.0-or-later
/* The verb undelete.selection: the verb undelete for each account of a domain or of the site. */
#include <errno.h>

#include "porcupined/admin/backup/selection.h"
#include "porcupined/admin/change_log.h"
#include "porcupined/admin/domain/domain_end.h"
#include "porcupined/admin/undelete/undelete.h"
#include "porcupined/mail/queue/queue.h"
#include "tools/lib/keel/cleanup.h"

struct sweep {
	const struct admin *admin;
	struct selection selection;
	struct selection_report report;
	uint64_t since;
	json_t *accounts;         /* by address: the time of the last removal, or 0 for an account that exists */
	struct keel_buffer notes; /* lines */
	uint64_t messages, failed;
	bool has_changed;
};

static void sweep_exit(struct sweep *sweep)
{
	selection_report_exit(&sweep->report);
	json_decref(sweep->accounts);
	keel_buffer_free(&sweep->notes);
}

/* The existing accounts come first. */
static int account_collect(const struct store_account *account, const struct store_usage *usage, void *arg)
{
	struct sweep *sweep = arg;
	struct kept_term term = { 0 };
	const char *address = kept_account_parse(account, &term) ?: account->address;
	const json_t *known = json_object_get(sweep->accounts, address);

	if (!strcmp(address, QUEUE_ADDRESS) || (term.deleted && term.deleted < sweep->since))
		return 0;
	if (known && !json_integer_value(known)) {
		keel_buffer_printf(&sweep->notes, "the former %s stays removed: its address is in use; see --as\n",
				   address);
		return 0;
	}
	if ((uint64_t)json_integer_value(known) > term.deleted)
		return 0;
	return json_object_set_new(sweep->accounts, address, json_integer((json_int_t)term.deleted)) ? -ENOMEM : 0;
}

static int sweep_list(struct sweep *sweep, enum store_set set)
{
	struct store_query query = { .set = set };
	struct mail_list list = {
		.kind = MAIL_LIST_ACCOUNTS, .query = &query, .each_account = account_collect, .arg = sweep
	};

	if (sweep->selection.scope == SELECTION_DOMAIN)
		query.domain = sweep->selection.name;
	return admin_list(sweep->admin->mail, &list);
}

static void account_report(struct sweep *sweep, const char *address, uint64_t removed, const json_t *result)
{
	const char *role = json_string_value(json_object_get(result, "role"));
	const uint64_t messages = (uint64_t)(json_integer_value(json_object_get(result, "messages")) +
					     json_integer_value(json_object_get(result, "account_messages")));

	sweep->messages += messages;
	selection_report_add(&sweep->report, removed ? SELECTION_RETURNS : SELECTION_GETS_MAIL, address, messages,
			     removed);
	if (role)
		keel_buffer_printf(&sweep->notes, "%s returns with its role %s\n", address, role);
	if (json_is_true(json_object_get(result, "master")))
		keel_buffer_printf(&sweep->notes, "%s returns with its right to log in as any user\n", address);
	if (json_is_true(json_object_get(result, "over_quota")))
		keel_buffer_printf(&sweep->notes, "with this mail, %s is over its quota\n", address);
	if (json_integer_value(json_object_get(result, "erased")))
		keel_buffer_printf(&sweep->notes, "%s: some messages were erased early; a backup may have them\n",
				   address);
}

/* Returns 1, 0 or -errno. */
static int account_stays_removed(const struct sweep *sweep, uint64_t removed)
{
	if (!removed)
		return 0;
	if (sweep->selection.scope == SELECTION_SITE)
		return 1;
	return domain_removal_follows(sweep->admin, sweep->selection.name, removed);
}

/* The failure of one account does not hold up the others. */
static void account_undelete(struct sweep *sweep, const char *address, uint64_t removed)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer cause = { 0 };
	json_auto_t *result = NULL, *request = json_pack("{s:s, s:I, s:b}", "address", address, "since",
							 (json_int_t)sweep->since, "dry_run", sweep->selection.dry_run);

	/* An account that has been removed since the listing must not return. */
	if (undelete_run(sweep->admin, request, removed != 0, &result, &cause)) {
		keel_buffer_printf(&sweep->notes, "%s is not restored: %s\n", address, keel_buffer_text(&cause));
		sweep->failed++;
		return;
	}
	if (!removed && !json_array_size(json_object_get(result, "mailboxes")))
		return;
	sweep->has_changed = !sweep->selection.dry_run;
	change_log_record(sweep->admin, admin_find("undelete"), request, result);
	account_report(sweep, address, removed, result);
}

static int sweep_run(struct sweep *sweep)
{
	const struct admin *admin = sweep->admin;
	const char *address;
	uint64_t done = 0;
	json_t *value;
	int ret = sweep_list(sweep, STORE_SET_USERS);

	if (!ret)
		ret = sweep_list(sweep, STORE_SET_REMOVED);
	if (ret)
		return ret;
	json_object_foreach(sweep->accounts, address, value) {
		const uint64_t removed = (uint64_t)json_integer_value(value);

		if (admin->progress && admin->progress(done++, json_object_size(sweep->accounts), admin->arg))
			return -ECANCELED;
		ret = account_stays_removed(sweep, removed);
		if (ret < 0)
			return ret;
		if (ret)
			selection_report_add(&sweep->report, SELECTION_STAYS_REMOVED, address, 0, removed);
		else
			account_undelete(sweep, address, removed);
	}
	return 0;
}

ADMIN_RUN(admin_undelete_selection)
{
	KEEL_CLEANUP(sweep_exit)
	struct sweep sweep = { .admin = admin, .accounts = json_object(), .notes.limit = ADMIN_FINDINGS_MAX };
	int ret = selection_parse(&sweep.selection, request, SELECTION_DOMAIN, error);

	if (!ret)
		ret = undelete_since_parse(request, &sweep.since, error);
	if (!ret && sweep.selection.scope == SELECTION_ACCOUNT)
		ret = admin_say(error, -EINVAL, "\"address\" needs the verb undelete");
	if (!ret && sweep.selection.scope == SELECTION_DOMAIN)
		ret = admin_domain_check_local(admin, sweep.selection.name, error);
	if (ret)
		return ret;
	ret = sweep_run(&sweep);
	if (ret)
		return admin_change_failed(admin, ret, "cannot undelete", error);
	*result = json_pack("{s:b, s:I, s:I, s:o}", "dry_run", sweep.selection.dry_run, "messages",
			    (json_int_t)sweep.messages, "failed", (json_int_t)sweep.failed, "notes",
			    admin_findings(&sweep.notes));
	selection_report_publish(&sweep.report, *result);
	verb_result_set_changed(*result, sweep.has_changed);
	return 0;
}

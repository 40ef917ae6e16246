// SPDX-License-Identifier: GPL-2.0-or-later
/* The command restore, which replaces the store or, with one of four options, adds to it. */
#include <errno.h>
#include <time.h>

#include "tools/porcupinectl/command.h"

static int usage_fail(struct keel_buffer *error, const char *why)
{
	keel_buffer_puts(error, why);
	return -EINVAL;
}

/* A verb of its own, because an older node would ignore further members and replace its store. */
int restore_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	const char *scope = given->all ? "all" : NULL;
	int ret = fill_backup(given, operands, n, request, error);

	if (ret)
		return ret;
	if (given->account && given->all)
		return usage_fail(error, "--account and --all exclude each other");
	if (!!given->account + given->all + given->damaged + given->missing + given->lost > 1)
		return usage_fail(error, "--account, --all, --damaged, --missing and --lost exclude each other");
	if (given->lost)
		scope = "lost";
	if (given->damaged || given->missing)
		scope = given->damaged ? "damaged" : "missing";
	if (given->mailbox && !given->account)
		return usage_fail(error, "--mailbox needs --account");
	if (given->new_address && !given->account)
		return usage_fail(error, "--as needs --account");
	if (!given->account && !scope)
		return 0;
	json_object_set_new(request, "verb", json_string("restore.accounts"));
	if (scope)
		return json_object_set_new(request, scope, json_true()) ? -ENOMEM : 0;
	ret = operand_set(request, "address", given->account, error);
	if (!ret && given->new_address)
		ret = operand_set(request, "new_address", given->new_address, error);
	if (!ret && given->mailbox)
		ret = operand_set(request, "mailbox", given->mailbox, error);
	return ret;
}

static json_int_t count_of(json_t *answer, const char *name)
{
	return json_integer_value(json_object_get(answer, name));
}

static void secrets_show(json_t *answer, const char *date, FILE *out)
{
	json_t *secrets = json_object_get(answer, "secrets"), *row;
	size_t i;

	if (json_array_size(secrets))
		fprintf(out, "restored secrets are those of %s; repeat any later replacement or removal of:\n", date);
	json_array_foreach(secrets, i, row)
		fprintf(out, "- %s: %s\n", text_of(row, "secret"), text_of(row, "command"));
}

int restore_show(json_t *answer, FILE *out)
{
	static const struct {
		const char *key, *label;
	} counts[] = {
		{ "domains", "domains" },
		{ "accounts", "accounts and lists" },
		{ "accounts_present", "accounts and lists already present" },
		{ "kept_accounts", "removed accounts, kept for undelete" },
		{ "kept_messages", "deleted messages, kept for undelete" },
		{ "kept_expired", "deleted messages and removed accounts that have expired" },
		{ "aliases", "aliases" },
		{ "dkim_domains", "domains with DKIM keys" },
		{ "queued", "queue entries" },
		{ "messages_present", "messages already present" },
		{ "messages_damaged", "messages damaged in the backup" },
		{ "damaged_segments", "damaged or missing segments" },
	};
	const time_t taken = (time_t)count_of(answer, "time");
	char date[32] = "";
	struct tm fields;
	json_t *note;
	size_t i;

	if (gmtime_r(&taken, &fields))
		strftime(date, sizeof(date), "%F %T UTC", &fields);
	if (!json_object_get(answer, "accounts")) {
		const int status = show_restore(answer, out);

		secrets_show(answer, date, out);
		return status;
	}
	fprintf(out, "restored %lld messages from the backup of %s\n", count_of(answer, "messages"), date);
	for (i = 0; i < sizeof(counts) / sizeof(*counts); i++)
		if (count_of(answer, counts[i].key))
			fprintf(out, "%s: %lld\n", counts[i].label, count_of(answer, counts[i].key));
	json_array_foreach(json_object_get(answer, "notes"), i, note)
		fprintf(out, "%s\n", json_string_value(note));
	secrets_show(answer, date, out);
	return count_of(answer, "messages_damaged") || count_of(answer, "damaged_segments") ? EXIT_DAMAGE : 0;
}

/* The hints go to standard error, so that scripts read what they did before. */
int restore_show_user_removed(json_t *answer, FILE *out)
{
	const int status = show_removed(answer, out);

	if (out != stdout || fflush(out))
		return status;
	if (!undelete_advise(answer))
		fprintf(stderr, "to undo this from a backup: porcupinectl restore DIR --account %s\n",
			text_of(answer, "address"));
	fprintf(stderr,
		"any queued mail is still sent, unless held; to delete it: porcupinectl queue remove --account=%s\n",
		text_of(answer, "address"));
	return status;
}

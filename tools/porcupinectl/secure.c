// SPDX-License-Identifier: GPL-2.0-or-later
/* Output of the command user secure. */
#include <string.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/porcupinectl/command.h"

/* The command that helps with each kind of check. */
static const struct {
	const char *kind, *command;
	bool takes_address;
} helps[] = {
	{ .kind = "queue", .command = "queue list --account=", .takes_address = true },
	{ .kind = "script", .command = "sieve list ", .takes_address = true },
	{ .kind = "stored-scripts", .command = "sieve list ", .takes_address = true },
	{ .kind = "alias", .command = "alias remove ", .takes_address = true },
	{ .kind = "second-factor", .command = "user totp remove ", .takes_address = true },
	{ .kind = "shares", .command = "share list ", .takes_address = true },
	{ .kind = "senders", .command = "user senders list ", .takes_address = true },
	{ .kind = "role", .command = "history" },
	{ .kind = "site-scripts", .command = "sieve list ", .takes_address = true },
	{ .kind = "mail", .command = "trace ", .takes_address = true },
};

/* A suggested command may be pasted into a shell. */
static const char *operand_choose(const char *address)
{
	return strpbrk(address, " \t\"'`$&|;<>(){}*?!#~\\") ? "ADDRESS" : address;
}

static void check_show(json_t *check, const char *address, FILE *out)
{
	fprintf(out, "  %s\n", text_of(check, "text"));
	for (size_t i = 0; i < KEEL_COUNT(helps); i++)
		if (!strcmp(helps[i].kind, text_of(check, "kind")))
			fprintf(out, "    porcupinectl %s%s\n", helps[i].command,
				helps[i].takes_address ? address : "");
}

int secure_show(json_t *answer, FILE *out)
{
	const char *address = text_of(answer, "address");
	json_t *reason = json_object_get(answer, "reason"), *row;
	size_t i;

	fputs("done:\n", out);
	json_array_foreach(json_object_get(answer, "done"), i, row)
		fprintf(out, "  %s\n", text_of(row, "text"));
	fputs("to check:\n", out);
	json_array_foreach(json_object_get(answer, "checks"), i, row)
		check_show(row, operand_choose(address), out);
	settings_show_warnings(answer, out);
	if (reason)
		fprintf(out, "%s stays suspended:\n  %s\n    porcupinectl user resume %s\n", address,
			text_of(reason, "text"), operand_choose(address));
	else
		fprintf(out, "%s is active\n", address);
	if (*text_of(answer, "password"))
		fprintf(out, "new password, for the owner:\n%s\n", text_of(answer, "password"));
	return 0;
}

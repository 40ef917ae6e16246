// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/problem/blame.h"

#include <string.h>

/* Beginnings of a status without its class. */
static const char *const sender_statuses[] = { "1.7", "1.8", NULL };
static const char *const recipient_statuses[] = { "1.", "2.", "3.4", "5.3", "6.", NULL };
/* Some servers give a status of policy, or none, for a mistake in the address. */
static const char *const recipient_words[] = { "no such user",
					       "user unknown",
					       "unknown user",
					       "mailbox unavailable",
					       "mailbox not found",
					       "doesn't have a",
					       "over quota",
					       "mailbox full",
					       "mailbox is full",
					       "greylist",
					       "graylist",
					       "grey-list",
					       NULL };
/* Others give a recipient's status for a block. */
static const char *const block_words[] = { "reputation", "spamhaus", "dnsbl", NULL };
static const char *const policy_words[] = { "block",  "blacklist", "black list", "listed", "rbl",       "dnsbl",
					    "banned", "spam",      "reputation", "policy", "relay",     "reverse",
					    "ptr",    "spf",       "dkim",       "dmarc",  "authentic", "sender",
					    "limit",  "quota",     "suspended",  NULL };

static bool status_is_in(const char *status, const char *const *list)
{
	if (strlen(status) < strlen("5."))
		return false;
	for (; *list; list++)
		if (!strncmp(status + strlen("5."), *list, strlen(*list)))
			return true;
	return false;
}

static bool text_has_any(const char *text, const char *const *words)
{
	for (; *words; words++)
		if (strcasestr(text, *words))
			return true;
	return false;
}

/* No server has replied. */
static bool own_outcome_counts(const struct blame_attempt *attempt)
{
	/* The domain does not exist, or the message does not suit its server. */
	if (*attempt->status == '5')
		return false;
	/* The domain's name servers are dead, or this node cannot read the message. Other kinds report the rest. */
	if (!strcmp(attempt->status, "4.4.3") || !strcmp(attempt->status, "4.3.0"))
		return false;
	/* A mistyped domain is often a parked one, which has an address but no mail server. */
	return !attempt->lacks_mx;
}

bool blame_attempt_counts(const struct blame_attempt *attempt)
{
	const bool may_mean_unknown_user = attempt->code == 550 || attempt->code == 551 || attempt->code == 553;

	if (!attempt->code)
		return own_outcome_counts(attempt);
	if (status_is_in(attempt->status, sender_statuses) || text_has_any(attempt->text, block_words))
		return true;
	if (status_is_in(attempt->status, recipient_statuses) || text_has_any(attempt->text, recipient_words))
		return false;
	/* Exchange Online's answer to an unknown recipient. */
	if (!strcmp(attempt->status, "5.4.1"))
		return false;
	/* Exim gives no status, whatever the cause. */
	if (may_mean_unknown_user && !strcmp(attempt->status, "5.0.0"))
		return text_has_any(attempt->text, policy_words);
	return true;
}

bool blame_attempt_is_refusal(const struct blame_attempt *attempt)
{
	/* Any other deferral is the server's own trouble. */
	return attempt->code && (*attempt->status == '5' || !strncmp(attempt->status, "4.7.", strlen("4.7.")));
}

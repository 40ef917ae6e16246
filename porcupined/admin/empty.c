// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/empty.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "porcupined/mail/mail.h"
#include "porcupined/mail/queue/queue.h"
#include "porcupined/mail/value/address.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

static char own_domain[256]; /* which the first start has created from the host name, or "" */

/* The package starts the node before the operator names it, so that domain may have the machine's earlier name. */
static int own_domain_note(const char *domain, void *arg)
{
	char machine[256] = "";

	gethostname(machine, sizeof(machine) - 1);
	if (!strchr(domain, '.') || !strcasecmp(domain, machine))
		snprintf(own_domain, sizeof(own_domain), "%s", domain);
	return 1;
}

static int domain_is_added(const char *domain, void *arg)
{
	return strcmp(domain, own_domain) != 0;
}

/* A postmaster with a password is somebody's account. */
static int account_is_added(const struct store_account *account, const struct store_usage *usage, void *arg)
{
	if (!strcmp(account->address, QUEUE_ADDRESS))
		return 0;
	if (account->flags & STORE_ACCOUNT_APP_PASSWORDS)
		return 1;
	return strncmp(account->address, "postmaster@", strlen("postmaster@")) != 0 || *account->hash;
}

static int alias_is_added(const char *alias, const char *targets, void *arg)
{
	return 1;
}

/* Returns 1 if the directory has anything that an operator added, 0 or -errno. */
static int additions_find(struct mail *mail)
{
	struct mail_list lists[] = { { .kind = MAIL_LIST_DOMAINS, .each_name = domain_is_added },
				     { .kind = MAIL_LIST_ACCOUNTS, .each_account = account_is_added },
				     { .kind = MAIL_LIST_ALIASES, .each_alias = alias_is_added } };

	for (size_t i = 0; i < KEEL_COUNT(lists); i++) {
		mail_list(mail, &lists[i]);
		if (lists[i].call.error)
			return lists[i].call.error;
	}
	return 0;
}

int empty_init(struct node *node, const char *hostname)
{
	int ret;

	node->empty = false;
	if (node->member)
		return 0;
	if (address_domain(hostname, own_domain))
		*own_domain = '\0';
	mail_list(node->mail, &(struct mail_list){ .kind = MAIL_LIST_DOMAINS, .each_name = own_domain_note });
	ret = additions_find(node->mail);
	if (ret)
		return ret < 0 ? ret : 0;
	node->empty = true;
	keel_log(KEEL_LOG_NOTICE, "deferring mail and logins", "why", EMPTY_SUMMARY, NULL);
	return 0;
}

void empty_review(struct node *node)
{
	if (node->empty && additions_find(node->mail) > 0)
		node->empty = false;
}

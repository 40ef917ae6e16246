/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The addresses in whose name an account may write: those whose mail it receives, and those granted to it. */
#ifndef PORCUPINED_NODE_AUTHOR_H
#define PORCUPINED_NODE_AUTHOR_H

#include <string.h>

#include "porcupined/mail/mail.h"
#include "porcupined/node/rules.h"

/* Whether the account may use an address that has been looked up, with its targets, because it receives that mail. */
static inline bool author_is_recipient(const struct rules *rules, const struct store_account *account,
				       const struct mail_resolve *found)
{
	size_t n;
	const struct mail_target *targets = mail_targets_get(found->targets, &n);

	/* An alias may forward all mail of the account. */
	if (found->alias && found->n && !strcmp(found->address, account->address))
		return true;
	for (size_t i = 0; i < n; i++)
		if (targets[i].kind == MAIL_TARGET_ACCOUNT &&
		    !memcmp(&targets[i].account, &account->id, sizeof(account->id)))
			return rules->settings.members_send_as_group || !(targets[i].flags & MAIL_TARGET_MEMBER);
	return false;
}

/* The same for any address, also by a grant or a share. Blocks. Returns 1, 0 or -errno. */
int author_verify(struct mail *mail, const struct rules *rules, const struct store_account *account, const char *local,
		  const char *domain);

#endif

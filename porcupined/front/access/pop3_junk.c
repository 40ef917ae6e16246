// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/access/pop3_junk.h"

#include <string.h>

#include "porcupined/message/use.h"
#include "porcupined/node/rules.h"

bool pop3_junk_is_requested(const struct connection *c, const struct keel_sasl *credentials)
{
	char name[STORE_ADDRESS_MAX];
	const char *detail;

	if (!c->rules->settings.pop3_junk)
		return false;
	rules_login_name(c->rules, *credentials->identity ? credentials->identity : credentials->user, true, name);
	detail = strchr(name, '+');
	return detail && !strncmp(detail, POP3_JUNK_DETAIL "@", strlen(POP3_JUNK_DETAIL "@"));
}

static bool junk_score(const struct store_mailbox *mailbox, uint64_t *score)
{
	const struct message_use_claim claim = { mailbox->name, mailbox->uses, mailbox->uses_lsn,
						 mailbox->uidnext > 1 };

	return message_use_score(&claim, score) & IMAP_USE_JUNK;
}

int pop3_junk_find(const struct store_mailbox *mailbox, void *arg)
{
	struct store_mailbox *found = arg;
	uint64_t score, best;

	if (junk_score(mailbox, &score) && (!junk_score(found, &best) || score > best))
		*found = *mailbox;
	return 0;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/group.h"

#include "porcupined/mail/value/address.h"
#include "porcupined/mail/value/directory_id.h"

bool group_is_marked(struct group_targets targets)
{
	const char *previous = targets.len ? memrchr(targets.at, '\0', targets.len - 1) : NULL;
	const char *last = previous ? previous + 1 : targets.at;

	return targets.len && *last == DIRECTORY_MARK_PREFIX &&
	       directory_kind_is_group((enum directory_alias_kind)last[1]);
}

bool group_limits_senders(struct group_targets targets)
{
	return memchr(targets.at, *MAIL_ALIAS_SENDER, targets.len) != NULL;
}

const char *group_target_find(struct group_targets targets, const char *text)
{
	const size_t size = strlen(text) + 1;

	for (const char *at = targets.at, *end = at + targets.len; (at = memmem(at, (size_t)(end - at), text, size));
	     at++)
		if (at == targets.at || !at[-1])
			return at;
	return NULL;
}

/* party is an address or "@DOMAIN"; address is canonical, or "". */
static bool party_covers(const char *party, const char *address)
{
	const char *domain = strrchr(address, '@');

	return !strcmp(party, address) || (domain && !strcmp(party, domain));
}

static bool party_accepts(struct group_targets targets, const char *party, const struct mail_author *author,
			  const char *sender)
{
	const char *account = author->account ? author->account : "";

	if (!strcmp(party, MAIL_SENDER_SITE))
		return *account || author->is_trusted;
	if (!strcmp(party, MAIL_SENDER_MEMBERS))
		return *account && group_target_find(targets, account);
	/* A party of another site has only the envelope to show. */
	if (*party == *MAIL_ALIAS_FORWARD)
		return party_covers(party + 1, sender);
	/* A script passes on a stranger's envelope, so that of an account proves nothing either. */
	return party_covers(party, author->is_trusted && !*account ? sender : account);
}

bool group_accepts(struct group_targets targets, const struct mail_author *author)
{
	char sender[ADDRESS_MAX];

	if (address_parse(author->sender, false, sender))
		*sender = '\0';
	for (const char *at = targets.at; at < targets.at + targets.len; at += strlen(at) + 1)
		if (*at == *MAIL_ALIAS_SENDER && at[1] && party_accepts(targets, at + 1, author, sender))
			return true;
	return false;
}

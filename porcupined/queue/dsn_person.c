// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/queue/dsn_person.h"

#include <errno.h>
#include <strings.h>

#include "porcupined/mail/person.h"
#include "porcupined/mail/used_name.h"

/* Returns NULL if the entry does not know the author. A redirect of outside mail has only the forwarder. */
static const char *author_ref(const struct queue_entry *entry)
{
	if (entry->alias_ref && entry->account_ref && !strcmp(entry->alias_ref, entry->account_ref))
		return NULL;
	return entry->account_ref;
}

/* Returns 1, 0 or -errno. */
static int targets_have_id(const struct dsn_person *person, const struct store_id *id)
{
	size_t n;
	const struct mail_target *targets = mail_targets_get(person->resolved->targets, &n);
	int ret = 0;

	for (size_t i = 0; !ret && person->resolved->n && i < n; i++) {
		const struct store_account account = { .id = targets[i].account, .bucket = targets[i].bucket };

		if (targets[i].kind == MAIL_TARGET_ACCOUNT)
			ret = person_has_id(person->mail, &account, id);
	}
	return ret;
}

/*
 * Whether the address no longer leads to the person for whom it stood in the message. That is its last owner, if the owner
 * has given it up since, or is the author and has used it as an alias. Returns 1, 0 or -errno.
 */
static int address_has_passed(const struct dsn_person *person, const struct store_account *author)
{
	struct used_name mark;
	int ret = used_name_read(person->mail, person->resolved->address, &mark);

	if (ret || !used_name_time(&mark))
		return ret;
	if (used_name_time(&mark) <= (uint64_t)person->item->message.date) {
		ret = author ? person_has_id(person->mail, author, &mark.owner) : 0;
		if (ret <= 0)
			return ret;
	}
	ret = targets_have_id(person, &mark.owner);
	return ret < 0 ? ret : !ret;
}

int dsn_person_find(struct dsn_person *person)
{
	const struct queue_entry *entry = &person->item->entry;
	const char *ref = person->is_for_alias ? entry->alias_ref : author_ref(entry);
	const bool is_own = person->is_for_alias ||
			    (entry->account && !strcasecmp(entry->account, person->resolved->address));
	int ret = ref ? person_find(person->mail, ref, &person->account) : -ENOENT;
	const bool is_known = !ret;

	person->result = DSN_PERSON_AT_ADDRESS;
	if (ret && ret != -ENOENT)
		return ret;
	ret = ref && is_own ? 1 : address_has_passed(person, is_known ? &person->account : NULL);
	if (ret <= 0)
		return ret;
	if (is_known)
		person->result = DSN_PERSON_FOUND;
	/* A domain that is no longer local has moved to another server, with its users. */
	else if (person->resolved->local)
		person->result = DSN_PERSON_GONE;
	return 0;
}

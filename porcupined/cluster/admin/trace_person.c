// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/admin/trace_person.h"

#include <errno.h>
#include <sys/param.h>

#include "porcupined/admin/verb.h"
#include "porcupined/mail/person.h"
#include "porcupined/mail/used_name.h"
#include "porcupined/mail/value/address.h"
#include "porcupined/node/trace/record.h"

enum party { PARTY_OTHER, PARTY_PREDECESSOR, PARTY_SELF };

void trace_person_exit(struct trace_person *person)
{
	json_decref(person->refs);
}

static int predecessor_find(struct trace_person *person)
{
	struct used_name mark;
	int ret = used_name_since(person->mail, &person->account, &person->since);

	if (ret || !person->since)
		return ret;
	ret = used_name_read(person->mail, person->account.address, &mark);
	person->predecessor = mark.owner;
	/* Between two owners, the address may have been an alias of the first. */
	person->since = MAX(person->since, (uint64_t)person->account.created) + 1;
	return ret;
}

int trace_person_init(struct trace_person *person, struct mail *mail, const char *key, struct keel_buffer *question)
{
	char bare[TRACE_VALUE_SIZE], address[ADDRESS_MAX], own[ACCOUNT_REF_SIZE], first[ACCOUNT_REF_SIZE];
	int ret = -ENOENT;

	*person = (struct trace_person){ .mail = mail, .refs = json_object() };
	trace_key_init(bare, key);
	if (!address_parse(bare, false, address))
		ret = admin_account_find(mail, address, &person->account);
	/* A search with an extension is for that spelling alone. */
	if (ret == -ENOENT || (!ret && strchr(bare, '+') && !strchr(address, '+')))
		return keel_buffer_append(question, key, strcspn(key, "\t"));
	if (!ret)
		ret = predecessor_find(person);
	if (!ret)
		ret = person_of(mail, &person->account, first);
	if (ret)
		return ret;
	account_ref_format(&person->account, own);
	/* A key ends at the angle bracket, so a node of 0.6.0 searches for the address alone. */
	keel_buffer_printf(question, "<%s>\t%s %s", bare, own, first);
	return question->failed;
}

/* Returns an enum party or -errno. */
static int party_find(struct trace_person *person, const char *ref)
{
	const json_t *known;
	struct store_account named;
	int ret;

	if (!ref || !account_ref_parse(ref, &named))
		return PARTY_OTHER;
	known = json_object_get(person->refs, ref);
	if (known)
		return (int)json_integer_value(known);
	ret = person_has_id(person->mail, &person->account, &named.id);
	if (ret < 0)
		return ret;
	if (ret)
		ret = PARTY_SELF;
	else if (person->since && !memcmp(&named.id, &person->predecessor, sizeof(named.id)))
		ret = PARTY_PREDECESSOR;
	return json_object_set_new(person->refs, ref, json_integer(ret)) ? -ENOMEM : ret;
}

int trace_person_has_event(struct trace_person *person, const json_t *event)
{
	int sender, recipient;

	if (!person->since)
		return 1;
	sender = party_find(person, json_string_value(json_object_get(event, "account_ref")));
	recipient = party_find(person, json_string_value(json_object_get(event, "mailbox_ref")));
	if (sender < 0 || recipient < 0)
		return MIN(sender, recipient);
	if (sender != PARTY_OTHER || recipient != PARTY_OTHER)
		return sender == PARTY_SELF || recipient == PARTY_SELF;
	return json_number_value(json_object_get(event, "time")) >= (double)person->since;
}

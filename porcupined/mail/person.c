// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/person.h"

#include <errno.h>

#include "porcupined/mail/queue/queue.h"
#include "porcupined/mail/value/kept.h"

#define HOPS_MAX 16 /* an undelete can lead the site's records in a circle */

static int account_find(struct mail *mail, const char *name, struct store_account *out)
{
	struct mail_account request = { .address = name, .account = out };

	mail_account(mail, &request);
	return request.call.error;
}

static int ref_take(const struct store_property *property, void *out)
{
	char ref[ACCOUNT_REF_SIZE] = "";

	if (property->len == sizeof(ref) - 1)
		memcpy(ref, property->value, property->len);
	if (!account_ref_is_valid(ref))
		return -ENOENT;
	memcpy(out, ref, sizeof(ref));
	return 0;
}

/* Leaves out unchanged on an error. */
static int ref_read(struct mail *mail, const struct store_account *account, const char *key, char out[ACCOUNT_REF_SIZE])
{
	struct mail_list list = {
		.kind = MAIL_LIST_PROPERTY, .account = account, .key = key, .each_property = ref_take, .arg = out
	};

	mail_list(mail, &list);
	return list.call.error;
}

int person_of(struct mail *mail, const struct store_account *account, char out[ACCOUNT_REF_SIZE])
{
	int ret;

	account_ref_format(account, out);
	ret = ref_read(mail, account, PERSON_KEY, out);
	return ret == -ENOENT ? 0 : ret;
}

static int successor_read(struct mail *mail, const struct store_account *site, const struct store_id *id,
			  char out[ACCOUNT_REF_SIZE])
{
	char key[STORE_PROPERTY_KEY_MAX];
	int ret;

	keel_hex_encode(id->octet, sizeof(id->octet), stpcpy(key, PERSON_SITE_KEY));
	ret = ref_read(mail, site, key, out);
	if (ret != -ENOENT)
		return ret;
	keel_hex_encode(id->octet, sizeof(id->octet), stpcpy(key, PERSON_REVIVED_KEY));
	return ref_read(mail, site, key, out);
}

/* Follows the site's records to the first account with an address or, failing that, to the last removed one. */
static int successor_find(struct mail *mail, const struct store_id *id, struct store_account *out)
{
	struct store_account site, next = { .id = *id };
	int result = -ENOENT, ret = account_find(mail, QUEUE_ADDRESS, &site);

	for (unsigned hop = 0; !ret && hop < HOPS_MAX; hop++) {
		char ref[ACCOUNT_REF_SIZE];

		ret = successor_read(mail, &site, &next.id, ref);
		if (ret)
			break;
		ret = account_find(mail, ref, &next);
		if (ret && ret != -ENOENT)
			return ret;
		if (!ret) {
			*out = next;
			result = 0;
			if (!kept_account_is_name(next.address))
				break;
		}
		account_ref_parse(ref, &next);
		ret = 0;
	}
	return ret && ret != -ENOENT ? ret : result;
}

int person_find(struct mail *mail, const char *ref, struct store_account *out)
{
	struct store_account own;
	bool has_successor;
	int ret;

	if (!account_ref_parse(ref, &own))
		return -ENOENT;
	ret = successor_find(mail, &own.id, out);
	if (ret && ret != -ENOENT)
		return ret;
	has_successor = !ret;
	if (has_successor && !kept_account_is_name(out->address))
		return 0;
	ret = account_find(mail, ref, &own);
	if (ret)
		return ret == -ENOENT && has_successor ? 0 : ret;
	if (!has_successor || !kept_account_is_name(own.address))
		*out = own;
	return 0;
}

int person_has_id(struct mail *mail, const struct store_account *account, const struct store_id *id)
{
	struct store_account successor;
	int ret;

	if (!memcmp(&account->id, id, sizeof(*id)))
		return 1;
	ret = successor_find(mail, id, &successor);
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	return account_is_same(&successor, account);
}

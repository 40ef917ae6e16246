/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Where the names of the directory are kept. */
#ifndef PORCUPINED_MAIL_NAME_H
#define PORCUPINED_MAIL_NAME_H

#include "porcupined/mail/mail.h"
#include "porcupined/mail/value/address.h"

/* The bucket of an address, a domain, an account's reference or a link's name. */
static inline uint16_t mail_name_bucket(const char *name)
{
	if (account_ref_is_valid(name))
		return account_ref_bucket(name);
	return address_bucket(account_link_is_name(name) ? name + 1 : name);
}

/* An account that exists stays in the bucket in which it was created, whatever its address is now. */
static inline uint16_t mail_edit_bucket(const struct mail_edit *edit)
{
	const bool is_account = edit->kind == MAIL_EDIT_ACCOUNT || edit->kind == MAIL_EDIT_ACCOUNT_REMOVE;

	if (is_account && !store_id_is_zero(&edit->account.id))
		return edit->account.bucket;
	return mail_name_bucket(edit->account.address);
}

#endif

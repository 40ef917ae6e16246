// SPDX-License-Identifier: GPL-2.0-or-later
/* From a user of the directory to its account. */
#include <errno.h>

#include "porcupined/auth/address.h"
#include "porcupined/directory/directory.h"
#include "porcupined/mail/mail.h"
#include "porcupined/store/directory_id.h"

static int addresses_try(struct mail *mail, const struct directory_texts *texts, const char *id,
			 struct store_account *out)
{
	for (size_t i = 0; i < texts->n; i++) {
		char address[ADDRESS_MAX];
		struct mail_account find = { .address = address, .account = out, .current = true };
		const char *found;

		if (address_parse(texts->at[i], false, address))
			continue;
		if (mail_account(mail, &find) != MAIL_DONE && find.call.error != -ENOENT)
			return find.call.error;
		found = find.call.error ? NULL : directory_account_id(out);
		if (found && !strcmp(found, id))
			return 0;
	}
	return -ENOENT;
}

int directory_account_find(struct mail *mail, const struct directory_entry *user, struct store_account *out)
{
	int ret;

	if (!user->id)
		return -ENOENT;
	ret = addresses_try(mail, &user->mail, user->id, out);
	/* Until a rename is synchronized, the account has what is now a further address. */
	return ret == -ENOENT ? addresses_try(mail, &user->aliases, user->id, out) : ret;
}

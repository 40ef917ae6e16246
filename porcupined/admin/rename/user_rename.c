// SPDX-License-Identifier: GPL-2.0-or-later
/* The verb user.rename. */
#include <errno.h>

#include "porcupined/admin/rename/rename.h"
#include "porcupined/admin/verb.h"
#include "porcupined/admin/web_record.h"
#include "porcupined/mail/property.h"
#include "tools/lib/keel/cleanup.h"

int admin_new_address(json_t *request, char out[STORE_ADDRESS_MAX], struct keel_buffer *error)
{
	const char *text;
	json_t *wrapped;
	int ret = admin_text(request, "new_address", &text, error);

	if (ret)
		return ret;
	wrapped = json_pack("{s:s}", "address", text);
	ret = wrapped ? admin_address(wrapped, out, error) : -ENOMEM;
	json_decref(wrapped);
	return ret;
}

/* Finds the account if an earlier run of the command has already given it the new address. */
static int renamed_find(struct mail *mail, const char *from, const char *to, struct store_account *out)
{
	char key[STORE_PROPERTY_KEY_MAX];
	int ret = admin_account_find(mail, to, out);
	uint64_t lsn = 0;

	snprintf(key, sizeof(key), RENAME_FORMER_KEY "%s", from);
	if (!ret)
		ret = property_read(properties_of(mail, out), key, NULL, &lsn);
	return ret || lsn ? ret : -ENOENT;
}

static int account_select(const struct admin *admin, const char *from, const char *to, struct store_account *out,
			  struct keel_buffer *error)
{
	int ret = admin_account_find(admin->mail, from, out);

	if (ret == -ENOENT)
		ret = renamed_find(admin->mail, from, to, out);
	if (ret == -ENOENT)
		return admin_say(error, ret, "no such user: %s", from);
	if (ret)
		return admin_rename_refuse(admin, ret, from, error);
	if (out->flags & STORE_ACCOUNT_LIST)
		return admin_say(error, -ENOENT, "%s is a mailing list, not a user", from);
	return 0;
}

ADMIN_RUN(admin_user_rename)
{
	char from[STORE_ADDRESS_MAX], to[STORE_ADDRESS_MAX];
	struct store_account account;
	int ret = admin_address(request, from, error);

	if (!ret)
		ret = admin_new_address(request, to, error);
	if (ret)
		return ret;
	if (!strcmp(from, to))
		return admin_say(error, -EINVAL, "both addresses are %s: case and a +extension make no difference", to);
	ret = account_select(admin, from, to, &account, error);
	/* An account that an operator has suspended does not record that its user has left the directory. */
	if (!ret && !(account.flags & STORE_ACCOUNT_SUSPENDED))
		ret = admin_account_check_local(admin, &account, "address", error);
	if (!ret && strcmp(query_name_domain(account.address), query_name_domain(to)) != 0)
		ret = admin_domain_admit(admin, to, account.quota, NULL, error);
	if (ret)
		return ret;
	/* The link would work again after a rename back. */
	ret = web_reset_link_end(admin->mail, &account);
	if (ret)
		return admin_rename_refuse(admin, ret, from, error);
	ret = admin_rename(admin, &account, to, error);
	if (!ret)
		*result = json_pack("{s:s, s:s}", "address", to, "old_address", from);
	return ret;
}

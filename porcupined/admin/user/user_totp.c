// SPDX-License-Identifier: GPL-2.0-or-later
/* The operator's side of the second factor. Users turn it on themselves, so no command reveals its secret. */
#include <errno.h>

#include "porcupined/admin/verb.h"
#include "porcupined/admin/web_record.h"

static int account_read(const struct admin *admin, json_t *request, struct store_account *account, bool *enabled,
			struct keel_buffer *error)
{
	json_auto_t *record = NULL;
	char address[STORE_ADDRESS_MAX];
	int ret = admin_address(request, address, error);

	if (!ret)
		ret = admin_account(admin, address, account, error);
	if (ret)
		return ret;
	ret = web_record_read(admin->mail, account, WEB_TOTP_KEY, &record);
	/* A damaged record prevents logins until it is removed. */
	if (ret && ret != -EBADMSG)
		return admin_say(error, ret, "%s: %s", address, strerror(-ret));
	*enabled = ret || json_object_size(record);
	return 0;
}

ADMIN_RUN(admin_user_totp_show)
{
	struct store_account account;
	bool enabled = false;
	const int ret = account_read(admin, request, &account, &enabled, error);

	if (!ret)
		*result = json_pack("{s:s, s:b}", "address", account.address, "enabled", enabled);
	return ret;
}

ADMIN_RUN(admin_user_totp_remove)
{
	/* The lost device may also have a session. */
	static const struct store_property_edit edits[] = { { { WEB_TOTP_KEY, "" }, .remove = true },
							    { { WEB_SESSIONS_KEY, "" }, .remove = true } };
	struct store_account account;
	struct mail_submit submit = {
		.command = MAIL_UPDATE, .account = &account, .properties = edits, .n_properties = 2
	};
	bool enabled = false;
	int ret = account_read(admin, request, &account, &enabled, error);

	if (ret)
		return ret;
	/* That page requests proof, which a stolen session lacks. */
	if (admin->principal && !strcmp(admin->principal->name, account.address))
		return admin_say(error, -EPERM, "%s cannot reset its own second factor: use the page Second factor",
				 account.address);
	if (!enabled)
		return admin_say(error, -ENOENT, "%s has no second factor", account.address);
	ret = admin_submit(admin->mail, &submit);
	if (ret)
		return admin_change_failed(admin, ret, "not removed", error);
	*result = json_pack("{s:s, s:b}", "address", account.address, "enabled", false);
	return 0;
}

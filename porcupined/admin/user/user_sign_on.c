// SPDX-License-Identifier: GPL-2.0-or-later
/* The verb user.sign_on.clear. */
#include <errno.h>

#include "porcupined/admin/verb.h"
#include "porcupined/mail/property.h"
#include "porcupined/mail/value/property_kind.h"
#include "tools/lib/keel/cleanup.h"

#define PAGE_ACCOUNTS 500

/* A damaged record prevents sign-ons until it is removed, so this does not parse it. */
static int binding_clear(struct mail *mail, const struct store_account *account, json_int_t *cleared)
{
	const char *key = property_kinds[PROPERTY_KIND_SIGN_ON].key;
	const struct store_property_edit removal = { { key, "" }, .remove = true };
	uint64_t lsn;
	int ret = property_read(properties_of(mail, account), key, NULL, &lsn);

	if (ret || !lsn)
		return ret;
	ret = property_edit(properties_of(mail, account), &removal, 1);
	*cleared += !ret;
	return ret;
}

static int account_collect(const struct store_account *account, const struct store_usage *usage, void *page)
{
	return keel_buffer_append(page, account, sizeof(*account));
}

static int bindings_clear(struct mail *mail, json_int_t *cleared)
{
	char after[STORE_ADDRESS_MAX] = "";

	for (;;) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer page = { 0 };
		const struct store_query query = { .set = STORE_SET_USERS,
						   .after = *after ? after : NULL,
						   .limit = PAGE_ACCOUNTS };
		struct mail_list list = {
			.kind = MAIL_LIST_ACCOUNTS, .query = &query, .each_account = account_collect, .arg = &page
		};
		int ret = admin_list(mail, &list);
		const struct store_account *accounts = (const void *)page.data;
		const size_t n = page.len / sizeof(*accounts);

		for (size_t i = 0; !ret && i < n; i++)
			ret = binding_clear(mail, &accounts[i], cleared);
		if (ret || n < PAGE_ACCOUNTS)
			return ret;
		memcpy(after, accounts[n - 1].address, sizeof(after));
	}
}

ADMIN_RUN(admin_user_sign_on_clear)
{
	const bool is_all = json_is_true(json_object_get(request, "all"));
	char address[STORE_ADDRESS_MAX];
	struct store_account account;
	json_int_t cleared = 0;
	int ret;

	if (is_all == (json_object_get(request, "address") != NULL))
		return admin_say(error, -EINVAL, "either an address or \"all\" is required");
	if (is_all) {
		ret = bindings_clear(admin->mail, &cleared);
	} else {
		ret = admin_address(request, address, error);
		if (!ret)
			ret = admin_account(admin, address, &account, error);
		if (ret)
			return ret;
		ret = binding_clear(admin->mail, &account, &cleared);
	}
	*result = json_pack("{s:I}", "cleared", cleared);
	verb_result_set_changed(*result, cleared > 0);
	return ret ? admin_change_failed(admin, ret, "not cleared", error) : 0;
}

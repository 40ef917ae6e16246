// SPDX-License-Identifier: GPL-2.0-or-later
/* The verb user.login.list. */
#include <errno.h>
#include <time.h>

#include "porcupined/account/login_history.h"
#include "porcupined/admin/verb.h"
#include "porcupined/mail/property.h"

static int history_take(const struct store_property *property, void *history)
{
	login_history_parse(history, property->value, property->len, (uint64_t)time(NULL));
	return 0;
}

ADMIN_RUN(admin_user_login_list)
{
	struct login_history history = { 0 };
	struct store_account account;
	char address[STORE_ADDRESS_MAX];
	int ret = admin_address(request, address, error);
	json_t *rows;

	if (!ret)
		ret = admin_account(admin, address, &account, error);
	if (ret)
		return ret;
	ret = property_visit(properties_of(admin->mail, &account), LOGIN_HISTORY_KEY, history_take, &history);
	if (ret)
		return admin_say(error, ret, "cannot read the logins of %s: %s", address, strerror(-ret));
	rows = json_array();
	for (const struct login_record *row = history.rows; row < history.rows + history.n; row++)
		json_array_append_new(rows, json_pack("{s:I, s:s, s:s, s:s}", "time", (json_int_t)row->time, "protocol",
						      row->protocol, "client", row->client, "method", row->method));
	*result = json_pack("{s:s, s:o}", "address", account.address, "logins", rows);
	return *result ? 0 : -ENOMEM;
}

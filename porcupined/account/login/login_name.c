// SPDX-License-Identifier: GPL-2.0-or-later
/* The names and accounts that can log in. */
#include "porcupined/account/login/login.h"
#include "porcupined/mail/queue/queue.h"

bool login_account_is_user(const struct store_account *account)
{
	return !(account->flags & STORE_ACCOUNT_LIST) && strcmp(account->address, QUEUE_ADDRESS) != 0;
}

int login_name_parse(const struct login_client *c, const char *name, bool keep_detail, char out[ADDRESS_MAX])
{
	return rules_login_name(c->rules, name, keep_detail, out);
}

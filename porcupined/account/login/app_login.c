// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/login/app_login.h"

#include <errno.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "porcupined/mail/used_name.h"
#include "porcupined/mail/value/directory_id.h"
#include "porcupined/net/loop.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"

#define RECORD_TIMEOUT_MS 2000 /* a login succeeds also if its use cannot be recorded */

struct app_login {
	struct loop *loop;
	struct app_login_request request;
	struct store_account account;
	struct app_password password;
	char key[APP_PASSWORD_KEY_SIZE]; /* empty until the password is found */
	char value[APP_PASSWORD_VALUE_SIZE];
	bool is_former;
	struct store_property_edit edit;
	struct mail_list list;
	struct mail_submit submit;
	struct used_name_request used;
};

static void app_login_finish(struct app_login *login, int error)
{
	const struct app_login_request request = login->request;

	free(login);
	request.done(request.arg, error);
}

static void use_log_failure(const struct app_login *login)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 60 };
	const int error = login->submit.call.error;

	/* Another login has recorded its use first, or the password has just been removed. */
	if (error && error != -ESTALE)
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot record the use of an application password", "user",
				 login->account.address, "why", strerror(-error), NULL);
}

static void use_recorded(struct mail_call *call)
{
	struct app_login *login = KEEL_CONTAINER_OF(call, struct app_login, submit.call);

	use_log_failure(login);
	app_login_finish(login, 0);
}

/* Returns 0 or -EINPROGRESS. */
static int use_record(struct app_login *login, uint64_t now)
{
	login->password.used = now;
	login->edit.property.key = login->key;
	login->edit.property.value = login->value;
	login->edit.property.len = app_password_format(&login->password, login->value);
	/* Without the condition, this could bring back a removed password. */
	login->edit.condition = STORE_IF_SAME;
	login->submit = (struct mail_submit){
		.call = { .box = login->loop->box, .done = use_recorded, .timeout_ms = RECORD_TIMEOUT_MS },
		.command = MAIL_UPDATE,
		.account = &login->account,
		.properties = &login->edit,
		.n_properties = 1,
	};
	if (mail_submit(login->loop->node->mail, &login->submit) == MAIL_PENDING)
		return -EINPROGRESS;
	use_log_failure(login);
	return 0;
}

static int app_login_compare(const struct store_property *property, void *arg)
{
	struct app_login *login = arg;
	const size_t prefix = strlen(APP_PASSWORD_FORMER_KEY);
	struct app_password stored;

	if (!strncmp(property->key, APP_PASSWORD_FORMER_KEY, prefix))
		login->is_former |= !strcmp(property->key + prefix, login->password.digest);
	if (!app_password_parse(property->value, property->len, &stored))
		return 0;
	if (CRYPTO_memcmp(stored.digest, login->password.digest, sizeof(stored.digest)) != 0)
		return 0;
	login->password = stored;
	login->edit.property.lsn = property->lsn;
	snprintf(login->key, sizeof(login->key), "%s", property->key);
	return 0;
}

static int mark_result(const struct app_login *login)
{
	if (login->used.call.error)
		return login->used.call.error;
	return used_name_time(&login->used.mark) ? -EKEYREVOKED : -ENOENT;
}

static void mark_found(struct mail_call *call)
{
	struct app_login *login = KEEL_CONTAINER_OF(call, struct app_login, used.call);

	app_login_finish(login, mark_result(login));
}

/* The password may be that of a former owner of the address, and must then not reach the directory. */
static int mark_find(struct app_login *login)
{
	if (!directory_account_id(&login->account))
		return -ENOENT;
	login->used.call = (struct mail_call){ .box = login->loop->box, .done = mark_found };
	if (used_name_find(login->loop->node->mail, login->password.digest, &login->used) == MAIL_PENDING)
		return -EINPROGRESS;
	return mark_result(login);
}

static int app_login_continue(struct app_login *login)
{
	const uint64_t now = (uint64_t)time(NULL);

	if (login->list.call.error)
		return login->list.call.error;
	if (!*login->key)
		return login->is_former ? -EKEYREVOKED : mark_find(login);
	if (!login->request.records_use || !app_password_use_is_due(&login->password, now))
		return 0;
	return use_record(login, now);
}

static void app_login_listed(struct mail_call *call)
{
	struct app_login *login = KEEL_CONTAINER_OF(call, struct app_login, list.call);
	const int ret = app_login_continue(login);

	if (ret != -EINPROGRESS)
		app_login_finish(login, ret);
}

int app_login_find(struct loop *loop, const struct app_login_request *request)
{
	struct app_login *login = calloc(1, sizeof(*login));
	int ret;

	if (!login)
		return -ENOMEM;
	login->loop = loop;
	login->request = *request;
	login->account = *request->account;
	memcpy(login->password.digest, request->digest, sizeof(login->password.digest));
	login->list = (struct mail_list){ .call = { .box = loop->box, .done = app_login_listed },
					  .kind = MAIL_LIST_PROPERTIES,
					  .account = &login->account,
					  .key = APP_PASSWORD_FAMILY,
					  .each_property = app_login_compare,
					  .arg = login };
	if (mail_list(loop->node->mail, &login->list) == MAIL_PENDING)
		return -EINPROGRESS;
	ret = app_login_continue(login);
	if (ret != -EINPROGRESS)
		free(login);
	return ret;
}

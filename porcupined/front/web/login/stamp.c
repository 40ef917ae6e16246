// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/login/stamp.h"

#include <errno.h>

#include "porcupined/account/ldap/directory.h"
#include "porcupined/mail/value/directory_id.h"
#include "tools/lib/keel/cleanup.h"

/* Leaves out unchanged if there is no stamp. */
static int stamp_read(const struct exchange *exchange, char out[EXCHANGE_STAMP_SIZE])
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer stamp = { 0 }, error = { 0 };
	struct directory *directory = exchange->visit.node->directory;
	const char *id = directory_account_id(&exchange->account);
	int ret;

	if (!id)
		return 0;
	if (directory_is_down(directory))
		return -EAGAIN;
	ret = directory_stamp_read(directory, id, &stamp, &error);
	if (!ret && stamp.len)
		snprintf(out, EXCHANGE_STAMP_SIZE, "%.*s", (int)stamp.len, (const char *)stamp.data);
	return ret;
}

int stamp_take(struct exchange *exchange, const char *password)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const char *id = directory_account_id(&exchange->account);
	const int ret = stamp_read(exchange, exchange->stamp);

	if (ret || !id)
		return ret;
	/* The login cache may have accepted the previous password, which must not get the new one's stamp. */
	return directory_authenticate(exchange->visit.node->directory, id, password, &error);
}

void stamp_take_by_token(struct exchange *exchange)
{
	stamp_read(exchange, exchange->stamp);
}

bool stamp_is_outdated(const struct exchange *exchange)
{
	char present[EXCHANGE_STAMP_SIZE] = "";

	if (*exchange->stamp)
		stamp_read(exchange, present);
	return *present && strcmp(present, exchange->stamp) != 0;
}

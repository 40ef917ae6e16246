// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/session/stamp.h"

#include <errno.h>

#include "porcupined/account/ldap/directory.h"
#include "porcupined/mail/value/directory_id.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

/* Of a single sign-on while the directory was down. The directory's stamps are escaped, and so never equal it. */
#define STAMP_UNREAD "*"

/* Leaves out unchanged if there is no stamp. */
static int stamp_read(const struct visitor *visitor, char out[VISITOR_STAMP_SIZE])
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer stamp = { 0 }, error = { 0 };
	struct directory *directory = visitor->node->directory;
	const char *id = directory_account_id(&visitor->account);
	int ret;

	if (!id)
		return 0;
	if (directory_is_down(directory))
		return -EAGAIN;
	ret = directory_stamp_read(directory, id, &stamp, &error);
	if (!ret && stamp.len)
		snprintf(out, VISITOR_STAMP_SIZE, "%.*s", (int)stamp.len, (const char *)stamp.data);
	return ret;
}

int stamp_take(struct visitor *visitor, const char *password)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const char *id = directory_account_id(&visitor->account);
	const int ret = stamp_read(visitor, visitor->stamp);

	if (ret || !id)
		return ret;
	/* The login cache may have accepted the previous password, which must not get the new one's stamp. */
	return directory_authenticate(visitor->node->directory, id, password, &error);
}

void stamp_take_by_token(struct visitor *visitor)
{
	if (directory_is_configured(visitor->node->directory) && stamp_read(visitor, visitor->stamp))
		strcpy(visitor->stamp, STAMP_UNREAD);
}

enum stamp_state stamp_check(const struct visitor *visitor)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };
	char present[VISITOR_STAMP_SIZE] = "";

	if (!*visitor->stamp)
		return STAMP_CURRENT;
	/* No answer will ever come. */
	if (!directory_is_configured(visitor->node->directory))
		return STAMP_OUTDATED;
	if (!stamp_read(visitor, present))
		return strcmp(present, visitor->stamp) ? STAMP_OUTDATED : STAMP_CURRENT;
	/* The provider has checked the user during the outage. */
	if (!strcmp(visitor->stamp, STAMP_UNREAD))
		return STAMP_CURRENT;
	keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot check a web session: the directory does not answer", "user",
			 visitor->account.address, NULL);
	return STAMP_UNKNOWN;
}

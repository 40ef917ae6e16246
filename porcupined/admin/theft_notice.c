// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/theft_notice.h"

#include <errno.h>
#include <stdio.h>

#include "porcupined/admin/verb.h"
#include "porcupined/node/rules.h"
#include "porcupined/notice/notice.h"
#include "tools/lib/keel/cleanup.h"

#define NOTICE_KEY "queue/secured" /* a property of the account; it expires */
#define NOTICE_SECONDS 600

void theft_notice_send(const struct admin *admin, const struct rules *rules, const struct admin_verb *verb,
		       json_t *result)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const char *address = json_string_value(json_object_get(result, "address"));
	const json_int_t entries = json_integer_value(json_object_get(result, "entries"));
	char postmaster[STORE_ADDRESS_MAX];
	struct store_account account;
	struct notice notice = { .account = &account,
				 .key = NOTICE_KEY,
				 .seconds = NOTICE_SECONDS,
				 .domain = rules->hostname,
				 .to = { postmaster },
				 .recipients = { "postmaster" },
				 .id = "secured",
				 .subject = "Mail of a stolen account is held" };
	int ret;

	if (strcmp(verb->name, "user.secure") != 0 || !entries)
		return;
	snprintf(postmaster, sizeof(postmaster), "postmaster@%s", rules->hostname);
	keel_buffer_printf(&text,
			   "%s has secured the stolen account %s.\r\n"
			   "Held entries of the queue: %" JSON_INTEGER_FORMAT "\r\n\r\n"
			   "They may include the owner's own mail, and wait until an administrator\r\n"
			   "removes or releases them. The console's page Queue lists them, and so\r\n"
			   "does \"porcupinectl queue list --account=ADDRESS\".\r\n",
			   admin->author, address, entries);
	notice.text = keel_buffer_text(&text);
	ret = text.failed;
	if (!ret)
		ret = admin_account_find(admin->mail, address, &account);
	if (!ret)
		ret = notice_send(admin->node, rules, &notice);
	if (ret && ret != -EEXIST)
		admin_warn(result, "cannot notify the postmaster of the held mail (%s): tell an administrator",
			   strerror(-ret));
}

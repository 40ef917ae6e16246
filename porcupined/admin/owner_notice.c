// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/owner_notice.h"

#include "porcupined/admin/verb.h"
#include "porcupined/node/rules.h"
#include "porcupined/notice/notice.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

void owner_notice_store(const struct admin *admin, const struct rules *rules, const struct owner_notice *change,
			json_t *result)
{
	struct keel_buffer *text = change->text;
	struct store_account account;
	struct notice notice = { .account = &account,
				 .domain = strrchr(change->address, '@') + 1,
				 .to = { change->address },
				 .id = "change",
				 .subject = change->subject };
	int ret = admin_account_find(admin->mail, change->address, &account);

	if (change->client)
		keel_buffer_printf(text, "The change was made by %s from the network address %s.\r\n", admin->author,
				   change->client);
	else
		keel_buffer_puts(text, "The change was made by an administrator on the mail server.\r\n");
	keel_buffer_puts(text, "If you did not want it, undo it on your account's page, change your password, and tell "
			       "your help desk.\r\n");
	notice.text = keel_buffer_text(text);
	if (!ret)
		ret = text->failed;
	if (!ret)
		ret = notice_store(admin->node, rules, &notice);
	if (!ret)
		return;
	keel_log(KEEL_LOG_WARNING, "cannot notify an account's owner of a change", "address", change->address,
		 "subject", change->subject, "why", strerror(-ret), NULL);
	admin_warn(result, "the owner is not notified: %s", strerror(-ret));
}

void owner_notice_send(const struct admin *admin, const struct rules *rules, const struct admin_verb *verb,
		       json_t *request, json_t *result)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	char address[STORE_ADDRESS_MAX];
	const struct owner_notice notice = { .address = address,
					     .subject = "A new app password for your mail account",
					     .text = &text,
					     .client = admin->principal->client };

	if (strcmp(verb->name, "user.app_password.add") != 0)
		return;
	if (!access_subject(verb, request, address))
		return;
	keel_buffer_printf(&text,
			   "An app password with this name was created for your mail account:\r\n\r\n    %s\r\n\r\n",
			   json_string_value(json_object_get(result, "name")));
	owner_notice_store(admin, rules, &notice, result);
}

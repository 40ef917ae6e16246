// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/owner_notice.h"

#include "porcupined/admin/guard.h"
#include "porcupined/node/rules.h"
#include "porcupined/notice/notice.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

/* Returns the subject, or NULL if the verb needs no notice. */
static const char *change_describe(const struct admin_verb *verb, const json_t *result, struct keel_buffer *text)
{
	const json_t *targets = json_object_get(result, "targets");

	if (!strcmp(verb->name, "user.app_password.add")) {
		keel_buffer_printf(
			text, "An app password with this name was created for your mail account:\r\n\r\n    %s\r\n",
			json_string_value(json_object_get(result, "name")));
		return "A new app password for your mail account";
	}
	if (strcmp(verb->name, "user.forward.set") != 0)
		return NULL;
	keel_buffer_puts(text, "Your mail is now forwarded to:\r\n\r\n");
	for (size_t i = 0; i < json_array_size(targets); i++)
		keel_buffer_printf(text, "    %s\r\n", json_string_value(json_array_get(targets, i)));
	return "Your mail is now forwarded";
}

void owner_notice_send(const struct admin *admin, const struct rules *rules, const struct admin_verb *verb,
		       json_t *request, json_t *result)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const struct principal *principal = admin->principal;
	char address[STORE_ADDRESS_MAX];
	struct store_account account;
	struct mail_account find = { .address = address, .account = &account };
	struct notice notice = { &account, .to = { address }, .id = "change" };
	int ret;

	if (!rules->settings.fresh_proof || !access_is_lasting(verb, request) ||
	    !access_subject(verb, request, address))
		return;
	notice.subject = change_describe(verb, result, &text);
	if (!notice.subject)
		return;
	keel_buffer_printf(&text,
			   "\r\nThe change was made by %s from the network address %s.\r\n"
			   "If you did not want it, undo it on your account's page, change your password, and tell "
			   "your help desk.\r\n",
			   principal->name, principal->client);
	notice.domain = strrchr(address, '@') + 1;
	notice.text = keel_buffer_text(&text);
	mail_account(admin->mail, &find);
	ret = text.failed ? text.failed : find.call.error;
	if (!ret)
		ret = notice_store(admin->node, rules, &notice);
	if (!ret)
		return;
	keel_log(KEEL_LOG_WARNING, "cannot notify an account's owner of a change", "address", address, "verb",
		 verb->name, "why", strerror(-ret), NULL);
	json_object_set_new(result, "warnings",
			    json_pack("[{s:o}]", "text",
				      json_sprintf("the owner is not notified: %s", strerror(-ret))));
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* Secrets that may have been replaced since the backup. A restore renews those that it knows of, and reports the rest. */
#include <errno.h>

#include "porcupined/admin/backup/restore.h"
#include "porcupined/mail/list/state.h"
#include "porcupined/mail/queue/queue.h"
#include "porcupined/mail/value/address.h"
#include "porcupined/store/local/srs.h"
#include "tools/lib/keel/cleanup.h"

json_t *restore_secrets_describe(unsigned kinds)
{
	static const struct {
		enum restore_secret kind;
		const char *secret, *command;
	} secrets[] = {
		{ RESTORE_SECRET_LINKS, "the secrets of SRS and of list links", "porcupinectl secrets rotate" },
		{ RESTORE_SECRET_LOGINS, "passwords", "porcupinectl user passwd ADDRESS" },
		{ RESTORE_SECRET_LOGINS, "application passwords",
		  "porcupinectl user app-password remove ADDRESS NAME" },
		{ RESTORE_SECRET_LOGINS, "second factors", "porcupinectl user totp remove ADDRESS" },
		{ RESTORE_SECRET_DKIM, "DKIM keys", "porcupinectl domain dkim DOMAIN --rotate --force" },
		{ RESTORE_SECRET_ACME, "the ACME account's key",
		  "porcupinectl acme enable AUTHORITY --accept-terms --new-account" },
		{ RESTORE_SECRET_ACME, "the keys of ACME certificates", "porcupinectl acme renew HOST" },
		{ RESTORE_SECRET_SITE, "API tokens", "porcupinectl api-token remove NAME" },
		{ RESTORE_SECRET_SITE, "passwords in stored settings", "porcupinectl cluster set NAME VALUE" },
	};
	json_t *rows = json_array();

	for (size_t i = 0; i < KEEL_COUNT(secrets); i++)
		if (kinds & secrets[i].kind)
			json_array_append_new(rows, json_pack("{s:s, s:s}", "secret", secrets[i].secret, "command",
							      secrets[i].command));
	return rows;
}

void restore_logins_note(struct restore *restore, const char *address, uint32_t flags)
{
	if (!(flags & STORE_ACCOUNT_LIST))
		restore->secrets |= RESTORE_SECRET_LOGINS;
	if (flags & STORE_ACCOUNT_APP_PASSWORDS)
		restore_note(restore, "%s has the backup's application passwords, also any removed since", address);
}

static int saved_site_take(const struct store_saved_account *saved, void *site)
{
	*(struct store_account *)site = saved->account;
	return 0;
}

static int saved_site_load(struct restore *restore)
{
	const uint16_t bucket = address_bucket(QUEUE_ADDRESS);
	const struct store_saved_query query = { { bucket, bucket }, QUEUE_ADDRESS };
	int ret;

	if (restore->has_saved_site)
		return 0;
	ret = store_saved_each_account(restore->saved, &query, saved_site_take, &restore->saved_site);
	restore->has_saved_site = !ret;
	return ret;
}

/* A removed list leaves no secret to compare with, but each rotation also replaces that of SRS. Returns 1, 0 or -errno. */
static int site_has_rotated(struct restore *restore)
{
	struct store_account site = { 0 };
	int ret = admin_account_find(restore->admin->mail, QUEUE_ADDRESS, &site);

	if (ret && ret != -ENOENT)
		return ret;
	ret = saved_site_load(restore);
	if (ret)
		return ret;
	if (*site.hash && strcmp(site.hash, restore->saved_site.hash) != 0)
		return 1;
	/* A new site cannot know what the backup's own has done since. */
	if (memcmp(&site.id, &restore->saved_site.id, sizeof(site.id)) != 0)
		restore->secrets |= RESTORE_SECRET_LINKS;
	return 0;
}

int restore_secret_renew(struct restore *restore, const char *address, struct store_property *property,
			 struct keel_buffer *text)
{
	struct list list;
	int ret;

	if (strcmp(property->key, LIST_SETTINGS_KEY) != 0)
		return 0;
	ret = site_has_rotated(restore);
	if (ret <= 0)
		return ret;
	ret = list_init(&list, address);
	if (!ret)
		ret = list_settings_decode(&list, property->value, property->len);
	if (!ret)
		ret = srs_secret_generate(list.token_secret);
	if (!ret)
		ret = list_settings_encode(&list, text);
	if (ret)
		return ret;
	property->value = text->data;
	property->len = text->len;
	restore_note(
		restore,
		"%s has a new secret, since the site's secrets are not the backup's; its earlier links do not work",
		address);
	return 0;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/person/reference_setting.h"

#include <errno.h>
#include <stdio.h>

#include "porcupined/admin/person/reference_state.h"
#include "porcupined/admin/web_record.h"

/* An empty record is removed. */
static int record_store(struct mail *mail, json_t *record)
{
	return record ? web_record_update(mail, NULL, REFERENCE_SETTING_KEY, web_record_replace, record) : -ENOMEM;
}

int reference_setting_follow(struct mail *mail, const char *setting, char out[STORE_ADDRESS_MAX])
{
	json_auto_t *record = NULL;
	const int ret = web_record_read(mail, NULL, REFERENCE_SETTING_KEY, &record);

	if (ret)
		return ret;
	if (!strcmp(reference_member(record, "setting"), setting))
		setting = reference_member(record, "address");
	snprintf(out, STORE_ADDRESS_MAX, "%s", setting);
	return 0;
}

int reference_setting_is_outdated(struct mail *mail, const char *setting)
{
	json_auto_t *record = NULL;
	const int ret = web_record_read(mail, NULL, REFERENCE_SETTING_KEY, &record);

	if (ret || !json_object_size(record))
		return ret;
	return strcmp(reference_member(record, "setting"), setting) != 0;
}

int reference_setting_forget(struct mail *mail)
{
	json_auto_t *empty = json_object();

	return record_store(mail, empty);
}

static int setting_point(const struct admin *admin, const char *address)
{
	json_auto_t *record = json_pack("{s:s, s:s}", "setting", admin->postmaster, "address", address);

	return record_store(admin->mail, record);
}

int reference_setting_visit(struct references *references)
{
	const struct admin *admin = references->admin;
	struct reference reference = { REFERENCE_IGNORED };
	char address[STORE_ADDRESS_MAX];
	int ret;

	/* Like an alias that leads nowhere else, the setting stays with a leaver, and so reaches the heir. */
	if (!admin->postmaster || !*admin->postmaster || references->spares_addresses)
		return 0;
	ret = reference_setting_follow(admin->mail, admin->postmaster, address);
	/* A domain's postmaster is a function, which the domain has again when it returns. */
	if (!ret && !admin_is_postmaster(address))
		ret = reference_decide(references, address, &reference);
	if (ret || reference.fate == REFERENCE_IGNORED)
		return ret;
	ret = reference_note(references, &reference, REFERENCE_KIND_SETTING, "postmaster", NULL, NULL);
	if (ret || references->is_dry || reference.fate == REFERENCE_LISTED)
		return ret;
	return setting_point(admin, reference.fate == REFERENCE_MOVED ? reference.moved : "");
}

int reference_setting_return(const struct admin *admin, const char *address)
{
	char current[STORE_ADDRESS_MAX];
	int ret;

	if (!admin->postmaster || !*admin->postmaster)
		return -ENOENT;
	ret = reference_setting_follow(admin->mail, admin->postmaster, current);
	if (ret || !strcmp(current, address))
		return ret;
	return *current ? -ENOENT : setting_point(admin, address);
}

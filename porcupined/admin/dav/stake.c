// SPDX-License-Identifier: GPL-2.0-or-later
/* What a writer of a calendar may learn of its other writers, in order to tell whose a meeting is. */
#include <errno.h>

#include "porcupined/admin/dav/dav.h"
#include "porcupined/mail/share/share.h"
#include "tools/lib/keel/cleanup.h"

/* Returns 1, 0 or -errno. Sets *mailbox to the calendar's. */
static int person_may_write(const struct dav_user *user, const struct dav_place *place, const char *address,
			    struct store_account *person, struct store_id *mailbox)
{
	KEEL_CLEANUP(dav_close) struct dav_opened opened = { 0 };
	struct mail *mail = user->admin->mail;
	uint32_t rights = 0;
	int ret = dav_open(user, place, DAV_ACCESS_WRITE, &opened);

	if (ret)
		return ret;
	ret = dav_address_find(mail, address, person);
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	*mailbox = opened.collection->mailbox;
	if (account_is_same(person, &opened.collection->account))
		return 1;
	ret = share_rights_load(mail, &opened.collection->account, person, mailbox, &rights);
	return ret ? ret : dav_access_of(place->kind, rights) == DAV_ACCESS_WRITE;
}

/* Returns 1, 0 or -errno. */
static int calendar_has(struct mail *mail, const struct store_account *person, const struct dav_place *place,
			const struct store_id *except, const char *uid)
{
	KEEL_CLEANUP(dav_close) struct dav_opened opened = { 0 };
	int ret = dav_open_as(mail, person, place, &opened);

	if (!ret && !memcmp(&opened.collection->mailbox, except, sizeof(*except)))
		return 0;
	if (!ret)
		ret = collection_refresh(opened.collection);
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	return collection_table_find_uid(&opened.collection->table, uid) != NULL;
}

int dav_stake_find(const struct dav_user *user, const struct dav_place *place, const char *address, const char *uid)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer places = { 0 };
	struct store_account person;
	struct store_id mailbox;
	int ret = person_may_write(user, place, address, &person, &mailbox);

	if (ret <= 0)
		return ret ? ret : DAV_STAKE_NONE;
	ret = dav_places_list(user->admin->mail, &person, DAV_CALENDAR, &places);
	for (size_t i = 0; !ret && i < places.len / sizeof(struct dav_place); i++)
		ret = calendar_has(user->admin->mail, &person, (const struct dav_place *)(const void *)places.data + i,
				   &mailbox, uid);
	if (ret < 0)
		return ret;
	return ret ? DAV_STAKE_SECOND : DAV_STAKE_ONLY;
}

int dav_writer_owns(const struct dav_user *user, const struct dav_place *place, const char *writer, const char *address)
{
	struct store_account person, found;
	struct store_id mailbox;
	int ret = person_may_write(user, place, writer, &person, &mailbox);

	if (ret <= 0)
		return ret;
	ret = dav_address_find(user->admin->mail, address, &found);
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	return account_is_same(&found, &person);
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* The verbs for an account's allowed and blocked senders. */
#include <errno.h>
#include <strings.h>

#include "porcupined/admin/verb.h"
#include "porcupined/mail/script/senders.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define ID_BYTES 6

struct entry_id {
	char text[2 * ID_BYTES + 1];
};

struct removal {
	const char *name;
	int count;
};

static struct entry_id entry_identify(const struct sender_entry *entry)
{
	uint8_t digest[SENDER_DIGEST_SIZE];
	struct entry_id id = { 0 };

	sender_entry_digest(entry, digest);
	keel_hex_encode(digest, ID_BYTES, id.text);
	return id;
}

static json_t *entry_describe(const struct sender_entry *entry)
{
	static const char *const kinds[] = {
		[SENDER_AUTHOR] = "author", [SENDER_LIST] = "list", [SENDER_FORWARDER] = "forwarder"
	};

	return json_pack("{s:s, s:s, s:s, s:s, s:s, s:I}", "id", entry_identify(entry).text, "name", entry->name,
			 "kind", kinds[entry->kind], "state", entry->state == SENDER_BLOCKED ? "blocked" : "allowed",
			 "proof", entry->proof, "added", (json_int_t)entry->added);
}

ADMIN_RUN(admin_user_senders_list)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	const struct sender_entry *entries;
	char address[STORE_ADDRESS_MAX];
	struct store_account account;
	json_t *rows;
	size_t n;
	int ret = admin_address(request, address, error);

	if (!ret)
		ret = admin_account(admin, address, &account, error);
	if (ret)
		return ret;
	ret = senders_load(admin->mail, &account, &list);
	if (ret)
		return admin_say(error, ret, "cannot read the sender list of %s: %s", address, strerror(-ret));
	rows = json_array();
	for (entries = sender_list_get(&list, &n); n; n--)
		json_array_append_new(rows, entry_describe(&entries[n - 1]));
	*result = json_pack("{s:s, s:o}", "address", address, "senders", rows);
	return 0;
}

static bool entries_remove(struct keel_buffer *list, void *arg)
{
	struct removal *removal = arg;
	size_t n;
	struct sender_entry *entries = sender_list_get(list, &n);

	removal->count = 0;
	while (n--) {
		if (strcasecmp(entries[n].name, removal->name) != 0 &&
		    strcasecmp(entry_identify(&entries[n]).text, removal->name) != 0)
			continue;
		sender_list_remove(list, &entries[n]);
		removal->count++;
	}
	return removal->count > 0;
}

ADMIN_RUN(admin_user_senders_remove)
{
	struct removal removal = { .name = json_string_value(json_object_get(request, "name")) ?: "" };
	char address[STORE_ADDRESS_MAX];
	struct store_account account;
	int ret = admin_address(request, address, error);

	if (!ret)
		ret = admin_account(admin, address, &account, error);
	if (ret)
		return ret;
	ret = senders_change(admin->mail, &account, entries_remove, &removal);
	if (ret)
		return admin_change_failed(admin, ret, "not removed", error);
	if (!removal.count)
		return admin_say(error, -ENOENT, "sender '%s' not found in the list of %s", removal.name, address);
	*result = json_pack("{s:s, s:i}", "address", address, "removed", removal.count);
	return 0;
}

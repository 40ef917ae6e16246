// SPDX-License-Identifier: GPL-2.0-or-later
/* From a user of the directory to its account. */
#include <ctype.h>
#include <errno.h>
#include <strings.h>

#include "porcupined/account/ldap/directory.h"
#include "porcupined/account/ldap/session.h"
#include "porcupined/mail/alias.h"
#include "porcupined/mail/mail.h"
#include "porcupined/mail/value/address.h"
#include "porcupined/mail/value/directory_id.h"
#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define GUID_BYTES 16
#define GUID_LENGTH 36

static int addresses_try(struct mail *mail, const struct directory_texts *texts, const char *id,
			 struct store_account *out)
{
	for (size_t i = 0; i < texts->n; i++) {
		char address[ADDRESS_MAX];
		struct mail_account find = { .address = address, .account = out, .current = true };
		const char *found;

		if (address_parse(texts->at[i], false, address))
			continue;
		if (mail_account(mail, &find) != MAIL_DONE && find.call.error != -ENOENT)
			return find.call.error;
		found = find.call.error ? NULL : directory_account_id(out);
		if (found && !strcmp(found, id))
			return 0;
	}
	return -ENOENT;
}

int directory_account_find(struct mail *mail, const struct directory_entry *user, struct store_account *out)
{
	int ret;

	if (!user->id)
		return -ENOENT;
	ret = addresses_try(mail, &user->mail, user->id, out);
	/* Until a rename is synchronized, the account has another address. That look-up needs every shard. */
	return ret == -ENOENT ? naming_entry_find(mail, user->id, out) : ret;
}

/* The first three fields of a GUID are stored in little-endian order. */
static bool guid_parse(const char *text, uint8_t out[GUID_BYTES])
{
	static const uint8_t offsets[GUID_BYTES] = { 6, 4, 2, 0, 11, 9, 16, 14, 19, 21, 24, 26, 28, 30, 32, 34 };

	if (strlen(text) != GUID_LENGTH)
		return false;
	for (size_t i = 0; i < GUID_BYTES; i++)
		if (keel_hex_decode(text + offsets[i], 1, &out[i]))
			return false;
	return true;
}

bool directory_id_parse(const struct directory_config *config, const char *text, struct keel_buffer *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer bytes = { 0 };
	char lower[GUID_LENGTH + 1] = "";
	uint8_t guid[GUID_BYTES];

	for (size_t i = 0; i < GUID_LENGTH && strlen(text) == GUID_LENGTH; i++)
		lower[i] = (char)tolower((unsigned char)text[i]);
	if (strcasecmp(config->id_attribute, "objectGUID") != 0)
		keel_buffer_puts(&bytes, text);
	else if (guid_parse(lower, guid))
		keel_buffer_append(&bytes, guid, sizeof(guid));
	else if (keel_base64_read(text, strlen(text), &bytes) || bytes.len != GUID_BYTES)
		return false;
	if (!bytes.len || bytes.len > DIRECTORY_ID_BYTES_MAX)
		return false;
	entry_escape(out, bytes.data, bytes.len);
	return !out->failed && keel_buffer_text(out);
}

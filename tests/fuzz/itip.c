// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The input is two texts with a form feed between them. They are a stored object and its next version, and also a stored
 * object and a received message. Each mail that results must be well-formed, and must have no alarm.
 */
#include <stdlib.h>

#include "porcupined/message/readable.h"
#include "porcupined/protocol/itip/itip.h"
#include "tools/lib/keel/cleanup.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool condition)
{
	if (!condition)
		abort();
}

static int address_is_owned(void *arg, const char *address)
{
	return strstr(address, "alias") != NULL;
}

static int group_has_user(void *arg, const char *address)
{
	return strstr(address, "group") != NULL;
}

static void decision_init(struct itip *itip, const char *address)
{
	*itip = (struct itip){ .now = 1800000000, .nonce = "n", .address = address, .owns = address_is_owned };
	itip->is_member = group_has_user;
}

static int leaf_check(const struct message_leaf *leaf, void *count)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = {};
	KEEL_CLEANUP(content_exit) struct content content = {};
	const struct content_line *calendar;

	if (++*(unsigned *)count != 2)
		return 0;
	require(!content_parse(&content, leaf->text.at, leaf->text.len, &why));
	calendar = content_find(&content.root, "VCALENDAR");
	CONTENT_EACH(event, calendar, "VEVENT")
		require(!content_find(event, "VALARM"));
	return 0;
}

static void mails_check(const struct itip *itip)
{
	for (const struct itip_mail *mail = itip->mails; mail < itip->mails + itip->n_mails; mail++) {
		const struct message_text text = { mail->text.data, mail->text.len };
		unsigned fields = 0, leaves = 0;
		struct message_field field;
		struct keel_cursor cursor;

		for (size_t i = 0, column = 0; i < text.len; i++) {
			require(text.at[i] && (text.at[i] == '\n') == (i && text.at[i - 1] == '\r'));
			column = text.at[i] == '\n' ? 0 : column + 1;
			require(column <= 998);
		}
		keel_cursor_init(&cursor, text.at, text.len);
		while (message_field_next(&cursor, &field))
			fields++;
		require(fields == 7 && mail->recipients.len);
		require(!message_leaves_each(text, leaf_check, &leaves) && leaves == 2);
	}
}

static void change_try(const char *address, struct message_text before, struct message_text after,
		       enum itip_basis basis)
{
	KEEL_CLEANUP(itip_exit) struct itip itip;

	decision_init(&itip, address);
	if (!itip_change(&itip, &(struct itip_change){ .before = before, .after = after, .basis = basis }))
		mails_check(&itip);
}

static void receipt_try(const char *address, struct message_text mail, struct itip_receipt receipt)
{
	KEEL_CLEANUP(itip_exit) struct itip itip;
	struct itip_message message;

	decision_init(&itip, address);
	if (itip_message_read(&itip, mail, &message) || itip_receive(&itip, &message, &receipt))
		return;
	require(receipt.answer || !itip.n_mails);
	require(receipt.sender || receipt.is_confirmed || !itip.data.len);
	mails_check(&itip);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char *const people[] = { "ann@x.test", "bob@x.test" };
	static bool has_zones;
	const uint8_t *feed = size ? memchr(data, '\f', size) : NULL;
	const struct message_text first = { data, feed ? (size_t)(feed - data) : 0 };
	const struct message_text second = { feed ? feed + 1 : data, size - first.len - (feed != NULL) };
	const char *user = people[size % 2], *other = people[1 - size % 2];
	char tag[ITIP_TAG_SIZE];

	require(has_zones || !calendar_zones_load());
	has_zones = true;
	if (!size)
		return 0;
	itip_tag(first.at, first.len, tag);
	change_try(people[0], first, second, (enum itip_basis)(size % 3));
	change_try(people[1], first, second, (enum itip_basis)(size % 3));
	receipt_try(user, second, (struct itip_receipt){ .stored = first, .is_known = true });
	receipt_try(user, second, (struct itip_receipt){ .stored = first, .sender = other, .is_known = true });
	receipt_try(other, second,
		    (struct itip_receipt){ .stored = first, .is_confirmed = true, .answer = ITIP_ACCEPTED });
	return 0;
}

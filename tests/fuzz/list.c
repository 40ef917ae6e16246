// SPDX-License-Identifier: GPL-2.0-or-later
/* The input is a message, a file of members, a recipient and a stored record. A post must keep its body and loop once. */
#include <stdlib.h>

#include "porcupined/filter/list/message.h"
#include "tools/lib/keel/utf8.h"

#define NOW 1800000000
#define ID "0123456789"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool condition)
{
	if (!condition)
		abort();
}

static bool host_is_ours(const char *name, void *arg)
{
	return *name == 'm';
}

static const struct list_arrival arrival = { "a@b", false, host_is_ours };

static bool text_equal(struct message_text a, struct message_text b)
{
	return a.len == b.len && (!a.len || !memcmp(a.at, b.at, a.len));
}

static void post_check(const struct list *list, const struct list_message *message)
{
	struct keel_buffer out = { 0 };
	struct list_message copy;

	require(!list_post_write(&out, list, message, &(struct list_stamp){ ID, NOW }));
	require(!list_message_read(&copy, list, &arrival, out.data, out.len));
	require(copy.looped && !copy.forged && copy.message_id.at && text_equal(copy.body, message->body));
	require(list->from == LIST_FROM_AUTHOR || !strcmp(copy.author, list->address));
	keel_buffer_free(&out);
}

static void notices_check(const struct list *list, const struct list_message *message)
{
	for (enum list_notice_kind kind = LIST_NOTICE_HELP; kind <= LIST_NOTICE_SUSPENDED; kind++) {
		const struct list_notice notice = { kind, { ID, NOW }, message->author, ID, LIST_REASON_RATE, message };
		struct keel_buffer out = { 0 };
		struct list_message copy;

		require(!list_notice_write(&out, list, &notice));
		require(!list_message_read(&copy, list, &arrival, out.data, out.len));
		require(copy.looped && (copy.replied || copy.generated) && list_message_word(&copy) == LIST_WORD_NONE);
		require(kind == LIST_NOTICE_MODERATE || keel_is_utf8(out.data, out.len));
		keel_buffer_free(&out);
	}
}

static int address_check(const char *text, size_t n, size_t line, void *input)
{
	const struct message_text *file = input;

	require(text >= (const char *)file->at && text + n <= (const char *)file->at + file->len && line);
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct list_message message;
	struct list_person person;
	struct list list;
	enum list_command command;

	require(!list_init(&list, "team@example.org"));
	require(!list_message_read(&message, &list, &arrival, data, size));
	require(!*message.author || list_address_is_plain(message.author));
	require(list_message_word(&message) >= 0 && list_message_is_hard_bounce(&message) >= 0);
	list_post_command(&message);
	for (list.from = LIST_FROM_LIST; list.from <= LIST_FROM_AUTHOR; list.from++)
		post_check(&list, &message);
	notices_check(&list, &message);
	list_file_parse((const char *)data, size, address_check, &(struct message_text){ data, size });
	command = list_detail_parse(&list, (const char *)data, size < 26 ? size : 26, NOW).command;
	require(command < LIST_COMMAND_CONFIRM_JOIN || command >= LIST_COMMAND_UNKNOWN);
	list_person_decode(&person, data, size);
	list_settings_decode(&list, data, size);
	return 0;
}

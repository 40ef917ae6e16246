// SPDX-License-Identifier: GPL-2.0-or-later
/* The input as a message, as a front's answer, and as a stored model or sender list. */
#include <stdlib.h>
#include <unistr.h>

#include "porcupined/filter/junk/extract.h"
#include "porcupined/filter/junk/sender.h"
#include "porcupined/filter/junk/sender_typed.h"
#include "tools/lib/keel/cleanup.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void words_check(const struct junk_extract *extract)
{
	if (!extract)
		abort();
	for (uint32_t i = 0; i < extract->count; i++) {
		const char *text = extract->words[i].text;

		if (u8_check((const uint8_t *)text, strlen(text)) || strpbrk(text, "\r\n\t ;=\x1b"))
			abort();
	}
}

/* The core must accept the entries of any header. */
static void senders_check(const uint8_t *data, size_t size)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer entries = { 0 }, value = { 0 }, list = { 0 };
	struct sender sender;

	if (sender_read(&sender, size % 2 ? "SRS0=x@example.org" : "", data, size))
		sender_correct(&sender, SENDER_RESCUED, &entries);
	if (sender_list_format(&entries, &value) || sender_list_parse(&value, &list) || list.len != entries.len)
		abort();
	keel_buffer_append(&value, data, size);
	sender_list_parse(&value, &list);
	keel_buffer_clear(&value);
	sender_typed_keys_read(&value, "a@b.example", data, size, sender_header_is_automatic(data, size));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer answer = { 0 };
	KEEL_CLEANUP(junk_model_exit) struct junk_model model = { 0 };
	const struct junk_extract *extract;

	senders_check(data, size);
	if (!junk_extract_write((struct message_text){ data, size }, &answer))
		words_check(junk_extract_read(&answer));
	keel_buffer_clear(&answer);
	keel_buffer_append(&answer, data, size);
	extract = junk_extract_read(&answer);
	for (uint32_t i = 0; extract && i < extract->count; i++)
		if (extract->words[i].slot >= JUNK_SLOTS)
			abort();
	if (!junk_model_decode(&model, data, size) && model.domains.len && model.weights.len != JUNK_SLOTS)
		abort();
	return 0;
}

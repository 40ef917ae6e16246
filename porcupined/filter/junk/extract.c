// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/junk/extract.h"

#include <stdio.h>

#include "porcupined/filter/junk/score.h"
#include "porcupined/mail/value/address.h"
#include "porcupined/message/address.h"

static int author_take(const struct message_address *address, void *arg)
{
	struct junk_extract *extract = arg;
	char domain[256], canonical[256];

	if (!address->domain.len || address->domain.len >= sizeof(domain))
		return 0;
	snprintf(domain, sizeof(domain), "%.*s", (int)address->domain.len, (const char *)address->domain.at);
	extract->domain = junk_domain_hash(address_domain(domain, canonical) ? domain : canonical);
	extract->author = junk_hash(extract->domain, address->local.at, address->local.len);
	return 1;
}

static bool value_has(struct message_text value, const char *text)
{
	return value.len && memmem(value.at, value.len, text, strlen(text));
}

static uint32_t verdict_read(const struct message_field *field)
{
	if (!message_text_is(field->name, "Authentication-Results"))
		return 0;
	if (value_has(field->value, " policy.dmarc=quarantine") || value_has(field->value, " policy.dmarc=reject"))
		return JUNK_EXTRACT_FORGED;
	return 0;
}

static void header_read(struct junk_extract *extract, struct message_text message)
{
	struct message_field field;
	struct keel_cursor header;
	bool is_own = true;

	for (keel_cursor_init(&header, message.at, message.len); message_field_next(&header, &field);) {
		/* The sender may have written anything below the first Received field. */
		if (message_text_is(field.name, "Received"))
			is_own = false;
		if (is_own)
			extract->flags |= verdict_read(&field);
		if (!extract->author && message_text_is(field.name, "From"))
			message_addresses_each(field.value, author_take, extract);
	}
}

static void word_append(const struct junk_word *word, void *out)
{
	struct junk_word copy;

	memset(&copy, 0, sizeof(copy));
	copy.slot = word->slot;
	copy.place = word->place;
	memcpy(copy.text, word->text, strlen(word->text));
	keel_buffer_append(out, &copy, sizeof(copy));
}

int junk_extract_write(struct message_text message, struct keel_buffer *out)
{
	struct junk_extract extract = { .flags = junk_field_says_junk(message) ? JUNK_EXTRACT_SUSPECT : 0 };
	int ret;

	header_read(&extract, message);
	keel_buffer_append(out, &extract, sizeof(extract));
	ret = junk_words_each(message, word_append, out);
	if (ret || out->failed)
		return ret ? ret : out->failed;
	extract.count = (uint32_t)((out->len - sizeof(extract)) / sizeof(struct junk_word));
	memcpy(out->data, &extract, sizeof(extract));
	return 0;
}

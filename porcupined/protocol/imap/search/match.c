// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/search/match.h"

#include <errno.h>
#include <strings.h>

#include "porcupined/message/address.h"
#include "porcupined/message/file_name.h"
#include "porcupined/message/finder.h"
#include "porcupined/message/grams.h"
#include "porcupined/message/text.h"
#include "porcupined/message/word.h"
#include "porcupined/protocol/imap/content/part.h"

#define PART_COST 1024 /* octets that take as long to match as a converter takes to open */

static struct keel_cursor cursor_of(const void *octets, size_t n)
{
	struct keel_cursor cursor;

	keel_cursor_init(&cursor, octets, n);
	return cursor;
}

static bool is_name(struct message_text name, const struct imap_text *wanted)
{
	return name.len == wanted->len && !strncasecmp((const char *)name.at, (const char *)wanted->at, wanted->len);
}

int64_t imap_match_sent(const struct imap_content *c)
{
	struct keel_cursor header = cursor_of(c->fields.data, c->fields.len);
	struct message_field field;
	int64_t time;
	int zone;

	while (message_field_next(&header, &field)) {
		if (!message_text_is(field.name, "Date"))
			continue;
		if (message_date_parse((const char *)field.value.at, field.value.len, &time, &zone))
			break;
		time += 60 * (int64_t)zone;
		return time / 86400 - (time % 86400 < 0);
	}
	return 0;
}

/* True if there was an error. */
static bool failed(struct imap_content *c, int ret)
{
	if (ret)
		c->error = ret;
	return ret;
}

/* The decoded text of a value, or of the whole line, goes to the finder. */
static bool feed(struct imap_content *c, struct message_finder *finder, struct message_text text)
{
	struct keel_buffer decoded;

	keel_buffer_init(&decoded, 0);
	if (!failed(c, message_word_decode(&decoded, text.at, text.len)))
		message_finder_feed(finder, decoded.data, decoded.len);
	message_finder_end(finder);
	keel_buffer_free(&decoded);
	return message_finder_found(finder);
}

static int address_feed(const struct message_address *address, void *finder)
{
	if (!address->domain.len)
		return 0;
	message_finder_feed(finder, address->local.at, address->local.len);
	message_finder_feed(finder, "@", 1);
	message_finder_feed(finder, address->domain.at, address->domain.len);
	message_finder_end(finder);
	return message_finder_found(finder);
}

/* An address may be written with comments, quotes or spaces inside; ENVELOPE shows it without them. */
static bool addresses_match(struct imap_content *c, struct message_finder *finder, const struct message_field *field)
{
	static const char *const names[] = { "From", "To", "Cc", "Bcc" };
	int ret = 0;

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (message_text_is(field->name, names[i]))
			ret = message_addresses_each(field->value, address_feed, finder);
	failed(c, ret < 0 ? ret : 0);
	return ret > 0;
}

static bool file_names_match(struct imap_content *c, struct message_finder *finder, const struct message_field *field)
{
	struct keel_buffer names = { 0 };

	if (!message_text_is(field->name, "Content-Type") && !message_text_is(field->name, "Content-Disposition"))
		return false;
	if (!failed(c, message_file_names_append(&names, field->value)))
		message_finder_feed(finder, names.data, names.len);
	message_finder_end(finder);
	keel_buffer_free(&names);
	return message_finder_found(finder);
}

static bool value_matches(struct imap_content *c, struct message_finder *finder, const struct message_field *field)
{
	return feed(c, finder, field->value) || addresses_match(c, finder, field);
}

static bool fields_match(struct imap_content *c, struct message_finder *finder, struct keel_cursor header,
			 const struct imap_text *name)
{
	struct message_field field;
	bool found = false;

	while (!found && message_field_next(&header, &field) && !failed(c, imap_content_work(c, field.lines.len))) {
		if (!name)
			found = feed(c, finder, field.lines) || file_names_match(c, finder, &field);
		else if (is_name(field.name, name))
			found = value_matches(c, finder, &field);
	}
	return found;
}

static bool finder_begin(struct imap_content *c, struct message_finder *finder, const struct imap_text *text)
{
	if (failed(c, message_finder_init(finder, text->at, text->len, c->is_loose)))
		return false;
	message_finder_collect(finder, c->grams);
	c->worked += text->len;
	return true;
}

bool imap_match_header(struct imap_content *c, const struct keel_buffer *fields, const struct imap_text *name,
		       const struct imap_text *text)
{
	struct message_finder finder;
	bool found;

	if (!finder_begin(c, &finder, text))
		return false;
	found = fields_match(c, &finder, cursor_of(fields->data, fields->len), name);
	message_finder_free(&finder);
	return found;
}

/* ---- bodies --------------------------------------------------------------------------------------------- */

static bool read_failed(struct imap_content *c, int ret)
{
	imap_content_require(c, ret);
	return ret;
}

static bool match_part(struct imap_content *c, uint32_t i, struct message_text_finder *finder)
{
	const struct message_part *part = message_structure_part(&c->structure, i);
	const uint8_t *data;
	ssize_t n = 0;

	if (read_failed(c, imap_content_seek(c, part->body, part->end)))
		return false;
	while (c->at < part->end && !message_text_finder_found(finder)) {
		const uint64_t left = part->end - c->at;

		n = imap_content_next(c, left < IMAP_YIELD_WORK ? left : IMAP_YIELD_WORK, &data);
		if (n < 0)
			read_failed(c, (int)n);
		if (n <= 0 || failed(c, message_text_finder_feed(finder, data, (size_t)n)))
			return false;
	}
	failed(c, message_text_finder_end(finder));
	return message_text_finder_found(finder);
}

bool imap_match_body(struct imap_content *c, const struct imap_text *text)
{
	const uint32_t n = message_structure_count(&c->structure);
	struct imap_part_type type;
	struct message_text_finder finder;
	bool begun = false, found = false;

	for (uint32_t i = 0; i < n && !found && !c->error; i++) {
		if (failed(c, imap_content_work(c, PART_COST + message_structure_header(&c->structure, i).len)))
			break;
		if (message_structure_part(&c->structure, i)->kind != MESSAGE_PART_LEAF)
			continue;
		imap_part_describe(&c->structure, i, &type);
		if (!type.text && !type.message)
			continue;
		if (failed(c, begun ? message_text_finder_next(&finder, type.encoding, type.charset)
				    : message_text_finder_init(&finder, type.encoding, type.charset, text->at,
							       text->len, c->is_loose)))
			break;
		begun = true;
		finder.is_html = type.html;
		message_finder_collect(&finder.finder, c->grams);
		found = match_part(c, i, &finder);
	}
	if (begun)
		message_text_finder_free(&finder);
	return found;
}

bool imap_match_text(struct imap_content *c, const struct imap_text *text)
{
	struct message_finder finder;
	bool found;

	if (!finder_begin(c, &finder, text))
		return false;
	found = fields_match(c, &finder, cursor_of(c->head.data, c->head.len), NULL);
	for (uint32_t i = 1; !found && !c->error && i < message_structure_count(&c->structure); i++) {
		const struct message_text header = message_structure_header(&c->structure, i);

		found = fields_match(c, &finder, cursor_of(header.at, header.len), NULL);
	}
	message_finder_free(&finder);
	return found || imap_match_body(c, text);
}

/* ---- grams ---- */

/* A name that is in every message's To field should not make each a candidate for FROM. */
uint32_t imap_match_zone(const struct imap_text *field)
{
	static const char *const names[] = { "From", "To", "Cc", "Bcc", "Subject" };

	for (uint32_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (message_text_is((struct message_text){ field->at, field->len }, names[i]))
			return i + 1;
	return 0;
}

void imap_match_collect(struct imap_content *c, struct message_grams *grams)
{
	static const struct imap_text nothing;
	struct keel_cursor header = cursor_of(c->head.data, c->head.len);
	struct message_finder finder;
	struct message_field field;

	c->grams = grams;
	if (finder_begin(c, &finder, &nothing)) {
		while (message_field_next(&header, &field)) {
			grams->zone = imap_match_zone(&(struct imap_text){ field.name.at, field.name.len });
			value_matches(c, &finder, &field);
		}
		message_finder_free(&finder);
	}
	grams->zone = 0;
	imap_match_text(c, &nothing);
	c->grams = NULL;
}

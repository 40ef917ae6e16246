// SPDX-License-Identifier: GPL-2.0-or-later
/* The editheader extension (RFC 5293). An edit writes a new header, so earlier actions keep theirs. */
#include "porcupined/filter/sieve/run.h"
#include "porcupined/filter/sieve/writer.h"
#include "tools/lib/keel/cleanup.h"

#define NAME_MAX_BYTES 256
#define LINE_MAX_BYTES 998

bool sieve_field_name_check(struct sieve_task *task, struct message_text name)
{
	bool valid = name.len && name.len <= NAME_MAX_BYTES;

	for (size_t i = 0; i < name.len; i++)
		valid &= name.at[i] > ' ' && name.at[i] < 0x7f && name.at[i] != ':';
	if (!valid)
		return sieve_fail(task, "\"%.*s\" is not a field name: use printable ASCII without spaces and colons",
				  SIEVE_SHOWN(name));
	return true;
}

static void header_replace(struct sieve_run *run, struct keel_buffer *header)
{
	struct message_text text;

	sieve_charge_scan(&run->task, header->len);
	text = sieve_text_take(&run->task, header);
	if (run->task.status)
		return;
	run->header = text;
	run->indexed = false;
}

/* Returns the position before the empty line, if the header has one. */
static size_t header_end(struct message_text header)
{
	if (header.len >= 3 && !memcmp(header.at + header.len - 3, "\n\r\n", 3))
		return header.len - 2;
	return header.len;
}

static void field_append(struct sieve_run *run, struct keel_buffer *out, struct message_text name,
			 struct message_text value)
{
	keel_buffer_append(out, name.at, name.len);
	keel_buffer_putc(out, ':');
	if (sieve_text_is_ascii(value) && name.len + 2 + value.len <= LINE_MAX_BYTES) {
		keel_buffer_putc(out, ' ');
		sieve_line_append(out, value);
	} else {
		keel_buffer_clear(&run->scratch);
		sieve_line_append(&run->scratch, sieve_text(sieve_text_export(&run->task, value)));
		sieve_status(&run->task, run->scratch.failed);
		sieve_encoded_words_append(out, sieve_text_of(&run->scratch));
	}
	keel_buffer_puts(out, "\r\n");
}

void sieve_addheader_run(struct sieve_run *run, const struct sieve_node *node)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out = { 0 };
	const struct message_text name = sieve_string_expand(run, node->arguments[0]), header = run->header;
	const struct message_text value = sieve_text_limit(sieve_string_expand(run, node->keys), SIEVE_VALUE_MAX);
	const size_t at = node->tags & TAG(LAST_EDIT) ? header_end(header) : run->input->front;

	if (!sieve_field_name_check(&run->task, name))
		return;
	keel_buffer_append(&out, header.at, at);
	if (at && header.at[at - 1] != '\n')
		keel_buffer_puts(&out, "\r\n");
	field_append(run, &out, name, sieve_text_trim(value));
	keel_buffer_append(&out, header.at + at, header.len - at);
	header_replace(run, &out);
}

/* The fields in front are no part of the message. */
static struct sieve_field *editable_next(struct sieve_run *run, struct message_text name, struct sieve_field *field)
{
	do
		field = sieve_field_next(run, name, field);
	while (field && field->name.at < run->header.at + run->input->front);
	return field;
}

/* Returns the position of the field that :index names, counted from 1; 0 without the tag. */
static uint64_t position_find(struct sieve_run *run, const struct sieve_node *node, struct message_text name)
{
	const struct sieve_option *index = sieve_option_find(node, SIEVE_TAG_INDEX_EDIT);
	uint64_t n = 0;

	if (!index)
		return 0;
	if (!(node->tags & TAG(LAST_EDIT)))
		return index->number;
	for (struct sieve_field *field = NULL; (field = editable_next(run, name, field));)
		n++;
	return index->number > n ? UINT64_MAX : n + 1 - index->number;
}

/* Returns the offset after the line end of a field. */
static size_t field_end(struct message_text header, const struct sieve_field *field)
{
	size_t at = (size_t)(field->name.at - header.at);

	do {
		const uint8_t *end = memchr(header.at + at, '\n', header.len - at);

		at = end ? (size_t)(end - header.at) + 1 : header.len;
	} while (at < header.len && sieve_is_among(header.at[at], " \t"));
	return at;
}

void sieve_deleteheader_run(struct sieve_run *run, const struct sieve_node *node)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out = { 0 };
	const struct message_text name = sieve_string_expand(run, node->arguments[0]), header = run->header;
	const uint64_t position = position_find(run, node, name);
	struct sieve_match match;
	size_t copied = 0;
	uint64_t n = 0;

	if (!sieve_field_name_check(&run->task, name))
		return;
	/* RFC 5293 6: these stop loops. */
	if (message_text_is(name, "Received") || message_text_is(name, "Auto-Submitted") ||
	    message_text_is(name, "Delivered-To"))
		return;
	sieve_match_init(&match, run, node);
	for (struct sieve_field *field = NULL; (field = editable_next(run, name, field));) {
		if (position && ++n != position)
			continue;
		match.found = false;
		match.count = 0;
		if (node->keys) {
			sieve_match_feed(&match, sieve_field_text(run, field));
			if (!sieve_match_end(&match))
				continue;
		}
		keel_buffer_append(&out, header.at + copied, (size_t)(field->name.at - header.at) - copied);
		copied = field_end(header, field);
	}
	if (!copied)
		return;
	keel_buffer_append(&out, header.at + copied, header.len - copied);
	header_replace(run, &out);
}

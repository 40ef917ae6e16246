// SPDX-License-Identifier: GPL-2.0-or-later
/* The body test (RFC 5173). The decoded text of the last selection of parts is kept for the next test. */
#include <stdio.h>

#include "porcupined/message/charset.h"
#include "porcupined/message/parameter.h"
#include "porcupined/message/preview.h"
#include "porcupined/message/structure.h"
#include "porcupined/message/transfer.h"
#include "porcupined/filter/sieve/run.h"

#define CHUNK 32768
#define READ_BYTES 32  /* that are read and decoded in one step */
#define PART_STEPS 200 /* for opening a converter */
#define TOKEN_MAX 64

struct sieve_body {
	struct message_structure structure;
	const struct sieve_node *selection; /* the test whose parts are in text */
	struct keel_buffer text;
	struct keel_buffer ends; /* size_t: where each value ends in text */
	struct keel_buffer chunk, decoded;
};

struct part_type {
	struct message_text type, subtype;
	char encoding[TOKEN_MAX], charset[TOKEN_MAX];
};

static bool chunk_read(struct sieve_run *run, uint64_t offset, uint64_t end)
{
	struct keel_buffer *chunk = &run->body->chunk;
	const size_t n = end - offset < CHUNK ? (size_t)(end - offset) : CHUNK;

	keel_buffer_clear(chunk);
	if (!sieve_charge(&run->task, 1 + n / READ_BYTES) || !sieve_status(&run->task, keel_buffer_reserve(chunk, n)))
		return false;
	chunk->len = n;
	return sieve_status(&run->task, run->input->read(run->input->arg, offset, chunk->data, n));
}

static bool structure_scan(struct sieve_run *run)
{
	const uint64_t end = run->input->size;
	struct sieve_body *body = run->body = sieve_alloc(&run->task, sizeof(*body));

	if (!body)
		return false;
	/* The sender chooses the size, and must not be able to exhaust the steps with it. */
	if (run->task.steps_max >= SIEVE_STEPS_MAX && !run->body_granted)
		run->task.steps_max += end * SIEVE_STEPS_PER_BYTE;
	run->body_granted = true;
	message_structure_init(&body->structure);
	for (uint64_t offset = 0; offset < end && chunk_read(run, offset, end); offset += body->chunk.len)
		sieve_status(&run->task, message_structure_feed(&body->structure, body->chunk.data, body->chunk.len));
	return sieve_status(&run->task, message_structure_end(&body->structure));
}

static void token_copy(char out[TOKEN_MAX], struct message_text token)
{
	snprintf(out, TOKEN_MAX, "%.*s", (int)token.len, token.at ? (const char *)token.at : "");
}

static void part_describe(struct sieve_run *run, uint32_t i, struct part_type *type)
{
	const struct message_text header = message_structure_header(&run->body->structure, i);
	const bool nested = message_structure_part(&run->body->structure, i)->kind == MESSAGE_PART_NESTED;
	struct message_field field;
	struct message_value value;
	struct keel_cursor cursor;
	bool typed = false;

	*type = (struct part_type){ sieve_text(nested ? "message" : "text"), sieve_text(nested ? "rfc822" : "plain") };
	sieve_charge_scan(&run->task, header.len);
	keel_cursor_init(&cursor, header.at, header.len);
	while (message_field_next(&cursor, &field)) {
		if (!*type->encoding && message_text_is(field.name, "Content-Transfer-Encoding")) {
			message_value_read(&value, field.value);
			token_copy(type->encoding, value.type);
		}
		if (typed || !message_text_is(field.name, "Content-Type"))
			continue;
		typed = true;
		message_value_read(&value, field.value);
		if (value.type.at && value.subtype.at) {
			type->type = value.type;
			type->subtype = value.subtype;
		}
		for (unsigned j = 0; j < value.count; j++)
			if (message_text_is(value.parameter[j].name, "charset"))
				token_copy(type->charset, value.parameter[j].value);
	}
}

static bool type_is_markup(const struct part_type *type)
{
	return message_text_is(type->subtype, "html") || message_text_is(type->subtype, "xhtml+xml");
}

static bool type_is_selected(struct sieve_run *run, const struct sieve_string *list, const struct part_type *type)
{
	if (!list)
		return message_text_is(type->type, "text") || type_is_markup(type);
	for (; list && sieve_charge_scan(&run->task, list->text.len); list = list->next) {
		struct message_text subtype = sieve_string_expand(run, list);
		const struct message_text wanted = sieve_text_split(&subtype, '/');

		if (!wanted.len && !subtype.at)
			return true;
		if (sieve_text_equal(wanted, type->type) && (!subtype.at || sieve_text_equal(subtype, type->subtype)))
			return true;
	}
	return false;
}

/* Appends the bytes start..end of the message to the text. A type has them decoded. */
static void range_append(struct sieve_run *run, uint64_t start, uint64_t end, const struct part_type *type)
{
	const bool textual = type && (message_text_is(type->type, "text") || type_is_markup(type));
	struct sieve_body *body = run->body;
	struct keel_buffer *bytes = textual ? &body->decoded : &body->text;
	struct message_transfer transfer;
	struct message_charset charset;

	if (!sieve_charge(&run->task, PART_STEPS) ||
	    !sieve_status(&run->task, message_charset_init(&charset, textual ? type->charset : NULL)))
		return;
	message_transfer_init(&transfer, type ? type->encoding : NULL);
	while (start < end && chunk_read(run, start, end)) {
		start += body->chunk.len;
		sieve_charge(&run->task, body->chunk.len / (charset.converter ? 1 : SIEVE_SCAN_BYTES));
		keel_buffer_clear(&body->decoded);
		message_transfer_feed(&transfer, body->chunk.data, body->chunk.len, bytes);
		if (start == end)
			message_transfer_end(&transfer, bytes);
		if (sieve_status(&run->task, bytes->failed) && textual && bytes->len)
			message_charset_feed(&charset, bytes->data, bytes->len, &body->text);
	}
	sieve_status(&run->task, message_charset_end(&charset, &body->text));
	message_charset_free(&charset);
}

static void value_end(struct sieve_run *run)
{
	struct sieve_body *body = run->body;

	sieve_status(&run->task, keel_buffer_append(&body->ends, &body->text.len, sizeof(body->text.len)));
}

/* RFC 5173 5.2: the values of a multipart are its prologue and its epilogue. */
static void multipart_append(struct sieve_run *run, const struct message_part *part)
{
	const struct message_part *child = message_structure_part(&run->body->structure, part->child);
	struct keel_buffer *text = &run->body->text;
	size_t start = text->len, skip;

	range_append(run, part->body, child->header, NULL);
	text->len -= text->len > start;
	while (text->len > start && text->data[text->len - 1] != '\n')
		text->len--;
	text->len -= text->len > start;
	text->len -= text->len > start && text->data[text->len - 1] == '\r';
	value_end(run);

	while (child->next)
		child = message_structure_part(&run->body->structure, child->next);
	start = text->len;
	range_append(run, child->end, part->end, NULL);
	for (skip = start + 2; skip < text->len && text->data[skip] != '\n';)
		skip++;
	if (++skip < text->len)
		memmove(text->data + start, text->data + skip, text->len - skip);
	text->len = start + (skip < text->len ? text->len - skip : 0);
	if (text->len > start)
		value_end(run);
}

static void markup_remove(struct sieve_run *run, size_t start)
{
	struct keel_buffer *text = &run->body->text, *plain = &run->body->decoded;

	if (text->len == start || !sieve_charge(&run->task, text->len - start))
		return;
	keel_buffer_clear(plain);
	sieve_status(&run->task, message_html_append(plain, sieve_text_slice(sieve_text_of(text), start, text->len)));
	text->len = start;
	sieve_status(&run->task, keel_buffer_append(text, plain->data, plain->len));
}

static void part_append(struct sieve_run *run, const struct sieve_string *types, uint32_t i)
{
	const struct message_part *part = message_structure_part(&run->body->structure, i);
	const size_t start = run->body->text.len;
	struct part_type type;

	part_describe(run, i, &type);
	if (!type_is_selected(run, types, &type))
		return;
	if (part->kind == MESSAGE_PART_MULTIPART) {
		multipart_append(run, part);
		return;
	}
	if (part->kind == MESSAGE_PART_NESTED) {
		part = message_structure_part(&run->body->structure, part->child);
		range_append(run, part->header, part->body, NULL);
	} else {
		range_append(run, part->body, part->end, &type);
		if (!types && type_is_markup(&type))
			markup_remove(run, start);
	}
	value_end(run);
}

static bool body_exists(const struct sieve_body *body)
{
	const struct message_part *message = message_structure_part(&body->structure, 0);
	const struct message_text header = message_structure_header(&body->structure, 0);

	/* RFC 5173 4: an empty body needs the empty line. */
	return message->end > message->body || (header.len >= 3 && !memcmp(header.at + header.len - 3, "\n\r\n", 3));
}

static void selection_load(struct sieve_run *run, const struct sieve_node *node)
{
	struct sieve_body *body = run->body;
	const struct message_part *message = message_structure_part(&body->structure, 0);

	if (body->selection && !((body->selection->tags | node->tags) & TAG(CONTENT)) &&
	    !((body->selection->tags ^ node->tags) & TAG(RAW)))
		return;
	body->selection = node;
	keel_buffer_clear(&body->text);
	keel_buffer_clear(&body->ends);
	if (!body_exists(body))
		return;
	if (node->tags & TAG(RAW)) {
		range_append(run, message->body, message->end, NULL);
		value_end(run);
		return;
	}
	for (uint32_t i = 0; i < message_structure_count(&body->structure); i++)
		if (!run->task.status)
			part_append(run, sieve_option_strings(node, SIEVE_TAG_CONTENT), i);
}

void sieve_body_feed(struct sieve_match *match)
{
	struct sieve_run *run = match->run;
	const size_t *ends;

	if (run->task.status || !run->input->read || (!run->body && !structure_scan(run)))
		return;
	selection_load(run, match->node);
	ends = (const size_t *)run->body->ends.data;
	for (size_t i = 0; i < run->body->ends.len / sizeof(*ends); i++)
		if (sieve_match_feed(match,
				     sieve_text_slice(sieve_text_of(&run->body->text), i ? ends[i - 1] : 0, ends[i])))
			return;
}

void sieve_body_free(struct sieve_body *body)
{
	if (!body)
		return;
	message_structure_free(&body->structure);
	keel_buffer_free(&body->text);
	keel_buffer_free(&body->ends);
	keel_buffer_free(&body->chunk);
	keel_buffer_free(&body->decoded);
}

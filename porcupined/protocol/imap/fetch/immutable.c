// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/fetch/immutable.h"

#include "porcupined/protocol/imap/fetch/attribute.h"
#include "porcupined/protocol/imap/session.h"

#define LINE_MAX_BYTES 1024u

/* "*" and a number beyond the view are ways to ask for new mail. */
static bool known_set_take(const struct imap_view *view, struct imap_cursor *c, bool by_uid)
{
	const uint64_t last = by_uid ? imap_view_at(view, view->told - 1)->uid : view->told;
	uint64_t number;

	do {
		if (!imap_take_number(c, &number) || number > last)
			return false;
	} while (imap_take(c, ',') || imap_take(c, ':'));
	return true;
}

/* A FETCH of nothing but UIDs is a way to ask for expunges. */
static bool attributes_are_immutable(const struct keel_buffer *attributes)
{
	const struct imap_attribute *a = (const void *)attributes->data;
	bool has_data = false;

	for (size_t i = 0; i < attributes->len / sizeof(*a); i++) {
		if (a[i].kind == IMAP_ATTRIBUTE_FLAGS || a[i].kind == IMAP_ATTRIBUTE_MODSEQ)
			return false;
		if (a[i].kind >= IMAP_ATTRIBUTE_SECTION && !a[i].peek)
			return false;
		has_data |= a[i].kind != IMAP_ATTRIBUTE_UID;
	}
	return has_data;
}

static bool command_is_immutable(const struct imap_view *view, struct imap_cursor *c)
{
	struct keel_buffer attributes = { 0 }, names = { 0 };
	bool by_uid, is_immutable = false;
	struct imap_text tag;

	if (!imap_take_tag(c, IMAP_TAG_MAX, &tag) || !imap_take(c, ' '))
		return false;
	by_uid = imap_take_word(c, "UID");
	if (by_uid && !imap_take(c, ' '))
		return false;
	if (!imap_take_word(c, "FETCH") || !imap_take(c, ' '))
		return false;
	if (!known_set_take(view, c, by_uid) || !imap_take(c, ' '))
		return false;
	if (imap_attributes_take(c, &attributes, &names) == IMAP_REASON_NONE)
		is_immutable = c->at == c->end && attributes_are_immutable(&attributes);
	keel_buffer_free(&attributes);
	keel_buffer_free(&names);
	return is_immutable;
}

size_t imap_immutable_fetch_length(const struct imap_session *s, const uint8_t *input, size_t len)
{
	const bool awaits_command = s->mode == IMAP_MODE_COMMAND && !s->line.len && !s->skipping;
	uint8_t line[LINE_MAX_BYTES]; /* parsing unquotes strings in place */
	const uint8_t *end;

	if (!awaits_command || !len)
		return 0;
	/* The rights on another user's mailbox can change. */
	if (s->view.shared || !s->view.told)
		return 0;
	end = memmem(input, len < sizeof(line) ? len : sizeof(line), "\r\n", 2);
	if (!end)
		return 0;
	len = (size_t)(end - input);
	if (memchr(input, '\n', len))
		return 0;
	memcpy(line, input, len);
	return command_is_immutable(&s->view, &(struct imap_cursor){ line, line + len }) ? len + 2 : 0;
}

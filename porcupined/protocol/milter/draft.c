// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/milter/draft.h"

#include <errno.h>
#include <strings.h>

#include "porcupined/message/message.h"
#include "porcupined/protocol/smtp/path.h"

int milter_draft_set_sender(struct milter_draft *draft, const char *address)
{
	draft->sender = draft->texts.len;
	return keel_buffer_append(&draft->texts, address, strlen(address) + 1);
}

int milter_draft_list_recipient(struct milter_draft *draft, const char *address)
{
	const struct milter_recipient row = { .address = draft->texts.len };

	return keel_buffer_append(&draft->texts, address, strlen(address) + 1)
		       ?: keel_buffer_append(&draft->recipients, &row, sizeof(row));
}

int milter_draft_copy(struct milter_draft *to, const struct milter_draft *from)
{
	*to = *from;
	to->header = (struct milter_header){ 0 };
	to->texts = to->recipients = (struct keel_buffer){ 0 };
	keel_buffer_append(&to->texts, from->texts.data, from->texts.len);
	keel_buffer_append(&to->recipients, from->recipients.data, from->recipients.len);
	return to->texts.failed || to->recipients.failed ? -ENOMEM : milter_header_copy(&to->header, &from->header);
}

void milter_draft_free(struct milter_draft *draft)
{
	milter_header_free(&draft->header);
	keel_buffer_free(&draft->texts);
	keel_buffer_free(&draft->recipients);
	*draft = (struct milter_draft){ 0 };
}

/* Appends the address to the texts, in the form that the received ones have. */
static int path_keep(struct milter_draft *draft, const char *text, enum smtp_path_kind kind)
{
	struct keel_buffer store = { 0 };
	enum smtp_reason reason;
	struct smtp_path path;
	struct keel_cursor c;

	if (!*text)
		text = "<>";
	keel_cursor_init(&c, text, strlen(text));
	reason = smtp_path_parse(&c, kind, &store, &path);
	if (reason == SMTP_REASON_NONE)
		message_address_append(&draft->texts, path.local, path.domain);
	keel_buffer_free(&store);
	if (reason == SMTP_REASON_NO_MEMORY)
		return -ENOMEM;
	return reason != SMTP_REASON_NONE || keel_cursor_left(&c) ? -EINVAL : keel_buffer_putc(&draft->texts, '\0');
}

int milter_draft_change_sender(struct milter_draft *draft, const char *path)
{
	draft->sender = draft->texts.len;
	draft->sender_changed = true;
	return path_keep(draft, path, SMTP_PATH_REVERSE);
}

/* Marks the recipients that equal the last text, which is at offset, and drops that text if there was one. */
static bool recipients_mark(struct milter_draft *draft, size_t offset, bool removed)
{
	size_t n;
	struct milter_recipient *rows = milter_draft_recipients(draft, &n);
	bool found = false;

	for (size_t i = 0; i < n; i++) {
		if (strcasecmp(milter_draft_text(draft, rows[i].address), milter_draft_text(draft, offset)) != 0)
			continue;
		rows[i].removed = removed;
		found = true;
	}
	if (found)
		draft->texts.len = offset;
	return found;
}

int milter_draft_add_recipient(struct milter_draft *draft, const char *path)
{
	const struct milter_recipient row = { .address = draft->texts.len, .added = true };
	const int ret = path_keep(draft, path, SMTP_PATH_FORWARD);

	if (ret || recipients_mark(draft, row.address, false))
		return ret;
	return draft->added++ == MILTER_ADDED_MAX ? -E2BIG : keel_buffer_append(&draft->recipients, &row, sizeof(row));
}

int milter_draft_remove_recipient(struct milter_draft *draft, const char *path)
{
	const size_t offset = draft->texts.len;
	const int ret = path_keep(draft, path, SMTP_PATH_FORWARD);

	if (!ret)
		recipients_mark(draft, offset, true);
	return ret;
}

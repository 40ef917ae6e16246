// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * XCOLLEAGUES LIMIT TEXT, the webmail's search in the address book. The response is one string with a line for each
 * entry: the address, a tab and the name. A domain without an address book gives no response.
 */
#include <errno.h>

#include "porcupined/protocol/imap/session.h"
#include "porcupined/protocol/imap/string.h"

static bool arguments_take(struct imap_cursor *c, uint64_t *limit, struct imap_text *text)
{
	if (!imap_take_number(c, limit))
		return false;
	return imap_take(c, ' ') && imap_take_astring(c, text) && c->at == c->end;
}

IMAP_HANDLER(imap_colleagues)
{
	struct keel_buffer text = { 0 }, lines = { 0 };
	struct imap_text given;
	uint64_t limit;
	int ret = -EOPNOTSUPP;

	if (!arguments_take(c, &limit, &given)) {
		imap_error(s, IMAP_REASON_SYNTAX, out);
		return;
	}
	keel_buffer_append(&text, given.at, given.len);
	if (keel_buffer_putc(&text, '\0'))
		ret = -ENOMEM;
	else if (s->backend->colleagues)
		ret = s->backend->colleagues(s->arg, (const char *)text.data, limit, &lines);
	if (!ret) {
		keel_buffer_puts(out, "* XCOLLEAGUES ");
		imap_string_append(out, lines.data, lines.len);
		keel_buffer_puts(out, "\r\n");
	}
	keel_buffer_free(&text);
	keel_buffer_free(&lines);
	/* A domain without an address book is no fault, so it must not count as a refusal. */
	if (ret == -EACCES)
		ret = 0;
	if (ret == -EOPNOTSUPP)
		imap_error(s, IMAP_REASON_UNKNOWN_COMMAND, out);
	else
		imap_end(s, ret, out);
}

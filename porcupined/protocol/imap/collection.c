// SPDX-License-Identifier: GPL-2.0-or-later
/* XCOLLECTION, for the webmail only: a line of JSON each way. See admin/collection/request.h. */
#include <errno.h>

#include "porcupined/protocol/imap/session.h"

void imap_session_set_webmail(struct imap_session *s)
{
	s->is_webmail = true;
}

IMAP_HANDLER(imap_collection)
{
	const size_t start = out->len;
	int ret;

	if (!s->is_webmail) {
		imap_error(s, IMAP_REASON_UNKNOWN_COMMAND, out);
		return;
	}
	keel_buffer_puts(out, "* XCOLLECTION ");
	ret = s->backend->collection(s->arg, c->at, (size_t)(c->end - c->at), out);
	if (ret)
		out->len = start;
	else
		keel_buffer_puts(out, "\r\n");
	if (ret == -EINVAL)
		imap_error(s, IMAP_REASON_SYNTAX, out);
	else
		imap_end(s, ret, out);
}

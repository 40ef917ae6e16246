// SPDX-License-Identifier: GPL-2.0-or-later
/* \Recent (RFC 3501 2.3.2) belongs to the first read-write session that learns of a message. IMAP4rev2 hides it. */
#include "porcupined/protocol/imap/session.h"

void imap_recent_claim(struct imap_session *s, size_t from)
{
	struct imap_view *v = &s->view;
	const size_t n = imap_view_count(v);
	uint32_t first;

	if (from >= n)
		return;
	first = s->backend->recent_claim(s->arg, v->read_only ? 0 : imap_view_at(v, n - 1)->uid + 1);
	for (size_t i = n; i > from && imap_view_at(v, i - 1)->uid >= first; i--) {
		imap_view_edit(v, i - 1)->recent = true;
		v->recent++;
		v->recent_unsaved = !v->read_only;
	}
}

void imap_recent_announce(struct imap_session *s, struct keel_buffer *out)
{
	s->view.recent_told = s->view.recent;
	if (s->rev2)
		return;
	keel_buffer_puts(out, "* ");
	keel_buffer_decimal(out, s->view.recent);
	keel_buffer_puts(out, " RECENT\r\n");
}

void imap_recent_save(struct imap_session *s)
{
	if (s->view.recent_unsaved)
		s->backend->recent_save(s->arg);
	s->view.recent_unsaved = false;
}

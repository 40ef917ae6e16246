// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/mailbox/status.h"

#include "porcupined/protocol/imap/mailbox/name.h"

static const char *const names[] = { "MESSAGES", "RECENT", "UIDNEXT",       "UIDVALIDITY", "UNSEEN",
				     "DELETED",  "SIZE",   "HIGHESTMODSEQ", "APPENDLIMIT" };
#define ITEMS (sizeof(names) / sizeof(*names))

bool imap_status_take(struct imap_cursor *c, unsigned *items)
{
	*items = 0;
	if (!imap_take(c, '('))
		return false;
	do {
		struct imap_text name;
		unsigned i = 0;

		if (!imap_take_atom(c, &name))
			return false;
		while (i < ITEMS && !imap_text_is(&name, names[i]))
			i++;
		if (i == ITEMS)
			return false;
		*items |= 1u << i;
	} while (imap_take(c, ' '));
	return imap_take(c, ')');
}

static int status_recent(const struct imap_session *s, const struct imap_mailbox *m, uint64_t *n)
{
	const bool selected = s->state == IMAP_STATE_SELECTED && !memcmp(s->view.id, m->id, sizeof(m->id));
	const int ret = s->backend->recent_count(s->arg, m, n);

	if (selected && !s->view.read_only)
		*n += s->view.recent;
	return ret;
}

int imap_status_append(const struct imap_session *s, const struct imap_mailbox *m, unsigned items,
		       struct keel_buffer *out)
{
	uint64_t recent = 0;
	const int ret = items & IMAP_STATUS_RECENT ? status_recent(s, m, &recent) : 0;
	const uint64_t values[ITEMS] = { m->messages, recent,    m->uidnext,       m->uidvalidity,         m->unseen,
					 m->deleted,  m->octets, m->highestmodseq, s->config->message_size };
	bool more = false;

	if (ret)
		return ret;
	keel_buffer_puts(out, "* STATUS ");
	imap_name_append(out, m->name, s->rev2);
	keel_buffer_puts(out, " (");
	for (unsigned i = 0; i < ITEMS; i++) {
		if (!(items >> i & 1))
			continue;
		if (more)
			keel_buffer_putc(out, ' ');
		more = true;
		keel_buffer_puts(out, names[i]);
		keel_buffer_putc(out, ' ');
		keel_buffer_decimal(out, values[i]);
	}
	keel_buffer_puts(out, ")\r\n");
	return 0;
}

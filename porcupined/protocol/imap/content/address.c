// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/content/address.h"
#include "porcupined/protocol/imap/string.h"

static int address_write(const struct message_address *address, void *out)
{
	const struct message_text members[] = { address->name, address->route, address->local, address->domain };

	for (size_t i = 0; i < sizeof(members) / sizeof(*members); i++) {
		keel_buffer_putc(out, i ? ' ' : '(');
		imap_nstring_append(out, members[i].at, members[i].len);
	}
	return keel_buffer_putc(out, ')');
}

int imap_addresses_append(struct keel_buffer *out, struct message_text value)
{
	const size_t before = out->len;
	const int ret = out->failed ? out->failed : message_addresses_each(value, address_write, out);

	if (ret)
		out->len = before;
	return ret;
}

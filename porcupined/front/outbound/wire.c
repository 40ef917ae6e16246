// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/outbound/wire.h"

#include <errno.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"

int wire_init(struct wire *wire, bool seven_bit)
{
	*wire = (struct wire){ .downgrade = NULL };
	if (!seven_bit)
		return 0;
	wire->downgrade = calloc(1, sizeof(*wire->downgrade));
	return wire->downgrade ? 0 : -ENOMEM;
}

void wire_exit(struct wire *wire)
{
	keel_buffer_free(&wire->out);
	from_rewrite_exit(&wire->from);
	free(keel_take(wire->downgrade));
}

static int wire_append(struct wire *wire, const void *data, size_t n)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer converted = { 0 };
	const bool ends = !n;

	if (wire->downgrade) {
		message_downgrade_feed(wire->downgrade, data, n, &converted);
		data = converted.data;
		n = converted.len;
	}
	if (n)
		dkim_wrap_feed(&wire->wrap, data, n, &wire->out);
	if (ends)
		dkim_wrap_feed(&wire->wrap, NULL, 0, &wire->out);
	return converted.failed ? converted.failed : wire->out.failed;
}

int wire_feed(struct wire *wire, const void *data, size_t n)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer rewritten = { 0 };
	int ret;

	wire->out.len = 0;
	if (!wire->from.is_active)
		return wire_append(wire, data, n);
	ret = from_rewrite_feed(&wire->from, data, n, &rewritten);
	if (!ret && rewritten.len)
		ret = wire_append(wire, rewritten.data, rewritten.len);
	if (!ret && !n)
		ret = wire_append(wire, data, 0);
	return ret;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/queue/limit.h"

#include "tools/lib/keel/number.h"

int queue_limit_format(struct keel_buffer *out, const struct queue_limit *limit)
{
	for (enum queue_period period = 0; period < QUEUE_PERIODS; period++) {
		if (period)
			keel_buffer_putc(out, ' ');
		if (limit->recipients[period] == QUEUE_LIMIT_DEFAULT)
			keel_buffer_putc(out, '-');
		else
			keel_buffer_decimal(out, limit->recipients[period]);
	}
	return out->failed;
}

void queue_limit_parse(const void *value, size_t len, struct queue_limit *limit)
{
	char text[64] = "";
	const char *at = text;

	if (!len || len >= sizeof(text))
		return;
	memcpy(text, value, len);
	for (enum queue_period period = 0; period < QUEUE_PERIODS; period++) {
		keel_number_read(&at, KEEL_DECIMAL, QUEUE_LIMIT_MAX, &limit->recipients[period]);
		at = strchr(at, ' ');
		if (!at)
			return;
		at++;
	}
}

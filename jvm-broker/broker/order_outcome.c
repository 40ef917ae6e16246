// SPDX-License-Identifier: GPL-2.0-or-later
/* The table of outcomes, and the errors that lead to them. */
#include <errno.h>

#include "jvm-broker/broker/order.h"

static const struct {
	int status;
	const char *counter, *text;
} outcomes[] = {
#define X(name, status, counter, text) { status, counter, text },
	ORDER_OUTCOMES(X)
#undef X
};

int order_status(enum order_outcome outcome)
{
	return outcomes[outcome].status;
}

const char *order_counter(enum order_outcome outcome)
{
	return outcomes[outcome].counter;
}

const char *order_text(enum order_outcome outcome)
{
	return outcomes[outcome].text;
}

enum order_outcome order_outcome_of_error(int error)
{
	switch (-error) {
	case ENOENT:
		return ORDER_MISSING;
	case EBADMSG:
		return ORDER_UNREADABLE;
	case EKEYREJECTED:
		return ORDER_CORRUPT;
	case ENOEXEC:
		return ORDER_REJECTED;
	case EEXIST:
		return ORDER_REPLACED;
	case EFBIG:
		return ORDER_LARGE;
	case ETIMEDOUT:
		return ORDER_SILENT;
	case EHOSTUNREACH:
	case EPROTO:
		return ORDER_UNREACHABLE;
	case EBUSY:
		return ORDER_THROTTLED;
	case ECANCELED:
		return ORDER_BUSY;
	default:
		return ORDER_FAILED;
	}
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The lines of a log of who had which addresses and ports (RFC 6888 REQ-12). A line is a time, a word and what the word needs:
 *
 *	2026-12-01T04:13:48.123Z begun 3 lab 17 2001:db8:1::/64 192.0.2.1 1024-1151
 *	2026-12-01T04:13:48.123Z begun 3 lab 18 2001:db8:1::5#80 192.0.2.1 8080 tcp
 *
 * Pure: text in, values out, and back.
 */
#ifndef NAT64CTL_LOG_RECORD_H
#define NAT64CTL_LOG_RECORD_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "kmod/include/uapi/linux/osnc_nat64.h"
#include "tools/lib/keel/buffer.h"

#define RECORD_LINE_MAX 256 /* octets with the newline */
#define RECORD_DAY (86400LL * 1000)

/* X(NAME, "word", shape): what follows the word. */
#define RECORD_KINDS(X)                                                                         \
	X(START, "start", NOTHING) /* a recorder begins: nothing is known until READY */        \
	X(ROLL, "roll", NOTHING)   /* this file goes on where the one of the day before ends */ \
	X(HELD, "held", HOLDING)   /* after START, ROLL or GAP: what is there */                \
	X(READY, "ready", NOTHING) /* that was all of it: from here on all is known */          \
	X(BEGUN, "begun", HOLDING)                                                              \
	X(ENDED, "ended", HOLDING_ID)                                                           \
	X(REMOVED, "removed", INSTANCE) /* an instance went, and all that it had */             \
	X(GAP, "gap", SINCE)            /* events were lost, none of them before this time */   \
	X(ALIVE, "alive", NOTHING)      /* nothing happened */                                  \
	X(STOP, "stop", NOTHING)

enum record_kind {
#define X(name, ...) RECORD_##name,
	RECORD_KINDS(X)
#undef X
};

#define RECORD_ANY_PROTOCOL 255

/* A block of ports, or a mapping made by hand. */
struct record_holding {
	uint64_t id; /* within the instance */
	struct in6_addr host;
	uint8_t length;     /* of the subscriber's prefix; 128 with a port: a host's mapping by hand */
	uint8_t protocol;   /* enum osnc_nat64_l4 of a mapping by hand, else RECORD_ANY_PROTOCOL */
	uint16_t host_port; /* of a mapping by hand; ports in host order */
	uint16_t first, last;
	struct in_addr pool;
};

struct record {
	int64_t time; /* milliseconds since 1970 */
	enum record_kind kind;
	uint32_t instance; /* id; HOLDING, HOLDING_ID, INSTANCE */
	char name[OSNC_NAT64_NAME_MAX];
	struct record_holding holding;
	int64_t since; /* GAP */
};

/* A line without its newline. 0, or -EINVAL and out is untouched. */
int record_parse(const char *line, size_t n, struct record *out);
/* Appends a line with its newline; the buffer tells if there was no memory. */
void record_write(struct keel_buffer *out, const struct record *record);

/*
 * "2026-12-01T04:13:48Z", with a fraction, with +01:00 instead of Z, or @SECONDS since 1970. 0, or -EINVAL: no such time, or none from 1970 to 9999.
 */
int record_time_parse(const char *text, size_t n, int64_t *out);
#define RECORD_TIME_TEXT 32
/* With milliseconds, in UTC; into out, which is returned. */
const char *record_time_show(int64_t time, char out[RECORD_TIME_TEXT]);

#endif

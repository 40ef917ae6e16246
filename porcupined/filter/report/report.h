/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sums up a domain's DMARC aggregate reports (RFC 9990) and TLS reports (RFC 8460). Messages go in and JSON comes out:
 * no I/O, store or key. The messages are untrusted, and every text of the result is printable ASCII.
 */
#ifndef PORCUPINED_FILTER_REPORT_REPORT_H
#define PORCUPINED_FILTER_REPORT_REPORT_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define REPORT_DAY 86400
#define REPORT_DAYS_MAX 366
#define REPORT_MESSAGE_MAX (16u << 20) /* bytes */

struct report_summary;

/* Names a message for the operator. */
struct report_origin {
	const char *mailbox, *sender;
	uint32_t uid;
	uint64_t arrival; /* Unix seconds */
};

/* domain is canonical. The period is the days before now, in Unix seconds. Returns NULL if out of memory. */
struct report_summary *report_summary_new(const char *domain, uint64_t now, unsigned days);
void report_summary_free(struct report_summary **summary);
/* Whether the limit on unpacked bytes is reached, so that further messages are only counted. */
bool report_summary_is_full(const struct report_summary *summary);
void report_summary_add(struct report_summary *summary, const struct report_origin *origin, const uint8_t *message,
			size_t n);
/* Counts a message that the caller has not read. */
void report_summary_skip(struct report_summary *summary, const struct report_origin *origin, const char *cause);
/* Returns the answer of "domain.reports", or NULL if memory has been short. */
json_t *report_summary_publish(const struct report_summary *summary);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* From a message to its reports. A function that returns a text returns NULL, or the static cause of a failure. */
#ifndef PORCUPINED_FILTER_REPORT_PARSE_H
#define PORCUPINED_FILTER_REPORT_PARSE_H

#include "porcupined/filter/report/report.h"
#include "tools/lib/keel/buffer.h"

#define REPORT_TEXT_SIZE 128
#define REPORT_DOMAIN_SIZE 256
#define REPORT_DEPTH_MAX 16          /* of XML elements and JSON values */
#define REPORT_COUNT_MAX 1000000000u /* of one row, so that sums stay exact in JSON */
#define REPORT_NO_MEMORY "out of memory"

enum report_kind { REPORT_DMARC, REPORT_TLS, REPORT_KINDS };

/* The policy that the reporter has applied to all mail. */
enum report_level {
	REPORT_LEVEL_NONE,     /* p=none, or no MTA-STS policy */
	REPORT_LEVEL_CAUTIOUS, /* p=quarantine, or the mode testing */
	REPORT_LEVEL_STRICT,   /* p=reject, or the mode enforce */
	REPORT_LEVELS,
};

/* Messages from one address. */
struct report_source {
	char address[46];
	char from[REPORT_TEXT_SIZE];
	char dkim_domain[REPORT_TEXT_SIZE], spf_domain[REPORT_TEXT_SIZE]; /* that have passed, aligned or not */
	uint64_t count;
	bool dkim, spf; /* passed and aligned */
	bool forwarded; /* the reporter has waived the policy for a forwarder or a list */
	bool stopped;   /* quarantined or rejected */
};

/* TLS sessions that have failed for one cause. */
struct report_failure {
	char result[REPORT_TEXT_SIZE], host[REPORT_TEXT_SIZE], detail[REPORT_TEXT_SIZE];
	uint64_t count;
};

/* The caller zeroes it, and frees rows. */
struct report {
	enum report_kind kind;
	char reporter[REPORT_TEXT_SIZE], id[REPORT_TEXT_SIZE];
	uint64_t begin, end; /* Unix seconds */
	enum report_level level;
	bool is_foreign;         /* it is about another domain */
	uint64_t passed, failed; /* messages or sessions */
	uint64_t proven;         /* those of passed that would also pass under a stricter policy */
	struct keel_buffer rows; /* struct report_source or struct report_failure */
};

/* text.c: copies text without surrounding white space. '?' replaces each run of bytes that are not printable ASCII. */
void report_text_copy(char *out, size_t size, const char *text, size_t n);
/* Whether name is the canonical domain, in any case and with an optional final dot. */
bool report_text_is_domain(const char *name, const char *domain);
/* Returns the offset after a byte order mark and white space. */
size_t report_content_start(const uint8_t *data, size_t n);

/* dmarc.c and tls.c */
const char *report_dmarc_parse(const uint8_t *data, size_t n, const char *domain, struct report *report);
const char *report_tls_parse(const uint8_t *data, size_t n, const char *domain, struct report *report);

/* unpack.c */
struct report_unpacker {
	/* Gets each file that may be a report, or the cause for which one could not be unpacked. */
	void (*take)(struct report_unpacker *unpacker, const uint8_t *data, size_t n, const char *fault);
	uint64_t unpacked; /* bytes, also of files that were too large */
	unsigned files;    /* of the last message */
};

void report_unpack(struct report_unpacker *unpacker, const uint8_t *message, size_t n);

#endif

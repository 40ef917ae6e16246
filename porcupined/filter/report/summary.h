/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The sums of the reports that have been read. */
#ifndef PORCUPINED_FILTER_REPORT_SUMMARY_H
#define PORCUPINED_FILTER_REPORT_SUMMARY_H

#include "porcupined/filter/report/parse.h"

/* Mail that has passed under one policy. */
struct report_evidence {
	bool days[REPORT_DAYS_MAX + 1]; /* by age */
	uint64_t passed;
	uint64_t latest;   /* Unix seconds */
	json_t *reporters; /* an object, as a set */
};

/* Of one kind of report. */
struct report_totals {
	uint64_t reports, passed, failed;
	uint64_t forwarded;      /* of failed */
	uint64_t latest;         /* the end of the newest report that names a policy */
	enum report_level level; /* in that report */
	struct report_evidence evidence[REPORT_LEVELS];
	json_t *reporters, *rows; /* objects of rows, by key */
	uint64_t dropped;         /* rows that are only in the totals */
};

struct report_summary {
	char domain[REPORT_DOMAIN_SIZE];
	uint64_t now;
	unsigned days;
	struct report_unpacker unpacker;
	const struct report_origin *origin; /* of the message that is being read */
	struct report_totals totals[REPORT_KINDS];
	json_t *seen; /* the reports' keys */
	uint64_t messages, duplicates, broken, ignored;
	json_t *broken_rows, *ignored_rows;
	bool failed; /* memory was short */
};

/* advice.c: returns an object with "state" and "text", or NULL if out of memory. */
json_t *report_advise(const struct report_summary *summary, enum report_kind kind);
const char *report_level_name(enum report_kind kind, enum report_level level);

#endif

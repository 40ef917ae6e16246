/* SPDX-License-Identifier: GPL-2.0-or-later */
/* DMARC (RFC 9989), over the table of answers of zone.h. Names are lower-case A-labels. */
#ifndef PORCUPINED_FILTER_ORIGIN_DMARC_H
#define PORCUPINED_FILTER_ORIGIN_DMARC_H

#include <jansson.h>
#include <stdbool.h>

#define DMARC_TAG_SIZE 32

enum dmarc_result { DMARC_NONE, DMARC_PASS, DMARC_FAIL, DMARC_PERMERROR, DMARC_TEMPERROR };
/* By rising severity. The last stands for one that DNS has not told. */
enum dmarc_policy { DMARC_POLICY_NONE, DMARC_POLICY_QUARANTINE, DMARC_POLICY_REJECT, DMARC_POLICY_UNKNOWN };

extern const char *const dmarc_policy_names[DMARC_POLICY_UNKNOWN];

/* A domain that SPF or DKIM has proven, or might have proven but for an error of DNS. */
struct dmarc_identifier {
	const char *domain;
	bool is_spf;
	bool is_doubtful;
};

struct dmarc_verdict {
	enum dmarc_result result;
	enum dmarc_policy policy; /* for a message that does not pass */
	/* Without a policy, these count identifiers within the author's domain. */
	bool is_proven, is_doubtful;
};

/* Copies the start of a tag without white space. Returns the next tag. */
const char *dmarc_tag_read(const char *text, char tag[DMARC_TAG_SIZE]);
bool dmarc_is_record(const char *text);
/* DMARC_POLICY_UNKNOWN if the name is invalid. */
enum dmarc_policy dmarc_policy_find(const char *name);
/* The Organizational Domain, as a suffix of 'domain'; NULL if DNS has not answered. */
const char *dmarc_organization_find(json_t *answers, const char *domain);
/* Enters the first query of dmarc_evaluate(). */
void dmarc_prepare(json_t *answers, const char *author);
struct dmarc_verdict dmarc_evaluate(json_t *answers, const char *author, const struct dmarc_identifier *identifiers,
				    size_t count);

#endif

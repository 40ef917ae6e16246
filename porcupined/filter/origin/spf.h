/* SPDX-License-Identifier: GPL-2.0-or-later */
/* SPF (RFC 7208), over the table of answers of zone.h. */
#ifndef PORCUPINED_FILTER_ORIGIN_SPF_H
#define PORCUPINED_FILTER_ORIGIN_SPF_H

#include <jansson.h>
#include <stdbool.h>

#define SPF_MX_HOSTS_MAX 10 /* RFC 7208 4.6.4 */

enum spf_result { SPF_NONE, SPF_PASS, SPF_FAIL, SPF_SOFTFAIL, SPF_NEUTRAL, SPF_PERMERROR, SPF_TEMPERROR };

struct spf_query {
	const char *address; /* as inet_ntop() writes it */
	const char *domain;
	const char *local; /* of the sender; NULL: macros and ptr are skipped */
	const char *helo;
};

struct spf_verdict {
	enum spf_result result;
	bool skipped;    /* a term with a macro, or ptr, was taken not to match */
	char cause[512]; /* of a permerror; for a temperror, the name without an answer */
};

bool spf_is_record(const char *text);
/* Advances *text to its next term, and returns the term's length; 0 at the end. */
size_t spf_term_next(const char **text);
bool spf_term_is_valid(const char *text, size_t len);
/* Whether it is "all" or "redirect", which decide about the senders that no other term matches. */
bool spf_term_is_final(const char *text, size_t len);
struct spf_verdict spf_evaluate(json_t *answers, const struct spf_query *query);

#endif

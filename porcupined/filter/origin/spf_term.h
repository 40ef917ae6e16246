/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The terms and macros of an SPF record. */
#ifndef PORCUPINED_FILTER_ORIGIN_SPF_TERM_H
#define PORCUPINED_FILTER_ORIGIN_SPF_TERM_H

#include "porcupined/filter/origin/spf.h"
#include "tools/lib/keel/buffer.h"

#define SPF_TERM_SIZE 512

/* The mechanisms come first. */
enum spf_kind {
	SPF_ALL,
	SPF_IP4,
	SPF_IP6,
	SPF_A,
	SPF_MX,
	SPF_PTR,
	SPF_EXISTS,
	SPF_INCLUDE,
	SPF_REDIRECT,
	SPF_EXPLANATION,
	SPF_OTHER_MODIFIER,
};

struct spf_term {
	enum spf_kind kind;
	enum spf_result result;       /* by its qualifier */
	char argument[SPF_TERM_SIZE]; /* or "" */
	uint64_t prefix4, prefix6;
};

bool spf_term_parse(const char *text, size_t len, struct spf_term *term);

/* spf_macro.c */
/* Appends the text with its macros expanded (7.3). Returns false for an invalid one. Without 'query' it only checks. */
bool spf_macros_expand(const char *text, const struct spf_query *query, const char *domain, struct keel_buffer *out);
/* Appends the name of the address's PTR records. */
void spf_reverse_append(const struct spf_query *query, struct keel_buffer *out);

#endif

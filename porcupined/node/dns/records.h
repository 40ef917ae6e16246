/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The records of a DNS response. No I/O. */
#ifndef PORCUPINED_NODE_DNS_RECORDS_H
#define PORCUPINED_NODE_DNS_RECORDS_H

#include "tools/lib/keel/buffer.h"
#include "tools/lib/keel/cursor.h"

enum { RECORDS_DS = 43, RECORDS_RRSIG = 46, RECORDS_TLSA = 52, RECORDS_CAA = 257 };

/* Borrows the response. */
struct records {
	const uint8_t *response;
	size_t len;
	struct keel_cursor cursor;
	unsigned left;
	uint32_t ttl; /* the least of all records so far */
};

/* Begins at the answer section. An empty response has no records. */
void records_init(struct records *records, const uint8_t *response, size_t len);
/* Finds the data of the next record of the type. False at the end, and if the response is malformed. */
bool records_next(struct records *records, int type, struct keel_cursor *data);
/* In the answer or the authority section. */
bool records_have_signature(const uint8_t *response, size_t len);
/* Returns the seconds for which the answers of the type, or their absence, may be cached; 0 if it is malformed. */
uint32_t records_ttl(const uint8_t *response, size_t len, int type);

/* Returns the number of A, AAAA, CAA, CNAME, MX, PTR, SRV, TLSA or TXT; else 0. */
int records_type(const char *name);
/* Appends the answers of one type, as resolver_records() describes them. Returns 0, -EBADMSG or -ENOMEM. */
int records_format(const uint8_t *response, size_t len, int type, struct keel_buffer *out);

#endif

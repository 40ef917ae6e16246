/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the HTTP response with a policy (RFC 8461 3.3, RFC 9112). It follows no redirection. Pure. */
#ifndef PORCUPINED_PROTOCOL_STS_STS_RESPONSE_H
#define PORCUPINED_PROTOCOL_STS_STS_RESPONSE_H

#include "tools/lib/keel/buffer.h"

#define STS_POLICY_BYTES_MAX (64u << 10)

/* A zeroed one is ready. The caller frees body. */
struct sts_response {
	enum sts_stage { STS_STATUS, STS_FIELDS, STS_BODY, STS_CHUNK_SIZE, STS_CHUNK_END, STS_OVER } stage;
	char error[64]; /* with STS_OVER: "" if body has the policy */
	struct keel_buffer body;

	unsigned status;
	bool is_plain, is_chunked, has_length;
	uint64_t left;  /* bytes of the body or the chunk */
	size_t framing; /* bytes of all lines so far */
};

/* Removes from input what it has used. */
void sts_response_feed(struct sts_response *response, struct keel_buffer *input);
/* The connection has ended. Leads to STS_OVER. */
void sts_response_end(struct sts_response *response);

#endif

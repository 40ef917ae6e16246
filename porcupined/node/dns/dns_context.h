/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A libunbound context that forwards to one server. libunbound draws conclusions from failures and delays: it caches
 * them, and stops asking the server. So a context takes queries only briefly, and lives until the last of them ends.
 */
#ifndef PORCUPINED_NODE_DNS_DNS_CONTEXT_H
#define PORCUPINED_NODE_DNS_DNS_CONTEXT_H

#include <stdbool.h>
#include <stdint.h>

struct event_base;
struct ub_ctx;

struct dns_context {
	struct ub_ctx *unbound;
	uint64_t created; /* monotonic ms */
	unsigned references;
	bool has_failed;
};

/* trust_anchor: a file, or NULL for no validation. Returns 0 or an error of libunbound: UB_INITFAIL for that file. */
int dns_context_new(struct event_base *base, const char *server, const char *trust_anchor, struct dns_context **out);
/* Not from a callback of libunbound. *context may be NULL. */
void dns_context_put(struct dns_context **context);

#endif

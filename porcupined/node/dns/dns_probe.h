/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells a fault of the resolver from one of a domain, by a query whose answer is known. */
#ifndef PORCUPINED_NODE_DNS_DNS_PROBE_H
#define PORCUPINED_NODE_DNS_DNS_PROBE_H

#include "porcupined/node/dns/dns.h"

enum dns_health {
	DNS_HEALTH_GOOD,
	DNS_HEALTH_FAILING,  /* mail must wait */
	DNS_HEALTH_UNSIGNED, /* the resolver answers, but nothing can be validated */
};

struct dns_verdict {
	enum dns_health health;
	char text[512]; /* cause, effect and remedy; empty for DNS_HEALTH_GOOD */
};

/* As dns_query_start(). */
struct dns_query *dns_probe_start(struct dns *dns, dns_done_fn done, void *arg);
/* validated: whether the probe's client has a trust anchor. */
void dns_probe_evaluate(const struct dns_answer *answer, bool validated, struct dns_verdict *verdict);

#endif

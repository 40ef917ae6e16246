// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/dns/dns_probe.h"

#include <stdio.h>

#include "porcupined/node/dns/records.h"

/* Its denial needs all that a domain does: the root's keys, DS queries, and the records that prove an absence. */
#define PROBE_NAME "dnssec-probe.arpa"

#define DEFERRED ", so outbound mail is deferred; "
#define UNVERIFIED ", so mail is sent without DANE; "

struct dns_query *dns_probe_start(struct dns *dns, dns_done_fn done, void *arg)
{
	return dns_query_start(dns, PROBE_NAME, RECORDS_DS, done, arg);
}

static void verdict_set(struct dns_verdict *verdict, enum dns_health health, const char *text)
{
	verdict->health = health;
	snprintf(verdict->text, sizeof(verdict->text), "%s", text);
}

void dns_probe_evaluate(const struct dns_answer *answer, bool validated, struct dns_verdict *verdict)
{
	if (answer->lacks_anchor) {
		verdict_set(verdict, DNS_HEALTH_UNSIGNED,
			    "cannot load queue.trust_anchor" UNVERIFIED "install the package dns-root-data");
	} else if (answer->status == DNS_FAILED) {
		verdict_set(verdict, DNS_HEALTH_FAILING,
			    "the resolver fails or does not answer a DS query for " PROBE_NAME DEFERRED
			    "check the servers of queue.dns or /etc/resolv.conf, and the file queue.trust_anchor");
	} else if (answer->status == DNS_SECURE || !validated) {
		verdict_set(verdict, DNS_HEALTH_GOOD, "");
	} else if (answer->status == DNS_INSECURE) {
		verdict_set(verdict, DNS_HEALTH_UNSIGNED,
			    "queue.trust_anchor has no key for the root" UNVERIFIED
			    "install the package dns-root-data");
	} else if (dns_is_stripped(answer)) {
		verdict_set(verdict, DNS_HEALTH_UNSIGNED,
			    "the resolver removes DNSSEC signatures" UNVERIFIED
			    "set queue.dns to a resolver that passes them");
	} else {
		/* The query for a key may have failed, so this must not lower verification. */
		verdict->health = DNS_HEALTH_FAILING;
		snprintf(verdict->text, sizeof(verdict->text),
			 "the resolver's answers fail DNSSEC validation" DEFERRED
			 "check the clock, queue.trust_anchor and the resolver (%s)",
			 answer->why);
	}
	/* The reason quotes names from DNS. */
	for (char *at = verdict->text; *at; at++)
		if (*at < ' ' || *at > '~')
			*at = '?';
}

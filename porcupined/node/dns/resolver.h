/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Names to servers and addresses, on an event base. On its thread; an answer may come before the question has returned. */
#ifndef PORCUPINED_NODE_DNS_RESOLVER_H
#define PORCUPINED_NODE_DNS_RESOLVER_H

#include <netinet/in.h>
#include <stddef.h>

#include "porcupined/mail/queue/queue.h"

struct dns_lookups;
struct event_base;
struct resolver;

struct resolver_address {
	union {
		struct sockaddr any;
		struct sockaddr_in in;
		struct sockaddr_in6 in6;
	} to;
	socklen_t len;
};

static inline bool resolver_address_equal(const struct resolver_address *a, const struct resolver_address *b)
{
	if (a->to.any.sa_family != b->to.any.sa_family)
		return false;
	return a->to.any.sa_family == AF_INET ? a->to.in.sin_addr.s_addr == b->to.in.sin_addr.s_addr
					      : IN6_ARE_ADDR_EQUAL(&a->to.in6.sin6_addr, &b->to.in6.sin6_addr);
}

enum resolver_source {
	RESOLVER_DNS,
	RESOLVER_HOSTS,     /* /etc/hosts first */
	RESOLVER_VALIDATED, /* as dns_lookup_start() validates */
};

/* servers: ADDRESS or ADDRESS:PORT, NULL-terminated; NULL or none: those of /etc/resolv.conf. 0 or -errno. */
int resolver_new(struct event_base *base, char *const *servers, struct resolver **out);
/* The client beneath, which lasts as long as the resolver. */
struct dns_lookups *resolver_lookups(struct resolver *resolver);
/* Answers all that is asked with -ECANCELED. */
void resolver_cancel(struct resolver *resolver);
/* The same first. */
void resolver_free(struct resolver **resolver);

/*
 * result: 0 with n >= 1, or -ENODATA (the name has none), -ENOENT (there is no such name), -EAGAIN (no answer now),
 * -EBADMSG (validation has failed), -ECANCELED. is_signed: the records, or their absence, are proven.
 */
typedef void (*resolver_exchanges_fn)(void *arg, int result, const struct queue_exchange *list, size_t n,
				      bool is_signed);
typedef void (*resolver_addresses_fn)(void *arg, int result, const struct resolver_address *list, size_t n);
typedef void (*resolver_names_fn)(void *arg, int result, const char *const *names, size_t n);

/* MX records, in no order. */
void resolver_exchanges(struct resolver *resolver, enum resolver_source source, const char *domain,
			resolver_exchanges_fn done, void *arg);
/* PTR records, unverified; /etc/hosts first. */
void resolver_names(struct resolver *resolver, const struct resolver_address *address, resolver_names_fn done,
		    void *arg);
/* A and AAAA records, in the order to try them (RFC 6724). */
void resolver_addresses(struct resolver *resolver, enum resolver_source source, const char *name, unsigned port,
			resolver_addresses_fn done, void *arg);

/* TXT records: each with its strings joined, and a NUL. They, or their absence, may be cached for ttl seconds. */
typedef void (*resolver_texts_fn)(void *arg, int result, const struct keel_buffer *records, uint32_t ttl);
void resolver_texts(struct resolver *resolver, const char *name, resolver_texts_fn done, void *arg);
/*
 * The same for the types of records_type(), from DNS alone. Fields are separated by a space. Names are in lower case
 * and lack the final dot, and TLSA's data is hexadecimal. '?' replaces a byte that is neither printable ASCII nor white
 * space.
 */
void resolver_records(struct resolver *resolver, const char *type, const char *name, resolver_texts_fn done, void *arg);

#endif

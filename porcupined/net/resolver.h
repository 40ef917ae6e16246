/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Names to servers and addresses, by c-ares on an event base. On its thread; an answer may come before the question has returned. */
#ifndef PORCUPINED_NET_RESOLVER_H
#define PORCUPINED_NET_RESOLVER_H

#include <netinet/in.h>
#include <stddef.h>

#include "porcupined/mail/queue/queue.h"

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

/* servers: ADDRESS or ADDRESS:PORT, NULL-terminated; NULL or none: those of /etc/resolv.conf. local: /etc/hosts is asked first. 0 or -errno. */
int resolver_new(struct event_base *base, char *const *servers, bool local, struct resolver **out);
/* Follows a change of /etc/resolv.conf; questions in flight are asked again. Not from within an answer. */
void resolver_refresh(struct resolver *resolver);
/* Changes whenever resolver_refresh() has followed a change. */
unsigned resolver_generation(const struct resolver *resolver);
/* Answers all that is asked with -ECANCELED. */
void resolver_cancel(struct resolver *resolver);
/* The same first. */
void resolver_free(struct resolver **resolver);

/* result: 0 with n >= 1, or -ENODATA (the name has none), -ENOENT (there is no such name), -EAGAIN (no answer now), -ECANCELED. */
typedef void (*resolver_exchanges_fn)(void *arg, int result, const struct queue_exchange *list, size_t n);
typedef void (*resolver_addresses_fn)(void *arg, int result, const struct resolver_address *list, size_t n);
typedef void (*resolver_names_fn)(void *arg, int result, const char *const *names, size_t n);

/* MX records, in no order. */
void resolver_exchanges(struct resolver *resolver, const char *domain, resolver_exchanges_fn done, void *arg);
/* PTR records, unverified. */
void resolver_names(struct resolver *resolver, const struct resolver_address *address, resolver_names_fn done,
		    void *arg);
/* A and AAAA records, in the order to try them (RFC 6724). */
void resolver_addresses(struct resolver *resolver, const char *name, unsigned port, resolver_addresses_fn done,
			void *arg);

/* TXT records: each with its strings joined, and a NUL. */
typedef void (*resolver_texts_fn)(void *arg, int result, const struct keel_buffer *records);
void resolver_texts(struct resolver *resolver, const char *name, resolver_texts_fn done, void *arg);
/*
 * The same for the types A, AAAA, CNAME, MX, PTR, SRV and TXT, from DNS alone. Fields are separated by a space. Names
 * are in lower case and lack the final dot. '?' replaces a byte that is neither printable ASCII nor white space.
 */
void resolver_records(struct resolver *resolver, const char *type, const char *name, resolver_texts_fn done, void *arg);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Handshakes in memory, which get the chain that a client would get. Each returns a new answer for zone_check(). tls is
 * NULL if TLS is off. Main thread.
 */
#ifndef PORCUPINED_DISCOVERY_DOMAIN_TLS_H
#define PORCUPINED_DISCOVERY_DOMAIN_TLS_H

#include <jansson.h>
#include <stdbool.h>

struct tls;

/* ZONE_TLS, by the system's authorities. They are slow to load, and stay loaded until domain_tls_release(). */
json_t *domain_tls_verify(struct tls *tls, const char *name);
void domain_tls_release(void);
/* ZONE_DANE or ZONE_DANE_RSA, for these TLSA records of a host that receives the domain's mail. */
json_t *domain_tls_match(struct tls *tls, const char *host, const char *domain, const json_t *records, bool only_rsa);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* SHA-256 for hot paths. Its user links libcrypto. */
#ifndef KEEL_SHA256_H
#define KEEL_SHA256_H

#include <openssl/evp.h>
#include <stdatomic.h>

/*
 * Replaces EVP_sha256(), with which OpenSSL 3 looks for a provider at every use: that costs as much as hashing an
 * address. Each source file keeps its reference until the process ends.
 */
static inline const EVP_MD *keel_sha256(void)
{
	static EVP_MD *_Atomic cached;
	EVP_MD *known = atomic_load_explicit(&cached, memory_order_acquire), *fetched;

	if (known)
		return known;
	fetched = EVP_MD_fetch(NULL, "SHA2-256", NULL);
	if (!fetched)
		return EVP_sha256();
	if (atomic_compare_exchange_strong(&cached, &known, fetched))
		return fetched;
	EVP_MD_free(fetched);
	return known;
}

#endif

// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/policyd/audit/chain.h"

#include <errno.h>
#include <openssl/evp.h>
#include <string.h>

int chain_step(uint8_t hash[AUDIT_HASH], const char *line, size_t len)
{
	EVP_MD_CTX *context = EVP_MD_CTX_new();
	const bool done = context && EVP_DigestInit_ex(context, EVP_sha256(), NULL) &&
			  EVP_DigestUpdate(context, hash, AUDIT_HASH) && EVP_DigestUpdate(context, line, len) &&
			  EVP_DigestFinal_ex(context, hash, NULL);

	EVP_MD_CTX_free(context);
	return done ? 0 : -EIO;
}

bool chain_octets(const char *hex, size_t n, uint8_t *out)
{
	static const char digits[] = "0123456789abcdef";

	for (size_t i = 0; i < 2 * n; i++) {
		const char *digit = hex[i] ? strchr(digits, hex[i]) : NULL;

		if (!digit)
			return false;
		out[i / 2] = (uint8_t)(out[i / 2] << 4 | (digit - digits));
	}
	return true;
}

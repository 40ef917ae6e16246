// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/command/visit.h"

#include <openssl/hmac.h>
#include <stdlib.h>
#include <string.h>

#include "tools/lib/keel/number.h"

void visit_derive(const char *purpose, const char *secret, char out[KEEL_WEB_DIGEST_SIZE])
{
	unsigned char mac[EVP_MAX_MD_SIZE];

	if (!HMAC(EVP_sha256(), secret, (int)strlen(secret), (const unsigned char *)purpose, strlen(purpose), mac,
		  NULL))
		abort();
	keel_hex_encode(mac, KEEL_WEB_DIGEST_SIZE / 2, out);
}

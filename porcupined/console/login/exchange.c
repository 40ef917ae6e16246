// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/console/login/exchange.h"

#include <event2/http.h>
#include <openssl/hmac.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define FIELDS_MAX 2000

void exchange_derive(const char *purpose, const char *secret, char out[KEEL_WEB_DIGEST_SIZE])
{
	unsigned char mac[EVP_MAX_MD_SIZE];

	if (!HMAC(EVP_sha256(), secret, (int)strlen(secret), (const unsigned char *)purpose, strlen(purpose), mac,
		  NULL))
		abort();
	keel_hex_encode(mac, KEEL_WEB_DIGEST_SIZE / 2, out);
}

void exchange_redirect(struct exchange *exchange, const char *location)
{
	keel_buffer_puts(&exchange->visit.location, location);
}

static bool field_add(json_t *fields, char *pair)
{
	size_t len;
	KEEL_AUTO_FREE char *name = evhttp_uridecode(strsep(&pair, "="), true, NULL);
	KEEL_AUTO_FREE char *value = evhttp_uridecode(pair ?: "", true, &len);

	if (!name || !value || strlen(value) != len)
		return false;
	return !json_object_set_new(fields, name, json_string(value));
}

/* evhttp_parse_query_str() cuts a value at %00, and refuses a name without a value. */
bool exchange_add_fields(struct exchange *exchange, const char *encoded, size_t len)
{
	char *copy = strndup(encoded, len);
	char *rest = copy;
	bool valid = copy && strlen(copy) == len;

	for (unsigned n = 0; valid && rest && *rest; n++) {
		valid = field_add(exchange->visit.fields, strsep(&rest, "&"));
		valid &= n < FIELDS_MAX;
	}
	free(copy);
	return valid;
}

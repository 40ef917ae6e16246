// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/openid/jwt.h"

#include <jose/b64.h>
#include <jose/cfg.h>
#include <jose/jws.h>
#include <openssl/err.h>
#include <string.h>
#include <strings.h>

#define BASE64URL "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

/* Neither "none" nor a MAC, whose key anybody could take from the provider's public keys (RFC 8725 2.1). */
static bool algorithm_is_allowed(const char *name)
{
	static const char *const allowed[] = { "RS256", "RS384", "RS512", "PS256", "PS384",
					       "PS512", "ES256", "ES384", "ES512" };

	for (size_t i = 0; i < sizeof(allowed) / sizeof(*allowed); i++)
		if (!strcmp(name, allowed[i]))
			return true;
	return false;
}

/* RFC 7515 4.1.9, RFC 8725 3.11, RFC 9068 2.1 */
static bool type_is_allowed(const char *type)
{
	const size_t prefix = strlen("application/");

	if (!strncasecmp(type, "application/", prefix))
		type += prefix;
	return !strchr(type, '+') || !strcasecmp(type, "at+jwt");
}

static json_t *parts_split(const char *token)
{
	const char *payload = strchr(token, '.');
	const char *signature = payload ? strchr(payload + 1, '.') : NULL;

	if (!signature || strchr(signature + 1, '.') || token[strspn(token, BASE64URL ".")])
		return NULL;
	return json_pack("{s:s%, s:s%, s:s}", "protected", token, (size_t)(payload - token), "payload", payload + 1,
			 (size_t)(signature - payload - 1), "signature", signature + 1);
}

bool oauth_jwt_init(struct oauth_jwt *jwt, struct oauth_check *check)
{
	const char *algorithm;

	*jwt = (struct oauth_jwt){ .parts = parts_split(check->token) };
	if (jwt->parts) {
		jwt->header = jose_b64_dec_load(json_object_get(jwt->parts, "protected"));
		jwt->claims = jose_b64_dec_load(json_object_get(jwt->parts, "payload"));
	}
	if (!json_is_object(jwt->header) || !json_is_object(jwt->claims))
		return oauth_check_fail(check, OAUTH_INVALID,
					"the token is not a signed JWT; an opaque token needs oauth.validation = "
					"introspection");
	algorithm = oauth_claim_text(jwt->header, "alg");
	if (!algorithm_is_allowed(algorithm))
		return oauth_check_fail(check, OAUTH_INVALID,
					"the token's algorithm \"%.20s\" is not one of RSA or ECDSA", algorithm);
	if (!type_is_allowed(oauth_claim_text(jwt->header, "typ")))
		return oauth_check_fail(check, OAUTH_INVALID, "a token of type \"%.200s\" is not for a login",
					oauth_claim_text(jwt->header, "typ"));
	/* RFC 7515 4.1.11 */
	if (json_object_get(jwt->header, "crit"))
		return oauth_check_fail(check, OAUTH_INVALID, "the token needs an unsupported extension of JWS");
	return true;
}

void oauth_jwt_exit(struct oauth_jwt *jwt)
{
	json_decref(jwt->parts);
	json_decref(jwt->header);
	json_decref(jwt->claims);
}

/* By default, libjose prints to standard error. */
static void error_ignore(void *arg, const char *file, int line, uint64_t error, const char *format, va_list arguments)
{
}

static bool key_is_candidate(const struct oauth_jwt *jwt, const json_t *key)
{
	const json_t *wanted = json_object_get(jwt->header, "kid");
	const json_t *id = json_object_get(key, "kid");

	return json_is_object(key) && (!wanted || !id || json_equal(wanted, id));
}

bool oauth_jwt_verify(const struct oauth_jwt *jwt, const json_t *keys)
{
	jose_cfg_t *config = jose_cfg();
	bool verified = false;

	if (!config)
		return false;
	jose_cfg_set_err_func(config, error_ignore, NULL);
	for (size_t i = 0; !verified && i < json_array_size(keys); i++) {
		const json_t *key = json_array_get(keys, i);

		if (key_is_candidate(jwt, key))
			verified = jose_jws_ver(config, jwt->parts, NULL, key, false);
	}
	jose_cfg_decref(config);
	ERR_clear_error();
	return verified;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/token/jwt.h"

#include <jose/b64.h>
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

/* AD FS announces another issuer for its access tokens than for its ID tokens. */
bool oauth_jwt_check_access(const struct oauth_jwt *jwt, struct oauth_check *check, const char *issuer, int64_t now)
{
	bool is_valid;

	check->access_issuer = issuer ? issuer : oauth_claim_text(jwt->claims, "iss");
	is_valid = oauth_claims_check(check, jwt->claims, now);
	check->access_issuer = NULL;
	return is_valid;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/oauth_settings.h"

#include <errno.h>
#include <stdlib.h>

#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/cleanup.h"

#define SCHEME "https://"
/* With both at their limit, the challenge fits a reply line of 512 bytes. */
#define ISSUER_MAX 180
#define SCOPE_MAX 90

/* RFC 6749 A.4. Such a text needs no escaping in JSON. */
static bool text_is_word(const char *text)
{
	for (; *text; text++)
		if (*text <= ' ' || *text > '~' || strchr("\"\\", *text))
			return false;
	return true;
}

/* OpenID Connect Discovery 3 */
static bool issuer_is_valid(const char *issuer)
{
	if (strncmp(issuer, SCHEME, strlen(SCHEME)) != 0 || !strcspn(issuer + strlen(SCHEME), "/:"))
		return false;
	return strlen(issuer) <= ISSUER_MAX && text_is_word(issuer) && !strpbrk(issuer, "?#");
}

int oauth_settings_check(const struct oauth_config *settings, struct keel_buffer *error)
{
	if (*settings->issuer && !issuer_is_valid(settings->issuer))
		keel_buffer_printf(error,
				   "oauth.issuer: \"%s\" is not an https:// URL of at most %d bytes without a query",
				   settings->issuer, ISSUER_MAX);
	else if (strstr(settings->issuer, "/.well-known/"))
		keel_buffer_puts(error, "oauth.issuer: omit /.well-known/ and the rest of the URL");
	else if (strlen(settings->scope) > SCOPE_MAX || !text_is_word(settings->scope))
		keel_buffer_printf(error, "oauth.scope: \"%s\" is not one scope of at most %d bytes", settings->scope,
				   SCOPE_MAX);
	else if (!*settings->username_claim)
		keel_buffer_puts(error, "oauth.username_claim: must not be empty");
	else if (*settings->ca_file && *settings->ca_file != '/')
		keel_buffer_printf(error, "oauth.ca_file: \"%s\" is not an absolute path", settings->ca_file);
	else
		return 0;
	return -EINVAL;
}

/* RFC 7628 3.2.2 */
static char *challenge_format(const struct oauth_config *config)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer json = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer encoded = { 0 };
	const char *slash = config->issuer[strlen(config->issuer) - 1] == '/' ? "" : "/";

	keel_buffer_puts(&json, "{\"status\":\"invalid_token\",");
	if (*config->scope)
		keel_buffer_printf(&json, "\"scope\":\"%s\",", config->scope);
	keel_buffer_printf(&json, "\"openid-configuration\":\"%s%s.well-known/openid-configuration\"}", config->issuer,
			   slash);
	if (json.failed || keel_base64_write(json.data, json.len, &encoded))
		return NULL;
	return strndup((const char *)encoded.data, encoded.len);
}

#define STRINGS(config)                                                                                                \
	{ &(config)->issuer,    &(config)->audience,      &(config)->scope,  &(config)->username_claim,                \
	  &(config)->client_id, &(config)->client_secret, &(config)->ca_file, &(config)->web_client_id,                 \
	  &(config)->web_client_secret, &(config)->id_claim }

int oauth_rules_init(struct oauth_rules *rules, const struct oauth_config *settings)
{
	char **const strings[] = STRINGS(&rules->config);
	bool failed = false;

	*rules = (struct oauth_rules){ .config = *settings };
	for (size_t i = 0; i < sizeof(strings) / sizeof(*strings); i++) {
		*strings[i] = strdup(*strings[i]);
		failed |= !*strings[i];
	}
	if (*settings->issuer) {
		rules->challenge = challenge_format(settings);
		failed |= !rules->challenge;
	}
	return failed ? -ENOMEM : 0;
}

void oauth_rules_exit(struct oauth_rules *rules)
{
	char **const strings[] = STRINGS(&rules->config);

	for (size_t i = 0; i < sizeof(strings) / sizeof(*strings); i++)
		free(*strings[i]);
	free(rules->challenge);
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* The dashboard's password, which needs no store. The front keeps its sessions, each with a credential from here. */
#include <errno.h>
#include <inttypes.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <time.h>

#include "porcupined/cluster/admin/settings.h"
#include "porcupined/daemon/web/state.h"
#include "porcupined/node/configuration.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/number.h"

#define SESSION_SECONDS (UINT64_C(12) * 3600)
#define EXPIRY_DIGITS 16
#define CREDENTIAL_SIZE (EXPIRY_DIGITS + KEEL_WEB_DIGEST_SIZE)

/* The file is read for each request, so that a copy from another node takes effect at once. */
static int hash_get(const struct node *node, char hash[KEEL_WEB_DIGEST_SIZE])
{
	return settings_password_get(node->settings->dashboard_password_file, node->configuration->stored, hash);
}

/* The time at which it expires, and a seal over that and the password's hash. So a new password ends all sessions. */
static void credential_format(const struct node *node, const char *hash, uint64_t expiry, char out[CREDENTIAL_SIZE])
{
	char sealed[EXPIRY_DIGITS + KEEL_WEB_DIGEST_SIZE];

	snprintf(sealed, sizeof(sealed), "%016" PRIx64 "%s", expiry, hash);
	memcpy(out, sealed, EXPIRY_DIGITS);
	visit_derive(sealed, node->web->secret, out + EXPIRY_DIGITS);
}

bool overview_credential_is_valid(const struct node *node, const char *credential)
{
	char hash[KEEL_WEB_DIGEST_SIZE], digits[EXPIRY_DIGITS + 1], valid[CREDENTIAL_SIZE];
	uint64_t expiry;

	if (strlen(credential) != sizeof(valid) - 1 || hash_get(node, hash))
		return false;
	snprintf(digits, sizeof(digits), "%.*s", EXPIRY_DIGITS, credential);
	if (keel_number_parse(digits, KEEL_HEX, INT64_MAX, &expiry) || (time_t)expiry <= time(NULL))
		return false;
	credential_format(node, hash, expiry, valid);
	return !CRYPTO_memcmp(credential, valid, sizeof(valid));
}

void overview_admit(struct web_visit_call *call)
{
	const char *credential = call->request.arguments[0];
	struct visitor *visitor = &call->visit->visitor;

	if (!overview_credential_is_valid(visitor->node, credential)) {
		visit_call_end(call, VISIT_NO_SESSION);
		return;
	}
	visitor->principal.role = ROLE_READ_ONLY;
	visit_call_end(call, visit_grant(call->visit, STANDING_OVERVIEW, credential) ? VISIT_OK : VISIT_UNAVAILABLE);
}

static enum visit_verdict overview_verify(const struct visitor *visitor, const char *password, struct keel_buffer *out)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };
	char given[KEEL_WEB_DIGEST_SIZE], hash[KEEL_WEB_DIGEST_SIZE], credential[CREDENTIAL_SIZE];
	const char *client = visitor->principal.client;
	const struct node *node = visitor->node;
	const int ret = hash_get(node, hash);

	if (ret) {
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot read dashboard.password_file", "path",
				 node->settings->dashboard_password_file, "why",
				 ret == -EBADMSG ? "not a SHA-256 hash" : strerror(-ret), NULL);
		return ret == -ENOENT ? VISIT_PASSWORD_UNSET : VISIT_PASSWORD_UNREADABLE;
	}
	keel_web_password_hash(password, given);
	if (CRYPTO_memcmp(given, hash, sizeof(hash) - 1)) {
		keel_log_limited(&limit, KEEL_LOG_WARNING, "dashboard login failed", "client", client, NULL);
		return VISIT_PASSWORD_WRONG;
	}
	keel_log(KEEL_LOG_NOTICE, "dashboard login", "client", client, NULL);
	credential_format(node, hash, (uint64_t)time(NULL) + SESSION_SECONDS, credential);
	keel_buffer_puts(out, credential);
	return VISIT_OK;
}

void overview_login(struct web_visit_call *call)
{
	visit_call_end(call, overview_verify(&call->visit->visitor, call->request.arguments[0], &call->reply.text));
}

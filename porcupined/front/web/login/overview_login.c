// SPDX-License-Identifier: GPL-2.0-or-later
/* The login with the dashboard's password. Its sessions are in the node's memory. */
#include <errno.h>
#include <openssl/crypto.h>

#include "porcupined/cluster/admin/settings.h"
#include "porcupined/front/web/login/login.h"
#include "porcupined/node/configuration.h"
#include "tools/lib/keel/log.h"

/* The file is read for each request, so that a copy from another node takes effect at once. */
static int hash_get(const struct node *node, char hash[KEEL_WEB_DIGEST_SIZE])
{
	return settings_password_get(node->settings->dashboard_password_file, node->configuration->stored, hash);
}

/* A new password ends all sessions. */
bool overview_login_is_valid(const struct node *node, const struct keel_web_visit *web)
{
	char hash[KEEL_WEB_DIGEST_SIZE];

	return web->user && !hash_get(node, hash) && !strcmp(hash, web->credential);
}

void overview_login_submit(struct exchange *exchange, struct keel_web_visit *web)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };
	const struct node *node = exchange->visit.node;
	const char *client = exchange->client.connection.peer;
	char given[KEEL_WEB_DIGEST_SIZE], hash[KEEL_WEB_DIGEST_SIZE];
	const int ret = hash_get(node, hash);

	keel_web_password_hash(visit_field(&exchange->visit, "password"), given);
	if (ret) {
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot read dashboard.password_file", "path",
				 node->settings->dashboard_password_file, "why",
				 ret == -EBADMSG ? "not a SHA-256 hash" : strerror(-ret), NULL);
		login_show(exchange, HTTP_FORBIDDEN,
			   ret == -ENOENT ? "Enter your address. The dashboard itself has no password yet."
					  : "This node cannot read its password file; its log has the cause.");
	} else if (CRYPTO_memcmp(given, hash, sizeof(hash) - 1)) {
		keel_log_limited(&limit, KEEL_LOG_WARNING, "dashboard login failed", "client", client, NULL);
		login_show(exchange, HTTP_FORBIDDEN, "The password is wrong.");
	} else {
		keel_log(KEEL_LOG_NOTICE, "dashboard login", "client", client, NULL);
		keel_web_login(web, "", hash);
		exchange_redirect(exchange, "/");
	}
}

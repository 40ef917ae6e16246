// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/admin/secrets.h"

#include "porcupined/cluster/admin/route.h"
#include "porcupined/keys/acme/acme.h"
#include "porcupined/keys/keyring.h"
#include "porcupined/node/node.h"
#include "tools/lib/keel/cleanup.h"

#define DOMAINS_LISTED_MAX 100

static void secret_add(json_t *secrets, json_t *secret, json_t *command)
{
	json_array_append_new(secrets, json_pack("{s:o, s:o?}", "secret", secret, "command", command));
}

static json_t *dkim_command(const char *domain)
{
	return json_sprintf("porcupinectl domain dkim %s --rotate --force", domain);
}

/* Returns false unless it has listed every domain that may have a key. */
static bool dkim_secrets_add(json_t *secrets, const struct admin *admin)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	json_auto_t *request = json_object();
	json_auto_t *answer = NULL;
	struct keyring *keyring = admin->node->keyring;
	unsigned listed = 0;
	json_t *row;
	size_t i;

	if (keyring_refresh(keyring) || admin_find("domain.list")->run(admin, request, &answer, &error))
		return false;
	json_array_foreach(json_object_get(answer, "domains"), i, row) {
		const char *domain = json_string_value(row);
		struct dkim_ring ring;
		const bool keyless = !keyring_ring(keyring, domain, &ring) && !ring.n;

		dkim_ring_wipe(&ring);
		if (keyless)
			continue;
		if (++listed > DOMAINS_LISTED_MAX)
			return false;
		secret_add(secrets,
			   json_sprintf("the DKIM keys of %s; then publish the new record and delete the old one",
					domain),
			   dkim_command(domain));
	}
	return true;
}

json_t *secrets_list(const struct admin *admin)
{
	static const struct {
		const char *secret, *command;
	} others[] = {
		{ "the dashboard's password", "porcupinectl dashboard password" },
		{ "the secrets that sign forwarded senders (SRS) and list links", "porcupinectl secrets rotate" },
		{ "the accounts' passwords, of which it has hashes", "porcupinectl user passwd ADDRESS" },
		{ "the second factors of web logins", "porcupinectl user totp remove ADDRESS" },
		{ "its tls.key, tls_rsa.key and queue.smarthost_password_file, if other nodes use the same", NULL },
	};
	json_t *secrets = json_array();

	secret_add(secrets, json_string("the key of the cluster's CA"), json_string("porcupinectl cluster ca rotate"));
	if (route_logins_exist())
		secret_add(secrets, json_string("the passwords of routes"),
			   json_string("porcupinectl route add --force DOMAIN HOST --user=NAME"));
	if (acme_has_keys(admin->node->acme)) {
		secret_add(secrets, json_string("the key of the ACME account; repeat your other options too"),
			   json_string("porcupinectl acme enable AUTHORITY --accept-terms --new-account"));
		secret_add(secrets, json_string("the key of each name in porcupinectl certificate list"),
			   json_string("porcupinectl acme renew HOST"));
	}
	if (!dkim_secrets_add(secrets, admin))
		secret_add(secrets, json_string("the DKIM keys of every other domain that has some"),
			   dkim_command("DOMAIN"));
	for (size_t i = 0; i < KEEL_COUNT(others); i++)
		secret_add(secrets, json_string(others[i].secret), json_string(others[i].command));
	return secrets;
}

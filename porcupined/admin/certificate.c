// SPDX-License-Identifier: GPL-2.0-or-later
/* The verbs acme.enable, acme.renew, acme.disable and certificate.list. */
#include <errno.h>
#include <event2/http.h>
#include <jose/b64.h>
#include <unistd.h>

#include "porcupined/admin/verb.h"
#include "porcupined/keys/acme/key.h"
#include "porcupined/keys/acme/state.h"
#include "porcupined/mail/value/address.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define LEASE_POLL_US 250000
#define NAMES_MAX 1000
#define BINDING_BYTES_MIN 32 /* RFC 7518 3.2 */
#define BINDING_BYTES_MAX 512
#define STAGING_NAME "letsencrypt-staging"
#define STAGING_URL "https://acme-staging-v02.api.letsencrypt.org/directory"

/* ---- the options of acme.enable ---- */

static bool url_is_https(const char *url)
{
	struct evhttp_uri *uri = evhttp_uri_parse(url);
	const char *host;
	bool has_host;

	if (!uri)
		return false;
	host = evhttp_uri_get_host(uri);
	has_host = host && strcspn(host, ".") && !evhttp_uri_get_userinfo(uri);
	evhttp_uri_free(uri);
	return has_host && !strncmp(url, "https://", strlen("https://"));
}

static int authority_parse(json_t *request, json_t *options, struct keel_buffer *error)
{
	static const struct {
		const char *name, *url;
	} known[] = {
		{ "letsencrypt", "https://acme-v02.api.letsencrypt.org/directory" },
		{ STAGING_NAME, STAGING_URL },
	};
	const char *url = acme_text(request, "authority");

	for (size_t i = 0; i < KEEL_COUNT(known); i++)
		if (!strcasecmp(url, known[i].name))
			url = known[i].url;
	if (!url_is_https(url))
		return admin_say(
			error, -EINVAL,
			"%s is not an authority: use letsencrypt, letsencrypt-staging or the https URL of an ACME directory",
			url);
	if (!json_is_true(json_object_get(request, "accept_terms")))
		return admin_say(error, -EINVAL,
				 "read the authority's terms of service (termsOfService in %s), then repeat the "
				 "command with %s",
				 url, remedy_option("accept_terms").text);
	return json_object_set_new(options, "authority", json_string(url)) ? -ENOMEM : 0;
}

/* A trial of one failing name would take TLS from all the others. */
static int staging_check(const struct acme_view *view, json_t *request, struct keel_buffer *error)
{
	const char *name;
	json_t *record;

	if (strcasecmp(acme_text(request, "authority"), STAGING_NAME) != 0)
		return 0;
	json_object_foreach(view->records, name, record) {
		if (acme_number(record, "not_after") <= view->now)
			continue;
		if (!strcmp(acme_text(record, "authority"), STAGING_URL))
			continue;
		return admin_say(error, -EEXIST,
				 "a certificate that no client trusts would replace the valid one of %s: "
				 "if that is intended, name the authority as " STAGING_URL,
				 name);
	}
	return 0;
}

static int names_parse(json_t *request, const char *member, json_t *options, struct keel_buffer *error)
{
	json_t *given = json_object_get(request, member), *value;
	json_auto_t *names = json_array();
	char name[256];
	size_t i;

	if (given && (!json_is_array(given) || json_array_size(given) > NAMES_MAX))
		return admin_say(error, -EINVAL, "%s is not a list of at most %d names", member, NAMES_MAX);
	json_array_foreach(given, i, value) {
		const char *text = json_string_value(value);

		if (acme_name_parse(text, name))
			return admin_say(error, -EINVAL, "%s is not a fully qualified host name",
					 text ? text : "a value");
		json_array_append_new(names, json_string(name));
	}
	return json_object_set(options, member, names) ? -ENOMEM : 0;
}

static int email_parse(const struct admin *admin, const struct acme_view *view, json_t *request, json_t *options,
		       struct keel_buffer *error)
{
	char postmaster[STORE_ADDRESS_MAX] = "", email[ADDRESS_MAX];
	const char *text = acme_text(request, "email");

	if (!*text) {
		const char *hostname = acme_text(view->settings, "hostname"), *dot = strchr(hostname, '.');

		/* The second choice. A node that has joined has no domain of its own name. */
		if (dot)
			snprintf(postmaster, sizeof(postmaster), "postmaster@%s", dot + 1);
		admin_postmaster(admin->mail, hostname, ACME_CALL_TIMEOUT_MS, postmaster);
		text = postmaster;
	}
	if (address_parse(text, true, email) || strchr(email, '/'))
		return admin_say(error, -EINVAL, "\"%s\" is not a contact address: give one with %s", text,
				 remedy_option("email").text);
	/* It would be stored, and a public authority would refuse every order. */
	if (!strchr(strrchr(email, '@'), '.'))
		return admin_say(error, -EINVAL,
				 "the contact address %s has no full domain: give one with %s, or run "
				 "porcupinectl setup first",
				 email, remedy_option("email").text);
	return json_object_set_new(options, "email", json_string(email)) ? -ENOMEM : 0;
}

/* Authorities show the key in either alphabet of base64, with or without padding. */
static int binding_parse(json_t *request, json_t *options, struct keel_buffer *error)
{
	const char *id = acme_text(request, "eab_id"), *text = acme_text(request, "eab_key");
	uint8_t bytes[BINDING_BYTES_MAX];
	char key[2 * BINDING_BYTES_MAX];
	size_t len = 0, size;

	if (!*id && !*text)
		return 0;
	if (!*id || !*text)
		return admin_say(error, -EINVAL, "an external account needs both %s",
				 remedy_option_as("eab_key", "--eab-id and --eab-key-file",
						  "\"eab_id\" and \"eab_key\"", "its ID and its key"));
	for (; *text && len < sizeof(key); text++) {
		if (*text == '+')
			key[len++] = '-';
		else if (*text == '/')
			key[len++] = '_';
		else if (!strchr("= \t\r\n", *text))
			key[len++] = *text;
	}
	size = jose_b64_dec_buf(key, len, bytes, sizeof(bytes));
	explicit_bzero(bytes, sizeof(bytes));
	if (size < BINDING_BYTES_MIN || size > BINDING_BYTES_MAX)
		return admin_say(error, -EINVAL, "the external account's key is not the base64 of %d to %d bytes",
				 BINDING_BYTES_MIN, BINDING_BYTES_MAX);
	if (json_object_update_new(options, json_pack("{s:s, s:s#}", "eab_id", id, "eab_key", key, (int)len)))
		return -ENOMEM;
	return 0;
}

static int options_parse(const struct admin *admin, json_t *request, json_t *options, struct keel_buffer *error)
{
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(admin->node->acme);
	int ret = staging_check(&view, request, error);

	if (!ret)
		ret = authority_parse(request, options, error);
	if (!ret)
		ret = names_parse(request, "names", options, error);
	if (!ret)
		ret = names_parse(request, "skip", options, error);
	if (!ret)
		ret = binding_parse(request, options, error);
	if (!ret)
		ret = email_parse(admin, &view, request, options, error);
	if (ret)
		return ret;
	if (!json_is_true(json_object_get(view.settings, "tls")))
		return admin_say(error, -EINVAL, "TLS is disabled on this node: set tls.certificate and tls.key");
	if (!json_object_get(request, "ca"))
		return 0;
	if (json_object_set_new(options, "ca", acme_chain_extract(acme_text(request, "ca"))))
		return admin_say(error, -EINVAL, "the CA file contains no certificate in PEM format");
	return 0;
}

/* ---- verbs ---- */

static int account_store(struct acme_round *round, json_t *account)
{
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(round->acme);
	json_t *key = NULL;
	int ret;

	if (!round->new_account)
		key = json_incref(json_object_get(json_object_get(view.records, ACME_ACCOUNT), "key"));
	if (!key)
		key = acme_key_generate(false);
	json_object_set_new(account, "key", key);
	if (json_object_set_new(account, "thumbprint", acme_key_thumbprint(acme_text(account, "key"))))
		return -EKEYREJECTED;
	ret = acme_record_store(round->admin->mail, &round->lease, ACME_ACCOUNT, account);
	if (ret)
		return ret;
	keel_log(KEEL_LOG_NOTICE, "ACME enabled; the terms of service are accepted", "authority",
		 acme_text(account, "authority"), NULL);
	return acme_copy_refresh(round->acme);
}

static int lease_await(struct acme_round *round)
{
	const struct admin *admin = round->admin;
	int ret;

	lease_init(&round->lease, &acme_lease, admin->mail);
	while ((ret = acme_lease_take(&round->lease)) == -EBUSY) {
		if (admin->progress(0, 0, admin->arg))
			return -ECANCELED;
		usleep(LEASE_POLL_US);
	}
	return ret;
}

static int round_attempt(struct acme_round *round, json_t *account)
{
	int ret = lease_await(round);

	if (!ret)
		ret = acme_copy_refresh(round->acme);
	if (!ret && account)
		ret = account_store(round, account);
	if (!ret) {
		acme_names_survey(round->acme, true);
		ret = acme_round_run(round);
	}
	lease_release(&round->lease);
	return ret;
}

static bool round_progress(const struct admin *admin, uint64_t orders)
{
	return admin->progress(orders, 0, admin->arg);
}

/* Orders on this node, and reports. account, if any, is stored first. */
static int round_command(struct acme_round *round, json_t *account, json_t **result, struct keel_buffer *error)
{
	int ret;

	round->progress = round_progress;
	ret = round_attempt(round, account);
	/* This node has stalled, and another has taken the lease. */
	if (ret == -EBUSY)
		ret = round_attempt(round, account);
	if (ret)
		return admin_change_failed(round->admin, ret, "cannot order certificates", error);
	/* It tells which of the refused names lead elsewhere. */
	acme_names_survey(round->acme, false);
	acme_gauges_update(round->acme);
	*result = acme_report(round->acme);
	return 0;
}

ADMIN_RUN(acme_enable_run)
{
	struct acme_round round = { admin->node->acme, .admin = admin };
	json_auto_t *account = json_pack("{s:b, s:b}", "enabled", true, "rsa", !acme_flag(request, "no_rsa"));
	const int ret = options_parse(admin, request, account, error);

	if (ret)
		return ret;
	round.new_account = json_is_true(json_object_get(request, "new_account"));
	return round_command(&round, account, result, error);
}

ADMIN_RUN(acme_renew_run)
{
	struct acme_round round = { admin->node->acme, .admin = admin };
	KEEL_CLEANUP(acme_view_put) struct acme_view view = { 0 };
	const char *text = acme_text(request, "name");
	const int ret = acme_copy_refresh(round.acme);
	char name[256];

	if (ret)
		return admin_say(error, ret, "cannot read the certificates: %s", strerror(-ret));
	acme_names_survey(round.acme, false);
	view = acme_view_get(round.acme);
	if (!view.account)
		return admin_say(error, -EINVAL, "ACME is disabled: run %s", remedy_command("acme enable", NULL).text);
	if (*text && (acme_name_parse(text, name) || !json_object_get(view.names, name)))
		return admin_say(error, -ENOENT, "%s is not a name of this site: add it with %s", text,
				 remedy_command("acme enable --name", NULL).text);
	round.forced = *text ? name : NULL;
	return round_command(&round, NULL, result, error);
}

/* Needs no lease: a round ends when it sees the change. */
ADMIN_RUN(acme_disable_run)
{
	struct acme *acme = admin->node->acme;
	int ret = acme_copy_refresh(acme);
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(acme);
	json_auto_t *account = json_copy(view.account);

	if (!ret && view.account) {
		if (json_object_set_new(account, "enabled", json_false()))
			return -ENOMEM;
		ret = acme_record_store(admin->mail, NULL, ACME_ACCOUNT, account);
	}
	if (ret)
		return admin_change_failed(admin, ret, "cannot disable ACME", error);
	acme_copy_refresh(acme);
	*result = acme_report(acme);
	verb_result_set_changed(*result, view.account);
	return 0;
}

/* Answers from this node's copy, so also without a majority. */
ADMIN_RUN(acme_list_run)
{
	*result = acme_report(admin->node->acme);
	return *result ? 0 : -ENOMEM;
}

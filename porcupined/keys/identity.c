// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/keys/identity.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "tools/lib/keel/certificate.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define RSA_SUFFIX ".rsa"

int identity_read(const struct node_settings *settings, struct tls **out, struct keel_buffer *error)
{
	int ret = tls_new(settings->tls_certificate, settings->tls_key, out, error);

	if (ret || !*settings->tls_rsa_certificate)
		return ret;
	ret = tls_add_rsa(*out, settings->tls_rsa_certificate, settings->tls_rsa_key, error);
	if (ret)
		tls_free(out);
	return ret;
}

/* The operator's own self-signed certificate may lie where the node cannot write, so a failure is only a warning. */
static void rsa_supply(struct tls *tls, const struct node_settings *settings, const char *hostname, bool replace)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	char certificate[PATH_MAX], key[PATH_MAX];
	bool made;
	int ret;

	snprintf(certificate, sizeof(certificate), "%s" RSA_SUFFIX, settings->tls_certificate);
	snprintf(key, sizeof(key), "%s" RSA_SUFFIX, settings->tls_key);
	if (replace) {
		unlink(certificate);
		unlink(key);
	}
	ret = keel_certificate_make(certificate, key, KEEL_CERTIFICATE_SERVER_RSA, hostname, &made, &error);
	if (!ret)
		ret = tls_add_rsa(tls, certificate, key, &error);
	if (ret)
		keel_log(KEEL_LOG_WARNING, "no certificate for clients that accept only RSA", "why",
			 error.len ? keel_buffer_text(&error) : strerror(-ret), NULL);
}

int identity_load(const struct node_settings *settings, struct tls **out, struct keel_buffer *error)
{
	const bool supplies_rsa = settings->tls_self_signed && !*settings->tls_rsa_certificate;
	char hostname[256] = "";
	bool made = false;
	int ret = 0;

	*out = NULL;
	if (!*settings->tls_certificate)
		return 0;
	if (*settings->hostname)
		snprintf(hostname, sizeof(hostname), "%s", settings->hostname);
	else if (gethostname(hostname, sizeof(hostname) - 1) || !*hostname)
		snprintf(hostname, sizeof(hostname), "localhost");
	if (settings->tls_self_signed)
		ret = keel_certificate_make(settings->tls_certificate, settings->tls_key, KEEL_CERTIFICATE_SERVER,
					    hostname, &made, error);
	if (made)
		keel_log(KEEL_LOG_NOTICE,
			 "created a self-signed certificate: replace it with one that clients can verify",
			 "certificate", settings->tls_certificate, "key", settings->tls_key, NULL);
	if (!ret)
		ret = identity_read(settings, out, error);
	if (!ret && supplies_rsa && tls_lacks_self_signed_rsa(*out))
		rsa_supply(*out, settings, hostname, made);
	return ret;
}

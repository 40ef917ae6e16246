// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/check.h"

#include "jvm-broker/broker/server.h"
#include "jvm-broker/broker/site.h"
#include "tools/lib/keel/cleanup.h"

static int https_check(const struct keel_preflight *check, const struct broker_settings *s)
{
	if (!broker_uses_tls(s))
		return 0;
	if (!keel_preflight_key_pair_is_absent(s->tls_certificate, s->tls_key))
		return server_check_tls(s, check->error);
	return keel_preflight_key_pair_creatable(check, "https.certificate", s->tls_certificate)
		       ?: keel_preflight_key_pair_creatable(check, "https.key", s->tls_key);
}

static int site_check(const struct keel_preflight *check, const struct broker_settings *s)
{
	KEEL_CLEANUP(upstream_exit) struct upstream upstream = { 0 };
	KEEL_CLEANUP(policy_free) struct policy policy = { 0 };
	KEEL_CLEANUP(site_put) struct site *site = NULL;
	int ret;

	ret = upstream_init(s, &upstream, check->error);
	if (ret)
		return ret;
	upstream_log_advice(&upstream);
	if (!keel_preflight_key_pair_is_absent(s->certificate, s->key))
		return site_new(s, NULL, &site, check->error);
	/* Before the first start there is no signing key to build a whole site with. */
	ret = policy_init(s, &policy, check->error);
	if (!ret)
		ret = keel_preflight_key_pair_creatable(check, "signing.certificate", s->certificate);
	return ret ? ret : keel_preflight_key_pair_creatable(check, "signing.key", s->key);
}

int broker_check(const struct keel_preflight *check, const void *settings)
{
	const struct broker_settings *s = settings;
	int ret = https_check(check, s);

	if (!ret)
		ret = site_check(check, s);
	if (!ret && *s->central_path)
		ret = keel_preflight_directory(check, "central.path", s->central_path);
	return ret ? ret : keel_preflight_directory(check, "cache.path", s->cache_path);
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/verify_rules.h"

#include <errno.h>

#include "porcupined/mail/script/outside.h"
#include "porcupined/mail/value/address.h"
#include "tools/lib/keel/cleanup.h"

static int domains_parse(char *const *texts, struct keel_buffer *out, const char *setting, struct keel_buffer *error)
{
	char domain[256];

	for (; texts && *texts; texts++) {
		const struct in6_addr address = keel_networks_address_parse(*texts);

		if (!strpbrk(*texts, "@/* ") && IN6_IS_ADDR_UNSPECIFIED(&address) && !address_domain(*texts, domain)) {
			keel_buffer_append(out, domain, strlen(domain) + 1);
			continue;
		}
		if (error)
			keel_buffer_printf(error, "%s: \"%s\" is not a domain", setting, *texts);
		return -EINVAL;
	}
	return out->failed;
}

int verify_rules_init(struct verify_rules *rules, const struct node_settings *settings, struct keel_buffer *error)
{
	int ret = keel_networks_parse(settings->verify_gateways, &rules->gateways, "verify.gateways", error);

	rules->mode = (enum verify_mode)settings->verify_mode;
	if (!ret)
		ret = keel_networks_parse(settings->verify_exempt_networks, &rules->exempt_networks,
					  "verify.exempt_networks", error);
	if (!ret)
		ret = domains_parse(settings->verify_exempt_forwarders, &rules->exempt_forwarders,
				    "verify.exempt_forwarders", error);
	if (!ret)
		ret = domains_parse(settings->verify_exempt_authors, &rules->exempt_authors, "verify.exempt_authors",
				    error);
	return ret;
}

void verify_rules_exit(struct verify_rules *rules)
{
	keel_networks_free(&rules->gateways);
	keel_networks_free(&rules->exempt_networks);
	keel_buffer_free(&rules->exempt_forwarders);
	keel_buffer_free(&rules->exempt_authors);
}

int verify_settings_check(const struct node_settings *settings, struct keel_buffer *error)
{
	KEEL_CLEANUP(verify_rules_exit) struct verify_rules rules = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer domains = { 0 };
	int ret = domains_parse(settings->junk_exempt_domains, &domains, "junk.exempt_domains", error);

	if (!ret && outside_is_limited(settings->forward_allowed_domains))
		ret = domains_parse(settings->forward_allowed_domains, &domains, OUTSIDE_SETTING, error);
	if (ret)
		return ret;
	return verify_rules_init(&rules, settings, error);
}

const char *verify_domain_next(const struct keel_buffer *domains, const char *domain)
{
	const size_t at = domain ? (size_t)(domain - (const char *)domains->data) + strlen(domain) + 1 : 0;

	return at < domains->len ? (const char *)domains->data + at : NULL;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* What the rows of settings.c cannot express. */
#include "jvm-broker/broker/settings.h"

#include <errno.h>
#include <string.h>

#include "jvm-broker/broker/domain.h"
#include "jvm-broker/broker/fetch.h"
#include "jvm-broker/broker/policy.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/endpoint.h"
#include "tools/lib/keel/networks.h"

bool broker_uses_tls(const struct broker_settings *s)
{
	return (s->https_listen && s->https_listen[0]) || (*s->console_listen && s->console_tls);
}

bool broker_location_is_remote(const char *location)
{
	return !strncmp(location, "http://", 7) || !strncmp(location, "https://", 8);
}

static int location_reject(const char *setting, const char *location, const char *expected, struct keel_buffer *error)
{
	keel_buffer_printf(error, "%s: \"", setting);
	fetch_url_redact(location, error);
	keel_buffer_printf(error, "\" is not %s%s", expected,
			   strchr(location, '@') ? "; percent-encode special characters in the credentials" : "");
	return -EINVAL;
}

static int location_check(const char *setting, const char *location, struct keel_buffer *error)
{
	if (broker_location_is_remote(location) ? fetch_url_is_valid(location) : *location == '/')
		return 0;
	return location_reject(setting, location, "an absolute path or a valid http:// or https:// URL", error);
}

static int upstream_settings_check(const struct broker_settings *s, struct keel_buffer *error)
{
	int ret = location_check("upstream.from", s->upstream, error);

	for (size_t i = 0; !ret && s->fallback && s->fallback[i]; i++)
		ret = location_check("upstream.fallback", s->fallback[i], error);
	for (size_t i = 0; !ret && s->roots && s->roots[i]; i++)
		if (*s->roots[i] != '/')
			ret = location_reject("upstream.roots", s->roots[i], "an absolute path", error);
	if (!ret && *s->proxy && (!strstr(s->proxy, "://") || !fetch_url_is_valid(s->proxy)))
		ret = location_reject("upstream.proxy", s->proxy, "a valid URL such as http://HOST:PORT", error);
	return ret;
}

/* Returns the name of a setting that has a value and needs rewritten JARs, or NULL. */
static const char *rewriting_setting_find(const struct broker_settings *s)
{
	const struct {
		const char *name;
		bool set;
	} rewriting[] = {
		{ "policy.work", s->work },
		{ "policy.memory", s->octets },
		{ "policy.threads", s->threads },
		{ "policy.resources", s->resources },
		{ "policy.limits", s->limits && s->limits[0] },
		{ "policy.guarded", s->guarded && s->guarded[0] },
		{ "policy.entry_hook", *s->entry_hook },
		{ "policy.exit_hook", *s->exit_hook },
	};

	for (size_t i = 0; i < KEEL_COUNT(rewriting); i++)
		if (rewriting[i].set)
			return rewriting[i].name;
	return NULL;
}

enum broker_mode broker_mode(const struct broker_settings *s)
{
	if (s->mode != BROKER_MODE_AUTO)
		return (enum broker_mode)s->mode;
	return rewriting_setting_find(s) ? BROKER_MODE_REWRITE : BROKER_MODE_ATTEST;
}

/* Attest mode serves JARs unchanged, so it would silently ignore a limit, guard or hook. */
static int mode_check(const struct broker_settings *s, struct keel_buffer *error)
{
	const char *name = rewriting_setting_find(s);

	if (!name || s->mode != BROKER_MODE_ATTEST)
		return 0;
	keel_buffer_printf(
		error,
		"%s needs rewritten JARs, but serve.mode is \"attest\"; remove it or set serve.mode = \"rewrite\"",
		name);
	return -EINVAL;
}

static int check_endpoints(const char *name, char *const *list, struct keel_buffer *error)
{
	struct keel_endpoint endpoint;

	for (size_t i = 0; list && list[i]; i++)
		if (keel_endpoint_parse(list[i], &endpoint) || endpoint.address.any.sa_family == AF_UNIX) {
			keel_buffer_printf(error, "%s: \"%s\" is not ADDRESS:PORT, [IPV6]:PORT or *:PORT", name,
					   list[i]);
			return -EINVAL;
		}
	return 0;
}

static int limits_check(const struct broker_settings *s, struct keel_buffer *error)
{
	struct domain_limits limits, earlier;

	for (size_t i = 0; s->limits && s->limits[i]; i++) {
		if (domain_limits_parse(s->limits[i], &limits, error))
			return -EINVAL;
		for (size_t k = 0; k < i; k++)
			if (!domain_limits_parse(s->limits[k], &earlier, error) && !strcmp(earlier.name, limits.name)) {
				keel_buffer_printf(error, "policy.limits: domain %s is listed twice", limits.name);
				return -EINVAL;
			}
	}
	return 0;
}

static int central_check(const struct broker_settings *s, struct keel_buffer *error)
{
	char *const console[] = { s->console_listen, NULL };

	if (*s->central_path && *s->central_path != '/') {
		keel_buffer_printf(error, "central.path: \"%s\" is not an absolute path", s->central_path);
		return -EINVAL;
	}
	if (!*s->central_path && *s->console_listen) {
		keel_buffer_puts(error, "console.listen needs central control; set central.path");
		return -EINVAL;
	}
	return *s->console_listen && check_endpoints("console.listen", console, error) ? -EINVAL
										       : limits_check(s, error);
}

int broker_settings_validate(const void *settings, struct keel_buffer *error)
{
	const struct broker_settings *s = settings;
	char *const metrics[] = { s->metrics_listen, NULL };
	struct policy policy;
	int ret;

	if (check_endpoints("http.listen", s->http_listen, error) ||
	    check_endpoints("https.listen", s->https_listen, error) ||
	    (*s->metrics_listen && check_endpoints("metrics.listen", metrics, error)))
		return -EINVAL;
	if (upstream_settings_check(s, error) || mode_check(s, error) || central_check(s, error))
		return -EINVAL;
	if (keel_networks_check(s->trusted_networks, "limits.trusted_networks", error))
		return -EINVAL;
	if (*s->cache_path != '/') {
		keel_buffer_puts(error, "cache.path must be an absolute path");
		return -EINVAL;
	}
	ret = policy_init(s, &policy, error);
	if (!ret)
		policy_free(&policy);
	return ret;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* Values that the compiler accepts, as release 0.2.0 did, although no object has them. */
#include <arpa/inet.h>
#include <stdlib.h>

#include "jvm-broker/security/pattern.h"
#include "tools/lib/keel/cleanup.h"

static bool text_ends_with(const char *text, const char *suffix)
{
	return strlen(text) >= strlen(suffix) && !strcmp(text + strlen(text) - strlen(suffix), suffix);
}

static const char *host_mistake(const char *text)
{
	const char *colon = strchr(text, ':');
	/* One colon and a wildcard can be the pattern of an IPv6 address, as in "fe80:*"; "*:80" is Java's syntax. */
	const bool may_be_address = *text != '*' && strchr(text, '*') &&
				    !text[strspn(text, "0123456789abcdefABCDEF:*?")];
	struct in6_addr address;

	if (colon && !strchr(colon + 1, ':') && !may_be_address)
		return "a host has no port; write host=HOST port=PORT";
	if (colon && !pattern_has_wildcard(text) && inet_pton(AF_INET6, text, &address) != 1)
		return "it is not an IPv6 address";
	if (pattern_has_wildcard(text) && strstr(text, "::"))
		return "a pattern is compared with all eight groups of an IPv6 address; write the zeros instead of ::";
	if (text_ends_with(text, "."))
		return "names are compared without a final dot";
	return NULL;
}

static const char *tls_mistake(const char *pattern)
{
	static const char *const names[] = { "context",    "factory",         "verifier",
					     "property.*", "provider.insert", "provider.remove" };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer common = { 0 };

	for (size_t i = 0; i < KEEL_COUNT(names); i++)
		if (pattern_intersect(names[i], pattern, &common))
			return NULL;
	return "the names are context, factory, verifier, provider.insert, provider.remove and property.NAME";
}

const char *pattern_mistake(const char *fact, const struct policy_value *value, unsigned class)
{
	const char *text = value->text;
	const bool is_path = !strcmp(fact, "path") || !strcmp(fact, "jar");
	const bool is_class = !strcmp(fact, "class") || (class == SECURITY_CLASS_CLASS && !strcmp(fact, "name"));

	if (is_path && text_ends_with(text, "/-"))
		return "DIRECTORY/- is the syntax of java.policy; write DIRECTORY/*";
	if (is_path && strstr(text, "${"))
		return "properties are not expanded";
	if (is_path && (text_ends_with(text, "/.") || text_ends_with(text, "/..")))
		return "paths are compared without . and ..";
	if (!strcmp(fact, "jar") && !strncmp(text, "file:", strlen("file:")))
		return "local code is named by its path, without file:";
	if (!strcmp(fact, "jar") && *text == '/' && text[1] && text_ends_with(text, "/"))
		return "a class directory is named without a final /";
	if (is_class && strchr(text, '/') && !strstr(text, "/0x") && !strstr(text, "/*"))
		return "the parts of a class name are separated by dots";
	if (class == SECURITY_CLASS_TLS)
		return tls_mistake(text);
	if (!strcmp(fact, "host"))
		return host_mistake(text);
	if (!strcmp(fact, "port") && (value->range ? value->least : strtoull(text, NULL, 10)) > SECURITY_PORT_MAX)
		return "the highest port is 65535";
	if (!strcmp(fact, "port") && !value->range && *text == '0' && text[1] && text[1] != '*')
		return "a port has no leading zero";
	return NULL;
}

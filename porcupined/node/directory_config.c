// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/directory_config.h"

#include <errno.h>
#include <stdio.h>
#include <strings.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define SYSTEM_CA_FILE "/etc/ssl/certs/ca-certificates.crt"
#define ALPHANUMERIC "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

enum text_kind { TEXT_ANY, TEXT_DN, TEXT_PATH, TEXT_FILTER, TEXT_ATTRIBUTE };

struct text_setting {
	const char *name;
	size_t setting, field, size;
	enum text_kind kind;
	const char *presets[2]; /* by enum directory_preset */
};

#define TEXT(name)                                                                                              \
	"directory." #name, offsetof(struct node_settings, directory_##name), offsetof(struct directory_config, name), \
		sizeof(((struct directory_config *)NULL)->name)

/* clang-format off */
static const struct text_setting texts[] = {
	{ TEXT(base), TEXT_DN, { "", "" } },
	{ TEXT(bind_dn), TEXT_ANY, { "", "" } }, /* Active Directory also accepts NAME@DOMAIN */
	{ TEXT(bind_password), TEXT_ANY, { "", "" } },
	{ TEXT(ca_file), TEXT_PATH, { SYSTEM_CA_FILE, SYSTEM_CA_FILE } },
	/* The matching rule is a bitwise AND, and 2 is ACCOUNTDISABLE. */
	{ TEXT(user_filter), TEXT_FILTER,
	  { "(objectClass=inetOrgPerson)",
	    "(&(objectCategory=person)(objectClass=user)(!(userAccountControl:1.2.840.113556.1.4.803:=2)))" } },
	{ TEXT(group_filter), TEXT_FILTER,
	  { "(|(objectClass=groupOfNames)(objectClass=groupOfUniqueNames)(objectClass=posixGroup))",
	    "(objectClass=group)" } },
	{ TEXT(id_attribute), TEXT_ATTRIBUTE, { "entryUUID", "objectGUID" } },
	{ TEXT(login_attribute), TEXT_ATTRIBUTE, { "uid", "sAMAccountName" } },
	{ TEXT(mail_attribute), TEXT_ATTRIBUTE, { "mail", "mail" } },
	{ TEXT(alias_attribute), TEXT_ATTRIBUTE, { "mailLocalAddress", "proxyAddresses" } },
	{ TEXT(name_attribute), TEXT_ATTRIBUTE, { "displayName", "displayName" } },
	{ TEXT(quota_attribute), TEXT_ATTRIBUTE, { "", "" } },
};
/* clang-format on */

static const char *text_get(const struct text_setting *row, const struct node_settings *settings)
{
	return *(char *const *)(const void *)((const char *)settings + row->setting);
}

/* Accepts ldap://HOST[:PORT][/] and ldaps://HOST[:PORT][/]. */
static bool server_parse(const char *url, struct directory_server *server)
{
	const char *host, *rest;
	uint64_t port;
	size_t len;

	server->implicit_tls = !strncasecmp(url, "ldaps://", strlen("ldaps://"));
	if (!server->implicit_tls && strncasecmp(url, "ldap://", strlen("ldap://")) != 0)
		return false;
	host = strstr(url, "://") + strlen("://");
	if (*host == '[') {
		len = strspn(++host, "0123456789abcdefABCDEF:.");
		if (host[len] != ']')
			return false;
		rest = host + len + 1;
	} else {
		len = strspn(host, ALPHANUMERIC ".-_");
		rest = host + len;
	}
	if (!len || len >= sizeof(server->host) || strlen(url) >= sizeof(server->url))
		return false;
	snprintf(server->url, sizeof(server->url), "%s", url);
	snprintf(server->host, sizeof(server->host), "%.*s", (int)len, host);
	snprintf(server->port, sizeof(server->port), "%s", server->implicit_tls ? "636" : "389");
	if (*rest == ':') {
		len = strcspn(++rest, "/");
		if (len >= sizeof(server->port))
			return false;
		snprintf(server->port, sizeof(server->port), "%.*s", (int)len, rest);
		rest += len;
	}
	if (keel_number_parse(server->port, KEEL_DECIMAL, UINT16_MAX, &port) || !port)
		return false;
	return !*rest || !strcmp(rest, "/");
}

/* A filter is combined with others, so it must end exactly where its first parenthesis closes. */
static bool filter_is_enclosed(const char *filter)
{
	size_t depth = 0;

	for (const char *at = filter; *at; at++) {
		depth += *at == '(';
		if (!depth)
			return false;
		depth -= *at == ')';
		if (!depth)
			return !at[1];
	}
	return false;
}

/* Returns why the text, which is not empty, is invalid; or NULL. */
static const char *text_fault(enum text_kind kind, const char *text)
{
	if (kind == TEXT_DN && !strchr(text, '='))
		return "is not a distinguished name, such as dc=example,dc=org";
	if (kind == TEXT_PATH && *text != '/')
		return "is not an absolute path";
	if (kind == TEXT_FILTER && !filter_is_enclosed(text))
		return "is not one search filter in parentheses, such as (objectClass=person)";
	if (kind == TEXT_ATTRIBUTE && text[strspn(text, ALPHANUMERIC "-")])
		return "is not the name of an attribute";
	return NULL;
}

int directory_config_check(const struct node_settings *settings, struct keel_buffer *error)
{
	for (size_t i = 0; settings->directory_servers && settings->directory_servers[i]; i++) {
		const char *url = settings->directory_servers[i];
		struct directory_server server;

		if (i == DIRECTORY_SERVERS_MAX) {
			keel_buffer_printf(error, "directory.servers: more than %d servers", DIRECTORY_SERVERS_MAX);
			return -EINVAL;
		}
		if (!server_parse(url, &server)) {
			keel_buffer_printf(error,
					   "directory.servers: \"%s\" is not ldaps://HOST[:PORT] or ldap://HOST[:PORT]",
					   url);
			return -EINVAL;
		}
	}
	for (const struct text_setting *row = texts; row < texts + KEEL_COUNT(texts); row++) {
		const char *text = text_get(row, settings);
		const char *fault = *text ? text_fault(row->kind, text) : NULL;

		if (strlen(text) >= row->size) {
			keel_buffer_printf(error, "%s: longer than %zu bytes", row->name, row->size - 1);
			return -EINVAL;
		}
		if (fault) {
			keel_buffer_printf(error, "%s: \"%s\" %s", row->name, text, fault);
			return -EINVAL;
		}
	}
	return 0;
}

void directory_config_fill(struct directory_config *config, const struct node_settings *settings)
{
	memset(config, 0, sizeof(*config));
	for (char *const *url = settings->directory_servers; url && *url; url++)
		server_parse(*url, &config->servers[config->n_servers++]);
	for (const struct text_setting *row = texts; row < texts + KEEL_COUNT(texts); row++) {
		const char *text = text_get(row, settings);

		snprintf((char *)config + row->field, row->size, "%s",
			 *text ? text : row->presets[settings->directory_preset]);
	}
	if (settings->directory_preset == DIRECTORY_PRESET_ACTIVE_DIRECTORY)
		snprintf(config->principal_attribute, sizeof(config->principal_attribute), "userPrincipalName");
	config->outside_members = settings->directory_outside_members;
	config->interval = settings->directory_interval;
	config->timeout = settings->directory_timeout;
	config->max_shrink = settings->directory_max_shrink;
	config->max_missing = settings->directory_max_missing;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The settings of a broker: one table drives the file, --set, --dump, the manual and this struct. */
#ifndef JVM_BROKER_BROKER_SETTINGS_H
#define JVM_BROKER_BROKER_SETTINGS_H

#include "tools/lib/keel/retired.h"

enum broker_mode {
	BROKER_MODE_REWRITE,
	BROKER_MODE_ATTEST,
	BROKER_MODE_AUTO,
};

enum broker_local_code {
	BROKER_LOCAL_CODE_ALLOW,
	BROKER_LOCAL_CODE_WARN,
	BROKER_LOCAL_CODE_REFUSE,
};

struct broker_settings {
	struct keel_retired_use retired;
	char *user;
	int log_level;
	char *hostname;
	uint64_t workers;

	char **http_listen, **https_listen;
	char *tls_certificate, *tls_key;
	uint64_t timeout;
	char **access_networks, *access_users;
	char *metrics_listen;
	char *control_path, *control_group;

	int mode; /* enum broker_mode; read it with broker_mode() */

	char *upstream, *authority, *netrc, *proxy, *no_proxy;
	char **fallback, **roots, **routes, **mutable;
	uint64_t fresh, fresh_missing, compare_interval, upstream_timeout, downloads;
	bool checksums;

	char *image;
	char **class_path, **tolerated;
	bool strict;

	bool replace, certify;
	uint64_t work, octets, threads, resources;
	char **guarded, **exempt, **limits;
	char *guard, *entry_hook, *exit_hook;
	char *package, *classes;

	char *certificate, *key;

	char *central_path, *console_listen;
	uint64_t audit_size, prune_after;
	int local_code; /* enum broker_local_code */
	bool archives, console_tls;

	char *cache_path;
	uint64_t cache_size, releases_size;

	uint64_t file_size, unpacked, container_memory, container_time, waiting;
	uint64_t client_requests, client_connections, least_rate, rate_grace;
	char **trusted_networks;
};

extern const struct keel_settings broker_settings_table;

/* What rows cannot express. 0, or -EINVAL with error. */
int broker_settings_validate(const void *settings, struct keel_buffer *error);

/* The mode in effect, which is never BROKER_MODE_AUTO. */
enum broker_mode broker_mode(const struct broker_settings *s);
/* Does a listener need the HTTPS certificate? */
bool broker_uses_tls(const struct broker_settings *s);
/* Is the location of an upstream repository a URL, as opposed to a directory? */
bool broker_location_is_remote(const char *location);

#endif

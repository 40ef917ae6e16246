/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The settings directory.*, with the preset applied. A plain value that can be copied and compared. No I/O. */
#ifndef PORCUPINED_NODE_DIRECTORY_CONFIG_H
#define PORCUPINED_NODE_DIRECTORY_CONFIG_H

#include "porcupined/node/settings.h"

#define DIRECTORY_SERVERS_MAX 8
#define DIRECTORY_URL_SIZE 272
#define DIRECTORY_TEXT_SIZE 1024
#define DIRECTORY_FILTER_SIZE 2048
#define DIRECTORY_ATTRIBUTE_SIZE 64

struct directory_server {
	char url[DIRECTORY_URL_SIZE];
	char host[256], port[6];
	bool implicit_tls; /* else StartTLS */
};

struct directory_config {
	uint64_t n_servers;               /* 0: there is no directory */
	uint64_t interval, timeout;       /* seconds */
	uint64_t max_missing, max_shrink; /* per cent */
	struct directory_server servers[DIRECTORY_SERVERS_MAX];
	char base[DIRECTORY_TEXT_SIZE], bind_dn[DIRECTORY_TEXT_SIZE], bind_password[DIRECTORY_TEXT_SIZE];
	char ca_file[DIRECTORY_TEXT_SIZE];
	char user_filter[DIRECTORY_FILTER_SIZE], group_filter[DIRECTORY_FILTER_SIZE];
	char id_attribute[DIRECTORY_ATTRIBUTE_SIZE], login_attribute[DIRECTORY_ATTRIBUTE_SIZE];
	char mail_attribute[DIRECTORY_ATTRIBUTE_SIZE], alias_attribute[DIRECTORY_ATTRIBUTE_SIZE];
	char name_attribute[DIRECTORY_ATTRIBUTE_SIZE], quota_attribute[DIRECTORY_ATTRIBUTE_SIZE];
	bool outside_members;
	char principal_attribute[DIRECTORY_ATTRIBUTE_SIZE]; /* a login name with a domain; "" = none */
};

/* Validates each setting on its own. Returns 0, or -EINVAL with error. */
int directory_config_check(const struct node_settings *settings, struct keel_buffer *error);
/* The settings must be valid. Sets every byte of *config. */
void directory_config_fill(struct directory_config *config, const struct node_settings *settings);

#endif

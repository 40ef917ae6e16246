/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The party for which a command runs when it does not come from the control socket: an account or an API token. */
#ifndef PORCUPINED_NODE_COMMAND_PRINCIPAL_H
#define PORCUPINED_NODE_COMMAND_PRINCIPAL_H

#include <jansson.h>
#include <stdbool.h>

#include "porcupined/mail/value/types.h"

enum role {
	ROLE_NONE,
	ROLE_USER, /* an account's owner, on that account only */
	ROLE_READ_ONLY,
	ROLE_HELP_DESK,
	ROLE_DOMAIN_ADMINISTRATOR,
	ROLE_ADMINISTRATOR,
};

#define PRINCIPAL_DOMAINS_SIZE 4096

struct principal {
	enum role role;
	char name[STORE_ADDRESS_MAX];         /* a canonical address, or "token:NAME" */
	char domains[PRINCIPAL_DOMAINS_SIZE]; /* canonical, separated by spaces; "" is the whole site */
	char client[64];                      /* IP address, for the log */
	bool has_proof;                       /* this request came with the account's current password */
};

/* Such as "help-desk". */
const char *role_name(enum role role);
/* Returns ROLE_NONE unless the name is that of a role which can be assigned. */
enum role role_find(const char *name);
/* Whether the canonical domain is within the principal's reach. */
bool principal_has_domain(const struct principal *principal, const char *domain);
/* Sets role and domains from the members "role" and "domains" of a row. Returns false if they are invalid. */
bool principal_decode(const json_t *row, struct principal *out);

#endif

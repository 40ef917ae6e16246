/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The settings verify.*, checked and in the form that sessions use. */
#ifndef PORCUPINED_NODE_VERIFY_RULES_H
#define PORCUPINED_NODE_VERIFY_RULES_H

#include "porcupined/node/settings.h"
#include "tools/lib/keel/networks.h"

/* A zeroed one is empty. */
struct verify_rules {
	enum verify_mode mode;
	struct keel_networks gateways, exempt_networks;
	struct keel_buffer exempt_forwarders, exempt_authors; /* canonical domains, each with a NUL */
};

/* Returns 0, -ENOMEM, or -EINVAL with a message; 'error' may be NULL. verify_rules_exit() follows in any case. */
int verify_rules_init(struct verify_rules *rules, const struct node_settings *settings, struct keel_buffer *error);
void verify_rules_exit(struct verify_rules *rules);
int verify_settings_check(const struct node_settings *settings, struct keel_buffer *error);
/* Iterates over a list of domains. 'domain' is NULL at first, and at the end. */
const char *verify_domain_next(const struct keel_buffer *domains, const char *domain);

#endif

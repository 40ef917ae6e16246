/* SPDX-License-Identifier: GPL-2.0-or-later */
/* MAP-T rules and port sets as text. */
#ifndef NAT64CTL_MAP_RULE_H
#define NAT64CTL_MAP_RULE_H

#include <stdio.h>

#include "kmod/include/uapi/linux/osnc_nat64.h"
#include "tools/nat64ctl/prefix.h"

#define MAP_DEFAULT_PSID_OFFSET 6
#define MAP_RULE_USAGE "IPV6-PREFIX IPV4-PREFIX EA-BITS [OPTION=VALUE]..."

/* words follow MAP_RULE_USAGE. Returns 0, or -EINVAL with error. The module validates the values. */
int map_rule_parse(char **words, int count, struct osnc_nat64_map_rule *rule, struct keel_buffer *error);
/* Sets the rule's end-user prefix; the same results. */
int map_end_user_parse(const char *text, struct osnc_nat64_map_rule *rule, struct keel_buffer *error);
/* Appends the rule in the form of MAP_RULE_USAGE. */
void map_rule_show(const struct osnc_nat64_map_rule *rule, struct keel_buffer *out);
/* Appends it as a line of a configuration file. */
void map_rule_state(const char *instance, const struct osnc_nat64_map_rule *rule, struct keel_buffer *out);

/* What a basic mapping rule gives its CE (RFC 7597 5.2, RFC 7599 6). Meaningless if the module refuses the rule. */
struct osnc_nat64_map_edge map_edge_of(const struct osnc_nat64_map_rule *basic);
/* Appends that CE's route statements. */
void map_edge_state_routes(const char *device, const struct osnc_nat64_map_rule *basic, struct keel_buffer *out);

/* A CE's port set (RFC 7597 5.1): ranges of size ports, step apart. */
struct map_ports {
	unsigned first, size, step, ranges;
	unsigned first_packed; /* of the one range that the CE's IPv4 side sees; 0 if it sees the set itself */
};

struct map_ports map_ports_of(const struct osnc_nat64_map_rule *rule, const struct osnc_nat64_map_edge *edge);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A member's part in remembering how safe the site was; cluster/placement/safety.h has the decisions. */
#ifndef PORCUPINED_CLUSTER_MEMBER_MEMBERSHIP_SAFETY_H
#define PORCUPINED_CLUSTER_MEMBER_MEMBERSHIP_SAFETY_H

#include "porcupined/cluster/member/member.h"

/* On the member's thread. The first fills a command for the root group, and returns false if none is due. */
bool member_safety_record(const struct member *member, struct cluster_command *command);
json_t *member_safety_describe(const struct member *member);
/* Any other thread. The result is the description afterwards, with "changed". Returns 0, or -errno with a message. */
int member_safety_accept(struct member *member, json_t **result, struct keel_buffer *error);
/* Gives a new cluster's map the memory of the cluster that a forced recovery has abandoned in that store, if any. */
void member_safety_inherit(const char *store, struct cluster_map *map);

/* Any thread. Both accept NULL, for a lone node: it has the id that it would get as a founder, and no node has left it. */
uint64_t member_id_get(const struct member *member);
/* Whether that node is no longer a member, by cluster_safety_has_node(). */
bool member_node_has_left(struct member *member, uint64_t id, const char *name);

#endif

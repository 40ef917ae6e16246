/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A copy normally arrives beside the outdated store that it replaces. This decides when the store must go first. */
#ifndef PORCUPINED_CLUSTER_MEMBER_COPY_SPACE_H
#define PORCUPINED_CLUSTER_MEMBER_COPY_SPACE_H

#include <stdbool.h>

struct member_group;

/* On the member's thread. Whether the replica asks the planner to replace it, as a damaged replica does. */
bool member_copy_displaces_store(const struct member_group *group);

#endif

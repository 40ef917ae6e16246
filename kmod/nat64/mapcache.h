/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Address mappings that a CPU found lately for a stateless instance: for most packets it replaces two searches of the EAMT by a comparison. The rules
 * that an entry came from are part of its key (their serial number, which never comes back), so a new configuration begins with nothing. Errors and
 * what comes back of a hairpin are mapped anew each time. Called under rcu_read_lock().
 */
#ifndef OSNC_NAT64_MAPCACHE_H
#define OSNC_NAT64_MAPCACHE_H

#include <linux/percpu.h>

#include "kmod/nat64/core/core.h"

struct nat64_entry;
struct nat64_mapcache;

/* One set a CPU; process context. NULL: no memory. */
struct nat64_mapcache __percpu *nat64_mapcache_new(void);
void nat64_mapcache_free(struct nat64_mapcache __percpu *caches);

/*
 * As nat64_map_64() and nat64_map_46() with the rules of the entry, whose instance is stateless.
 * Without embed-destinations, an IPv4 destination outside the EAMT may yield NAT64_NOT_OURS instead of map->embedded.
 */
enum nat64_verdict nat64_mapcache_64(const struct nat64_entry *entry, const struct nat64_flow *flow,
				     struct nat64_map *map);
enum nat64_verdict nat64_mapcache_46(const struct nat64_entry *entry, const struct nat64_flow *flow,
				     struct nat64_map *map);

#endif

// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/lower.h"

#include <linux/bpf.h>

#include "kmod/spine/access.h"
#include "kmod/spine/device.h"

#define TABLE_ABSENT U32_MAX

static struct bpf_map __rcu *table;

enum strictness {
	STRICTNESS_ALLOWED,
	STRICTNESS_RECORDED,
	STRICTNESS_PERMITTED,
	STRICTNESS_REFUSED,
};

struct lower_walk {
	void (*visit)(struct lower_walk *walk, u32 sid, const char *name);
	const struct osnc_access_vector *copy; /* of the matrix; NULL: there is no policy */
	struct bpf_map *table;
	u32 source, operation;
	u32 count; /* of lower devices so far */
	u32 strictest;
	bool is_allowed;
};

int spine_lower_set_table(struct bpf_map *map)
{
	struct bpf_map *old = rcu_dereference_protected(table, lockdep_is_held(&spine_lock));

	if (map == old)
		return 0;
	if (map && map->map_type != BPF_MAP_TYPE_HASH)
		return -EINVAL;
	if (map && (map->key_size != sizeof(struct osnc_module_key) || map->value_size != sizeof(u32)))
		return -EINVAL;
	if (map)
		bpf_map_inc(map);
	rcu_assign_pointer(table, map);
	if (old) {
		synchronize_rcu();
		bpf_map_put(old);
	}
	return 1;
}

/* Enters RCU. A walk keeps to one policy, because the states of one automaton mean nothing in the next. */
static void walk_begin(struct lower_walk *walk) __acquires(RCU)
{
	rcu_read_lock();
	walk->copy = smp_load_acquire(&spine_matrix.copy);
	walk->table = rcu_dereference(table);
}

static void walk_end(void) __releases(RCU)
{
	rcu_read_unlock();
}

/* Returns TABLE_ABSENT if the walk's policy has no such entry. */
static u32 table_get(const struct lower_walk *walk, u32 kind, u32 state, u32 byte)
{
	struct osnc_module_key key;
	const u32 *found;

	if (!walk->table || !walk->copy)
		return TABLE_ABSENT;
	memset(&key, 0, sizeof(key));
	key.copy = walk->copy != spine_matrix.vectors;
	key.kind = kind;
	key.step = (struct osnc_device_step){ state, byte };
	found = walk->table->ops->map_lookup_elem(walk->table, &key);
	return found ? *found : TABLE_ABSENT;
}

/* Returns TABLE_ABSENT if the policy does not name the device. */
static u32 table_label(const struct lower_walk *walk, const char *name)
{
	u32 state = 0;

	for (; *name && state != TABLE_ABSENT; name++) {
		const u32 next = table_get(walk, OSNC_DEVICE_KEY_STEP, state, (u8)*name);

		state = next == TABLE_ABSENT ? table_get(walk, OSNC_DEVICE_KEY_STEP, state, 0) : next;
	}
	if (table_get(walk, OSNC_DEVICE_KEY_UNNAMED, state, 0) != TABLE_ABSENT)
		return TABLE_ABSENT;
	return table_get(walk, OSNC_DEVICE_KEY_LABEL, state, 0);
}

bool spine_lower_is_mediated(void)
{
	struct lower_walk walk;
	u32 classes;

	walk_begin(&walk);
	classes = table_get(&walk, OSNC_MODULE_KEY_POLICY, 0, 0);
	walk_end();
	return classes != TABLE_ABSENT;
}

static const struct osnc_access_vector *walk_vector(const struct lower_walk *walk, u32 sid)
{
	return spine_access_vector_in(walk->copy, walk->source, sid);
}

static void walk_visit(struct lower_walk *walk, u32 sid, const char *name)
{
	if (sid != TABLE_ABSENT)
		walk->visit(walk, sid < spine_matrix.sids ? sid : OSNC_SID_UNLABELLED, name);
}

static int walk_step(struct net_device *lower, struct netdev_nested_priv *priv)
{
	struct lower_walk *walk = priv->data;
	char name[IFNAMSIZ];

	if (++walk->count > OSNC_DEVICE_LOWERS_MAX)
		return -E2BIG;
	/* A rename can tear this copy. Cached decisions are renewed after it, and a packet's is not kept. */
	strscpy(name, lower->name, sizeof(name));
	walk_visit(walk, table_label(walk, name), name);
	return 0;
}

static void walk_run(struct lower_walk *walk, const struct spine_device *device)
{
	struct netdev_nested_priv priv = { .data = walk };
	const u32 classes = table_get(walk, OSNC_MODULE_KEY_POLICY, 0, 0);
	u32 i;

	if (classes == TABLE_ABSENT)
		return;
	if (!netdev_walk_all_lower_dev_rcu(device->dev, walk_step, &priv))
		return;
	for (i = 0; i < classes; i++)
		walk_visit(walk, table_get(walk, OSNC_DEVICE_KEY_CLASS, i, 0), NULL);
}

static void lower_decide(struct lower_walk *walk, u32 sid, const char *name)
{
	if (walk->is_allowed)
		walk->is_allowed = spine_access_named(walk_vector(walk, sid), walk->source, sid, walk->operation, name);
}

bool spine_lower_access(u32 source, const struct spine_device *device, u32 operation)
{
	struct lower_walk walk = { .visit = lower_decide, .source = source, .operation = operation, .is_allowed = true };

	walk_begin(&walk);
	lower_decide(&walk, READ_ONCE(device->sid) ?: OSNC_SID_DEVICE, NULL);
	if (walk.is_allowed)
		walk_run(&walk, device);
	walk_end();
	return walk.is_allowed;
}

static enum strictness lower_strictness(const struct lower_walk *walk, u32 sid)
{
	const struct osnc_access_vector *vector = walk_vector(walk, sid);
	const bool is_recorded = READ_ONCE(vector->audit) & BIT(walk->operation);

	if (READ_ONCE(vector->allow) & BIT(walk->operation))
		return is_recorded ? STRICTNESS_RECORDED : STRICTNESS_ALLOWED;
	return is_recorded ? STRICTNESS_PERMITTED : STRICTNESS_REFUSED;
}

static void lower_compare(struct lower_walk *walk, u32 sid, const char *name)
{
	if (lower_strictness(walk, sid) > lower_strictness(walk, walk->strictest))
		walk->strictest = sid;
}

u32 spine_lower_strictest(u32 source, const struct spine_device *device, u32 operation)
{
	struct lower_walk walk = { .visit = lower_compare, .source = source, .operation = operation };

	walk.strictest = device->sid ?: OSNC_SID_DEVICE;
	walk_begin(&walk);
	walk_run(&walk, device);
	walk_end();
	return walk.strictest;
}

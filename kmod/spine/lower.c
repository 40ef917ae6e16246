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

/* Returns TABLE_ABSENT if the active policy has no such entry. */
static u32 table_get(u32 kind, u32 state, u32 byte)
{
	const struct osnc_access_vector *copy = smp_load_acquire(&spine_matrix.copy);
	struct osnc_module_key key;
	struct bpf_map *map;
	const u32 *found;
	u32 value;

	if (!copy)
		return TABLE_ABSENT;
	memset(&key, 0, sizeof(key));
	key.copy = copy != spine_matrix.vectors;
	key.kind = kind;
	key.step = (struct osnc_device_step){ state, byte };
	rcu_read_lock();
	map = rcu_dereference(table);
	found = map ? map->ops->map_lookup_elem(map, &key) : NULL;
	value = found ? *found : TABLE_ABSENT;
	rcu_read_unlock();
	return value;
}

/* Returns TABLE_ABSENT if the policy does not name the device. */
static u32 table_label(const char *name)
{
	u32 state = 0;

	for (; *name && state != TABLE_ABSENT; name++) {
		const u32 next = table_get(OSNC_DEVICE_KEY_STEP, state, (u8)*name);

		state = next == TABLE_ABSENT ? table_get(OSNC_DEVICE_KEY_STEP, state, 0) : next;
	}
	if (table_get(OSNC_DEVICE_KEY_UNNAMED, state, 0) != TABLE_ABSENT)
		return TABLE_ABSENT;
	return table_get(OSNC_DEVICE_KEY_LABEL, state, 0);
}

bool spine_lower_is_mediated(void)
{
	return table_get(OSNC_MODULE_KEY_POLICY, 0, 0) != TABLE_ABSENT;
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
	/* A rename can tear this copy, but the decisions are renewed after it. */
	strscpy(name, lower->name, sizeof(name));
	walk_visit(walk, table_label(name), name);
	return 0;
}

static void walk_run(struct lower_walk *walk, const struct spine_device *device)
{
	struct netdev_nested_priv priv = { .data = walk };
	const u32 classes = table_get(OSNC_MODULE_KEY_POLICY, 0, 0);
	u32 class;
	int ret;

	if (classes == TABLE_ABSENT)
		return;
	rcu_read_lock();
	ret = netdev_walk_all_lower_dev_rcu(device->dev, walk_step, &priv);
	rcu_read_unlock();
	for (class = 0; ret && class < classes; class ++)
		walk_visit(walk, table_get(OSNC_DEVICE_KEY_CLASS, class, 0), NULL);
}

static void lower_decide(struct lower_walk *walk, u32 sid, const char *name)
{
	if (walk->is_allowed)
		walk->is_allowed = spine_access_named(walk->source, sid, walk->operation, name);
}

bool spine_lower_access(u32 source, const struct spine_device *device, u32 operation)
{
	struct lower_walk walk = { .visit = lower_decide, .source = source, .operation = operation };

	walk.is_allowed = spine_access(source, READ_ONCE(device->sid) ?: OSNC_SID_DEVICE, operation);
	walk_run(&walk, device);
	return walk.is_allowed;
}

static enum strictness lower_strictness(const struct lower_walk *walk, u32 sid)
{
	const struct osnc_access_vector *vector = spine_access_vector(walk->source, sid);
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
	walk_run(&walk, device);
	return walk.strictest;
}

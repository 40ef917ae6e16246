// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/share.h"

#include <linux/bsearch.h>

#include "kmod/spine/device.h"

const struct nla_policy spine_share_policy[OSNC_SPINE_SHARE_MAX + 1] = {
	[OSNC_SPINE_SHARE_MAP] = { .type = NLA_NUL_STRING, .len = BPF_OBJ_NAME_LEN - 1 },
	[OSNC_SPINE_SHARE_OWNER] = { .type = NLA_U32 },
};

/* NULL: none, or several, as the kernel cuts names short. */
static const struct spine_map *named(const struct spine_extension *extension, const char *name)
{
	const struct spine_map *found = NULL;
	u32 i;

	for (i = 0; i < extension->maps; i++) {
		if (strcmp(extension->map[i].map->name, name))
			continue;
		if (found)
			return NULL;
		found = &extension->map[i];
	}
	return found;
}

static int read_one(struct spine_extension *extension, const struct nlattr *entry, struct netlink_ext_ack *extack)
{
	struct nlattr *attr[OSNC_SPINE_SHARE_MAX + 1];
	int ret = nla_parse_nested(attr, OSNC_SPINE_SHARE_MAX, entry, spine_share_policy, extack);
	struct spine_share share;

	if (ret)
		return ret;
	if (!attr[OSNC_SPINE_SHARE_MAP] || !attr[OSNC_SPINE_SHARE_OWNER]) {
		NL_SET_ERR_MSG(extack, "shares: a map or an owner is missing");
		return -EINVAL;
	}
	if (extension->shares == OSNC_SPINE_SHARES_MAX) {
		NL_SET_ERR_MSG(extack, "shares: more than an extension may have");
		return -E2BIG;
	}
	share.owner = nla_get_u32(attr[OSNC_SPINE_SHARE_OWNER]);
	share.map = named(extension, nla_data(attr[OSNC_SPINE_SHARE_MAP]));
	if (!share.map) {
		NL_SET_ERR_MSG(extack, "shares: the handlers use no map of this name, or several");
		return -ENOENT;
	}
	/* An unbounded handler has other types. Through a program array, a tenant's program would run as root's. */
	if (spine_contract_map(share.map->map->map_type, share.map->map->map_flags)) {
		NL_SET_ERR_MSG(extack, "shares: the contract does not allow the map, so it cannot be shared");
		return -EINVAL;
	}
	extension->share[extension->shares++] = share;
	return 0;
}

int spine_share_read(struct spine_extension *extension, const struct nlattr *all, struct netlink_ext_ack *extack)
{
	const struct nlattr *entry;
	int left, ret;

	if (!all)
		return 0;
	nla_for_each_nested(entry, all, left)
	{
		ret = read_one(extension, entry, extack);
		if (ret)
			return ret;
	}
	return 0;
}

/* That of a newcomer to one of its maps. */
struct claim {
	struct spine_map *map;
	u32 by;
	bool granted;
};

static int by_address(const void *map, const void *element)
{
	const void *other = ((const struct spine_map *)element)->map;

	return (map > other) - (map < other);
}

static int examine(struct spine_device *device, void *data)
{
	const struct spine_set *set = spine_device_current(device);
	struct claim *claim = data;
	u32 i, j;

	for (i = 0; set && i < set->count; i++) {
		const struct spine_extension *user = set->extension[i];
		const struct spine_map *same =
			bsearch(claim->map->map, user->map, user->maps, sizeof(*same), by_address);

		if (!same)
			continue;
		claim->map->owner = same->owner;
		for (j = 0; j < user->shares; j++)
			claim->granted |= user->share[j].map == same && user->share[j].owner == claim->by;
	}
	return 0;
}

bool spine_share_admit(struct spine_extension *extension)
{
	u32 i;

	for (i = 0; i < extension->maps; i++) {
		struct claim claim = { .map = &extension->map[i], .by = extension->owner };

		claim.map->owner = claim.by;
		spine_device_each(examine, &claim);
		if (claim.map->owner != claim.by && !claim.granted)
			return false;
	}
	for (i = 0; i < extension->shares; i++)
		if (extension->share[i].map->owner != extension->owner)
			return false;
	return true;
}

int spine_share_put(struct sk_buff *message, const struct spine_extension *extension)
{
	struct nlattr *all = nla_nest_start(message, OSNC_SPINE_ATTR_SHARES);
	u32 i;

	if (!all)
		return -EMSGSIZE;
	for (i = 0; i < extension->shares; i++) {
		const struct spine_share *share = &extension->share[i];
		struct nlattr *one = nla_nest_start(message, OSNC_SPINE_ATTR_SHARES);

		if (!one || nla_put_string(message, OSNC_SPINE_SHARE_MAP, share->map->map->name) ||
		    nla_put_u32(message, OSNC_SPINE_SHARE_OWNER, share->owner))
			return -EMSGSIZE;
		nla_nest_end(message, one);
	}
	nla_nest_end(message, all);
	return 0;
}

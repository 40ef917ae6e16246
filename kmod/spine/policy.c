// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/policy.h"

#include <linux/bpf.h>
#include <linux/module.h>
#include <linux/wait.h>
#include <net/genetlink.h>

#include "kmod/compat/module.h"
#include "kmod/spine/access.h"
#include "kmod/spine/device.h"
#include "kmod/spine/function.h"
#include "kmod/spine/install.h"
#include "kmod/spine/label.h"
#include "kmod/spine/lower.h"

static struct genl_family family;

static u32 daemon; /* its port; 0: none now */
static DECLARE_WAIT_QUEUE_HEAD(arrival);
static DEFINE_MUTEX(connecting);

static const struct nla_policy policy[OSNC_ACCESS_ATTR_MAX + 1] = {
	[OSNC_ACCESS_ATTR_STATE] = { .type = NLA_U32 },
	[OSNC_ACCESS_ATTR_VECTORS] = { .type = NLA_U32 },
	[OSNC_ACCESS_ATTR_QUESTION] = { .type = NLA_U32 },
	[OSNC_ACCESS_ATTR_NAME] = { .type = NLA_NUL_STRING, .len = OSNC_ACCESS_FUNCTION - 1 },
	[OSNC_ACCESS_ATTR_SID] = { .type = NLA_U32 },
	[OSNC_ACCESS_ATTR_HELPERS] = { .type = NLA_U32 },
	[OSNC_ACCESS_ATTR_PROGRAM] = { .type = NLA_U32 },
	[OSNC_ACCESS_ATTR_DEVICES] = { .type = NLA_U32 },
};

/* ---- to the daemon --------------------------------------------------------------------------------------------- */

struct sk_buff *spine_policy_message(u8 command, gfp_t how)
{
	struct sk_buff *message = genlmsg_new(NLMSG_GOODSIZE, how);

	if (message && !genlmsg_put(message, 0, 0, &family, 0, command)) {
		nlmsg_free(message);
		return NULL;
	}
	return message;
}

int spine_policy_send(struct sk_buff *message)
{
	const u32 port = READ_ONCE(daemon);
	int ret;

	if (!message)
		return -ENOMEM;
	/* port 0 would be the kernel itself, which waits for a lock before it throws the message away: nothing for the path of packets */
	if (!port) {
		nlmsg_free(message);
		return -ECONNREFUSED;
	}
	nlmsg_end(message, nlmsg_hdr(message));
	ret = genlmsg_unicast(&init_net, message, port);
	if (ret == -ECONNREFUSED)
		cmpxchg(&daemon, port, 0);
	return ret;
}

long spine_policy_await(long left)
{
	return wait_event_killable_timeout(arrival, READ_ONCE(daemon), left);
}

/* ---- from the daemon ------------------------------------------------------------------------------------------- */

static struct bpf_map *get_map(struct genl_info *info, int attribute)
{
	return info->attrs[attribute] ? bpf_map_get(nla_get_u32(info->attrs[attribute])) : ERR_PTR(-EINVAL);
}

/* Whether there was another matrix before. What is under way goes by that one until RCU was waited for. */
static bool renew(void)
{
	bool changed;

	mutex_lock(&spine_lock);
	changed = spine_access_turn();
	if (changed)
		spine_install_renew_all();
	mutex_unlock(&spine_lock);
	return changed;
}

static int do_connect(struct sk_buff *request, struct genl_info *info)
{
	struct bpf_map *state = get_map(info, OSNC_ACCESS_ATTR_STATE);
	struct bpf_map *vectors = get_map(info, OSNC_ACCESS_ATTR_VECTORS);
	int ret = -EINVAL;

	if (!IS_ERR(state) && !IS_ERR(vectors)) {
		mutex_lock(&connecting);
		ret = spine_access_connect(state, vectors);
		mutex_unlock(&connecting);
	}
	if (!ret) {
		WRITE_ONCE(daemon, info->snd_portid);
		wake_up_all(&arrival);
		if (renew())
			synchronize_rcu_expedited();
		spine_relabel_request();
		return 0;
	}
	if (ret == -EBUSY)
		NL_SET_ERR_MSG(info->extack, "another policy daemon's maps are active");
	else
		NL_SET_ERR_MSG(info->extack, "invalid file descriptors for the policy daemon's maps");
	if (!IS_ERR(state))
		bpf_map_put(state);
	if (!IS_ERR(vectors))
		bpf_map_put(vectors);
	return ret;
}

/* Whoever has a descriptor of the map is the daemon: the LSM programs give it to nobody else. */
static bool is_daemon(struct genl_info *info)
{
	struct bpf_map *state = get_map(info, OSNC_ACCESS_ATTR_STATE);
	bool same;

	if (IS_ERR(state))
		return false;
	same = spine_access_is_state(state);
	bpf_map_put(state);
	return same;
}

static int do_renew(struct sk_buff *request, struct genl_info *info)
{
	if (!is_daemon(info))
		return -EPERM;
	renew();
	/* somebody waits for what he has taken back; also if the change was another caller's */
	synchronize_rcu_expedited();
	return 0;
}

static int do_label(struct sk_buff *request, struct genl_info *info)
{
	u32 question, sid;

	if (!info->attrs[OSNC_ACCESS_ATTR_QUESTION] || !info->attrs[OSNC_ACCESS_ATTR_SID])
		return -EINVAL;
	if (!is_daemon(info))
		return -EPERM;
	question = nla_get_u32(info->attrs[OSNC_ACCESS_ATTR_QUESTION]);
	sid = nla_get_u32(info->attrs[OSNC_ACCESS_ATTR_SID]);
	return spine_label_answer(question, sid) ? spine_relabel_answer(question, sid) : 0;
}

static int do_helpers(struct sk_buff *request, struct genl_info *info)
{
	struct bpf_map *map;
	int ret;

	if (!is_daemon(info))
		return -EPERM;
	map = get_map(info, OSNC_ACCESS_ATTR_HELPERS);
	if (IS_ERR(map))
		return PTR_ERR(map);
	ret = spine_function_set_helpers(map);
	bpf_map_put(map);
	return ret;
}

static int devices_set(struct bpf_map *map)
{
	int ret;

	mutex_lock(&spine_lock);
	ret = spine_lower_set_table(map);
	if (ret > 0)
		spine_install_renew_all();
	mutex_unlock(&spine_lock);
	return min(ret, 0);
}

static int do_devices(struct sk_buff *request, struct genl_info *info)
{
	struct bpf_map *map;
	int ret;

	if (!is_daemon(info))
		return -EPERM;
	map = get_map(info, OSNC_ACCESS_ATTR_DEVICES);
	if (IS_ERR(map))
		return PTR_ERR(map);
	ret = devices_set(map);
	bpf_map_put(map);
	return ret;
}

static int program_try(u32 fd, const char *forbidden)
{
	struct bpf_prog *prog = bpf_prog_get_type_dev(fd, BPF_PROG_TYPE_XDP, false);
	int ret;

	if (IS_ERR(prog))
		return PTR_ERR(prog);
	ret = spine_function_try(prog, forbidden);
	bpf_prog_put(prog);
	return ret;
}

static int do_try(struct sk_buff *request, struct genl_info *info)
{
	struct nlattr **attrs = info->attrs;
	int ret;

	if (!is_daemon(info))
		return -EPERM;
	if (attrs[OSNC_ACCESS_ATTR_PROGRAM] && attrs[OSNC_ACCESS_ATTR_NAME])
		return program_try(nla_get_u32(attrs[OSNC_ACCESS_ATTR_PROGRAM]),
				   nla_data(attrs[OSNC_ACCESS_ATTR_NAME]));
	if (!attrs[OSNC_ACCESS_ATTR_SID])
		return -EINVAL;
	mutex_lock(&spine_lock);
	ret = spine_access_try(nla_get_u32(attrs[OSNC_ACCESS_ATTR_SID]));
	mutex_unlock(&spine_lock);
	return ret;
}

static const struct genl_ops commands[] = {
	{ .cmd = OSNC_ACCESS_CMD_CONNECT, .flags = GENL_ADMIN_PERM, .doit = do_connect },
	{ .cmd = OSNC_ACCESS_CMD_LABEL, .flags = GENL_ADMIN_PERM, .doit = do_label },
	{ .cmd = OSNC_ACCESS_CMD_RENEW, .flags = GENL_ADMIN_PERM, .doit = do_renew },
	{ .cmd = OSNC_ACCESS_CMD_HELPERS, .flags = GENL_ADMIN_PERM, .doit = do_helpers },
	{ .cmd = OSNC_ACCESS_CMD_TRY, .flags = GENL_ADMIN_PERM, .doit = do_try },
	{ .cmd = OSNC_ACCESS_CMD_DEVICES, .flags = GENL_ADMIN_PERM, .doit = do_devices },
};

/* Questions are asked from within another family's command, with the lock of all families held to read: these must not wait for it alone. */
static struct genl_family family __ro_after_init = {
	.name = OSNC_ACCESS_FAMILY,
	.version = OSNC_ACCESS_FAMILY_VERSION,
	.maxattr = OSNC_ACCESS_ATTR_MAX,
	.policy = policy,
	.parallel_ops = true,
	.ops = commands,
	.n_ops = ARRAY_SIZE(commands),
	.resv_start_op = __OSNC_ACCESS_CMD_END,
	.module = THIS_MODULE,
};

/* ---- beginning ------------------------------------------------------------------------------------------------- */

static char *policy_path = "/sys/fs/bpf/osnc/program_door";
module_param_named(policy, policy_path, charp, 0444);
MODULE_PARM_DESC(policy, "path of the pinned program from which the active access policy is read, if it exists");

unsigned int spine_policy_refused;
module_param_named(refused, spine_policy_refused, uint, 0444);
MODULE_PARM_DESC(refused, "number of extensions that the access policy refused (read-only)");

/* The door's map of this size of values; others may have been bound to it. NULL: none. */
static struct bpf_map *behind(const struct bpf_prog *door, u32 size)
{
	u32 i;

	for (i = 0; i < door->aux->used_map_cnt; i++)
		if (door->aux->used_maps[i]->value_size == size)
			return door->aux->used_maps[i];
	return NULL;
}

/* A policy that is in force counts from the first extension on, whether its daemon lives or not. */
static int find_policy(void)
{
	struct bpf_prog *door = bpf_prog_get_type_path(policy_path, BPF_PROG_TYPE_SOCKET_FILTER);
	struct bpf_map *state, *vectors, *devices;
	int ret = -EINVAL;

	if (IS_ERR(door))
		return PTR_ERR(door) == -ENOENT ? 0 : PTR_ERR(door);
	mutex_lock(&door->aux->used_maps_mutex);
	state = behind(door, sizeof(struct osnc_access_state));
	vectors = behind(door, sizeof(struct osnc_access_vector));
	devices = behind(door, sizeof(u32));
	if (state && vectors) {
		bpf_map_inc(state);
		bpf_map_inc(vectors);
		ret = spine_access_connect(state, vectors);
		if (ret) {
			bpf_map_put(state);
			bpf_map_put(vectors);
		} else {
			spine_access_turn();
			spine_function_set_helpers(behind(door, sizeof(struct osnc_access_helpers)));
		}
	}
	mutex_unlock(&door->aux->used_maps_mutex);
	if (!ret)
		devices_set(devices);
	bpf_prog_put(door);
	return ret;
}

int spine_policy_register(void)
{
	int ret = find_policy();

	if (ret) {
		pr_err("cannot read the access policy from %s: error %d\n", policy_path, ret);
		return ret;
	}
	ret = genl_register_family(&family);
	if (ret) {
		devices_set(NULL);
		spine_function_set_helpers(NULL);
		spine_access_end();
	}
	return ret;
}

void spine_policy_unregister(void)
{
	genl_unregister_family(&family);
	devices_set(NULL);
	spine_function_set_helpers(NULL);
	spine_label_end();
}

COMPAT_MODULE_IMPORT_NS(BPF_INTERNAL); /* bpf_map_get(), since 6.12 */

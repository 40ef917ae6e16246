// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/netlink.h"

#include <linux/ctype.h>
#include <linux/module.h>
#include <net/sock.h>

#include "kmod/compat/genl.h"
#include "kmod/spine/device.h"
#include "kmod/spine/endpoint.h"
#include "kmod/spine/failure.h"
#include "kmod/spine/function.h"
#include "kmod/spine/guard.h"
#include "kmod/spine/handle.h"
#include "kmod/spine/install.h"
#include "kmod/spine/label.h"
#include "kmod/spine/note.h"
#include "kmod/spine/share.h"

static struct genl_family family;

/* NLA_POLICY_RANGE() takes numbers of 16 bits, with a sign; and 6.1 wants these to be writable */
static struct netlink_range_validation rate_range = { .min = 1, .max = OSNC_SPINE_RATE_MAX };
static struct netlink_range_validation burst_range = { .min = 1, .max = U32_MAX };
static struct netlink_range_validation interval_range = { .min = 10, .max = 3600000 };

static const struct nla_policy handler_policy[OSNC_SPINE_HANDLER_MAX + 1] = {
	[OSNC_SPINE_HANDLER_EVENT] = { .type = NLA_U32 },
	[OSNC_SPINE_HANDLER_NUMBER] = { .type = NLA_U32 },
	[OSNC_SPINE_HANDLER_PROGRAM_FD] = { .type = NLA_U32 },
	[OSNC_SPINE_HANDLER_INTERVAL] = NLA_POLICY_FULL_RANGE(NLA_U32, &interval_range),
	[OSNC_SPINE_HANDLER_EXPORT] = { .type = NLA_FLAG },
};

static const struct nla_policy policy[OSNC_SPINE_ATTR_MAX + 1] = {
	[OSNC_SPINE_ATTR_DEVICE] = { .type = NLA_U32 },
	[OSNC_SPINE_ATTR_NAME] = { .type = NLA_NUL_STRING, .len = OSNC_SPINE_NAME_MAX - 1 },
	[OSNC_SPINE_ATTR_OWNER] = { .type = NLA_U32 },
	[OSNC_SPINE_ATTR_PRIORITY] = { .type = NLA_U32 },
	[OSNC_SPINE_ATTR_RATE] = NLA_POLICY_FULL_RANGE(NLA_U32, &rate_range),
	[OSNC_SPINE_ATTR_BURST] = NLA_POLICY_FULL_RANGE(NLA_U32, &burst_range),
	[OSNC_SPINE_ATTR_FLAGS] = NLA_POLICY_MASK(NLA_U32, OSNC_SPINE_FLAG_ABORT_DROPS | OSNC_SPINE_FLAG_FAIL_CLOSED),
	[OSNC_SPINE_ATTR_HANDLERS] = NLA_POLICY_NESTED_ARRAY(handler_policy),
	[OSNC_SPINE_ATTR_BINDINGS] = NLA_POLICY_NESTED_ARRAY(spine_binding_policy),
	[OSNC_SPINE_ATTR_SHARES] = NLA_POLICY_NESTED_ARRAY(spine_share_policy),
	[OSNC_SPINE_ATTR_MATCH] = { .type = NLA_BINARY },
	[OSNC_SPINE_ATTR_CONFINE] = { .type = NLA_BINARY },
	[OSNC_SPINE_ATTR_UNBOUNDED] = { .type = NLA_FLAG },
	[OSNC_SPINE_ATTR_NOTE] = { .type = NLA_BINARY, .len = OSNC_SPINE_NOTE_MAX },
};

/* ---- what is asked for ----------------------------------------------------------------------------------------- */

static bool is_name(const char *name)
{
	const char *at = name;

	while (isalnum(*at) || *at == '-' || *at == '_' || *at == '.')
		at++;
	return at > name && !*at;
}

static u32 number(struct genl_info *info, int attribute, u32 otherwise)
{
	return info->attrs[attribute] ? nla_get_u32(info->attrs[attribute]) : otherwise;
}

static int read_wish(struct genl_info *info, struct spine_wish *wish)
{
	if (!info->attrs[OSNC_SPINE_ATTR_DEVICE]) {
		NL_SET_ERR_MSG(info->extack, "device: attribute is missing");
		return -EINVAL;
	}
	if (!info->attrs[OSNC_SPINE_ATTR_NAME] || !is_name(nla_data(info->attrs[OSNC_SPINE_ATTR_NAME]))) {
		NL_SET_ERR_MSG(info->extack, "an extension name must be 1 to 15 letters, digits, '-', '_' and '.'");
		return -EINVAL;
	}
	wish->name = nla_data(info->attrs[OSNC_SPINE_ATTR_NAME]);
	wish->owner = number(info, OSNC_SPINE_ATTR_OWNER, 0);
	wish->priority = number(info, OSNC_SPINE_ATTR_PRIORITY, 0);
	wish->rate = number(info, OSNC_SPINE_ATTR_RATE, OSNC_SPINE_RATE_DEFAULT);
	wish->burst = number(info, OSNC_SPINE_ATTR_BURST, OSNC_SPINE_BURST_DEFAULT);
	wish->flags = number(info, OSNC_SPINE_ATTR_FLAGS, 0);
	wish->exempt = info->attrs[OSNC_SPINE_ATTR_UNBOUNDED];
	if (wish->exempt && (wish->owner || wish->rate != OSNC_SPINE_RATE_MAX)) {
		NL_SET_ERR_MSG(info->extack, "unbounded: only for owner 0 and the maximum rate");
		return -EPERM;
	}
	return 0;
}

/* ---- installing ------------------------------------------------------------------------------------------------ */

/* What is being installed, and why it is refused. */
struct attempt {
	struct genl_info *info;
	struct spine_extension *extension;
	struct spine_handler handler; /* the last one that was looked at */
	struct spine_finding finding;
};

/* The refusal with its place, in front of the error. */
static void tell(const struct attempt *attempt)
{
	const struct spine_finding *finding = &attempt->finding;
	struct sk_buff *message = genlmsg_new(NLMSG_GOODSIZE, GFP_KERNEL);
	void *header;

	if (!message)
		return;
	header = genlmsg_put_reply(message, attempt->info, &family, 0, OSNC_SPINE_CMD_INSTALL);
	if (!header || nla_put_u32(message, OSNC_SPINE_ATTR_REFUSAL, finding->refusal) ||
	    nla_put_string(message, OSNC_SPINE_ATTR_REFUSAL_WORD, spine_refusal_word(finding->refusal)) ||
	    nla_put_u32(message, OSNC_SPINE_ATTR_REFUSAL_AT, finding->at) ||
	    nla_put_u32(message, OSNC_SPINE_ATTR_REFUSAL_EVENT, attempt->handler.event) ||
	    nla_put_u32(message, OSNC_SPINE_ATTR_REFUSAL_NUMBER, attempt->handler.number) ||
	    nla_put_u32(message, OSNC_SPINE_ATTR_COST, finding->cost)) {
		nlmsg_free(message);
		return;
	}
	genlmsg_end(message, header);
	genlmsg_reply(message, attempt->info);
}

/* The program of a handler, which is the caller's then. */
static int read_handler(const struct nlattr *entry, struct spine_handler *handler, struct netlink_ext_ack *extack)
{
	struct nlattr *attr[OSNC_SPINE_HANDLER_MAX + 1];
	int ret = nla_parse_nested(attr, OSNC_SPINE_HANDLER_MAX, entry, handler_policy, extack);

	if (ret)
		return ret;
	memset(handler, 0, sizeof(*handler));
	if (attr[OSNC_SPINE_HANDLER_EVENT])
		handler->event = nla_get_u32(attr[OSNC_SPINE_HANDLER_EVENT]);
	if (attr[OSNC_SPINE_HANDLER_NUMBER])
		handler->number = nla_get_u32(attr[OSNC_SPINE_HANDLER_NUMBER]);
	handler->export = attr[OSNC_SPINE_HANDLER_EXPORT];
	handler->interval = attr[OSNC_SPINE_HANDLER_INTERVAL] ? nla_get_u32(attr[OSNC_SPINE_HANDLER_INTERVAL])
							      : OSNC_SPINE_INTERVAL_DEFAULT;
	if (!handler->event || handler->event >= __OSNC_SPINE_ON_END) {
		NL_SET_ERR_MSG(extack, "handlers: unknown event");
		return -EINVAL;
	}
	if (handler->number >= (handler->event == OSNC_SPINE_ON_AM ? OSNC_SPINE_MESSAGES_MAX : 1)) {
		NL_SET_ERR_MSG(extack, "handlers: the number is out of range for the event");
		return -EINVAL;
	}
	if (!attr[OSNC_SPINE_HANDLER_PROGRAM_FD]) {
		NL_SET_ERR_MSG(extack, "handlers: a program is missing");
		return -EINVAL;
	}
	handler->prog =
		bpf_prog_get_type_dev(nla_get_u32(attr[OSNC_SPINE_HANDLER_PROGRAM_FD]), BPF_PROG_TYPE_XDP, false);
	if (!IS_ERR(handler->prog))
		return 0;
	NL_SET_ERR_MSG(extack, "handlers: not a file descriptor of an XDP program, or the program is offloaded");
	return PTR_ERR(handler->prog);
}

static int add_handlers(struct attempt *attempt)
{
	const struct nlattr *entry, *all = attempt->info->attrs[OSNC_SPINE_ATTR_HANDLERS];
	struct netlink_ext_ack *extack = attempt->info->extack;
	int left, ret = -EINVAL;

	if (!all || !nla_len(all)) {
		NL_SET_ERR_MSG(extack, "handlers: attribute is missing");
		return ret;
	}
	nla_for_each_nested(entry, all, left)
	{
		ret = read_handler(entry, &attempt->handler, extack);
		if (!ret)
			ret = spine_extension_add(attempt->extension, &attempt->handler, &attempt->finding, extack);
		if (ret)
			break;
	}
	return ret;
}

static int enter(struct attempt *attempt)
{
	struct genl_info *info = attempt->info;
	const struct spine_installation installation = {
		.net = genl_info_net(info),
		.binding = info->attrs[OSNC_SPINE_ATTR_BINDINGS],
		.replace = info->nlhdr->nlmsg_flags & NLM_F_REPLACE,
	};
	struct spine_device *device;
	int ret = -ENODEV;

	mutex_lock(&spine_lock);
	device = spine_device_get(installation.net, number(info, OSNC_SPINE_ATTR_DEVICE, 0), info->extack);
	if (device)
		ret = spine_install(device, attempt->extension, &installation, &attempt->finding, info->extack);
	mutex_unlock(&spine_lock);
	return ret;
}

static int do_install(struct sk_buff *request, struct genl_info *info)
{
	struct attempt attempt = { .info = info };
	struct spine_wish wish;
	int ret;

	ret = read_wish(info, &wish);
	if (ret)
		return ret;
	attempt.extension = spine_extension_make(&wish);
	if (!attempt.extension)
		return -ENOMEM;
	ret = spine_guard_init(attempt.extension, info->attrs, info->extack);
	if (!ret)
		ret = spine_note_init(attempt.extension, info->attrs[OSNC_SPINE_ATTR_NOTE]);
	if (!ret)
		ret = add_handlers(&attempt);
	if (!ret)
		ret = spine_share_read(attempt.extension, info->attrs[OSNC_SPINE_ATTR_SHARES], info->extack);
	if (!ret)
		ret = spine_label(attempt.extension, genl_info_net(info), number(info, OSNC_SPINE_ATTR_DEVICE, 0),
				  info->attrs[OSNC_SPINE_ATTR_BINDINGS], info->extack);
	if (!ret)
		ret = spine_function_check(attempt.extension, info->extack);
	if (!ret)
		ret = enter(&attempt);
	if (ret)
		spine_extension_free(attempt.extension);
	if (attempt.finding.refusal)
		tell(&attempt);
	return ret;
}

static int do_remove(struct sk_buff *request, struct genl_info *info)
{
	struct spine_device *device;
	struct spine_wish wish;
	int ret = read_wish(info, &wish);

	if (ret)
		return ret;
	mutex_lock(&spine_lock);
	device = spine_device_get(genl_info_net(info), number(info, OSNC_SPINE_ATTR_DEVICE, 0), info->extack);
	ret = device ? spine_remove(device, wish.name, wish.owner, info->extack) : -ENODEV;
	mutex_unlock(&spine_lock);
	return ret;
}

/* The extension that a request names, or an error. With spine_lock held. */
static struct spine_extension *spine_netlink_find(struct genl_info *info)
{
	struct spine_extension *extension;
	struct spine_device *device;
	struct spine_wish wish;
	const int ret = read_wish(info, &wish);

	if (ret)
		return ERR_PTR(ret);
	device = spine_device_get(genl_info_net(info), number(info, OSNC_SPINE_ATTR_DEVICE, 0), info->extack);
	if (!device)
		return ERR_PTR(-ENODEV);
	extension = spine_install_find(device, wish.name);
	if (extension && extension->owner == wish.owner)
		return extension;
	NL_SET_ERR_MSG(info->extack, "this owner has no extension of this name");
	return ERR_PTR(-ENOENT);
}

static int spine_netlink_confine(struct sk_buff *request, struct genl_info *info)
{
	struct spine_extension *extension;
	int ret;

	mutex_lock(&spine_lock);
	extension = spine_netlink_find(info);
	ret = PTR_ERR_OR_ZERO(extension);
	if (!ret)
		ret = spine_guard_confine(extension, info->attrs[OSNC_SPINE_ATTR_CONFINE], info->extack);
	mutex_unlock(&spine_lock);
	return ret;
}

static int spine_netlink_note(struct sk_buff *request, struct genl_info *info)
{
	struct spine_extension *extension;
	int ret;

	mutex_lock(&spine_lock);
	extension = spine_netlink_find(info);
	ret = PTR_ERR_OR_ZERO(extension);
	if (!ret)
		ret = spine_note_reply(extension, &family, info);
	mutex_unlock(&spine_lock);
	return ret;
}

/* ---- looking --------------------------------------------------------------------------------------------------- */

static int put_counters(struct sk_buff *message, const struct spine_extension *extension)
{
	struct nlattr *nest = nla_nest_start(message, OSNC_SPINE_ATTR_COUNTERS);
	u64 counter[OSNC_SPINE_COUNTER_MAX + 1];
	int which;

	if (!nest)
		return -EMSGSIZE;
	spine_extension_sum(extension, counter);
	for (which = 1; which <= OSNC_SPINE_COUNTER_MAX; which++)
		if (nla_put_u64_64bit(message, which, counter[which], OSNC_SPINE_COUNTER_UNSPEC))
			return -EMSGSIZE;
	nla_nest_end(message, nest);
	return 0;
}

static int spine_cpu_runs_put(struct sk_buff *message, const struct spine_extension *extension)
{
	struct nlattr *attribute;
	u32 cpus = nr_cpu_ids, cpu;

	while (cpus && !(cpu_possible(cpus - 1) && spine_extension_runs(extension, cpus - 1)))
		cpus--;
	attribute = nla_reserve(message, OSNC_SPINE_ATTR_CPU_RUNS, cpus * sizeof(u64));
	for (cpu = 0; attribute && cpu < cpus; cpu++) {
		const u64 runs = cpu_possible(cpu) ? spine_extension_runs(extension, cpu) : 0;

		memcpy(nla_data(attribute) + cpu * sizeof(runs), &runs, sizeof(runs));
	}
	return attribute ? 0 : -EMSGSIZE;
}

static int put_handler(struct sk_buff *message, const struct spine_handler *handler)
{
	struct nlattr *nest = nla_nest_start(message, OSNC_SPINE_ATTR_HANDLERS);

	if (!nest || nla_put_u32(message, OSNC_SPINE_HANDLER_EVENT, handler->event) ||
	    nla_put_u32(message, OSNC_SPINE_HANDLER_NUMBER, handler->number) ||
	    nla_put_u32(message, OSNC_SPINE_HANDLER_PROGRAM_ID, handler->prog->aux->id) ||
	    nla_put_u32(message, OSNC_SPINE_HANDLER_COST, handler->cost) ||
	    (handler->event == OSNC_SPINE_ON_TICK &&
	     nla_put_u32(message, OSNC_SPINE_HANDLER_INTERVAL, handler->interval)) ||
	    (handler->unbounded &&
	     nla_put_string(message, OSNC_SPINE_HANDLER_UNBOUNDED, spine_refusal_word(handler->unbounded))) ||
	    (handler->export && nla_put_flag(message, OSNC_SPINE_HANDLER_EXPORT)))
		return -EMSGSIZE;
	nla_nest_end(message, nest);
	return 0;
}

static int put_handlers(struct sk_buff *message, const struct spine_extension *extension)
{
	struct nlattr *nest = nla_nest_start(message, OSNC_SPINE_ATTR_HANDLERS);
	u32 i;

	if (!nest)
		return -EMSGSIZE;
	for (i = 0; i < extension->handlers; i++)
		if (put_handler(message, &extension->handler[i]))
			return -EMSGSIZE;
	nla_nest_end(message, nest);
	return 0;
}

static int put_extension(struct sk_buff *message, const struct spine_device *device, struct spine_extension *extension)
{
	struct spine_conduct conduct;

	spin_lock_bh(&extension->conduct_lock);
	conduct = extension->conduct;
	spin_unlock_bh(&extension->conduct_lock);
	if (nla_put_u32(message, OSNC_SPINE_ATTR_DEVICE, device->dev->ifindex) ||
	    nla_put_string(message, OSNC_SPINE_ATTR_NAME, extension->name) ||
	    nla_put_u32(message, OSNC_SPINE_ATTR_OWNER, extension->owner) ||
	    nla_put_u32(message, OSNC_SPINE_ATTR_PRIORITY, extension->priority) ||
	    nla_put_u32(message, OSNC_SPINE_ATTR_SID, extension->sid) ||
	    nla_put_u32(message, OSNC_SPINE_ATTR_RATE, extension->rate) ||
	    nla_put_u32(message, OSNC_SPINE_ATTR_BURST, extension->budget.burst) ||
	    nla_put_u32(message, OSNC_SPINE_ATTR_FLAGS, extension->flags) ||
	    nla_put_u32(message, OSNC_SPINE_ATTR_FAULTS, conduct.faults) ||
	    nla_put_string(message, OSNC_SPINE_ATTR_FAULT_WORD, spine_fault_word(conduct.reason)) ||
	    (conduct.quarantine && nla_put_flag(message, OSNC_SPINE_ATTR_QUARANTINE)) ||
	    (READ_ONCE(extension->barred) && nla_put_flag(message, OSNC_SPINE_ATTR_BARRED)) ||
	    spine_failure_put(message, extension) || spine_share_put(message, extension) ||
	    spine_guard_put(message, extension))
		return -EMSGSIZE;
	return put_handlers(message, extension) ?: spine_handle_put(message, extension) ?: put_counters(message, extension);
}

struct dump {
	struct sk_buff *message;
	struct netlink_callback *cb;
	u32 device; /* 0: all */
	long at;    /* extensions or endpoints gone by */
};

/* Whether the dump is about this device. */
static bool is_asked(const struct dump *dump, const struct spine_device *device)
{
	return net_eq(dev_net(device->dev), sock_net(dump->cb->skb->sk)) &&
	       (!dump->device || dump->device == (u32)device->dev->ifindex);
}

static int dump_extension(struct dump *dump, const struct spine_device *device, struct spine_extension *extension)
{
	const bool first = !dump->message->len;
	void *header = genlmsg_put(dump->message, NETLINK_CB(dump->cb->skb).portid, dump->cb->nlh->nlmsg_seq, &family,
				   NLM_F_MULTI, OSNC_SPINE_CMD_EXTENSION_GET);

	if (!header)
		return -EMSGSIZE;
	genl_dump_check_consistent(dump->cb, header);
	/* on a machine with hundreds of CPUs, the runs by CPU may not fit even an empty buffer */
	if (put_extension(dump->message, device, extension) ||
	    (spine_cpu_runs_put(dump->message, extension) && !first)) {
		genlmsg_cancel(dump->message, header);
		return -EMSGSIZE;
	}
	genlmsg_end(dump->message, header);
	return 0;
}

static int dump_device(struct spine_device *device, void *data)
{
	const struct spine_set *set = spine_device_current(device);
	struct dump *dump = data;
	u32 i;

	if (!is_asked(dump, device))
		return 0;
	for (i = 0; set && i < set->count; i++) {
		if (dump->at++ < dump->cb->args[0])
			continue;
		if (dump_extension(dump, device, set->extension[i]))
			return -EMSGSIZE;
		dump->cb->args[0]++;
	}
	return 0;
}

static int put_reasons(struct sk_buff *message, int attribute, const u64 *count)
{
	struct nlattr *nest = nla_nest_start(message, attribute);
	int reason;

	for (reason = 0; nest && reason < __OSNC_SPINE_DROPS; reason++)
		if (nla_put_u64_64bit(message, reason + 1, count[reason], 0))
			return -EMSGSIZE;
	if (nest)
		nla_nest_end(message, nest);
	return nest ? 0 : -EMSGSIZE;
}

/* @drop, @sent: by reason; @sent may be NULL. */
static int put_endpoint(struct sk_buff *message, const struct spine_device *device, u32 number, const u64 *drop,
			const u64 *sent)
{
	if (nla_put_u32(message, OSNC_SPINE_ATTR_DEVICE, device->dev->ifindex) ||
	    nla_put_u32(message, OSNC_SPINE_ATTR_ENDPOINT, number))
		return -EMSGSIZE;
	return put_reasons(message, OSNC_SPINE_ATTR_DROPS, drop)
		       ?: sent ? put_reasons(message, OSNC_SPINE_ATTR_SENT, sent)
			       : 0;
}

static int dump_drops(struct dump *dump, const struct spine_device *device, u32 number, const u64 *drop,
		      const u64 *sent)
{
	void *header;

	if (!is_asked(dump, device) || dump->at++ < dump->cb->args[0])
		return 0;
	header = genlmsg_put(dump->message, NETLINK_CB(dump->cb->skb).portid, dump->cb->nlh->nlmsg_seq, &family,
			     NLM_F_MULTI, OSNC_SPINE_CMD_ENDPOINT_GET);
	if (!header)
		return -EMSGSIZE;
	genl_dump_check_consistent(dump->cb, header);
	if (put_endpoint(dump->message, device, number, drop, sent)) {
		genlmsg_cancel(dump->message, header);
		return -EMSGSIZE;
	}
	genlmsg_end(dump->message, header);
	dump->cb->args[0]++;
	return 0;
}

static int dump_unaddressed(struct spine_device *device, void *dump)
{
	u64 drop[__OSNC_SPINE_DROPS];
	int reason;

	for (reason = 0; reason < __OSNC_SPINE_DROPS; reason++)
		drop[reason] = atomic_long_read(&device->drop[reason]);
	return dump_drops(dump, device, 0, drop, NULL);
}

static int dump_endpoint(struct spine_endpoint *endpoint, void *dump)
{
	u64 drop[__OSNC_SPINE_DROPS], sent[__OSNC_SPINE_DROPS];

	spin_lock_bh(&endpoint->lock);
	memcpy(drop, endpoint->drop, sizeof(drop));
	memcpy(sent, endpoint->sent, sizeof(sent));
	spin_unlock_bh(&endpoint->lock);
	return dump_drops(dump, endpoint->device, endpoint->number, drop, sent);
}

static int dump_extensions(struct dump *dump)
{
	return spine_device_each(dump_device, dump);
}

static int dump_endpoints(struct dump *dump)
{
	return spine_device_each(dump_unaddressed, dump) ?: spine_endpoint_each(dump_endpoint, dump);
}

static int dump_by(int (*visit)(struct dump *dump), struct sk_buff *message, struct netlink_callback *cb)
{
	struct nlattr **attrs = compat_genl_dump_attrs(cb);
	struct dump dump = { .message = message, .cb = cb };
	int ret;

	if (attrs && attrs[OSNC_SPINE_ATTR_DEVICE])
		dump.device = nla_get_u32(attrs[OSNC_SPINE_ATTR_DEVICE]);
	mutex_lock(&spine_lock);
	cb->seq = spine_generation; /* a dump that spans a change says so */
	ret = visit(&dump);
	mutex_unlock(&spine_lock);
	return message->len ?: ret; /* one that has no room in an empty message never will */
}

static int get_extensions(struct sk_buff *message, struct netlink_callback *cb)
{
	return dump_by(dump_extensions, message, cb);
}

static int get_endpoints(struct sk_buff *message, struct netlink_callback *cb)
{
	return dump_by(dump_endpoints, message, cb);
}

/* ---- the family ------------------------------------------------------------------------------------------------ */

/* Programs are the whole machine's: an administrator of a user namespace of his own may not install any. */
static const struct genl_ops commands[] = {
	{ .cmd = OSNC_SPINE_CMD_INSTALL, .flags = GENL_ADMIN_PERM, .doit = do_install },
	{ .cmd = OSNC_SPINE_CMD_REMOVE, .flags = GENL_ADMIN_PERM, .doit = do_remove },
	{ .cmd = OSNC_SPINE_CMD_EXTENSION_GET, .flags = GENL_ADMIN_PERM, .dumpit = get_extensions },
	{ .cmd = OSNC_SPINE_CMD_ENDPOINT_GET, .flags = GENL_ADMIN_PERM, .dumpit = get_endpoints },
	{ .cmd = OSNC_SPINE_CMD_CONFINE, .flags = GENL_ADMIN_PERM, .doit = spine_netlink_confine },
	{ .cmd = OSNC_SPINE_CMD_NOTE, .flags = GENL_ADMIN_PERM, .doit = spine_netlink_note },
};

static struct genl_family family __ro_after_init = {
	.name = OSNC_SPINE_FAMILY,
	.version = OSNC_SPINE_VERSION,
	.maxattr = OSNC_SPINE_ATTR_MAX,
	.policy = policy,
	.netnsok = true,
	.parallel_ops = true,
	.ops = commands,
	.n_ops = ARRAY_SIZE(commands),
	.resv_start_op = __OSNC_SPINE_CMD_END,
	.module = THIS_MODULE,
};

int spine_netlink_register(void)
{
	return genl_register_family(&family);
}

void spine_netlink_unregister(void)
{
	genl_unregister_family(&family);
}

// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/handle.h"

#include <linux/slab.h>

#include "kmod/spine/access.h"
#include "kmod/spine/device.h"
#include "kmod/spine/endpoint.h"
#include "kmod/spine/install.h"
#include "kmod/spine/lower.h"
#include "kmod/spine/policy.h"
#include "kmod/spine/region.h"

const struct nla_policy spine_binding_policy[OSNC_SPINE_BINDING_MAX + 1] = {
	[OSNC_SPINE_BINDING_HANDLE] = NLA_POLICY_MAX(NLA_U32, OSNC_SPINE_HANDLES_MAX - 1),
	[OSNC_SPINE_BINDING_OBJECT] = { .type = NLA_U32 },
	[OSNC_SPINE_BINDING_RIGHTS] = { .type = NLA_U32 },
	[OSNC_SPINE_BINDING_DEVICE] = { .type = NLA_U32 },
	[OSNC_SPINE_BINDING_ENDPOINT] = { .type = NLA_U32 },
	[OSNC_SPINE_BINDING_KEY] = { .type = NLA_U64 },
	[OSNC_SPINE_BINDING_HARDWARE] = NLA_POLICY_EXACT_LEN(ETH_ALEN),
	[OSNC_SPINE_BINDING_ADDRESS] = { .type = NLA_BINARY, .len = sizeof(struct in6_addr) },
	[OSNC_SPINE_BINDING_PORT] = { .type = NLA_U16 },
	[OSNC_SPINE_BINDING_NAME] = { .type = NLA_NUL_STRING, .len = OSNC_SPINE_NAME_MAX - 1 },
	[OSNC_SPINE_BINDING_NUMBER] = NLA_POLICY_MAX(NLA_U32, OSNC_SPINE_MESSAGES_MAX - 1),
};

/* What is being bound. */
struct binding {
	struct spine_extension *extension;
	const struct spine_extension *old; /* in whose place it comes; NULL: none */
	struct net *net;
	struct nlattr *attr[OSNC_SPINE_BINDING_MAX + 1];
	struct netlink_ext_ack *extack;
};

static u32 number(const struct binding *binding, int attribute)
{
	return binding->attr[attribute] ? nla_get_u32(binding->attr[attribute]) : 0;
}

/* ---- kinds of objects ------------------------------------------------------------------------------------------ */

static int bind_peer(const struct binding *binding, struct spine_handle *handle)
{
	struct spine_device *peer =
		spine_device_get(binding->net, number(binding, OSNC_SPINE_BINDING_DEVICE), binding->extack);

	if (!peer)
		return -ENODEV;
	if (!net_eq(dev_net(peer->lower), dev_net(binding->extension->device->lower))) {
		NL_SET_ERR_MSG(binding->extack, "bindings: the peer's lower device is in another network namespace");
		return -EXDEV;
	}
	if (!peer->lower->netdev_ops->ndo_xdp_xmit) {
		NL_SET_ERR_MSG(binding->extack,
			       "bindings: the driver of the peer's lower device cannot transmit XDP frames");
		return -EOPNOTSUPP;
	}
	handle->peer = peer;
	handle->sid = spine_lower_strictest(binding->extension->sid, peer, OSNC_OP_FORWARD);
	return 0;
}

static int put_peer(struct sk_buff *message, const struct spine_handle *handle)
{
	return handle->peer ? nla_put_u32(message, OSNC_SPINE_BINDING_DEVICE, handle->peer->dev->ifindex) : 0;
}

/* A handler of @extension that others may call; of another owner's only if it is exported. */
static const struct spine_handler *callable(const struct spine_extension *extension, u32 number, u32 owner)
{
	const struct spine_handler *handler = spine_extension_handler(extension, OSNC_SPINE_ON_AM, number);

	return handler && (handler->export || extension->owner == owner) ? handler : NULL;
}

static int bind_callee(const struct binding *binding, struct spine_handle *handle)
{
	const struct nlattr *name = binding->attr[OSNC_SPINE_BINDING_NAME];
	struct spine_device *device = binding->extension->device;
	const struct spine_extension *callee;

	if (binding->attr[OSNC_SPINE_BINDING_DEVICE])
		device = spine_device_get(binding->net, number(binding, OSNC_SPINE_BINDING_DEVICE), binding->extack);
	if (!device)
		return -ENODEV;
	callee = name ? spine_install_find(device, nla_data(name)) : NULL;
	if (callee)
		handle->callee =
			callable(callee, number(binding, OSNC_SPINE_BINDING_NUMBER), binding->extension->owner);
	if (!handle->callee) {
		NL_SET_ERR_MSG(binding->extack, "bindings: extension not found, or it does not export this handler");
		return -ENOENT;
	}
	handle->sid = callee->sid;
	return 0;
}

static int put_callee(struct sk_buff *message, const struct spine_handle *handle)
{
	const struct spine_handler *callee = handle->callee;

	if (!callee)
		return 0;
	return nla_put_u32(message, OSNC_SPINE_BINDING_DEVICE, callee->extension->device->dev->ifindex) ?:
	       nla_put_string(message, OSNC_SPINE_BINDING_NAME, callee->extension->name)               ?:
	       nla_put_u32(message, OSNC_SPINE_BINDING_NUMBER, callee->number);
}

static u64 key(const struct binding *binding)
{
	return binding->attr[OSNC_SPINE_BINDING_KEY] ? nla_get_u64(binding->attr[OSNC_SPINE_BINDING_KEY]) : 0;
}

static bool is_own(const struct spine_handle *handle)
{
	return handle->object == OSNC_SPINE_OBJECT_ENDPOINT && (handle->rights & OSNC_SPINE_RIGHT_OWN) && handle->own;
}

/* Of the extension that is to be replaced: that of the number, or any if that of the same handle was, too. NULL: none. */
static struct spine_endpoint *inherit(const struct binding *binding, u32 wanted)
{
	const struct spine_extension *old = binding->old;
	const u32 handle = number(binding, OSNC_SPINE_BINDING_HANDLE);
	struct spine_endpoint *endpoint;

	if (!old)
		return NULL;
	if (!wanted)
		return handle < old->handles && is_own(&old->handle[handle]) ? old->handle[handle].own : NULL;
	endpoint = spine_endpoint_find(binding->extension->device, wanted);
	return endpoint && endpoint->extension == old ? endpoint : NULL;
}

static bool owns(const struct spine_extension *extension, const struct spine_endpoint *endpoint)
{
	u32 i;

	for (i = 0; i < extension->handles; i++)
		if (is_own(&extension->handle[i]) && extension->handle[i].own == endpoint)
			return true;
	return false;
}

/* One that the extension makes, or takes over from that which it replaces, with all that others have asked there. */
static int bind_own(const struct binding *binding, struct spine_handle *handle)
{
	const u32 wanted = number(binding, OSNC_SPINE_BINDING_ENDPOINT);
	struct spine_endpoint *endpoint = inherit(binding, wanted);

	if (owns(binding->extension, endpoint)) { /* each handle would remove it */
		NL_SET_ERR_MSG(binding->extack, "bindings: the extension owns the same endpoint twice");
		return -EADDRINUSE;
	}
	if (!endpoint)
		endpoint = spine_endpoint_own(binding->extension->device, wanted, key(binding));
	else if (endpoint->key != key(binding))
		endpoint = ERR_PTR(-EINVAL);
	if (IS_ERR(endpoint)) {
		NL_SET_ERR_MSG(
			binding->extack,
			"bindings: endpoint already in use, or its key differs from that of the replaced extension");
		return PTR_ERR(endpoint);
	}
	handle->own = endpoint;
	handle->sid = OSNC_SID_ENDPOINT;
	if (!binding->extension->endpoint)
		binding->extension->endpoint = endpoint;
	return 0;
}

static int bind_endpoint(const struct binding *binding, struct spine_handle *handle)
{
	const struct spine_device *device = binding->extension->device;

	if (number(binding, OSNC_SPINE_BINDING_RIGHTS) & OSNC_SPINE_RIGHT_OWN)
		return bind_own(binding, handle);
	if (binding->attr[OSNC_SPINE_BINDING_DEVICE] &&
	    number(binding, OSNC_SPINE_BINDING_DEVICE) != (u32)device->dev->ifindex) {
		NL_SET_ERR_MSG(binding->extack,
			       "bindings: an endpoint of another device must be bound as a remote endpoint");
		return -EXDEV;
	}
	handle->sid = OSNC_SID_ENDPOINT;
	handle->target.address.family = OSNC_SPINE_FAMILY_LINK;
	memcpy(handle->target.address.octets, device->lower->dev_addr, ETH_ALEN);
	handle->target.endpoint = number(binding, OSNC_SPINE_BINDING_ENDPOINT);
	handle->target.key = key(binding);
	return 0;
}

static int read_remote(const struct binding *binding, struct spine_address *address)
{
	const struct nlattr *hardware = binding->attr[OSNC_SPINE_BINDING_HARDWARE];
	const struct nlattr *other = binding->attr[OSNC_SPINE_BINDING_ADDRESS];
	const struct nlattr *port = binding->attr[OSNC_SPINE_BINDING_PORT];

	if (hardware && !other && is_valid_ether_addr(nla_data(hardware))) {
		address->family = OSNC_SPINE_FAMILY_LINK;
		memcpy(address->octets, nla_data(hardware), ETH_ALEN);
		return 0;
	}
	if (hardware || !other ||
	    (nla_len(other) != sizeof(struct in_addr) && nla_len(other) != sizeof(struct in6_addr)))
		return -EINVAL;
	return spine_address_read(nla_len(other) == sizeof(struct in_addr) ? OSNC_SPINE_FAMILY_IPV4
									   : OSNC_SPINE_FAMILY_IPV6,
				  nla_data(other), port ? nla_get_u16(port) : 0, address);
}

static int bind_remote(const struct binding *binding, struct spine_handle *handle)
{
	const int ret = read_remote(binding, &handle->target.address);

	if (ret) {
		NL_SET_ERR_MSG(binding->extack, "bindings: a remote endpoint needs a unicast address");
		return ret;
	}
	handle->sid = OSNC_SID_REMOTE;
	handle->target.endpoint = number(binding, OSNC_SPINE_BINDING_ENDPOINT);
	handle->target.key = key(binding);
	return 0;
}

static int put_endpoint(struct sk_buff *message, const struct spine_handle *handle)
{
	if (handle->rights & OSNC_SPINE_RIGHT_OWN)
		return handle->own ? nla_put_u32(message, OSNC_SPINE_BINDING_ENDPOINT, handle->own->number) : 0;
	return nla_put_u32(message, OSNC_SPINE_BINDING_ENDPOINT, handle->target.endpoint);
}

static int put_remote(struct sk_buff *message, const struct spine_handle *handle)
{
	return nla_put(message, OSNC_SPINE_BINDING_HARDWARE, ETH_ALEN, handle->target.address.octets)
		       ?: put_endpoint(message, handle);
}

static int bind_region(const struct binding *binding, struct spine_handle *handle)
{
	const struct nlattr *name = binding->attr[OSNC_SPINE_BINDING_NAME];

	if (!name) {
		NL_SET_ERR_MSG(binding->extack, "bindings: a region needs a name");
		return -EINVAL;
	}
	nla_strscpy(handle->region_name, name, sizeof(handle->region_name));
	handle->region = spine_region_find(binding->extension->device, binding->extension->owner, handle->region_name);
	handle->sid = spine_region_sid(handle->region);
	return 0;
}

static int put_region(struct sk_buff *message, const struct spine_handle *handle)
{
	return nla_put_string(message, OSNC_SPINE_BINDING_NAME, handle->region_name)
		       ?: nla_put_u64_64bit(message, OSNC_SPINE_BINDING_SIZE,
					    handle->region ? handle->region->backing.size : 0, OSNC_SPINE_BINDING_PAD);
}

static const struct {
	u32 rights; /* that there are */
	int (*bind)(const struct binding *binding, struct spine_handle *handle);
	int (*put)(struct sk_buff *message, const struct spine_handle *handle);
} objects[__OSNC_SPINE_OBJECT_END] = {
	[OSNC_SPINE_OBJECT_PEER] = { OSNC_SPINE_RIGHT_FORWARD, bind_peer, put_peer },
	[OSNC_SPINE_OBJECT_ENDPOINT] = { OSNC_SPINE_RIGHT_DELIVER | OSNC_SPINE_RIGHT_SEND | OSNC_SPINE_RIGHT_OWN,
					 bind_endpoint, put_endpoint },
	[OSNC_SPINE_OBJECT_REMOTE] = { OSNC_SPINE_RIGHT_SEND, bind_remote, put_remote },
	[OSNC_SPINE_OBJECT_CALLEE] = { OSNC_SPINE_RIGHT_CALL, bind_callee, put_callee },
	[OSNC_SPINE_OBJECT_REGION] = { OSNC_SPINE_RIGHT_READ | OSNC_SPINE_RIGHT_WRITE, bind_region, put_region },
};

/* ---- the access policy ----------------------------------------------------------------------------------------- */

/* What it is asked about the use of a right. An extension's own endpoints are its own. */
static const struct {
	enum osnc_spine_object object;
	enum osnc_spine_right right;
	u32 operation;
} questions[] = {
	{ OSNC_SPINE_OBJECT_PEER, OSNC_SPINE_RIGHT_FORWARD, OSNC_OP_FORWARD },
	{ OSNC_SPINE_OBJECT_ENDPOINT, OSNC_SPINE_RIGHT_DELIVER, OSNC_OP_DELIVER },
	{ OSNC_SPINE_OBJECT_ENDPOINT, OSNC_SPINE_RIGHT_SEND, OSNC_OP_SEND },
	{ OSNC_SPINE_OBJECT_REMOTE, OSNC_SPINE_RIGHT_SEND, OSNC_OP_SEND_AWAY },
	{ OSNC_SPINE_OBJECT_CALLEE, OSNC_SPINE_RIGHT_CALL, OSNC_OP_CALL },
	{ OSNC_SPINE_OBJECT_REGION, OSNC_SPINE_RIGHT_READ, OSNC_OP_READ_REGION },
	{ OSNC_SPINE_OBJECT_REGION, OSNC_SPINE_RIGHT_WRITE, OSNC_OP_WRITE_REGION },
};

/* Whether the extension may have all rights of the handle; what is refused is recorded. */
static bool ask_policy(const struct spine_extension *extension, const struct spine_handle *handle)
{
	bool allowed = true;
	u32 i;

	/* its type is not known yet; each use is checked */
	if (handle->object == OSNC_SPINE_OBJECT_REGION && !handle->region)
		return true;
	/* so that the record names the lower device, which may share its SID */
	if (handle->object == OSNC_SPINE_OBJECT_PEER)
		return spine_lower_access(extension->sid, handle->peer, OSNC_OP_FORWARD);
	for (i = 0; i < ARRAY_SIZE(questions); i++)
		if (questions[i].object == handle->object && questions[i].right & handle->rights)
			allowed &= spine_access(extension->sid, handle->sid, questions[i].operation);
	return allowed;
}

static void renew(const struct spine_extension *extension, struct spine_handle *handle)
{
	const struct osnc_access_vector *vector = spine_access_vector(extension->sid, handle->sid);
	u32 granted = handle->rights, i;

	for (i = 0; i < ARRAY_SIZE(questions); i++)
		if (questions[i].object == handle->object && !spine_access_simply(vector, questions[i].operation))
			granted &= ~questions[i].right;
	WRITE_ONCE(handle->granted, granted);
	WRITE_ONCE(handle->acts, spine_access_transfer(extension->sid, handle->sid));
	WRITE_ONCE(handle->told, handle->acts == handle->sid);
	WRITE_ONCE(handle->other, 0);
}

void spine_handle_renew(struct spine_extension *extension)
{
	u32 i;

	for (i = 0; i < extension->handles; i++) {
		struct spine_handle *handle = &extension->handle[i];

		/* the object may have been labelled since it was bound */
		if (handle->object == OSNC_SPINE_OBJECT_PEER && handle->peer)
			WRITE_ONCE(handle->sid, spine_lower_strictest(extension->sid, handle->peer, OSNC_OP_FORWARD));
		else if (handle->object == OSNC_SPINE_OBJECT_CALLEE && handle->callee)
			WRITE_ONCE(handle->sid, handle->callee->extension->sid);
		if (handle->object)
			renew(extension, handle);
	}
}

/* ---- all of an extension --------------------------------------------------------------------------------------- */

static int bind_one(const struct binding *binding, struct spine_handle *handle)
{
	const u32 object = number(binding, OSNC_SPINE_BINDING_OBJECT);
	const u32 rights = number(binding, OSNC_SPINE_BINDING_RIGHTS);
	int ret;

	if (handle->object) {
		NL_SET_ERR_MSG(binding->extack, "bindings: duplicate handle");
		return -EINVAL;
	}
	if (object >= ARRAY_SIZE(objects) || !objects[object].bind) {
		NL_SET_ERR_MSG(binding->extack, "bindings: unknown object type");
		return -EOPNOTSUPP;
	}
	if (!rights || rights & ~objects[object].rights ||
	    (rights & OSNC_SPINE_RIGHT_OWN && rights != OSNC_SPINE_RIGHT_OWN)) {
		NL_SET_ERR_MSG(binding->extack, "bindings: rights are missing or invalid for the object type");
		return -EINVAL;
	}
	ret = objects[object].bind(binding, handle);
	if (ret)
		return ret;
	handle->object = object; /* from here on it is released */
	handle->rights = rights;
	if (!ask_policy(binding->extension, handle)) {
		spine_policy_refused++;
		NL_SET_ERR_MSG(binding->extack, "bindings: the access policy forbids a binding");
		return -EACCES;
	}
	renew(binding->extension, handle);
	return 0;
}

/* Their attributes were held against the policy with the message. */
static int parse(struct binding *binding, const struct nlattr *entry)
{
	int ret = nla_parse_nested(binding->attr, OSNC_SPINE_BINDING_MAX, entry, spine_binding_policy, binding->extack);

	if (!ret && !binding->attr[OSNC_SPINE_BINDING_HANDLE]) {
		NL_SET_ERR_MSG(binding->extack, "bindings: a handle is missing");
		ret = -EINVAL;
	}
	return ret;
}

int spine_handle_bind(struct spine_extension *extension, const struct spine_extension *old, struct net *net,
		      const struct nlattr *bindings, struct netlink_ext_ack *extack)
{
	struct binding binding = { .extension = extension, .old = old, .net = net, .extack = extack };
	const struct nlattr *entry;
	int left, ret;

	if (!bindings)
		return 0;
	extension->handle = kcalloc(OSNC_SPINE_HANDLES_MAX, sizeof(*extension->handle), GFP_KERNEL);
	extension->uses = __alloc_percpu(OSNC_SPINE_HANDLES_MAX * sizeof(u64), sizeof(u64));
	if (!extension->handle || !extension->uses)
		return -ENOMEM;
	nla_for_each_nested(entry, bindings, left)
	{
		u32 handle;

		ret = parse(&binding, entry);
		if (ret)
			return ret;
		handle = nla_get_u32(binding.attr[OSNC_SPINE_BINDING_HANDLE]);
		extension->handles = max(extension->handles, handle + 1);
		ret = bind_one(&binding, &extension->handle[handle]);
		if (ret)
			return ret;
	}
	return 0;
}

static u64 count_uses(const struct spine_extension *extension, u32 handle)
{
	u64 sum = 0;
	int cpu;

	for_each_possible_cpu(cpu) sum += READ_ONCE(per_cpu_ptr(extension->uses, cpu)[handle]);
	return sum;
}

static int put_one(struct sk_buff *message, const struct spine_extension *extension, u32 handle)
{
	const struct spine_handle *bound = &extension->handle[handle];
	struct nlattr *nest = nla_nest_start(message, OSNC_SPINE_ATTR_BINDINGS);

	if (!nest || nla_put_u32(message, OSNC_SPINE_BINDING_HANDLE, handle) ||
	    nla_put_u32(message, OSNC_SPINE_BINDING_OBJECT, bound->object) ||
	    nla_put_u32(message, OSNC_SPINE_BINDING_RIGHTS, bound->rights) ||
	    nla_put_u32(message, OSNC_SPINE_BINDING_SID, bound->sid) ||
	    nla_put_u64_64bit(message, OSNC_SPINE_BINDING_USES, count_uses(extension, handle),
			      OSNC_SPINE_BINDING_PAD) ||
	    objects[bound->object].put(message, bound))
		return -EMSGSIZE;
	nla_nest_end(message, nest);
	return 0;
}

int spine_handle_put(struct sk_buff *message, const struct spine_extension *extension)
{
	struct nlattr *nest = nla_nest_start(message, OSNC_SPINE_ATTR_BINDINGS);
	u32 i;

	if (!nest)
		return -EMSGSIZE;
	for (i = 0; i < extension->handles; i++)
		if (extension->handle[i].object && put_one(message, extension, i))
			return -EMSGSIZE;
	nla_nest_end(message, nest);
	return 0;
}

/* ---- endpoints of its own -------------------------------------------------------------------------------------- */

void spine_handle_start(struct spine_extension *extension)
{
	u32 i;

	for (i = 0; i < extension->handles; i++)
		if (is_own(&extension->handle[i]))
			smp_store_release(&extension->handle[i].own->extension, extension);
}

void spine_handle_release(struct spine_extension *extension)
{
	u32 i;

	WRITE_ONCE(extension->endpoint, NULL);
	for (i = 0; i < extension->handles; i++) {
		struct spine_handle *handle = &extension->handle[i];
		struct spine_endpoint *own = handle->own;

		if (!is_own(handle))
			continue;
		WRITE_ONCE(handle->own, NULL);
		if (!own->extension || own->extension == extension)
			spine_endpoint_remove(own);
	}
}

/* ---- what goes ------------------------------------------------------------------------------------------------- */

/* What takes an object out of all handles. */
struct change {
	void (*visit)(struct spine_handle *handle, const struct spine_extension *extension,
		      const struct change *change);
	const struct spine_device *device;
	const struct spine_extension *gone, *come;
};

static int visit_device(struct spine_device *device, void *data)
{
	const struct spine_set *set = spine_device_current(device);
	const struct change *change = data;
	u32 i, j;

	for (i = 0; set && i < set->count; i++)
		for (j = 0; j < set->extension[i]->handles; j++)
			change->visit(&set->extension[i]->handle[j], set->extension[i], change);
	return 0;
}

static void forget(struct spine_handle *handle, const struct spine_extension *extension, const struct change *change)
{
	if (handle->object == OSNC_SPINE_OBJECT_PEER && handle->peer == change->device)
		WRITE_ONCE(handle->peer, NULL);
}

void spine_handle_forget(const struct spine_device *device)
{
	struct change change = { .visit = forget, .device = device };

	spine_device_each(visit_device, &change);
	spine_region_forget(device);
}

void spine_handle_set_region(const struct spine_region *region, struct spine_region *target)
{
	const struct spine_set *set = spine_device_current(region->device);
	u32 i, j;

	for (i = 0; set && i < set->count; i++) {
		const struct spine_extension *extension = set->extension[i];

		for (j = 0; extension->owner == region->owner && j < extension->handles; j++) {
			struct spine_handle *handle = &extension->handle[j];

			if (handle->object != OSNC_SPINE_OBJECT_REGION || strcmp(handle->region_name, region->name))
				continue;
			if (target) {
				WRITE_ONCE(handle->sid, spine_region_sid(target));
				renew(extension, handle);
			}
			smp_store_release(&handle->region, target);
		}
	}
}

static void follow(struct spine_handle *handle, const struct spine_extension *extension, const struct change *change)
{
	const struct spine_handler *callee = handle->callee;

	if (handle->object != OSNC_SPINE_OBJECT_CALLEE || !callee || callee->extension != change->gone)
		return;
	if (change->come) {
		handle->sid = change->come->sid;
		renew(extension, handle);
	}
	/* what it is made of was written before the set that holds it was */
	WRITE_ONCE(handle->callee, change->come ? callable(change->come, callee->number, extension->owner) : NULL);
}

void spine_handle_follow(struct spine_extension *gone, const struct spine_extension *come)
{
	struct change change = { .visit = follow, .gone = gone, .come = come };

	spine_handle_release(gone);
	spine_device_each(visit_device, &change);
}

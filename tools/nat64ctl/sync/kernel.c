// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/sync/kernel.h"

#include <errno.h>
#include <linux/genetlink.h>
#include <netlink/genl/ctrl.h>
#include <sys/socket.h>

#include "tools/lib/keel/cleanup.h"

#define FNV_OFFSET 0xcbf29ce484222325ULL
#define FNV_PRIME 0x100000001b3ULL
#define DATAGRAM_MAX 16384
#define INSTANCE_TRIES 5 /* while commits interrupt the dump of pool4 */

struct sync_query {
	struct sync_instance instance;
	unsigned pool4_entries;
};

/* FNV-1a over the bytes of a number, in an order that does not depend on the architecture. */
static uint64_t fingerprint_add(uint64_t hash, uint32_t value)
{
	for (int shift = 0; shift < 32; shift += 8)
		hash = (hash ^ (value >> shift & 0xff)) * FNV_PRIME;
	return hash;
}

static uint32_t nest_get_number(const struct nlattr *nest, int type)
{
	const struct nlattr *attr = nest ? nla_find(nla_data(nest), nla_len(nest), type) : NULL;

	if (!attr)
		return 0;
	return nla_len(attr) == 1 ? nla_get_u8(attr) : nla_len(attr) == 2 ? nla_get_u16(attr) : nla_get_u32(attr);
}

static int sync_query_instance(uint8_t command, struct nlattr **attrs, void *arg)
{
	static const int shared[] = { OSNC_NAT64_SETTING_MAX_SESSIONS, OSNC_NAT64_SETTING_SUBSCRIBER_LENGTH,
				      OSNC_NAT64_SETTING_BLOCK_SIZE };
	const struct nlattr *settings = attrs[OSNC_NAT64_ATTR_SETTINGS];
	struct sync_query *query = arg;
	uint64_t hash = FNV_OFFSET;
	uint32_t pool6[4];

	if (!attrs[OSNC_NAT64_ATTR_INSTANCE_ID] || !attrs[OSNC_NAT64_ATTR_POOL6_LENGTH] ||
	    nla_memcpy(pool6, attrs[OSNC_NAT64_ATTR_POOL6], sizeof(pool6)) != sizeof(pool6))
		return -EBADMSG;
	for (size_t i = 0; i < KEEL_COUNT(pool6); i++)
		hash = fingerprint_add(hash, ntohl(pool6[i]));
	for (size_t i = 0; i < KEEL_COUNT(shared); i++)
		hash = fingerprint_add(hash, nest_get_number(settings, shared[i]));
	/* Without the setting, the fingerprint stays that of earlier releases. */
	if (nest_get_number(settings, OSNC_NAT64_SETTING_ADDRESS_PER_HOST))
		hash = fingerprint_add(hash, 1);
	query->instance.fingerprint = fingerprint_add(hash, nla_get_u8(attrs[OSNC_NAT64_ATTR_POOL6_LENGTH]));
	query->instance.id = nla_get_u32(attrs[OSNC_NAT64_ATTR_INSTANCE_ID]);
	query->instance.role = (enum sync_role)nest_get_number(settings, OSNC_NAT64_SETTING_FAILOVER);
	return 0;
}

/* The hashes of the entries are summed, so their order does not matter. */
static int sync_query_pool4(uint8_t command, struct nlattr **attrs, void *arg)
{
	const struct nlattr *entry = attrs[OSNC_NAT64_ATTR_POOL4];
	uint64_t hash = fingerprint_add(FNV_OFFSET, ntohl(nest_get_number(entry, OSNC_NAT64_POOL4_V4)));
	struct sync_query *query = arg;

	for (int type = OSNC_NAT64_POOL4_LENGTH; type <= OSNC_NAT64_POOL4_MARK; type++)
		hash = fingerprint_add(hash, nest_get_number(entry, type));
	query->instance.fingerprint += hash;
	query->pool4_entries++;
	return 0;
}

static int sync_kernel_ask(struct sync_kernel *kernel, uint8_t command, int flags, keel_netlink_fn answer, void *arg,
			   struct keel_buffer *error)
{
	return keel_netlink_ask(kernel->requests, instance_message(kernel->requests, command, flags, kernel->name),
				OSNC_NAT64_ATTR_MAX, answer, arg, error);
}

int sync_kernel_get_instance(struct sync_kernel *kernel, struct sync_instance *instance, struct keel_buffer *error)
{
	struct sync_query query = { 0 };
	int ret = -EAGAIN;

	for (int i = 0; i < INSTANCE_TRIES && ret == -EAGAIN; i++) {
		keel_buffer_clear(error);
		query.pool4_entries = 0;
		ret = sync_kernel_ask(kernel, OSNC_NAT64_CMD_INSTANCE_GET, 0, sync_query_instance, &query, error);
		if (!ret)
			ret = sync_kernel_ask(kernel, OSNC_NAT64_CMD_POOL4_GET, NLM_F_DUMP, sync_query_pool4, &query,
					      error);
	}
	if (ret)
		return ret;
	if (query.instance.role == SYNC_ROLE_OFF || !query.pool4_entries) {
		keel_buffer_printf(
			error,
			"instance %s is not set up for fail-over: it needs a pool4, and failover=first on one "
			"router and failover=second on the other",
			kernel->name);
		return -EINVAL;
	}
	*instance = query.instance;
	return 0;
}

int sync_kernel_open(struct sync_kernel *kernel, uint32_t buffer, struct keel_buffer *error)
{
	const int size = (int)(buffer / 2); /* the kernel doubles it */
	int ret = keel_netlink_open(&kernel->events, OSNC_NAT64_FAMILY, OSNC_NAT64_VERSION, error), group, fd;

	if (ret)
		return ret;
	fd = nl_socket_get_fd(kernel->events.socket);
	if (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof(size)))
		setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &size, sizeof(size));
	group = genl_ctrl_resolve_grp(kernel->events.socket, OSNC_NAT64_FAMILY, OSNC_NAT64_GROUP_SYNC);
	if (group < 0) {
		keel_buffer_puts(error, "the loaded nat64 module has no fail-over support: reload it");
		return -EOPNOTSUPP;
	}
	ret = nl_socket_add_membership(kernel->events.socket, group);
	if (ret) {
		keel_buffer_printf(error, "cannot join the netlink group sync: %s", nl_geterror(ret));
		return -EPERM;
	}
	return sync_kernel_get_instance(kernel, &kernel->instance, error);
}

void sync_kernel_close(struct sync_kernel *kernel)
{
	keel_netlink_close(&kernel->events);
}

struct sync_batch {
	struct osnc_nat64_sync_record records[OSNC_NAT64_SYNC_RECORDS_MAX];
	size_t count;
};

static void sync_batch_flush(struct sync_kernel *kernel, struct sync_batch *batch)
{
	if (batch->count)
		kernel->on_records(batch->records, batch->count, kernel->arg);
	batch->count = 0;
}

static void sync_batch_add_event(struct sync_kernel *kernel, struct sync_batch *batch, struct nlmsghdr *message)
{
	const struct nlattr *id = nlmsg_find_attr(message, GENL_HDRLEN, OSNC_NAT64_ATTR_INSTANCE_ID);
	const struct nlattr *record = nlmsg_find_attr(message, GENL_HDRLEN, OSNC_NAT64_ATTR_SYNC_RECORDS);

	if (!record)
		kernel->reconfigured = true;
	if (!record || !id || nla_get_u32(id) != kernel->instance.id || nla_len(record) != sizeof(batch->records[0]))
		return;
	memcpy(&batch->records[batch->count++], nla_data(record), sizeof(batch->records[0]));
	if (batch->count == KEEL_COUNT(batch->records))
		sync_batch_flush(kernel, batch);
}

int sync_kernel_read(struct sync_kernel *kernel, unsigned datagrams, struct keel_buffer *error)
{
	const int fd = nl_socket_get_fd(kernel->events.socket);
	struct nlmsghdr datagram[DATAGRAM_MAX / sizeof(struct nlmsghdr)];
	struct sync_batch batch = { .count = 0 };

	while (datagrams--) {
		int length = (int)recv(fd, datagram, sizeof(datagram), MSG_DONTWAIT);

		if (length < 0 && errno == EAGAIN)
			break;
		if (length < 0 && errno != ENOBUFS && errno != EINTR) {
			const int cause = errno;

			keel_buffer_printf(error, "cannot read the kernel's events: %s", strerror(cause));
			return -cause;
		}
		/* The lost events may have included a commit. */
		if (length < 0 && errno == ENOBUFS)
			kernel->overrun = kernel->reconfigured = true;
		for (struct nlmsghdr *message = datagram; nlmsg_ok(message, length);
		     message = nlmsg_next(message, &length))
			sync_batch_add_event(kernel, &batch, message);
	}
	sync_batch_flush(kernel, &batch);
	return 0;
}

static int sync_dump_message(uint8_t command, struct nlattr **attrs, void *arg)
{
	const struct nlattr *records = attrs[OSNC_NAT64_ATTR_SYNC_RECORDS];
	const size_t count = records ? (size_t)nla_len(records) / sizeof(struct osnc_nat64_sync_record) : 0;
	struct sync_kernel *kernel = arg;

	if (count)
		kernel->on_records(nla_data(records), count, kernel->arg);
	return 0;
}

int sync_kernel_dump(struct sync_kernel *kernel, struct keel_buffer *error)
{
	return sync_kernel_ask(kernel, OSNC_NAT64_CMD_SYNC_GET, NLM_F_DUMP, sync_dump_message, kernel, error);
}

static int sync_applied_add(uint8_t command, struct nlattr **attrs, void *arg)
{
	struct sync_applied *applied = arg;

	if (!attrs[OSNC_NAT64_ATTR_SYNC_CONFLICTS] || !attrs[OSNC_NAT64_ATTR_SYNC_REJECTED])
		return -EBADMSG;
	applied->conflicts += nla_get_u32(attrs[OSNC_NAT64_ATTR_SYNC_CONFLICTS]);
	applied->rejected += nla_get_u32(attrs[OSNC_NAT64_ATTR_SYNC_REJECTED]);
	return 0;
}

int sync_kernel_apply(struct sync_kernel *kernel, const struct osnc_nat64_sync_record *records, size_t count,
		      struct sync_applied *applied, struct keel_buffer *error)
{
	struct nl_msg *message = instance_message(kernel->requests, OSNC_NAT64_CMD_SYNC_APPLY, 0, kernel->name);

	if (message && nla_put(message, OSNC_NAT64_ATTR_SYNC_RECORDS, (int)(count * sizeof(*records)), records)) {
		nlmsg_free(message);
		message = NULL;
	}
	return keel_netlink_ask(kernel->requests, message, OSNC_NAT64_ATTR_MAX, sync_applied_add, applied, error);
}

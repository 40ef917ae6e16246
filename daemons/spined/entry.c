// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/entry.h"

#include <errno.h>
#include <linux/if_link.h>
#include <string.h>

#include <bpf/bpf.h>
#include <bpf/libbpf.h>

#include "bpf/ext/spine_entry.skel.h"
#include "daemons/spined/pin.h"
#include "kmod/include/uapi/linux/osnc_spine.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define ENTRY_NAME "spine_entry"

/* Returns the state of a link. Its xdp.ifindex is 0 if it is attached to no device. */
static struct bpf_link_info entry_query(int fd)
{
	struct bpf_link_info info = { 0 };
	uint32_t size = sizeof(info);

	if (fd < 0 || bpf_obj_get_info_by_fd(fd, &info, &size) || info.type != BPF_LINK_TYPE_XDP)
		return (struct bpf_link_info){ 0 };
	return info;
}

enum program_kind {
	PROGRAM_ENTRY,
	PROGRAM_FOREIGN,
	PROGRAM_UNKNOWN, /* an access policy withholds it */
};

static enum program_kind program_classify(uint32_t id)
{
	KEEL_AUTO_CLOSE int fd = bpf_prog_get_fd_by_id(id);
	struct bpf_prog_info info = { 0 };
	uint32_t size = sizeof(info);

	if (fd < 0 || bpf_obj_get_info_by_fd(fd, &info, &size))
		return PROGRAM_UNKNOWN;
	return strcmp(info.name, ENTRY_NAME) ? PROGRAM_FOREIGN : PROGRAM_ENTRY;
}

/* Returns the ID of the lower device's XDP program if that is an entry program, or else 0. */
static uint32_t entry_find_program(const struct link *link)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct link_lower lower;

	if (link_query_lower(link, &lower, &error) || !lower.program)
		return 0;
	return program_classify(lower.program) == PROGRAM_ENTRY ? lower.program : 0;
}

bool entry_is_attached(const struct link *link)
{
	const struct pin_key key = { .kind = PIN_LINK, .number = link->lower };
	const struct bpf_link_info info = entry_query(pin_find(&key));

	if (link->elsewhere)
		return false;
	if (link->has_fallback)
		return true;
	/* Any holder of a link that is not locked can replace its program. */
	if (info.xdp.ifindex == link->lower)
		return program_classify(info.prog_id) != PROGRAM_FOREIGN;
	/* An earlier spined's pin may be out of sight, as under another mount. */
	return entry_find_program(link) != 0;
}

/* Returns a descriptor of the link of an entry program that is attached already, or -1. */
static int entry_find_link(const struct link *link)
{
	const uint32_t program = entry_find_program(link);

	for (uint32_t id = 0; program && !bpf_link_get_next_id(id, &id);) {
		KEEL_AUTO_CLOSE int fd = bpf_link_get_fd_by_id(id);
		const struct bpf_link_info info = entry_query(fd);

		if (info.prog_id == program && info.xdp.ifindex == link->lower)
			return keel_take_fd(fd);
	}
	return -1;
}

/* Replaces the program of the device's link, or creates one in @mode. */
static int attach(const struct link *link, int program, uint32_t mode)
{
	LIBBPF_OPTS(bpf_link_create_opts, options, .flags = mode);
	const struct pin_key key = { .kind = PIN_LINK, .number = link->lower };
	KEEL_AUTO_CLOSE int fd = -1;
	int ret;

	if (entry_query(pin_find(&key)).xdp.ifindex == link->lower)
		return bpf_link_update(pin_find(&key), program, NULL) ? -errno : 0;
	fd = entry_find_link(link);
	if (fd >= 0 && bpf_link_update(fd, program, NULL))
		return -errno;
	if (fd < 0)
		fd = bpf_link_create(program, (int)link->lower, BPF_XDP, &options);
	if (fd < 0)
		return -errno;
	ret = pin_add(&key, fd);
	/* Without a pin the link still works while spined runs, and the status reports it. */
	pin_repair();
	return ret;
}

/* In native mode the program takes multi-buffer packets. In generic mode it does not, so the kernel linearises them. */
static int entry_load_and_attach(const struct link *link, uint32_t mode, struct keel_buffer *error)
{
	struct spine_entry *entry = spine_entry__open();
	int ret = entry ? 0 : errno ? -errno : -EIO;

	if (entry && mode == XDP_FLAGS_DRV_MODE)
		ret = bpf_program__set_flags(entry->progs.spine_entry, BPF_F_XDP_HAS_FRAGS);
	if (entry && !ret)
		ret = spine_entry__load(entry);
	if (!entry || ret)
		keel_buffer_printf(error, "cannot load the entry program: %s", strerror(-ret));
	else
		ret = attach(link, bpf_program__fd(entry->progs.spine_entry), mode);
	spine_entry__destroy(entry);
	return ret;
}

int entry_attach(const struct link *link, struct keel_buffer *error)
{
	const bool generic = link->stack != LINK_STACK_UNKNOWN && link->stack & OSNC_SPINE_STACK_GENERIC_XDP;
	const size_t said = error->len;
	char name[IF_NAMESIZE] = "?";
	int ret;

	if (link->elsewhere) {
		keel_buffer_printf(error, "the lower device of %s is in another network namespace; run spined there",
				   link->name);
		return -EXDEV;
	}
	if_indextoname(link->lower, name);
	ret = entry_load_and_attach(link, generic ? XDP_FLAGS_SKB_MODE : XDP_FLAGS_DRV_MODE, error);
	/* drivers answer with one of these if their MTU, queues or offloads rule out XDP */
	if (!generic && error->len == said &&
	    (ret == -EOPNOTSUPP || ret == -ERANGE || ret == -EINVAL || ret == -ENOSPC)) {
		keel_log(KEEL_LOG_NOTICE, "the driver refuses native XDP; trying generic mode", "device", name, "why",
			 strerror(-ret), NULL);
		ret = entry_load_and_attach(link, XDP_FLAGS_SKB_MODE, error);
	}
	if (!ret)
		return link_set_lock(link->name, true, error);
	if (error->len != said)
		return ret;
	keel_buffer_printf(error, "cannot attach the entry program to %s: %s", name, strerror(-ret));
	if (ret == -EEXIST && link->xdp != XDP_ATTACHED_NONE)
		keel_buffer_printf(error, "; the kernel forbids it while %s has an XDP program, so unload that first",
				   link->name);
	else if (ret == -EBUSY || ret == -EEXIST)
		keel_buffer_puts(error, "; another XDP program is attached");
	return ret;
}

int entry_require(const char *device, struct keel_buffer *error)
{
	struct link link;
	const int ret = link_find(device, &link, error);

	if (ret)
		return ret;
	/* The entry program of another namespace is out of sight. */
	if (link.elsewhere || entry_is_attached(&link))
		return 0;
	return entry_attach(&link, error);
}

static int entry_unlock(const struct link *link, void *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	const int ret = link->elsewhere ? 0 : link_set_lock(link->name, false, &why);

	if (ret)
		keel_buffer_printf(error, "cannot detach %s: %s", link->name, keel_buffer_text(&why));
	return ret;
}

int entry_unlock_all(struct keel_buffer *error)
{
	return link_each(entry_unlock, error, error);
}

struct lowers {
	const uint32_t *index;
	size_t count;
};

static bool entry_release(uint32_t lower, int fd, void *arg)
{
	const struct lowers *kept = arg;

	for (size_t i = 0; i < kept->count; i++)
		if (kept->index[i] == lower)
			return false;
	/* The kernel releases an unpinned link some time later, and until then the lower device's hook is busy. */
	if (fd >= 0)
		bpf_link_detach(fd);
	return true;
}

int entry_keep(const uint32_t *lower, size_t n, struct keel_buffer *error)
{
	struct lowers kept = { lower, n };

	return pin_prune(PIN_LINK, entry_release, &kept, error);
}

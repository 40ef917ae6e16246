// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/entry.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <linux/if_link.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <bpf/bpf.h>
#include <bpf/libbpf.h>

#include "bpf/ext/spine_entry.skel.h"
#include "kmod/include/uapi/linux/osnc_spine.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

/* One folder serves all namespaces, so a pin is named by the number of its namespace and that of the device below. */
static char folder[256];
static char prefix[32];

static int folder_make(const char *pins, struct keel_buffer *error)
{
	struct statfs system;

	if ((mkdir(pins, 0700) && errno != EEXIST) || statfs(pins, &system)) {
		const int ret = -errno;

		keel_buffer_printf(error, "cannot create directory %s: %s", pins, strerror(-ret));
		return ret;
	}
	if (system.f_type != BPF_FS_MAGIC || strlen(pins) >= sizeof(folder)) {
		keel_buffer_printf(error, "%s is not on a bpf file system; run mount -t bpf bpf /sys/fs/bpf", pins);
		return -EINVAL;
	}
	return 0;
}

int entry_open(const char *pins, struct keel_buffer *error)
{
	struct stat own;
	int ret;

	if (stat("/proc/self/ns/net", &own))
		return -errno;
	snprintf(prefix, sizeof(prefix), "%ju-", (uintmax_t)own.st_ino);
	ret = folder_make(pins, error);
	if (!ret)
		strcpy(folder, pins);
	return ret;
}

static void name_pin(uint32_t lower, char path[512])
{
	snprintf(path, 512, "%s/%s%" PRIu32, folder, prefix, lower);
}

/* The device that a pinned link is attached to, 0 if none. */
static uint32_t attached_to(int fd)
{
	struct bpf_link_info info = { 0 };
	uint32_t size = sizeof(info);

	return bpf_obj_get_info_by_fd(fd, &info, &size) || info.type != BPF_LINK_TYPE_XDP ? 0 : info.xdp.ifindex;
}

bool entry_is_attached(const struct link *link)
{
	KEEL_AUTO_CLOSE int fd = -1;
	char path[512];

	name_pin(link->lower, path);
	fd = bpf_obj_get(path);
	return fd >= 0 && attached_to(fd) == link->lower;
}

/* Replaces the program of the pinned link, or creates and pins one in @mode. */
static int attach(const struct link *link, int program, uint32_t mode)
{
	LIBBPF_OPTS(bpf_link_create_opts, options, .flags = mode);
	KEEL_AUTO_CLOSE int fd = -1;
	char path[512];

	name_pin(link->lower, path);
	fd = bpf_obj_get(path);
	if (fd >= 0 && attached_to(fd) == link->lower)
		return bpf_link_update(fd, program, NULL) ? -errno : 0;
	if (fd >= 0) {
		unlink(path);
		close(fd);
	}
	fd = bpf_link_create(program, (int)link->lower, BPF_XDP, &options);
	if (fd < 0 || bpf_obj_pin(fd, path))
		return -errno;
	if (link->count)
		keel_log(KEEL_LOG_WARNING, "the entry program was detached; packets have bypassed the extensions",
			 "device", link->name, NULL);
	return 0;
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
	/* The directory may have been removed, or its file system mounted anew. */
	ret = folder_make(folder, error);
	if (ret)
		return ret;
	if_indextoname(link->lower, name);
	ret = entry_load_and_attach(link, generic ? XDP_FLAGS_SKB_MODE : XDP_FLAGS_DRV_MODE, error);
	/* drivers answer with one of these if their MTU, queues or offloads rule out XDP */
	if (!generic && error->len == said &&
	    (ret == -EOPNOTSUPP || ret == -ERANGE || ret == -EINVAL || ret == -ENOSPC)) {
		keel_log(KEEL_LOG_NOTICE, "the driver refuses native XDP; trying generic mode", "device", name, "why",
			 strerror(-ret), NULL);
		ret = entry_load_and_attach(link, XDP_FLAGS_SKB_MODE, error);
	}
	if (!ret || error->len != said)
		return ret;
	keel_buffer_printf(error, "cannot attach the entry program to %s: %s", name, strerror(-ret));
	if (ret == -EEXIST && link->xdp != XDP_ATTACHED_NONE)
		keel_buffer_printf(error, "; the kernel forbids it while %s has an XDP program, so unload that first",
				   link->name);
	else if (ret == -EBUSY || ret == -EEXIST)
		keel_buffer_puts(error, "; another XDP program is attached");
	return ret;
}

static bool is_kept(const char *path, const uint32_t *lower, size_t n)
{
	KEEL_AUTO_CLOSE int fd = bpf_obj_get(path);
	const uint32_t device = fd < 0 ? 0 : attached_to(fd); /* 0: it is gone */

	for (size_t i = 0; i < n && device; i++)
		if (lower[i] == device)
			return true;
	return false;
}

/* The kernel releases an unpinned link some time later, and until then the lower device's hook is busy. */
static int entry_detach(const char *path)
{
	KEEL_AUTO_CLOSE int fd = bpf_obj_get(path);

	if (fd >= 0)
		bpf_link_detach(fd);
	return unlink(path) ? -errno : 0;
}

int entry_keep(const uint32_t *lower, size_t n, struct keel_buffer *error)
{
	DIR *pins = opendir(folder);
	struct dirent *pin;
	int ret = pins ? 0 : -errno;

	while (pins && (pin = readdir(pins))) {
		char path[512];
		int failure;

		if (strncmp(pin->d_name, prefix, strlen(prefix)) ||
		    (size_t)snprintf(path, sizeof(path), "%s/%s", folder, pin->d_name) >= sizeof(path))
			continue;
		if (is_kept(path, lower, n))
			continue;
		failure = entry_detach(path);
		if (failure)
			ret = failure;
	}
	if (pins)
		closedir(pins);
	if (ret)
		keel_buffer_printf(error, "cannot remove a pin from %s: %s", folder, strerror(-ret));
	return ret;
}

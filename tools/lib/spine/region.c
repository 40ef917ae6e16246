// SPDX-License-Identifier: LGPL-2.1-or-later
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "kmod/include/uapi/linux/osnc_spine.h"
#include "tools/lib/spine/spine.h"

struct spine_region {
	int fd;
	void *memory;
	uint64_t size;
};

static struct osnc_spine_window window_convert(const struct spine_window *window)
{
	return (struct osnc_spine_window){
		.origin = window->origin,
		.stride = window->stride,
		.width = window->width,
		.rows = window->rows,
	};
}

/* Shared, so that fork() cannot leave the pinned pages with the child. */
static int region_map_memory(struct spine_region *region, uint64_t size, struct osnc_spine_new_region *request)
{
	const uint64_t page = (uint64_t)sysconf(_SC_PAGESIZE);

	if (size > OSNC_SPINE_REGION_MAX)
		return -E2BIG;
	region->size = (size + page - 1) / page * page;
	region->memory = mmap(NULL, region->size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	request->address = (uintptr_t)region->memory;
	request->size = region->size;
	return region->memory == MAP_FAILED ? -errno : 0;
}

/* Reads a hexadecimal field of a PCI address and the character after it. */
static int pci_parse_field(const char **text, char end, unsigned long max, unsigned long *value)
{
	char *after;

	*value = strtoul(*text, &after, 16);
	if (after == *text || *after != end || *value > max)
		return -EINVAL;
	*text = after + 1;
	return 0;
}

static int region_find_pci(struct spine_region *region, const char *text, uint32_t bar,
			   struct osnc_spine_new_region *request)
{
	unsigned long domain, bus, slot, function;
	struct stat status;
	char path[96];

	if (pci_parse_field(&text, ':', UINT32_MAX, &domain) || pci_parse_field(&text, ':', 0xff, &bus) ||
	    pci_parse_field(&text, '.', 0x1f, &slot) || pci_parse_field(&text, '\0', 7, &function) || bar > 5)
		return -EINVAL;
	request->flags |= OSNC_SPINE_REGION_PCI;
	request->pci_domain = (uint32_t)domain;
	request->pci_bus = (uint8_t)bus;
	request->pci_devfn = (uint8_t)(slot << 3 | function);
	request->pci_bar = (uint8_t)bar;
	snprintf(path, sizeof(path), "/sys/bus/pci/devices/%04lx:%02lx:%02lx.%lx/resource%u_wc", domain, bus, slot,
		 function, bar);
	if (stat(path, &status))
		return errno == ENOENT ? -ENXIO : -errno;
	region->size = (uint64_t)status.st_size;
	return 0;
}

static int region_register(struct spine_region *region, const struct osnc_spine_new_region *request)
{
	const int fd = open("/dev/" OSNC_SPINE_DOOR, O_RDWR | O_CLOEXEC);
	int ret;

	if (fd < 0)
		return -errno;
	region->fd = ioctl(fd, OSNC_SPINE_IOC_REGION, request);
	ret = region->fd < 0 ? -errno : 0;
	close(fd);
	return ret;
}

int spine_region_open(struct spine_region **out, const struct spine_region_settings *settings)
{
	struct osnc_spine_new_region request = { .device = if_nametoindex(settings->device) };
	struct spine_region *region;
	int ret;

	if (!request.device)
		return -ENODEV;
	if (strlen(settings->name) >= sizeof(request.name))
		return -EINVAL;
	strcpy(request.name, settings->name);
	if (settings->window) {
		request.flags |= OSNC_SPINE_REGION_WINDOW;
		request.window = window_convert(settings->window);
	}
	if (settings->owner) {
		request.flags |= OSNC_SPINE_REGION_OWNER;
		request.owner = *settings->owner;
	}
	region = malloc(sizeof(*region));
	if (!region)
		return -ENOMEM;
	*region = (struct spine_region){ .fd = -1, .memory = MAP_FAILED };
	ret = settings->pci ? region_find_pci(region, settings->pci, settings->bar, &request)
			    : region_map_memory(region, settings->size, &request);
	if (!ret)
		ret = region_register(region, &request);
	if (!ret && settings->pci) {
		region->memory = mmap(NULL, region->size, PROT_READ | PROT_WRITE, MAP_SHARED, region->fd, 0);
		ret = region->memory == MAP_FAILED ? -errno : 0;
	}
	if (ret)
		spine_region_close(&region);
	else
		*out = region;
	return ret;
}

void spine_region_close(struct spine_region **region)
{
	if (!*region)
		return;
	if ((*region)->memory != MAP_FAILED)
		munmap((*region)->memory, (*region)->size);
	if ((*region)->fd >= 0)
		close((*region)->fd);
	free(*region);
	*region = NULL;
}

void *spine_region_memory(const struct spine_region *region)
{
	return region->memory;
}

uint64_t spine_region_size(const struct spine_region *region)
{
	return region->size;
}

int spine_region_descriptor(const struct spine_region *region)
{
	return region->fd;
}

int spine_region_set_window(struct spine_region *region, const struct spine_window *window)
{
	const struct osnc_spine_window request = window_convert(window);

	return ioctl(region->fd, OSNC_SPINE_IOC_WINDOW, &request) ? -errno : 0;
}

int spine_region_wait(struct spine_region *region, int timeout)
{
	struct pollfd ready = { .fd = region->fd, .events = POLLIN };
	int ret;

	if (timeout && poll(&ready, 1, timeout) < 0)
		return -errno;
	ret = ioctl(region->fd, OSNC_SPINE_IOC_REARM);
	return ret < 0 ? -errno : ret ? 0 : -EAGAIN;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Regions through libspine and probe.bpf.c, which user 1000 has on spine0 with the endpoint 9/9 and constant=buffer.
 *
 *	regions check PCI CYCLES	bounds, rights, limits, and removal under traffic
 *	regions try memory|PCI		prints the results of a read and a write
 */
#include <err.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/vm/spine/probe.h"
#include "tools/lib/spine/spine.h"

#define PAYLOAD 56 /* its offset in a message */
#define PAGE 4096
#define FAULT (-1000)

#define EXPECT(wanted, call)                                                                   \
	do {                                                                                   \
		const long long got_ = (call);                                                 \
		if (got_ != (long long)(wanted))                                               \
			errx(1, "line %d: %s is %lld, not %s", __LINE__, #call, got_, #wanted); \
	} while (0)

static const uint32_t tenant = 1000;
static const struct spine_region_settings buffer = {
	.device = "spine0", .name = "buffer", .size = PAGE, .owner = &tenant
};
static __thread struct spine_endpoint *endpoint;
static __thread struct spine_message reply;
static char text[SPINE_PAYLOAD_MAX] = "0123456789abcdefghijklmnopqrstuvwxyz";
static _Atomic unsigned long writes;
static _Atomic int stopping;

static int probe_at(enum probe_call call, uint32_t handle, uint32_t offset, uint32_t row, uint32_t column,
		    uint32_t length)
{
	static __thread uint32_t remote;
	struct spine_message request = {
		.argument = { call | handle << 8 | offset << 16, row, column, length },
		.payload = text,
		.length = sizeof(text),
	};
	int ret;

	if (!endpoint) {
		EXPECT(0, spine_open(&endpoint, &(struct spine_settings){ .device = "spine0" }));
		EXPECT(0, spine_connect(endpoint, &(struct spine_address){ .number = 9, .key = 9 }, &remote));
	}
	request.remote = remote;
	ret = spine_call(endpoint, &request, &reply, 600000);
	if (ret == -EREMOTEIO)
		return FAULT;
	EXPECT(0, ret);
	return (int)reply.argument[0];
}

static int probe(enum probe_call call, uint32_t row, uint32_t column, uint32_t length)
{
	return probe_at(call, PROBE_READ_WRITE, PAYLOAD, row, column, length);
}

static size_t bytes_count_set(const char *memory, size_t size)
{
	size_t count = 0;

	while (size--)
		count += memory[size] != 0;
	return count;
}

static void check_bounds(void)
{
	struct spine_region *region;
	char *memory;

	EXPECT(-ENOENT, probe(PROBE_WRITE, 0, 0, 10));
	EXPECT(0, spine_region_open(&region, &buffer));
	memory = spine_region_memory(region);
	EXPECT(10, probe(PROBE_WRITE, 0, 100, 10));
	EXPECT(0, strcmp(memory + 100, "0123456789"));
	EXPECT(4, probe_at(PROBE_READ, PROBE_READ_ONLY, PAYLOAD + 1, 0, 105, 4));
	EXPECT(0, memcmp(reply.payload, "056785", 6));
	EXPECT(3, probe(PROBE_WRITE, 0, PAGE - 3, 10));
	EXPECT(0, probe(PROBE_WRITE, 0, PAGE, 10));
	EXPECT(0, probe(PROBE_WRITE, 1, 0, 10));
	EXPECT(0, probe(PROBE_READ, UINT32_MAX, UINT32_MAX, 10));
	EXPECT(-EINVAL, probe(PROBE_WRITE, 0, 0, SPINE_PAYLOAD_MAX + 1));
	EXPECT(-EINVAL, probe(PROBE_READ, 0, 0, UINT32_MAX));
	EXPECT(-EINVAL, probe_at(PROBE_READ, PROBE_READ_WRITE, 0xffff, 0, 0, 1));
	EXPECT(13, bytes_count_set(memory, PAGE));

	EXPECT(0, probe(PROBE_STORE, 0, 8, 0x01020304));
	EXPECT(0x01020304, probe(PROBE_LOAD, 0, 8, 0));
	EXPECT(-EINVAL, probe(PROBE_LOAD, 0, 9, 0));
	EXPECT(-ERANGE, probe(PROBE_STORE, 0, PAGE, 1));
	EXPECT(-EAGAIN, spine_region_wait(region, 0));
	EXPECT(0, probe(PROBE_NOTIFY, 0, 0, 0));
	EXPECT(0, spine_region_wait(region, -1));
	EXPECT(-EAGAIN, spine_region_wait(region, 1));

	memset(memory, 0, PAGE);
	EXPECT(-EINVAL, spine_region_set_window(region, &(struct spine_window){ PAGE - 100, 64, 37, 2 }));
	EXPECT(0, spine_region_set_window(region, &(struct spine_window){ 1000, 64, 8, 3 }));
	EXPECT(6, probe(PROBE_WRITE, 2, 2, 30));
	EXPECT(0, probe(PROBE_WRITE, 3, 0, 30));
	EXPECT(0, strcmp(memory + 1000 + 2 * 64 + 2, "012345"));
	EXPECT(6, bytes_count_set(memory, PAGE));

	EXPECT(1, probe_at(PROBE_IS_BOUND, PROBE_READ_ONLY, 0, 0, 0, 0));
	EXPECT(0, probe_at(PROBE_IS_BOUND, 200, 0, 0, 0, 0));
	EXPECT(FAULT, probe_at(PROBE_WRITE, PROBE_READ_ONLY, PAYLOAD, 0, 0, 4));
	EXPECT(6, bytes_count_set(memory, PAGE));
	spine_region_close(&region);
	EXPECT(-ENOENT, probe(PROBE_LOAD, 0, 0, 0));
}

static void check_names(void)
{
	struct spine_region_settings settings = buffer;
	struct spine_region *region, *other;

	settings.owner = NULL;
	EXPECT(0, spine_region_open(&region, &settings));
	EXPECT(-ENOENT, probe(PROBE_WRITE, 0, 0, 4)); /* root's region of that name */
	EXPECT(-EADDRINUSE, spine_region_open(&other, &settings));
	spine_region_close(&region);
	settings.name = "a b";
	EXPECT(-EINVAL, spine_region_open(&other, &settings));
	settings = buffer;
	settings.size = (1ull << 30) + 1;
	EXPECT(-E2BIG, spine_region_open(&other, &settings));
	settings.size = PAGE;
	settings.window = &(struct spine_window){ 1, 0, PAGE, 1 };
	EXPECT(-EINVAL, spine_region_open(&other, &settings));
}

/* In a child, with /dev/spine open to all. */
static void check_tenant(void)
{
	struct spine_region_settings settings = buffer;
	struct spine_region *region, *other;
	int status;

	if (fork()) {
		EXPECT(0, wait(&status) < 0 || status);
		return;
	}
	EXPECT(0, setrlimit(RLIMIT_MEMLOCK, &(struct rlimit){ 4 * PAGE, 4 * PAGE }) || setuid(tenant));
	EXPECT(-EPERM, spine_region_open(&region, &settings));
	settings.owner = NULL;
	settings.size = 3 * PAGE;
	EXPECT(0, spine_region_open(&region, &settings));
	settings.name = "other";
	EXPECT(-ENOBUFS, spine_region_open(&other, &settings));
	spine_region_close(&region);
	EXPECT(0, spine_region_open(&other, &settings));
	_exit(0);
}

static void check_frame_buffer(const char *pci)
{
	struct spine_region_settings settings = buffer;
	struct spine_region *region, *other;

	settings.pci = pci;
	EXPECT(0, spine_region_open(&region, &settings));
	EXPECT(10, probe(PROBE_WRITE, 0, 3, 10));
	EXPECT(0, memcmp((char *)spine_region_memory(region) + 3, text, 10));
	EXPECT(4, probe(PROBE_READ, 0, 5, 4));
	EXPECT(0, memcmp(reply.payload, "23454", 5));
	EXPECT(-EINVAL, probe(PROBE_LOAD, 0, 0, 0));
	settings.name = "other";
	EXPECT(-EBUSY, spine_region_open(&other, &settings));
	settings.bar = 2; /* its registers */
	EXPECT(-ENXIO, spine_region_open(&other, &settings));
	settings.pci = "0000:00:02";
	EXPECT(-EINVAL, spine_region_open(&other, &settings));
	spine_region_close(&region);
}

static void *traffic_run(void *unused)
{
	while (!stopping)
		writes += probe(PROBE_WRITE, 0, 0, 32) != FAULT;
	return NULL;
}

static void traffic_await(void)
{
	const unsigned long wanted = writes + 3;

	while (writes < wanted)
		usleep(1000);
}

static void check_removal(const char *pci, long cycles)
{
	struct spine_region_settings settings = buffer;
	struct spine_region *region;
	pthread_t thread;

	EXPECT(0, pthread_create(&thread, NULL, traffic_run, NULL));
	while (cycles--) {
		char *memory;

		settings.pci = cycles % 2 ? pci : NULL;
		EXPECT(0, spine_region_open(&region, &settings));
		memory = spine_region_memory(region);
		traffic_await();
		EXPECT(0, spine_region_set_window(region, &(struct spine_window){ 64, 0, 32, 1 }));
		memset(memory, 0, 64);
		traffic_await();
		EXPECT(0, bytes_count_set(memory, 64));
		EXPECT(0, memcmp(memory + 64, text, 32));
		spine_region_close(&region);
	}
	stopping = 1;
	pthread_join(thread, NULL);
}

int main(int argc, char **argv)
{
	struct spine_region_settings settings = buffer;
	struct spine_region *region;

	if (argc == 4) {
		check_bounds();
		check_names();
		check_tenant();
		check_frame_buffer(argv[2]);
		check_removal(argv[2], strtol(argv[3], NULL, 10));
		return 0;
	}
	if (argc != 3)
		errx(2, "usage: see tests/vm/spine/regions.c");
	settings.pci = strcmp(argv[2], "memory") ? argv[2] : NULL;
	EXPECT(0, spine_region_open(&region, &settings));
	printf("%d ", probe(PROBE_READ, 0, 0, 4));
	printf("%d\n", probe(PROBE_WRITE, 0, 0, 4));
	return 0;
}

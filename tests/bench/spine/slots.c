// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * What it takes to show a packet to all that look at it, without any wire: runs the first program by itself, and prints the nanoseconds of a run.
 *
 *	slots spine DEVICE		the entry program, which shows the packet to the extensions installed on DEVICE's spine device
 *	slots libxdp DEVICE COUNT	the dispatcher of libxdp with COUNT programs, attached to DEVICE
 *	slots dispatcher DEVICE FILE	the same with the one program of FILE
 *	slots direct DEVICE FILE	that program by itself
 */
#include <errno.h>
#include <net/if.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <bpf/bpf.h>
#include <bpf/libbpf.h>
#include <xdp/libxdp.h>

#include "bpf/ext/spine_entry.skel.h"
#include "tests/bench/spine/slot.skel.h"

#define ROUNDS 5
#define RUNS 10000
#define SLOTS 10 /* as many as the dispatcher has */

static void die(const char *what, int error)
{
	fprintf(stderr, "slots: %s: %s\n", what, strerror(error < 0 ? -error : error));
	exit(1);
}

static int compare(const void *a, const void *b)
{
	const uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return (x > y) - (x < y);
}

/* The middle one of some rounds. */
static uint32_t measure(int program, unsigned int device)
{
	uint8_t frame[64] = { 0 };
	struct xdp_md context = { .data_end = sizeof(frame), .ingress_ifindex = device };
	uint32_t took[ROUNDS];

	for (int i = 0; i < ROUNDS; i++) {
		LIBBPF_OPTS(bpf_test_run_opts, options, .data_in = frame, .data_size_in = sizeof(frame),
			    .ctx_in = &context, .ctx_size_in = sizeof(context), .repeat = RUNS);
		const int status = bpf_prog_test_run_opts(program, &options);

		if (status)
			die("run", status);
		if (options.retval != XDP_PASS)
			die("the packet did not get through", EINVAL);
		took[i] = options.duration;
	}
	qsort(took, ROUNDS, sizeof(took[0]), compare);
	return took[ROUNDS / 2];
}

static int measure_spine(unsigned int device)
{
	struct spine_entry *entry = spine_entry__open_and_load();

	if (!entry)
		die("the entry program", errno);
	printf("%u\n", measure(bpf_program__fd(entry->progs.spine_entry), device));
	spine_entry__destroy(entry);
	return 0;
}

static int measure_direct(unsigned int device, const char *path)
{
	struct bpf_object *object = bpf_object__open_file(path, NULL);

	if (!object || bpf_object__load(object))
		die(path, errno);
	printf("%u\n", measure(bpf_program__fd(bpf_object__next_program(object, NULL)), device));
	bpf_object__close(object);
	return 0;
}

/* @path: NULL for slot.bpf.c. */
static struct xdp_program *open_slot(const char *path)
{
	struct bpf_object *object;
	struct xdp_program *program;
	const void *image;
	size_t size;

	image = slot__elf_bytes(&size);
	if (path)
		object = bpf_object__open_file(path, NULL);
	else
		object = bpf_object__open_mem(image, size, NULL);
	program = object ? xdp_program__from_bpf_obj(object, "xdp") : NULL;
	if (!program || libxdp_get_error(program))
		die("a program", program ? (int)libxdp_get_error(program) : errno);
	return program;
}

static int measure_libxdp(unsigned int device, size_t count, const char *path)
{
	struct xdp_program *program[SLOTS];
	struct xdp_multiprog *all;
	int status;

	for (size_t i = 0; i < count; i++)
		program[i] = open_slot(path);
	status = xdp_program__attach_multi(program, count, (int)device, XDP_MODE_NATIVE, 0);
	if (status)
		die("libxdp", status);
	all = xdp_multiprog__get_from_ifindex((int)device);
	if (libxdp_get_error(all) || xdp_multiprog__program_count(all) != (int)count)
		die("libxdp's dispatcher", EINVAL);
	printf("%u\n", measure(xdp_program__fd(xdp_multiprog__main_prog(all)), device));
	status = xdp_multiprog__detach(all);
	if (status)
		die("detach", status);
	return 0;
}

int main(int argc, char **argv)
{
	const unsigned int device = argc > 2 ? if_nametoindex(argv[2]) : 0;
	const size_t count = argc > 3 ? strtoul(argv[3], NULL, 10) : 0;

	if (argc == 3 && device && !strcmp(argv[1], "spine"))
		return measure_spine(device);
	if (argc == 4 && device && !strcmp(argv[1], "libxdp") && count && count <= SLOTS)
		return measure_libxdp(device, count, NULL);
	if (argc == 4 && device && !strcmp(argv[1], "dispatcher"))
		return measure_libxdp(device, 1, argv[3]);
	if (argc == 4 && device && !strcmp(argv[1], "direct"))
		return measure_direct(device, argv[3]);
	fprintf(stderr, "usage: see tests/bench/spine/slots.c\n");
	return 2;
}

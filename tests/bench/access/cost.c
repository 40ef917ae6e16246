// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * What the access policy costs, where it is asked; nanoseconds, which are instructions in a machine whose clock counts them.
 *
 *	cost call SOURCE TARGET		prints 'NAME N' a line: a call of each kernel function of tests/vm/gauge
 *	cost load OBJECT COUNT		loading the object's first program
 *	cost module FILE NAME COUNT	loading an uncompressed kernel module; its unloading is not counted
 *	cost ask COUNT			prints the number of commands of bpf(2) a second, each of which the policy has recorded
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <bpf/bpf.h>
#include <bpf/libbpf.h>

#include "tests/bench/access/gauge.h"
#include "tests/bench/access/gauge.skel.h"

#define RUNS 1000

static void die(const char *what, int error)
{
	fprintf(stderr, "cost: %s: %s\n", what, strerror(error < 0 ? -error : error));
	exit(1);
}

static double now(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (double)t.tv_sec * 1e9 + (double)t.tv_nsec;
}

static unsigned run(const struct bpf_program *program)
{
	char packet[64] = "";
	LIBBPF_OPTS(bpf_test_run_opts, options, .data_in = packet, .data_size_in = sizeof(packet), .repeat = RUNS);
	const int ret = bpf_prog_test_run_opts(bpf_program__fd(program), &options);

	if (ret || options.retval != CALLS)
		die(bpf_program__name(program), ret ? ret : EACCES);
	return options.duration;
}

static void measure_calls(unsigned source, unsigned target)
{
	struct gauge *gauge = gauge__open_and_load();
	unsigned empty;

	if (!gauge)
		die("osnc_gauge", errno);
	gauge->bss->source = source;
	gauge->bss->target = target;
	empty = run(gauge->progs.empty);
	printf("null %.2f\n", (double)(run(gauge->progs.null) - empty) / CALLS);
	printf("matrix %.2f\n", (double)(run(gauge->progs.matrix) - empty) / CALLS);
	printf("cached %.2f\n", (double)(run(gauge->progs.cached) - empty) / CALLS);
	printf("handle %.2f\n", (double)(run(gauge->progs.handle) - empty) / CALLS);
	printf("granted %.2f\n", (double)(run(gauge->progs.granted) - empty) / CALLS);
	printf("transfer %.2f\n", (double)(run(gauge->progs.transfer) - empty) / CALLS);
	gauge__destroy(gauge);
}

/* The instructions as libbpf has made them, with the descriptors of its maps. */
static void measure_loads(const char *path, int count)
{
	struct bpf_object *object = bpf_object__open_file(path, NULL);
	struct bpf_program *program;
	double begin;

	if (!object)
		die(path, errno);
	bpf_object__for_each_program(program, object) bpf_program__set_type(program, BPF_PROG_TYPE_XDP);
	if (bpf_object__load(object))
		die(path, errno);
	program = bpf_object__next_program(object, NULL);
	begin = now();
	for (int i = 0; i < count; i++) {
		const int fd = bpf_prog_load(BPF_PROG_TYPE_XDP, "cost", "GPL", bpf_program__insns(program),
					     bpf_program__insn_cnt(program), NULL);

		if (fd < 0)
			die("load", errno);
		close(fd);
	}
	printf("%.0f\n", (now() - begin) / count);
	bpf_object__close(object);
}

/* The least of the loads: the clock also runs while the kernel waits for RCU or serves a timer. */
static void measure_module(const char *path, const char *name, int count)
{
	double least = 1e18;

	for (int i = 0; i < count; i++) {
		const int fd = open(path, O_RDONLY | O_CLOEXEC);
		const double begin = now();
		double took;

		if (fd < 0 || syscall(SYS_finit_module, fd, "", 0))
			die(path, errno);
		took = now() - begin;
		least = took < least ? took : least;
		close(fd);
		if (syscall(SYS_delete_module, name, 0))
			die(name, errno);
	}
	printf("%.0f\n", least);
}

static void measure_commands(int count)
{
	const int map = bpf_map_create(BPF_MAP_TYPE_ARRAY, "cost", 4, 4, 1, NULL);
	__u32 key = 0, value;
	double begin = now();

	if (map < 0)
		die("map", errno);
	for (int i = 0; i < count; i++)
		if (bpf_map_lookup_elem(map, &key, &value))
			die("look-up", errno);
	printf("%.0f\n", count * 1e9 / (now() - begin));
}

int main(int argc, char **argv)
{
	libbpf_set_print(NULL);
	if (argc == 4 && !strcmp(argv[1], "call"))
		measure_calls((unsigned)atoi(argv[2]), (unsigned)atoi(argv[3]));
	else if (argc == 4 && !strcmp(argv[1], "load"))
		measure_loads(argv[2], atoi(argv[3]));
	else if (argc == 5 && !strcmp(argv[1], "module"))
		measure_module(argv[2], argv[3], atoi(argv[4]));
	else if (argc == 3 && !strcmp(argv[1], "ask"))
		measure_commands(atoi(argv[2]));
	else
		return 2;
	return 0;
}

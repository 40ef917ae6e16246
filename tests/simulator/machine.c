/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The properties of the machine, which are the same wherever a seed runs. */
#include <string.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>
#include <sys/time.h>

#include "tests/simulator/call.h"

#define CPUS_MASK 0x3
#define MEMORY (UINT64_C(8) << 30)

void machine_random_fill(void *data, size_t size)
{
	for (size_t at = 0; at < size; at += sizeof(uint64_t))
		memcpy((char *)data + at, &(uint64_t){ world_random() }, time_min(sizeof(uint64_t), size - at));
}

long call_getrandom(struct call *call)
{
	machine_random_fill(POINTER(0), VALUE(1));
	return VALUE(1);
}

long call_getrusage(struct call *call)
{
	const struct timespec used = timespec_from_time(self->process->cpu_time);
	struct rusage *usage = POINTER(1);

	memset(usage, 0, sizeof(*usage));
	TIMESPEC_TO_TIMEVAL(&usage->ru_utime, &used);
	return 0;
}

long call_sysinfo(struct call *call)
{
	*(struct sysinfo *)POINTER(0) = (struct sysinfo){
		.uptime = (long)(world->now / SECOND), .totalram = MEMORY, .freeram = MEMORY / 2, .mem_unit = 1
	};
	return 0;
}

long call_sched_getaffinity(struct call *call)
{
	*(uint64_t *)POINTER(2) = CPUS_MASK;
	return sizeof(uint64_t);
}

long call_getcpu(struct call *call)
{
	for (int i = 0; i < 2; i++)
		if (POINTER(i))
			*(unsigned int *)POINTER(i) = 0;
	return 0;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/parallel.h"

#include <sys/param.h>

#include "tools/lib/keel/thread.h"

struct loop {
	int (*run)(void *arg, size_t i);
	void *arg;
	size_t n;
	atomic_size_t next;
	atomic_int error;
};

static void *loop_run(void *arg)
{
	struct loop *loop = arg;

	for (size_t i; !loop->error && (i = loop->next++) < loop->n;) {
		const int ret = loop->run(loop->arg, i);

		if (ret)
			loop->error = ret;
	}
	return NULL;
}

int keel_parallel_for(const char *name, size_t threads, size_t n, int (*run)(void *arg, size_t i), void *arg)
{
	struct loop loop = { .run = run, .arg = arg, .n = n };
	pthread_t helpers[KEEL_PARALLEL_THREADS_MAX];
	size_t started = 0;

	for (; started + 1 < n && started < MIN(threads, KEEL_PARALLEL_THREADS_MAX); started++)
		if (keel_thread_start(&helpers[started], name, loop_run, &loop))
			break; /* the others do its share */
	loop_run(&loop);
	while (started)
		pthread_join(helpers[--started], NULL);
	return loop.error;
}

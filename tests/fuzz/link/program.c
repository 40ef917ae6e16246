// SPDX-License-Identifier: GPL-2.0-or-later
/* In place of porcupined/daemon/fronts/program.c: a new front's link goes to the fuzzer, and no process starts. */
#include <fcntl.h>
#include <limits.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/fuzz/link/core.h"
#include "tools/lib/keel/cleanup.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t started = PTHREAD_COND_INITIALIZER;
static struct core_link waiting[LINK_FRONTS]; /* an fd of 0: none */
static struct node *_Atomic node;

int fronts_program_open(struct keel_buffer *error)
{
	return 0;
}

struct node *core_node(void)
{
	return node;
}

void core_link_greet(int fd)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer frame = { 0 };
	const struct link_header header = { .len = 2 * sizeof(uint32_t) + sizeof(OSNC_VERSION), .kind = LINK_READY };
	struct codec c = codec_writer(&frame);

	keel_buffer_append(&frame, &header, sizeof(header));
	codec_text(&c, &(const char *){ OSNC_VERSION });
	codec_number(&c, 0, 0);
	send(fd, frame.data, frame.len, MSG_NOSIGNAL);
}

pid_t front_program_start(struct front *front, int link)
{
	const enum link_front kind = front->fronts->kind;
	const int fd = fcntl(link, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);

	keel_assert(fd > 0);
	node = front->fronts->node;
	if (kind == LINK_SEARCH)
		core_link_greet(fd);
	pthread_mutex_lock(&lock);
	if (waiting[kind].fd)
		close(waiting[kind].fd);
	waiting[kind] = (struct core_link){ fd, front->secret };
	pthread_cond_broadcast(&started);
	pthread_mutex_unlock(&lock);
	return INT_MAX; /* above every process ID */
}

void front_program_kill(const struct front *front)
{
	/* The next front starts without a pause. */
	front->fronts->quick_deaths = 0;
}

bool front_program_reap(const struct front *front, int *status, int options)
{
	return true;
}

/* With the lock. */
static void start_await(enum link_front kind)
{
	while (!waiting[kind].fd)
		pthread_cond_wait(&started, &lock);
}

struct core_link core_link_take(enum link_front kind)
{
	struct core_link link;

	pthread_mutex_lock(&lock);
	start_await(kind);
	link = waiting[kind];
	waiting[kind].fd = 0;
	pthread_mutex_unlock(&lock);
	return link;
}

void core_link_close(enum link_front kind, int fd)
{
	close(fd);
	pthread_mutex_lock(&lock);
	start_await(kind);
	pthread_mutex_unlock(&lock);
}

void core_search_drain(void)
{
	char orders[16384];

	pthread_mutex_lock(&lock);
	while (waiting[LINK_SEARCH].fd && recv(waiting[LINK_SEARCH].fd, orders, sizeof(orders), MSG_DONTWAIT) > 0)
		continue;
	pthread_mutex_unlock(&lock);
}

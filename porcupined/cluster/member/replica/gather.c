// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Group commit across the cluster. A round of Raft costs three syncs and a dozen wake-ups, however few commands it has.
 * While a node has many messages in flight, each therefore waits for the next beat of the clock, and they share a round.
 * Nodes whose clocks agree share it too.
 */
#include <sys/timerfd.h>
#include <unistd.h>

#include "porcupined/cluster/member/state.h"
#include "porcupined/node/metrics.h"

#define SIBLINGS_MIN 4 /* messages in flight, from which on they wait */
#define BEAT_US 8000
/* So much is worth a round at once. */
#define ENOUGH_MESSAGES 32
#define ENOUGH_BYTES (512u << 10)

static void gather_release(struct member *member)
{
	struct member_gather *gather = &member->gather;
	struct member_request *request, *next;

	member_check_thread(member);
	pthread_mutex_lock(&member->lock);
	request = STAILQ_FIRST(&gather->queue);
	STAILQ_INIT(&gather->queue);
	if (gather->messages)
		gather->last_peak = gather->peak;
	gather->messages = gather->peak = 0;
	gather->bytes = 0;
	pthread_mutex_unlock(&member->lock);
	for (; request; request = next) {
		next = STAILQ_NEXT(request, link);
		request->post.run(&request->post);
	}
}

static void release_posted(struct keel_post *post)
{
	struct member *member = KEEL_CONTAINER_OF(post, struct member, gather.release);

	member->gather.posted = false;
	gather_release(member);
}

static void beat_expired(evutil_socket_t fd, short what, void *member)
{
	uint64_t expirations;

	if (read(fd, &expirations, sizeof(expirations)) > 0)
		gather_release(member);
}

/* Counts a message, and returns whether it should wait. The caller holds the member's lock. */
static bool message_count(struct member_gather *gather)
{
	const unsigned flying = gather->flying;
	unsigned siblings;

	gather->messages++;
	if (flying > gather->peak)
		gather->peak = flying;
	siblings = gather->peak > gather->last_peak ? gather->peak : gather->last_peak;
	/* Clients that wait for their replies send no more, so the beat would only limit their rate. */
	if (siblings < SIBLINGS_MIN || gather->messages >= siblings)
		return false;
	return gather->messages < ENOUGH_MESSAGES && gather->bytes < ENOUGH_BYTES;
}

static bool beat_await(const struct member_gather *gather)
{
	const long wait_us = BEAT_US - (long)(keel_clock_us(CLOCK_REALTIME) % BEAT_US);

	return !timerfd_settime(gather->timer_fd, 0, &(struct itimerspec){ .it_value.tv_nsec = wait_us * 1000 }, NULL);
}

bool member_gather_add(struct member *member, struct member_request *request)
{
	struct member_gather *gather = &member->gather;
	bool first, waits;

	pthread_mutex_lock(&member->lock);
	if (member->closed) {
		pthread_mutex_unlock(&member->lock);
		return false;
	}
	first = STAILQ_EMPTY(&gather->queue);
	STAILQ_INSERT_TAIL(&gather->queue, request, link);
	gather->bytes += request->command.len;
	waits = request->message && message_count(gather);
	if (waits && first)
		waits = beat_await(gather);
	if (waits)
		keel_count(&node_metric.cluster_gathered);
	else if (!atomic_exchange(&gather->posted, true))
		keel_post_send(member->box, &gather->release);
	pthread_mutex_unlock(&member->lock);
	return true;
}

int member_gather_start(struct member *member)
{
	struct member_gather *gather = &member->gather;

	STAILQ_INIT(&gather->queue);
	gather->release.run = release_posted;
	gather->timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
	if (gather->timer_fd < 0)
		return -errno;
	gather->timer = event_new(member->base, gather->timer_fd, EV_READ | EV_PERSIST, beat_expired, member);
	if (gather->timer && !event_add(gather->timer, NULL))
		return 0;
	if (gather->timer)
		event_free(keel_take(gather->timer));
	close(gather->timer_fd);
	return -ENOMEM;
}

void member_gather_stop(struct member *member)
{
	struct member_gather *gather = &member->gather;

	gather_release(member);
	if (!gather->timer)
		return;
	event_free(keel_take(gather->timer));
	close(gather->timer_fd);
}

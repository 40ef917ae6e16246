// SPDX-License-Identifier: GPL-2.0-or-later
/* The member's thread. Each round takes the events that are ready, and then does the work for all of them at once. */
#include <openssl/rand.h>
#include <sys/eventfd.h>

#include "porcupined/member/state.h"

#define HEARTBEATS_PER_ELECTION 6
/* Mail flows without the root group, so it trades a slower election for fewer heartbeats. */
#define ROOT_SLOWDOWN 3
#define RENEWAL_CHECK_MS 3600000

/* Unlike CLOCK_MONOTONIC it runs on during a suspension, which a lease must not outlast. */
uint64_t member_clock(void)
{
	struct timespec now;

	clock_gettime(CLOCK_BOOTTIME, &now);
	return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

void member_fail(struct member *member, const char *format, ...)
{
	va_list arguments;

	if (member->error[0])
		return;
	va_start(arguments, format);
	vsnprintf(member->error, sizeof(member->error), format, arguments);
	va_end(arguments);
	member->failed_time = member_clock();
	member->tick_time = 0;
}

void member_restart(struct member *member)
{
	if (!member->restarting)
		member->options.restart(member->options.arg, member->error[0] != '\0');
	member->restarting = true;
}

struct shard *member_shard(struct member *member, uint64_t id)
{
	return id >= GROUP_ID(0) && id < GROUP_ID(GROUPS) ? member->groups[id - GROUP_ID(0)].shard : NULL;
}

int member_group_start(struct member *member, unsigned which, struct keel_buffer *error)
{
	static const struct shard_ops ops[] = {
		[ROOT] = { member_root_apply, member_root_end, member_fetch, member_install, member_send_raft,
			   member_send_forward },
		[MAIL] = { member_mail_apply, member_mail_end, member_fetch, member_install, member_send_raft,
			   member_send_forward },
	};
	struct member_group *group = &member->groups[which];
	struct shard_options options = {
		.journal = member->journal.journal,
		.group = GROUP_ID(which),
		.ops = &ops[which],
		.context = group,
		.progress = which == ROOT ? member->map.index : member->applier.skip,
		.election_ms = member->options.election_ms * (which == ROOT ? ROOT_SLOWDOWN : 1),
	};
	char why[REPLICA_ERROR_SIZE];
	int err;

	*group = (struct member_group){ .member = member, .which = which };
	options.heartbeat_ms = options.election_ms / HEARTBEATS_PER_ELECTION;
	if (RAND_bytes((unsigned char *)&options.seed, sizeof(options.seed)) != 1)
		options.seed = (uint32_t)member->id;
	err = shard_start(&group->shard, &options, member_clock(), why);
	if (err)
		keel_buffer_printf(error, "cannot start the replica in %s: %s", member->options.path, why);
	return err;
}

static void groups_stop(struct member *member)
{
	member->leads = false;
	for (unsigned which = 0; which < GROUPS; which++)
		shard_stop(keel_take(member->groups[which].shard));
}

static void member_tick(struct member *member)
{
	member->tick_time = member->now + TICK_MS;
	member_peers_update(member);
	member_status_tick(member);
	member_peers_tick(member);
	member_locks_review(member);
	member_queries_review(member);
	member_root_tick(member);
	if (member->listener)
		event_add(member->listener, NULL); /* it pauses when descriptors run out */
	if (member->now >= member->renewal_time) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };

		member->renewal_time = member->now + RENEWAL_CHECK_MS;
		if (member_credentials_refresh(member, &error))
			keel_log(KEEL_LOG_ERROR, "cluster: certificate not renewed", "why", keel_buffer_text(&error),
				 NULL);
	}
	if (member->error[0] && !member->full && member->now >= member->failed_time + member->options.retry_ms)
		member_restart(member);
}

/* Returns the time of the next round. */
static uint64_t member_round(struct member *member)
{
	uint64_t deadline = UINT64_MAX;

	member->now = member_clock();
	if (member->now >= member->tick_time)
		member_tick(member);
	for (unsigned which = 0; which < GROUPS; which++) {
		struct member_group *group = &member->groups[which];

		if (group->shard && shard_poll(group->shard, member->now))
			member_fail(member, "%s", shard_error(group->shard));
		if (group->fetch_from)
			member_fetch_start(group);
	}
	if (member->error[0] || member->removed)
		groups_stop(member);
	member_checkpoint(member);
	member_journal_flush(member);
	member_peers_flush(member);
	for (unsigned which = 0; which < GROUPS; which++)
		if (member->groups[which].shard && shard_deadline(member->groups[which].shard) < deadline)
			deadline = shard_deadline(member->groups[which].shard);
	return deadline < member->tick_time ? deadline : member->tick_time;
}

static void *member_main(void *arg)
{
	struct member *member = arg;

	pthread_setname_np(pthread_self(), "cluster");
	while (!member->stopping) {
		const uint64_t deadline = member_round(member),
			       wait = deadline > member->now ? deadline - member->now : 0;

		evtimer_add(member->timer,
			    (&(struct timeval){ (time_t)(wait / 1000), (suseconds_t)(wait % 1000 * 1000) }));
		event_base_loop(member->base, EVLOOP_ONCE);
	}
	eventfd_write(member->cancel, 1);
	event_del(member->listener);
	groups_stop(member);
	member_peers_close(member);
	while (member->tasks || member->journal.writing)
		event_base_loop(member->base, EVLOOP_ONCE);
	return NULL;
}

static void timer_expired(evutil_socket_t fd, short what, void *arg)
{
	/* Ending the wait is all that it is for. */
}

int member_start(struct member *member, struct mail *mail, struct keel_buffer *error)
{
	int err = member_credentials_refresh(member, error);

	member->mail = mail;
	member->now = member->serving_time = member_clock();
	member_peers_update(member);
	member->timer = evtimer_new(member->base, timer_expired, NULL);
	if (!err)
		err = member->timer ? member_listen(member, error) : -ENOMEM;
	for (unsigned which = 0; !err && which < GROUPS; which++)
		err = member_group_start(member, which, error);
	if (!err)
		err = member_journal_start(member);
	if (!err)
		err = -pthread_create(&member->thread, NULL, member_main, member);
	member->started = !err;
	return err;
}

static void member_stop(struct member *member, void *arg)
{
	member->stopping = true;
}

void member_halt(struct member *member)
{
	if (!member)
		return;
	if (member->started) {
		member_call(member, member_stop, NULL);
		pthread_join(member->thread, NULL);
	}
	member->started = false;
	member->stopping = true;
	groups_stop(member);
	pthread_mutex_lock(&member->lock);
	member->closed = true;
	pthread_mutex_unlock(&member->lock);
	if (member->box)
		keel_post_box_run(member->box);
	member_journal_stop(member);
}

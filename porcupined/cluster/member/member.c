// SPDX-License-Identifier: GPL-2.0-or-later
/* The member's thread. Each round takes the events that are ready, and then does the work for all of them at once. */
#include <sys/eventfd.h>

#include "porcupined/cluster/member/state.h"
#include "porcupined/node/metrics.h"

#define BEATS_PER_ELECTION 6
#define CHANGE_SETTLES_MS 5000 /* in which the next step of a move is likely */
#define DRAIN_MS 2000
#define RENEWAL_CHECK_MS 2000 /* a corrected clock can invalidate the certificate at any time */

void member_fail(struct member *member, const char *format, ...)
{
	va_list arguments;

	member_check_thread(member);
	if (member->error[0])
		return;
	va_start(arguments, format);
	vsnprintf(member->error, sizeof(member->error), format, arguments);
	va_end(arguments);
	member->failed_time = member_clock();
	member->tick_time = 0;
}

static void member_slow_tick(struct member *member)
{
	const uint64_t directory_count = member->directory_count;

	member_groups_check(member);
	for (unsigned i = 0; i < member->replicas.count; i++)
		if (member->replicas.groups[i]->shard)
			shard_trim(member->replicas.groups[i]->shard);
	member->slow_time = member->now - member->now % SLOW_TICK_MS + SLOW_TICK_MS;
	member->peers.spread_index[0] = member->peers.spread_index[1];
	member->peers.spread_index[1] = member->map.index;
	member->root.plan_due = true;
	member_load_measure(member);
	keel_gauge_set(&node_metric.cluster_backoff, cluster_backoff_ms(&member->replicas.backoff, member->now) != 0);
	if (directory_count != member->directory_reported)
		member->options.directory_changed(member->options.arg);
	member->directory_reported = directory_count;
	if (member->listener.event)
		event_add(member->listener.event, NULL); /* it pauses when descriptors run out */
	if (member->now >= member->authority.renewal_time) {
		static struct keel_log_limit limit = { .burst = 1, .interval = 3600 };
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };

		member->authority.renewal_time = member->now + RENEWAL_CHECK_MS;
		if (member_credentials_refresh(member, &error))
			keel_log_limited(&limit, KEEL_LOG_ERROR, "cluster: certificate not renewed", "why",
					 keel_buffer_text(&error), NULL);
	}
	if (member->error[0] && !member->full && !member->restarting &&
	    member->now >= member->failed_time + member->options.retry_ms) {
		member->restarting = true;
		member->options.restart(member->options.arg, true);
	}
}

/* Whether nothing is going on that the work for the groups would have to notice before the next slow tick. */
static bool member_is_idle(const struct member *member)
{
	if (member->now < member->change_time + CHANGE_SETTLES_MS)
		return false;
	if (member->replicas.suspended < member->replicas.count || member->view.health.state != CLUSTER_HEALTHY)
		return false;
	return !member->routes_changed && !member->error[0] && !member->report.flags &&
	       !cluster_disk_flags(&member->progress.disk);
}

static void member_groups_tick(struct member *member, bool slow)
{
	bool changed;

	member_refound_tick(member);
	member_locate_tick(member);
	if (slow) {
		member_slow_tick(member);
		member_scrub_announce(member);
	}
	member_groups_follow(member);
	member_repairs_start(member);
	changed = member_report_update(member);
	member_stores_review(member);
	member_loads_publish(member);
	if (slow || changed)
		member_health_publish(member);
	member_status_tick(member, changed);
	member->root.plan_due |= changed;
	member_root_tick(member);
	member_checkpoints_start(member);
}

static void member_idle_groups_tick(struct member *member)
{
	member_status_tick(member, false);
	if (member->meter.commit_count)
		member_checkpoints_start(member);
}

static void member_tick(struct member *member)
{
	const bool slow = member->now >= member->slow_time, requested = !member->tick_time;

	member->tick_time = member->now - member->now % TICK_MS + TICK_MS;
	if (member->peers.outdated)
		member->change_time = member->now;
	if ((member->peers.outdated || member->removed) && member_peers_update(member))
		member_fail(member, "cannot follow the cluster map: out of memory");
	member_fence_tick(member);
	member_departure_tick(member);
	/* Before the next step, which takes a pause of this node off the timers that this one starts. */
	member_idle_tick(member);
	member_progress_tick(member);
	member_peers_tick(member);
	member_tally_tick(member);
	if (slow || requested || !member_is_idle(member))
		member_groups_tick(member, slow);
	else
		member_idle_groups_tick(member);
	member_locks_review(member);
	member_queries_review(member);
	if (member->routes_changed)
		mail_router_review(member->router);
	member->routes_changed = false;
}

/* The heartbeats of all groups leave on a common beat, so that they share wake-ups and packets. */
static void group_poll(struct member_group *group)
{
	struct member *member = group->member;
	const unsigned beat = member->options.election_ms / BEATS_PER_ELECTION;
	const struct journal *journal = member->journal.journal;
	uint64_t idle_deadline;

	group->dirty = false;
	if (shard_poll(group->shard, member->now))
		member_fail(member, "%s", shard_error(group->shard));
	idle_deadline = member_idle_polled(group);
	group->deadline = shard_deadline(group->shard);
	if (group->store && group->store->leads && group->deadline > member->now && group->deadline != UINT64_MAX)
		group->deadline += (beat - group->deadline % beat) % beat;
	if (idle_deadline < group->deadline)
		group->deadline = idle_deadline;
	group->journaling = journal_ticket(journal) > journal_durable(journal);
	if (group->fetch_from)
		member_fetch_start(group);
	if (group->reopening)
		member->tick_time = 0;
}

/* Returns the time of the next round. */
static uint64_t member_round(struct member *member)
{
	uint64_t deadline = UINT64_MAX;

	member_check_thread(member);
	member->now = member_clock();
	if (member->now >= member->tick_time)
		member_tick(member);
	for (unsigned i = 0; i < member->replicas.count; i++) {
		struct member_group *group = member->replicas.groups[i];

		if (group->shard && (group->dirty || member->now >= group->deadline))
			group_poll(group);
		if (group->shard && group->deadline < deadline)
			deadline = group->deadline;
	}
	if (member->error[0] || member->removed)
		member_groups_stop(member);
	member_journal_flush(member);
	member_status_flush(member);
	member_peers_flush(member);
	return deadline < member->tick_time ? deadline : member->tick_time;
}

/* Refuses further posts, and ends all requests and calls. */
static void member_wind_down(struct member *member)
{
	member_check_thread(member);
	member->stopping = true;
	pthread_mutex_lock(&member->lock);
	member->closed = true;
	pthread_mutex_unlock(&member->lock);
	if (member->box)
		keel_post_box_run(member->box);
	member_gather_stop(member);
	member_groups_stop(member);
	member_peers_close(member);
	if (member->router)
		mail_router_halt(keel_take(member->router));
}

static void *member_main(void *arg)
{
	struct member *member = arg;

	keel_owner_claim(&member->host.owner);
	member_tally_start(member);
	keel_post_box_claim(member->box);
	for (;;) {
		/* The last round sends the last replies. */
		const bool last = member->drain_end &&
				  (mail_router_drain(member->router) || member->now >= member->drain_end);
		const uint64_t deadline = member_round(member),
			       wait = deadline > member->now ? deadline - member->now : 0;

		if (last)
			break;
		evtimer_add(member->timer,
			    (&(struct timeval){ (time_t)(wait / 1000), (suseconds_t)(wait % 1000 * 1000) }));
		event_base_loop(member->base, EVLOOP_ONCE);
	}
	eventfd_write(member->cancel, 1);
	event_del(member->listener.event);
	member_tally_stop(member);
	member_wind_down(member);
	while (member->tasks || member->journal.writing)
		event_base_loop(member->base, EVLOOP_ONCE);
	keel_owner_release(&member->host.owner);
	return NULL;
}

static void timer_expired(evutil_socket_t fd, short what, void *arg)
{
	/* Ending the wait is all that it is for. */
}

int member_start(struct member *member, struct mail *router, struct keel_worker_pool *workers,
		 struct keel_buffer *error)
{
	int err = member_credentials_refresh(member, error);

	member->router = router;
	member->workers = workers;
	member->now = member_clock();
	member->progress.tick_time = member->now;
	member->progress.disk.unit_ms = member->replicas.backoff.unit_ms = member->options.election_ms;
	member->peers.spread_index[0] = member->peers.spread_index[1] = member->map.index;
	member->timer = evtimer_new(member->base, timer_expired, NULL);
	if (!err)
		err = member->timer && !member_peers_update(member) ? member_listen(member, error) : -ENOMEM;
	if (!err) {
		member_addresses_load(member);
		member_splits_adopt(member, true);
	}
	for (unsigned i = 0; !err && i < member->replicas.count; i++) {
		struct member_group *group = member->replicas.groups[i];

		if (group->store)
			err = member_store_attach(group->store);
		if (!err && group->phase == GROUP_STARTING)
			err = member_group_start(group, error);
	}
	if (!err) {
		member->replicas.splits_due = true;
		member_load_measure(member);
		member_report_update(member);
		member_stores_review(member);
		member_loads_publish(member);
		snprintf(member->progress.summary, sizeof(member->progress.summary), "unavailable: starting");
		err = member_journal_start(member);
	}
	if (!err)
		err = keel_thread_start(&member->thread, "cluster", member_main, member);
	member->started = !err;
	return err;
}

/* Commands that this node performs for others end first, or their clients would send them twice. */
static void member_stop(struct member *member, void *arg)
{
	member->drain_end = member_clock() + DRAIN_MS;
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
	member_wind_down(member);
	keel_assert(!member->tasks && LIST_EMPTY(&member->locks.waiting) && LIST_EMPTY(&member->queries.waiting));
	/* Each part has seen the end of its tasks. */
	keel_assert(!member->listener.tasks && !member->queries.answering && !member->search.locating);
	keel_assert(!member->replicas.preparing && !member->progress.map_saving);
	keel_assert(!member->authority.saving && !member->rejoin.tasks);
	for (unsigned i = 0; i < member->replicas.count; i++)
		if (member->replicas.groups[i]->store)
			mail_stop(member->replicas.groups[i]->store->replica.mail);
	member_journal_stop(member);
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/placement/absence.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "porcupined/cluster/placement/tiebreaker.h"

#define MINUTE UINT64_C(60)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)
#define FORECAST_MAX (3650 * DAY)
#define GROWTH_SECONDS_MIN 60
/* Until the size is measured: a message of 75 KB that is delivered, seen, read and filed. */
#define CHANGE_BYTES_TYPICAL 18750
/* A server's journal leaves as much space free as it takes, and the store takes each byte once more. */
#define SERVER_DISK_FACTOR 3

#define REMEDY_LOST " If the server is lost, run porcupinectl cluster remove NODE."

static const struct {
	const char *name, *event, *remedy;
} limits[] = {
	[CLUSTER_LIMIT_CHANGES] = { "changes", "has reached its limit of changes",
				    "Start the server; more disk space does not help." REMEDY_LOST },
	[CLUSTER_LIMIT_DISK] = { "disk", "has used up its disk space",
				 "Start the server, or add disk space to the node with that journal." REMEDY_LOST },
	[CLUSTER_LIMIT_JOURNAL_SIZE] = { "journal_size", "has reached cluster.journal_size",
					 "Start the server, or raise cluster.journal_size." REMEDY_LOST },
};

/* Older samples fade, so the rate follows the last day and needs no history. */
void cluster_growth_add(struct cluster_growth *growth, const struct cluster_growth *sample)
{
	const double seconds = growth->seconds + sample->seconds;
	const double weight = seconds > DAY ? DAY / seconds : 1;

	growth->seconds = seconds * weight;
	growth->changes = (growth->changes + sample->changes) * weight;
	growth->bytes = (growth->bytes + sample->bytes) * weight;
}

static bool growth_is_known(const struct cluster_growth *growth)
{
	return growth->seconds >= GROWTH_SECONDS_MIN && growth->changes >= 1 && growth->bytes >= growth->changes;
}

static uint64_t difference(uint64_t limit, uint64_t used)
{
	return limit > used ? limit - used : 0;
}

/* Makes that limit the absence's if its remaining bytes are used up first. */
static void bytes_limit(struct cluster_absence *absence, enum cluster_absence_limit limit, uint64_t bytes,
			const struct cluster_growth *growth)
{
	const double size = growth_is_known(growth) ? growth->bytes / growth->changes : CHANGE_BYTES_TYPICAL;
	const double changes = (double)bytes / size;

	if (changes >= (double)absence->remaining_changes)
		return;
	absence->limit = limit;
	absence->remaining_changes = (uint64_t)changes;
}

static void tiebreaker_limit(struct cluster_absence *absence, const struct cluster_view *view,
			     const struct cluster_absence_facts *facts)
{
	const struct cluster_report *report = cluster_view_sighting(view, absence->holder->id)->report;
	/* Its report has already left out the reserve of a server. */
	const uint64_t reserve = (CLUSTER_BACKLOG_RESERVE_FACTOR - 1) * facts->reserve;

	absence->remaining_changes = difference(CLUSTER_BACKLOG_ENTRIES_FULL, absence->missed_changes);
	bytes_limit(absence, CLUSTER_LIMIT_DISK, difference(report->free_bytes, reserve), &facts->growth);
	/* Its own verdict overrides the estimate. */
	if (cluster_view_backlog(view) >= CLUSTER_BACKLOG_FULL)
		absence->remaining_changes = 0;
}

static void server_limit(struct cluster_absence *absence, const struct cluster_view *view,
			 const struct cluster_absence_facts *facts)
{
	const struct cluster_report *report = cluster_view_sighting(view, absence->holder->id)->report;
	const uint64_t share = difference(report->free_bytes, facts->missed_bytes) / SERVER_DISK_FACTOR;
	const uint64_t minimum = MIN(difference(CLUSTER_RETAIN_MIN_BYTES, facts->missed_bytes), report->free_bytes / 2);

	absence->remaining_changes = difference(facts->journal_changes, absence->missed_changes);
	bytes_limit(absence, CLUSTER_LIMIT_JOURNAL_SIZE, difference(facts->journal_size, facts->missed_bytes),
		    &facts->growth);
	bytes_limit(absence, CLUSTER_LIMIT_DISK, MAX(share, minimum), &facts->growth);
}

/* One journal with the entries is enough, so the one that lasts longest counts. */
static void servers_limit(struct cluster_absence *absence, const struct cluster_view *view,
			  const struct cluster_absence_facts *facts)
{
	const struct cluster_shard *shard = view->map->shards;

	for (unsigned i = 0; i < shard->count; i++) {
		struct cluster_absence other = { .node = absence->node, .missed_changes = absence->missed_changes };

		if (!cluster_view_store_is_current(view, &shard->replicas[i]))
			continue;
		other.holder = cluster_map_find(view->map, cluster_replica_node(shard->replicas[i].id));
		server_limit(&other, view, facts);
		if (!absence->holder || other.remaining_changes > absence->remaining_changes)
			*absence = other;
	}
}

/* A server that is up but behind counts only once the tiebreaker warns of its backlog. */
static bool replica_is_absent(const struct cluster_view *view, const struct cluster_replica *replica)
{
	if (replica->state != CLUSTER_REPLICA_READY || cluster_replica_is_tiebreaker(view->map, replica->id))
		return false;
	if (!cluster_view_sighting(view, cluster_replica_node(replica->id))->up)
		return true;
	return !cluster_view_store_is_current(view, replica) && cluster_view_backlog(view) >= CLUSTER_BACKLOG_HALF;
}

static void time_forecast(struct cluster_absence *absence, const struct cluster_growth *growth)
{
	double seconds;

	absence->has_time = !absence->remaining_changes || growth_is_known(growth);
	if (!growth_is_known(growth))
		return;
	seconds = (double)absence->remaining_changes * growth->seconds / growth->changes;
	absence->remaining_seconds = (uint64_t)MIN(seconds, FORECAST_MAX);
}

bool cluster_absence_assess(struct cluster_absence *absence, const struct cluster_view *view,
			    const struct cluster_absence_facts *facts)
{
	const struct cluster_shard *shard = view->map->shards;
	struct cluster_shard_health health;

	*absence = (struct cluster_absence){ .holder = cluster_map_find_tiebreaker(view->map) };
	/* A larger cluster replaces an absent node within minutes. */
	if (view->map->shard_count != 1)
		return false;
	cluster_shard_assess(&health, view, shard, 1);
	for (unsigned i = 0; i < shard->count; i++) {
		const uint64_t missed = difference(health.applied, facts->applied[i]);

		if (!facts->applied[i] || !replica_is_absent(view, &shard->replicas[i]) ||
		    missed < absence->missed_changes)
			continue;
		absence->node = cluster_map_find(view->map, cluster_replica_node(shard->replicas[i].id));
		absence->missed_changes = missed;
	}
	if (!absence->node || health.state == CLUSTER_UNAVAILABLE)
		return false;
	if (absence->holder)
		tiebreaker_limit(absence, view, facts);
	else
		servers_limit(absence, view, facts);
	time_forecast(absence, &facts->growth);
	return absence->holder != NULL;
}

const char *cluster_absence_limit_name(enum cluster_absence_limit limit)
{
	return limits[limit].name;
}

static void condition_describe(const struct cluster_absence *absence, char *text, size_t size)
{
	const uint64_t seconds = absence->remaining_seconds;

	if (!absence->remaining_changes)
		snprintf(text, size, "because");
	else if (!absence->has_time)
		snprintf(text, size, "when");
	else if (seconds >= 2 * DAY)
		snprintf(text, size, "in about %" PRIu64 " days at the recent rate, when", seconds / DAY);
	else if (seconds >= 2 * HOUR)
		snprintf(text, size, "in about %" PRIu64 " hours at the recent rate, when", seconds / HOUR);
	else if (seconds >= 2 * MINUTE)
		snprintf(text, size, "in about %" PRIu64 " minutes at the recent rate, when", seconds / MINUTE);
	else
		snprintf(text, size, "within 2 minutes at the recent rate, when");
}

void cluster_absence_describe(const struct cluster_absence *absence, char text[CLUSTER_SUMMARY_SIZE])
{
	char condition[80];

	condition_describe(absence, condition, sizeof(condition));
	snprintf(text, CLUSTER_SUMMARY_SIZE, "%.128s has missed %" PRIu64 " change%s; %s %s the journal of %.128s %s",
		 absence->node->name, absence->missed_changes, absence->missed_changes == 1 ? "" : "s",
		 absence->holder->tiebreaker ? "new mail is deferred" : "it needs a copy of all mail", condition,
		 absence->holder->name, limits[absence->limit].event);
}

const char *cluster_absence_remedy(const struct cluster_absence *absence)
{
	/* Nothing brings back the entries that a server has dropped. */
	if (!absence->holder->tiebreaker && !absence->remaining_changes)
		return "Start the server." REMEDY_LOST;
	return limits[absence->limit].remedy;
}

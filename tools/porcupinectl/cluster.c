// SPDX-License-Identifier: GPL-2.0-or-later
/* Output of the cluster commands. */
#include <string.h>
#include <time.h>

#include "tools/porcupinectl/command.h"

#define SHARD_LINES_MAX 5

int cluster_show_token(json_t *answer, FILE *out)
{
	fprintf(out, "%s\n", text_of(answer, "token"));
	return 0;
}

int cluster_show_removal(json_t *answer, FILE *out)
{
	json_t *secrets = json_object_get(answer, "rotate"), *row;
	size_t i;

	if (json_array_size(secrets))
		fprintf(out, "%s is removed, but its disk keeps mail and secrets. Unless you erase it, replace:\n",
			text_of(answer, "name"));
	json_array_foreach(secrets, i, row) {
		fprintf(out, "- %s\n", text_of(row, "secret"));
		if (*text_of(row, "command"))
			fprintf(out, "    %s\n", text_of(row, "command"));
	}
	return 0;
}

int cluster_show_acceptance(json_t *answer, FILE *out)
{
	const bool has_changed = json_is_true(json_object_get(answer, "changed"));

	fprintf(out, "%s: %s.\n", has_changed ? "Accepted" : "Nothing to accept", text_of(answer, "summary"));
	return 0;
}

int cluster_show_rotation(json_t *answer, FILE *out)
{
	fputs("The CA is replaced, and all earlier tokens are invalid.\n", out);
	return 0;
}

static long long integer_get(json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

int cluster_show_tokens(json_t *answer, FILE *out)
{
	json_t *token;
	size_t i;

	json_array_foreach(json_object_get(answer, "tokens"), i, token) {
		const time_t expires = (time_t)integer_get(token, "expires");
		const char *node = json_string_value(json_object_get(token, "node"));
		char date[32] = "";
		struct tm tm;

		if (gmtime_r(&expires, &tm))
			strftime(date, sizeof(date), "%Y-%m-%d %H:%M:%S UTC", &tm);
		fprintf(out, "%s  %s  %s\n", text_of(token, "id"), date, node ? node : "-");
	}
	return 0;
}

int column_width(json_t *rows, const char *key, const char *heading)
{
	size_t i, width = strlen(heading);
	json_t *row;

	json_array_foreach(rows, i, row)
		if (strlen(text_of(row, key)) > width)
			width = strlen(text_of(row, key));
	return (int)width;
}

static void node_show(json_t *node, int width, int address_width, FILE *out)
{
	const char *state = json_is_true(json_object_get(node, "full")) ? "full" : "up";
	char size[24];

	fprintf(out, "%-*s  %-5s  %-7s  %8lld  %-*s  %8lld  %5lld  %10s  %s", width, text_of(node, "name"),
		json_is_true(json_object_get(node, "up")) ? state : "down", text_of(node, "role"),
		integer_get(node, "lag"), address_width, text_of(node, "address"), integer_get(node, "replicas"),
		integer_get(node, "leaders"), size_show((uint64_t)integer_get(node, "bytes"), size),
		text_of(node, "release"));
	if (json_is_true(json_object_get(node, "tiebreaker")))
		fputs("  tiebreaker", out);
	if (*text_of(node, "zone"))
		fprintf(out, "  zone %s", text_of(node, "zone"));
	if (*text_of(node, "disk") && strcmp(text_of(node, "disk"), "ok") != 0)
		fprintf(out, "  disk %s", text_of(node, "disk"));
	if (json_is_string(json_object_get(node, "unreachable")))
		fprintf(out, "  no link to %s", text_of(node, "unreachable"));
	state = text_of(node, "state");
	if (*state && strcmp(state, "active") != 0)
		fprintf(out, "  %s", !strcmp(state, "draining") && !integer_get(node, "replicas") ? "drained" : state);
	fputc('\n', out);
}

static void shard_show(json_t *shard, FILE *out)
{
	json_t *replica;
	size_t i;

	fprintf(out, "  shard %lld (buckets %lld-%lld) is %s:", integer_get(shard, "id"), integer_get(shard, "first"),
		integer_get(shard, "last"), text_of(shard, "state"));
	json_array_foreach(json_object_get(shard, "replicas"), i, replica)
		fprintf(out, "%s %s %s", i ? "," : "", text_of(replica, "node"),
			json_is_true(json_object_get(replica, "up")) ? text_of(replica, "state") : "down");
	fputc('\n', out);
}

/* Lists the shards in a state while *room lasts, and returns their number. */
static size_t shards_list(json_t *shards, const char *state, size_t *room, FILE *out)
{
	size_t i, count = 0;
	json_t *shard;

	json_array_foreach(shards, i, shard) {
		if (strcmp(text_of(shard, "state"), state) != 0)
			continue;
		count++;
		if (room && *room) {
			--*room;
			shard_show(shard, out);
		}
	}
	return count;
}

static void shards_show(json_t *answer, FILE *out)
{
	json_t *shards = json_object_get(answer, "shards");
	const size_t unavailable = shards_list(shards, "unavailable", NULL, out);
	const size_t degraded = shards_list(shards, "degraded", NULL, out);
	const size_t total = (size_t)integer_get(answer, "shard_count"), listed = json_array_size(shards);
	size_t room = SHARD_LINES_MAX;

	if (!listed)
		return;
	fprintf(out, "shards: %zu, of which %s%zu unavailable and %zu degraded; %s\n", total,
		listed < total && unavailable + degraded == listed ? "at least " : "", unavailable, degraded,
		json_is_true(json_object_get(answer, "balanced")) ? "balanced" : "not balanced yet");
	shards_list(shards, "unavailable", &room, out);
	shards_list(shards, "degraded", &room, out);
	if (unavailable + degraded > SHARD_LINES_MAX)
		fprintf(out, "  and %zu more; --json lists up to 512 shards\n",
			unavailable + degraded - SHARD_LINES_MAX);
}

static void zones_show(json_t *answer, FILE *out)
{
	json_t *zones = json_object_get(answer, "zones"), *zone;
	size_t i, vital = 0;

	json_array_foreach(zones, i, zone) {
		const long long stopped = integer_get(zone, "dependent_shards");

		vital += stopped > 0;
		if (stopped)
			fprintf(out, "zone %s: its loss would stop %lld of %lld shards\n", text_of(zone, "name"),
				stopped, integer_get(answer, "shard_count"));
		else
			fprintf(out, "zone %s: the site survives its loss\n", text_of(zone, "name"));
	}
	if (vital && json_array_size(zones) == 2)
		fputs("To survive the loss of any zone, a site needs working nodes in three zones.\n", out);
}

static void redundancy_show(json_t *redundancy, FILE *out)
{
	if (json_is_true(json_object_get(redundancy, "reduced")))
		fprintf(out, "redundancy: %s. Add a node, or run porcupinectl cluster accept-redundancy.\n",
			text_of(redundancy, "summary"));
}

static void repair_show(json_t *repair, FILE *out)
{
	const long long copied = integer_get(repair, "copied_bytes"), total = integer_get(repair, "total_bytes");
	char sizes[2][24];

	fprintf(out, "repair: shard %lld to %s, %s of %s", integer_get(repair, "shard"), text_of(repair, "node"),
		size_show((uint64_t)copied, sizes[0]), size_show((uint64_t)total, sizes[1]));
	if (total > 0)
		fprintf(out, " (%lld%%)", copied < total ? copied * 100 / total : 100);
	fputc('\n', out);
}

static void absence_show(json_t *absence, FILE *out)
{
	if (json_is_object(absence))
		fprintf(out, "absence: %s\n  %s\n", text_of(absence, "summary"), text_of(absence, "remedy"));
}

int cluster_show_status(json_t *answer, FILE *out)
{
	json_t *nodes = json_object_get(answer, "nodes"), *row;
	const int width = column_width(nodes, "name", "NODE"),
		  address_width = column_width(nodes, "address", "ADDRESS");
	size_t i;

	fprintf(out, "%s\n", text_of(answer, "summary"));
	if (json_array_size(nodes))
		fprintf(out, "%-*s  %-5s  %-7s  %8s  %-*s  %8s  %5s  %10s  %s\n", width, "NODE", "STATE", "ROLE", "LAG",
			address_width, "ADDRESS", "REPLICAS", "LEADS", "STORED", "RELEASE");
	json_array_foreach(nodes, i, row)
		node_show(row, width, address_width, out);
	shards_show(answer, out);
	zones_show(answer, out);
	redundancy_show(json_object_get(answer, "redundancy"), out);
	absence_show(json_object_get(answer, "absence"), out);
	json_array_foreach(json_object_get(answer, "repairs"), i, row)
		repair_show(row, out);
	scrub_show_cluster(answer, out);
	stuck_show(answer, out);
	upgrade_show_pending(answer, out);
	settings_show_warnings(answer, out);
	recover_advise(answer, out);
	return 0;
}

/* Whether the only shard has a replica on a node that is down, and none ready on this one, which is to take it over. */
static bool takeover_is_due(json_t *status, const char *self, bool expected)
{
	json_t *shards = json_object_get(status, "shards"), *replica;
	bool due = false;
	size_t i;

	if (integer_get(status, "shard_count") != 1)
		return false;
	json_array_foreach(json_object_get(json_array_get(shards, 0), "replicas"), i, replica) {
		if (!strcmp(text_of(replica, "node"), self))
			return !strcmp(text_of(replica, "state"), "joining");
		due |= json_is_false(json_object_get(replica, "up"));
	}
	return due && expected;
}

int cluster_progress(json_t *status, bool expect_takeover)
{
	const char *state = text_of(status, "state");
	json_t *node;
	size_t i;

	if (!strcmp(state, "joining") || !strcmp(state, "unavailable"))
		return 0;
	if (strcmp(state, "healthy") != 0 && strcmp(state, "degraded") != 0)
		return -1;
	json_array_foreach(json_object_get(status, "nodes"), i, node)
		if (json_is_true(json_object_get(node, "self")))
			return strcmp(text_of(node, "role"), "joining") != 0 &&
			       !takeover_is_due(status, text_of(node, "name"), expect_takeover);
	return 0;
}

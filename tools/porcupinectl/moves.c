// SPDX-License-Identifier: GPL-2.0-or-later
/* Follows the copies to a node that has joined, or from one that drains, in the answers to cluster.status. */
#include "tools/porcupinectl/moves.h"

#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "tools/porcupinectl/command.h"
#include "tools/porcupinectl/progress.h"

/* A status may come from a node whose map lacks the command, or whose reports lack a move that has just ended. */
#define SETTLED_POLLS 6
#define TROUBLE_POLLS 10 /* for which the cluster is not healthy, before its summary is shown */

static uint64_t number_of(json_t *object, const char *key)
{
	return (uint64_t)json_integer_value(json_object_get(object, key));
}

static json_t *node_find(json_t *status, const char *name)
{
	json_t *node;
	size_t i;

	json_array_foreach(json_object_get(status, "nodes"), i, node)
		if (name ? !strcasecmp(text_of(node, "name"), name) : json_is_true(json_object_get(node, "self")))
			return node;
	return NULL;
}

static bool shard_has_node(json_t *status, uint64_t id, const char *name)
{
	json_t *shard, *replica;
	size_t i, k;

	json_array_foreach(json_object_get(status, "shards"), i, shard) {
		if (number_of(shard, "id") != id)
			continue;
		json_array_foreach(json_object_get(shard, "replicas"), k, replica)
			if (!strcmp(text_of(replica, "node"), name))
				return true;
	}
	return false;
}

/* The planner rests until such a node returns or is replaced, and the cluster counts as balanced meanwhile. */
static bool node_is_awaited(json_t *status)
{
	json_t *node;
	size_t i;

	json_array_foreach(json_object_get(status, "nodes"), i, node)
		if (json_is_false(json_object_get(node, "up")) && !strcmp(text_of(node, "state"), "active"))
			return true;
	return false;
}

static void amounts_show(const char *verb, uint64_t done, uint64_t total, bool logged)
{
	char what[96], sizes[2][24];

	snprintf(what, sizeof(what), "%s %s of about %s: ", verb, size_show(done < total ? done : total, sizes[0]),
		 size_show(total, sizes[1]));
	progress_show(what, done, total, logged);
}

/* The node's share is an even part of all replicas, or what it is being sent if that is more. */
static void filling_show(json_t *status, json_t *node, bool logged)
{
	const uint64_t held = number_of(node, "bytes");
	uint64_t stored = 0, active = 0, due = held, share;
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(status, "nodes"), i, row) {
		stored += number_of(row, "bytes");
		active += !strcmp(text_of(row, "state"), "active");
	}
	json_array_foreach(json_object_get(status, "repairs"), i, row)
		if (!strcmp(text_of(row, "node"), text_of(node, "name")))
			due += number_of(row, "total_bytes") - number_of(row, "copied_bytes");
	share = active ? stored / active : 0;
	amounts_show("copied", held, share > due ? share : due, logged);
}

static void draining_show(struct moves *moves, json_t *status, json_t *node)
{
	uint64_t left = number_of(node, "bytes"), copied = 0;
	json_t *repair;
	size_t i;

	if (left > moves->total)
		moves->total = left;
	json_array_foreach(json_object_get(status, "repairs"), i, repair)
		if (shard_has_node(status, number_of(repair, "shard"), text_of(node, "name")))
			copied += number_of(repair, "copied_bytes");
	left -= copied < left ? copied : left;
	/* A finished copy leaves the list before the drained node has dropped its replica. */
	if (moves->total - left > moves->done)
		moves->done = moves->total - left;
	amounts_show("moved", moves->done, moves->total, true);
}

void moves_show_joining(json_t *status, bool logged)
{
	json_t *node = node_find(status, NULL);

	if (node)
		filling_show(status, node, logged);
}

void moves_hint(json_t *request, json_t *answer)
{
	const char *verb = text_of(request, "verb");

	if (!isatty(STDERR_FILENO))
		return;
	if (!strcmp(verb, "cluster.drain") && !json_is_true(json_object_get(request, "cancel")))
		fprintf(stderr, "to follow the moves: porcupinectl cluster drain %s --wait\n",
			text_of(request, "name"));
	else if (!strcmp(verb, "cluster.join") && json_is_false(json_object_get(answer, "balanced")))
		fputs("to follow the moves to this node: porcupinectl cluster status --wait\n", stderr);
}

static enum moves_state moves_fail(struct keel_buffer *error, const char *name, const char *why)
{
	keel_buffer_printf(error, "%s %s", name, why);
	return MOVES_FAILED;
}

/* Moves wait for a node that is down or full, and the progress alone would not say so. */
static void trouble_show(struct moves *moves, json_t *status)
{
	const char *summary = text_of(status, "summary");

	if (json_is_true(json_object_get(status, "healthy")) ||
	    strncmp(summary, moves->summary, sizeof(moves->summary) - 1) != 0)
		moves->troubled = 0;
	snprintf(moves->summary, sizeof(moves->summary), "%s", summary);
	if (++moves->troubled == TROUBLE_POLLS)
		fprintf(stderr, "porcupinectl: %s\n", summary);
}

enum moves_state moves_follow(struct moves *moves, json_t *status, struct keel_buffer *error)
{
	json_t *node = node_find(status, moves->name);
	const char *name = moves->name ? moves->name : "this node", *state = text_of(node, "state");
	const bool expected = !strcmp(state, moves->draining ? "draining" : "active");
	const bool balanced = json_is_true(json_object_get(status, "balanced"));
	const bool empty = !number_of(node, "replicas");
	const bool hopeful = (empty || moves->draining) && node_is_awaited(status);

	if (expected && moves->draining && empty)
		return MOVES_DONE;
	moves->settled = (balanced && !hopeful) || !expected ? moves->settled + 1 : 0;
	if (moves->settled < SETTLED_POLLS) {
		trouble_show(moves, status);
		if (expected && moves->draining)
			draining_show(moves, status, node);
		else if (expected)
			filling_show(status, node, true);
		return MOVES_RUNNING;
	}
	if (!expected)
		return moves_fail(error, name,
				  moves->draining ? "is no longer draining; see porcupinectl cluster status"
						  : "is not an active node; see porcupinectl cluster status");
	if (moves->draining)
		return moves_fail(error, name, "keeps replicas that no other node can take; add a node or disk space");
	if (empty)
		return moves_fail(error, name, "gets no replica; see porcupinectl cluster status");
	return MOVES_DONE;
}

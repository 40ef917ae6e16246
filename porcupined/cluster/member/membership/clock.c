// SPDX-License-Identifier: GPL-2.0-or-later
/* The cluster's time of day, by which tokens and mail expire. One node's wrong clock does not change it. */
#include "porcupined/cluster/member/membership/clock.h"

#include <inttypes.h>

#include "porcupined/cluster/member/state.h"
#include "tools/lib/keel/number.h"

#define CLOCK_QUESTION "\tclock"
#define CLOCK_ANSWER "clock "
#define READING_QUESTION "\tclock reading"

bool member_time_answer(const char *question, struct keel_buffer *answer)
{
	if (!strcmp(question, READING_QUESTION)) {
		const struct clock_reading reading = cluster_clock_read();

		clock_reading_encode(&reading, answer);
		return true;
	}
	if (strcmp(question, CLOCK_QUESTION) != 0)
		return false;
	keel_buffer_printf(answer, CLOCK_ANSWER "%" PRIu64, (uint64_t)time(NULL));
	return true;
}

/* Gives the seconds by which the node's clock is ahead of this one. Returns false without an answer. */
static bool offset_ask(struct member *member, uint64_t node, int64_t *offset)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer answer = { 0 };
	const char *text;
	uint64_t seconds;

	if (member_query_node(member, node, CLOCK_QUESTION, &answer))
		return false;
	text = keel_buffer_text(&answer);
	if (!text || strncmp(text, CLOCK_ANSWER, strlen(CLOCK_ANSWER)) != 0)
		return false;
	if (keel_number_parse(text + strlen(CLOCK_ANSWER), KEEL_DECIMAL, INT64_MAX / 2, &seconds))
		return false;
	*offset = (int64_t)seconds - time(NULL);
	return true;
}

static int offset_compare(const void *one, const void *other)
{
	const int64_t a = *(const int64_t *)one, b = *(const int64_t *)other;

	return (a > b) - (a < b);
}

static bool root_is_alone(struct member *member)
{
	bool alone;

	pthread_mutex_lock(&member->lock);
	alone = member->map.root.count == 1 && cluster_replica_node(member->map.root.replicas[0].id) == member->id;
	pthread_mutex_unlock(&member->lock);
	return alone;
}

/* Returns the number of offsets. The first is this node's. */
static unsigned offsets_collect(struct member *member, int64_t offsets[CLUSTER_REPLICAS_MAX + 1])
{
	uint64_t nodes[CLUSTER_REPLICAS_MAX];
	const unsigned node_count = member_root_nodes(member, nodes);
	unsigned count = 1;

	offsets[0] = 0;
	for (unsigned i = 0; i < node_count; i++)
		if (offset_ask(member, nodes[i], &offsets[count]))
			count++;
	return count;
}

/* Of two the earlier: if it is the wrong one, its correction ends a token early instead of prolonging it. */
static int64_t offsets_median(int64_t *offsets, unsigned count)
{
	qsort(offsets, count, sizeof(*offsets), offset_compare);
	return offsets[(count - 1) / 2];
}

bool member_time_confirm(struct member *member, uint64_t *now)
{
	int64_t offsets[CLUSTER_REPLICAS_MAX + 1];
	const unsigned count = offsets_collect(member, offsets);

	/* Either of two clocks may be the wrong one, so this node's must not confirm itself. */
	if (count == 2)
		offsets[0] = offsets[1];
	*now = (uint64_t)(time(NULL) + offsets_median(offsets, count));
	return count > 1 || root_is_alone(member);
}

void member_clocks_each(struct member *member, void (*each)(const struct clock_reading *reading))
{
	uint64_t nodes[CLUSTER_REPLICAS_MAX];
	const unsigned count = member_root_nodes(member, nodes);

	for (unsigned i = 0; i < count; i++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer answer = { 0 };
		struct clock_reading reading;

		if (member_query_node(member, nodes[i], READING_QUESTION, &answer))
			continue;
		if (clock_reading_decode(&reading, answer.data, answer.len))
			each(&reading);
	}
}

uint64_t member_time(struct member *member)
{
	int64_t offsets[CLUSTER_REPLICAS_MAX + 1];
	const unsigned count = offsets_collect(member, offsets);

	return (uint64_t)(time(NULL) + offsets_median(offsets, count));
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* Carries the requests for records between the replicas of a group. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/cluster/member/state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define QUESTION "\1record" /* no key of a trace begins with a control character */

enum { ASKED_GROUP, ASKED_KIND, ASKED_LSN, ASKED_N, ASKED_ID, ASKED_NUMBERS = ASKED_ID + 2 };

/* ---- Answering ---- */

/* A reference to a store, whether it serves clients or not. */
struct donor {
	uint64_t group;
	struct store *store;
	_Atomic unsigned *refs;
};

struct donor_list {
	uint64_t group;
	struct keel_buffer donors;
	bool opening; /* the group, or its open store, is still to come */
};

static void donors_get(struct member *member, void *arg)
{
	struct donor_list *list = arg;

	for (unsigned i = 0; i < member->replicas.count; i++) {
		struct member_group *group = member->replicas.groups[i];
		const bool active = group->phase == GROUP_RUNNING || group->phase == GROUP_STARTING;
		struct donor donor = { group->id, group->repair.remains, &group->repair.refs };

		if (active && group->store)
			donor = (struct donor){ group->id, group->store->replica.store, &group->store->refs };
		if (donor.store && !keel_buffer_append(&list->donors, &donor, sizeof(donor)))
			++*donor.refs;
		if (group->id == list->group)
			list->opening = !donor.store && !active && !group->repair.unopened;
	}
}

static enum store_answer request_perform(struct member *member, uint64_t group, const struct store_request *request,
					 struct keel_buffer *data)
{
	struct donor_list list = { .group = group, .opening = true };
	const bool listed = member_call(member, donors_get, &list) && !list.donors.failed;
	const struct donor *donors = (const void *)list.donors.data;
	const size_t n = list.donors.len / sizeof(*donors);
	enum store_answer answer = listed && !list.opening ? STORE_ANSWER_ABSENT : STORE_ANSWER_UNKNOWN;

	for (size_t i = 0; i < n; i++)
		if (donors[i].group == group)
			answer = store_request_answer(donors[i].store, request, data);
	for (size_t i = 0; i < n; i++) {
		/* This node may be ahead of the peer in a split, or behind it. */
		const bool tries = answer != STORE_ANSWER_FOUND && request->kind == STORE_REQUEST_BODY &&
				   donors[i].group != group;

		if (tries && store_request_answer_indexed(donors[i].store, request, data) == STORE_ANSWER_FOUND)
			answer = STORE_ANSWER_FOUND;
		--*donors[i].refs;
	}
	keel_buffer_free(&list.donors);
	return answer;
}

bool member_donor_answer(struct member *member, const char *question, struct keel_buffer *answer)
{
	struct store_request request;
	uint64_t asked[ASKED_NUMBERS];
	enum store_answer result;
	size_t start;

	if (strncmp(question, QUESTION, strlen(QUESTION)) != 0)
		return false;
	question += strlen(QUESTION);
	for (size_t i = 0; i < ASKED_NUMBERS; i++)
		if (*question++ != ' ' || keel_number_read(&question, KEEL_HEX, UINT64_MAX, &asked[i]))
			return true;
	if (asked[ASKED_KIND] >= STORE_REQUEST_KINDS)
		return true;
	request =
		(struct store_request){ (enum store_request_kind)asked[ASKED_KIND], asked[ASKED_LSN], asked[ASKED_N] };
	memcpy(&request.id, &asked[ASKED_ID], sizeof(request.id));
	keel_buffer_puts(answer, QUESTION);
	start = answer->len;
	if (keel_buffer_putc(answer, STORE_ANSWER_UNKNOWN))
		return true;
	result = request_perform(member, asked[ASKED_GROUP], &request, answer);
	answer->data[start] = (uint8_t)result;
	return true;
}

/* ---- Asking ---- */

static enum store_answer node_ask(const struct member_donors *donors, uint64_t node,
				  const struct store_request *request, struct keel_buffer *data)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer answer = { 0 };
	const size_t start = strlen(QUESTION) + 1;
	char question[128];
	uint64_t id[2];

	memcpy(id, &request->id, sizeof(id));
	snprintf(question, sizeof(question), QUESTION " %" PRIx64 " %x %" PRIx64 " %" PRIx64 " %" PRIx64 " %" PRIx64,
		 donors->group, request->kind, request->lsn, request->n, id[0], id[1]);
	keel_worker_wait_begin();
	member_query_node(donors->member, node, question, &answer);
	keel_worker_wait_end();
	if (answer.len < start || memcmp(answer.data, QUESTION, strlen(QUESTION)) != 0)
		return STORE_ANSWER_UNKNOWN;
	if (answer.data[start - 1] == STORE_ANSWER_ABSENT)
		return STORE_ANSWER_ABSENT;
	if (answer.data[start - 1] != STORE_ANSWER_FOUND)
		return STORE_ANSWER_UNKNOWN;
	keel_buffer_append(data, answer.data + start, answer.len - start);
	return STORE_ANSWER_FOUND;
}

struct replica_lookup {
	uint64_t group;
	unsigned nth;
	enum store_answer answer; /* STORE_ANSWER_FOUND: 'replica' is set */
	struct cluster_replica replica;
	bool tiebreaker;
};

static void replica_look_up(struct member *member, void *arg)
{
	struct replica_lookup *lookup = arg;
	const struct cluster_shard *placement = member_placement(member, lookup->group);

	if (!placement || lookup->nth >= placement->count)
		return;
	lookup->replica = placement->replicas[lookup->nth];
	lookup->answer = STORE_ANSWER_FOUND;
	lookup->tiebreaker = cluster_replica_is_tiebreaker(&member->map, lookup->replica.id);
}

static enum store_answer donors_ask(struct store_peers *peers, unsigned nth, const struct store_request *request,
				    struct keel_buffer *data)
{
	const struct member_donors *donors = KEEL_CONTAINER_OF(peers, struct member_donors, peers);
	struct replica_lookup lookup = { donors->group, nth, STORE_ANSWER_END };
	enum store_answer answer;
	uint64_t node;

	/* A node that stops must not conclude that a record is lost. */
	if (!member_call(donors->member, replica_look_up, &lookup))
		return nth < CLUSTER_REPLICAS_MAX ? STORE_ANSWER_UNKNOWN : STORE_ANSWER_END;
	if (lookup.answer == STORE_ANSWER_END)
		return STORE_ANSWER_END;
	if (lookup.tiebreaker)
		return STORE_ANSWER_ABSENT;
	node = cluster_replica_node(lookup.replica.id);
	if (node != donors->member->id)
		answer = node_ask(donors, node, request, data);
	else if (donors->with_self)
		answer = request_perform(donors->member, donors->group, request, data);
	else
		answer = STORE_ANSWER_ABSENT;
	/* A joining replica has only what it has copied from the others. */
	if (answer == STORE_ANSWER_UNKNOWN && lookup.replica.state == CLUSTER_REPLICA_JOINING)
		return STORE_ANSWER_ABSENT;
	return answer;
}

void member_donors_init(struct member_donors *donors, struct member *member, uint64_t group)
{
	*donors = (struct member_donors){ .peers.ask = donors_ask, .member = member, .group = group };
}

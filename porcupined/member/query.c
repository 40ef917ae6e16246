// SPDX-License-Identifier: GPL-2.0-or-later
/* An operator's question to all other nodes, about data that is not replicated. The daemon defines its meaning. */
#include "porcupined/member/state.h"

#define QUERY_TIMEOUT_MS 30000
#define ANSWER_TASKS_MAX 8

struct member_query {
	struct keel_post post;
	struct member *member;
	LIST_ENTRY(member_query) link;
	const char *question;
	uint64_t number, deadline;
	uint64_t awaited[CLUSTER_NODES_MAX]; /* the peer of each answer, or 0 once it is settled */
	struct member_answers *answers;
	struct member_waiter waiter;
	struct store_command_call end;
};

struct answer_task {
	struct member_task task;
	uint64_t peer;
	struct keel_buffer question, answer; /* both start with the query's number */
};

void member_queries_review(struct member *member)
{
	for (struct member_query *query = LIST_FIRST(&member->queries), *next; query; query = next) {
		bool waits = false;

		next = LIST_NEXT(query, link);
		for (unsigned i = 0; i < query->answers->n; i++) {
			const struct member_peer *peer = member_peer_find(member, query->awaited[i]);

			if (!peer || !member_peer_is_up(peer))
				query->awaited[i] = 0;
			waits |= query->awaited[i] != 0;
		}
		if (waits && member->now < query->deadline && !member->stopping)
			continue;
		LIST_REMOVE(query, link);
		query->end.done(query->end.arg, 0);
	}
}

static void query_start(struct keel_post *post)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer body = { 0 };
	struct member_query *query = CONTAINER_OF(post, struct member_query, post);
	struct member_answers *answers = query->answers;
	struct member *member = query->member;

	query->number = ++member->query_number;
	query->deadline = member->now + QUERY_TIMEOUT_MS;
	keel_buffer_append(&body, &query->number, sizeof(query->number));
	keel_buffer_puts(&body, query->question);
	for (unsigned i = 0; i < member->map.node_count; i++) {
		const struct cluster_node *node = &member->map.nodes[i];
		struct member_peer *peer = member_peer_find(member, node->id);

		if (node->id == member->id)
			continue;
		if (peer && !body.failed) {
			member_peer_send(peer, PEER_QUERY, body.data, body.len);
			query->awaited[answers->n] = node->id;
		}
		strcpy(answers->of[answers->n++].name, node->name);
	}
	LIST_INSERT_HEAD(&member->queries, query, link);
	member_queries_review(member);
}

int member_query(struct member *member, const char *question, struct member_answers *answers)
{
	struct member_query query = {
		.post.run = query_start, .member = member, .question = question, .answers = answers
	};

	query.end = member_waiter_init(&query.waiter);
	if (!member_post(member, &query.post))
		query.end.done(query.end.arg, -ECANCELED);
	return member_waiter_wait(&query.waiter);
}

void member_answers_free(struct member_answers *answers)
{
	for (unsigned i = 0; i < answers->n; i++)
		keel_buffer_free(&answers->of[i].text);
}

static void answer_receive(struct member_peer *peer, const struct peer_frame *frame)
{
	struct member_query *query;

	LIST_FOREACH(query, &peer->member->queries, link)
	{
		for (unsigned i = 0; i < query->answers->n; i++) {
			if (query->awaited[i] != peer->id ||
			    memcmp(frame->body, &query->number, sizeof(query->number)) != 0)
				continue;
			query->awaited[i] = 0;
			keel_buffer_append(&query->answers->of[i].text, frame->body + sizeof(query->number),
					   frame->len - sizeof(query->number));
		}
	}
	member_queries_review(peer->member);
}

static void answer_run(struct member_task *at)
{
	struct answer_task *task = CONTAINER_OF(at, struct answer_task, task);
	const struct member_options *options = &at->member->options;

	options->answer(options->arg, keel_buffer_text(&task->question) + sizeof(uint64_t), &task->answer);
}

static void answer_send(struct member_task *at)
{
	struct answer_task *task = CONTAINER_OF(at, struct answer_task, task);
	struct member_peer *peer = member_peer_find(at->member, task->peer);

	if (peer && task->answer.len)
		member_peer_send(peer, PEER_ANSWER, task->answer.data,
				 task->answer.failed ? sizeof(uint64_t) : task->answer.len);
	keel_buffer_free(&task->question);
	keel_buffer_free(&task->answer);
	free(task);
}

static void question_receive(struct member_peer *peer, const struct peer_frame *frame)
{
	struct answer_task *task = malloc(sizeof(*task));

	if (!task)
		return;
	*task = (struct answer_task){ .task = { peer->member, answer_run, answer_send }, .peer = peer->id };
	keel_buffer_init(&task->answer, REPLICA_COMMAND_MAX);
	if (keel_buffer_append(&task->answer, frame->body, sizeof(uint64_t)) ||
	    keel_buffer_append(&task->question, frame->body, frame->len) || peer->member->tasks >= ANSWER_TASKS_MAX ||
	    !member_task_start(peer->member, &task->task))
		answer_send(&task->task);
}

bool member_query_receive(struct member_peer *peer, const struct peer_frame *frame)
{
	if (frame->len < sizeof(uint64_t))
		return false;
	if (frame->type == PEER_QUERY)
		question_receive(peer, frame);
	else
		answer_receive(peer, frame);
	return true;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* Questions to other nodes, which answer on a thread of their own. The frame's type selects who answers. */
#include "porcupined/cluster/member/replica/room.h"
#include "porcupined/cluster/member/state.h"

#define QUERY_TIMEOUT_MS 30000
#define ANSWER_TASKS_MAX 32

struct member_query {
	struct keel_post post;
	struct member *member;
	LIST_ENTRY(member_query) link;
	enum peer_type type;
	const void *question;
	size_t len;
	uint64_t number, deadline;
	struct member_answers *answers;
	bool sent;
	struct keel_completion completion;
};

struct answer_task {
	struct member_task task;
	uint64_t peer;
	enum peer_type type;
	struct keel_buffer question, answer; /* both start with the query's number */
};

void member_queries_review(struct member *member)
{
	member_check_thread(member);
	for (struct member_query *query = LIST_FIRST(&member->queries.waiting), *next; query; query = next) {
		bool waits = false;

		next = LIST_NEXT(query, link);
		for (unsigned i = 0; i < query->answers->n; i++) {
			struct member_answer *answer = &query->answers->of[i];
			struct member_peer *peer = member_peer_find(member, answer->node);

			answer->awaited &= peer && member_peer_is_up(peer);
			if (answer->awaited)
				member_peer_expect(peer);
			waits |= answer->awaited;
		}
		if (waits && member->now < query->deadline && !member->stopping)
			continue;
		LIST_REMOVE(query, link);
		keel_completion_end(&query->completion, 0);
	}
}

void member_queries_forget(struct member_peer *peer)
{
	struct member_query *query;

	member_check_thread(peer->member);
	LIST_FOREACH(query, &peer->member->queries.waiting, link)
	{
		for (unsigned i = 0; i < query->answers->n; i++)
			query->answers->of[i].awaited &= query->answers->of[i].node != peer->id;
	}
}

/*
 * Frames still take a relay for a moment after a link has come up. If the relay loses one, nothing ends the query before
 * its deadline, so queries prefer the link.
 */
static bool link_works(const struct member_peer *peer)
{
	return member_peer_is_linked(peer) && !peer->contact.unanswered;
}

static void query_start(struct keel_post *post)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer body = { 0 };
	struct member_query *query = KEEL_CONTAINER_OF(post, struct member_query, post);
	struct member *member = query->member;

	member_check_thread(member);
	query->number = ++member->queries.number;
	query->deadline = member->now + member->options.timeout_ms + QUERY_TIMEOUT_MS;
	keel_buffer_append(&body, &query->number, sizeof(query->number));
	keel_buffer_append(&body, query->question, query->len);
	for (unsigned i = 0; i < query->answers->n && !body.failed; i++) {
		struct member_answer *answer = &query->answers->of[i];
		struct member_peer *peer = member_peer_find(member, answer->node);

		answer->awaited = peer && member_peer_is_up(peer);
		query->sent |= answer->awaited;
		if (answer->awaited && link_works(peer))
			member_peer_send_through(peer, NULL, query->type, body.data, body.len);
		else if (answer->awaited)
			member_peer_send(peer, query->type, body.data, body.len);
	}
	LIST_INSERT_HEAD(&member->queries.waiting, query, link);
	member_queries_review(member);
}

static int query_run(struct member_query *query)
{
	query->post.run = query_start;
	return member_post_wait(query->member, &query->post, &query->completion) ? 0 : -ECANCELED;
}

int member_ask(struct member *member, uint64_t node, enum peer_type type, const void *question, size_t len,
	       struct keel_buffer *answer)
{
	struct member_answer one = { .node = node, .text = *answer };
	struct member_query query = { .member = member,
				      .type = type,
				      .question = question,
				      .len = len,
				      .answers = &(struct member_answers){ 1, &one } };
	const int err = query_run(&query);

	*answer = one.text;
	return err || query.sent ? err : -ENOTCONN;
}

int member_query_node(struct member *member, uint64_t node, const char *question, struct keel_buffer *answer)
{
	return member_ask(member, node, PEER_QUERY, question, strlen(question), answer);
}

int member_query(struct member *member, const char *question, struct member_answers *answers)
{
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };

	answers->of = member_map_copy(member, &map) ? NULL : calloc(map.node_count, sizeof(*answers->of));
	if (!answers->of)
		return -ENOMEM;
	for (unsigned i = 0; i < map.node_count; i++) {
		if (map.nodes[i].id == member->id)
			continue;
		answers->of[answers->n].node = map.nodes[i].id;
		memcpy(answers->of[answers->n++].name, map.nodes[i].name, CLUSTER_NAME_SIZE);
	}
	return query_run(&(struct member_query){ .member = member,
						 .type = PEER_QUERY,
						 .question = question,
						 .len = strlen(question),
						 .answers = answers });
}

void member_answers_free(struct member_answers *answers)
{
	for (unsigned i = 0; i < answers->n; i++)
		keel_buffer_free(&answers->of[i].text);
	free(answers->of);
}

static void answer_receive(struct member_peer *peer, const struct peer_frame *frame)
{
	struct member_query *query;

	LIST_FOREACH(query, &peer->member->queries.waiting, link)
	{
		for (unsigned i = 0; i < query->answers->n; i++) {
			if (query->answers->of[i].node != peer->id || !query->answers->of[i].awaited ||
			    memcmp(frame->body, &query->number, sizeof(query->number)) != 0)
				continue;
			query->answers->of[i].awaited = false;
			keel_buffer_append(&query->answers->of[i].text, frame->body + sizeof(query->number),
					   frame->len - sizeof(query->number));
		}
	}
	member_queries_review(peer->member);
}

static void text_answer(struct member *member, const char *question, struct keel_buffer *answer)
{
	if (member_recovery_answer(member, question, answer) || member_donor_answer(member, question, answer))
		return;
	if (!member_room_answer(question, answer) && !member_time_answer(question, answer))
		member->options.answer(member->options.arg, question, answer);
}

static void answer_run(struct member_task *at)
{
	struct answer_task *task = KEEL_CONTAINER_OF(at, struct answer_task, task);

	if (task->type == PEER_ROOT)
		member_root_answer(at->member, task->question.data + sizeof(uint64_t),
				   task->question.len - sizeof(uint64_t), &task->answer);
	else if (task->type == PEER_VIEW)
		member_describe_answer(at->member, &task->answer);
	else
		text_answer(at->member, keel_buffer_text(&task->question) + sizeof(uint64_t), &task->answer);
}

static void answer_send(struct member_task *at)
{
	struct answer_task *task = KEEL_CONTAINER_OF(at, struct answer_task, task);
	struct member_peer *peer = member_peer_find(at->member, task->peer);

	keel_assert(at->member->queries.answering);
	at->member->queries.answering--;
	if (peer && task->answer.len) {
		const size_t len = task->answer.failed ? sizeof(uint64_t) : task->answer.len;

		member_peer_send(peer, PEER_ANSWER, task->answer.data, len);
		/* The peer may really be deaf, so the answer takes both paths. It ignores the second copy. */
		if (member_peer_relay(peer) && link_works(peer))
			member_peer_send_through(peer, NULL, PEER_ANSWER, task->answer.data, len);
	}
	keel_buffer_free(&task->question);
	keel_buffer_free(&task->answer);
	free(task);
}

static void question_receive(struct member_peer *peer, const struct peer_frame *frame)
{
	struct answer_task *task = malloc(sizeof(*task));

	if (!task)
		return;
	*task = (struct answer_task){ .task = { peer->member, answer_run, answer_send },
				      .peer = peer->id,
				      .type = frame->type };
	peer->member->queries.answering++;
	keel_buffer_init(&task->answer, REPLICA_COMMAND_MAX);
	if (keel_buffer_append(&task->answer, frame->body, sizeof(uint64_t)) ||
	    keel_buffer_append(&task->question, frame->body, frame->len) ||
	    peer->member->queries.answering > ANSWER_TASKS_MAX ||
	    !member_task_start(peer->member, &task->task, "peer-answer"))
		answer_send(&task->task);
}

bool member_query_receive(struct member_peer *peer, const struct peer_frame *frame)
{
	member_check_thread(peer->member);
	if (frame->len < sizeof(uint64_t))
		return false;
	if (frame->type == PEER_ANSWER)
		answer_receive(peer, frame);
	else if (!member_scrub_receive(peer, frame))
		question_receive(peer, frame);
	return true;
}

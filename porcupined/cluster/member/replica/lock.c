// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * POP3 locks. A lock lives beside one replica; taking one asks the shard's other reachable replicas whether
 * they have it. There is no state to hand over when a node fails.
 */
#include "porcupined/cluster/member/state.h"

#define REPEAT_MS 250
#define LAPSE_ELECTIONS 5 /* election timeouts */

struct member_lock {
	struct keel_post post;
	struct member *member;
	LIST_ENTRY(member_lock) link;
	struct store_id account;
	uint64_t group, number, start_time, deadline, sent_time;
	uint64_t awaited[CLUSTER_REPLICAS_MAX]; /* nodes; 0 once they have answered */
	mail_cluster_done_fn done;
	void *arg;
};

static void lock_end(struct member_lock *lock, int error)
{
	LIST_REMOVE(lock, link);
	lock->done(lock->arg, error);
	free(lock);
}

static uint64_t answer_limit_ms(const struct member_peer *peer)
{
	if (peer->report.flags & CLUSTER_NODE_OUT)
		return REPEAT_MS;
	return (uint64_t)LAPSE_ELECTIONS * peer->member->options.election_ms;
}

/* A peer that is heard through a relay still answers. */
static bool peer_may_answer(struct member_peer *peer, uint64_t waited_ms)
{
	if (!peer || !member_peer_is_up(peer))
		return false;
	/* A node may go on sending statuses although it hears nothing. */
	if (waited_ms >= answer_limit_ms(peer))
		return false;
	return member_peer_await(peer) || peer->contact.relayed;
}

static void lock_send(const struct member_lock *lock, struct member_peer *peer)
{
	uint8_t body[sizeof(uint64_t) + sizeof(lock->account)];

	memcpy(body, &lock->number, sizeof(lock->number));
	memcpy(body + sizeof(lock->number), &lock->account, sizeof(lock->account));
	member_peer_send(peer, PEER_LOCK, body, sizeof(body));
}

/* Ends the request if no node may still answer. The question is repeated, because a relay can lose it. */
static void lock_review(struct member_lock *lock)
{
	const bool repeats = lock->member->now >= lock->sent_time + REPEAT_MS;
	bool waits = false;

	/* The answers may have arrived while this node was paused. */
	if (lock->start_time < lock->member->progress.resumed_time)
		lock->start_time = lock->member->progress.resumed_time;
	if (repeats)
		lock->sent_time = lock->member->now;
	for (unsigned i = 0; i < CLUSTER_REPLICAS_MAX; i++) {
		struct member_peer *peer = member_peer_find(lock->member, lock->awaited[i]);

		if (!peer_may_answer(peer, lock->member->now - lock->start_time)) {
			lock->awaited[i] = 0;
			continue;
		}
		waits = true;
		if (repeats)
			lock_send(lock, peer);
	}
	if (!waits || lock->member->now >= lock->deadline)
		lock_end(lock, waits ? -EAGAIN : 0);
}

static void lock_start(struct keel_post *post)
{
	struct member_lock *lock = KEEL_CONTAINER_OF(post, struct member_lock, post);
	struct member *member = lock->member;
	const struct cluster_shard *placement = member_placement(member, lock->group);

	member_check_thread(member);
	lock->number = ++member->locks.number; /* opaque to the peer */
	lock->start_time = member->now;
	lock->deadline = member->now + member->options.timeout_ms;
	LIST_INSERT_HEAD(&member->locks.waiting, lock, link);
	for (unsigned i = 0; placement && i < placement->count; i++)
		if (!cluster_replica_is_tiebreaker(&member->map, placement->replicas[i].id))
			lock->awaited[i] = cluster_replica_node(placement->replicas[i].id);
	lock_review(lock);
}

void member_lock_ask(struct mail_cluster *cluster, const struct store_id *account, mail_cluster_done_fn done, void *arg)
{
	const struct member_store *store = KEEL_CONTAINER_OF(cluster, struct member_store, cluster);
	struct member_lock *lock = malloc(sizeof(*lock));

	if (lock)
		*lock = (struct member_lock){ .post.run = lock_start,
					      .member = store->member,
					      .group = store->replica.group,
					      .account = *account,
					      .done = done,
					      .arg = arg };
	if (lock && member_post(lock->member, &lock->post))
		return;
	free(lock);
	done(arg, -EAGAIN);
}

static void result_receive(struct member_peer *peer, uint64_t number, bool held)
{
	struct member_lock *lock;

	LIST_FOREACH(lock, &peer->member->locks.waiting, link)
	{
		if (lock->number != number)
			continue;
		for (unsigned i = 0; i < CLUSTER_REPLICAS_MAX; i++)
			if (lock->awaited[i] == peer->id)
				lock->awaited[i] = 0;
		if (held)
			lock_end(lock, -EBUSY);
		else
			lock_review(lock);
		return;
	}
}

static bool lock_is_held(const struct member *member, const struct store_id *account)
{
	for (unsigned i = 0; i < member->replicas.count; i++) {
		const struct member_store *store = member->replicas.groups[i]->store;

		if (store && store->serving && mail_replicated_holds(store->replica.mail, account))
			return true;
	}
	return false;
}

bool member_lock_receive(struct member_peer *peer, const struct peer_frame *frame)
{
	uint8_t result[sizeof(uint64_t) + 1];
	struct store_id account;
	uint64_t number;

	member_check_thread(peer->member);
	if (frame->type == PEER_LOCK_RESULT && frame->len == sizeof(result)) {
		memcpy(&number, frame->body, sizeof(number));
		result_receive(peer, number, frame->body[sizeof(number)] != 0);
		return true;
	}
	if (frame->type != PEER_LOCK || frame->len != sizeof(number) + sizeof(account))
		return false;
	memcpy(result, frame->body, sizeof(number));
	memcpy(&account, frame->body + sizeof(number), sizeof(account));
	result[sizeof(number)] = lock_is_held(peer->member, &account);
	member_peer_send(peer, PEER_LOCK_RESULT, result, sizeof(result));
	return true;
}

void member_locks_review(struct member *member)
{
	member_check_thread(member);
	for (struct member_lock *lock = LIST_FIRST(&member->locks.waiting), *next; lock; lock = next) {
		next = LIST_NEXT(lock, link);
		lock_review(lock);
	}
}

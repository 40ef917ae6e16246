// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * POP3 locks. A lock lives on the node of its session; taking one asks every reachable peer whether it has it. There is
 * no state to hand over when a node fails.
 */
#include "porcupined/member/state.h"

struct member_lock {
	struct keel_post post;
	struct member *member;
	LIST_ENTRY(member_lock) link;
	struct store_id account;
	uint64_t number, deadline;
	unsigned awaited; /* bit i: member->peers[i] */
	mail_cluster_done_fn done;
	void *arg;
};

static void lock_end(struct member_lock *lock, int error)
{
	LIST_REMOVE(lock, link);
	lock->done(lock->arg, error);
	free(lock);
}

static void lock_start(struct keel_post *post)
{
	struct member_lock *lock = CONTAINER_OF(post, struct member_lock, post);
	struct member *member = lock->member;
	uint8_t body[sizeof(uint64_t) + sizeof(lock->account)];

	lock->number = ++member->lock_number; /* opaque to the peer */
	lock->deadline = member->now + member->options.timeout_ms;
	memcpy(body, &lock->number, sizeof(lock->number));
	memcpy(body + sizeof(lock->number), &lock->account, sizeof(lock->account));
	LIST_INSERT_HEAD(&member->locks, lock, link);
	for (unsigned i = 0; i < CLUSTER_REPLICAS_MAX; i++) {
		if (member_peer_is_up(&member->peers[i])) {
			member_peer_send(&member->peers[i], PEER_LOCK, body, sizeof(body));
			lock->awaited |= 1u << i;
		}
	}
	if (!lock->awaited)
		lock_end(lock, 0);
}

void member_lock_ask(struct mail_cluster *cluster, const struct store_id *account, mail_cluster_done_fn done, void *arg)
{
	struct member_lock *lock = malloc(sizeof(*lock));

	if (lock)
		*lock = (struct member_lock){ .post.run = lock_start,
					      .member = member_of(cluster),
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

	LIST_FOREACH(lock, &peer->member->locks, link)
	{
		if (lock->number != number)
			continue;
		lock->awaited &= ~(1u << (peer - peer->member->peers));
		if (held || !lock->awaited)
			lock_end(lock, held ? -EBUSY : 0);
		return;
	}
}

bool member_lock_receive(struct member_peer *peer, const struct peer_frame *frame)
{
	uint8_t result[sizeof(uint64_t) + 1];
	struct store_id account;
	uint64_t number;

	if (frame->type == PEER_LOCK_RESULT && frame->len == sizeof(result)) {
		memcpy(&number, frame->body, sizeof(number));
		result_receive(peer, number, frame->body[sizeof(number)] != 0);
		return true;
	}
	if (frame->type != PEER_LOCK || frame->len != sizeof(number) + sizeof(account))
		return false;
	memcpy(result, frame->body, sizeof(number));
	memcpy(&account, frame->body + sizeof(number), sizeof(account));
	result[sizeof(number)] = mail_replicated_holds(peer->member->mail, &account);
	member_peer_send(peer, PEER_LOCK_RESULT, result, sizeof(result));
	return true;
}

void member_locks_review(struct member *member)
{
	unsigned up = 0;

	for (unsigned i = 0; i < CLUSTER_REPLICAS_MAX; i++)
		up |= (unsigned)member_peer_is_up(&member->peers[i]) << i;
	for (struct member_lock *lock = LIST_FIRST(&member->locks), *next; lock; lock = next) {
		next = LIST_NEXT(lock, link);
		lock->awaited &= up;
		if (!lock->awaited || member->now >= lock->deadline)
			lock_end(lock, lock->awaited ? -EAGAIN : 0);
	}
}

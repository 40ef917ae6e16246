// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/shard/quorum.h"

#include <string.h>

#include "tools/lib/keel/assert.h"

unsigned shard_quorum_witness(struct shard_quorum *quorum, const struct shard_witness *witness)
{
	struct shard_witness *known = quorum->witnesses;
	unsigned at = 0;

	for (unsigned i = 1; i < REPLICA_MEMBERS_MAX && known[at].id != witness->id; i++)
		if (known[i].id == witness->id || known[i].round < known[at].round)
			at = i;
	if (known[at].id != witness->id || known[at].round < witness->round)
		known[at] = *witness;
	return at;
}

void shard_quorum_promote(struct shard_quorum *quorum, unsigned from, unsigned to)
{
	const struct shard_witness witness = quorum->witnesses[from];

	keel_assert(to <= from);
	memmove(&quorum->witnesses[to + 1], &quorum->witnesses[to], (from - to) * sizeof(witness));
	quorum->witnesses[to] = witness;
}

void shard_quorum_claim(struct shard_quorum *quorum, const struct shard_claim *claim)
{
	const struct shard_witness *last = &quorum->claim.leader;

	if (claim->leader.term > last->term || (claim->leader.term == last->term && claim->leader.round > last->round))
		quorum->claim = *claim;
}

/* The last round, up to the claim's, before which the voter had elected no later leader. */
static uint64_t voter_round(const struct shard_quorum *quorum, const struct shard_witness *self, uint64_t id)
{
	const struct shard_witness *leader = &quorum->claim.leader, *witness = id == self->id ? self : NULL;

	if (id == leader->id)
		return leader->round;
	for (unsigned i = 0; !witness && i < REPLICA_MEMBERS_MAX; i++)
		if (quorum->witnesses[i].id == id)
			witness = &quorum->witnesses[i];
	if (!witness || witness->term > leader->term)
		return 0;
	return witness->round < leader->round ? witness->round : leader->round;
}

/*
 * The first later leader has all entries that the claimant has committed, and so was elected in the claimant's latest
 * configuration or the one before. Its majority overlaps every majority of the claim's voters.
 */
uint64_t shard_quorum_round(const struct shard_quorum *quorum, const struct shard_witness *self)
{
	const struct shard_claim *claim = &quorum->claim;
	uint64_t rounds[REPLICA_MEMBERS_MAX], confirmed = 0;

	for (unsigned i = 0; i < claim->count; i++)
		rounds[i] = voter_round(quorum, self, claim->voters[i]);
	for (unsigned i = 0; i < claim->count; i++) {
		unsigned agreeing = 0;

		for (unsigned j = 0; j < claim->count; j++)
			agreeing += rounds[j] >= rounds[i];
		if (agreeing > claim->count / 2 && rounds[i] > confirmed)
			confirmed = rounds[i];
	}
	return confirmed;
}

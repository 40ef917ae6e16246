// SPDX-License-Identifier: GPL-2.0-or-later
/* The figures of the nodes' scrubs. Each node sends its own when they change, as a question that needs no answer. */
#include <string.h>
#include <unistd.h>

#include "porcupined/cluster/member/state.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/cursor.h"

#define QUESTION "\1scrub"

static struct member_scrub member_scrub_own(void)
{
	return (struct member_scrub){ (uint64_t)node_metric.scrub_ended, store_damage() };
}

static json_t *member_scrub_describe(const struct member_scrub *scrub)
{
	return json_pack("{s:o, s:I, s:I, s:I}", "last_pass",
			 scrub->last_pass ? json_integer((json_int_t)scrub->last_pass) : json_null(), "repaired",
			 (json_int_t)scrub->damage.repaired, "unrepaired", (json_int_t)scrub->damage.unrepaired, "lost",
			 (json_int_t)scrub->damage.lost);
}

json_t *member_scrub_describe_own(void)
{
	const struct member_scrub own = member_scrub_own();

	return member_scrub_describe(&own);
}

json_t *member_scrub_describe_node(struct member *member, uint64_t node)
{
	const struct member_peer *peer = member_peer_find(member, node);

	if (node == member->id)
		return member_scrub_describe_own();
	return peer && peer->scrub.received ? member_scrub_describe(&peer->scrub.theirs) : json_null();
}

bool member_has_damage(const struct member *member)
{
	bool found = store_damage().unrepaired || member->rejoin.active || *member->rejoin.due;

	for (unsigned i = 0; i < member->replicas.count; i++)
		found |= member->replicas.groups[i]->phase == GROUP_BROKEN;
	return found;
}

static void scrub_send(struct member_peer *peer, const struct member_scrub *own)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer body = { 0 };

	keel_buffer_le64(&body, 0); /* no query has this number */
	keel_buffer_append(&body, QUESTION, sizeof(QUESTION));
	keel_buffer_le64(&body, own->last_pass);
	keel_buffer_le64(&body, own->damage.repaired);
	keel_buffer_le64(&body, own->damage.unrepaired);
	if (keel_buffer_le64(&body, own->damage.lost))
		return;
	member_peer_send(peer, PEER_QUERY, body.data, body.len);
	peer->scrub.sent = *own;
	peer->scrub.linked_time = peer->linked_time;
}

void member_scrub_announce(struct member *member)
{
	const struct member_scrub own = member_scrub_own();

	member_check_thread(member);
	for (unsigned i = 0; i < member->peers.count; i++) {
		struct member_peer *peer = member->peers.all[i];

		if (!peer->link)
			continue;
		if (peer->scrub.linked_time != peer->linked_time || memcmp(&peer->scrub.sent, &own, sizeof(own)) != 0)
			scrub_send(peer, &own);
	}
}

bool member_scrub_receive(struct member_peer *peer, const struct peer_frame *frame)
{
	struct member_scrub theirs;
	const uint8_t *question;
	struct keel_cursor in;

	keel_cursor_init(&in, frame->body, frame->len);
	keel_cursor_skip(&in, sizeof(uint64_t));
	question = keel_cursor_take(&in, sizeof(QUESTION));
	if (frame->type != PEER_QUERY || !question || memcmp(question, QUESTION, sizeof(QUESTION)) != 0)
		return false;
	theirs.last_pass = keel_cursor_le64(&in);
	theirs.damage.repaired = keel_cursor_le64(&in);
	theirs.damage.unrepaired = keel_cursor_le64(&in);
	theirs.damage.lost = keel_cursor_le64(&in);
	peer->scrub.theirs = theirs;
	peer->scrub.received = keel_cursor_ok(&in);
	return true;
}

struct replica_search {
	uint16_t bucket;
	bool due;
};

static void replica_search(struct member *member, void *arg)
{
	struct replica_search *search = arg;
	const struct cluster_shard *shard = cluster_map_find_bucket(&member->map, search->bucket);
	const struct cluster_replica *replica = cluster_shard_find_node(shard, member->id);
	const struct member_group *group = member_group_find(member, shard->group);

	/* The repair of a broken store may take long, and the status shows it. */
	search->due = replica && replica->state == CLUSTER_REPLICA_READY && !(group && group->phase == GROUP_BROKEN);
}

bool member_replica_is_due(struct member *member, uint16_t bucket)
{
	struct replica_search search = { bucket, true };

	if (member->tiebreaker)
		return false;
	member_call(member, replica_search, &search);
	return search.due;
}

struct replicas_search {
	uint64_t group;
	bool up;
};

static void replicas_search(struct member *member, void *arg)
{
	struct replicas_search *search = arg;
	const struct cluster_shard *shard = member_placement(member, search->group);

	search->up = shard != NULL;
	for (unsigned i = 0; shard && i < shard->count; i++) {
		const uint64_t node = cluster_replica_node(shard->replicas[i].id);
		const struct member_peer *peer = member_peer_find(member, node);

		if (cluster_replica_is_tiebreaker(&member->map, shard->replicas[i].id))
			continue;
		search->up &= node == member->id || (peer && member_peer_is_up(peer));
		search->up &= shard->replicas[i].state == CLUSTER_REPLICA_READY;
	}
}

bool member_replicas_are_up(struct member *member, uint64_t group)
{
	struct replicas_search search = { group, false };

	member_call(member, replicas_search, &search);
	return search.up;
}

static void doubts_search(struct member *member, void *found)
{
	*(bool *)found = false;
	for (unsigned i = 0; i < member->replicas.count; i++) {
		const struct member_group *group = member->replicas.groups[i];

		if (group->id != CLUSTER_ROOT_GROUP)
			*(bool *)found |= group->doubts || (group->store && group->store->replica.doubts);
	}
}

int member_doubts_mark(const char *store, bool found)
{
	char path[PATH_MAX];

	if (found == member_file_exists(store, MEMBER_DIRECTORY, MEMBER_DOUBT))
		return 0;
	if (found)
		return member_file_write(store, MEMBER_DIRECTORY, MEMBER_DOUBT, "", 0);
	return unlink(member_path(path, store, MEMBER_DIRECTORY, MEMBER_DOUBT)) ? -errno : 0;
}

int member_doubts_save(struct member *member)
{
	bool found;

	return member_call(member, doubts_search, &found) ? member_doubts_mark(member->options.path, found) : 0;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A member's links to the other nodes. Unless stated otherwise, they belong to its thread. */
#ifndef PORCUPINED_CLUSTER_MEMBER_PEER_PEER_H
#define PORCUPINED_CLUSTER_MEMBER_PEER_PEER_H

#include "porcupined/cluster/member/peer/tally.h"
#include "porcupined/cluster/member/rejoin/rejoin.h"
#include "porcupined/cluster/placement/contact.h"
#include "porcupined/cluster/placement/health.h"
#include "porcupined/cluster/transport/link.h"
#include "tools/lib/keel/share.h"

#define STATUS_SHARED_MS 500   /* between statuses to a peer that shares a group */
#define STATUS_RELAXED_MS 2000 /* if this node only follows in those groups, and all are idle */
#define PEER_SILENT_MS 2000    /* after which a peer that owes a frame counts as down */
#define HANDSHAKE_MS 10000

struct member_peer_search {
	bool dial_failed;             /* since the fence was raised */
	char hint[PEER_ADDRESS_SIZE]; /* where it was last seen, by this node or another; or "" */
};

struct member_peer {
	struct member *member;
	uint64_t id;
	struct peer_link *link;
	bool dialed;    /* by this node */
	bool unproven;  /* the last link ended in silence, and no frame has come on a new one */
	bool unflushed; /* in member_peers.unflushed */
	LIST_ENTRY(member_peer) flush_link;
	uint64_t linked_time, heard_time;
	uint64_t expect_time;                /* since when it owes a frame, or 0 */
	uint64_t silence_time, relapse_time; /* when a link last ended in silence; when it was not the first */
	uint64_t missed_time;                /* since when its heartbeats have been missing on this link, or 0 */
	struct cluster_contact contact;
	unsigned search_turn; /* selects the nodes that are next asked to relay */
	uint64_t status_time, map_time;
	uint64_t report_time; /* of its last status */
	unsigned status_interval;
	bool relaxing;   /* this node's last status has announced the relaxed interval */
	bool relaxed;    /* the peer's has */
	bool status_due; /* at the end of this round */
	bool dialing;
	uint64_t dial_time;
	char address[PEER_ADDRESS_SIZE]; /* to dial next, or "" for the map's */
	struct member_peer_search search;
	struct member_peer_evidence evidence;
	struct member_peer_tally tally;
	struct member_peer_scrub scrub;
	struct cluster_report report;
	bool has_verdict; /* it is a member of the root group, and has sent its own */
	struct cluster_health verdict;
	unsigned replicas; /* these two are from its options, or 0 if it has not announced them */
	uint64_t settings_digest;
	unsigned version; /* that it supports, by its last status on this link; or 0 */
};

struct member_peers {
	struct member_peer **all; /* by rising id */
	unsigned count;
	bool outdated;                      /* the table has not followed the map yet */
	LIST_HEAD(, member_peer) unflushed; /* whose links got frames in this round */
	bool statuses_due;                  /* a peer has status_due */
	uint64_t spread_index[2];           /* the map's index at the last two slow ticks, oldest first */
};

struct member_listener {
	int fd;
	struct event *event;
	struct keel_share_pool accepted; /* connections that are being set up, or carry a copy */
	unsigned tasks;
};

struct member_queries {
	LIST_HEAD(, member_query) waiting;
	uint64_t number;
	unsigned answering; /* tasks for the queries of peers */
};

/* The search for moved peers. Private to locate.c. */
struct member_search {
	bool locating, addresses_changed;
	uint64_t locate_time;
	unsigned locate_turn;
};

/* The node's load since the last slow tick, for its report. */
struct member_meter {
	_Atomic uint64_t apply_us, apply_count; /* of the commands that stores have applied */
	uint64_t commit_us, commit_count;       /* of the journal */
	uint64_t cpu_us, time;                  /* at that tick */
	uint32_t bucket_commands[CLUSTER_BUCKETS];
};

/* peers.c */
struct member_peer *member_peer_find(struct member *member, uint64_t id);
/* The first counts only the peer's own link, the second also a relay. */
bool member_peer_is_linked(const struct member_peer *peer);
bool member_peer_is_up(const struct member_peer *peer);
/* Whether the peer accepts new links, but they carry no frame or go silent again. */
bool member_peer_keeps_failing(const struct member_peer *peer);
/* Brings the table of peers in line with the map. Returns 0 or -ENOMEM. */
int member_peers_update(struct member *member);
/* Notes that the peer should send a frame soon; otherwise it is asked for one, and then counts as down. */
void member_peer_expect(struct member_peer *peer);
void member_peer_attach(struct member_peer *peer, struct peer_stream *stream, bool dialed);
void member_peer_send(struct member_peer *peer, enum peer_type type, const void *body, size_t len);
/* The same through 'relay', or on the peer's own link if that is NULL. */
void member_peer_send_through(struct member_peer *peer, struct member_peer *relay, enum peer_type type,
			      const void *body, size_t len);
/* Returns false for a malformed frame. */
bool member_frame_receive(struct member_peer *peer, const struct peer_frame *frame);
void member_peers_tick(struct member *member);
void member_peers_flush(struct member *member);
void member_peers_close(struct member *member);
void member_peers_free(struct member *member);
void member_send_raft(void *group, const struct replica_message *message);
void member_send_forward(void *group, const struct shard_message *message);
void member_log_refusal(const char *address, const char *why);

/* relay.c */
/* A frame that is being appended to a link. */
struct member_frame {
	struct keel_buffer *out;
	size_t start;
	bool relayed;
};
/* The peer through which frames for this one go, or NULL if they take its own link. */
struct member_peer *member_peer_relay(struct member_peer *peer);
/* Returns false if the frame must be dropped. Otherwise the caller appends it to frame->out, and ends it. */
bool member_frame_begin(struct member_frame *frame, struct member_peer *peer, struct member_peer *relay);
void member_frame_end(struct member_frame *frame);
/* Returns false for a malformed frame. */
bool member_relay_receive(struct member_peer *relay, const struct peer_frame *frame);
/* Notes that something waits for the peer's answer. Returns false if that is overdue. */
bool member_peer_await(struct member_peer *peer);
/* Pings the peer, or looks for a relay, if that is due. */
void member_contact_tick(struct member_peer *peer);

/* hello.c: on a task's thread. Both return 0, or -errno with stream->error; -ENOPROTOOPT: the peer is too old. */
int member_hello_send(struct peer_stream *stream, const char *own_address);
/* Gives the address that the peer has announced. */
int member_hello_answer(struct peer_stream *stream, char address[PEER_ADDRESS_SIZE]);

/* connect.c */
int member_listen(struct member *member, struct keel_buffer *error);
void member_dial(struct member_peer *peer);
/* For tasks: connects to a node of the map, and checks that it is that node. */
int member_connect(struct member *member, struct peer_stream *stream, uint64_t id, const char *address,
		   enum peer_service service);
const char *member_peer_address(const struct member_peer *peer);

/* locate.c */
/* Before the thread runs, once it has its peers. */
void member_addresses_load(struct member *member);
/* The peer was reached at that address, or has announced it. */
void member_address_confirm(struct member_peer *peer, const char *address);
/* Follows the map's new addresses. A peer that is renamed by a reload keeps its link, so no dial would notice. */
void member_addresses_review(struct member *member, const struct cluster_map *previous);
/* A connection has failed: the next one goes to the other of the map's address and the hint. */
void member_address_rotate(struct member_peer *peer);
void member_locate_tick(struct member *member);
/* On a task's thread: answers QUESTION_LOCATE. */
void member_locate_answer(struct member *member, const char *ids, struct keel_buffer *answer);

/* query.c */
/* Any other thread. 'type' is that of the question's frame. Returns 0, -ECANCELED, or -ENOTCONN if it was not sent. */
int member_ask(struct member *member, uint64_t node, enum peer_type type, const void *question, size_t len,
	       struct keel_buffer *answer);
/* Returns false for a malformed frame. */
bool member_query_receive(struct member_peer *peer, const struct peer_frame *frame);
/* Ends the queries that have no answer left to wait for. */
void member_queries_review(struct member *member);
/* Stops waiting for the peer's answers to the queries so far. */
void member_queries_forget(struct member_peer *peer);

/* report.c */
/* The free bytes below which this node takes no new mail. */
uint64_t member_reserve(const struct member *member);
/* Updates member->full and the free bytes of the report. */
void member_disk_measure(struct member *member);
/* Measures the node's load, and the rates and lag of its replicas. */
void member_load_measure(struct member *member);
/* Rebuilds member->report. Returns whether a replica has changed its role or state. */
bool member_report_update(struct member *member);

/* status.c */
/* Sets how often each peer gets this node's status. */
void member_status_plan(struct member *member);
/* Sends the statuses that are due; with 'urgent', to every peer that follows this node's replicas. */
void member_status_tick(struct member *member, bool urgent);
/* Sends those that status_due asks for. */
void member_status_flush(struct member *member);
/* 'relay' as for member_peer_send_through(). */
void member_status_send(struct member_peer *peer, struct member_peer *relay, bool ping);
/* The longest time between the statuses of a peer that shares a group. */
unsigned member_status_period(const struct member_peer *peer);
bool member_peer_shares_group(const struct member_peer *peer);
/* The greatest version that the sender of a status supports. It is 0 for a release before 0.4.0. */
unsigned member_status_version(const void *body, size_t len);
/* Returns false for a malformed frame. */
bool member_status_receive(struct member_peer *peer, const struct peer_frame *frame);

/* outcomes.c */
void member_outcomes_tick(struct member *member);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Copying a group's state, on a connection of its own. The receiver sends the group. The sender answers with its offer,
 * the progress of the copy, and the map or the store's snapshot.
 *
 * With COPY_RESUME, the receiver answers the progress with the least one that it needs, or with COPY_DECLINED if it
 * takes only the offer. The sender then sends COPY_WAIT while it compacts, and COPY_READY before the snapshot.
 */
#ifndef PORCUPINED_CLUSTER_MEMBER_COPY_COPY_H
#define PORCUPINED_CLUSTER_MEMBER_COPY_COPY_H

#include "porcupined/cluster/member/replica/group.h"
#include "porcupined/store/backup/snapshot.h"

#define COPY_TIMEOUT_MS 60000

/* Flags in the request. */
#define COPY_PLAIN (UINT64_C(1) << 63) /* only the store, from any replica */
#define COPY_RESUME (UINT64_C(1) << 62)

#define COPY_DECLINED UINT64_MAX
enum { COPY_WAIT, COPY_READY };

/* Private to copy.c; any thread. */
struct member_copies {
	_Atomic uint64_t clocks[2]; /* pace the bytes that copies receive and send */
};

/* A snapshot's stream over a connection, paced by cluster.copy_rate. */
struct copy_channel {
	struct store_stream snapshot;
	struct member_donors donors; /* of the receiver */
	struct member *member;
	struct member_group *group; /* NULL for a plain copy that is received */
	struct peer_stream *stream;
	bool receives;
};

void copy_channel_init(struct copy_channel *channel, struct member *member, struct member_group *group,
		       struct peer_stream *stream, bool receives);
/*
 * On the member's thread. A joining replica lets another retire, which may have the only intact copy of a message. A
 * voter that has fallen behind takes its copy in any case, since the majority may need it.
 */
bool copy_must_be_complete(const struct member_group *group, uint64_t node);
int copy_number_send(struct peer_stream *stream, uint64_t number);
int copy_number_receive(struct peer_stream *stream, uint64_t *number);
/* Sleeps, unless the member or the group, which may be NULL, stops. Returns 0 or -ECANCELED. */
int copy_pause(struct member *member, const struct member_group *group, unsigned ms);

/* For the other parts of the member. */
void member_fetch(void *group, uint64_t leader);
int member_install(void *group, uint64_t index);
/* Starts the copies that member_fetch() has noted. */
void member_fetch_start(struct member_group *group);
/* For a running replica: removes the files of an interrupted copy. */
void member_fetch_tidy(struct member_group *group);
int member_copy_serve(struct member *member, struct peer_stream *stream, uint64_t peer);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The simulator's second scenario, in which each replica runs inside a real shard. */
#ifndef TESTS_SIM_SHARD_H
#define TESTS_SIM_SHARD_H

#include "tests/sim/sim.h"

/* member.c: a shard with its machine. The machine's state is a number of commands of the group's ledger. */
int member_start(struct sim_replica *member, char error[REPLICA_ERROR_SIZE]);
/* Loses any part of the state that is not durable. */
void member_crash(struct sim_replica *member);
void member_checkpoint(struct sim_replica *member);
void member_receive_forward(struct sim_node *node, const struct keel_buffer *frame);
/* The source's side of a copy: sets the offer and the number of commands in the copy. */
int member_offer(struct sim_replica *source, uint64_t to, struct replica_message *offer, uint64_t *commands);
int member_fetch_end(struct sim_replica *member, const struct replica_message *offer, uint64_t commands);

/* ledger.c: requests, and the checks of their outcomes */
uint64_t ledger_length(const struct sim_group *group);
/* The log index of the last of the first 'commands' commands, or 0. */
uint64_t ledger_progress(const struct sim_group *group, uint64_t commands);
/* A length of 0 makes a barrier. */
void ledger_submit(struct sim_replica *member, size_t len);
/* A barrier without a log entry. */
void ledger_read(struct sim_replica *member);
void ledger_apply(struct sim_replica *member, uint64_t index, const void *command, size_t len,
		  struct shard_request *request);
void ledger_end(struct sim_replica *member, struct shard_request *request, int error);
void ledger_exit(struct sim *sim);

/* roster.c: the cluster's map, and the nodes that join and leave */
void roster_found(struct sim *sim);
/* Lets empty nodes join and departed ones be wiped, and has every leader take a step of its plan. */
void roster_step(struct sim *sim);
/* Marks the node's members as leaving. Returns false if another departure has not ended. */
bool roster_leave(struct sim_node *node);
/* Requires that the membership converges, and that requests then succeed on every member. */
void roster_expect_progress(struct sim *sim);

#endif

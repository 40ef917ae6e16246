/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Learning through the broker: the distinct operations that a group's clients were permitted in learn mode, kept in
 * learned/GROUP.jsonl, and the policy that allows them.
 */
#ifndef JVM_BROKER_BROKER_CENTRAL_LEARNING_H
#define JVM_BROKER_BROKER_CENTRAL_LEARNING_H

#include "jvm-broker/broker/central/group.h"

#define LEARNING_NEEDS_MAX 50000 /* of one group */

/* 'known' caches the files, by group. Takes a client's records, if its group is in learn mode. Returns 0 or -errno. */
int learning_add(json_t *known, const struct state *state, const char *group, const json_t *records);
/* Appends the policy that learning began with, and the learned statements. Returns 0, or -errno with error. */
int learning_write(json_t *known, const struct state *state, const char *group, struct keel_buffer *out,
		   struct keel_buffer *error);

#endif

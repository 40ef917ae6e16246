/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Learning through the broker: the distinct operations that a group's clients were permitted in learn mode, kept in
 * learned/GROUP.jsonl, and the policy that allows them.
 */
#ifndef JVM_BROKER_BROKER_CENTRAL_LEARNING_H
#define JVM_BROKER_BROKER_CENTRAL_LEARNING_H

#include "jvm-broker/broker/central/group.h"

#define LEARNING_NEEDS_MAX 50000 /* of one group */

/* The group's file, to free(). */
char *learning_path(const struct state *state, const char *group);
/*
 * 'known' caches the files, by group. If the group is in learn mode, appends the lines that a client's records add to
 * its file. They count as stored from then on, until learning_forget. Returns 0 or -errno.
 */
int learning_add(json_t *known, const struct state *state, const char *group, const json_t *records,
		 struct keel_buffer *lines);
/* After lines could not be stored: the file is read again. */
void learning_forget(json_t *known, const char *group);
/* Appends the policy that learning began with, and the learned statements. Returns 0, or -errno with error. */
int learning_write(json_t *known, const struct state *state, const char *group, struct keel_buffer *out,
		   struct keel_buffer *error);

#endif

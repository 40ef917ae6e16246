/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How much one address or user may ask of this node: a user's sessions at one time, messages and failed logins a minute (each a bucket that refills evenly).
 * Thread-safe.
 */
#ifndef PORCUPINED_NET_LIMITS_H
#define PORCUPINED_NET_LIMITS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct limits;

/* 0 or -ENOMEM. */
int limits_new(struct limits **out);
void limits_free(struct limits **limits);
/* A session of key begins. each: most sessions of this key (0 = no limit). False: too many, nothing was counted. limits_leave() is due
 * for each true. */
bool limits_enter(struct limits *limits, uint64_t key, uint64_t each);
void limits_leave(struct limits *limits, uint64_t key);
enum limits_kind { LIMITS_MESSAGES, LIMITS_FAILURES, LIMITS_KINDS };
/* One more of a kind for key. now: monotonic milliseconds. per_minute: 0 = no limit. False: too many. */
bool limits_take(struct limits *limits, uint64_t key, enum limits_kind kind, uint64_t now, uint64_t per_minute);
/* Undoes a limits_take() that was true. */
void limits_refund(struct limits *limits, uint64_t key, enum limits_kind kind, uint64_t per_minute);
/* Would limits_take() be true? */
bool limits_left(struct limits *limits, uint64_t key, enum limits_kind kind, uint64_t now, uint64_t per_minute);

#endif

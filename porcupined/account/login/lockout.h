/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The offices whose logins this node has deferred for their neighbours' failures; see guess.h. Any thread. */
#ifndef PORCUPINED_ACCOUNT_LOGIN_LOCKOUT_H
#define PORCUPINED_ACCOUNT_LOGIN_LOCKOUT_H

#include "porcupined/node/origin.h"
#include "porcupined/node/problem/set.h"

/* 'limit' is the static name of the setting that has deferred the login. */
void lockout_note(const struct origin *origin, const char *user, const char *limit);
/* Adds a finding for each office with a recent lockout. 'node' is this node's name. */
void lockouts_examine(const struct rules *rules, const char *node, struct problem_set *findings);

#endif

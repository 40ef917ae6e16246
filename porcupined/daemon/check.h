/* SPDX-License-Identifier: GPL-2.0-or-later */
/* porcupined --check: the files that a start would open, and the milters. */
#ifndef PORCUPINED_DAEMON_CHECK_H
#define PORCUPINED_DAEMON_CHECK_H

#include "tools/lib/keel/preflight.h"

struct node_settings;

int daemon_check(const struct keel_preflight *check, const void *settings);
/* Returns 0 if the password files are readable, or -errno with error. */
int daemon_check_passwords(const struct node_settings *s, struct keel_buffer *error);

#endif

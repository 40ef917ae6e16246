/* SPDX-License-Identifier: GPL-2.0-or-later */
/* porcupined --check: the files that a start would open. */
#ifndef PORCUPINED_DAEMON_CHECK_H
#define PORCUPINED_DAEMON_CHECK_H

#include "tools/lib/keel/preflight.h"

int daemon_check(const struct keel_preflight *check, const void *settings);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* jvm-broker --check: the files that a start would open. */
#ifndef JVM_BROKER_BROKER_CHECK_H
#define JVM_BROKER_BROKER_CHECK_H

#include "tools/lib/keel/preflight.h"

int broker_check(const struct keel_preflight *check, const void *settings);

#endif

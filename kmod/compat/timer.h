/* SPDX-License-Identifier: GPL-2.0-only */
/* from_timer() was renamed in 6.16. */
#ifndef OSNC_KMOD_COMPAT_TIMER_H
#define OSNC_KMOD_COMPAT_TIMER_H

#include <linux/timer.h>

#ifndef timer_container_of
#define timer_container_of from_timer
#endif

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The copy of the settings with which a daemon has last started, for a start whose settings file is unusable. */
#ifndef KEEL_SERVICE_LAST_GOOD_H
#define KEEL_SERVICE_LAST_GOOD_H

#include "tools/lib/keel/service.h"

/* Brings the copy up to date, or removes it if the daemon wants none of these settings. Logs a failure. */
void keel_service_last_good_keep(const struct keel_service_face *face, const void *settings);
/* Whether there is a copy, and it holds other settings than these. */
bool keel_service_last_good_differs(const struct keel_service_face *face, const void *settings);

#endif

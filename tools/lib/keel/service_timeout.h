/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Extends systemd's start timeout for as long as the daemon keeps using CPU time, as it does during a long recovery.
 * A start that blocks still times out. After the start, the same extends the watchdog's timeout.
 */
#ifndef KEEL_SERVICE_TIMEOUT_H
#define KEEL_SERVICE_TIMEOUT_H

#include <pthread.h>

struct keel_service_timeout {
	pthread_t thread;
	int stop; /* eventfd; -1 without a thread */
};

/* Does nothing unless a service manager expects notifications. */
void keel_service_timeout_start(struct keel_service_timeout *timeout);
void keel_service_timeout_stop(struct keel_service_timeout *timeout);

#endif

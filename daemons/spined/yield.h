/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides which traffic a router extension must leave to the host stack, and explains why. */
#ifndef SPINED_YIELD_H
#define SPINED_YIELD_H

#include <jansson.h>

#include "daemons/spined/route/host.h"
#include "daemons/spined/settings.h"

/* The devices of one router with their masks of enum osnc_spine_stack. */
struct yield_devices {
	struct yield_device {
		uint32_t index;
		uint32_t stack;
	} ingress, port[ROUTE_YIELD_PORTS];
	size_t ports;
	uint32_t yieldable; /* the features that the loaded spine.ko can look for; asking for another is a fault */
};

/* Returns the traffic to leave to the host. If reasons is not NULL, appends one string per cause to that array. */
struct route_yield yield_decide(const struct yield_devices *devices, const struct spined_settings *settings,
				json_t *reasons);

#endif

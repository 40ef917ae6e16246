/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gathers the facts and the DNS answers for zone_check(). Main thread. */
#ifndef PORCUPINED_DISCOVERY_DOMAIN_CHECK_H
#define PORCUPINED_DISCOVERY_DOMAIN_CHECK_H

#include "porcupined/node/command/principal.h"
#include "porcupined/node/node.h"

/* Ends the call within 15 seconds. The domain is canonical. principal may be NULL. */
void domain_check_start(struct keel_control_call *call, const struct principal *principal, const struct node *node,
			const char *domain);
/* Fails all calls in flight: they need the event loop, which does not run while the services halt. */
void domain_check_cancel(void);

#endif

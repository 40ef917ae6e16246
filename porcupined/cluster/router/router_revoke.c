// SPDX-License-Identifier: GPL-2.0-or-later
/* Ending the watches of buckets whose history has been cut short. */
#include "porcupined/cluster/router/router_state.h"

void mail_router_revoke(struct mail *mail, uint16_t first, uint16_t last)
{
	struct router *router = router_of(mail);

	router_check_thread(router);
	for (unsigned bucket = first; bucket <= last; bucket++) {
		for (struct router_hold *hold = router_binding_holds(router, (uint16_t)bucket); hold;
		     hold = LIST_NEXT(hold, link)) {
			if (!hold->watch)
				continue;
			pthread_mutex_lock(&hold->lock);
			if (hold->watch->request)
				hold->watch->request->notify(hold->watch->request, STORE_MAILBOX_GONE, NULL);
			pthread_mutex_unlock(&hold->lock);
		}
	}
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The values that the core and the web fronts exchange. The functions are as those of mail/codec.h. */
#ifndef PORCUPINED_LINK_WEB_H
#define PORCUPINED_LINK_WEB_H

#include "porcupined/link/link.h"
#include "porcupined/node/command/verb.h"
#include "porcupined/node/command/visit.h"
#include "porcupined/node/site/site.h"

#define WEB_NODE_NAME_SIZE 256

/* What a port serves. The console and the metrics are those of the front "console". */
enum web_service {
	WEB_PORTAL = 1,
	WEB_FILES = 2, /* the settings for clients, and the MTA-STS policy */
	WEB_UNSUBSCRIBE = 4,
	WEB_CHALLENGE = 8,
	WEB_REDIRECT = 16, /* to HTTPS */
	WEB_CONSOLE = 32,  /* with the API */
	WEB_METRICS = 64,

	WEB_PUBLIC = WEB_PORTAL | WEB_FILES | WEB_UNSUBSCRIBE | WEB_CHALLENGE,
};

/* The reply to LINK_WEB_SETUP. The commands follow, until its end. */
struct web_setup {
	uint64_t connections_max;
	uint32_t https_port;      /* of web.listen, or 0 */
	char overview_cookie[32]; /* its name */
};

void link_code_web_setup(struct codec *c, struct web_setup *setup);
/* Without the function. */
void link_code_verb(struct codec *c, struct admin_verb *verb);
void link_code_visit_request(struct codec *c, struct visit_request *request);
void link_code_visit_reply(struct codec *c, struct visit_reply *reply);
/* What a client or a sender may learn of it. A reader starts from a zeroed one, and owes site_exit(). */
void link_code_site(struct codec *c, struct site *site);

#endif

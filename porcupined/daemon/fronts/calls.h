/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state of the calls that end later. */
#ifndef PORCUPINED_DAEMON_FRONTS_CALLS_H
#define PORCUPINED_DAEMON_FRONTS_CALLS_H

#include "porcupined/daemon/fronts/front.h"
#include "porcupined/mail/wire/request.h"
#include "porcupined/node/callout.h"

struct front_mail_call {
	struct front_call call;
	struct codec_memory memory;
	struct link_mail head;
	union mail_request request;
	struct mail_body body;
};

struct front_job_call {
	struct front_call call;
	struct keel_worker_job job;
	struct rules *rules;
	struct store_account account;
	const char *texts[2];
	int result;
};

struct front_callout_call {
	struct front_call call;
	struct callout callout;
};

struct front_dns_call {
	struct front_call call;
	bool is_for_milter;
};

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The requests of the kinds of node/confined_task.h. The reply to each begins with its error. */
#ifndef PORCUPINED_LINK_TASK_H
#define PORCUPINED_LINK_TASK_H

#include "porcupined/filter/dkim/dkim.h"
#include "porcupined/link/link.h"
#include "porcupined/mail/clock_reading.h"
#include "porcupined/mail/queue/queue.h"

struct job {
	struct node *node;
	const struct rules *rules;
	const struct store_account *queue;
	struct store_message message;   /* the entry */
	const char *sender, *recipient; /* not quoted; the recipient as accepted, with its detail */
	struct queue_entry entry;
	uint64_t now;               /* Unix seconds, at its start */
	struct clock_reading clock; /* the cluster's, which only the core can read */
	bool is_refused; /* set by a job that fails with -ENOENT, -EACCES or -EDQUOT: its entry bounces at once */
};

/* The reply goes on with a flag: the job has been refused for good. */
struct link_job {
	struct job job;
	struct store_account queue;
};

/* The reply goes on with the text of report_summary_publish(). */
struct link_digest_request {
	struct store_account queue;
	struct store_message message;
	bool seven_bit;
};

struct link_digest {
	struct dkim_digest value;
	int64_t growth; /* bytes that folding and conversion add */
};

struct link_reports {
	struct store_account account; /* its ID is zero if there is none */
	const char *domain;
	uint64_t now;
	uint32_t days;
};

void link_code_job(struct codec *c, struct link_job *job);
void link_code_reports(struct codec *c, struct link_reports *reports);
void link_code_digest_request(struct codec *c, struct link_digest_request *request);
void link_code_digest(struct codec *c, struct link_digest *digest);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How the reporter turns the reports of all nodes into the list of problems. For problem_watch.c, under its lock. */
#ifndef PORCUPINED_JOBS_PROBLEM_PROBLEM_ASSESS_H
#define PORCUPINED_JOBS_PROBLEM_PROBLEM_ASSESS_H

#include "porcupined/node/problem/list.h"
#include "porcupined/node/rules.h"

#define PROBLEM_FRESH_MS 30000 /* of a node's findings, and of the list that a reporter gives out */

struct problem_state {
	struct problem_list list;
	json_t *reports;        /* of a reporter, by node */
	char outage[512];       /* see result_review_outage() */
	int64_t shared_failure; /* of a reporter: when incoming mail last failed on several nodes; Unix milliseconds */
	uint64_t settled;       /* mail_now() from which the list has what the other nodes know */
};

/* Updates the state. 'findings' has those that only the reporter makes, and gets all others. */
void problem_assess(struct problem_state *state, const struct rules *rules, json_t *status,
		    struct problem_set *findings);

#endif

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/jobs/tally_save.h"

#include "porcupined/cluster/admin/cluster.h"
#include "porcupined/node/node.h"
#include "porcupined/node/tally_file.h"

#define INTERVAL_DELAYS 5 /* ten minutes, as shipped */

/* A full disk is a problem of its own, so the job never fails. */
static enum job_outcome save_step(struct job_step *step)
{
	tally_files_save(step->node->tally, step->node->member_options->path);
	return JOB_DONE;
}

static uint64_t save_interval_get(const struct rules *rules)
{
	return INTERVAL_DELAYS * (uint64_t)rules->problems.delay_ms;
}

const struct job_type tally_save_job = { .name = "contacts-save",
					 .summary = "Saves the known clients and the correspondents.",
					 .interval_get = save_interval_get,
					 .delay_ms = UINT32_MAX,
					 .step = save_step };

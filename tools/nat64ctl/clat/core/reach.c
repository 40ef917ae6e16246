// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/clat/core/clat.h"

#define ROUND_INTERVAL 1000
#define RECHECK_INTERVAL 10000
#define SILENT_ROUNDS 3 /* after which a router that answers neither address is trusted */
#define HOST_ANSWERS 2  /* without one for the CLAT: a single loss proves nothing */

void clat_reach_start(struct clat_reach *reach, uint64_t now)
{
	*reach = (struct clat_reach){ .result = CLAT_REACH_PENDING, .probe_at = now };
}

bool clat_reach_step(struct clat_reach *reach, bool clat_answered, bool host_answered, uint64_t now)
{
	if (reach->result == CLAT_REACH_PASSES)
		return false;
	if (clat_answered) {
		reach->result = CLAT_REACH_PASSES;
		return false;
	}
	reach->host_answers += host_answered;
	if (now < reach->probe_at)
		return false;
	if (reach->host_answers >= HOST_ANSWERS) {
		reach->result = CLAT_REACH_BLOCKED;
	} else if (reach->rounds >= SILENT_ROUNDS) {
		reach->result = CLAT_REACH_PASSES;
		return false;
	}
	reach->rounds++;
	reach->probe_at = now + (reach->result == CLAT_REACH_BLOCKED ? RECHECK_INTERVAL : ROUND_INTERVAL);
	return true;
}

uint64_t clat_reach_deadline(const struct clat_reach *reach)
{
	return reach->result == CLAT_REACH_PASSES ? CLAT_NEVER : reach->probe_at;
}

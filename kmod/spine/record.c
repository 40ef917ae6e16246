// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/record.h"

#include <linux/jhash.h>
#include <linux/ratelimit.h>
#include <linux/sched.h>
#include <linux/timekeeping.h>
#include <net/netlink.h>

#include "kmod/spine/policy.h"

#define RECORDS_MAX 1000 /* a second */
#define SEEN_SLOTS 256

static atomic_t lost = ATOMIC_INIT(0);

static int send(const struct osnc_access_record *record, const char *symbol)
{
	struct sk_buff *message = spine_policy_message(OSNC_ACCESS_CMD_RECORD, GFP_ATOMIC);

	if (message && !nla_put(message, OSNC_ACCESS_ATTR_RECORD, sizeof(*record), record) &&
	    (!symbol || !nla_put_string(message, OSNC_ACCESS_ATTR_NAME, symbol)) &&
	    !nla_put_u32(message, OSNC_ACCESS_ATTR_LOST, (u32)atomic_read(&lost)))
		return spine_policy_send(message);
	nlmsg_free(message);
	return -ENOMEM;
}

/* May err either way when hashes collide or CPUs race. Functions or devices can share one target. */
static bool record_is_first(const struct osnc_access_record *record, const char *symbol)
{
	static u32 seen[SEEN_SLOTS];
	u32 hash = jhash_3words(record->source, record->target, record->operation, record->generation);

	if (symbol)
		hash = jhash(symbol, strlen(symbol), hash);
	if (READ_ONCE(seen[hash % SEEN_SLOTS]) == hash)
		return false;
	WRITE_ONCE(seen[hash % SEEN_SLOTS], hash);
	return true;
}

void spine_record(struct osnc_access_record *record, const char *symbol)
{
	/* says nothing itself */
	static struct ratelimit_state limit =
		RATELIMIT_STATE_INIT_FLAGS(limit, HZ, RECORDS_MAX, RATELIMIT_MSG_ON_RELEASE);
	/* a limit of their own, so that a decision for every packet does not cost a rare one its record */
	static struct ratelimit_state first_limit =
		RATELIMIT_STATE_INIT_FLAGS(first_limit, HZ, RECORDS_MAX, RATELIMIT_MSG_ON_RELEASE);
	struct ratelimit_state *budget = record_is_first(record, symbol) ? &first_limit : &limit;

	record->time = ktime_get_ns();
	if (in_task()) {
		record->process = (u32)current->tgid;
		get_task_comm(record->command, current);
	}
	if (!__ratelimit(budget) || send(record, symbol))
		atomic_inc(&lost);
}

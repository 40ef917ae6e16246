// SPDX-License-Identifier: GPL-2.0-or-later
/* Reporting the hand-overs that fail: in the log, in a gauge, and for the cluster's status. */
#include <errno.h>

#include "porcupined/cluster/handover/plan.h"
#include "porcupined/cluster/handover/state.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/log.h"

const char *handover_strerror(int error)
{
	switch (-error) {
	case EAGAIN:
	case ETIMEDOUT:
	case ENOTCONN:
		return "the recipient's shard has no majority or does not answer";
	case ENOSPC:
		return "the recipient's shard, or the sending node, is short of disk space";
	case EBADMSG:
		return "the sending node's copy is damaged; run porcupinectl scrub there";
	default:
		return strerror(-error);
	}
}

void trouble_note(struct handover_trouble *trouble, const struct leader *leader, uint16_t bucket, int error,
		  uint64_t started)
{
	static struct keel_log_limit limit = { .burst = 3, .interval = 60 };

	keel_count(&node_metric.handover_failures);
	/* No faults: an earlier attempt has arrived after all, the shard has split, or this node is stopping. */
	if (error == -EEXIST || error == -EREMOTE || error == -ECANCELED)
		return;
	if (trouble->error)
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot hand mail over to its shard; retrying",
				 "from-bucket", KEEL_N(leader->outbox.bucket), "to-bucket", KEEL_N(bucket), "why",
				 handover_strerror(error), NULL);
	else
		trouble->since = started;
	trouble->error = error;
}

/* The recipient's text ends before its filing, or the fields of a queue entry. */
static int entry_describe(const struct store_hidden_entry *entry, void *arg)
{
	struct handover_stuck *row = arg;
	size_t n = 0;

	for (size_t at = HANDOVER_LABEL_LENGTH; at < entry->delivered_to_len; at++) {
		if ((uint8_t)entry->delivered_to[at] < ' ' || n + 1 == sizeof(row->recipient))
			break;
		row->recipient[n++] = entry->delivered_to[at];
	}
	row->size = entry->message.size;
	row->date = entry->message.date;
	return 1;
}

void stuck_add(struct stuck_list *list, const struct leader *leader, const struct handover_trouble *trouble,
	       const struct handover_item *items, size_t n)
{
	struct handover_stuck row = { .count = n, .error = trouble->error };

	if (!n || !trouble->error || mail_now() < trouble->since + HANDOVER_STUCK_MS)
		return;
	list->count += n;
	if (list->rows.len >= HANDOVER_STUCK_MAX * sizeof(row))
		return;
	row.bucket = items->bucket;
	if (store_each_hidden(leader->replica->store, STORE_OUTBOX, leader->outbox.bucket, items->lsn - 1,
			      entry_describe, &row) > 0)
		keel_buffer_append(&list->rows, &row, sizeof(row));
}

static void lanes_report(const struct leader *leader, struct stuck_list *list)
{
	for (unsigned bucket = 0; bucket < STORE_BUCKETS;) {
		const struct handover_lane *lane = handover_schedule_find(&leader->schedule, (uint16_t)bucket);
		size_t n;
		const struct handover_item *items = handover_lane_items(lane, &n);

		stuck_add(list, leader, &lane->trouble, items, n);
		bucket = lane->last + 1u;
	}
}

void stuck_publish(struct handover *handover)
{
	struct stuck_list list = { 0 };

	keel_owner_check(&handover->owner);
	for (const struct leader *leader = handover->leaders; leader; leader = leader->next) {
		deferred_report(leader, &list);
		lanes_report(leader, &list);
	}
	pthread_mutex_lock(&handover->lock);
	keel_buffer_free(&handover->stuck);
	handover->stuck = list.rows;
	pthread_mutex_unlock(&handover->lock);
	keel_gauge_set(&node_metric.handover_stuck, (int64_t)list.count);
}

int handover_stuck_list(struct mail *mail, struct keel_buffer *rows)
{
	struct handover *handover = KEEL_CONTAINER_OF(mail, struct handover, mail);
	int ret;

	pthread_mutex_lock(&handover->lock);
	ret = keel_buffer_append(rows, handover->stuck.data, handover->stuck.len);
	pthread_mutex_unlock(&handover->lock);
	return ret;
}

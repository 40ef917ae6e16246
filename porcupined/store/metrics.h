/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PORCUPINED_STORE_METRICS_H
#define PORCUPINED_STORE_METRICS_H

/* X(KIND, field, name, help): the one list of the store's metrics. */
#define STORE_METRICS(X)                                                                                               \
	X(COUNTER, commits, "porcupined_store_commits_total", "Group commits (one fdatasync each)")                   \
	X(COUNTER, transactions, "porcupined_store_transactions_total", "Transactions made durable")                  \
	X(COUNTER, written, "porcupined_store_written_bytes_total", "Bytes written to segments, footers included")    \
	X(COUNTER, failures, "porcupined_store_failures_total", "Group commits that failed; their segment was abandoned") \
	X(COUNTER, damaged, "porcupined_store_damaged_total", "Records found damaged, at start or when read")         \
	X(COUNTER, repaired, "porcupined_store_repaired_total", "Damaged records that were repaired")                 \
	X(GAUGE, unrepaired, "porcupined_store_unrepaired_records", "Damaged records that are not repaired")          \
	X(GAUGE, lost, "porcupined_store_lost_records", "Damaged records of which no replica has an intact copy")     \
	X(COUNTER, spilled, "porcupined_store_spilled_total", "Message bodies that went through a spill file")        \
	X(COUNTER, indexed, "porcupined_store_indexed_total", "Transactions applied to the index")                    \
	X(COUNTER, compactions, "porcupined_store_compactions_total", "Compaction runs that replaced segments")       \
	X(COUNTER, freed, "porcupined_store_freed_bytes_total", "Bytes freed by compaction")                          \
	X(GAUGE, mail_bytes, "porcupined_store_mail_bytes", "Size of the messages in the mailboxes of this node's stores") \
	X(GAUGE, kept_bytes, "porcupined_store_kept_bytes", "Size of the deleted messages that this node's stores keep for undelete") \
	X(GAUGE, used_bytes, "porcupined_store_used_bytes", "Disk space of the segments and indexes, without preallocated space") \
	X(GAUGE, dead_bytes, "porcupined_store_dead_bytes", "Part of the used space that compaction can reclaim") \
	X(GAUGE, body_memory, "porcupined_store_body_memory_bytes", "Bytes of message bodies held in memory")         \
	X(GAUGE, index_backlog, "porcupined_store_index_backlog", "Transactions durable but not yet in the index")    \
	X(HISTOGRAM, sync, "porcupined_store_sync_seconds", "Time of write and fdatasync of a group commit")          \
	X(HISTOGRAM, commit, "porcupined_store_commit_seconds", "Time from submitting a transaction until it is durable")

#endif

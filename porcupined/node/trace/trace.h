/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A node's trace files. Each stream has a current file and its predecessor, so the files keep the newest events within
 * a fixed size. They are not synced: a crash loses the last events. Thread-safe.
 */
#ifndef PORCUPINED_NODE_TRACE_TRACE_H
#define PORCUPINED_NODE_TRACE_TRACE_H

#include "tools/lib/keel/buffer.h"

struct event_base;
struct trace;

/* Refusals are kept apart, so that a flood of them cannot displace the history of accepted mail. */
enum trace_stream { TRACE_MESSAGES, TRACE_REFUSALS, TRACE_STREAMS };

#define TRACE_FILES (2 * TRACE_STREAMS)
#define TRACE_FOUND_MAX (128u << 10) /* bytes that a search returns for each stream */

/* Creates the directory if needed. The thread of 'base' writes. Returns 0, or -errno with a message. */
int trace_open(const char *path, uint64_t size, struct event_base *base, struct trace **out, struct keel_buffer *error);
/* Accepts NULL. */
void trace_close(struct trace **trace);
void trace_append(struct trace *trace, enum trace_stream stream, const char *record, size_t len);
/* Opens a stream's files with all events so far, the older first; -1 for a missing one. Returns 0 or -errno. */
int trace_stream_open(struct trace *trace, enum trace_stream stream, int fds[2]);
/*
 * Appends the newest records that match 'text', or that have a reference which follows it after a tab. Sets *more if older
 * ones were left out. Blocks. Returns 0 or -errno.
 */
int trace_search(struct trace *trace, const char *text, struct keel_buffer *records, bool *more);

#endif

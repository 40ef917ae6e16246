/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares kept releases with upstream, apart from any client's request. For the thread of the broker's event base. */
#ifndef JVM_BROKER_BROKER_COMPARISON_H
#define JVM_BROKER_BROKER_COMPARISON_H

#include "tools/lib/keel/control.h"

struct broker;
struct comparer;

/* Starts the comparisons of upstream.compare_interval. Returns 0 or -errno; *out may need freeing in either case. */
int comparer_alloc(struct broker *broker, struct comparer **out);
/* Aborts the comparisons and ends their threads. */
void comparer_stop(struct comparer *comparer);
/* After comparer_stop(), once the broker's post box has run. */
void comparer_free(struct comparer **comparer);
/* Compares the releases at or below prefix, and responds to the call. */
void comparer_request(struct comparer *comparer, const char *prefix, struct keel_control_call *call);

#endif

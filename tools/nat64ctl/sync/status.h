/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The status of nat64ctl sync, which the daemon serves as one JSON object on a local socket. */
#ifndef NAT64CTL_SYNC_STATUS_H
#define NAT64CTL_SYNC_STATUS_H

#include <stdint.h>

#include "tools/nat64ctl/command.h"

#define SYNC_SYNCHRONIZED "synchronized"

/* X(field, description) */
#define SYNC_COUNTERS(X) \
	X(records_sent, "Records sent to the peer.") \
	X(records_received, "Records received from the peer.") \
	X(bulks_sent, "Bulk transfers sent to the peer.") \
	X(bulks_received, "Bulk transfers received from the peer.") \
	X(overruns, "Times that changes were lost before they could be sent.") \
	X(conflicts, "Received records whose port, block or host endpoint was in other use.") \
	X(rejected, "Received records that were outside pool4, over a limit or invalid.")

struct sync_counters {
#define X(field, description) uint64_t field;
	SYNC_COUNTERS(X)
#undef X
};

struct sync_status {
	const char *instance, *state;
	const char *detail; /* cause or remedy; may be empty */
	uint64_t lag_ms, backlog_bytes;
	struct sync_counters counters;
};

/* Creates the listening socket of this instance's daemon. Returns 0, or -errno with error. */
int sync_status_listen(const struct given *given, const char *instance, int *fd, struct keel_buffer *error);
/* Writes the status to an accepted connection without blocking. */
void sync_status_write(int fd, const struct sync_status *status);
/* Asks the daemon and prints its status. Returns 0 if it is synchronized, else EXIT_FOUND; or -errno with error. */
int sync_status_show(const struct given *given, const char *instance, struct keel_buffer *error);
/* For check: prints a note unless the daemon on the default socket is synchronized. */
void sync_status_note(const char *instance);

#endif

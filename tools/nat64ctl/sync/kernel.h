/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The kernel's side of nat64ctl sync: one instance's fail-over records, out and in. */
#ifndef NAT64CTL_SYNC_KERNEL_H
#define NAT64CTL_SYNC_KERNEL_H

#include "tools/nat64ctl/command.h"

enum sync_role { SYNC_ROLE_OFF, SYNC_ROLE_FIRST, SYNC_ROLE_SECOND }; /* values of the setting failover */

struct sync_instance {
	uint32_t id;
	enum sync_role role;
	uint64_t fingerprint; /* of the configuration that both routers must have in common */
};

/* Receives 1 to OSNC_NAT64_SYNC_RECORDS_MAX records. */
typedef void (*sync_records_fn)(const struct osnc_nat64_sync_record *records, size_t count, void *arg);

struct sync_kernel {
	struct keel_netlink *requests;
	struct keel_netlink events;
	const char *name;
	struct sync_instance instance;
	sync_records_fn on_records;
	void *arg;
	bool overrun;      /* set by sync_kernel_read(): events were lost */
	bool reconfigured; /* set by sync_kernel_read(): a transaction was committed */
};

struct sync_applied {
	uint64_t conflicts, rejected;
};

/* Functions that return int return 0, or -errno with error. */

/* Joins the group "sync" with a socket buffer of this many bytes, and reads kernel->instance. */
int sync_kernel_open(struct sync_kernel *kernel, uint32_t buffer, struct keel_buffer *error);
void sync_kernel_close(struct sync_kernel *kernel);
/* Fails if the instance is missing or not set up for fail-over. */
int sync_kernel_get_instance(struct sync_kernel *kernel, struct sync_instance *instance, struct keel_buffer *error);
/* Passes the records of up to this many waiting datagrams to on_records. */
int sync_kernel_read(struct sync_kernel *kernel, unsigned datagrams, struct keel_buffer *error);
/* Passes the whole table, as a bulk transfer, to on_records. */
int sync_kernel_dump(struct sync_kernel *kernel, struct keel_buffer *error);
/* Applies the peer's records and adds the failures to applied. */
int sync_kernel_apply(struct sync_kernel *kernel, const struct osnc_nat64_sync_record *records, size_t count,
		      struct sync_applied *applied, struct keel_buffer *error);

#endif

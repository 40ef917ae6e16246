/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Explains the kernel's decisions about lower devices, which it finds in sysfs. See OSNC_DEVICE_LOWERS_MAX. */
#ifndef POLICYD_LOWER_H
#define POLICYD_LOWER_H

#include "daemons/policyd/access/access.h"

enum lower_relation {
	LOWER_PRESENT,
	LOWER_UNKNOWN,  /* the request's device has too many lower devices */
	LOWER_POSSIBLE, /* see OSNC_DEVICE_OPEN_KINDS */
};

struct lower_cause {
	char name[OSNC_DEVICE_NAME_SIZE]; /* of the device whose answer it is; "": the request's own object */
	enum lower_relation relation;
};

/*
 * Replaces the @answer of access_probe_explain() with that for a lower device, if it is stricter. @devices is the table
 * of the probe's origin. Returns 0 or -errno.
 */
int lower_explain(struct access_probe *probe, const struct access_module_table *devices,
		  const struct access_request *request, struct access_answer *answer, struct lower_cause *cause);

#endif

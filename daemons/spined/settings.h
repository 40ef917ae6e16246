/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef SPINED_SETTINGS_H
#define SPINED_SETTINGS_H

#include "tools/lib/keel/retired.h"

/* The features of the host stack that the operator may let the router bypass. */
enum router_bypass {
	ROUTER_BYPASS_NETFILTER,
	ROUTER_BYPASS_IPSEC,
	ROUTER_BYPASS_TC,
	ROUTER_BYPASS_VLAN,
	ROUTER_BYPASS_NEVER, /* has no setting */
};

struct spined_settings {
	struct keel_retired_use retired;
	int log_level;
	char *pins;
	uint64_t load_seconds;
	char *control_path, *control_group;
	bool tenant_device;
	uint64_t tenant_priority, tenant_rate, tenant_burst, tenant_memory, tenant_extensions;
	char **tenant_traffic;
	char **restore_devices, **restore_extensions;
	uint64_t device_wait_seconds;
	bool router_bypass[ROUTER_BYPASS_NEVER];
};

extern const struct keel_settings spined_settings_table;

#endif

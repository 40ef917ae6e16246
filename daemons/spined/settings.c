// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/settings.h"

#include "kmod/include/uapi/linux/osnc_spine.h"
#include "tools/lib/keel/cleanup.h"

#define AT(field) offsetof(struct spined_settings, field)

static const char *const levels[] = { "error", "warning", "notice", "info", "debug", NULL };

/* clang-format off */
static const struct keel_setting rows[] = {
	{ "log_level", KEEL_SETTING_CHOICE, AT(log_level), "info", .choices = levels,
	  .help = "Log level: error, warning, notice, info (one line per change) or debug." },
	{ "pins", KEEL_SETTING_STRING, AT(pins), "/sys/fs/bpf/spine", .restart = true,
	  .help = "The bpffs directory in which the links of entry programs are pinned." },
	{ "load_time", KEEL_SETTING_SECONDS, AT(load_seconds), "1m", 1, 3600,
	  .help = "Time limit for loading and verifying the programs of one object file." },
	{ "device_wait", KEEL_SETTING_SECONDS, AT(device_wait_seconds), "10s", 0, 60,
	  .help = "How long the start waits for the lower devices of restore.devices to appear." },
	{ "control.path", KEEL_SETTING_STRING, AT(control_path), "/run/spined/control", .restart = true,
	  .help = "The control socket for spinectl." },
	{ "control.group", KEEL_SETTING_STRING, AT(control_group), "", .restart = true,
	  .help = "The group whose members (tenants) may manage their own extensions; empty allows only root." },
	{ "tenant.priority", KEEL_SETTING_NUMBER, AT(tenant_priority), "1000", 0, UINT32_MAX,
	  .help = "Lowest priority number for a tenant's extension; lower numbers are reserved for root." },
	{ "tenant.rate", KEEL_SETTING_NUMBER, AT(tenant_rate), "100000", 1, OSNC_SPINE_RATE_MAX,
	  .help = "Maximum rate of a tenant's extension, in weighted instructions per millisecond and CPU." },
	{ "tenant.burst", KEEL_SETTING_NUMBER, AT(tenant_burst), "2000000", 1, UINT32_MAX,
	  .help = "Maximum burst of a tenant's extension, in weighted instructions." },
	{ "tenant.memory", KEEL_SETTING_SIZE, AT(tenant_memory), "64M", 0, 1ull << 40,
	  .help = "Maximum memory of a tenant's extension, counting its maps as full." },
	{ "tenant.extensions", KEEL_SETTING_NUMBER, AT(tenant_extensions), "8", 1, OSNC_SPINE_EXTENSIONS_MAX,
	  .help = "Maximum extensions per tenant and device, and concurrent loads per tenant." },
	{ "tenant.device", KEEL_SETTING_BOOL, AT(tenant_device), "false", .restart = true,
	  .help = "Give /dev/spine to control.group, so that tenants can create endpoints and regions." },
	{ "tenant.traffic", KEEL_SETTING_STRINGS, AT(tenant_traffic), "",
	  .help = "The packets that each tenant's extensions get, such as 'alice: udp port 5000-5999, dst 192.0.2.7'; a tenant without an entry gets none." },
	{ "restore.devices", KEEL_SETTING_STRINGS, AT(restore_devices), "",
	  .help = "Devices to create, each as the arguments of spinectl device add, such as 'spine0 eth0 --cpu 1'." },
	{ "restore.extensions", KEEL_SETTING_STRINGS, AT(restore_extensions), "",
	  .help = "Extensions to install, each as the arguments of spinectl install, such as 'spine0 /srv/filter.o'." },
	{ "router.bypass_netfilter", KEEL_SETTING_BOOL, AT(router_bypass[ROUTER_BYPASS_NETFILTER]), "false",
	  .help = "Let the router forward packets past firewall rules, NAT and connection tracking." },
	{ "router.bypass_ipsec", KEEL_SETTING_BOOL, AT(router_bypass[ROUTER_BYPASS_IPSEC]), "false",
	  .help = "Let the router forward packets in clear text although IPsec policies exist." },
	{ "router.bypass_tc", KEEL_SETTING_BOOL, AT(router_bypass[ROUTER_BYPASS_TC]), "false",
	  .help = "Let the router forward packets past configured qdiscs and tc filters." },
	{ "router.bypass_vlan", KEEL_SETTING_BOOL, AT(router_bypass[ROUTER_BYPASS_VLAN]), "false",
	  .help = "Let the router run on a device with VLANs; safe only if the driver does not strip tags." },
};

static const struct keel_retired retired[] = {
	{ .name = "pin_maps", .value = "true",
	  .sentence = "Missing pins of the maps that root's programs declare as pinned by name are always created." },
	{ .name = "tenant.confine", .value = "true",
	  .sentence = "A tenant gets only the packets that tenant.traffic grants; an entry such as 'alice: any' grants all." },
};
/* clang-format on */

const struct keel_settings spined_settings_table = {
	.rows = rows,
	.n = KEEL_COUNT(rows),
	.size = sizeof(struct spined_settings),
	.retired = retired,
	.n_retired = KEEL_COUNT(retired),
	.offset_retired = AT(retired),
};

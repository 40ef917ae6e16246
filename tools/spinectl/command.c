// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/spinectl/command.h"

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/paths.h"

#define AT(field) offsetof(struct given, field)

/* clang-format off */
static const struct keel_option device_rows[] = {
	{ "limit", 'l', KEEL_OPTION_NUMBER, AT(limit), "N", "Maximum extensions, 1 to 64 (default: 64)." },
	{ "port", 'u', KEEL_OPTION_NUMBER, AT(port), "N", "UDP port for Active Messages, usually 48864." },
	{ "cpu", 'c', KEEL_OPTION_NUMBER, AT(cpu), "N", "Run the device's extensions only on this CPU." },
};

#define ROWS_OF_EXTENSION \
	{ "priority", 'p', KEEL_OPTION_NUMBER, AT(priority), "N", "Run order; the lowest number runs first." }, \
	{ "rate", 'r', KEEL_OPTION_NUMBER, AT(rate), "N", "Weighted instructions per millisecond and CPU." }, \
	{ "burst", 'b', KEEL_OPTION_NUMBER, AT(burst), "N", "Token bucket size in weighted instructions." }, \
	{ "tick", 't', KEEL_OPTION_NUMBER, AT(tick), "MS", "Interval of the tick handler in milliseconds." }, \
	{ "on-failure", 'f', KEEL_OPTION_STRING, AT(on_failure), "MODE", "Failure mode: pass, xdp or drop." }, \
	{ "match", 'm', KEEL_OPTION_STRING, AT(match), "TRAFFIC", "Run only for these packets, as in udp port 53." }, \
	{ "program", 'e', KEEL_OPTION_STRING, AT(program), "NAME", "The packet program, if the object has several." }, \
	{ "set", 'S', KEEL_OPTION_STRINGS, AT(set), "NAME=VALUE", "Set a global variable; repeatable." }, \
	{ "owner", 'o', KEEL_OPTION_NUMBER, AT(owner), "UID", "Install on behalf of this user (root only)." }

static const struct keel_option install_rows[] = {
	{ "name", 'n', KEEL_OPTION_STRING, AT(name), "NAME", "Extension name (default: from the manifest)." },
	ROWS_OF_EXTENSION,
};

static const struct keel_option replace_rows[] = {
	ROWS_OF_EXTENSION,
	{ "reset", 'R', KEEL_OPTION_FLAG, AT(reset), NULL, "Discard the earlier options and bindings." },
	{ "discard-maps", 'D', KEEL_OPTION_FLAG, AT(discard_maps), NULL, "Lose the entries that cannot be kept." },
};

static const struct keel_option router_rows[] = {
	{ "object", 'O', KEEL_OPTION_STRING, AT(object), "FILE", "Object file; default: " OSNC_SPINEDIR "/router.bpf.o." },
};

static const struct keel_option stats_rows[] = {
	{ "prometheus", 'P', KEEL_OPTION_FLAG, AT(prometheus), NULL, "Print all counters in Prometheus text format." },
};

static const struct keel_option global_rows[] = {
	{ "socket", 's', KEEL_OPTION_STRING, offsetof(struct global, socket), "PATH",
	  "Control socket (default: /run/spined/control)." },
	{ "json", 'j', KEEL_OPTION_FLAG, offsetof(struct global, json), NULL, "Print the result as JSON." },
};

static const struct command rows[] = {
	{ { "device add", "NAME LOWER", "Create a spine device.", device_rows, KEEL_COUNT(device_rows), 2, 2,
	    .heading = "Devices",
	    .details = "LOWER is an Ethernet device without an XDP program.",
	    .example = "spinectl device add spine0 eth0" },
	  "device add", fill_device_add, NULL },
	{ { "device remove", "NAME", "Remove a spine device.", NULL, 0, 1, 1,
	    .details = "Its extensions and the contents of their maps are lost." },
	  "device remove", fill_which, NULL },
	{ { "device list", "", "List the spine devices.", NULL, 0, 0, 0 }, "device list", fill_which, show_devices },
	{ { "install", "DEVICE FILE [IMPORT=BINDING]...", "Install an extension.", install_rows, KEEL_COUNT(install_rows), 2, -1,
	    .heading = "Extensions",
	    .details = "FILE is a BPF object, written for SPINE or for plain XDP.",
	    .example = "spinectl install spine0 counter.bpf.o\n"
		       "spinectl install spine0 filter.o --name dns --match 'udp port 53'\n"
		       "spinectl install spine0 filter.o --set port=5353 --set verbose=true\n"
		       "spinectl install spine0 forward.bpf.o out=spine1" },
	  "install", fill_install, show_installed },
	{ { "replace", "DEVICE NAME FILE [IMPORT=BINDING]...", "Replace an extension atomically.", replace_rows, KEEL_COUNT(replace_rows), 3, -1,
	    .details = "Options and bindings stay unless they are given. Maps with the same name, type, sizes and flags "
		       "keep their contents. Other maps, global variables and counters are lost.",
	    .example = "spinectl replace spine0 counter my-counter.bpf.o\n"
		       "spinectl replace spine0 forward forward.bpf.o out=spine2" },
	  "replace", fill_replace, show_installed },
	{ { "remove", "DEVICE NAME", "Remove an extension.", NULL, 0, 2, 2,
	    .details = "The contents of its maps are lost." },
	  "remove", fill_which, NULL },
	{ { "list", "[DEVICE]", "List extensions in run order.", NULL, 0, 0, 1 }, "list", fill_which, show_list },
	{ { "show", "DEVICE NAME", "Show an extension's details.", NULL, 0, 2, 2 }, "list", fill_which, show_whole },
	{ { "stats", "[DEVICE [NAME]]", "Show non-zero counters.", stats_rows, KEEL_COUNT(stats_rows), 0, 2 }, "list", fill_which, show_stats },
	{ { "endpoints", "[DEVICE]", "List Active Message endpoints.", NULL, 0, 0, 1 }, "endpoints", fill_which, show_endpoints },
	{ { "explain", "DEVICE NAME", "Explain an extension's state.", NULL, 0, 2, 2 }, "explain", fill_which, show_reasons },
	{ { "map list", "DEVICE NAME", "List an extension's maps.", NULL, 0, 2, 2,
	    .heading = "Maps" },
	  "map list", fill_which, show_maps },
	{ { "map dump", "DEVICE NAME MAP", "Print all elements of a map.", NULL, 0, 3, 3 }, NULL, NULL, show_elements, run_map_read },
	{ { "map get", "DEVICE NAME MAP KEY", "Print one element of a map.", NULL, 0, 4, 4 }, NULL, NULL, show_elements, run_map_read },
	{ { "map set", "DEVICE NAME MAP KEY VALUE", "Create or change an element of a map.", NULL, 0, 5, 5,
	    .example = "spinectl map set spine0 dns blocked 192.0.2.7 1" },
	  NULL, NULL, NULL, run_map_write },
	{ { "map delete", "DEVICE NAME MAP KEY", "Delete an element of a map.", NULL, 0, 4, 4 }, NULL, NULL, NULL, run_map_write },
	{ { "router start", "DEVICE DEVICE...", "Route IPv4 and IPv6 in XDP.", router_rows, KEEL_COUNT(router_rows), 2, 17,
	    .heading = "Router",
	    .example = "spinectl router start eth0 eth1" },
	  NULL, NULL, show_routers, run_router_start },
	{ { "router stop", "", "Remove the router extensions.", NULL, 0, 0, 0 }, NULL, NULL, NULL, run_router_stop },
	{ { "status", "", "Show whether spined is running.", NULL, 0, 0, 0,
	    .heading = "Daemon" },
	  "status", fill_which, show_status },
	{ { "stop", "", "Detach SPINE and stop spined.", NULL, 0, 0, 0,
	    .details = "Packets then bypass all extensions, filters included." },
	  "stop", fill_which, NULL },
};
/* clang-format on */

static const struct keel_options global_table = {
	.program = "spinectl",
	.synopsis = "COMMAND [ARGUMENT]...",
	.summary = "Manage SPINE extensions on network interfaces.",
	.rows = global_rows,
	.n = KEEL_COUNT(global_rows),
	.stop_at_first = true,
	.manual_section = 8,
};

static const struct keel_option json_row = {
	"json", 'j', KEEL_OPTION_FLAG, AT(json), NULL, "Print the result as JSON."
};

const struct keel_subcommands commands = {
	.global = &global_table,
	.rows = rows,
	.stride = sizeof(*rows),
	.n = KEEL_COUNT(rows),
	.all = &json_row,
	.all_n = 1,
	.statuses = "0 success; 1 failure; 2 usage error; 3 spined unreachable.",
};

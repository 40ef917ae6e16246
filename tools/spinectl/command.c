// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/spinectl/command.h"

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/paths.h"

#define AT(field) offsetof(struct given, field)

/* clang-format off */
static const struct keel_option device_rows[] = {
	{ "limit", 'l', KEEL_OPTION_NUMBER, AT(limit), "N", "How many extensions it may have, 1 to 64; default 64." },
	{ "port", 'u', KEEL_OPTION_NUMBER, AT(port), "N", "Take and send Active Messages by UDP, too, on this port; 48864 is the usual one." },
};

#define ROWS_OF_EXTENSION \
	{ "priority", 'p', KEEL_OPTION_NUMBER, AT(priority), "N", "Who sees a packet first: the lowest. Default: the object's, or 0." }, \
	{ "rate", 'r', KEEL_OPTION_NUMBER, AT(rate), "N", "Weighted instructions a millisecond that it gets on each processor." }, \
	{ "burst", 'b', KEEL_OPTION_NUMBER, AT(burst), "N", "How many of them it may save up." }, \
	{ "tick", 't', KEEL_OPTION_NUMBER, AT(tick), "MS", "Milliseconds between two runs of its tick handler." }, \
	{ "owner", 'o', KEEL_OPTION_NUMBER, AT(owner), "UID", "Whose it is, if not root's who installs it." }

static const struct keel_option install_rows[] = {
	{ "name", 'n', KEEL_OPTION_STRING, AT(name), "NAME", "What it is called; default: as its object says." },
	ROWS_OF_EXTENSION,
};

static const struct keel_option replace_rows[] = { ROWS_OF_EXTENSION };

static const struct keel_option router_rows[] = {
	{ "object", 'O', KEEL_OPTION_STRING, AT(object), "FILE", "The router extension; default: " OSNC_SPINEDIR "/router.bpf.o." },
};

static const struct keel_option stats_rows[] = {
	{ "prometheus", 'P', KEEL_OPTION_FLAG, AT(prometheus), NULL, "Print those of all devices as Prometheus text." },
};

static const struct keel_option global_rows[] = {
	{ "socket", 's', KEEL_OPTION_STRING, offsetof(struct global, socket), "PATH",
	  "The control socket of spined; default: $SPINED_CONTROL, or /run/spined/control." },
	{ "json", 'j', KEEL_OPTION_FLAG, offsetof(struct global, json), NULL, "Print the answer as JSON." },
};

static const struct command rows[] = {
	{ { "device add", "NAME LOWER", "Make a device of kind spine on another one, and show its packets to extensions.", device_rows, KEEL_COUNT(device_rows), 2, 2 }, "device add", fill_device_add, NULL },
	{ { "device remove", "NAME", "End a device with its extensions.", NULL, 0, 1, 1 }, "device remove", fill_which, NULL },
	{ { "device list", "", "Show the devices of this network namespace.", NULL, 0, 0, 0 }, "device list", fill_which, show_devices },
	{ { "install", "DEVICE FILE [IMPORT=BINDING]...", "Install the extension in an object file, and bind what it imports.", install_rows, KEEL_COUNT(install_rows), 2, -1 }, "install", fill_install, show_installed },
	{ { "replace", "DEVICE NAME FILE [IMPORT=BINDING]...", "Put another object in the place of an extension; maps of the same name and shape keep what is in them.", replace_rows, KEEL_COUNT(replace_rows), 3, -1 }, "replace", fill_replace, show_installed },
	{ { "remove", "DEVICE NAME", "End an extension.", NULL, 0, 2, 2 }, "remove", fill_which, NULL },
	{ { "list", "[DEVICE]", "Show extensions in the order in which they see packets.", NULL, 0, 0, 1 }, "list", fill_which, show_list },
	{ { "show", "DEVICE NAME", "Show all of an extension: handlers, handles, counters.", NULL, 0, 2, 2 }, "list", fill_which, show_whole },
	{ { "stats", "[DEVICE [NAME]]", "Show the counters that are not 0.", stats_rows, KEEL_COUNT(stats_rows), 0, 2 }, "list", fill_which, show_stats },
	{ { "endpoints", "[DEVICE]", "Show endpoints of Active Messages, what came for them (taken, or why not) and what they sent (left, or why not). Endpoint 0: what came for none that there is.", NULL, 0, 0, 1 }, "endpoints", fill_which, show_endpoints },
	{ { "explain", "DEVICE NAME", "Say why an extension does not run, or was refused last.", NULL, 0, 2, 2 }, "explain", fill_which, show_reasons },
	{ { "router start", "DEVICE DEVICE...", "Forward IPv4 and IPv6 between these devices, or those below them, as the kernel's routes say, without the host. Devices of kind spine are made where there is none.", router_rows, KEEL_COUNT(router_rows), 2, 17 }, NULL, NULL, show_routers, run_router_start },
	{ { "router stop", "", "Leave all packets to the host again. The devices stay.", NULL, 0, 0, 0 }, NULL, NULL, NULL, run_router_stop },
	{ { "status", "", "Say whether spined answers.", NULL, 0, 0, 0 }, "status", fill_which, show_status },
	{ { "stop", "", "End spined and let packets pass by all extensions; spine.ko can be unloaded then.", NULL, 0, 0, 0 }, "stop", fill_which, NULL },
};
/* clang-format on */

static const struct keel_options global_table = {
	.program = "spinectl",
	.synopsis = "COMMAND [ARGUMENT]...",
	.summary = "Look after the extensions on this machine's network interfaces.",
	.rows = global_rows,
	.n = KEEL_COUNT(global_rows),
	.stop_at_first = true,
};

static const struct keel_option json_row = {
	"json", 'j', KEEL_OPTION_FLAG, AT(json), NULL, "Print the answer as JSON."
};

const struct keel_subcommands commands = {
	.global = &global_table,
	.rows = rows,
	.stride = sizeof(*rows),
	.n = KEEL_COUNT(rows),
	.all = &json_row,
	.all_n = 1,
	.statuses = "0 done; 1 refused or failed; 2 wrong usage; 3 spined does not answer.",
};

// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/command.h"

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/map/dhcp.h"

/* The commands that a small build lacks need no module to say so. */
#ifndef NAT64CTL_SMALL
#define NAT64CTL_SMALL false
#endif

static const struct keel_option stats_rows[] = {
	{ "prometheus", 'p', KEEL_OPTION_FLAG, offsetof(struct given, prometheus), NULL,
	  "Print all counters in Prometheus text format." },
};

static const struct keel_option save_rows[] = {
	{ "devices", 'd', KEEL_OPTION_FLAG, offsetof(struct given, devices), NULL,
	  "No effect: devices are always included." },
};

static const struct keel_option clat_rows[] = {
	{ "prefix", 'P', KEEL_OPTION_STRING, offsetof(struct given, prefix), "PREFIX",
	  "NAT64 prefix; default: discover it." },
	{ "address", 'A', KEEL_OPTION_STRING, offsetof(struct given, address), "IPV6",
	  "IPv6 address of the CLAT; default: a random one." },
	{ "share-address", 'S', KEEL_OPTION_FLAG, offsetof(struct given, share_address), NULL,
	  "Use the host's IPv6 address, by masquerading." },
};

static const struct keel_option follow_rows[] = {
	{ "buffer", 'b', KEEL_OPTION_NUMBER, offsetof(struct given, buffer), "KIB",
	  "Size of the event buffer; default 1024." },
};

static const struct keel_option record_rows[] = {
	{ "buffer", 'b', KEEL_OPTION_NUMBER, offsetof(struct given, buffer), "KIB",
	  "Size of the event buffer; default 8192." },
	{ "keep", 'k', KEEL_OPTION_NUMBER, offsetof(struct given, keep), "DAYS",
	  "Remove log files older than DAYS; default 0: keep all." },
};

static const struct keel_option export_rows[] = {
	{ "buffer", 'b', KEEL_OPTION_NUMBER, offsetof(struct given, buffer), "KIB",
	  "Size of the event buffer; default 8192." },
	{ "sessions", 'e', KEEL_OPTION_FLAG, offsetof(struct given, sessions), NULL,
	  "Also export sessions, with their destinations." },
};

static const struct keel_option sync_rows[] = {
	{ "key", 0, KEEL_OPTION_STRING, offsetof(struct given, key), "FILE",
	  "Key that both routers share; see nat64ctl(8)." },
	{ "buffer", 'b', KEEL_OPTION_NUMBER, offsetof(struct given, buffer), "KIB",
	  "Size of the event buffer; default 32768." },
	{ "socket", 0, KEEL_OPTION_STRING, offsetof(struct given, socket), "PATH",
	  "Status socket; default /run/nat64-sync/NAME.sock." },
	{ "status", 's', KEEL_OPTION_FLAG, offsetof(struct given, status), NULL,
	  "Print the state and lag of the running daemon." },
	{ "prometheus", 'p', KEEL_OPTION_FLAG, offsetof(struct given, prometheus), NULL,
	  "With --status: print Prometheus text format." },
};

static const struct keel_option explain_rows[] = {
	{ "mark", 'm', KEEL_OPTION_NUMBER, offsetof(struct given, mark), "MARK",
	  "Firewall mark of the packet; default 0." },
};

static const struct keel_option json_row = {
	"json", 'j', KEEL_OPTION_FLAG, offsetof(struct given, json), NULL, "Print the output as JSON."
};

static const struct keel_options global_table = {
	.program = "nat64ctl",
	.synopsis = "COMMAND [ARGUMENT]...",
	.summary = "Manage the IPv6/IPv4 translator of this network namespace.",
	.rows = &json_row,
	.n = 1,
	.stop_at_first = true,
	.manual_section = 8,
};

/* clang-format off */
static const struct command rows[] = {
	{ { "instance add", "NAME [SETTING=VALUE]...", "Create a translator instance.", NULL, 0, 1, -1,
	    .heading = "Instances",
	    .details = "mode=stateless (SIIT, the default) or mode=stateful (NAT64) cannot be changed later. Run "
		       "'nat64ctl settings' for the other settings.",
	    .example = "nat64ctl instance add lab mode=stateful pool6=64:ff9b::/96" },
	  false, run_instance_add, .changes_pool4 = true },
	{ { "instance set", "NAME SETTING=VALUE...", "Change an instance's settings.", NULL, 0, 2, -1,
	    .details = "Run 'nat64ctl settings' for the settings.",
	    .example = "nat64ctl instance set lab lowest-ipv6-mtu=1500" },
	  false, run_instance_set, .changes_pool4 = true },
	{ { "instance remove", "NAME", "Remove an instance.", NULL, 0, 1, 1,
	    .details = "Its entries and sessions are lost, and translated connections break." },
	  false, run_instance_remove, .changes_pool4 = true },
	{ { "instance list", "[NAME]", "List instances.", NULL, 0, 0, 1 }, false, run_instance_list },
	{ { "pool6 set", "NAME PREFIX", "Set the translation prefix.", NULL, 0, 2, 2,
	    .heading = "Address pools",
	    .details = "The length is 32, 40, 48, 56, 64 or 96." },
	  false, run_pool6_set, .changes_pool4 = true },
	{ { "pool6 remove", "NAME", "Remove the translation prefix.", NULL, 0, 1, 1 }, false, run_pool6_remove, .changes_pool4 = true },
	{ { "pool4 add", "NAME PREFIX [PORT[-PORT] [MARK]]", "Add a pool4 entry.", NULL, 0, 2, 4,
	    .details = "The default ports are 1024-65535, and the default firewall mark is 0. The first entry replaces "
		       "the implicit pool4 and its masquerading, and ends its sessions.",
	    .example = "nat64ctl pool4 add lab 192.0.2.16/30" },
	  false, run_pool4_add, .changes_pool4 = true },
	{ { "pool4 remove", "NAME PREFIX [PORT[-PORT] [MARK]]", "Remove a pool4 entry.", NULL, 0, 2, 4,
	    .details = "Its BIB entries and sessions are lost, and their connections break." },
	  false, run_pool4_remove, .changes_pool4 = true },
	{ { "pool4 list", "NAME", "List pool4 entries.", NULL, 0, 1, 1 }, false, run_pool4_list },
	{ { "bib add", "NAME PROTOCOL IPV6#PORT IPV4#PORT", "Add a static BIB entry.", NULL, 0, 4, 4,
	    .heading = "Stateful translation (NAT64)",
	    .details = "PROTOCOL is tcp, udp or icmp.",
	    .example = "nat64ctl bib add lab tcp 2001:db8:1::2#80 192.0.2.16#8080" },
	  false, run_bib_add, .changes_pool4 = true },
	{ { "bib remove", "NAME PROTOCOL IPV6#PORT IPV4#PORT", "Remove a static BIB entry.", NULL, 0, 4, 4,
	    .details = "Its sessions are lost, and their connections break." },
	  false, run_bib_remove },
	{ { "bib list", "NAME", "List BIB entries.", NULL, 0, 1, 1 }, false, run_bib_list },
	{ { "block list", "NAME", "List subscribers' port blocks.", NULL, 0, 1, 1 }, false, run_block_list },
	{ { "session list", "NAME", "List sessions.", NULL, 0, 1, 1 }, false, run_session_list },
	{ { "session follow", "[NAME]", "Print BIB and session events.", follow_rows, KEEL_COUNT(follow_rows), 0, 1 }, false, run_session_follow },
	{ { "session flush", "NAME", "Remove all sessions of an instance.", NULL, 0, 1, 1,
	    .details = "All dynamic BIB entries are lost with them, and translated connections break." },
	  false, run_session_flush },
	{ { "eamt add", "NAME IPV4-PREFIX IPV6-PREFIX", "Add an explicit address mapping.", NULL, 0, 3, 3,
	    .heading = "Stateless translation (SIIT)",
	    .example = "nat64ctl eamt add siit 192.0.2.8 2001:db8:1::2" },
	  false, run_eamt_add },
	{ { "eamt remove", "NAME IPV4-PREFIX IPV6-PREFIX", "Remove an EAMT entry.", NULL, 0, 3, 3 }, false, run_eamt_remove },
	{ { "eamt flush", "NAME", "Remove all EAMT entries.", NULL, 0, 1, 1,
	    .details = "The entries are lost; 'nat64ctl save' prints a copy." },
	  false, run_eamt_flush },
	{ { "eamt list", "NAME", "List EAMT entries.", NULL, 0, 1, 1 }, false, run_eamt_list },
	{ { "map add", "NAME IPV6-PREFIX IPV4-PREFIX EA-BITS [OPTION=VALUE]...", "Add a MAP-T rule.", NULL, 0, 4, 10,
	    .heading = "MAP-T",
	    .details = "The options are psid-offset (default 6), psid-length and psid. end-user-prefix makes the "
		       "instance a customer edge, and allows mesh and pack-ports.",
	    .example = "nat64ctl map add relay 2001:db8::/40 192.0.2.0/24 16 psid-offset=4" },
	  false, run_map_add },
	{ { "map remove", "NAME IPV6-PREFIX", "Remove a MAP-T rule.", NULL, 0, 2, 2 }, false, run_map_remove },
	{ { "map list", "NAME", "List MAP-T rules.", NULL, 0, 1, 1 }, false, run_map_list },
	{ { "map lookup", "NAME [IPV6-PREFIX|IPV4#PORT]", "Print a customer's address and ports.", NULL, 0, 1, 2,
	    .example = "nat64ctl map lookup relay 192.0.2.18#1232" },
	  false, run_map_lookup },
	{ { "edge up", "DEVICE OPTION95 PREFIX...", "Set up a customer edge from a lease.", NULL, 0, 3, 2 + MAP_DELEGATED_MAX,
	    .details = "Creates or updates DEVICE with its rules, routes and source NAT. OPTION95 is the content of the "
		       "DHCPv6 option 95 in hexadecimal, and PREFIX a delegated prefix." },
	  false, run_edge_up },
	{ { "edge down", "DEVICE", "Remove such a customer edge.", NULL, 0, 1, 1,
	    .details = "Its IPv4 connections break." },
	  true, run_edge_down },
	{ { "device add", "NAME instance=INSTANCE|prefix=PREFIX [lowest-ipv6-mtu=MTU] [mtu=MTU]", "Create a nat64 device.", NULL, 0, 2, 4,
	    .heading = "Devices",
	    .details = "With instance=, the device uses an existing instance. With prefix=, it owns a stateless "
		       "instance that has the device's name.",
	    .example = "nat64ctl device add nat0 instance=lab\n"
		       "nat64ctl device add nat1 prefix=2001:db8:64::/96" },
	  false, run_device_add },
	{ { "device set", "NAME [instance=INSTANCE] [prefix=PREFIX] [lowest-ipv6-mtu=MTU] [mtu=MTU]", "Change a nat64 device.", NULL, 0, 2, 5,
	    .example = "nat64ctl device set nat0 mtu=1400" },
	  false, run_device_set },
	{ { "device remove", "NAME", "Remove a nat64 device.", NULL, 0, 1, 1,
	    .details = "An instance that the device owns is lost, with its EAMT." },
	  false, run_device_remove },
	{ { "device list", "", "List nat64 devices.", NULL, 0, 0, 0 }, false, run_device_list },
	{ { "settings", "", "List settings and their defaults.", NULL, 0, 0, 0,
	    .heading = "Configuration" },
	  true, run_settings },
	{ { "load", "FILE", "Replace the configuration.", NULL, 0, 1, 1,
	    .details = "Instances and entries that FILE omits are lost, with their sessions. FILE is in the "
		       "format of 'nat64ctl save'; - is the standard input." },
	  false, run_load, .changes_pool4 = true },
	{ { "unload", "FILE", "Remove the configuration.", NULL, 0, 1, 1,
	    .details = "Every instance that no device owns is lost, with its sessions, whether or not FILE names "
		       "it. If FILE declares version 2, every device is removed too." },
	  false, run_unload, .changes_pool4 = true },
	{ { "save", "", "Print the configuration.", save_rows, KEEL_COUNT(save_rows), 0, 0 }, false, run_save },
	{ { "import jool", "FILE [MODE]", "Convert a Jool configuration.", NULL, 0, 1, 2,
	    .details = "MODE is stateless or stateful; it is needed only if the file fits both." },
	  true, run_import_jool },
	{ { "import tayga", "FILE", "Convert a TAYGA configuration.", NULL, 0, 1, 1 }, true, run_import_tayga },
	{ { "stats", "[NAME]", "Print the nonzero counters.", stats_rows, KEEL_COUNT(stats_rows), 0, 1,
	    .heading = "Diagnosis" },
	  false, run_stats },
	{ { "check", "", "Diagnose the router's setup.", NULL, 0, 0, 0 }, false, run_check },
	{ { "explain", "NAME HEX|FILE", "Show how a packet would be translated.", explain_rows, KEEL_COUNT(explain_rows), 2, 2 }, false, run_explain },
	{ { "monitor", "", "Print all events of the translator.", follow_rows, KEEL_COUNT(follow_rows), 0, 0 }, false, run_monitor },
	{ { "clat", "DEVICE", "Run a CLAT (RFC 6877).", clat_rows, KEEL_COUNT(clat_rows), 1, 1,
	    .heading = "Services",
	    .details = "Provides IPv4 to an IPv6-only host through the NAT64 of its network. DEVICE is the "
		       "uplink." },
	  NAT64CTL_SMALL, run_clat },
	{ { "log record", "DIRECTORY", "Log port block assignments.", record_rows, KEEL_COUNT(record_rows), 1, 1,
	    .details = "With --keep, older log files are deleted for good." },
	  false, run_log_record },
	{ { "log export", "HOST:PORT", "Send NAT events by IPFIX.", export_rows, KEEL_COUNT(export_rows), 1, 1,
	    .example = "nat64ctl log export 192.0.2.200:4739" },
	  false, run_log_export },
	{ { "log who-had", "DIRECTORY IPV4#PORT TIME [PROTOCOL]", "Find a port's subscriber.", NULL, 0, 3, 4,
	    .example = "nat64ctl log who-had /var/lib/nat64-log 192.0.2.16#1100 2026-11-30T20:30:00Z" },
	  true, run_log_who_had },
	{ { "sync", "NAME [ADDRESS:PORT]", "Share sessions with a peer.", sync_rows, KEEL_COUNT(sync_rows), 1, 2 }, NAT64CTL_SMALL, run_sync },
};
/* clang-format on */

const struct keel_subcommands commands = {
	.global = &global_table,
	.rows = rows,
	.stride = sizeof(*rows),
	.n = KEEL_COUNT(rows),
	.all = &json_row,
	.all_n = 1,
	.statuses =
		"0 success; 1 failure; 2 usage error; 3 module not loaded;\n4 check found a problem; 5 the log has no answer.",
};

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of subcommands. */
#ifndef NAT64CTL_COMMAND_H
#define NAT64CTL_COMMAND_H

#include <net/if.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>

#include "kmod/include/uapi/linux/osnc_nat64.h"
#include "tools/lib/keel/buffer.h"
#include "tools/lib/keel/netlink.h"
#include "tools/lib/keel/subcommand.h"

#define EXIT_REFUSED 1
#define EXIT_USAGE 2
#define EXIT_NO_MODULE 3
#define EXIT_FOUND 4   /* check found something that keeps packets from their way */
#define EXIT_UNKNOWN 5 /* the log does not tell who had it */

/* Every option of every subcommand; a subcommand's rows say which it takes. */
struct given {
	bool json;
	bool prometheus;
	bool devices;
	bool share_address;
	const char *prefix, *address;
	uint64_t buffer; /* KiB; 0: the default */
	uint64_t mark;
	uint64_t keep; /* days; 0: for ever */
	bool status;
	bool sessions;
	const char *key, *socket;
};

struct command {
	struct keel_subcommand sub;
	bool offline; /* asks the kernel's family nothing */
	/* Does it, and prints what there is to see. 0 or -errno with error; > 0: an exit status. */
	int (*run)(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		   struct keel_buffer *error);
	bool changes_pool4; /* or which instances are in transit mode */
};

extern const struct keel_subcommands commands; /* of struct command */

/* change.c */
int run_instance_add(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		     struct keel_buffer *error);
int run_instance_set(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		     struct keel_buffer *error);
int run_instance_remove(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
			struct keel_buffer *error);
int run_pool6_set(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		  struct keel_buffer *error);
int run_pool6_remove(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		     struct keel_buffer *error);
int run_eamt_add(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		 struct keel_buffer *error);
int run_eamt_remove(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		    struct keel_buffer *error);
int run_eamt_flush(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		   struct keel_buffer *error);

/* binding.c */
int run_pool4_add(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		  struct keel_buffer *error);
int run_pool4_remove(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		     struct keel_buffer *error);
int run_session_flush(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		      struct keel_buffer *error);

/* fixed.c */
int run_bib_add(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		struct keel_buffer *error);
int run_bib_remove(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		   struct keel_buffer *error);

/* show.c */
int run_pool4_list(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		   struct keel_buffer *error);
int run_bib_list(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		 struct keel_buffer *error);
int run_block_list(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		   struct keel_buffer *error);
int run_session_list(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		     struct keel_buffer *error);
int run_instance_list(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		      struct keel_buffer *error);
int run_eamt_list(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		  struct keel_buffer *error);
int run_stats(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
	      struct keel_buffer *error);
int run_settings(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		 struct keel_buffer *error);

/* follow.c */
int run_monitor(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		struct keel_buffer *error);
int run_session_follow(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		       struct keel_buffer *error);

/* listen.c: octets of room for events, kib by default; and listens until SIGINT, SIGTERM (0) or -errno with error. Sets listening's stop. */
uint32_t listening_room(const struct given *given, uint32_t kib);
int listen_until_signal(struct keel_netlink *kernel, struct keel_netlink_listening *listening,
			struct keel_buffer *error);

/* recorder.c, exporter.c, who_had.c */
int run_log_export(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		   struct keel_buffer *error);
int run_log_record(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		   struct keel_buffer *error);
int run_log_who_had(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		    struct keel_buffer *error);

/* device.c */
int run_device_add(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		   struct keel_buffer *error);
int run_device_set(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		   struct keel_buffer *error);
int run_device_remove(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		      struct keel_buffer *error);
int run_device_list(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		    struct keel_buffer *error);

/* map/map.c */
int run_map_add(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		struct keel_buffer *error);
int run_map_remove(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		   struct keel_buffer *error);
int run_map_list(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		 struct keel_buffer *error);
int run_map_lookup(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		   struct keel_buffer *error);

/* map/edge.c */
int run_edge_up(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		struct keel_buffer *error);
int run_edge_down(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		  struct keel_buffer *error);

/* load.c: applies an edge's text, which it overwrites, and removes no other instance or device. */
int load_edge(struct keel_netlink *kernel, char *text, struct keel_buffer *error);

/* sync.c */
int run_sync(struct keel_netlink *kernel, const struct given *given, char **operands, int n, struct keel_buffer *error);

/* clat.c */
int run_clat(struct keel_netlink *kernel, const struct given *given, char **operands, int n, struct keel_buffer *error);

/* import.c */
int run_import_jool(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		    struct keel_buffer *error);
int run_import_tayga(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		     struct keel_buffer *error);

/* load.c, save.c, explain.c, check.c */
int run_save(struct keel_netlink *kernel, const struct given *given, char **operands, int n, struct keel_buffer *error);
int run_load(struct keel_netlink *kernel, const struct given *given, char **operands, int n, struct keel_buffer *error);
int run_unload(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
	       struct keel_buffer *error);
int run_explain(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		struct keel_buffer *error);
int run_check(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
	      struct keel_buffer *error);

/* own.c: for check. What an instance's pool6 asks of the host, if its own traffic is to be translated; prints what is missing. */
struct own {
	char name[OSNC_NAT64_NAME_MAX];
	struct in6_addr pool6;
	unsigned length; /* not 0 */
	bool stateless, hooks, ftp_alg, failover, wide_pool, transit, has_eamt, has_map;
	bool address_per_host, has_clients;
	bool automatic; /* the module has automatic pools, and keeps masquerading off pool4's ports */
	uint32_t mark, mark_mask;
	unsigned subscriber_length, block_size; /* block_size: the smallest that the instance uses */
	char device[IF_NAMESIZE];               /* a nat64 device that is up and uses the instance, or empty */
};

void check_own(struct keel_netlink *kernel, const struct own *own);
/* The same of IPv4: whether what this host sends to the addresses of the instance's EAMT comes in again, to be translated. */
void check_own4(struct keel_netlink *kernel, const char *instance);

/* arp.c: for check. Says which addresses of a stateful instance's pool4 neighbours ask for in vain; how much it said. was_own: advise as for a former address of the router. */
unsigned check_arp(struct keel_netlink *kernel, const char *instance, bool was_own);

/* device.c: for check. Says which devices of kind nat64 translate nothing, and which of n instances without hooks no device uses; how much it said. */
unsigned check_links(char (*hookless)[OSNC_NAT64_NAME_MAX], unsigned n);

/* device.c: for check. Sets own->device. */
void device_find(struct own *own);
/* own.c: for check. Reports it if pool6 is not routed into own->device. Returns the number of problems. */
unsigned check_device_route6(const struct own *own);

/* check.c: a number in a file below /proc, or -1. */
long number_in(const char *path);
/* check.c: a setting in an answer about an instance; 0 if the module lacks it. */
uint32_t instance_setting(struct nlattr **attrs, int setting);

/* For the above: a message about an instance, asked without an answer but success; and the names of all instances (free each, and the array). */
struct nl_msg *instance_message(const struct keel_netlink *kernel, uint8_t command, int flags, const char *name);
int tell(struct keel_netlink *kernel, struct nl_msg *message, struct keel_buffer *error);

#endif

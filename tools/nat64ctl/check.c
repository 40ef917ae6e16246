// SPDX-License-Identifier: GPL-2.0-or-later
/* What in this namespace keeps packets from being translated. */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "kmod/include/uapi/linux/osnc_nat64.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/paths.h"
#include "tools/nat64ctl/check_network.h"
#include "tools/nat64ctl/check_pool4.h"
#include "tools/nat64ctl/check_setup.h"
#include "tools/nat64ctl/clients.h"
#include "tools/nat64ctl/command.h"
#include "tools/nat64ctl/map/map.h"
#include "tools/nat64ctl/setting.h"

#define INSTANCES_MAX 256                         /* upper bound of net.nat64.max_instances */
#define SMALL_BLOCK_SIZE 16                       /* of a small pool, if block-size is not set */
#define CONFIG_FILE OSNC_SYSCONFDIR "/nat64.conf" /* of nat64.service */
#define LOG_DIRECTORY "/var/lib/nat64-log"        /* of nat64-log.service */

long number_in(const char *path)
{
	FILE *file = fopen(path, "re");
	long value = -1;

	if (!file)
		return -1;
	if (fscanf(file, "%ld", &value) != 1)
		value = -1;
	fclose(file);
	return value;
}

static unsigned say(const char *format, ...) __attribute__((format(printf, 1, 2)));
static unsigned say(const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	vprintf(format, ap);
	va_end(ap);
	putchar('\n');
	return 1;
}

static unsigned check_forwarding(void)
{
	unsigned found = 0;

	if (number_in("/proc/sys/net/ipv4/ip_forward") != 1)
		found += say("IPv4 is not forwarded: sysctl -w net.ipv4.ip_forward=1");
	if (number_in("/proc/sys/net/ipv6/conf/all/forwarding") != 1)
		found += say("IPv6 is not forwarded: sysctl -w net.ipv6.conf.all.forwarding=1");
	return found;
}

/* Per device: IPv4 forwarding may be off for one alone, and large receive offload is nothing for a router. */
static unsigned check_devices(void)
{
	DIR *folder = opendir("/proc/sys/net/ipv4/conf");
	unsigned found = 0;
	struct dirent *entry;
	char path[512];

	if (!folder)
		return 0;
	while ((entry = readdir(folder)) != NULL) {
		if (entry->d_name[0] == '.' || !strcmp(entry->d_name, "all") || !strcmp(entry->d_name, "default") ||
		    !strcmp(entry->d_name, "lo"))
			continue;
		snprintf(path, sizeof(path), "/proc/sys/net/ipv4/conf/%s/forwarding", entry->d_name);
		if (!number_in(path))
			found += say("%s does not forward IPv4: sysctl -w net.ipv4.conf.%s.forwarding=1", entry->d_name,
				     entry->d_name);
	}
	closedir(folder);
	return found;
}

/* Whether a table of the kernel has a route to more than this host: lines of which test says so. */
static bool any_line(const char *path, bool (*test)(const char *line))
{
	FILE *file = fopen(path, "re");
	char line[512];
	bool found = false;

	while (file && !found && fgets(line, sizeof(line), file))
		found = test(line);
	if (file)
		fclose(file);
	return found;
}

/* /proc/net/route: device, destination, ... of the main table */
static bool is_route4(const char *line)
{
	return strncmp(line, "Iface", 5) != 0;
}

/* /proc/net/ipv6_route: destination, length, source, length, next hop, metric, references, use, flags, device; flags 0x200000 and more: not a way out */
static bool is_route6(const char *line)
{
	char destination[33], device[32];
	unsigned length, flags;

	if (sscanf(line, "%32s %x %*s %*x %*s %*x %*x %*x %x %31s", destination, &length, &flags, device) != 4)
		return false;
	return strcmp(device, "lo") && !(flags & 0x80000200) && strncmp(destination, "fe80", 4) &&
	       strncmp(destination, "ff", 2);
}

static unsigned check_routes(void)
{
	unsigned found = 0;

	if (!any_line("/proc/net/route", is_route4))
		found += say("no IPv4 route: packets translated from IPv6 cannot be forwarded");
	if (!any_line("/proc/net/ipv6_route", is_route6))
		found += say("no IPv6 route: packets translated from IPv4 cannot be forwarded");
	return found;
}

static void check_conntrack(void)
{
	const long count = number_in("/proc/sys/net/netfilter/nf_conntrack_count");
	const long limit = number_in("/proc/sys/net/netfilter/nf_conntrack_max");

	/* A full table hovers just below its limit, as entries expire. */
	if (limit > 0 && count >= limit - limit / 16)
		say("note: conntrack has %ld of %ld entries, and drops new flows when it is full: raise "
		    "net.netfilter.nf_conntrack_max",
		    count, limit);
}

static void check_log(void)
{
	struct statvfs disk;

	if (!statvfs(LOG_DIRECTORY, &disk) && disk.f_blocks && !disk.f_bavail)
		say("note: the disk of " LOG_DIRECTORY
		    " is full, so port assignments may go unrecorded: free some space");
}

struct seen {
	unsigned instances, idle, owns;
	struct own own[INSTANCES_MAX];
	unsigned hookless;
	char hookless_name[INSTANCES_MAX][OSNC_NAT64_NAME_MAX];
};

uint32_t instance_setting(struct nlattr **attrs, int setting)
{
	const struct nlattr *nest = attrs[OSNC_NAT64_ATTR_SETTINGS];
	const struct nlattr *value = nest ? nla_find(nla_data(nest), nla_len(nest), setting) : NULL;

	return value ? nla_get_u32(value) : 0;
}

static void note(struct seen *seen, struct nlattr **attrs)
{
	struct own *own = &seen->own[seen->owns];

	own->length = nla_get_u8(attrs[OSNC_NAT64_ATTR_POOL6_LENGTH]);
	if (!own->length || !attrs[OSNC_NAT64_ATTR_POOL6] || nla_len(attrs[OSNC_NAT64_ATTR_POOL6]) != 16)
		return;
	memcpy(&own->pool6, nla_data(attrs[OSNC_NAT64_ATTR_POOL6]), 16);
	snprintf(own->name, sizeof(own->name), "%s", nla_get_string(attrs[OSNC_NAT64_ATTR_INSTANCE_NAME]));
	own->stateless = nla_get_u8(attrs[OSNC_NAT64_ATTR_MODE]) == OSNC_NAT64_STATELESS;
	own->has_eamt = nla_get_u32(attrs[OSNC_NAT64_ATTR_EAM_COUNT]);
	own->hooks = instance_setting(attrs, OSNC_NAT64_SETTING_HOOKS);
	own->mark = instance_setting(attrs, OSNC_NAT64_SETTING_MARK);
	own->mark_mask = instance_setting(attrs, OSNC_NAT64_SETTING_MARK_MASK);
	own->ftp_alg = instance_setting(attrs, OSNC_NAT64_SETTING_FTP_ALG);
	own->failover = instance_setting(attrs, OSNC_NAT64_SETTING_FAILOVER);
	own->wide_pool = instance_setting(attrs, OSNC_NAT64_SETTING_WIDE_POOL);
	own->transit = instance_setting(attrs, OSNC_NAT64_SETTING_TRANSIT);
	own->address_per_host = instance_setting(attrs, OSNC_NAT64_SETTING_ADDRESS_PER_HOST);
	own->has_clients = attrs[OSNC_NAT64_ATTR_CLIENTS] && nla_len(attrs[OSNC_NAT64_ATTR_CLIENTS]);
	own->subscriber_length = instance_setting(attrs, OSNC_NAT64_SETTING_SUBSCRIBER_LENGTH);
	own->block_size = instance_setting(attrs, OSNC_NAT64_SETTING_BLOCK_SIZE);
	own->automatic = instance_setting(attrs, OSNC_NAT64_SETTING_UPLINK_FIRST_PORT);
	if (own->automatic && !(nla_get_u32(attrs[OSNC_NAT64_ATTR_STRICT_QUOTAS]) & OSNC_NAT64_QUOTA_BLOCK_SIZE))
		own->block_size = SMALL_BLOCK_SIZE;
	seen->owns++;
}

static void note_hooks(struct seen *seen, struct nlattr **attrs)
{
	struct nlattr *settings[OSNC_NAT64_SETTING_MAX + 1] = { NULL };

	if (seen->hookless == INSTANCES_MAX || !attrs[OSNC_NAT64_ATTR_SETTINGS] ||
	    nla_parse_nested(settings, OSNC_NAT64_SETTING_MAX, attrs[OSNC_NAT64_ATTR_SETTINGS], NULL) ||
	    !settings[OSNC_NAT64_SETTING_HOOKS] || nla_get_u32(settings[OSNC_NAT64_SETTING_HOOKS]))
		return;
	snprintf(seen->hookless_name[seen->hookless++], OSNC_NAT64_NAME_MAX, "%s",
		 nla_get_string(attrs[OSNC_NAT64_ATTR_INSTANCE_NAME]));
}

static int look(uint8_t command, struct nlattr **attrs, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer retired = { 0 };
	struct seen *seen = arg;

	settings_describe_retired(attrs, "note: ", &retired);
	if (retired.len)
		fputs(keel_buffer_text(&retired), stdout);
	seen->instances++;
	note_hooks(seen, attrs);
	if (seen->owns < sizeof(seen->own) / sizeof(seen->own[0]))
		note(seen, attrs);
	if (!nla_get_u8(attrs[OSNC_NAT64_ATTR_POOL6_LENGTH]) && !nla_get_u32(attrs[OSNC_NAT64_ATTR_EAM_COUNT]))
		seen->idle += say("instance %s has neither pool6 nor EAMT: it translates nothing",
				  nla_get_string(attrs[OSNC_NAT64_ATTR_INSTANCE_NAME]));
	return 0;
}

static bool instances_compete(const struct own *a, const struct own *b)
{
	if (!a->hooks || !b->hooks)
		return false;
	if (a->length != b->length || !IN6_ARE_ADDR_EQUAL(&a->pool6, &b->pool6))
		return false;
	/* With different masks, one can be the default for what the other leaves. */
	return a->mark_mask == b->mark_mask && a->mark == b->mark;
}

static void check_shared_pool6(const struct own *instances, unsigned count)
{
	for (const struct own *a = instances; a < instances + count; a++)
		for (const struct own *b = instances; b < a; b++)
			if (instances_compete(a, b))
				say("note: instances %s and %s have the same pool6, so one can take the other's packets: "
				    "give each its own pool6, or its own mark with a mark-mask",
				    b->name, a->name);
}

int run_check(struct keel_netlink *kernel, const struct given *given, char **operands, int n, struct keel_buffer *error)
{
	struct seen seen = { 0 };
	unsigned found;
	int ret = keel_netlink_ask(kernel, keel_netlink_message(kernel, OSNC_NAT64_CMD_INSTANCE_GET, NLM_F_DUMP),
				   OSNC_NAT64_ATTR_MAX, look, &seen, error);

	if (ret)
		return ret;
	found = seen.idle;
	if (!seen.instances && !access(CONFIG_FILE, F_OK))
		found += say("no instance in this namespace: to load " CONFIG_FILE
			     ", run systemctl restart nat64; systemctl status nat64 shows its errors");
	else if (!seen.instances)
		found += say("no instance in this namespace: nat64ctl instance add");
	found += check_forwarding();
	found += check_devices();
	found += check_routes();
	found += check_links(seen.hookless_name, seen.hookless);
	for (unsigned i = 0; i < seen.owns; i++) {
		struct own *own = &seen.own[i];

		device_find(own);
		own->has_map = map_check(kernel, own, &found);
		check_drops(kernel, own);
		if (own->has_map)
			continue;
		if (!own->stateless)
			found += check_pool4(kernel, own) + clients_check(own);
		else if (own->hooks)
			check_own4(kernel, own->name);
		/* The pool6 of a stateless device is routed elsewhere if the IPv4 hosts are on this side (a CLAT). */
		if (!own->hooks && !own->stateless && own->device[0] && check_device_route6(own))
			found++;
		else
			check_own(kernel, own);
		found += check_setup(kernel, own);
	}
	check_shared_pool6(seen.own, seen.owns);
	check_conntrack();
	check_log();
	check_network(seen.own, seen.owns);
	return found ? EXIT_FOUND : 0;
}

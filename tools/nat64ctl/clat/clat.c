// SPDX-License-Identifier: GPL-2.0-or-later
/* nat64ctl clat: the event loop. Each round observes the system, steps the state machine and performs its actions. */
#include <arpa/inet.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/param.h>
#include <sys/random.h>
#include <sys/signalfd.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"
#include "tools/nat64ctl/clat/path.h"
#include "tools/nat64ctl/clat/probe.h"
#include "tools/nat64ctl/clat/verify.h"
#include "tools/nat64ctl/link.h"
#include "tools/nat64ctl/prefix.h"

#define ROUND_INTERVAL_MAX 10000 /* milliseconds; no event reports an unreachable router or a new IPv6 MTU */

struct clat {
	struct clat_path path;
	struct clat_probe probe;
	struct clat_verify verify;
	struct clat_machine machine;
	struct clat_prefix fixed_prefix;
	uint64_t attachment;
	bool discovering;
	bool sharing_by_fallback; /* until the uplink leads to another network */
	int reported;             /* the state in the last log line; -1 at first */
	int signals;
};

static int clat_parse_options(struct clat *clat, const struct given *given, struct keel_buffer *error)
{
	struct in6_addr *address = &clat->machine.fixed_address;
	struct prefix6 prefix;

	if (given->prefix) {
		if (prefix6_parse(given->prefix, &prefix, error))
			return -EINVAL;
		clat->fixed_prefix = (struct clat_prefix){ prefix.address, prefix.length };
		if (!clat_prefix_is_valid(&clat->fixed_prefix)) {
			keel_buffer_printf(
				error,
				"--prefix: %s is not a NAT64 prefix: it must be unicast, of length 32, 40, 48, "
				"56, 64 or 96, and zero in bits 64 to 71 and after its length",
				given->prefix);
			return -EINVAL;
		}
	}
	if (given->address && given->share_address) {
		keel_buffer_puts(error, "--address and --share-address exclude each other");
		return -EINVAL;
	}
	if (given->address && (inet_pton(AF_INET6, given->address, address) != 1 || !address->s6_addr32[0] ||
			       IN6_IS_ADDR_MULTICAST(address) || IN6_IS_ADDR_LINKLOCAL(address))) {
		keel_buffer_printf(error, "--address: '%s' is not a global IPv6 address", given->address);
		return -EINVAL;
	}
	return 0;
}

static void clat_report(struct clat *clat)
{
	const struct clat_config *config = &clat->machine.config;
	const char *state = clat_state_text(clat->machine.state);
	const char *origin = clat->fixed_prefix.length ? "option" : clat->probe.discovery.offers ? "ra" : "dns";
	char prefix[PREFIX_TEXT], address4[INET_ADDRSTRLEN], address6[INET6_ADDRSTRLEN], namespace[48];

	clat->reported = clat->machine.state;
	if (clat->machine.state != CLAT_ACTIVE) {
		keel_log(KEEL_LOG_INFO, state, "uplink", clat->path.uplink, NULL);
		sd_notifyf(0, "STATUS=%s", state);
		return;
	}
	prefix6_show(&config->prefix.address, config->prefix.length, prefix);
	inet_ntop(AF_INET, &clat->path.address4, address4, sizeof(address4));
	inet_ntop(AF_INET6, &config->address, address6, sizeof(address6));
	snprintf(namespace, sizeof(namespace), "/proc/%d/fd/%d", getpid(), clat->path.namespace);
	keel_log(KEEL_LOG_INFO, state, "uplink", clat->path.uplink, "prefix", prefix, "origin", origin, "device",
		 clat->path.device, "ipv4", address4, "ipv6", address6, "namespace", namespace, NULL);
	sd_notifyf(0, "STATUS=%s: %s is %s, prefix %s", state, address4, address6, prefix);
}

/* Probes miss a filter behind the first router, and a network without SLAAC often passes only what it assigned. */
static void clat_warn_about_address(const struct clat *clat, const struct clat_observation *seen)
{
	if (!IN6_IS_ADDR_UNSPECIFIED(&clat->machine.fixed_address) || !clat_observe_single_address(&seen->source))
		return;
	keel_log(KEEL_LOG_WARNING,
		 "the network assigns single addresses and may drop the CLAT's; if so, use --share-address", "uplink",
		 clat->path.uplink, NULL);
}

/* Verifies an address that the CLAT chose itself, and falls back on the host's if the network drops it. */
static void clat_observe_reach(struct clat *clat, struct clat_observation *seen)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	struct in6_addr address;

	if (seen->address != CLAT_ADDRESS_READY || !IN6_IS_ADDR_UNSPECIFIED(&clat->machine.fixed_address)) {
		clat_verify_reset(&clat->verify);
		return;
	}
	seen->reach = clat_verify_step(&clat->verify, &clat->path, &clat->machine.config.prefix);
	if (seen->reach != CLAT_REACH_BLOCKED || !clat_observe_forwarding())
		return;
	if (clat_share_start(&clat->path, &address, &why)) {
		keel_close_at(&clat->path.sharing);
		keel_log(KEEL_LOG_ERROR, "cannot share the host's address", "why", keel_buffer_text(&why), NULL);
		return;
	}
	keel_log(KEEL_LOG_INFO, "the network passes only the host's address, so the CLAT shares it", "uplink",
		 clat->path.uplink, NULL);
	clat->machine.fixed_address = address;
	clat->sharing_by_fallback = true;
}

/* The uplink may lead to another network now. */
static void clat_reattach(struct clat *clat, unsigned link)
{
	clat_probe_reset(&clat->probe, link);
	clat_verify_reset(&clat->verify);
	if (!clat->sharing_by_fallback)
		return;
	keel_close_at(&clat->path.sharing);
	clat->machine.fixed_address = (struct in6_addr){ 0 };
	clat->sharing_by_fallback = false;
}

static int clat_observe(struct clat *clat, struct clat_observation *seen, struct keel_buffer *error)
{
	struct keel_netlink *translator = &clat->path.translator;
	uint64_t attachment;
	int ret;

	clat_path_drain(&clat->path);
	ret = tell(translator, instance_message(translator, OSNC_NAT64_CMD_INSTANCE_GET, 0, CLAT_INSTANCE), error);
	if (ret) {
		keel_buffer_puts(error, ": the CLAT's instance is gone; was the module unloaded?");
		return ret;
	}
	ret = clat_observe_uplink(&clat->path, seen, &attachment, error);
	if (ret)
		return ret;
	if (attachment != clat->attachment)
		clat_reattach(clat, seen->link);
	clat->attachment = attachment;
	clat->discovering = seen->link && !seen->native && !clat->fixed_prefix.length;
	if (clat->discovering)
		clat_probe_send(&clat->probe);
	seen->prefix = clat->fixed_prefix.length ? clat->fixed_prefix : clat_discovery_prefix(&clat->probe.discovery);
	clat_observe_path(&clat->path, &clat->machine.config.address, seen);
	clat_observe_reach(clat, seen);
	return 0;
}

static int clat_step(struct clat *clat, struct keel_buffer *error)
{
	struct clat_observation seen;
	unsigned actions;
	uint64_t random;
	const int ret = clat_observe(clat, &seen, error);

	if (ret)
		return ret;
	if (getrandom(&random, sizeof(random), 0) != sizeof(random))
		return -errno;
	actions = clat_machine_step(&clat->machine, &seen, random, clat_now());
	if (actions & (CLAT_DESTROY | CLAT_CREATE))
		clat_verify_reset(&clat->verify);
	if (clat_path_apply(&clat->path, actions, &clat->machine.config, error)) {
		keel_log(KEEL_LOG_ERROR, "setup failed", "uplink", clat->path.uplink, "why", keel_buffer_text(error),
			 NULL);
		sd_notifyf(0, "STATUS=%s", keel_buffer_text(error));
		keel_buffer_clear(error);
		clat_machine_fail(&clat->machine, clat_now());
		clat->reported = CLAT_FAILED;
	} else if (actions || clat->reported != (int)clat->machine.state) {
		clat_report(clat);
		if (actions & CLAT_CREATE)
			clat_warn_about_address(clat, &seen);
	}
	return 0;
}

/* Returns 1 after a signal, 0 when the next round is due, or -errno. */
static int clat_wait(struct clat *clat)
{
	enum { SIGNALS, HOST, INNER, THROUGH_CLAT, FROM_HOST, PROBE };
	struct pollfd fds[PROBE + CLAT_PROBE_FDS_MAX] = {
		[SIGNALS] = { .fd = clat->signals, .events = POLLIN },
		[HOST] = { .fd = clat->path.events[0], .events = POLLIN },
		[INNER] = { .fd = clat->path.events[1], .events = POLLIN },
		[THROUGH_CLAT] = { .fd = clat->verify.through_clat },
		[FROM_HOST] = { .fd = clat->verify.from_host },
	};
	const uint64_t now = clat_now();
	uint64_t deadline = MIN(clat_machine_deadline(&clat->machine), now + ROUND_INTERVAL_MAX);
	const size_t count = clat_probe_fds(&clat->probe, fds + PROBE, &deadline);

	deadline = MIN(deadline, clat_reach_deadline(&clat->verify.reach));
	if (clat->discovering)
		deadline = MIN(deadline, clat_discovery_deadline(&clat->probe.discovery));
	if (poll(fds, PROBE + count, deadline > now ? (int)(deadline - now) : 0) < 0 && errno != EINTR)
		return -errno;
	clat_probe_receive(&clat->probe, fds + PROBE, count);
	return fds[SIGNALS].revents ? 1 : 0;
}

static int clat_signals_open(struct clat *clat)
{
	sigset_t signals;

	sigemptyset(&signals);
	sigaddset(&signals, SIGINT);
	sigaddset(&signals, SIGTERM);
	clat->signals = sigprocmask(SIG_BLOCK, &signals, NULL) ? -1 : signalfd(-1, &signals, SFD_CLOEXEC);
	return clat->signals < 0 ? -errno : 0;
}

/* --address with an address of the host asks to share it. */
static bool clat_host_has_address(const struct clat *clat)
{
	return link_address_flags(clat->path.host, 0, AF_INET6, &clat->machine.fixed_address) >= 0;
}

int run_clat(struct keel_netlink *kernel, const struct given *given, char **operands, int n, struct keel_buffer *error)
{
	struct clat clat = { .probe.icmp = -1, .verify = { -1, -1 }, .reported = -1, .signals = -1 };
	int ret = clat_parse_options(&clat, given, error);

	if (ret)
		return ret;
	if (!link_name_is_valid(operands[0])) {
		keel_buffer_printf(error, "'%s' is not a device name", operands[0]);
		return -EINVAL;
	}
	keel_log_open("nat64ctl");
	ret = clat_path_init(&clat.path, operands[0], error);
	if (!ret && (given->share_address || clat_host_has_address(&clat)))
		ret = clat_share_start(&clat.path, &clat.machine.fixed_address, error);
	if (!ret)
		ret = clat_probe_init(&clat.probe, operands[0], error);
	if (!ret)
		ret = clat_signals_open(&clat);
	if (!ret)
		sd_notify(0, "READY=1");
	while (!ret) {
		ret = clat_step(&clat, error);
		if (!ret)
			ret = clat_wait(&clat);
	}
	keel_close_at(&clat.signals);
	clat_verify_reset(&clat.verify);
	clat_probe_exit(&clat.probe);
	clat_path_exit(&clat.path);
	return MIN(ret, 0);
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include <string.h>
#include <sys/param.h>

#include "tools/nat64ctl/clat/core/clat.h"

#define RETRY_DELAY_MIN 1000
#define RETRY_DELAY_MAX 64000
#define SUBNET_BYTES 8
#define ROUTE_METRIC 2048 /* above those of DHCP clients, so that native IPv4 on another device wins */

const char *clat_state_text(enum clat_state state)
{
	static const char *const texts[] = {
#define X(name, text) text,
		CLAT_STATES(X)
#undef X
	};

	return texts[state];
}

static void clat_machine_back_off(struct clat_machine *machine, enum clat_state state, uint64_t now)
{
	machine->retry_delay = MIN(MAX(machine->retry_delay * 2, RETRY_DELAY_MIN), RETRY_DELAY_MAX);
	machine->retry_at = now + machine->retry_delay;
	machine->state = state;
	machine->created = false;
}

void clat_machine_fail(struct clat_machine *machine, uint64_t now)
{
	clat_machine_back_off(machine, CLAT_FAILED, now);
}

uint64_t clat_machine_deadline(const struct clat_machine *machine)
{
	return machine->state == CLAT_FAILED || machine->state == CLAT_DUPLICATE ? machine->retry_at : CLAT_NEVER;
}

/* The state that keeps the CLAT from running, or CLAT_ACTIVE. */
static enum clat_state clat_machine_obstacle(const struct clat_machine *machine, const struct clat_observation *seen)
{
	if (!seen->link)
		return CLAT_NO_LINK;
	if (seen->native)
		return CLAT_NATIVE;
	if (!seen->prefix.length)
		return CLAT_NO_PREFIX;
	if (!seen->routed || (IN6_IS_ADDR_UNSPECIFIED(&machine->fixed_address) &&
			      (IN6_IS_ADDR_UNSPECIFIED(&seen->source) || IN6_IS_ADDR_LINKLOCAL(&seen->source))))
		return CLAT_NO_ROUTE;
	return CLAT_ACTIVE;
}

/* The address lasts as long as the subnet, so that connections survive an outage but networks cannot track the host. */
static struct in6_addr clat_machine_address(const struct clat_machine *machine, const struct in6_addr *source,
					    uint64_t random)
{
	struct in6_addr address = *source;

	if (!IN6_IS_ADDR_UNSPECIFIED(&machine->fixed_address))
		return machine->fixed_address;
	if (!IN6_IS_ADDR_UNSPECIFIED(&machine->config.address) &&
	    !memcmp(&machine->config.address, source, SUBNET_BYTES))
		return machine->config.address;
	memcpy(address.s6_addr + SUBNET_BYTES, &random, sizeof(random));
	/* 01xxxxxx starts none of the reserved interface identifiers (RFC 5453). */
	address.s6_addr[SUBNET_BYTES] = (address.s6_addr[SUBNET_BYTES] & 0x3f) | 0x40;
	return address;
}

/* IPv4 prefers the uplink that IPv6 prefers. A link-local default route reaches nothing, so it must lose. */
static uint32_t clat_machine_metric(const struct clat_observation *seen)
{
	const uint32_t metric = ROUTE_METRIC + MIN(seen->metric6, UINT32_MAX - ROUTE_METRIC);

	if (!seen->has_link_local_route || metric < seen->link_local_metric)
		return metric;
	return seen->link_local_metric ? seen->link_local_metric - 1 : 0;
}

static unsigned clat_machine_converge(struct clat_machine *machine, const struct clat_observation *seen,
				      uint64_t random)
{
	const struct clat_config old = machine->config;
	const struct clat_config new = { .link = seen->link,
					 .mtu = seen->mtu,
					 .address = clat_machine_address(machine, &seen->source, random),
					 .gateway = seen->gateway,
					 .prefix = seen->prefix,
					 .metric = old.metric };
	unsigned actions = 0;

	machine->config = new;
	machine->state = CLAT_PROBING;
	if (!machine->created || seen->address == CLAT_ADDRESS_MISSING || old.link != new.link || old.mtu != new.mtu ||
	    !IN6_ARE_ADDR_EQUAL(&old.address, &new.address)) {
		actions = machine->created ? CLAT_DESTROY : 0;
		machine->created = true;
		return actions | CLAT_CREATE | CLAT_UPDATE;
	}
	if (!clat_prefix_equal(&old.prefix, &new.prefix) || !IN6_ARE_ADDR_EQUAL(&old.gateway, &new.gateway))
		actions = CLAT_UPDATE;
	if (seen->address != CLAT_ADDRESS_READY)
		return actions;
	if (seen->reach == CLAT_REACH_PENDING) {
		machine->state = CLAT_VERIFYING;
		return actions;
	}
	/* A blocked CLAT gets its route too: if only the probes are dropped, the first reply makes it active. */
	machine->state = seen->reach == CLAT_REACH_BLOCKED ? CLAT_BLOCKED : CLAT_ACTIVE;
	machine->config.metric = clat_machine_metric(seen);
	if (!seen->has_default_route || machine->config.metric != old.metric)
		return actions | CLAT_ROUTE;
	machine->retry_delay = 0;
	return actions;
}

unsigned clat_machine_step(struct clat_machine *machine, const struct clat_observation *seen, uint64_t random,
			   uint64_t now)
{
	const enum clat_state obstacle = clat_machine_obstacle(machine, seen);
	const bool created = machine->created;

	if (obstacle != CLAT_ACTIVE) {
		machine->state = obstacle;
		machine->created = false;
		machine->retry_at = 0;
		return created ? CLAT_DESTROY : 0;
	}
	if (now < machine->retry_at)
		return 0;
	if (created && seen->address == CLAT_ADDRESS_DUPLICATE) {
		machine->config.address = (struct in6_addr){ 0 };
		clat_machine_back_off(machine, CLAT_DUPLICATE, now);
		return CLAT_DESTROY;
	}
	/* Another program may remove each new device at once. */
	if (created && seen->address == CLAT_ADDRESS_MISSING &&
	    (machine->state == CLAT_PROBING || machine->state == CLAT_VERIFYING)) {
		clat_machine_fail(machine, now);
		return CLAT_DESTROY;
	}
	return clat_machine_converge(machine, seen, random);
}

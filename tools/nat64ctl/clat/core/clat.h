/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The pure core of the CLAT (RFC 6877): parsers, prefix discovery and the state machine. Times are in milliseconds. */
#ifndef NAT64CTL_CLAT_CORE_CLAT_H
#define NAT64CTL_CLAT_CORE_CLAT_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CLAT_NEVER UINT64_MAX
#define CLAT_PREFIXES_MAX 8
#define CLAT_SERVERS_MAX 3

/* ---- Translation prefixes: pref64.c ---- */

struct clat_prefix {
	struct in6_addr address;
	uint8_t length; /* 0: none */
};

/* Whether it is a unicast prefix of RFC 6052 2.2, with no bits set after its length. */
bool clat_prefix_is_valid(const struct clat_prefix *prefix);
bool clat_prefix_equal(const struct clat_prefix *a, const struct clat_prefix *b);
struct in6_addr clat_prefix_embed(const struct clat_prefix *prefix, const uint8_t v4[4]);
/* Derives the prefix from an AAAA record of ipv4only.arpa (RFC 7050 3). Returns false if the record has none. */
bool clat_prefix_extract(const struct in6_addr *record, struct clat_prefix *prefix);

/* ---- Router advertisements: advert.c ---- */

/* Lifetimes are in seconds; 0 withdraws. Further and invalid options are skipped. */
struct clat_advert {
	struct in6_addr router;
	size_t prefixes, servers;
	struct {
		struct clat_prefix prefix;
		uint32_t lifetime;
	} prefix[CLAT_PREFIXES_MAX]; /* PREF64, RFC 8781 */
	struct {
		struct in6_addr address;
		uint32_t lifetime;
	} server[CLAT_SERVERS_MAX]; /* RDNSS, RFC 8106 */
};

/* Parses an ICMPv6 message. Returns false unless it is a valid router advertisement (RFC 4861 6.1.2). */
bool clat_advert_parse(struct clat_advert *advert, const void *message, size_t size, const struct in6_addr *source,
		       int hop_limit);

/* ---- Prefix discovery on one link: discovery.c ---- */

struct clat_discovery {
	size_t offers, servers;
	struct clat_offer {
		struct in6_addr router;
		struct clat_prefix prefix;
		uint64_t expiry;
	} offer[CLAT_PREFIXES_MAX]; /* oldest first */
	struct clat_server {
		struct in6_addr address;
		uint64_t expiry;
	} server[CLAT_SERVERS_MAX];
	struct clat_prefix resolved; /* from DNS */
	uint64_t solicit_at, solicit_delay;
	uint64_t query_at, query_delay;
	bool querying;
};

#define CLAT_SOLICIT 0x1 /* send a router solicitation */
#define CLAT_QUERY 0x2   /* resolve ipv4only.arpa, then call clat_discovery_answer() or clat_discovery_fail() */

/* Starts afresh; call it whenever the link may lead to another network. */
void clat_discovery_init(struct clat_discovery *discovery, uint64_t now);
void clat_discovery_advert(struct clat_discovery *discovery, const struct clat_advert *advert, uint64_t now);
/* The server answered with count AAAA records, possibly none. ttl is in seconds. */
void clat_discovery_answer(struct clat_discovery *discovery, const struct in6_addr *records, size_t count, uint32_t ttl,
			   uint64_t now);
/* No server answered. The known prefix stays, because translation may still work. */
void clat_discovery_fail(struct clat_discovery *discovery, uint64_t now);
/* Expires entries and returns the actions that are due. */
unsigned clat_discovery_step(struct clat_discovery *discovery, uint64_t now);
/* When clat_discovery_step() has work next. */
uint64_t clat_discovery_deadline(const struct clat_discovery *discovery);
struct clat_prefix clat_discovery_prefix(const struct clat_discovery *discovery);

/* ---- Whether the network passes the CLAT's address: reach.c ---- */

/* A router that answers no probe at all counts as passing. */
enum clat_reach_result { CLAT_REACH_PASSES, CLAT_REACH_PENDING, CLAT_REACH_BLOCKED };

struct clat_reach {
	enum clat_reach_result result;
	unsigned rounds, host_answers;
	uint64_t probe_at;
};

void clat_reach_start(struct clat_reach *reach, uint64_t now);
/* Takes the answers that arrived since the last step. Returns true if both addresses must send a probe now. */
bool clat_reach_step(struct clat_reach *reach, bool clat_answered, bool host_answered, uint64_t now);
uint64_t clat_reach_deadline(const struct clat_reach *reach);

/* ---- State machine: machine.c ---- */

/* clang-format off */
#define CLAT_STATES(X) \
	X(NO_LINK,   "waiting: the device is missing, down or without IPv6") \
	X(NATIVE,    "standing by: the device has an IPv4 default route") \
	X(NO_PREFIX, "waiting: no NAT64 prefix from router advertisements or DNS64") \
	X(NO_ROUTE,  "waiting: the device has no IPv6 address or no route to the NAT64 prefix") \
	X(PROBING,   "checking that the IPv6 address is unique") \
	X(VERIFYING, "checking that the network passes the IPv6 address") \
	X(BLOCKED,   "blocked: the network passes only the host's address; to share it, set net.ipv6.conf.all.forwarding=1") \
	X(DUPLICATE, "waiting: another host has the IPv6 address") \
	X(FAILED,    "waiting: the setup failed") \
	X(ACTIVE,    "active")
/* clang-format on */

enum clat_state {
#define X(name, text) CLAT_##name,
	CLAT_STATES(X)
#undef X
};

enum clat_address_state { CLAT_ADDRESS_MISSING, CLAT_ADDRESS_TENTATIVE, CLAT_ADDRESS_DUPLICATE, CLAT_ADDRESS_READY };

/* The system as the caller has just observed it. */
struct clat_observation {
	unsigned link, mtu; /* index and IPv6 MTU of the uplink; index 0: unusable */
	bool native;
	struct clat_prefix prefix;
	bool routed;                     /* the uplink has a route to the prefix */
	struct in6_addr gateway, source; /* of that route; :: if it has none */
	enum clat_address_state address; /* MISSING also if one of the CLAT's devices is gone or down */
	enum clat_reach_result reach;    /* of that address, once it is ready */
	bool has_default_route;          /* IPv4, through the CLAT */
	uint32_t metric6;                /* of the route to the prefix */
	bool has_link_local_route;       /* an IPv4 default route whose only source is link-local, on any device */
	uint32_t link_local_metric;      /* the lowest of those */
};

struct clat_config {
	unsigned link, mtu;
	struct in6_addr address, gateway;
	struct clat_prefix prefix;
	uint32_t metric; /* of the IPv4 default route, as last added */
};

/* Zero it, then set fixed_address if the user gave one. */
struct clat_machine {
	struct in6_addr fixed_address;
	enum clat_state state;
	struct clat_config config;
	bool created;
	uint64_t retry_at, retry_delay;
};

/* The caller performs the actions in this order, with machine->config. */
#define CLAT_DESTROY 0x1 /* remove the devices */
#define CLAT_CREATE 0x2  /* create the devices and addresses */
#define CLAT_UPDATE 0x4  /* set the prefix and the gateway */
#define CLAT_ROUTE 0x8   /* add the IPv4 default route, or change its metric */

/* Returns the actions that bring the system to the new machine->state. random is used for a new address. */
unsigned clat_machine_step(struct clat_machine *machine, const struct clat_observation *seen, uint64_t random,
			   uint64_t now);
/* An action failed, and the caller has removed the devices. */
void clat_machine_fail(struct clat_machine *machine, uint64_t now);
uint64_t clat_machine_deadline(const struct clat_machine *machine);
const char *clat_state_text(enum clat_state state);

#endif

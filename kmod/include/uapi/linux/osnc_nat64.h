/* SPDX-License-Identifier: GPL-2.0-only WITH Linux-syscall-note */
/*
 * The generic netlink family "osnc_nat64" of nat64.ko. Append only. Documentation/abi/osnc_nat64.md describes it.
 */
#ifndef OSNC_UAPI_NAT64_H
#define OSNC_UAPI_NAT64_H

#include <linux/types.h>

#define OSNC_NAT64_FAMILY "osnc_nat64"
#define OSNC_NAT64_VERSION 1
#define OSNC_NAT64_GROUP_EVENTS "events" /* all of enum osnc_nat64_event */
#define OSNC_NAT64_GROUP_BLOCKS "blocks" /* but sessions, and BIB entries that were not made by hand */
#define OSNC_NAT64_GROUP_SYNC "sync"     /* configuration events and OSNC_NAT64_EVENT_SYNC */

#define OSNC_NAT64_NAME_MAX 16      /* octets of an instance's name with its NUL */
#define OSNC_NAT64_PLATEAUS_MAX 16  /* MTUs */
#define OSNC_NAT64_ERROR_POOL_MAX 4 /* IPv4 addresses */
#define OSNC_NAT64_EXPLAIN_MAX 1500 /* octets of a packet to explain */
#define OSNC_NAT64_CLIENTS_MAX 32   /* prefixes */

#define OSNC_NAT64_DEFAULT_ROUTE_MAX 3 /* a prefix up to this length, such as 2000::/3, counts as a default route */

enum osnc_nat64_command {
	OSNC_NAT64_CMD_UNSPEC,
	OSNC_NAT64_CMD_BEGIN,           /* opens this socket's transaction */
	OSNC_NAT64_CMD_COMMIT,          /* puts it into force: all of it, at once */
	OSNC_NAT64_CMD_ABORT,           /* forgets it */
	OSNC_NAT64_CMD_INSTANCE_ADD,    /* INSTANCE_NAME, MODE, settings */
	OSNC_NAT64_CMD_INSTANCE_SET,    /* INSTANCE_NAME, settings */
	OSNC_NAT64_CMD_INSTANCE_REMOVE, /* INSTANCE_NAME */
	OSNC_NAT64_CMD_INSTANCE_GET,    /* dump; do: INSTANCE_NAME */
	OSNC_NAT64_CMD_EAMT_ADD,        /* INSTANCE_NAME, EAM... */
	OSNC_NAT64_CMD_EAMT_REMOVE,     /* INSTANCE_NAME, EAM...; none: all */
	OSNC_NAT64_CMD_EAMT_GET,        /* dump: INSTANCE_NAME */
	OSNC_NAT64_CMD_STATS_GET,       /* dump: INSTANCE_NAME or all */
	OSNC_NAT64_CMD_EXPLAIN,         /* INSTANCE_NAME, PACKET, MARK */
	OSNC_NAT64_CMD_EVENT,           /* sent to the groups "events" and "blocks" */
	OSNC_NAT64_CMD_POOL4_ADD,       /* INSTANCE_NAME, POOL4... */
	OSNC_NAT64_CMD_POOL4_REMOVE,    /* INSTANCE_NAME, POOL4...; none: all */
	OSNC_NAT64_CMD_POOL4_GET,       /* dump: INSTANCE_NAME */
	OSNC_NAT64_CMD_BIB_ADD,         /* INSTANCE_NAME, BINDING; at once, in no transaction */
	OSNC_NAT64_CMD_BIB_REMOVE,      /* INSTANCE_NAME, BINDING; at once */
	OSNC_NAT64_CMD_BIB_GET,         /* dump: INSTANCE_NAME */
	OSNC_NAT64_CMD_SESSION_GET,     /* dump: INSTANCE_NAME */
	OSNC_NAT64_CMD_SESSION_FLUSH,   /* INSTANCE_NAME: ends every session of it, at once */
	OSNC_NAT64_CMD_BLOCK_GET, /* dump: INSTANCE_NAME; do: answers the SEQUENCE of the last event sent to the group "blocks" */
	OSNC_NAT64_CMD_SYNC_GET,   /* dump: INSTANCE_NAME; answers SYNC_RECORDS */
	OSNC_NAT64_CMD_SYNC_APPLY, /* INSTANCE_NAME, SYNC_RECORDS; answers SYNC_CONFLICTS, SYNC_REJECTED */
	OSNC_NAT64_CMD_MAP_ADD,    /* INSTANCE_NAME, MAP_RULE */
	OSNC_NAT64_CMD_MAP_REMOVE, /* INSTANCE_NAME, MAP_RULE; none: all */
	OSNC_NAT64_CMD_MAP_GET,    /* dump: INSTANCE_NAME; do: also MAP_ADDRESS, MAP_PORT */
	__OSNC_NAT64_CMD_END,
};

enum osnc_nat64_attribute {
	OSNC_NAT64_ATTR_UNSPEC,
	OSNC_NAT64_ATTR_PAD,
	OSNC_NAT64_ATTR_INSTANCE_NAME, /* string */
	OSNC_NAT64_ATTR_INSTANCE_ID,   /* u32: unique while the module is loaded */
	OSNC_NAT64_ATTR_GENERATION,    /* u32: of the namespace's configuration; rises by 1 at each commit */
	OSNC_NAT64_ATTR_MODE,          /* u8: enum osnc_nat64_mode */
	OSNC_NAT64_ATTR_SETTINGS,      /* nest: enum osnc_nat64_setting -> u32 */
	OSNC_NAT64_ATTR_POOL6,         /* 16 octets */
	OSNC_NAT64_ATTR_POOL6_LENGTH,  /* u8: 32, 40, 48, 56, 64 or 96; 0: none */
	OSNC_NAT64_ATTR_PLATEAUS,      /* u16 array, falling */
	OSNC_NAT64_ATTR_ERROR_POOL4,   /* be32 array */
	OSNC_NAT64_ATTR_ERROR_SOURCE6, /* 16 octets; all 0: none */
	OSNC_NAT64_ATTR_EAM,           /* nest, repeated: enum osnc_nat64_eam_attribute */
	OSNC_NAT64_ATTR_EAM_COUNT,     /* u32 */
	OSNC_NAT64_ATTR_COUNTER,       /* nest, repeated: enum osnc_nat64_counter_attribute */
	OSNC_NAT64_ATTR_PACKET,        /* binary: from the IP header on */
	OSNC_NAT64_ATTR_VERDICT,       /* u32 */
	OSNC_NAT64_ATTR_VERDICT_NAME,  /* string: the counter's name */
	OSNC_NAT64_ATTR_VERDICT_TEXT,  /* string */
	OSNC_NAT64_ATTR_EVENT,         /* u8: enum osnc_nat64_event */
	OSNC_NAT64_ATTR_SEQUENCE, /* u32: of events in this namespace, each group has its own; a gap means that some were lost */
	OSNC_NAT64_ATTR_DEFAULTS, /* flag: INSTANCE_SET starts from the namespace's defaults, not from what is set */
	OSNC_NAT64_ATTR_POOL4,    /* nest, repeated: enum osnc_nat64_pool4_attribute */
	OSNC_NAT64_ATTR_BINDING,  /* nest: enum osnc_nat64_binding_attribute */
	OSNC_NAT64_ATTR_MARK,     /* u32: of the packet to explain; none: 0 */
	OSNC_NAT64_ATTR_FATE,     /* u8: enum osnc_nat64_fate: of a packet that a stateful instance would translate */
	OSNC_NAT64_ATTR_DEVICE,   /* flag: the instance was made with a device, and goes with it */
	OSNC_NAT64_ATTR_STRICT_QUOTAS,  /* u32, in replies: OSNC_NAT64_QUOTA_* of the quotas that always apply */
	OSNC_NAT64_ATTR_SYNC_RECORDS,   /* array of struct osnc_nat64_sync_record */
	OSNC_NAT64_ATTR_SYNC_CONFLICTS, /* u32: records whose port, block or host endpoint is in other use */
	OSNC_NAT64_ATTR_SYNC_REJECTED,  /* u32: records that are invalid, outside pool4 or over a limit */
	OSNC_NAT64_ATTR_USAGE,          /* nest, in dumps of instances: enum osnc_nat64_usage_attribute */
	OSNC_NAT64_ATTR_MAP_RULE,       /* struct osnc_nat64_map_rule */
	OSNC_NAT64_ATTR_MAP_EDGE,       /* struct osnc_nat64_map_edge */
	OSNC_NAT64_ATTR_MAP_ADDRESS,    /* 4 or 16 bytes */
	OSNC_NAT64_ATTR_MAP_PORT,       /* u16 */
	OSNC_NAT64_ATTR_CLIENTS,        /* array of struct osnc_nat64_client */
	__OSNC_NAT64_ATTR_END,
};
#define OSNC_NAT64_ATTR_MAX (__OSNC_NAT64_ATTR_END - 1)

#define OSNC_NAT64_QUOTA_BLOCKS 0x1            /* max-blocks */
#define OSNC_NAT64_QUOTA_SESSIONS 0x2          /* max-per-subscriber */
#define OSNC_NAT64_QUOTA_BLOCK_SIZE 0x4        /* block-size */
#define OSNC_NAT64_QUOTA_LOWEST_MTU 0x8        /* lowest-ipv6-mtu */
#define OSNC_NAT64_QUOTA_TRANSIT 0x10          /* transit */
#define OSNC_NAT64_QUOTA_ADDRESS_PER_HOST 0x20 /* address-per-host */

/* IPv6 sources that may open sessions from an uplink. */
struct osnc_nat64_client {
	__u8 address[16];
	__u8 length;
};

/* IFLA_INFO_DATA of a device of kind "nat64": it uses an instance, or gets a stateless one of its own, of its name. */
#define OSNC_NAT64_LINK_KIND "nat64"

enum osnc_nat64_link_attribute {
	OSNC_NAT64_LINK_UNSPEC,
	OSNC_NAT64_LINK_INSTANCE,        /* string: of the network namespace in which the device is made */
	OSNC_NAT64_LINK_PREFIX,          /* 16 octets: the pool6 of an instance of its own */
	OSNC_NAT64_LINK_PREFIX_LENGTH,   /* u8 */
	OSNC_NAT64_LINK_LOWEST_IPV6_MTU, /* u32 */
	__OSNC_NAT64_LINK_END,
};
#define OSNC_NAT64_LINK_MAX (__OSNC_NAT64_LINK_END - 1)

enum osnc_nat64_mode {
	OSNC_NAT64_STATELESS, /* RFC 7915 with RFC 6052 and RFC 7757 */
	OSNC_NAT64_STATEFUL,  /* RFC 6146 */
};

/* RFC 7757 3.1 */
enum osnc_nat64_eam_attribute {
	OSNC_NAT64_EAM_UNSPEC,
	OSNC_NAT64_EAM_V4,        /* be32 */
	OSNC_NAT64_EAM_V4_LENGTH, /* u8 */
	OSNC_NAT64_EAM_V6,        /* 16 octets */
	OSNC_NAT64_EAM_V6_LENGTH, /* u8 */
	__OSNC_NAT64_EAM_END,
};
#define OSNC_NAT64_EAM_MAX (__OSNC_NAT64_EAM_END - 1)

/* Addresses and ports that a stateful instance maps to. */
enum osnc_nat64_pool4_attribute {
	OSNC_NAT64_POOL4_UNSPEC,
	OSNC_NAT64_POOL4_V4,         /* be32 */
	OSNC_NAT64_POOL4_LENGTH,     /* u8: of the prefix, 16 to 32 */
	OSNC_NAT64_POOL4_FIRST_PORT, /* u16 */
	OSNC_NAT64_POOL4_LAST_PORT,  /* u16 */
	OSNC_NAT64_POOL4_MARK,       /* u32: only packets with this mark are mapped there; none: 0 */
	OSNC_NAT64_POOL4_IMPLICIT,   /* flag, in replies: the module chose the entry, as none is configured */
	__OSNC_NAT64_POOL4_END,
};
#define OSNC_NAT64_POOL4_MAX (__OSNC_NAT64_POOL4_END - 1)

enum osnc_nat64_l4 { OSNC_NAT64_L4_TCP, OSNC_NAT64_L4_UDP, OSNC_NAT64_L4_ICMP };

/* A port block, a BIB entry or a session. */
enum osnc_nat64_binding_attribute {
	OSNC_NAT64_BINDING_UNSPEC,
	OSNC_NAT64_BINDING_PAD,
	OSNC_NAT64_BINDING_L4,          /* u8: enum osnc_nat64_l4 */
	OSNC_NAT64_BINDING_HOST,        /* 16 octets: the IPv6 host; of a block: the subscriber's prefix */
	OSNC_NAT64_BINDING_HOST_PORT,   /* be16; ICMP: identifier */
	OSNC_NAT64_BINDING_POOL,        /* be32 */
	OSNC_NAT64_BINDING_POOL_PORT,   /* be16; of a block: the first */
	OSNC_NAT64_BINDING_REMOTE,      /* be32: of a session */
	OSNC_NAT64_BINDING_REMOTE_PORT, /* be16: of a session; 0: of ICMP, or expected by ftp-alg */
	OSNC_NAT64_BINDING_STATE,       /* string: of a session */
	OSNC_NAT64_BINDING_LEFT,        /* u32: of a session: seconds that it lives */
	OSNC_NAT64_BINDING_ID,          /* u64: never used twice */
	OSNC_NAT64_BINDING_GENERATION,  /* u32: of a session: changes with its state */
	OSNC_NAT64_BINDING_SESSIONS,    /* u32: of a BIB entry */
	OSNC_NAT64_BINDING_FIXED,       /* flag: of a BIB entry: made by hand */
	OSNC_NAT64_BINDING_LENGTH,      /* u8: of a block: length of the subscriber's prefix */
	OSNC_NAT64_BINDING_PORTS,       /* u16: of a block: how many */
	__OSNC_NAT64_BINDING_END,
};
#define OSNC_NAT64_BINDING_MAX (__OSNC_NAT64_BINDING_END - 1)

/* What a packet would do to the session table. Of the first three a BINDING goes with it: the session, else the BIB entry. */
enum osnc_nat64_fate {
	OSNC_NAT64_FATE_UNSPEC,
	OSNC_NAT64_FATE_SESSION,     /* belongs to a session */
	OSNC_NAT64_FATE_MAPPING,     /* passes by a BIB entry and leaves no session (RFC 6146 3.5.2.2) */
	OSNC_NAT64_FATE_NEW_SESSION, /* makes a session on a BIB entry */
	OSNC_NAT64_FATE_NEW_MAPPING, /* makes a BIB entry with a port that is chosen then, and a session */
};

/* How full a stateful instance is; each is a u32. */
enum osnc_nat64_usage_attribute {
	OSNC_NAT64_USAGE_UNSPEC,
	OSNC_NAT64_USAGE_SESSIONS,
	OSNC_NAT64_USAGE_MAX_SESSIONS,
	OSNC_NAT64_USAGE_BIB_ENTRIES,
	OSNC_NAT64_USAGE_SUBSCRIBERS,
	OSNC_NAT64_USAGE_ASSIGNED_BLOCKS,
	OSNC_NAT64_USAGE_POOL_BLOCKS,
	__OSNC_NAT64_USAGE_END,
};
#define OSNC_NAT64_USAGE_MAX (__OSNC_NAT64_USAGE_END - 1)

enum osnc_nat64_counter_attribute {
	OSNC_NAT64_COUNTER_UNSPEC,
	OSNC_NAT64_COUNTER_PAD,
	OSNC_NAT64_COUNTER_NAME,  /* string */
	OSNC_NAT64_COUNTER_VALUE, /* u64 */
	OSNC_NAT64_COUNTER_TEXT,  /* string: what it counts */
	__OSNC_NAT64_COUNTER_END,
};
#define OSNC_NAT64_COUNTER_MAX (__OSNC_NAT64_COUNTER_END - 1)

enum osnc_nat64_event {
	OSNC_NAT64_EVENT_UNSPEC,
	OSNC_NAT64_EVENT_COMMIT,           /* GENERATION */
	OSNC_NAT64_EVENT_INSTANCE_ADDED,   /* INSTANCE_NAME, INSTANCE_ID */
	OSNC_NAT64_EVENT_INSTANCE_REMOVED, /* INSTANCE_NAME, INSTANCE_ID */
	OSNC_NAT64_EVENT_BLOCK_BEGUN,      /* INSTANCE_NAME, INSTANCE_ID, BINDING */
	OSNC_NAT64_EVENT_BLOCK_ENDED,      /* the same */
	OSNC_NAT64_EVENT_BIB_BEGUN,        /* the same */
	OSNC_NAT64_EVENT_BIB_ENDED,        /* the same */
	OSNC_NAT64_EVENT_SESSION_BEGUN,    /* the same */
	OSNC_NAT64_EVENT_SESSION_ENDED,    /* the same */
	OSNC_NAT64_EVENT_SYNC,             /* INSTANCE_ID, SYNC_RECORDS; only in the group "sync" */
};

enum osnc_nat64_sync_type {
	OSNC_NAT64_SYNC_UNSPEC,
	OSNC_NAT64_SYNC_BULK_BEGIN,
	OSNC_NAT64_SYNC_BULK_END,
	OSNC_NAT64_SYNC_BLOCK,
	OSNC_NAT64_SYNC_BLOCK_END,
	OSNC_NAT64_SYNC_SESSION,
	OSNC_NAT64_SYNC_SESSION_END,
};

#define OSNC_NAT64_SYNC_F_REPLICA 0x1  /* the sender has only a replica */
#define OSNC_NAT64_SYNC_F_PACKET 0x2   /* a packet has just changed the session's state */
#define OSNC_NAT64_SYNC_F_STATIC 0x4   /* the session's BIB entry is static */
#define OSNC_NAT64_SYNC_F_COMPLETE 0x8 /* bulk transfer: the sender has received one itself */

#define OSNC_NAT64_SYNC_RECORDS_MAX 96 /* in one attribute */

/* Independent of the architecture, so that it can be sent to the fail-over peer as it is. */
struct osnc_nat64_sync_record {
	__u8 type;  /* enum osnc_nat64_sync_type */
	__u8 flags; /* OSNC_NAT64_SYNC_F_* */
	__u8 l4;    /* enum osnc_nat64_l4 */
	__u8 state;
	__be32 lifetime; /* remaining seconds */
	__u8 host[16];   /* of a block: the subscriber's prefix */
	__be32 pool;
	__be32 remote;
	__be16 host_port;
	__be16 pool_port; /* of a block: the first */
	__be16 remote_port;
	__be16 reserved;
};

#define OSNC_NAT64_MAP_F_MESH 0x1       /* the basic mapping rule is a forwarding rule too */
#define OSNC_NAT64_MAP_F_PACK_PORTS 0x2 /* the IPv4 side sees the port set as one range */
#define OSNC_NAT64_MAP_FIRST_PACKED_PORT 1024

/* A MAP-T rule (RFC 7597 5). */
struct osnc_nat64_map_rule {
	__u8 prefix6[16];
	__u8 end_user[16]; /* the End-user IPv6 prefix of a customer edge's basic mapping rule */
	__be32 prefix4;
	__u16 psid; /* provisioned, not taken from the EA bits */
	__u8 psid_length;
	__u8 psid_offset;
	__u8 length6;
	__u8 length4;
	__u8 ea_length;
	__u8 end_user_length; /* 0: none */
	__u8 flags;           /* OSNC_NAT64_MAP_F_* */
	__u8 reserved[3];
};

/* What a rule gives one customer edge. */
struct osnc_nat64_map_edge {
	__u8 address6[16];
	__be32 address4;
	__u16 psid;
	__u8 psid_length; /* 0: the address is not shared */
	__u8 length4;
};

/*
 * What an instance may be set to: X(NAME, "name", KIND, LEAST, MOST, DEFAULT, "text"). KIND is how it is written: FLAG is 0 or 1, NUMBER unsigned,
 * SIGNED two's complement in a u32, and another name is that of a list of choices, OSNC_NAT64_CHOICES_name.
 * A RETIRED row keeps its number and is accepted, but has no effect: DEFAULT is the value that always applies, and the text says so.
 */
/* clang-format off */
#define OSNC_NAT64_SETTINGS(X) \
	X(HAIRPIN, "hairpin", HAIRPIN, 0, 2, 2, "EAMT hairpinning mode: off, simple or intrinsic (RFC 7757 section 4).") \
	X(WKP_NON_GLOBAL, "wkp-non-global", FLAG, 0, 1, 0, "Translate non-global IPv4 addresses within 64:ff9b::/96, although RFC 6052 section 3.1 forbids it.") \
	X(AMEND_UDP_ZERO, "amend-udp-checksum-zero", FLAG, 0, 1, 1, "Compute the checksum of an IPv4 UDP datagram that has none; 0 drops the datagram (RFC 7915 section 4.5).") \
	X(TOS_OVERRIDE, "tos-override", FLAG, 0, 1, 0, "Write tos into every translated packet instead of copying the traffic class.") \
	X(TOS, "tos", NUMBER, 0, 255, 0, "TOS or traffic class that tos-override writes.") \
	X(CARRY_OTHER, "carry-other", FLAG, 0, 1, 1, "Pass upper-layer protocols other than TCP, UDP and ICMP unchanged (stateless only).") \
	X(LOWEST_IPV6_MTU, "lowest-ipv6-mtu", NUMBER, 1280, 65535, 1280, "Largest IPv6 packet, in bytes, produced from an IPv4 packet without DF (RFC 7915 section 4).") \
	X(MSS_CLAMP, "mss-clamp", FLAG, 0, 1, 1, "Clamp the MSS option of TCP SYNs to the MTU of the translated path.") \
	X(EMBED_DESTINATIONS, "embed-destinations", FLAG, 0, 1, 1, "Translate IPv4 destinations outside the EAMT through pool6, unless they are the router's own or have a better IPv4 route; 0 leaves them all to the IPv4 stack.") \
	X(EAMT_OVERLAP, "eamt-overlap", FLAG, 0, 1, 0, "Allow nested EAMT entries; the longest prefix wins (RFC 7757 section 3.2).") \
	X(MARK, "mark", NUMBER, 0, 4294967295, 0, "Handle only packets whose firewall mark, masked with mark-mask, has this value.") \
	X(MARK_MASK, "mark-mask", NUMBER, 0, 4294967295, 0, "Bits of the firewall mark that are compared with mark; 0 matches every packet.") \
	X(PRIORITY6, "priority6", SIGNED, -4000, 4000, -90, "Priority of the IPv6 PREROUTING hook; chains that set marks need a lower one.") \
	X(PRIORITY4, "priority4", SIGNED, -4000, 4000, -210, "Priority of the IPv4 PREROUTING hook; chains that set marks need a lower one.") \
	X(MAX_SESSIONS, "max-sessions", NUMBER, 64, 16777216, 262144, "Maximum sessions of a stateful instance; sizes the hash tables. Fixed once the instance has a pool4.") \
	X(SUBSCRIBER_LENGTH, "subscriber-length", NUMBER, 32, 128, 64, "Length of the IPv6 prefix that identifies a subscriber. Fixed once the instance has a pool4.") \
	X(BLOCK_SIZE, "block-size", NUMBER, 1, 4096, 128, "Ports per block; a subscriber is assigned one block at a time. If not set, small pools can have smaller blocks. Fixed once the instance has a pool4.") \
	X(MAX_BLOCKS, "max-blocks", NUMBER, 1, 512, 16, "Maximum port blocks per subscriber and pool4 mark (RFC 6888 REQ-4). If not set, it applies only while 7/8 of those blocks are in use.") \
	X(MAX_PER_SUBSCRIBER, "max-per-subscriber", NUMBER, 0, 16777216, 4096, "Maximum sessions per subscriber (RFC 6888 REQ-4). If not set, it applies only while 7/8 of max-sessions or of net.nat64.max_sessions are in use.") \
	X(FILTERING, "filtering", FILTERING, 0, 1, 0, "Inbound filtering: endpoint-independent admits any IPv4 host to a mapping, address-dependent only hosts that the IPv6 host has sent to (RFC 4787 section 5).") \
	X(HOLD_SYN, "hold-syn", FLAG, 0, 1, 1, "Hold an unsolicited TCP SYN from IPv4 for a simultaneous open (RFC 5382 REQ-4).") \
	X(INBOUND_REFRESH, "inbound-refresh", FLAG, 0, 1, 1, "Let UDP and ICMP packets from IPv4 refresh their session (RFC 4787 REQ-6).") \
	X(PAIRED, "paired", FLAG, 0, 1, 0, "Refuse a new port rather than assign a subscriber a second IPv4 address (RFC 6888 REQ-2).") \
	X(SHARE_HOST_PORTS, "share-host-ports", FLAG, 0, 1, 0, "Allow pool4 ports on one of the router's own addresses to overlap net.ipv4.ip_local_port_range.") \
	X(LIFETIME_UDP, "lifetime-udp", NUMBER, 120, 8640000, 300, "Idle timeout of a UDP session, in seconds (RFC 4787 REQ-5).") \
	X(LIFETIME_ICMP, "lifetime-icmp", NUMBER, 60, 8640000, 60, "Idle timeout of an ICMP query session, in seconds (RFC 5508 REQ-2).") \
	X(LIFETIME_TCP_ESTABLISHED, "lifetime-tcp-established", NUMBER, 7440, 8640000, 7440, "Idle timeout of an established TCP session, in seconds (RFC 5382 REQ-5).") \
	X(LIFETIME_TCP_OPENING, "lifetime-tcp-opening", NUMBER, 6, 8640000, 240, "Timeout of the TCP handshake, in seconds (RFC 7857 section 2.1).") \
	X(LIFETIME_TCP_CLOSING, "lifetime-tcp-closing", NUMBER, 240, 8640000, 240, "Timeout of a TCP session after both FINs or a RST, in seconds (RFC 5382 REQ-5, RFC 7857 section 2.2).") \
	X(LIFETIME_INCOMING_SYN, "lifetime-incoming-syn", NUMBER, 6, 8640000, 6, "Seconds for which hold-syn holds a SYN (RFC 5382 REQ-4).") \
	X(HOLD_DOWN, "hold-down", NUMBER, 120, 8640000, 120, "Seconds before a released port may be assigned again (RFC 6888 REQ-8).") \
	X(FTP_ALG, "ftp-alg", FLAG, 0, 1, 0, "Enable the FTP ALG: translate EPSV and EPRT on connections to port 21 and answer ALGS (stateful only; RFC 6384).") \
	X(FTP_CONNECTIONS, "ftp-connections", NUMBER, 1, 65536, 1024, "Maximum FTP control connections that ftp-alg tracks; further ones pass unchanged.") \
	X(HOOKS, "hooks", FLAG, 0, 1, 1, "Receive packets through netfilter hooks; with 0, only nat64 devices feed the instance and other traffic has no overhead.") \
	X(ERROR_SOURCE, "error-source", ERROR_SOURCE, 0, 1, 0, "Source of a translated ICMP error: the router that sent it, or the destination of the packet in error (RFC 6146 section 3.6.1).") \
	X(OWN_SYN, "own-syn", OWN_SYN, 0, 1, 0, "Handling of an unsolicited TCP SYN to an unbound port of a pool4 address that the router owns: deliver it locally (router) or apply hold-syn (hold).") \
	X(UPLINK_FIRST_PORT, "uplink-first-port", NUMBER, 1, 65535, 61000, "First port of the automatic pool, which consists of the router's addresses.") \
	X(UPLINK_LAST_PORT, "uplink-last-port", NUMBER, 1, 65535, 65535, "Last port of the automatic pool.") \
	X(FAILOVER, "failover", FAILOVER, 0, 2, 0, "Place in a fail-over pair: off, first or second; each router of a pair assigns ports from its own half of the port blocks.") \
	X(WIDE_POOL, "wide-pool", FLAG, 0, 1, 0, "Also give the automatic pool the ports from 1024 up to net.ipv4.ip_local_port_range.") \
	X(TCP_RESET, "tcp-reset", RETIRED, 0, 1, 1, "A TCP segment without a session is always answered with a reset, except in a fail-over pair.") \
	X(TRANSIT, "transit", FLAG, 0, 1, 1, "Hand translated packets to the IPv4 stack as received on their input interface, so that its firewall, NAT and policy routing apply (stateful only). If not set, it is 0 for an instance that uses what transit mode lacks.") \
	X(SEPARATE_MARKS, "separate-marks", RETIRED, 0, 1, 1, "The pool4 entries without a mark serve every mark, and in transit mode each family has its own marks.") \
	X(ADDRESS_PER_HOST, "address-per-host", FLAG, 0, 1, 0, "Give each IPv6 address a pool4 address of its own, and keep its ports (needs transit). If not set, it is 1 with the implicit pool4. Fixed once the instance has a pool4.") \
	X(OFFLOAD, "offload", RETIRED, 0, 1, 1, "In transit mode, every flow that the rules add to a flowtable is offloaded.") \
	X(ON_LINK_MTU, "on-link-mtu", FLAG, 0, 1, 1, "Fragment an IPv4 packet without DF only if it exceeds the MTU of its IPv6 host's link, provided that the route has no gateway and lowest-ipv6-mtu is not set.")

#define OSNC_NAT64_CHOICES_FAILOVER(X) X("off") X("first") X("second")
#define OSNC_NAT64_CHOICES_ERROR_SOURCE(X) X("router") X("destination")
#define OSNC_NAT64_CHOICES_OWN_SYN(X) X("router") X("hold")
#define OSNC_NAT64_CHOICES_FILTERING(X) X("endpoint-independent") X("address-dependent")
#define OSNC_NAT64_CHOICES_HAIRPIN(X) X("off") X("simple") X("intrinsic")
/* clang-format on */

enum osnc_nat64_setting {
	OSNC_NAT64_SETTING_UNSPEC,
#define X(name, ...) OSNC_NAT64_SETTING_##name,
	OSNC_NAT64_SETTINGS(X)
#undef X
		__OSNC_NAT64_SETTING_END
};
#define OSNC_NAT64_SETTING_MAX (__OSNC_NAT64_SETTING_END - 1)

#endif

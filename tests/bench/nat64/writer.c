// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Writes frames into a tap and prints the nanoseconds that each took: in a machine whose clock counts instructions, the instructions of the whole
 * way through the stack, this program's own part included. The same frames with a strange MAC are that part; the caller subtracts.
 *
 *	writer DEVICE MAC 4|6 SOURCE DESTINATION PAYLOAD FLOWS COUNT [OPTION=VALUE...]
 *
 *	proto=udp|tcp|icmp	what they carry (udp); an echo request, or with back= a reply
 *	flags=N			of TCP (16: ACK)
 *	each=N			flows of an IPv6 host (0: one host has them all); hosts are in /64s of their own
 *	peers=N			flow i has peer i % N, added to the IPv6 destination or the IPv4 source, which ends in 16 zero bits
 *	back=FILE		IPv4: the flows are those that FILE, of learn=, knows, the other way: DESTINATION says nothing
 *	edges=1			flow i is the MAP-T customer with the EA bits i, of which 8 are its PSID; the IPv6 SOURCE or the IPv4
 *				DESTINATION is that of customer 0, and an IPv6 DESTINATION lies in a /64 prefix of RFC 6052
 *	order=sweep		each flow once, from flow first=N on, without a warm-up; else at random, after 200 that do not count
 *	learn=FILE out=DEVICE	writes to FILE what source each flow has when it leaves by DEVICE (with order=sweep)
 *	caught=FILE out=DEVICE	writes to FILE the 100 packets before those that are counted, and 100 behind them, and what becomes of them at DEVICE
 *
 *	rounds=N		the median of as many rounds counts (5), so that what runs beside now and then does not; COUNT is of all of them
 *
 * FLOWS differ by source port or identifier. The device is made if it is not there, and goes with this program unless it is persistent.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_packet.h>
#include <linux/if_tun.h>
#include <netinet/if_ether.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define FRAME_MAX 1600
#define WARM 200
#define CAUGHT 100
#define PORT_FIRST 1024
#define ROUNDS_MOST 100

/* What differs from flow to flow. */
struct flow {
	uint32_t address; /* IPv6: the source's second word; back: the IPv4 destination */
	uint16_t port;    /* or identifier */
	uint16_t check, header_check;
	uint32_t identifier; /* edges: the last word of the IPv6 source */
	uint16_t peer;       /* the last 16 bits of the peer's address */
};

/* A flow on the other side, as files have it. */
struct outside {
	uint32_t address;
	uint16_t port, zero;
};

static const char *device, *source, *destination, *out, *learn, *caught, *back;
static int family, count, flow_count, each, first, peers, edges, rounds = 5, tcp_flags = 16;
static uint8_t protocol = IPPROTO_UDP;
static size_t payload, length, upper; /* length of a frame; where in it the upper layer begins */
static bool sweep;
static uint8_t frame[FRAME_MAX];
static struct flow *flows;
static size_t at_address, at_port, at_check, at_peer;

static void die(const char *what)
{
	fprintf(stderr, "writer: %s: %s\n", what, strerror(errno));
	exit(1);
}

static void die_of(const char *what, const char *why)
{
	fprintf(stderr, "writer: %s: %s\n", what, why);
	exit(1);
}

static int open_tap(void)
{
	struct ifreq request = { .ifr_flags = IFF_TAP | IFF_NO_PI };
	const int fd = open("/dev/net/tun", O_RDWR | O_CLOEXEC);

	strncpy(request.ifr_name, device, IFNAMSIZ - 1);
	if (fd < 0 || ioctl(fd, TUNSETIFF, &request))
		die(device);
	return fd;
}

/* ---- frames ----------------------------------------------------------------------------------------------------- */

static uint32_t sum(const void *data, size_t n, uint32_t start)
{
	const uint8_t *at = data;

	for (size_t i = 0; i < n; i++)
		start += i % 2 ? at[i] : (uint32_t)at[i] << 8;
	return start;
}

static uint16_t fold(uint32_t value)
{
	while (value >> 16)
		value = (value & 0xffff) + (value >> 16);
	return htons((uint16_t)~value);
}

static void put16(size_t at, uint16_t value)
{
	memcpy(frame + at, &value, 2);
}

static bool is_reply(void)
{
	return back || (edges && family == 4);
}

/* The upper layer's header, without a checksum; returns its length. */
static size_t build_upper(uint8_t *at)
{
	switch (protocol) {
	case IPPROTO_UDP:
		put16(upper + (is_reply() ? 0 : 2), htons(9));
		put16(upper + 4, htons((uint16_t)(8 + payload)));
		at_port = upper + (is_reply() ? 2 : 0);
		at_check = upper + 6;
		return 8;
	case IPPROTO_TCP:
		put16(upper + (back ? 0 : 2), htons(9));
		at[12] = 5 << 4;
		at[13] = (uint8_t)tcp_flags;
		at[14] = 0x10;
		at_port = upper + (back ? 2 : 0);
		at_check = upper + 16;
		return 20;
	default:
		at[0] = family == 4 ? (back ? 0 : 8) : 128;
		at_port = upper + 4;
		at_check = upper + 2;
		return 8;
	}
}

/* All of the frame that flows have in common; returns the sum that their checksums start from. */
static uint32_t build(const uint8_t mac[6])
{
	struct ethhdr header = { .h_source = { 2, 0, 0, 0, 9, 9 },
				 .h_proto = htons(family == 4 ? ETH_P_IP : ETH_P_IPV6) };
	const size_t ip_at = sizeof(header);
	uint32_t start = 0;
	size_t size;

	memcpy(header.h_dest, mac, 6);
	memcpy(frame, &header, sizeof(header));
	upper = ip_at + (family == 4 ? sizeof(struct iphdr) : sizeof(struct ip6_hdr));
	size = build_upper(frame + upper);
	memset(frame + upper + size, 0x55, payload);
	size += payload;
	length = upper + size;
	if (family == 4) {
		struct iphdr ip = { .version = 4, .ihl = 5, .ttl = 64, .protocol = protocol, .frag_off = htons(0x4000) };

		ip.tot_len = htons((uint16_t)(sizeof(ip) + size));
		inet_pton(AF_INET, source, &ip.saddr);
		if (!back)
			inet_pton(AF_INET, destination, &ip.daddr);
		memcpy(frame + ip_at, &ip, sizeof(ip));
		at_address = ip_at + offsetof(struct iphdr, daddr);
		at_peer = ip_at + offsetof(struct iphdr, saddr) + 2;
		if (protocol != IPPROTO_ICMP)
			start = sum(&ip.saddr, 8, (uint32_t)size + protocol);
	} else {
		struct ip6_hdr ip = { .ip6_flow = htonl(6u << 28), .ip6_hlim = 64, .ip6_nxt = protocol };

		ip.ip6_plen = htons((uint16_t)size);
		inet_pton(AF_INET6, source, &ip.ip6_src);
		inet_pton(AF_INET6, destination, &ip.ip6_dst);
		memcpy(frame + ip_at, &ip, sizeof(ip));
		at_address = ip_at + offsetof(struct ip6_hdr, ip6_src) + 4;
		at_peer = ip_at + offsetof(struct ip6_hdr, ip6_dst) + (edges ? 11 : 14);
		start = sum(&ip.ip6_src, 32, (uint32_t)size + protocol) - sum(frame + at_address, 4, 0);
	}
	return sum(frame + upper, size, start);
}

static void build_flows(uint32_t start)
{
	const uint32_t header_sum = family == 4 ? sum(frame + sizeof(struct ethhdr), sizeof(struct iphdr), 0) -
							  sum(frame + at_address, 4, 0)
						: 0;
	uint32_t base;
	FILE *file = NULL;

	memcpy(&base, frame + at_address, 4);
	if (back && !(file = fopen(back, "rb")))
		die(back);
	for (int i = 0; i < flow_count; i++) {
		struct flow *flow = &flows[i];
		const int host = each ? i / each : 0;
		const uint16_t peer = (uint16_t)(peers ? i % peers : 0);
		struct outside outside;
		uint32_t more;

		flow->address = family == 6 ? htonl(ntohl(base) + (uint32_t)host) : base;
		flow->port = htons((uint16_t)(PORT_FIRST + (each ? i % each : i)));
		if (file) {
			if (fread(&outside, sizeof(outside), 1, file) != 1)
				die_of(back, "too short");
			flow->address = outside.address;
			flow->port = outside.port;
		}
		more = sum(&flow->address, 4, 0);
		flow->header_check = fold(header_sum + more + peer);
		flow->peer = htons(peer);
		/* plain IPv4's address is in the sum from the start, and ICMP's has none */
		if (family == 4 && (!back || protocol == IPPROTO_ICMP))
			more = 0;
		if (protocol != IPPROTO_ICMP)
			more += peer;
		flow->check = fold(start + more + ntohs(flow->port));
		if (!flow->check && protocol == IPPROTO_UDP)
			flow->check = 0xffff;
	}
	if (file)
		fclose(file);
}

static void put_flow(const struct flow *flow)
{
	if (edges && family == 6)
		memcpy(frame + at_address + 8, &flow->identifier, 4);
	memcpy(frame + at_address, &flow->address, 4);
	if (peers)
		memcpy(frame + at_peer, &flow->peer, 2);
	memcpy(frame + at_port, &flow->port, 2);
	memcpy(frame + at_check, &flow->check, 2);
	if (family == 4)
		memcpy(frame + sizeof(struct ethhdr) + offsetof(struct iphdr, check), &flow->header_check, 2);
}

/* Turns the flows of build_flows() into those of MAP-T customers. UDP only. */
static void build_edges(void)
{
	uint8_t *ip = frame + sizeof(struct ethhdr);
	uint32_t address, identifier;

	memcpy(&address, frame + at_address, 4);
	memcpy(&identifier, frame + at_address + 8, 4);
	for (uint32_t i = 0; i < (uint32_t)flow_count; i++) {
		struct flow *flow = &flows[i];
		const uint32_t suffix = i >> 8, psid = i & 0xff, size = (uint32_t)(length - upper);

		flow->address = htonl(ntohl(address) + (family == 6 ? i << 8 : suffix));
		flow->identifier = htonl(ntohl(identifier) + (suffix << 16 | psid));
		flow->port = htons((uint16_t)(PORT_FIRST + 4 * psid));
		flow->check = flow->header_check = 0;
		put_flow(flow);
		flow->header_check = fold(sum(ip, sizeof(struct iphdr), 0));
		flow->check =
			fold(sum(frame + upper, size,
				 family == 6 ? sum(ip + 8, 32, size + protocol) : sum(ip + 12, 8, size + protocol)));
		if (!flow->check)
			flow->check = 0xffff;
	}
}

static uint32_t state = 1;

static const struct flow *next_flow(int i)
{
	if (sweep)
		return &flows[first + i];
	state = state * 1664525 + 1013904223;
	return &flows[(uint64_t)state * (uint32_t)flow_count >> 32];
}

static void send_one(int tap, const struct flow *flow)
{
	put_flow(flow);
	if (write(tap, frame, length) != (ssize_t)length)
		die("write");
}

/* ---- what comes of them ----------------------------------------------------------------------------------------- */

static int open_catch(void)
{
	struct sockaddr_ll address = { .sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ALL) };
	const struct timeval patience = { .tv_sec = 1 };
	struct ifreq request = { 0 };
	const int fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0);

	strncpy(request.ifr_name, out, IFNAMSIZ - 1);
	if (fd < 0 || ioctl(fd, SIOCGIFINDEX, &request))
		die(out);
	address.sll_ifindex = request.ifr_ifindex;
	if (bind(fd, (const struct sockaddr *)&address, sizeof(address)) ||
	    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience)))
		die(out);
	return fd;
}

/* The frame that the last one written became; returns its length. */
static size_t catch_one(int fd, uint8_t got[FRAME_MAX])
{
	for (;;) {
		struct sockaddr_ll from;
		socklen_t size = sizeof(from);
		const ssize_t n = recvfrom(fd, got, FRAME_MAX, 0, (struct sockaddr *)&from, &size);
		const size_t at = sizeof(struct ethhdr);
		int kind;

		if (n < 0)
			die("nothing came out");
		if (from.sll_pkttype != PACKET_OUTGOING || (size_t)n < at + sizeof(struct iphdr) + 8)
			continue;
		kind = got[at] >> 4 == 4 ? got[at + 9] : got[at + 6];
		if (kind == protocol || (protocol == IPPROTO_ICMP && kind == IPPROTO_ICMPV6) ||
		    (protocol == IPPROTO_ICMPV6 && kind == IPPROTO_ICMP))
			return (size_t)n;
	}
}

static void save(FILE *file, const uint8_t *octets, size_t n)
{
	const uint16_t size = (uint16_t)(n - sizeof(struct ethhdr));

	if (fwrite(&size, sizeof(size), 1, file) != 1 || fwrite(octets + sizeof(struct ethhdr), size, 1, file) != 1)
		die(caught);
}

static void catch_some(int tap, FILE *file)
{
	const int fd = open_catch();
	uint8_t got[FRAME_MAX];

	for (int i = 0; i < CAUGHT; i++) {
		send_one(tap, next_flow(i));
		save(file, frame, length);
		save(file, got, catch_one(fd, got));
	}
	close(fd);
}

static void learn_all(int tap)
{
	const int fd = open_catch();
	FILE *file = fopen(learn, "wb");
	uint8_t got[FRAME_MAX];

	if (!file)
		die(learn);
	for (int i = 0; i < flow_count; i++) {
		struct outside outside = { 0 };

		send_one(tap, &flows[i]);
		catch_one(fd, got);
		memcpy(&outside.address, got + sizeof(struct ethhdr) + offsetof(struct iphdr, saddr), 4);
		memcpy(&outside.port,
		       got + sizeof(struct ethhdr) + sizeof(struct iphdr) + (protocol == IPPROTO_ICMPV6 ? 4 : 0), 2);
		if (fwrite(&outside, sizeof(outside), 1, file) != 1)
			die(learn);
	}
	if (fclose(file))
		die(learn);
	close(fd);
}

/* One round: nanoseconds a frame. */
static double timed(int tap, int from, int to)
{
	struct timespec begin, end;

	clock_gettime(CLOCK_MONOTONIC, &begin);
	for (int i = from; i < to; i++)
		send_one(tap, next_flow(i));
	clock_gettime(CLOCK_MONOTONIC, &end);
	return ((double)(end.tv_sec - begin.tv_sec) * 1e9 + (double)(end.tv_nsec - begin.tv_nsec)) / (to - from);
}

static int compare(const void *a, const void *b)
{
	const double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

static double median(int tap)
{
	double all[ROUNDS_MOST];

	for (int i = 0; i < rounds; i++)
		all[i] = timed(tap, (int)((long)count * i / rounds), (int)((long)count * (i + 1) / rounds));
	qsort(all, (size_t)rounds, sizeof(all[0]), compare);
	return (all[(rounds - 1) / 2] + all[rounds / 2]) / 2;
}

/* ---- what is asked for ------------------------------------------------------------------------------------------- */

static uint8_t known_protocol(const char *name)
{
	if (!strcmp(name, "tcp"))
		return IPPROTO_TCP;
	if (!strcmp(name, "icmp"))
		return family == 4 ? IPPROTO_ICMP : IPPROTO_ICMPV6;
	if (strcmp(name, "udp"))
		die_of(name, "no such protocol");
	return IPPROTO_UDP;
}

static void option(char *word)
{
	char *value = strchr(word, '=');

	if (!value)
		die_of(word, "no OPTION=VALUE");
	*value++ = '\0';
	if (!strcmp(word, "proto"))
		protocol = known_protocol(value);
	else if (!strcmp(word, "flags"))
		tcp_flags = atoi(value);
	else if (!strcmp(word, "each"))
		each = atoi(value);
	else if (!strcmp(word, "peers"))
		peers = atoi(value);
	else if (!strcmp(word, "edges"))
		edges = atoi(value);
	else if (!strcmp(word, "back"))
		back = value;
	else if (!strcmp(word, "order"))
		sweep = !strcmp(value, "sweep");
	else if (!strcmp(word, "first"))
		first = atoi(value);
	else if (!strcmp(word, "rounds"))
		rounds = atoi(value);
	else if (!strcmp(word, "learn"))
		learn = value;
	else if (!strcmp(word, "caught"))
		caught = value;
	else if (!strcmp(word, "out"))
		out = value;
	else
		die_of(word, "no such option");
}

int main(int argc, char **argv)
{
	FILE *file = NULL;
	uint8_t mac[6];
	int tap;

	if (argc < 9) {
		fputs("usage: writer DEVICE MAC 4|6 SOURCE DESTINATION PAYLOAD FLOWS COUNT [OPTION=VALUE...]\n",
		      stderr);
		return 2;
	}
	device = argv[1];
	family = atoi(argv[3]);
	source = argv[4];
	destination = argv[5];
	payload = (size_t)atoi(argv[6]);
	flow_count = atoi(argv[7]);
	count = atoi(argv[8]);
	for (int i = 9; i < argc; i++)
		option(argv[i]);
	if ((family != 4 && family != 6) || payload > 1460 || flow_count < 1 ||
	    (!each && !back && flow_count > 60000) || (back && family != 4) ||
	    (sweep && count && first + count > flow_count) || ((learn || caught) && !out) || rounds < 1 ||
	    rounds > ROUNDS_MOST || (count && count < rounds))
		die_of("arguments", "these cannot be");
	if (sscanf(argv[2], "%hhx:%hhx:%hhx:%hhx:%hhx:%hhx", &mac[0], &mac[1], &mac[2], &mac[3], &mac[4], &mac[5]) != 6)
		die_of(argv[2], "no MAC");
	flows = calloc((size_t)flow_count, sizeof(*flows));
	if (!flows)
		die("flows");
	build_flows(build(mac));
	if (edges)
		build_edges();
	tap = open_tap();
	if (learn)
		learn_all(tap);
	if (!count)
		return 0;
	if (caught && !(file = fopen(caught, "wb")))
		die(caught);
	if (file)
		catch_some(tap, file);
	for (int i = 0; !sweep && i < WARM; i++) /* caches, neighbours, per-CPU pages */
		send_one(tap, next_flow(i));
	printf("%.1f\n", median(tap));
	if (file)
		catch_some(tap, file);
	return file && fclose(file) ? 1 : 0;
}

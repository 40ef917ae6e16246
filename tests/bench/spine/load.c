// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Traffic for the applications, from 192.0.2.2 to 192.0.2.1, injected into wire0 as a driver with native XDP would.
 *
 *	load WAY video FRAMES [PID...]		640x480 BGRA to port 5004, packed as by GStreamer's rtpvrawpay
 *	load WAY cache REQUESTS [PID...]	"get" of key000 to key999 to port 11211
 *	load WAY ports=N DATAGRAMS [PID...]	to N ports from 10000
 *
 * print the CPU time per frame, request or datagram of this process and the PIDs: the lowest of ROUNDS rounds. The PIDs
 * must have a real-time priority, so that they are done when a round ends.
 *
 *	load WAY flows=N PERIODS [PID...]
 *
 * sends FLOW_B datagrams to port 10001 and N to port 10000 in each period, and then SIGTERM to the PIDs.
 * WAY is drop (the injection alone), pass (to the kernel's stack) or spine.
 */
#include <arpa/inet.h>
#include <err.h>
#include <linux/if_ether.h>
#include <linux/if_link.h>
#include <net/if.h>
#include <netinet/ip.h>
#include <netinet/udp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include <bpf/bpf.h>
#include <bpf/libbpf.h>

#ifdef __clang_analyzer__
/* It assumes that no function of a system header frees memory, and would report a leak in the skeletons. */
#define bpf_object__destroy_skeleton free
#endif

#include "bpf/ext/spine_entry.skel.h"
#include "tests/bench/spine/replay.h"
#include "tests/bench/spine/replay.skel.h"

#define ROUNDS 5
#define HEADERS (ETH_HLEN + sizeof(struct iphdr) + sizeof(struct udphdr))
#define WIDTH 640
#define HEIGHT 480
#define RTP_MTU 1400
#define KEYS 1000
#define DATAGRAM 64       /* bytes of payload for the receivers */
#define PERIOD 2000000ull /* ns */
#define FLOW_B 20

static struct replay *generator;
static size_t frame_length = sizeof(struct replay_header); /* of the longest frame; the others are padded */
static unsigned int device;

static void header_add(uint16_t port, const void *start, size_t start_length, size_t length)
{
	const struct ethhdr ethernet = { { 2, 0, 0, 0, 0, 1 }, { 2, 0, 0, 0, 0, 2 }, htons(ETH_P_IP) };
	const struct udphdr udp = { .source = htons(1024), .dest = htons(port), .len = htons(sizeof(udp) + length) };
	struct iphdr ip = { .version = 4, .ihl = 5, .ttl = 64, .protocol = IPPROTO_UDP };
	uint16_t words[sizeof(ip) / 2];
	uint32_t sum = 0;
	void *at;

	if (generator->bss->count == REPLAY_HEADERS || HEADERS + start_length > sizeof(struct replay_header))
		errx(1, "too many headers, or one that is too long");
	ip.tot_len = htons(sizeof(ip) + sizeof(udp) + length);
	ip.saddr = inet_addr("192.0.2.2");
	ip.daddr = inet_addr("192.0.2.1");
	memcpy(words, &ip, sizeof(ip));
	for (size_t i = 0; i < sizeof(ip) / 2; i++)
		sum += words[i];
	ip.check = ~(sum % 0xffff);
	at = &generator->bss->headers[generator->bss->count++];
	at = mempcpy(mempcpy(mempcpy(at, &ethernet, sizeof(ethernet)), &ip, sizeof(ip)), &udp, sizeof(udp));
	memcpy(at, start, start_length);
	frame_length = MAX(frame_length, HEADERS + length);
}

static void video_add(void)
{
	for (unsigned int line = 0, pixel = 0; line < HEIGHT;) {
		uint16_t rtp[13] = { 0 };
		size_t words = 7, length = 2 * words;

		while (line < HEIGHT && length + 6 + 4 <= RTP_MTU) {
			const unsigned int pixels = MIN(WIDTH - pixel, (RTP_MTU - length - 6) / 4);

			if (words > 7)
				rtp[words - 1] |= htons(0x8000);
			rtp[words++] = htons(4 * pixels);
			rtp[words++] = htons(line);
			rtp[words++] = htons(pixel);
			length += 6 + 4 * pixels;
			pixel = (pixel + pixels) % WIDTH;
			line += !pixel;
		}
		rtp[0] = htons(0x8060 | (line == HEIGHT) << 7);
		header_add(5004, rtp, 2 * words, length);
	}
}

static void cache_add(void)
{
	for (int i = 0; i < KEYS; i++) {
		char request[32] = { [5] = 1 };
		const size_t length = 8 + sprintf(request + 8, "get key%03d\r\n", i);

		header_add(11211, request, length, length);
	}
}

static void way_select(const char *way)
{
	const struct bpf_program *program = strcmp(way, "drop") ? generator->progs.pass : generator->progs.drop;
	int fd;

	if (!strcmp(way, "spine")) {
		const struct spine_entry *entry = spine_entry__open_and_load();

		if (!entry)
			err(1, "entry program");
		program = entry->progs.spine_entry;
	}
	fd = bpf_program__fd(program);
	if (bpf_map_update_elem(bpf_map__fd(generator->maps.next), &(int){ 0 }, &fd, 0))
		err(1, "%s", way);
}

static void frames_inject(unsigned int count, unsigned int batch)
{
	static const char frame[ETH_FRAME_LEN];
	struct xdp_md context = { .data_end = frame_length, .ingress_ifindex = device };
	LIBBPF_OPTS(bpf_test_run_opts, options, .data_in = frame, .data_size_in = frame_length, .ctx_in = &context,
		    .ctx_size_in = sizeof(context), .repeat = count, .batch_size = batch,
		    .flags = BPF_F_TEST_XDP_LIVE_FRAMES);

	if (bpf_prog_test_run_opts(bpf_program__fd(generator->progs.replay), &options))
		err(1, "live frames");
}

static uint64_t clock_read(clockid_t clock)
{
	struct timespec now;

	if (clock_gettime(clock, &now))
		err(1, "clock");
	return now.tv_sec * 1000000000ull + now.tv_nsec;
}

static uint64_t processes_get_time(char **pids)
{
	uint64_t sum = clock_read(CLOCK_THREAD_CPUTIME_ID);
	clockid_t clock;

	for (; *pids; pids++) {
		if (clock_getcpuclockid((pid_t)strtol(*pids, NULL, 10), &clock))
			errx(1, "no process %s", *pids);
		sum += clock_read(clock);
	}
	return sum;
}

static void load_measure(unsigned int units, unsigned int packets_per_unit, char **pids)
{
	uint64_t lowest = UINT64_MAX;

	for (int round = 0; round < ROUNDS; round++) {
		const uint64_t start = processes_get_time(pids);
		uint64_t took;

		frames_inject(units * packets_per_unit, 32);
		took = processes_get_time(pids) - start;
		lowest = MIN(lowest, took);
	}
	printf("%llu\n", (unsigned long long)(lowest / units));
}

static void load_pace(unsigned int periods, char **pids)
{
	uint64_t next = clock_read(CLOCK_MONOTONIC);

	while (periods--) {
		frames_inject(generator->bss->count, 8);
		next += PERIOD;
		clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME,
				&(struct timespec){ next / 1000000000, next % 1000000000 }, NULL);
	}
	for (; *pids; pids++)
		kill((pid_t)strtol(*pids, NULL, 10), SIGTERM);
}

int main(int argc, char **argv)
{
	unsigned int units, n;

	if (argc < 4)
		errx(2, "usage: see tests/bench/spine/load.c");
	units = strtoul(argv[3], NULL, 10);
	n = strchr(argv[2], '=') ? strtoul(strchr(argv[2], '=') + 1, NULL, 10) : 0;
	device = if_nametoindex("wire0");
	generator = replay__open_and_load();
	/* Attached elsewhere, the program stays in the XDP dispatcher; otherwise each injection waits for RCU twice. */
	if (!generator || !bpf_program__attach_xdp(generator->progs.replay, (int)if_nametoindex("spare")))
		err(1, "generator");
	way_select(argv[1]);
	if (!strcmp(argv[2], "video")) {
		video_add();
		load_measure(units, generator->bss->count, argv + 4);
	} else if (!strcmp(argv[2], "cache")) {
		cache_add();
		load_measure(units, 1, argv + 4);
	} else if (!strncmp(argv[2], "ports=", 6)) {
		for (unsigned int i = 0; i < n; i++)
			header_add(10000 + i, "", 0, DATAGRAM);
		load_measure(units, 1, argv + 4);
	} else {
		for (unsigned int i = 0; i < FLOW_B + n; i++)
			header_add(i % (1 + n / FLOW_B) ? 10000 : 10001, "", 0, DATAGRAM);
		load_pace(units, argv + 4);
	}
	return 0;
}

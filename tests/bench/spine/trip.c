// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * How long a message of 64 octets is away until its answer is here: prints nanoseconds, the lowest of SAMPLES samples of COUNT.
 *
 *	trip message DEVICE HARDWARE ENDPOINT COUNT	asks handler 0 of an endpoint whose key is its number, by libspine
 *	trip socket ADDRESS PORT COUNT			the same by a UDP socket
 *	trip echo PORT					answers those; says "ready"
 */
#include <arpa/inet.h>
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

#include "tools/lib/spine/spine.h"

#define SIZE 64
#define WARM 256
#define SAMPLES 5

/* tests/bench/profile looks for its calls. */
static __attribute__((noinline)) int64_t now(void)
{
	struct timespec time;

	clock_gettime(CLOCK_MONOTONIC, &time);
	return time.tv_sec * 1000000000ll + time.tv_nsec;
}

/* Keeps the shortest of the intervals between its calls. */
static void sample_end(int64_t *start, int64_t *lowest)
{
	const int64_t end = now();

	if (*start && end - *start < *lowest)
		*lowest = end - *start;
	*start = end;
}

static int open_socket(const char *address, const char *port, struct sockaddr_in *at)
{
	const int udp = socket(AF_INET, SOCK_DGRAM, 0);

	*at = (struct sockaddr_in){ .sin_family = AF_INET, .sin_port = htons((uint16_t)atoi(port)) };
	if (udp < 0 || inet_pton(AF_INET, address, &at->sin_addr) != 1)
		err(1, "%s", address);
	return udp;
}

static void echo(const char *port)
{
	struct sockaddr_in at;
	const int udp = open_socket("0.0.0.0", port, &at);
	char octets[SIZE];
	socklen_t size;
	ssize_t got;

	if (bind(udp, (struct sockaddr *)&at, sizeof(at)))
		err(1, "bind");
	puts("ready");
	fflush(stdout);
	while (size = sizeof(at), (got = recvfrom(udp, octets, sizeof(octets), 0, (struct sockaddr *)&at, &size)) >= 0)
		sendto(udp, octets, (size_t)got, 0, (struct sockaddr *)&at, size);
}

static int64_t by_socket(const char *address, const char *port, int count)
{
	struct sockaddr_in at;
	const int udp = open_socket(address, port, &at);
	char octets[SIZE] = "";
	int64_t start = 0, lowest = INT64_MAX;

	if (connect(udp, (struct sockaddr *)&at, sizeof(at)))
		err(1, "connect");
	for (int sample = 0; sample <= SAMPLES; sample++) {
		for (int i = sample ? count : WARM; i; i--)
			if (send(udp, octets, SIZE, 0) != SIZE || recv(udp, octets, SIZE, 0) != SIZE)
				err(1, "udp");
		sample_end(&start, &lowest);
	}
	return lowest;
}

static int64_t by_message(const char *device, const char *hardware, const char *number, int count)
{
	struct spine_settings settings = { .device = device };
	struct spine_address address = { .number = (uint32_t)atoi(number), .key = (uint64_t)atoi(number) };
	struct spine_message request = { .length = SIZE, .payload = (char[SIZE]){ "" } }, answer;
	struct spine_endpoint *endpoint;
	int64_t start = 0, lowest = INT64_MAX;
	int status;
	uint8_t *a = address.hardware;

	if (sscanf(hardware, "%hhx:%hhx:%hhx:%hhx:%hhx:%hhx", a, a + 1, a + 2, a + 3, a + 4, a + 5) != 6)
		errx(1, "%s", hardware);
	status = spine_open(&endpoint, &settings);
	if (!status)
		status = spine_connect(endpoint, &address, &request.remote);
	for (int sample = 0; sample <= SAMPLES; sample++) {
		for (int i = sample ? count : WARM; i && !status; i--)
			status = spine_call(endpoint, &request, &answer, 10000);
		sample_end(&start, &lowest);
	}
	if (status)
		errx(1, "message: %s", strerror(-status));
	return lowest;
}

int main(int argc, char **argv)
{
	const int count = argc > 4 ? atoi(argv[argc - 1]) : 1;

	if (argc == 3 && !strcmp(argv[1], "echo"))
		echo(argv[2]);
	else if (argc == 5 && !strcmp(argv[1], "socket"))
		printf("%lld\n", (long long)by_socket(argv[2], argv[3], count) / count);
	else if (argc == 6 && !strcmp(argv[1], "message"))
		printf("%lld\n", (long long)by_message(argv[2], argv[3], argv[4], count) / count);
	else
		return 2;
	return 0;
}

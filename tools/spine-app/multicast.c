// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Multicast of lines. A line is sent once, and the next one when every member has responded or the time is up. Over
 * sockets, a datagram is the message's 32-bit ID and the line, and a member responds with the ID.
 */
#include <err.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "tools/spine-app/operand.h"

struct sender {
	uint32_t id; /* of the current message */
	uint64_t deadline;
	uint32_t members;

	struct spine_endpoint *endpoint; /* NULL with --socket */
	uint32_t group;
	struct spine_region *region;

	int fd;
	struct sockaddr_in member[MULTICAST_MEMBERS];
};

static int sender_get_timeout(const struct sender *sender)
{
	const uint64_t now = app_now();

	return now < sender->deadline ? (int)((sender->deadline - now + 999999) / 1000000) : 0;
}

static void sender_open_spine(struct sender *sender, const char *device, const char *group)
{
	const struct spine_address address = operand_parse_endpoint(group, false);
	const struct spine_region_settings settings = {
		.device = device,
		.name = "multicast",
		.size = sizeof(struct multicast_status),
	};
	int ret = spine_region_open(&sender->region, &settings);

	if (ret)
		app_fail_region(&settings, ret);
	sender->endpoint = app_open_endpoint(device, 0, 0);
	ret = spine_connect(sender->endpoint, &address, &sender->group);
	if (ret)
		errx(EXIT_FAILURE, "cannot connect to %s: %s", group, strerror(-ret));
}

/* Returns true if every member has accepted the line. */
static bool sender_send_spine(struct sender *sender, const char *line, size_t length)
{
	const struct multicast_status *status = spine_region_memory(sender->region);
	struct spine_message reply, request = {
		.remote = sender->group,
		.argument = { sender->id },
		.payload = line,
		.length = (uint16_t)length,
	};
	const int ret = spine_call(sender->endpoint, &request, &reply, sender_get_timeout(sender));

	if (ret)
		errx(EXIT_FAILURE, "cannot send to the group: %s; is the extension installed with this ENDPOINT/KEY?",
		     ret == -EREMOTEIO ? spine_reason(reply.reason) : strerror(-ret));
	sender->members = reply.argument[1];
	while (__atomic_load_n(&status->completed, __ATOMIC_ACQUIRE) != sender->id)
		if (spine_region_wait(sender->region, sender_get_timeout(sender)))
			return false;
	return !status->failed;
}

static void sender_open_socket(struct sender *sender, char **operands, int count)
{
	for (int i = 0; i < count; i++) {
		const struct app_address address = operand_parse_address(operands[i], NULL);

		sender->member[sender->members++] = (struct sockaddr_in){ AF_INET, address.port, { address.address } };
	}
	sender->fd = app_bind(&(struct app_address){ 0 }, 0);
}

static bool sender_send_socket(struct sender *sender, char *line, size_t length)
{
	struct iovec parts[] = { { &sender->id, sizeof(sender->id) }, { line, length } };
	struct pollfd ready = { sender->fd, POLLIN };
	uint32_t responses = 0;

	for (uint32_t i = 0; i < sender->members; i++)
		sendmsg(sender->fd, &(struct msghdr){ &sender->member[i], sizeof(sender->member[i]), parts, 2 }, 0);
	while (responses < sender->members && poll(&ready, 1, sender_get_timeout(sender)) > 0) {
		uint32_t id;

		responses += recv(sender->fd, &id, sizeof(id), MSG_DONTWAIT) == sizeof(id) && id == sender->id;
	}
	return responses == sender->members;
}

int multicast_send(const struct options *options, char **operands, int count)
{
	unsigned long long lines = 0, failed = 0;
	struct sender sender = { 0 };
	size_t capacity = 0;
	char *line = NULL;
	ssize_t length;

	if (options->device && count > 1)
		errx(EXIT_USAGE,
		     "with --device, give only the group's ENDPOINT/KEY: spinectl install binds the members");
	if (options->device)
		sender_open_spine(&sender, options->device, operands[0]);
	else
		sender_open_socket(&sender, operands, count);
	/* so that a late response to an earlier sender is not taken for one to this */
	if (getrandom(&sender.id, sizeof(sender.id), 0) < 0)
		err(EXIT_FAILURE, "cannot get a random number");
	while ((length = getline(&line, &capacity, stdin)) > 0) {
		lines++;
		length -= line[length - 1] == '\n';
		length -= length && line[length - 1] == '\r';
		if (length > SPINE_PAYLOAD_MAX)
			errx(EXIT_FAILURE, "line %llu has %zd bytes; the limit is %d", lines, length,
			     SPINE_PAYLOAD_MAX);
		if (!++sender.id) /* a new region reads as 0 */
			sender.id++;
		sender.deadline = app_now() + options->timeout * 1000000000;
		if (!(options->device ? sender_send_spine(&sender, line, (size_t)length)
				      : sender_send_socket(&sender, line, (size_t)length))) {
			warnx("line %llu did not reach every member", lines);
			failed++;
		}
	}
	free(line);
	printf("%llu of %llu messages reached %u members\n", lines - failed, lines, sender.members);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}

static void member_run_spine(const char *device, const char *text, uint64_t left)
{
	const struct spine_address address = operand_parse_endpoint(text, false);
	struct spine_endpoint *endpoint = app_open_endpoint(device, address.number, address.key);
	struct pollfd ready = { spine_descriptor(endpoint), POLLIN };
	struct spine_message request;
	int timeout, ret;

	app_start();
	while (left && app_wait(&ready, 1, spine_watch(endpoint, &timeout) ? 0 : timeout)) {
		ret = spine_receive(endpoint, &request, 0);
		if (ret == -ENODEV)
			errx(EXIT_FAILURE, "the device has been removed");
		if (ret || request.type != SPINE_REQUEST)
			continue;
		app_print_line(request.payload, request.length);
		fflush(stdout);
		spine_reply(endpoint, &request, &(struct spine_message){ .argument = { request.argument[0] } });
		spine_flush(endpoint);
		left--;
	}
	spine_close(&endpoint);
}

static void member_run_socket(const char *text, uint64_t left)
{
	const struct app_address address = operand_parse_address(text, NULL);
	struct pollfd ready = { app_bind(&address, 0), POLLIN };
	int count;

	app_start();
	while (left && app_wait(&ready, 1, -1)) {
		const struct batch *batch = app_receive(ready.fd, &count);

		for (int i = 0; i < count && left; i++) {
			if (batch->message[i].msg_len < sizeof(uint32_t))
				continue;
			app_print_line(batch->data[i] + sizeof(uint32_t), batch->message[i].msg_len - sizeof(uint32_t));
			fflush(stdout);
			sendto(ready.fd, batch->data[i], sizeof(uint32_t), 0,
			       (const struct sockaddr *)&batch->source[i], sizeof(batch->source[i]));
			left--;
		}
	}
}

int multicast_receive(const struct options *options, char **operands, int count)
{
	const uint64_t limit = options->count ? options->count : UINT64_MAX;

	if (options->device)
		member_run_spine(options->device, operands[0], limit);
	else
		member_run_socket(operands[0], limit);
	return EXIT_SUCCESS;
}

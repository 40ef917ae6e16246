// SPDX-License-Identifier: GPL-2.0-or-later
/* The video client. With SPINE the socket gets only what the extension passes on, such as reassembled fragments. */
#include <err.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tools/spine-app/rfc4175.h"
#include "tools/spine-app/screen.h"

#define RECEIVE_BUFFER (16 << 20) /* senders emit a frame in one burst */
#define MOVE_TIMEOUT 10000        /* ms */

/* A move has the position in arguments 0 and 1. Its reply has an error number in argument 0. */
#define HANDLER_MOVE 0

struct player {
	struct screen screen;
	struct pair size;
	struct spine_endpoint *control;
	unsigned long long frames, host_packets, malformed;
};

static void player_draw(struct player *player, int fd)
{
	int count;

	do {
		const struct batch *batch = app_receive(fd, &count);

		for (int i = 0; i < count; i++) {
			const int ret = rfc4175_draw(batch->data[i], batch->message[i].msg_len, &player->screen.window,
						     player->screen.pixels);

			player->frames += ret > 0;
			player->malformed += ret < 0;
		}
		player->host_packets += count;
	} while (count == BATCH_SIZE && !player->control && !app_stopping);
}

static void player_obey(struct player *player)
{
	struct spine_message request;

	while (!spine_receive(player->control, &request, 0)) {
		const struct pair position = { request.argument[0], request.argument[1] };
		struct spine_message reply = { 0 };

		if (request.type != SPINE_REQUEST)
			continue;
		if (request.handler != HANDLER_MOVE)
			reply.argument[0] = ENOSYS;
		else if (!screen_place_window(&player->screen, position, player->size))
			reply.argument[0] = ERANGE;
		spine_reply(player->control, &request, &reply);
	}
}

/* The frame buffer can go away between two polls. */
static void player_on_revoked(int number)
{
	static const char text[] = "spine-app: the device has been removed\n";

	(void)!write(STDERR_FILENO, text, sizeof(text) - 1);
	_exit(EXIT_FAILURE);
}

static void player_run(struct player *player, int fd)
{
	struct pollfd fds[] = {
		{ fd, POLLIN },
		{ player->screen.region ? spine_region_descriptor(player->screen.region) : -1, POLLIN },
		{ player->control ? spine_descriptor(player->control) : -1, POLLIN },
	};

	for (;;) {
		int timeout = -1;

		if (player->control && spine_watch(player->control, &timeout))
			timeout = 0;
		if (!app_wait(fds, sizeof(fds) / sizeof(*fds), timeout))
			return;
		if (fds[1].revents)
			app_rearm(player->screen.region);
		if (fds[0].revents)
			player_draw(player, fd);
		if (player->control)
			player_obey(player);
	}
}

int video_play(const struct options *options, char **operands, int count)
{
	struct video_stream stream = { .destination = operand_parse_address(operands[0], NULL) };
	struct player player = { .size = operand_parse_pair(options->size, 'x', 1) };
	const struct pair position = operand_parse_pair(options->position, ',', 0);
	const struct pair mode = operand_parse_pair(options->screen, 'x', 1);
	struct spine_map *map = NULL;
	const uint32_t zero = 0;
	int fd;

	if (position.x >= mode.x || position.y >= mode.y)
		errx(EXIT_USAGE, "position %s is outside the screen of %s", options->position, options->screen);
	if (options->control && !options->device)
		errx(EXIT_USAGE, "--control needs --device");
	if (options->control) {
		const struct spine_address address = operand_parse_endpoint(options->control, false);

		player.control = app_open_endpoint(options->device, address.number, address.key);
	}
	if (options->device)
		map = app_open_map(options->device, "video", "stream");
	fd = app_bind(&stream.destination, RECEIVE_BUFFER);
	screen_open(&player.screen, options->device, operands[1], mode);
	if (map)
		app_update_map(map, &zero, &stream);
	screen_place_window(&player.screen, position, player.size);
	signal(SIGBUS, player_on_revoked);
	app_start();
	player_run(&player, fd);
	if (map && !spine_map_lookup(map, &zero, &stream))
		player.frames += stream.frames;
	printf("%llu frame%s\n", player.frames, player.frames == 1 ? "" : "s");
	warnx("the host received %llu packets, %llu of them malformed", player.host_packets, player.malformed);
	return EXIT_SUCCESS;
}

int video_move(const struct options *options, char **operands, int count)
{
	const struct spine_address address = operand_parse_endpoint(operands[0], true);
	const struct pair position = operand_parse_pair(operands[1], ',', 0);
	struct spine_message request = { .handler = HANDLER_MOVE, .argument = { position.x, position.y } }, reply;
	struct spine_endpoint *endpoint;
	int ret;

	if (!options->device)
		errx(EXIT_USAGE, "video move sends an Active Message, so it needs --device");
	endpoint = app_open_endpoint(options->device, 0, 0);
	ret = spine_connect(endpoint, &address, &request.remote);
	if (ret)
		errx(EXIT_FAILURE, "cannot connect to %s: %s", operands[0], strerror(-ret));
	ret = spine_call(endpoint, &request, &reply, MOVE_TIMEOUT);
	if (ret == -EREMOTEIO && reply.reason)
		errx(EXIT_FAILURE, "%s returned the move: wrong %s", operands[0], spine_reason(reply.reason));
	if (ret)
		errx(EXIT_FAILURE, "%s does not respond: %s", operands[0], strerror(-ret));
	if (reply.argument[0])
		errx(EXIT_FAILURE, "position %s is outside the player's screen", operands[1]);
	spine_close(&endpoint);
	return EXIT_SUCCESS;
}

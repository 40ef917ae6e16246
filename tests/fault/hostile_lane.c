// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/fault/hostile_lane.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/un.h>
#include <unistd.h>

#include "porcupined/front/process/core.h"
#include "porcupined/front/process/lane.h"
#include "porcupined/link/reader.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/thread.h"

#define FLOOD_CALLS 400
#define STALL_CALLS 32
#define HOARD_CALLS 600
#define FLOOD_BYTES (256u << 10) /* of each reply, and of a request between two calls */

static struct keel_post_box *_Atomic any_box;
static struct keel_completion flood_end;
static long flood_replies;

static void *loop_run(void *unused)
{
	struct event_base *base = event_base_new();
	struct keel_post_box *box;

	if (!base || keel_post_box_new(base, &box))
		abort();
	any_box = box;
	core_lane_attach(base, box);
	event_base_dispatch(base);
	return NULL;
}

void hostile_loops_start(void)
{
	pthread_t thread;

	for (size_t i = 0; i < core_loop_lanes(); i++)
		if (pthread_create(&thread, NULL, loop_run, NULL))
			abort();
}

long hostile_lane_try(unsigned lane)
{
	const struct link_header header = { .kind = LINK_BARRIER, .lane = lane };

	outbox_append(link_frame_new(header, &(struct keel_buffer){ 0 }, -1));
	return core_ask(LINK_BARRIER, &(struct keel_buffer){ 0 }, NULL);
}

long hostile_hoard_try(const char *path)
{
	const struct link_header header = { .kind = LINK_MILTER_OPEN, .id = 1, .lane = 1 };
	struct sockaddr_un address = { .sun_family = AF_UNIX };

	snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
	for (int i = 0; i < HOARD_CALLS; i++) {
		struct keel_buffer request = { 0 };

		keel_buffer_append(&request, &address, sizeof(address));
		outbox_append(link_frame_new(header, &request, -1));
	}
	return core_ask(LINK_BARRIER, &(struct keel_buffer){ 0 }, NULL);
}

long hostile_reader_try(char *argument)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer messages = { 0 };
	struct link_read request = { .watch = strtoull(argument, &argument, 10) };

	request.lsns[0] = strtoull(argument, &argument, 10);
	request.count = (uint32_t)strtoul(argument, NULL, 10);
	return core_reader_ask(&request, &messages);
}

static void flood_count(struct core_call *call, int64_t result, struct codec *reply, int fd)
{
	keel_assert(!result && keel_cursor_left(&reply->in) == FLOOD_BYTES);
	if (++flood_replies == FLOOD_CALLS)
		keel_completion_end(&flood_end, 0);
}

static void flood_send(int bodies, int reads)
{
	static struct core_call call = { .done = flood_count };
	static uint8_t bytes[FLOOD_BYTES];
	struct link_piece piece = { .body = 1, .data = bytes, .len = sizeof(bytes) };
	struct keel_buffer request = { 0 };
	struct codec c = codec_writer(&request);

	for (int i = 0; i < bodies; i++) {
		link_code_piece(&c, &piece);
		core_send(LINK_BODY_APPEND, &request, NULL);
		for (int k = 0; k < reads; k++) {
			keel_buffer_le32(&request, piece.body);
			keel_buffer_le64(&request, 0);
			keel_buffer_le32(&request, FLOOD_BYTES);
			core_send(LINK_BODY_READ, &request, &call);
		}
		keel_buffer_le32(&request, piece.body);
		core_send(LINK_BODY_CLOSE, &request, NULL);
	}
}

static void flood_run(struct keel_post *post)
{
	flood_send(FLOOD_CALLS, 1);
}

static void stall_run(struct keel_post *post)
{
	flood_send(1, STALL_CALLS);
	keel_completion_end(&flood_end, 0);
	for (;;) {
		core_shared->arrivals = 0;
		usleep(10000);
	}
}

long hostile_stall_try(void)
{
	static struct keel_post post = { .run = stall_run };

	keel_completion_init(&flood_end);
	keel_post_send(any_box, &post);
	keel_completion_wait(&flood_end);
	return core_ask(LINK_BARRIER, &(struct keel_buffer){ 0 }, NULL);
}

long hostile_flood_try(void)
{
	static struct keel_post post = { .run = flood_run };

	keel_completion_init(&flood_end);
	keel_post_send(any_box, &post);
	keel_completion_wait(&flood_end);
	return flood_replies;
}

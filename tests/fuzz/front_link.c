// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Each input is the life of one captured front, against the whole core: the framing, every request's handler, and the
 * store and the commands behind them. The core must not crash, leak or stop serving, nor give away a hash or a third party's mail.
 */
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "porcupined/link/web.h"
#include "tests/fuzz/link/core.h"
#include "tests/fuzz/link/samples.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/descriptor.h"

#define INPUTS_PER_ACCOUNT 400
#define OPENING_TRIES 5
#define SURE_MS 30000  /* for a reply that must come */
#define PATIENCE_MS 20 /* for the others: a resolver and a delayed login take seconds */
#define NO_REPLY INT64_MIN
#define FIRST_ID UINT64_C(0x9e3779b97f4a7c15) /* which a frame without a header does not guess */
#define SUBMISSION 1                          /* the index of its struct listener_kind; that of SMTP is 0 */

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct session {
	enum link_front front;
	int fd;
	bool is_ended, has_task;
	/* Of the last request. */
	enum link_request kind;
	uint64_t sent; /* its ID */
	int64_t result;
	/* Of the last one that has failed. */
	enum link_request failed;
	int64_t error;
	/* The first is the link itself. */
	struct pollfd lanes[FRAME_LANES];
	struct keel_buffer inputs[FRAME_LANES];
	size_t lane_count;
};

/* ---- one front ---- */

/* Returns the verdict as a negative number, and keeps the cookie of a login. */
static int64_t visit_reply_read(const uint8_t *payload, size_t len)
{
	struct codec c = codec_reader(payload, len, NULL);
	struct visit_reply reply = { VISIT_OK };

	link_code_visit_reply(&c, &reply);
	keel_assert(!codec_finish(&c));
	keel_buffer_free(&reply.text);
	if (strlen(reply.cookie) == placeholder_size(PLACE_COOKIE))
		placeholder_set(PLACE_COOKIE, reply.cookie, strlen(reply.cookie));
	return -(int64_t)reply.verdict;
}

static void order_handle(struct session *session, const struct link_header *header, const uint8_t *payload)
{
	accounts_reply_check(payload, header->len);
	if (header->kind == LINK_REPLY && header->id == session->sent) {
		session->result = header->result;
		if (session->kind == LINK_VISIT_CALL && !header->result)
			session->result = visit_reply_read(payload, header->len);
	}
	if (header->kind == LINK_TASK && !session->has_task) {
		placeholder_set(PLACE_TASK, payload, sizeof(uint64_t));
		session->has_task = true;
	}
}

static void session_read(struct session *session, size_t lane)
{
	struct keel_buffer *input = &session->inputs[lane];
	struct link_header header;
	KEEL_AUTO_CLOSE int fd = -1;
	ssize_t n;

	if (keel_buffer_reserve(input, 16384))
		abort();
	n = keel_descriptor_receive(session->lanes[lane].fd, input->data + input->len, input->cap - input->len - 1,
				    &fd);
	session->is_ended |= n <= 0;
	input->len += n > 0 ? (size_t)n : 0;
	while (input->len >= sizeof(header)) {
		memcpy(&header, input->data, sizeof(header));
		if (input->len - sizeof(header) < header.len)
			return;
		keel_assert(header.lane == lane);
		if (header.kind == LINK_LANE)
			session->lanes[session->lane_count++] =
				(struct pollfd){ .fd = keel_take_fd(fd), .events = POLLIN };
		order_handle(session, &header, input->data + sizeof(header));
		keel_buffer_drop(input, sizeof(header) + header.len);
	}
}

static void session_poll(struct session *session)
{
	core_search_drain();
	if (poll(session->lanes, session->lane_count, 2) <= 0)
		return;
	for (size_t lane = 0; lane < session->lane_count; lane++)
		if (session->lanes[lane].revents)
			session_read(session, lane);
}

static bool frame_is_awaited(const struct frame *frame)
{
	const enum link_request kind = frame->head.kind;
	const bool asks_dns = kind == LINK_DNS_RECORDS || kind == LINK_DNS_NAMES || kind == LINK_DNS_ADDRESSES;

	return !(frame->head.flags & (FRAME_NO_WAIT | FRAME_NO_REPLY | FRAME_NO_HEADER)) && !asks_dns &&
	       kind != LINK_CALLOUT;
}

static void frame_run(struct session *session, const struct frame *frame, unsigned wait_ms)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer bytes = { 0 };
	struct link_header header = { .len = frame->head.len, .kind = frame->head.kind, .id = ++session->sent };
	const uint64_t deadline = mail_now() + wait_ms;

	header.lane = frame->head.flags >> FRAME_LANE_SHIFT;
	if (frame->head.flags & FRAME_NO_REPLY)
		header.id = 0;
	if (!(frame->head.flags & FRAME_NO_HEADER))
		keel_buffer_append(&bytes, &header, sizeof(header));
	keel_buffer_append(&bytes, frame->payload, frame->head.len);
	placeholders_replace(bytes.data, bytes.len);
	/* The table for a body with a number in the millions takes a second here. Larger numbers are malformed. */
	if (header.kind == LINK_BODY_APPEND && bytes.len > sizeof(header) + 2)
		bytes.data[sizeof(header) + 2] = 0;
	session->kind = frame->head.flags & FRAME_NO_HEADER ? LINK_REQUESTS : header.kind;
	session->result = NO_REPLY;
	send(session->fd, bytes.data, bytes.len, MSG_NOSIGNAL | MSG_DONTWAIT);
	if (!frame_is_awaited(frame))
		return;
	while (!session->is_ended && session->result == NO_REPLY && mail_now() < deadline)
		session_poll(session);
}

/* Returns false if a request has failed that should not. */
static bool frames_run(struct session *session, const uint8_t *data, size_t size, unsigned wait_ms)
{
	bool have_succeeded = true;
	struct keel_cursor in;
	struct frame frame;

	keel_cursor_init(&in, size ? data : (const uint8_t *)"", size);
	while (input_frame_next(&in, &frame)) {
		frame_run(session, &frame, wait_ms);
		if (session->result >= 0 || !frame_is_awaited(&frame) || frame.head.flags & FRAME_MAY_FAIL)
			continue;
		have_succeeded = false;
		session->failed = frame.head.kind;
		session->error = session->result;
	}
	frame_run(session, &(struct frame){ { LINK_BARRIER } }, wait_ms);
	return have_succeeded;
}

/* Each front has another client, so that the failed logins of one input do not delay the next. */
static void ticket_issue(enum link_front front, uint64_t secret)
{
	static uint32_t clients;
	struct connection_ticket ticket = { .peer.in6 = { AF_INET6 },
					    .protocol = front == LINK_ACCESS ? SUBMISSION : 0 };

	ticket.peer.in6.sin6_addr.s6_addr32[0] = htonl(0x20000000 + ++clients);
	ticket.code = front_ticket_code(&(struct front){ .secret = secret }, &ticket);
	placeholder_set(PLACE_TICKET, &ticket, sizeof(ticket));
	placeholder_set(PLACE_PROTOCOL, (uint8_t[]){ ticket.protocol, 1 /* descriptor */ }, 2);
}

static void session_close(struct session *session)
{
	core_link_close(session->front, session->fd);
	for (size_t lane = 0; lane < session->lane_count; lane++) {
		if (lane)
			close(session->lanes[lane].fd);
		keel_buffer_free(&session->inputs[lane]);
	}
}

static bool session_try(struct session *session, enum link_front front, bool is_bare)
{
	const struct keel_buffer *opening = samples_opening(front);
	const struct core_link link = core_link_take(front);

	*session = (struct session){ front, link.fd, .sent = FIRST_ID, .lane_count = 1 };
	session->lanes[0] = (struct pollfd){ .fd = link.fd, .events = POLLIN };
	ticket_issue(front, link.secret);
	core_link_greet(link.fd);
	while (front == LINK_JOBS && !session->has_task && !session->is_ended)
		session_poll(session);
	return is_bare || (frames_run(session, opening->data, opening->len, SURE_MS) && !session->is_ended);
}

/* The task that waits has the earlier user, and ends with a front. */
static void world_renew(void)
{
	struct session session;

	accounts_renew();
	session_try(&session, LINK_JOBS, true);
	session_close(&session);
}

/* An earlier input may have changed the password or locked the account. */
static void session_open(struct session *session, enum link_front front, bool is_bare)
{
	for (unsigned tries = 1; !session_try(session, front, is_bare); tries++) {
		keel_assert(tries < OPENING_TRIES);
		session_close(session);
		world_renew();
	}
}

/* ---- the samples ---- */

static void requests_note(const struct keel_buffer *frames, bool *has_sample)
{
	struct keel_cursor in;
	struct frame frame;

	keel_cursor_init(&in, frames->data, frames->len);
	while (input_frame_next(&in, &frame))
		has_sample[frame.head.kind] = true;
}

/* An earlier sample may have removed what this one needs. */
static bool sample_succeeds(const struct sample *sample, size_t number)
{
	struct session session;

	for (unsigned tries = 0; tries < OPENING_TRIES; tries++) {
		bool has_succeeded;

		session_open(&session, sample->front, false);
		has_succeeded = frames_run(&session, sample->frames.data, sample->frames.len, SURE_MS);
		session_close(&session);
		if (has_succeeded && !session.is_ended)
			return true;
		world_renew();
	}
	fprintf(stderr, "front_link: sample %zu fails: %s gives %lld%s\n", number, front_requests[session.failed].name,
		(long long)session.error, session.is_ended ? ", and the link has ended" : "");
	return false;
}

/* A sample that a change of the link has made malformed would leave its handler out in silence. */
static void samples_check(void)
{
	bool has_sample[LINK_REQUESTS] = { [LINK_READY] = true }, are_valid = true;
	size_t n;
	const struct sample *samples = samples_get(&n);

	for (size_t i = 0; i < n; i++) {
		requests_note(&samples[i].frames, has_sample);
		if (samples_opening(samples[i].front)->len)
			requests_note(samples_opening(samples[i].front), has_sample);
		are_valid &= sample_succeeds(&samples[i], i);
	}
	for (enum link_request kind = 0; kind < LINK_REQUESTS; kind++) {
		if (!has_sample[kind])
			fprintf(stderr, "front_link: the request %s has no sample\n", front_requests[kind].name);
		are_valid &= has_sample[kind];
	}
	keel_assert(are_valid);
}

/* ---- libFuzzer ---- */

/* Returns their directory. Seeds in the tree would go stale with each change of the link. */
static char *seeds_write(void)
{
	static char directory[PATH_MAX];
	size_t n;
	const struct sample *samples = samples_get(&n);

	snprintf(directory, sizeof(directory), "%s/seeds", core_directory());
	if (mkdir(directory, 0700))
		abort();
	for (size_t i = 0; i < n; i++) {
		char path[PATH_MAX + 32];
		FILE *file;

		snprintf(path, sizeof(path), "%s/%zu", directory, i);
		file = fopen(path, "we");
		keel_assert(file);
		fputc((int)samples[i].front, file);
		fwrite(samples[i].frames.data, 1, samples[i].frames.len, file);
		fclose(file);
	}
	return directory;
}

static bool path_is_directory(const char *path)
{
	struct stat status;

	return !stat(path, &status) && S_ISDIR(status.st_mode);
}

static void options_add(int *argc, char ***argv)
{
	static char **arguments;

	arguments = (char **)calloc((size_t)*argc + 4, sizeof(*arguments));
	keel_assert(arguments);
	memcpy((void *)arguments, (void *)*argv, (size_t)*argc * sizeof(*arguments));
	/* With files in place of a corpus, libFuzzer only replays them. */
	if (path_is_directory(arguments[*argc - 1]))
		arguments[(*argc)++] = seeds_write();
	/* The core keeps what an input has stored, so only its exit can tell a leak. */
	arguments[(*argc)++] = "-detect_leaks=0";
	/* With so many edges, that schedule takes a third of the time. */
	arguments[(*argc)++] = "-entropic=0";
	*argv = arguments;
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	core_start();
	accounts_renew();
	accounts_tasks_start();
	ticket_issue(LINK_INBOUND, 0);
	placeholder_set(PLACE_TASK, &(uint64_t){ 0 }, sizeof(uint64_t));
	placeholder_set(PLACE_COOKIE, (char[VISIT_COOKIE_SIZE]){ 0 },
			VISIT_SECRET_LENGTH + 2 * (strlen("user@") + placeholder_size(PLACE_DOMAIN)));
	samples_init();
	samples_check();
	options_add(argc, argv);
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static unsigned inputs;
	struct session session;

	if (!size)
		return 0;
	if (!(inputs++ % INPUTS_PER_ACCOUNT))
		world_renew();
	session_open(&session, input_front(data[0]), data[0] & INPUT_IS_BARE);
	frames_run(&session, data + 1, size - 1, PATIENCE_MS);
	session_close(&session);
	accounts_third_check();
	return 0;
}

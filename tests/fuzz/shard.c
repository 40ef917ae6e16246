// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A shard's leader, fed with forwarded messages and log entries. The input is a sequence of steps: an operation, a
 * length and that many bytes. No message may stop the shard, and every request must end exactly once.
 */
#include <stdlib.h>

#include "porcupined/cluster/shard/state.h"
#include "tests/sim/disk.h"
#include "tools/lib/keel/cursor.h"

enum { GROUP = 1, LEADER = 1, STANDBY = 2 };
enum step { STEP_MESSAGE, STEP_STREAM, STEP_ACK, STEP_ENTRY, STEP_REQUEST, STEP_WAIT, STEP_COUNT };

struct run {
	struct journal *journal;
	struct shard *shard;
	uint64_t now, applied;
	uint64_t acknowledged; /* of the standby's stream */
	unsigned open_requests;
	bool forged; /* an entry has bypassed the leader's checks */
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void run_end(void *context, struct shard_request *request, int error)
{
	((struct run *)context)->open_requests--;
	free(request);
}

static int run_apply(void *context, uint64_t index, const void *command, size_t len, struct shard_request *request)
{
	struct run *run = context;

	if (index <= run->applied || !len)
		abort();
	run->applied = index;
	if (request && !run->forged && (request->len != len || memcmp(request->command, command, len) != 0))
		abort();
	if (request)
		run_end(run, request, 0);
	return 0;
}

static void run_send(void *context, const struct replica_message *message)
{
	if (!replica_message_valid(message))
		abort();
}

static void run_forward(void *context, const struct shard_message *message)
{
	if (message->type == SHARD_DATA || message->offset > REPLICA_NUMBER_MAX)
		abort();
	if (message->type == SHARD_ACK)
		((struct run *)context)->acknowledged = message->offset;
}

static void run_settle(struct run *run)
{
	for (int round = 0; round < 3; round++)
		if (journal_commit(run->journal) || (shard_poll(run->shard, ++run->now) && !run->forged))
			abort();
}

static void message_receive(struct run *run, const uint8_t *data, size_t len)
{
	struct keel_buffer again = { 0 };
	struct shard_message message;

	if (!shard_message_decode(&message, data, len))
		return;
	if (shard_message_encode(&message, &again) || again.len != len || memcmp(again.data, data, len) != 0)
		abort();
	keel_buffer_free(&again);
	shard_receive_forward(run->shard, &message, run->now);
}

static void request_submit(struct run *run, const uint8_t *data, size_t len)
{
	struct shard_request *request = malloc(sizeof(*request));

	if (!request)
		abort();
	*request = (struct shard_request){ .command = data, .len = len, .deadline = run->now + 200 };
	request->read = !len && run->now % 2;
	run->open_requests++;
	shard_submit(run->shard, request);
}

static void run_step(struct run *run, enum step step, const uint8_t *data, size_t len)
{
	struct shard_message message = { SHARD_DATA, GROUP, STANDBY, LEADER, 0, 1, run->acknowledged, data, len };
	struct replica_position position;
	struct replica_status status;

	shard_status(run->shard, &status);
	message.term = status.term;
	if (step == STEP_MESSAGE) {
		message_receive(run, data, len);
	} else if (step == STEP_STREAM && len) {
		shard_receive_forward(run->shard, &message, run->now);
	} else if (step == STEP_ACK) {
		message = (struct shard_message){ SHARD_ACK, GROUP, STANDBY, LEADER, status.term, 1, len };
		shard_receive_forward(run->shard, &message, run->now);
	} else if (step == STEP_ENTRY) {
		run->forged = true;
		if (!replica_submit(run->shard->replica, &(struct replica_command){ data, len }, 1, run->now,
				    &position))
			run->shard->intake.unapplied += len;
	} else if (step == STEP_REQUEST) {
		request_submit(run, data, len);
	} else {
		run->now += 4 * len;
	}
}

static void run_start(struct run *run, struct sim_disk *disk)
{
	static const struct shard_ops ops = {
		.apply = run_apply, .end = run_end, .send = run_send, .forward = run_forward
	};
	static const struct shard_node nodes[] = { { .id = LEADER }, { .id = STANDBY } };
	const struct journal_options journal = { .disk = &disk->disk, .create_id = 1, .segment_bytes = 4096 };
	struct shard_options options = {
		.group = GROUP, .ops = &ops, .context = run, .heartbeat_ms = 50, .election_ms = 300
	};
	char error[JOURNAL_ERROR_SIZE + REPLICA_ERROR_SIZE];
	struct replica_status status;

	if (journal_open(&run->journal, &journal, error))
		abort();
	options.journal = run->journal;
	if (shard_create(run->journal, GROUP, LEADER, true) || journal_commit(run->journal) ||
	    shard_start(&run->shard, &options, 0, error))
		abort();
	run_settle(run);
	shard_reconcile(run->shard, nodes, 2, run->now);
	run_settle(run);
	shard_status(run->shard, &status);
	if (status.role != REPLICA_LEADER || status.configuration.count != 2)
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct run run = { 0 };
	struct keel_cursor in;
	struct sim_disk disk;

	sim_disk_init(&disk, 1);
	run_start(&run, &disk);
	for (keel_cursor_init(&in, data, size); !shard_error(run.shard);) {
		const unsigned operation = keel_cursor_u8(&in), len = keel_cursor_u8(&in);
		const uint8_t *bytes = keel_cursor_take(&in, len);

		if (!keel_cursor_ok(&in))
			break;
		run_step(&run, (operation & 0x7f) % STEP_COUNT, bytes, len);
		if (!(operation & 0x80))
			run_settle(&run);
	}
	shard_stop(run.shard);
	if (run.open_requests)
		abort();
	journal_close(run.journal);
	sim_disk_erase(&disk);
	return 0;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* The messages that the access front reads. The loop reads what is in memory, and a worker the rest. */
#include <errno.h>

#include "porcupined/daemon/fronts/calls.h"
#include "tools/lib/keel/cleanup.h"

#define FIRST_PART_SIZE (64u << 10) /* many reads want only the header */
#define LATER_PART_SIZE (256u << 10)
#define OTHERS_MAX (512u << 10)
#define MANY_OTHERS 16

/* Appends about size bytes. Returns an enum link_read_end, or -EAGAIN if there is nothing without a wait. */
static int part_read(struct mail_read *read, bool is_nowait, size_t size, struct keel_buffer *out)
{
	const size_t start = out->len;

	read->call.nowait = is_nowait;
	while (out->len - start < size) {
		if (mail_read_next(read) != MAIL_DONE && is_nowait && read->call.error == -EAGAIN)
			return out->len > start ? LINK_READ_MORE : -EAGAIN;
		if (read->call.error)
			return LINK_READ_MORE - read->call.error;
		if (!read->len)
			return LINK_READ_ENDED;
		if (keel_buffer_append(out, read->data, read->len))
			return LINK_READ_MORE + ENOMEM;
	}
	return LINK_READ_MORE;
}

/* As request_code_whole(), but reads the bytes straight into the reply. Returns as part_read(). */
static int message_append(struct front_call *call, struct mail_read *read, bool is_nowait, size_t size)
{
	struct mail_read empty = *read;
	size_t start;
	uint32_t len;
	int end;

	empty.len = 0;
	request_code_whole(&call->out, &empty);
	start = call->reply.len;
	end = part_read(read, is_nowait, size, &call->reply);
	len = htole32((uint32_t)(call->reply.len - start));
	if (!call->reply.failed)
		memcpy(call->reply.data + start - sizeof(len), &len, sizeof(len));
	return end;
}

/* Returns false if the message is too large or cannot be read; its own read will find out why. */
static bool other_append(struct front_read_call *state, uint64_t lsn, bool is_nowait)
{
	const struct mail_read *first = &state->hold->request.read;
	KEEL_CLEANUP(mail_read_close)
	struct mail_read read = { { .nowait = is_nowait }, first->account, first->mailbox, lsn };
	struct front_call *call = &state->job.call;
	const size_t used = call->reply.len;

	if (used >= OTHERS_MAX || mail_read_open(first->call.mail, &read) != MAIL_DONE)
		return false;
	if (message_append(call, &read, is_nowait, OTHERS_MAX - used) == LINK_READ_ENDED)
		return true;
	call->reply.len = used;
	return false;
}

static void others_append(struct front_read_call *state, bool is_nowait)
{
	if (state->others.len) {
		keel_buffer_append(&state->job.call.reply, state->others.data, state->others.len);
		return;
	}
	for (size_t i = 0; i < state->ahead_count; i++)
		if (!other_append(state, state->ahead[i], is_nowait))
			return;
}

/* Returns as part_read(), or the error of the open. After -EAGAIN it may run again. */
static int read_advance(struct front_read_call *state, struct mail *mail, bool is_nowait)
{
	struct mail_read *read = &state->hold->request.read;
	struct front_call *call = &state->job.call;
	int end;

	keel_buffer_clear(&call->reply);
	/* A buffer that grows copies its content. */
	if (!state->opens || state->ahead_count >= MANY_OTHERS)
		keel_buffer_reserve(&call->reply, LATER_PART_SIZE);
	if (!state->opens)
		return part_read(read, is_nowait, LATER_PART_SIZE, &call->reply);
	read->call.nowait = is_nowait;
	if (!read->reader && mail_read_open(mail, read) != MAIL_DONE)
		return read->call.error;
	end = message_append(call, read, is_nowait, FIRST_PART_SIZE);
	if (end >= 0)
		others_append(state, is_nowait || read->is_remote);
	return end;
}

static int64_t read_run(struct front_job_call *job)
{
	return read_advance(KEEL_CONTAINER_OF(job, struct front_read_call, job), job->node->mail, false);
}

static void read_finish(struct front_job_call *job)
{
	struct front_read_call *state = KEEL_CONTAINER_OF(job, struct front_read_call, job);
	const bool stays = job->result == LINK_READ_MORE || (job->result < 0 && !state->opens);

	keel_buffer_free(&state->others);
	state->hold->call = NULL;
	if (!stays)
		front_hold_end(state->hold);
	front_hold_put(&state->hold);
}

static int64_t read_start(struct front_read_call *state, struct front_hold *hold, bool is_nowait)
{
	struct front_job_call *job = &state->job;

	state->hold = hold;
	hold->references++;
	hold->call = &job->call;
	job->finish = read_finish;
	job->result = -EAGAIN;
	if (front_gate_enter()) {
		job->result = read_advance(state, job->call.front->fronts->node->mail, true);
		front_gate_leave();
	}
	if (job->result == -EAGAIN && !is_nowait)
		return front_job_start(job, &hold->account, read_run);
	read_finish(job);
	return job->result;
}

FRONT_HANDLER(read_open)
{
	struct front_read_call *state = KEEL_CONTAINER_OF(call, struct front_read_call, job.call);
	struct store_id account = { 0 }, mailbox = { 0 };
	struct need need = { &account, &mailbox, .rights = SHARE_READ };
	uint64_t number = 0, lsn = 0;
	struct front_hold *hold;
	bool is_nowait = false;
	int64_t result;
	int ret;

	codec_u64(&call->in, &number);
	codec_bool(&call->in, &is_nowait);
	codec_id(&call->in, &account);
	codec_id(&call->in, &mailbox);
	codec_u64(&call->in, &lsn);
	while (codec_more(&call->in) && state->ahead_count < PART_AHEAD_MAX)
		codec_u64(&call->in, &state->ahead[state->ahead_count++]);
	need.lsn = state->ahead_count ? 0 : lsn;
	result = front_call_parsed(call) ? front_permit(call, &need, is_nowait) : -EPROTO;
	if (result)
		return result;
	hold = front_hold_new(call, number, MAIL_OP_READ_OPEN, &need, &ret);
	if (!hold)
		return ret;
	hold->request.read = (struct mail_read){ .account = &hold->account,
						 .mailbox = mailbox,
						 .lsn = lsn,
						 .ahead = state->ahead,
						 .n_ahead = state->ahead_count,
						 .others = &state->others };
	state->opens = true;
	return read_start(state, hold, is_nowait);
}

FRONT_HANDLER(read_next)
{
	struct front_hold *hold;
	bool is_nowait = false;
	uint64_t number = 0;
	int64_t result;

	codec_u64(&call->in, &number);
	codec_bool(&call->in, &is_nowait);
	hold = front_hold_find(call->front, number, MAIL_OP_READ_OPEN);
	codec_require(&call->in, hold && !hold->call);
	if (!front_call_parsed(call) || !hold)
		return -EPROTO;
	result = front_permit(call,
			      &(struct need){ &hold->account.id, &hold->mailbox, .lsn = hold->request.read.lsn,
					      .rights = SHARE_READ },
			      is_nowait);
	return result ? result : read_start(KEEL_CONTAINER_OF(call, struct front_read_call, job.call), hold, is_nowait);
}

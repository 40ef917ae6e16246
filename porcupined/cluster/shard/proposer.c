// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The requests of this member. A stream belongs to one term, and only that term's leader appends its bytes, each once.
 * Terms never fall along the log, so a request that has not come back before an entry of a later term never will.
 */
#include "porcupined/cluster/shard/state.h"
#include "tools/lib/keel/container.h"

#define WINDOW (2u << 20) /* unacknowledged bytes at which the stream takes no more requests */
/* A deadline moves by EXTRA_MS for each EXTRA_BYTES of the command. */
#define EXTRA_BYTES (8u << 20)
#define EXTRA_MS 5000
#define EXTRA_MS_MAX 30000

void shard_proposer_init(struct shard_proposer *proposer)
{
	shard_queue_init(&proposer->waiting);
	shard_queue_init(&proposer->sent);
}

/* A large command needs time in proportion to its size, and the requests behind it cannot end before it. */
static void deadline_extend(const struct shard_proposer *proposer, struct shard_request *request)
{
	const struct shard_queue *queue = proposer->waiting.first ? &proposer->waiting : &proposer->sent;
	const uint64_t extra = request->len / EXTRA_BYTES * EXTRA_MS;

	request->deadline += extra < EXTRA_MS_MAX ? extra : EXTRA_MS_MAX;
	if (queue->first) {
		const struct shard_request *last = KEEL_CONTAINER_OF(queue->end, struct shard_request, next);

		if (request->deadline < last->deadline)
			request->deadline = last->deadline;
	}
}

void shard_submit(struct shard *shard, struct shard_request *request)
{
	keel_assert(request->deadline >= shard->proposer.last_deadline);
	shard->proposer.last_deadline = request->deadline;
	keel_assert(!request->read || !request->len);
	if (!request->read)
		deadline_extend(&shard->proposer, request);
	request->pending = true;
	if (shard_error(shard))
		shard_request_end(shard, request, -EAGAIN);
	else if (request->len > SHARD_COMMAND_MAX)
		shard_request_end(shard, request, -EFBIG);
	else
		shard_queue_push(request->read ? &shard->reader.waiting : &shard->proposer.waiting, request);
}

/* Appends the part of the newest request that begins at 'at'. Returns its end. */
static size_t stream_write(struct shard *shard, const void *command, size_t len, size_t at)
{
	struct shard_proposer *proposer = &shard->proposer;
	const struct shard_part part = { .origin = shard->id,
					 .session = proposer->session,
					 .number = proposer->number,
					 .data = command,
					 .len = len };

	return shard_part_encode(&part, at, &proposer->stream.buffer);
}

static void partial_continue(struct shard *shard)
{
	struct shard_proposer *proposer = &shard->proposer;
	const struct shard_request *request = proposer->partial;

	proposer->written = stream_write(shard, request->command, request->len, proposer->written);
	if (proposer->written == request->len)
		proposer->partial = NULL;
}

static bool stream_wants_more(const struct shard_proposer *proposer)
{
	return (proposer->partial || proposer->waiting.first) && shard_stream_len(&proposer->stream) < WINDOW;
}

static void sent_abandon(struct shard *shard)
{
	struct shard_request *request = shard_queue_pop(&shard->proposer.sent);

	/* The leader takes no further request before this one is whole. */
	while (shard->proposer.partial == request)
		partial_continue(shard);
	shard_request_end(shard, request, request->len ? -ETIMEDOUT : -EAGAIN);
}

void shard_proposer_expire(struct shard *shard, uint64_t now)
{
	struct shard_proposer *proposer = &shard->proposer;

	while (proposer->sent.first && proposer->sent.first->deadline <= now)
		sent_abandon(shard);
	while (proposer->waiting.first && proposer->waiting.first->deadline <= now)
		shard_request_end(shard, shard_queue_pop(&proposer->waiting), -EAGAIN);
}

void shard_proposer_skip(struct shard *shard)
{
	while (shard->proposer.sent.first)
		sent_abandon(shard);
}

void shard_proposer_term(struct shard_proposer *proposer, uint64_t term)
{
	if (term <= proposer->term)
		return;
	if (proposer->sent.first) {
		*proposer->sent.end = proposer->waiting.first;
		if (!proposer->waiting.first)
			proposer->waiting.end = proposer->sent.end;
		proposer->waiting.first = proposer->sent.first;
		shard_queue_init(&proposer->sent);
	}
	shard_stream_consume(&proposer->stream, shard_stream_len(&proposer->stream));
	proposer->partial = NULL;
	proposer->term = term;
	proposer->acked = proposer->transmitted = 0;
	proposer->probing = false;
}

int shard_proposer_apply(struct shard *shard, uint64_t index, const struct shard_part *command)
{
	struct shard_proposer *proposer = &shard->proposer;
	const bool own = command->origin == shard->id && command->session == proposer->session;
	struct shard_request *request, *next;
	int err;

	/* Barriers share the number of the request that follows them. */
	while (own && (request = proposer->sent.first) && !request->len && request->number <= command->number)
		shard_request_end(shard, shard_queue_pop(&proposer->sent), 0);
	if (!command->len)
		return 0;
	request = proposer->sent.first;
	if (!own || !request || request->number != command->number)
		return shard->options.ops->apply(shard->options.context, index, command->data, command->len, NULL);
	next = request->next;
	if (request->announce)
		shard_intake_announce(shard, index);
	keel_assert(request->pending);
	request->pending = false;
	err = shard->options.ops->apply(shard->options.context, index, command->data, command->len, request);
	if (err) {
		request->pending = true;
		return err;
	}
	/* The request belongs to the caller again, and may be freed already. */
	proposer->sent.first = next;
	if (!next)
		proposer->sent.end = &proposer->sent.first;
	return 0;
}

/* A large command enters in slices: copying it at once would stop the heartbeats for an election timeout. */
static int stream_fill(struct shard *shard)
{
	struct shard_proposer *proposer = &shard->proposer;
	bool barrier = false;

	while (!proposer->stream.buffer.failed && stream_wants_more(proposer)) {
		if (!proposer->partial) {
			struct shard_request *request = shard_queue_pop(&proposer->waiting);

			request->number = proposer->number + 1;
			shard_queue_push(&proposer->sent, request);
			barrier = !request->len;
			if (barrier)
				continue;
			proposer->number++;
			proposer->partial = request;
			proposer->written = 0;
		}
		partial_continue(shard);
	}
	if (barrier) {
		proposer->number++;
		stream_write(shard, NULL, 0, 0);
	}
	return proposer->stream.buffer.failed;
}

static void stream_acknowledge(struct shard *shard, uint64_t offset, uint64_t now)
{
	struct shard_proposer *proposer = &shard->proposer;

	if (offset <= proposer->acked || offset - proposer->acked > shard_stream_len(&proposer->stream))
		return;
	shard_stream_consume(&proposer->stream, offset - proposer->acked);
	proposer->acked = offset;
	if (proposer->transmitted < offset)
		proposer->transmitted = offset;
	proposer->repeat_time = now + shard->options.election_ms;
	proposer->probing = false;
}

void shard_proposer_ack(struct shard *shard, const struct shard_message *ack, uint64_t now)
{
	if (ack->term == shard->proposer.term && ack->session == shard->proposer.session)
		stream_acknowledge(shard, ack->offset, now);
}

static void stream_transmit(struct shard *shard, const struct replica_status *status, uint64_t now)
{
	struct shard_proposer *proposer = &shard->proposer;

	keel_assert(proposer->transmitted >= proposer->acked);
	keel_assert(proposer->transmitted - proposer->acked <= shard_stream_len(&proposer->stream));
	for (;;) {
		const size_t flying = proposer->transmitted - proposer->acked;
		const size_t left = shard_stream_len(&proposer->stream) - flying;
		struct shard_message message = {
			.type = SHARD_DATA,
			.group = shard->options.group,
			.from = shard->id,
			.to = status->leader,
			.term = proposer->term,
			.session = proposer->session,
			.offset = proposer->transmitted,
			.len = left < SHARD_DATA_MAX ? left : SHARD_DATA_MAX,
		};
		uint64_t received;

		if (!left || flying >= (proposer->probing ? 1 : WINDOW))
			return;
		if (!flying)
			proposer->repeat_time = now + shard->options.election_ms;
		message.data = proposer->stream.buffer.data + proposer->stream.head + flying;
		proposer->transmitted += message.len;
		if (status->leader != shard->id) {
			shard->options.ops->forward(shard->options.context, &message);
			continue;
		}
		if (shard_intake_receive(shard, status, &message, &received))
			stream_acknowledge(shard, received, now);
		if (proposer->transmitted > proposer->acked) {
			proposer->transmitted = proposer->acked; /* the inbox is full until more is applied */
			return;
		}
	}
}

int shard_proposer_flush(struct shard *shard, const struct replica_status *status, uint64_t now)
{
	struct shard_proposer *proposer = &shard->proposer;
	int err;

	if (!proposer->sent.first)
		shard_proposer_term(proposer, status->term);
	if (proposer->transmitted > proposer->acked && now >= proposer->repeat_time) {
		proposer->transmitted = proposer->acked;
		proposer->probing = true;
	}
	if (!status->leader || status->term != proposer->term ||
	    journal_durable(shard->options.journal) < proposer->session_ticket)
		return 0;
	err = stream_fill(shard);
	if (err)
		return shard_fail(shard, "queue a request", err);
	stream_transmit(shard, status, now);
	shard->busy |= stream_wants_more(proposer);
	return 0;
}

uint64_t shard_proposer_deadline(const struct shard_proposer *proposer)
{
	uint64_t deadline = proposer->transmitted > proposer->acked ? proposer->repeat_time : UINT64_MAX;
	const struct shard_request *oldest = proposer->sent.first ? proposer->sent.first : proposer->waiting.first;

	return oldest && oldest->deadline < deadline ? oldest->deadline : deadline;
}

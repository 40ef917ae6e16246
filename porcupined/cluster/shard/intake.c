// SPDX-License-Identifier: GPL-2.0-or-later
/* The leader's end of forwarding: collects the members' streams and appends their requests to the log. */
#include "porcupined/cluster/shard/state.h"

#define INBOX_READY_MAX (4u << 20)
/* Bounds the batch that a follower must sync before the group can commit. */
#define UNAPPLIED_MAX (4u << 20)

static void inbox_reset(struct shard_inbox *inbox, uint64_t origin, uint64_t session)
{
	shard_spill_clear(&inbox->spill);
	keel_buffer_free(&inbox->stream.buffer);
	*inbox = (struct shard_inbox){ .origin = origin, .session = session };
}

void shard_intake_reset(struct shard_intake *intake, uint64_t term)
{
	for (unsigned i = 0; i < REPLICA_MEMBERS_MAX; i++)
		inbox_reset(&intake->inboxes[i], 0, 0);
	intake->term = term;
	intake->unapplied = 0;
}

/* The inbox of a member; a new one replaces that of a former member. */
static struct shard_inbox *inbox_find(struct shard_intake *intake, const struct replica_configuration *members,
				      uint64_t origin)
{
	struct shard_inbox *unused = NULL;

	if (!replica_configuration_find(members, origin))
		return NULL;
	for (unsigned i = 0; i < REPLICA_MEMBERS_MAX; i++) {
		struct shard_inbox *inbox = &intake->inboxes[i];

		if (inbox->origin == origin)
			return inbox;
		if (!replica_configuration_find(members, inbox->origin) && (!unused || !inbox->origin))
			unused = inbox;
	}
	if (unused)
		inbox_reset(unused, origin, 0);
	return unused;
}

static struct replica_command entry_peek(const uint8_t *data)
{
	uint32_t len;

	memcpy(&len, data, sizeof(len));
	return (struct replica_command){ data + SHARD_LENGTH_SIZE, le32toh(len) };
}

/* Advances over the parts that have arrived whole. Returns false if one is invalid. */
static bool inbox_scan(struct shard_inbox *inbox)
{
	const uint8_t *stream = inbox->stream.buffer.data + inbox->stream.head;
	const size_t len = inbox->spill.len + shard_stream_len(&inbox->stream);

	while (len - inbox->scanned >= SHARD_LENGTH_SIZE) {
		const struct replica_command entry = entry_peek(stream + (inbox->scanned - inbox->spill.len));
		struct shard_part part;

		if (entry.len > SHARD_PART_HEADER + SHARD_PART_DATA_MAX)
			return false;
		if (len - inbox->scanned - SHARD_LENGTH_SIZE < entry.len)
			break;
		if (!shard_part_decode(&part, entry.data, entry.len) || part.origin != inbox->origin ||
		    part.session != inbox->session ||
		    !(part.flags & SHARD_PART_FIRST) != (inbox->scanned > inbox->ready))
			return false;
		inbox->scanned += SHARD_LENGTH_SIZE + entry.len;
		if (part.flags & SHARD_PART_LAST)
			inbox->ready = inbox->scanned;
	}
	return inbox->scanned - inbox->ready <= SHARD_COMMAND_MAX + (SHARD_COMMAND_MAX >> 10);
}

bool shard_intake_receive(struct shard *shard, const struct replica_status *status, const struct shard_message *message,
			  uint64_t *received)
{
	struct shard_intake *intake = &shard->intake;
	struct shard_inbox *inbox;

	if (status->role != REPLICA_LEADER || message->term != status->term)
		return false;
	if (intake->term != status->term)
		shard_intake_reset(intake, status->term);
	inbox = inbox_find(intake, &status->configuration, message->from);
	if (!inbox || message->session < inbox->session)
		return false;
	if (message->session > inbox->session)
		inbox_reset(inbox, message->from, message->session);
	if (message->offset <= inbox->received && inbox->received - message->offset < message->len &&
	    inbox->ready < INBOX_READY_MAX) {
		const size_t known = inbox->received - message->offset;

		/* A stream that cannot go on is closed for the rest of its session. */
		if (keel_buffer_append(&inbox->stream.buffer, (const uint8_t *)message->data + known,
				       message->len - known) ||
		    !inbox_scan(inbox)) {
			inbox_reset(inbox, message->from, message->session);
			inbox->received = UINT64_MAX;
			return false;
		}
		inbox->received += message->len - known;
		shard_inbox_spill(shard, inbox);
	}
	*received = inbox->received;
	return inbox->received != UINT64_MAX;
}

/* Submits one batch of an inbox. *inside tells whether the batch ends within a request. */
static int inbox_submit(struct shard *shard, struct shard_inbox *inbox, uint64_t now, bool *inside)
{
	__attribute__((cleanup(keel_buffer_free))) struct keel_buffer scratch = { 0 };
	struct replica_command entries[REPLICA_BATCH_MAX];
	struct replica_position position;
	struct shard_part last;
	const uint8_t *front;
	size_t at = 0, bytes = 0, ready;
	unsigned count = 0;
	int err = shard_inbox_front(inbox, &scratch, &front, &ready);

	if (err)
		return shard_fail(shard, "read a spilled command", err);
	do {
		entries[count] = entry_peek(front + at);
		bytes += entries[count].len;
		at += SHARD_LENGTH_SIZE + entries[count++].len;
	} while (at < ready && count < REPLICA_BATCH_MAX && bytes < REPLICA_COMMAND_MAX);
	keel_assert(at <= inbox->ready && inbox->ready <= inbox->scanned);
	shard_part_decode(&last, entries[count - 1].data, entries[count - 1].len);
	err = replica_submit(shard->replica, entries, count, now, &position);
	if (err)
		return err;
	*inside = !(last.flags & SHARD_PART_LAST);
	shard->intake.unapplied += bytes;
	if (!inbox->unannounced_first)
		inbox->unannounced_first = position.index;
	inbox->unannounced_last = position.index + count - 1;
	shard_inbox_consume(inbox, at);
	return 0;
}

/* Without this heartbeat, a follower would learn of its request's commit only with the next one. */
static void inbox_announce(struct shard *shard, struct shard_inbox *inbox, const struct replica_status *status)
{
	const struct replica_member *member = replica_configuration_find(&status->configuration, inbox->origin);
	const uint64_t match = member ? status->match[member - status->configuration.members] : 0;
	const uint64_t index = match < status->commit ? match : status->commit;
	const struct replica_message heartbeat = {
		.type = REPLICA_APPEND,
		.group = shard->options.group,
		.from = shard->id,
		.to = inbox->origin,
		.term = status->term,
		.append = { .previous_index = index, .previous_term = status->term, .commit = index },
	};

	if (index < inbox->unannounced_first)
		return;
	inbox->unannounced_first = index < inbox->unannounced_last ? index + 1 : 0;
	shard->options.ops->send(shard->options.context, &heartbeat);
}

void shard_intake_announce(struct shard *shard, uint64_t index)
{
	struct shard_inbox *inboxes = shard->intake.inboxes;
	bool current = false; /* the entry has this term, as an announcement claims */

	/* The leader's own inbox is never announced, and so keeps its first index of the term. */
	for (unsigned i = 0; i < REPLICA_MEMBERS_MAX; i++)
		if (inboxes[i].origin == shard->id)
			current = inboxes[i].unannounced_first && index >= inboxes[i].unannounced_first;
	for (unsigned i = 0; current && i < REPLICA_MEMBERS_MAX; i++) {
		struct shard_inbox *inbox = &inboxes[i];

		if (!inbox->origin || inbox->origin == shard->id)
			continue;
		if (!inbox->unannounced_first || inbox->unannounced_first > index)
			inbox->unannounced_first = index;
		if (inbox->unannounced_last < index)
			inbox->unannounced_last = index;
	}
}

int shard_intake_flush(struct shard *shard, uint64_t now)
{
	struct shard_intake *intake = &shard->intake;
	struct replica_status status;
	int err = 0;

	replica_status(shard->replica, &status);
	if (status.role != REPLICA_LEADER || status.term != intake->term) {
		if (intake->term)
			shard_intake_reset(intake, 0);
		return 0;
	}
	for (unsigned i = 0; i < REPLICA_MEMBERS_MAX; i++)
		if (intake->inboxes[i].unannounced_first && intake->inboxes[i].origin != shard->id)
			inbox_announce(shard, &intake->inboxes[i], &status);
	for (unsigned idle = 0; !err && idle < REPLICA_MEMBERS_MAX && intake->unapplied < UNAPPLIED_MAX;) {
		struct shard_inbox *inbox = &intake->inboxes[intake->turn];
		bool inside = false;

		idle = inbox->ready ? 0 : idle + 1;
		if (inbox->ready)
			err = inbox_submit(shard, inbox, now, &inside);
		if (!err && !inside)
			intake->turn = (intake->turn + 1) % REPLICA_MEMBERS_MAX;
	}
	return err == -EAGAIN ? 0 : err;
}

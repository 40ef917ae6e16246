// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A snapshot as a byte stream: the 32-bit length of its description, the description, and then each segment's bytes
 * followed by their CRC32C. A receiver that resumes answers the description with a 64-bit offset for each segment, and
 * gets only the bytes from there on; the CRC32C still covers all. Integers are little-endian.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/free_space.h"
#include "porcupined/store/log/document.h"
#include "porcupined/store/log/segment_repair.h"
#include "porcupined/store/replica/stream_resume.h"
#include "porcupined/store/state.h"
#include "porcupined/store/upkeep/verify.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"

#define CHUNK_MAX (1u << 20)
#define RESUME_MS 30000 /* for which the sender's compaction leaves the segments to a receiver that may return */

struct transfer {
	struct store_stream *stream;
	const struct store_snapshot *snapshot;
	uint64_t *offsets; /* for each segment */
	uint8_t *chunk;
};

static void transfer_free(struct transfer *transfer)
{
	free(transfer->offsets);
	free(transfer->chunk);
}

static int transfer_init(struct transfer *transfer, struct store_stream *stream, const struct store_snapshot *snapshot)
{
	*transfer = (struct transfer){ stream, snapshot, calloc(snapshot->n + 1, sizeof(uint64_t)), malloc(CHUNK_MAX) };
	return transfer->offsets && transfer->chunk ? 0 : -ENOMEM;
}

static size_t chunk_size(uint64_t left)
{
	return left < CHUNK_MAX ? left : CHUNK_MAX;
}

static int bytes_transfer(store_stream_fn function, void *arg, void *data, size_t len)
{
	int r = 0;

	for (size_t at = 0; !r && at < len; at += CHUNK_MAX)
		r = function(arg, (uint8_t *)data + at, chunk_size(len - at));
	return r;
}

static int number_send(struct store_stream *stream, uint32_t number)
{
	number = htole32(number);
	return stream->write(stream->arg, &number, sizeof(number));
}

static int number_receive(struct store_stream *stream, uint32_t *number)
{
	uint32_t wire = 0;
	const int r = stream->read(stream->arg, &wire, sizeof(wire));

	*number = le32toh(wire);
	return r;
}

/* Extends the checksum by the file's bytes in [at, end), and sends them unless 'stream' is NULL. */
static int file_read(const struct transfer *transfer, struct store_stream *stream, int fd, uint64_t at, uint64_t end,
		     uint32_t *crc)
{
	int r = 0;

	for (; !r && at < end; at += CHUNK_MAX) {
		const size_t n = chunk_size(end - at);

		/* The checksums of the records expose the zeros of an unreadable block. */
		segment_read_readable(fd, transfer->chunk, n, at);
		*crc = crc32c(*crc, transfer->chunk, n);
		if (stream)
			r = stream->write(stream->arg, transfer->chunk, n);
	}
	return r;
}

static int damage_judge(bool complete, const struct segment_damage *damage)
{
	if (damage->gaps)
		return -EBADMSG;
	return complete && damage->waiting ? -EAGAIN : 0;
}

/* ---- Sending ---- */

int store_snapshot_refuse(struct store *store, bool complete)
{
	struct segment_table *table = &store->segments;
	int r = 0;

	pthread_mutex_lock(&table->lock);
	for (size_t i = 0; !r && i < table->n; i++)
		if (table->rows[i]->damage.pause_ms)
			r = damage_judge(complete, &table->rows[i]->damage);
	pthread_mutex_unlock(&table->lock);
	return r;
}

static int sent_verify(const struct transfer *transfer, struct segment *pinned)
{
	struct segment_repair repair = { 0 };

	repair_segment(transfer->snapshot->store, pinned, &repair);
	return damage_judge(transfer->stream->complete, &repair.damage);
}

static int segment_send(const struct transfer *transfer, const struct store_snapshot_segment *segment, uint64_t offset)
{
	struct segment_table *table = &transfer->snapshot->store->segments;
	struct segment *pinned;
	uint32_t crc = 0;
	int r;

	if (offset == STREAM_WHOLE)
		return 0;
	if (offset > segment->size)
		return -EPROTO;
	pinned = segment_pin(table, segment->id);
	if (!pinned)
		return -errno;
	r = sent_verify(transfer, pinned);
	if (!r)
		r = file_read(transfer, NULL, pinned->fd, 0, offset, &crc);
	if (!r)
		r = file_read(transfer, transfer->stream, pinned->fd, offset, segment->size, &crc);
	segment_unpin(table, pinned);
	transfer->stream->moved += segment->size - offset;
	return r ? r : number_send(transfer->stream, crc);
}

int store_snapshot_send(const struct store_snapshot *snapshot, struct store_stream *stream)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	struct transfer transfer = { 0 };
	int r = transfer_init(&transfer, stream, snapshot);

	if (!r)
		r = store_snapshot_encode(snapshot, &text);
	if (!r)
		r = number_send(stream, (uint32_t)text.len);
	if (!r)
		r = bytes_transfer(stream->write, stream->arg, text.data, text.len);
	if (!r && stream->resumes)
		r = bytes_transfer(stream->read, stream->arg, transfer.offsets, snapshot->n * sizeof(uint64_t));
	for (size_t i = 0; !r && i < snapshot->n; i++)
		r = segment_send(&transfer, &snapshot->segments[i], le64toh(transfer.offsets[i]));
	transfer_free(&transfer);
	if (stream->resumes)
		snapshot->store->compact_after = keel_clock_ms(CLOCK_MONOTONIC) + RESUME_MS;
	return r;
}

/* ---- Receiving ---- */

static int description_receive(struct store_stream *stream, struct store_snapshot *snapshot)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	uint32_t length;
	int r = number_receive(stream, &length);

	if (!r && length > DOCUMENT_SIZE_MAX)
		return -EBADMSG;
	while (!r && text.len < length) {
		const size_t n = chunk_size(length - text.len);

		r = keel_buffer_reserve(&text, n);
		if (!r)
			r = stream->read(stream->arg, text.data + text.len, n);
		if (!r)
			text.len += n;
	}
	return r ? r : store_snapshot_decode(&text, snapshot);
}

static void space_init(struct free_space *space, const struct transfer *transfer, int fd)
{
	free_space_init(space, fd, &(struct store_margin){ .reserve = transfer->stream->reserve });
}

static int part_fill(const struct transfer *transfer, int fd, const struct store_snapshot_segment *segment,
		     uint64_t offset)
{
	struct store_stream *stream = transfer->stream;
	uint32_t crc = 0, stated;
	struct free_space space;
	int r = file_read(transfer, NULL, fd, 0, offset, &crc);

	space_init(&space, transfer, fd);
	for (uint64_t at = offset; !r && at < segment->size; at += CHUNK_MAX) {
		const size_t n = chunk_size(segment->size - at);

		/* Other writers may have taken the space since space_check(). */
		if (free_space_missing(&space, n))
			return -ENOSPC;
		r = stream->read(stream->arg, transfer->chunk, n);
		if (r)
			break;
		crc = crc32c(crc, transfer->chunk, n);
		stream->moved += n;
		r = keel_disk_pwrite(fd, transfer->chunk, n, (off_t)at);
		if (!r)
			r = segment_write_back(fd, at + n, n);
	}
	if (!r)
		r = number_receive(stream, &stated);
	if (r)
		return r;
	return stated == crc ? 0 : -EBADMSG;
}

static int received_describe(int fd, const struct store_snapshot_segment *listed, struct segment *segment)
{
	uint8_t trailer[FOOTER_TRAILER];
	int r;

	*segment = (struct segment){
		.id = listed->id, .salt = listed->salt, .size = listed->size, .durable_end = listed->end, .fd = fd
	};
	if (listed->end < SEGMENT_HEADER)
		return -EBADMSG;
	if (listed->size == listed->end)
		return 0;
	segment->sealed = true;
	if (listed->size - listed->end < sizeof(trailer))
		return -EBADMSG;
	r = keel_disk_pread(fd, trailer, sizeof(trailer), (off_t)(listed->size - sizeof(trailer)));
	if (!r)
		r = footer_trailer_decode(trailer, listed->salt, listed->size, &segment->trailer);
	if (r)
		return r;
	return segment->trailer.data_end == listed->end ? 0 : -EBADMSG;
}

/* The sender may run a release that does not verify, or its disk may have failed since it did. */
static int received_verify(const struct transfer *transfer, int log, int fd,
			   const struct store_snapshot_segment *listed)
{
	struct segment_repair repair = { .uuid = &transfer->snapshot->uuid,
					 .direct = -1,
					 .peers = transfer->stream->peers };
	struct verify verify = { .segment = &repair.segment, .uuid = repair.uuid };
	int r = received_describe(fd, listed, &repair.segment);

	if (r || verify_segment(&verify) == VERIFY_INTACT)
		return r;
	r = segment_repair(&repair);
	if (!r)
		r = damage_judge(transfer->stream->complete, &repair.damage);
	if (!r)
		segment_mark(log, listed->id, segment_damage_count(&repair.damage));
	keel_count_by(&store_metric.repaired, repair.repaired);
	if (repair.repaired)
		keel_log(KEEL_LOG_WARNING, "store: repaired damaged records of a received copy", "segment",
			 KEEL_N(listed->id), "records", KEEL_N(repair.repaired), NULL);
	return r;
}

static int segment_receive(const struct transfer *transfer, int log, const struct store_snapshot_segment *segment,
			   uint64_t offset)
{
	KEEL_AUTO_CLOSE int fd = -1;
	char part[32], name[32];
	int r;

	if (offset == STREAM_WHOLE)
		return 0;
	stream_part_name(part, segment->id);
	segment_name(name, segment->id, false);
	fd = openat(log, part, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	r = part_fill(transfer, fd, segment, offset);
	if (!r)
		r = received_verify(transfer, log, fd, segment);
	if (!r && fsync(fd))
		r = -errno;
	/* After a failed write the page cache may show bytes that are not on the disk. A power cut may have left holes. */
	if (r == -EIO || r == -EBADMSG)
		unlinkat(log, part, 0);
	if (r)
		return r;
	return renameat(log, part, log, name) ? -errno : 0;
}

static int space_check(const struct transfer *transfer, int log, const char *directory, struct keel_buffer *error)
{
	const struct store_snapshot *snapshot = transfer->snapshot;
	struct free_space space;
	uint64_t needed = 0, missing;

	for (size_t i = 0; i < snapshot->n; i++)
		if (transfer->offsets[i] != STREAM_WHOLE)
			needed += snapshot->segments[i].size - transfer->offsets[i];
	transfer->stream->kept = snapshot->size - needed;
	space_init(&space, transfer, log);
	missing = free_space_missing(&space, needed);
	if (!missing)
		return 0;
	keel_buffer_printf(error, "cannot receive a snapshot in %s: ", directory);
	free_space_explain(&space, missing, false, error);
	return -ENOSPC;
}

static int offsets_send(const struct transfer *transfer)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer wire = { 0 };

	for (size_t i = 0; i < transfer->snapshot->n; i++)
		keel_buffer_le64(&wire, transfer->offsets[i]);
	if (wire.failed)
		return wire.failed;
	return bytes_transfer(transfer->stream->write, transfer->stream->arg, wire.data, wire.len);
}

static int segments_receive(const struct transfer *transfer, const char *directory, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer listed = { 0 };
	KEEL_AUTO_CLOSE int staging = directory_make(AT_FDCWD, directory);
	KEEL_AUTO_CLOSE int log = staging < 0 ? staging : directory_make(staging, "log");
	const struct store_snapshot *snapshot = transfer->snapshot;
	int r = log < 0 ? log : stream_offsets_find(log, snapshot, transfer->offsets);

	if (!r)
		r = space_check(transfer, log, directory, error);
	if (!r && transfer->stream->resumes)
		r = offsets_send(transfer);
	for (size_t i = 0; !r && i < snapshot->n; i++) {
		const struct manifest_entry entry = { snapshot->segments[i].id, snapshot->segments[i].end };

		r = segment_receive(transfer, log, &snapshot->segments[i], transfer->offsets[i]);
		if (!r)
			r = keel_buffer_append(&listed, &entry, sizeof(entry));
	}
	if (!r)
		r = staging_finish(staging, snapshot, &listed, snapshot->incompat, false);
	if (r)
		return r;
	return keel_disk_sync_directory(staging, "..");
}

/* store_snapshot_adopt() refuses a directory without STORE. */
static int received_invalidate(const char *directory)
{
	KEEL_AUTO_CLOSE int dir = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (dir < 0 || unlinkat(dir, "STORE", 0))
		return errno == ENOENT || errno == ENOTDIR ? 0 : -errno;
	return fsync(dir) ? -errno : 0;
}

const char *store_snapshot_strerror(int error)
{
	switch (error) {
	case -EBADMSG:
		return "it is damaged";
	case -EAGAIN:
		return "it has a damaged message, and a replica that may have an intact copy does not answer";
	case -EPROTONOSUPPORT:
		return "a newer release sent it";
	default:
		return strerror(-error);
	}
}

int store_snapshot_receive(const char *directory, struct store_stream *stream, struct keel_buffer *error)
{
	KEEL_CLEANUP(store_snapshot_free) struct store_snapshot snapshot = { 0 };
	struct transfer transfer = { 0 };
	int r = stream->resumes ? received_invalidate(directory) : store_snapshot_discard(directory);

	if (!r)
		r = description_receive(stream, &snapshot);
	if (!r)
		r = transfer_init(&transfer, stream, &snapshot);
	if (!r)
		r = segments_receive(&transfer, directory, error);
	transfer_free(&transfer);
	if (!r)
		return 0;
	if (!stream->resumes || r == -ENOSPC || r == -ENOTDIR)
		store_snapshot_discard(directory);
	if (!error->len)
		keel_buffer_printf(error, "cannot receive a snapshot in %s: %s", directory, store_snapshot_strerror(r));
	return r;
}

int store_snapshot_discard(const char *directory)
{
	const int r = received_invalidate(directory);

	return r ? r : keel_disk_remove(directory);
}

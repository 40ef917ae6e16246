// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A snapshot as a byte stream: the 32-bit length of its description, the description, and then each segment's bytes
 * followed by their CRC32C. Integers are little-endian.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "porcupined/store/crc32c.h"
#include "porcupined/store/document.h"
#include "porcupined/store/snapshot.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

#define CHUNK_MAX (1u << 20)

struct stream {
	store_stream_fn transfer;
	void *arg;
	struct keel_buffer chunk;
};

static size_t chunk_size(uint64_t left)
{
	return left < CHUNK_MAX ? left : CHUNK_MAX;
}

static int number_send(struct stream *stream, uint32_t number)
{
	number = htole32(number);
	return stream->transfer(stream->arg, &number, sizeof(number));
}

static int number_receive(struct stream *stream, uint32_t *number)
{
	uint32_t wire = 0;
	const int r = stream->transfer(stream->arg, &wire, sizeof(wire));

	*number = le32toh(wire);
	return r;
}

static int segment_send(struct stream *stream, struct segment_table *table, struct store_snapshot_segment *segment)
{
	struct segment *pinned = segment_pin(table, segment->id);
	int r = 0;

	if (!pinned)
		return -errno;
	segment->crc = 0;
	for (uint64_t at = 0; !r && at < segment->size; at += CHUNK_MAX) {
		const size_t n = chunk_size(segment->size - at);

		r = segment_read(table, pinned, at, stream->chunk.data, n);
		if (r)
			break;
		segment->crc = crc32c(segment->crc, stream->chunk.data, n);
		r = stream->transfer(stream->arg, stream->chunk.data, n);
	}
	segment_unpin(table, pinned);
	return r ? r : number_send(stream, segment->crc);
}

int store_snapshot_send(struct store_snapshot *snapshot, store_stream_fn write, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	struct stream stream = { .transfer = write, .arg = arg };
	int r = store_snapshot_encode(snapshot, &text);

	if (!r)
		r = number_send(&stream, (uint32_t)text.len);
	for (size_t at = 0; !r && at < text.len; at += CHUNK_MAX)
		r = write(arg, text.data + at, chunk_size(text.len - at));
	if (!r)
		r = keel_buffer_reserve(&stream.chunk, CHUNK_MAX);
	for (size_t i = 0; !r && i < snapshot->n; i++)
		r = segment_send(&stream, &snapshot->store->segments, &snapshot->segments[i]);
	keel_buffer_free(&stream.chunk);
	return r;
}

static int description_receive(struct stream *stream, struct store_snapshot *snapshot)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	uint32_t length;
	int r = number_receive(stream, &length);

	if (!r && length > DOCUMENT_SIZE_MAX)
		return -EBADMSG;
	while (!r && text.len < length) {
		const size_t n = chunk_size(length - text.len);

		r = stream->transfer(stream->arg, stream->chunk.data, n);
		if (!r)
			r = keel_buffer_append(&text, stream->chunk.data, n);
	}
	return r ? r : store_snapshot_decode(&text, snapshot);
}

static int segment_receive(struct stream *stream, int staging, const struct store_snapshot *snapshot,
			   const struct store_snapshot_segment *segment)
{
	KEEL_AUTO_CLOSE int fd = -1;
	uint32_t crc = 0, stated;
	char name[32];
	int r = 0;

	snprintf(name, sizeof(name), "log/%016" PRIx64 ".seg", segment->id);
	fd = openat(staging, name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	for (uint64_t at = 0; !r && at < segment->size; at += CHUNK_MAX) {
		const size_t n = chunk_size(segment->size - at);

		r = stream->transfer(stream->arg, stream->chunk.data, n);
		if (r)
			break;
		crc = crc32c(crc, stream->chunk.data, n);
		r = keel_disk_pwrite(fd, stream->chunk.data, n, (off_t)at);
	}
	if (!r)
		r = number_receive(stream, &stated);
	if (!r)
		r = stated == crc ? segment_file_check(fd, segment->id, &snapshot->uuid) : -EBADMSG;
	return r ? r : fsync(fd) ? -errno : 0;
}

static int segments_receive(struct stream *stream, const char *directory, const struct store_snapshot *snapshot,
			    struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer listed = { 0 };
	KEEL_AUTO_CLOSE int staging = directory_make(AT_FDCWD, directory);
	struct statvfs fs;
	int r = staging < 0 ? staging : mkdirat(staging, "log", 0700) ? -errno : 0;

	if (!r && !fstatvfs(staging, &fs) && (uint64_t)fs.f_bavail * fs.f_frsize < snapshot->size) {
		keel_buffer_printf(error,
				   "cannot receive a snapshot in %s: %" PRIu64 " bytes are needed, %" PRIu64
				   " are free",
				   directory, snapshot->size, (uint64_t)fs.f_bavail * fs.f_frsize);
		return -ENOSPC;
	}
	for (size_t i = 0; !r && i < snapshot->n; i++) {
		const struct manifest_entry entry = { snapshot->segments[i].id, snapshot->segments[i].end };

		r = segment_receive(stream, staging, snapshot, &snapshot->segments[i]);
		if (!r)
			r = keel_buffer_append(&listed, &entry, sizeof(entry));
	}
	if (!r)
		r = staging_finish(staging, snapshot, &listed, snapshot->incompat, false);
	if (r)
		return r;
	return keel_disk_sync_directory(staging, "..");
}

int store_snapshot_receive(const char *directory, store_stream_fn read, void *arg, struct keel_buffer *error)
{
	KEEL_CLEANUP(store_snapshot_free) struct store_snapshot snapshot = { 0 };
	struct stream stream = { .transfer = read, .arg = arg };
	int r = store_snapshot_discard(directory);

	if (!r)
		r = keel_buffer_reserve(&stream.chunk, CHUNK_MAX);
	if (!r)
		r = description_receive(&stream, &snapshot);
	if (!r)
		r = segments_receive(&stream, directory, &snapshot, error);
	keel_buffer_free(&stream.chunk);
	if (!r)
		return 0;
	store_snapshot_discard(directory);
	if (!error->len)
		keel_buffer_printf(error, "cannot receive a snapshot in %s: %s", directory,
				   r == -EBADMSG           ? "it is damaged"
				   : r == -EPROTONOSUPPORT ? "a newer release sent it"
							   : strerror(-r));
	return r;
}

int store_snapshot_discard(const char *directory)
{
	KEEL_AUTO_CLOSE int dir = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	/* STORE goes first, so that store_snapshot_adopt() refuses what an interruption leaves. */
	if (dir >= 0 && !unlinkat(dir, "STORE", 0) && fsync(dir))
		return -errno;
	return keel_disk_remove(directory);
}

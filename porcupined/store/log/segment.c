/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "porcupined/store/log/segment.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "porcupined/store/log/segment_fd.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/cursor.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"

void segment_name(char out[32], uint64_t id, bool tmp)
{
	snprintf(out, 32, "%016" PRIx64 ".%s", id, tmp ? "tmp" : "seg");
}

/* ---- header ------------------------------------------------------------------------------------- */

static int header_write(const struct segment *s, const struct store_id *uuid)
{
	uint8_t page[SEGMENT_HEADER];

	segment_header_encode(page, s, uuid);
	return segment_write(s, page, sizeof(page), 0);
}

static int header_read(struct segment *s, const struct store_id *uuid)
{
	uint8_t page[SEGMENT_HEADER];
	const int r = keel_disk_pread(s->fd, page, sizeof(page), 0);

	if (r)
		return r == -ENODATA ? -EBADMSG : r;
	return segment_header_decode(page, s, uuid);
}

/* ---- the table ---------------------------------------------------------------------------------- */

/* Index of the first row with that id or a greater one. */
static size_t table_place(const struct segment_table *t, uint64_t id)
{
	size_t low = 0, high = t->n;

	while (low < high) {
		size_t mid = low + (high - low) / 2;

		if (t->rows[mid]->id < id)
			low = mid + 1;
		else
			high = mid;
	}
	return low;
}

struct segment *segment_find(const struct segment_table *t, uint64_t id)
{
	size_t i = table_place(t, id);

	return i < t->n && t->rows[i]->id == id ? t->rows[i] : NULL;
}

static int table_insert(struct segment_table *t, struct segment *s)
{
	size_t i = table_place(t, s->id);

	if (t->n == t->cap) {
		size_t cap = t->cap ? t->cap * 2 : 64;
		struct segment **rows = reallocarray(t->rows, cap, sizeof(*rows));

		if (!rows)
			return -ENOMEM;
		t->rows = rows;
		t->cap = cap;
	}
	memmove(t->rows + i + 1, t->rows + i, (t->n - i) * sizeof(*t->rows));
	t->rows[i] = s;
	t->n++;
	return 0;
}

/* True if no record was ever written to it. A lone store also requires a header of zeros: its creation was cut short. */
static bool file_is_blank(struct segment_table *t, const struct segment *s)
{
	static const uint8_t zeros[65536];
	uint8_t got[sizeof(zeros)];

	for (uint64_t at = t->replicated ? SEGMENT_HEADER : 0; at < s->size; at += sizeof(got)) {
		size_t n = s->size - at < sizeof(got) ? s->size - at : sizeof(got);

		if (segment_read(t, s, at, got, n) || memcmp(got, zeros, n))
			return false;
	}
	return true;
}

static int header_repair(struct segment_table *t, struct segment *s)
{
	const int r = segment_header_rebuild(s, &t->uuid);

	if (r)
		return r;
	keel_count(&store_metric.damaged);
	keel_count(&store_metric.repaired);
	keel_log(KEEL_LOG_WARNING, "store: repaired a damaged header page", "directory", t->path, "segment",
		 KEEL_N(s->id), NULL);
	return 0;
}

/* Reads one file into a row. */
static int table_load(struct segment_table *t, uint64_t id, struct keel_buffer *error)
{
	struct segment *s = calloc(1, sizeof(*s));
	uint8_t trailer[FOOTER_TRAILER];
	struct stat st;
	int r;

	if (!s)
		return -ENOMEM;
	s->id = id;
	s->fd = -1;
	r = segment_reopen(t, s);
	if (!r && fstat(s->fd, &st))
		r = -errno;
	if (!r) {
		s->size = (uint64_t)st.st_size;
		t->octets_read += SEGMENT_HEADER;
		r = header_read(s, &t->uuid);
		if (t->replicated && (r == -EBADMSG || r == -EIO))
			r = header_repair(t, s);
	}
	if (r == -EBADMSG && file_is_blank(t, s)) {
		char name[32];

		segment_name(name, id, false);
		segment_close(t, s);
		free(s);
		return unlinkat(t->dir, name, 0) ? -errno : 0;
	}
	if (r) {
		keel_buffer_printf(
			error, "%s/%016" PRIx64 ".seg: %s", t->path, id,
			r == -EBADMSG
				? "its header is damaged or belongs to another store; restore a backup, or move the file "
				  "to quarantine/ to start without the records in this one file"
				: strerror(-r));
		segment_close(t, s);
		free(s);
		return r;
	}
	if (s->size >= SEGMENT_HEADER + FOOTER_TRAILER &&
	    !segment_read(t, s, s->size - FOOTER_TRAILER, trailer, sizeof(trailer)) &&
	    !footer_trailer_decode(trailer, s->salt, s->size, &s->trailer) && s->trailer.segment == id)
		s->sealed = true;
	r = table_insert(t, s);
	if (r) {
		segment_close(t, s);
		free(s);
		return r;
	}
	if (id >= t->next_id)
		t->next_id = id + 1;
	if (segment_fds_are_many())
		segment_close(t, s);
	return 0;
}

/* Is there an older segment with LSNs in the range of s? What s replaced is such a one. */
static bool has_elder(const struct segment_table *t, const struct segment *s)
{
	for (size_t i = 0; i < t->n && t->rows[i]->id < s->id; i++) {
		const struct footer_trailer *elder = &t->rows[i]->trailer;

		if (!t->rows[i]->sealed ||
		    (elder->min_lsn <= s->trailer.max_lsn && s->trailer.min_lsn <= elder->max_lsn))
			return true;
	}
	return false;
}

/* A crash may have come between a compaction's publication and the end of what it replaced. */
static int table_drop_replaced(struct segment_table *t)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer ids;
	struct keel_cursor c;
	bool dropped = false;

	keel_buffer_init(&ids, 0);
	for (size_t i = 0; i < t->n; i++) {
		struct segment *s = t->rows[i];
		int r;

		if (!s->sealed || !s->trailer.part[FOOTER_REPLACED].length)
			continue;
		if (s->fd < 0 && (r = segment_reopen(t, s)))
			return r;
		r = segment_load(t, s, FOOTER_REPLACED, &ids);
		if ((r == -EBADMSG || r == -EIO) && !has_elder(t, s)) {
			keel_log(KEEL_LOG_ERROR,
				 "store: list of replaced segments is damaged; none that it could name is left",
				 "segment", KEEL_N(s->id), NULL);
			segment_suspect(t, s->id);
			r = 0;
		}
		if (r)
			return r;
	}
	/* The new name must be durable before the old ones go: its maker may have been killed in between. */
	if (ids.len && fsync(t->dir))
		return -errno;
	for (keel_cursor_init(&c, ids.data, ids.len); keel_cursor_left(&c) >= 8;) {
		uint64_t id = keel_cursor_le64(&c);

		if (segment_find(t, id)) {
			int r = segment_retire(t, id);

			if (r)
				return r;
			dropped = true;
		}
	}
	if (dropped && fsync(t->dir))
		return -errno;
	return 0;
}

static void table_load_marks(struct segment_table *t, DIR *dir)
{
	rewinddir(dir);
	for (const struct dirent *entry; (entry = readdir(dir));) {
		char *end;
		const uint64_t id = strtoull(entry->d_name, &end, 16);

		if (strcmp(end, SEGMENT_MARK) != 0)
			continue;
		if (segment_find(t, id))
			segment_suspect(t, id);
		else
			segment_mark(t->dir, id, false);
	}
}

int segment_table_open(struct segment_table *t, const char *path, const struct store_id *uuid, bool replicated,
		       struct keel_buffer *error)
{
	struct dirent *entry;
	DIR *dir;
	int r = 0;

	memset(t, 0, sizeof(*t));
	t->dir = -1;
	t->uuid = *uuid;
	t->next_id = 1;
	t->replicated = replicated;
	pthread_mutex_init(&t->lock, NULL);
	if (mkdir(path, 0700) && errno != EEXIST) {
		r = -errno;
		keel_buffer_printf(error, "%s: %s", path, strerror(-r));
		return r;
	}
	t->path = strdup(path);
	t->dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	dir = opendir(path);
	if (!t->path || t->dir < 0 || !dir) {
		r = -errno;
		keel_buffer_printf(error, "%s: %s", path, strerror(-r));
		if (dir)
			closedir(dir);
		segment_table_close(t);
		return r;
	}
	while (!r && (entry = readdir(dir))) {
		unsigned long long id;
		char *end;

		id = strtoull(entry->d_name, &end, 16);
		if (end != entry->d_name + 16)
			continue;
		if (!strcmp(end, ".tmp"))
			unlinkat(t->dir, entry->d_name, 0);
		else if (!strcmp(end, ".seg"))
			r = table_load(t, id, error);
	}
	if (!r)
		table_load_marks(t, dir);
	closedir(dir);
	if (!r) {
		r = table_drop_replaced(t);
		if (r)
			keel_buffer_printf(error, "%s: replaced segments: %s", path, strerror(-r));
	}
	if (r)
		segment_table_close(t);
	return r;
}

void segment_table_close(struct segment_table *t)
{
	for (size_t i = 0; i < t->n; i++) {
		segment_close(t, t->rows[i]);
		segment_damage_set(t->rows[i], (struct segment_damage){ 0 });
		free(t->rows[i]);
	}
	free(t->rows);
	t->rows = NULL;
	t->n = t->cap = 0;
	free(keel_take(t->path));
	keel_close_at(&t->dir);
	t->dir = -1;
}

int segment_create(struct segment_table *t, uint64_t size, uint64_t void_first, uint64_t void_last, bool tmp,
		   struct segment **out)
{
	struct segment *s = calloc(1, sizeof(*s));
	char name[32];
	int r;

	if (!s)
		return -ENOMEM;
	pthread_mutex_lock(&t->lock);
	s->id = t->next_id++;
	pthread_mutex_unlock(&t->lock);
	s->void_first = void_first;
	s->void_last = void_last;
	s->size = size;
	s->temporary = tmp;
	s->pins = 1;
	if (getrandom(&s->salt, sizeof(s->salt), 0) != sizeof(s->salt)) {
		free(s);
		return -EIO;
	}
	segment_name(name, s->id, tmp);
	s->fd = openat(t->dir, name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (s->fd < 0) {
		r = -errno;
		free(s);
		return r;
	}
	r = size ? -posix_fallocate(s->fd, 0, (off_t)size) : 0;
	if (!r)
		r = header_write(s, &t->uuid);
	if (!r && !tmp && (fdatasync(s->fd) || fsync(t->dir)))
		r = -errno;
	if (!r) {
		pthread_mutex_lock(&t->lock);
		r = table_insert(t, s);
		if (!r)
			segment_fd_count();
		pthread_mutex_unlock(&t->lock);
	}
	if (r) {
		close(s->fd);
		unlinkat(t->dir, name, 0);
		free(s);
		return r;
	}
	*out = s;
	return 0;
}

int segment_publish(struct segment_table *t, struct segment *s)
{
	char from[32], to[32];

	s->temporary = false;
	segment_name(from, s->id, true);
	segment_name(to, s->id, false);
	if (renameat(t->dir, from, t->dir, to) || fsync(t->dir))
		return -errno;
	return 0;
}

struct segment segment_copy_of(struct segment_table *t, const struct segment *s)
{
	struct segment copy;

	pthread_mutex_lock(&t->lock);
	copy = *s;
	pthread_mutex_unlock(&t->lock);
	return copy;
}

int segment_retire(struct segment_table *t, uint64_t id)
{
	struct segment *s;
	char name[32];
	int r = 0;

	pthread_mutex_lock(&t->lock);
	s = segment_find(t, id);
	if (s) {
		size_t i = table_place(t, id);

		memmove(t->rows + i, t->rows + i + 1, (t->n - i - 1) * sizeof(*t->rows));
		t->n--;
		s->retired = true;
		s->pins++;
	}
	pthread_mutex_unlock(&t->lock);
	if (!s)
		return 0;
	/* Readers keep the fd: the name can go at once. */
	segment_name(name, id, false);
	if (unlinkat(t->dir, name, 0)) {
		r = -errno;
		segment_name(name, id, true);
		if (r == -ENOENT)
			r = unlinkat(t->dir, name, 0) ? -errno : 0;
	}
	segment_unpin(t, s);
	return r;
}

int segment_read(struct segment_table *t, const struct segment *s, uint64_t offset, void *out, size_t n)
{
	uint8_t *at = out;

	__atomic_fetch_add(&t->octets_read, n, __ATOMIC_RELAXED);
	while (n) {
		ssize_t got = pread(s->fd, at, n, (off_t)offset);

		if (got < 0 && errno == EINTR)
			continue;
		if (got <= 0)
			return got ? -errno : -EBADMSG;
		at += got;
		offset += (uint64_t)got;
		n -= (size_t)got;
	}
	return 0;
}

int segment_write(const struct segment *s, const uint8_t *data, size_t n, uint64_t at)
{
	return keel_disk_pwrite(s->fd, data, n, (off_t)at);
}

int segment_seal(struct segment_table *t, struct segment *s, struct footer_draft *draft)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out;
	uint64_t at = draft->trailer.data_end, end;
	int r;

	keel_buffer_init(&out, 0);
	r = footer_render(draft, s->salt, at, &out);
	if (r)
		return r;
	end = at + out.len;
	/* The trailer vouches for all before it, records included: it must not reach the disk first. */
	r = segment_write_paced(s, out.data, out.len - FOOTER_TRAILER, at);
	if (!r && ftruncate(s->fd, (off_t)end))
		r = -errno;
	if (!r && !s->temporary && fdatasync(s->fd))
		r = -errno;
	if (!r)
		r = segment_write(s, out.data + out.len - FOOTER_TRAILER, FOOTER_TRAILER, end - FOOTER_TRAILER);
	if (!r && fdatasync(s->fd))
		r = -errno;
	if (r)
		return r;
	pthread_mutex_lock(&t->lock);
	s->trailer = draft->trailer;
	s->size = end;
	s->sealed = true;
	pthread_mutex_unlock(&t->lock);
	return 0;
}

int segment_load(struct segment_table *t, const struct segment *s, enum footer_section part, struct keel_buffer *out)
{
	const struct footer_part *p = &s->trailer.part[part];
	int r = keel_buffer_reserve(out, p->length);

	if (!r && p->length)
		r = segment_read(t, s, p->offset, out->data + out->len, p->length);
	if (!r && p->length)
		r = footer_part_check(&s->trailer, part, out->data + out->len);
	if (!r)
		out->len += p->length;
	return r;
}

int segment_file_check(int fd, uint64_t id, const struct store_id *uuid)
{
	return header_read(&(struct segment){ .id = id, .fd = fd }, uuid);
}

bool segment_file_matches(int fd, uint64_t id, uint64_t salt, const struct store_id *uuid)
{
	struct segment found = { .id = id, .fd = fd };

	return !header_read(&found, uuid) && found.salt == salt;
}

bool segment_is_unlinked(struct segment_table *t, uint64_t id)
{
	const struct segment *s;
	char name[32];
	bool unlinked;

	segment_name(name, id, false);
	pthread_mutex_lock(&t->lock);
	s = segment_find(t, id);
	unlinked = s && s->durable_end && faccessat(t->dir, name, F_OK, 0) && errno == ENOENT;
	pthread_mutex_unlock(&t->lock);
	return unlinked;
}

int segment_ids(struct segment_table *t, uint64_t **ids, size_t *n)
{
	uint64_t *got;

	pthread_mutex_lock(&t->lock);
	got = calloc(t->n + 1, sizeof(*got));
	if (got) {
		for (size_t i = 0; i < t->n; i++)
			got[i] = t->rows[i]->id;
		*n = t->n;
		*ids = got;
	}
	pthread_mutex_unlock(&t->lock);
	return got ? 0 : -ENOMEM;
}

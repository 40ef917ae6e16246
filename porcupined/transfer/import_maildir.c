/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A Maildir with its folders, as Dovecot, Courier and export leave them. Nothing in it is changed. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "porcupined/transfer/folder.h"
#include "porcupined/transfer/transfer.h"
#include "tools/lib/keel/cleanup.h"

#define SUBSCRIPTIONS_MOST (1u << 20) /* octets of their file */
#define LEVELS_MOST 8                 /* of directories that are searched for folders of another layout */

struct folder {
	const char *name; /* of its directory; "" = the top */
};

struct incoming {
	struct importing im;
	struct import_flags flags;
	uint64_t done, total; /* messages */
};

/* A file below a folder is left out, and told. */
static void leave_out(struct transfer *t, int r, const struct folder *f, const char *file)
{
	transfer_complain(t, r, "%s%s%s%s%s: %s", t->how->path, *f->name ? "/" : "", f->name, *file ? "/" : "", file,
			  transfer_reason(r));
}

/* ---- messages ---------------------------------------------------------------------------------------------- */

/* Dovecot's zlib plugin leaves such files, with nothing in their names that says so. */
static bool is_compressed(const char *data, size_t n)
{
	static const char *const begins[] = { "\x1f\x8b", "BZh91AY&SY", "\x28\xb5\x2f\xfd", "\xfd\x37zXZ",
					      "Dovecot-LZ4" };

	for (size_t i = 0; i < KEEL_COUNT(begins); i++)
		if (n >= strlen(begins[i]) && !memcmp(data, begins[i], strlen(begins[i])))
			return true;
	return false;
}

/* 0 or -errno of the store. *left_out: -errno of what is wrong with the file. */
static int import_file(struct importing *im, int fd, const struct import_marks *flags, int *left_out)
{
	char buffer[65536];
	bool first = true;
	struct stat st;
	ssize_t n = 0;
	int r = import_begin(im);

	while (!r && (n = read(fd, buffer, sizeof(buffer))) > 0) {
		if (first && is_compressed(buffer, (size_t)n)) {
			*left_out = -EMEDIUMTYPE;
			return 0;
		}
		first = false;
		r = import_octets(im, buffer, (size_t)n);
	}
	if (!r && (n < 0 || fstat(fd, &st))) {
		*left_out = -errno;
		return 0;
	}
	if (!r)
		r = import_end(im, st.st_mtime, flags);
	if (r != -EFBIG)
		return r;
	*left_out = r;
	return 0;
}

/* path: below the folder, cur/NAME or new/NAME. */
static int import_mail(struct incoming *in, const struct folder *f, const char *path)
{
	struct transfer *t = in->im.t;
	KEEL_AUTO_CLOSE int fd = keel_files_open(t->files, TRANSFER_JOIN(f->name, path));
	struct import_marks flags;
	int r, left_out = 0;

	if (fd == -EPIPE) /* the client is gone */
		return -ECANCELED;
	if (fd < 0) {
		if (fd != -EISDIR && fd != -ESPIPE)
			leave_out(t, fd, f, path);
		return 0;
	}
	r = import_flags_of(t, &in->flags, path + strlen("cur/"), &flags);
	if (!r)
		r = import_file(&in->im, fd, &flags, &left_out);
	store_body_free(&in->im.body);
	if (left_out)
		leave_out(t, left_out, f, path);
	return r ? transfer_refuse(t, r, "%s/%s%s%s: %s", t->how->path, f->name, *f->name ? "/" : "", path,
				   transfer_reason(r))
		 : 0;
}

/* ---- folders ------------------------------------------------------------------------------------------------ */

/* A file's name begins with when it came: SECONDS.MFRACTION..., or SECONDS.anything. */
static int by_arrival(const void *one, const void *other)
{
	const char *a = *(const char *const *)one, *b = *(const char *const *)other;
	char *x, *y;
	uint64_t first = strtoull(a, &x, 10), second = strtoull(b, &y, 10);

	if (first == second) {
		first = strncmp(x, ".M", 2) ? 0 : strtoull(x + 2, NULL, 10);
		second = strncmp(y, ".M", 2) ? 0 : strtoull(y + 2, NULL, 10);
	}
	return first < second ? -1 : first > second ? 1 : strcmp(a, b);
}

static int by_name(const void *one, const void *other)
{
	return strcmp(*(const char *const *)one, *(const char *const *)other);
}

struct listing {
	struct keel_buffer names;
	const char **entries; /* into names */
	size_t n, at;
};

static void free_listing(struct listing *l)
{
	keel_buffer_free(&l->names);
	free(l->entries);
}

/* A directory that is not there is empty. hidden: with the names that begin with a dot. */
static int list(const struct transfer *t, const char *dir, bool hidden, int (*order)(const void *, const void *),
		struct listing *out)
{
	const int r = keel_files_list(t->files, dir, &out->names);
	const char *names = (const char *)out->names.data;
	size_t n = 0;

	if (r)
		return r == -ENOENT ? 0 : r;
	for (size_t at = 0; at < out->names.len; at++)
		n += !names[at];
	out->entries = calloc(n + 1, sizeof(*out->entries));
	if (!out->entries)
		return -ENOMEM;
	for (size_t at = 0; at < out->names.len; at += strlen(names + at) + 1)
		if (hidden || names[at] != '.')
			out->entries[out->n++] = names + at;
	if (order)
		qsort(out->entries, out->n, sizeof(*out->entries), order);
	return 0;
}

/* The earlier one of what is left; NULL at the end. */
static const char *next_mail(struct listing *fresh, struct listing *cur, char out[4 + NAME_MAX + 1])
{
	const bool more = cur->at < cur->n;
	struct listing *from =
		more && (fresh->at == fresh->n || by_arrival(&cur->entries[cur->at], &fresh->entries[fresh->at]) <= 0)
			? cur
			: fresh;

	if (from->at == from->n)
		return NULL;
	snprintf(out, 4 + NAME_MAX + 1, "%s/%s", from == cur ? "cur" : "new", from->entries[from->at++]);
	return out;
}

static int import_folder(struct incoming *in, const char *name, const char *mailbox)
{
	KEEL_CLEANUP(free_listing) struct listing fresh = { 0 }, cur = { 0 };
	struct transfer *t = in->im.t;
	struct folder f = { .name = name };
	char path[4 + NAME_MAX + 1];
	const char *file;
	int r = import_mailbox(t, mailbox, &in->im.mailbox);

	if (r)
		return transfer_refuse(t, r, "%s/%s: %s", t->how->path, name, transfer_reason(r));
	/* In this order: mail that somebody reads meanwhile goes from new to cur. */
	r = list(t, TRANSFER_JOIN(name, "new"), false, by_arrival, &fresh);
	if (r)
		leave_out(t, r, &f, "new");
	r = list(t, TRANSFER_JOIN(name, "cur"), false, by_arrival, &cur);
	if (r)
		leave_out(t, r, &f, "cur");
	r = import_flags_open(t, &in->flags, name, &file);
	if (r)
		leave_out(t, r, &f, file);
	r = 0;
	while (!r && next_mail(&fresh, &cur, path)) {
		r = import_mail(in, &f, path);
		in->done++;
		if (in->total < in->done)
			in->total = in->done;
		if (!r)
			r = transfer_progress(t, in->done, in->total);
	}
	return r;
}

/* In doubt it has: who then tries to read it tells why he cannot. */
static bool has(const struct transfer *t, const char *dir, const char *name)
{
	struct keel_file_status status;

	return keel_files_stat(t->files, TRANSFER_JOIN(dir, name), &status) != -ENOENT;
}

static bool is_folder(const struct transfer *t, const char *dir)
{
	return has(t, dir, "cur") || has(t, dir, "new") || has(t, dir, TRANSFER_FOLDER);
}

/* Returns 0 for a directory, -ELOOP for what may be a link to one, -ENOTDIR for other files, or -errno. */
static int directory_check(const struct transfer *t, const char *name)
{
	struct keel_file_status status;
	const int r = keel_files_stat(t->files, name, &status);

	return r ? r : status.type == KEEL_FILE_DIRECTORY ? 0 : status.type == KEEL_FILE_LINK ? -ELOOP : -ENOTDIR;
}

static bool holds_folders(const struct transfer *t, const char *dir, unsigned levels)
{
	KEEL_CLEANUP(free_listing) struct listing l = { 0 };

	if (!levels || list(t, dir, true, NULL, &l))
		return false;
	for (size_t i = 0; i < l.n; i++) {
		const char *below = TRANSFER_JOIN(dir, l.entries[i]);

		if (!directory_check(t, below) && (is_folder(t, below) || holds_folders(t, below, levels - 1)))
			return true;
	}
	return false;
}

static void count(struct incoming *in, const char *dir)
{
	static const char *const parts[] = { "new", "cur" };

	for (size_t i = 0; i < KEEL_COUNT(parts); i++) {
		KEEL_CLEANUP(free_listing) struct listing l = { 0 };

		if (!list(in->im.t, TRANSFER_JOIN(dir, parts[i]), false, NULL, &l))
			in->total += l.n;
	}
}

/* What is in the top besides cur, new and tmp: a folder, or none of our business. counting: only that. */
static int import_entry(struct incoming *in, const char *name, bool counting)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer names = { 0 };
	const struct folder f = { .name = name };
	struct transfer *t = in->im.t;
	char mailbox[STORE_NAME_MAX];
	int r = directory_check(t, name);

	if (!r && !counting)
		r = keel_files_list(t->files, name, &names); /* is it readable? */
	if (r) {
		if (!counting && r != -ENOTDIR)
			leave_out(t, r, &f, "");
		return 0;
	}
	if (!counting && holds_folders(t, name, LEVELS_MOST))
		transfer_complain(t, -ENOTSUP, "%s/%s: holds folders, unlike Maildir++: import each by itself",
				  t->how->path, name);
	if (!is_folder(t, name))
		return 0;
	if (counting) {
		count(in, name);
		return 0;
	}
	if (name[0] != '.') {
		transfer_complain(t, -ENOTSUP, "%s/%s: a folder, but not one of Maildir++: import it by itself",
				  t->how->path, name);
		return 0;
	}
	r = folder_name_read(name + 1, mailbox);
	if (r) {
		transfer_complain(t, r, "%s/%s: no mailbox can have such a name", t->how->path, name);
		return 0;
	}
	return import_folder(in, name, mailbox);
}

/* ---- subscriptions ------------------------------------------------------------------------------------------ */

/* Dovecot's second version divides levels by tabs, Courier's names begin with INBOX. */
static int subscribe(struct transfer *t, struct store_txn *txn, char *line, bool courier, size_t *n)
{
	char mailbox[STORE_NAME_MAX];
	int r;

	for (char *at = line; *at; at++)
		if (*at == '\t')
			*at = '.';
	r = folder_name_read(courier && !strncmp(line, "INBOX.", 6) ? line + 6 : line, mailbox);
	if (!r && *n == STORE_MAILBOXES)
		r = -EMLINK;
	if (r) {
		transfer_complain(t, r, "%s: a subscription to %s: %s", t->how->path, line,
				  r == -EMLINK ? "too many" : "no mailbox can have such a name");
		return 0;
	}
	++*n;
	return store_txn_subscribe(txn, t->account, mailbox, true);
}

static int import_subscriptions(struct transfer *t, const char *file, bool courier)
{
	FILE *from = import_open_text(t, file, SUBSCRIPTIONS_MOST);
	KEEL_AUTO_FREE char *line = NULL;
	struct store_txn *txn = NULL;
	size_t cap = 0, n = 0;
	int r;

	if (!from) {
		if (errno != ENOENT)
			leave_out(t, -errno, &(struct folder){ .name = "" }, file);
		return 0;
	}
	r = store_txn_new(t->store, &txn);
	while (!r && getline(&line, &cap, from) > 0) {
		line[strcspn(line, "\r\n")] = '\0';
		if (*line && strcmp(line, "V\t2") != 0)
			r = subscribe(t, txn, line, courier, &n);
	}
	fclose(from);
	if (!r && n)
		return store_commit_wait(t->store, &txn);
	store_txn_free(&txn);
	return r;
}

int import_maildir(struct transfer *t)
{
	struct incoming in = { .im.t = t };
	KEEL_CLEANUP(free_listing) struct listing entries = { 0 };
	int r = list(t, "", true, by_name, &entries);

	if (r == -ENOTDIR || (!r && !has(t, "", "cur") && !has(t, "", "new")))
		return transfer_refuse(t, r ? r : -ENOENT, "%s: no Maildir: it, or cur and new in it, are missing",
				       t->how->path);
	if (r)
		return r;
	if (t->how->mailbox)
		entries.n = 0;
	count(&in, "");
	for (size_t i = 0; i < entries.n; i++)
		import_entry(&in, entries.entries[i], true);
	r = import_folder(&in, "", t->how->mailbox ? t->how->mailbox : "INBOX");
	for (size_t i = 0; !r && i < entries.n; i++)
		r = import_entry(&in, entries.entries[i], false);
	import_flags_free(&in.flags);
	if (r || t->how->mailbox)
		return r;
	/* What is left of Courier's after a move to Dovecot is old. */
	return has(t, "", TRANSFER_SUBSCRIPTIONS) ? import_subscriptions(t, TRANSFER_SUBSCRIPTIONS, false)
						  : import_subscriptions(t, "courierimapsubscribed", true);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A Maildir with its folders, as Dovecot, Courier and export leave them. Nothing in it is changed. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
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
	int fd;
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
static int import_file(struct importing *im, int fd, uint32_t flags, int *left_out)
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
	KEEL_AUTO_CLOSE int fd = import_open(f->fd, path, O_NONBLOCK);
	struct stat st;
	uint32_t flags;
	int r, left_out = 0;

	if (fd < 0 || fstat(fd, &st)) {
		leave_out(t, -errno, f, path);
		return 0;
	}
	if (!S_ISREG(st.st_mode))
		return 0;
	r = import_flags_of(t, &in->flags, path + strlen("cur/"), &flags);
	if (!r)
		r = import_file(&in->im, fd, flags, &left_out);
	store_body_free(&in->im.body);
	if (left_out)
		leave_out(t, left_out, f, path);
	return r ? transfer_refuse(t, r, "%s/%s%s%s: %s", t->how->path, f->name, *f->name ? "/" : "", path,
				   transfer_reason(r))
		 : 0;
}

/* ---- folders ------------------------------------------------------------------------------------------------ */

static int is_shown(const struct dirent *e)
{
	return e->d_name[0] != '.';
}

static int is_any(const struct dirent *e)
{
	return strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0;
}

/* A file's name begins with when it came: SECONDS.MFRACTION..., or SECONDS.anything. */
static int by_arrival(const struct dirent **a, const struct dirent **b)
{
	char *x, *y;
	uint64_t first = strtoull((*a)->d_name, &x, 10), second = strtoull((*b)->d_name, &y, 10);

	if (first == second) {
		first = strncmp(x, ".M", 2) ? 0 : strtoull(x + 2, NULL, 10);
		second = strncmp(y, ".M", 2) ? 0 : strtoull(y + 2, NULL, 10);
	}
	return first < second ? -1 : first > second ? 1 : strcmp((*a)->d_name, (*b)->d_name);
}

struct listing {
	struct dirent **entries;
	int n, at;
};

static void free_listing(struct listing *l)
{
	for (int i = 0; i < l->n; i++)
		free(l->entries[i]);
	free(l->entries);
}

/* A directory that is not there is empty. */
static int list(int at, const char *name, int (*wanted)(const struct dirent *),
		int (*order)(const struct dirent **, const struct dirent **), struct listing *out)
{
	KEEL_AUTO_CLOSE int fd = import_open(at, name, O_DIRECTORY);
	const int n = fd < 0 ? -1 : scandirat(fd, ".", &out->entries, wanted, order);

	if (n < 0)
		return errno == ENOENT ? 0 : -errno;
	out->n = n;
	return 0;
}

/* The earlier one of what is left; NULL at the end. */
static const char *next_mail(struct listing *fresh, struct listing *cur, char out[4 + NAME_MAX + 1])
{
	const bool more = cur->at < cur->n;
	struct listing *from =
		more && (fresh->at == fresh->n || by_arrival((const struct dirent **)&cur->entries[cur->at],
							     (const struct dirent **)&fresh->entries[fresh->at]) <= 0)
			? cur
			: fresh;

	if (from->at == from->n)
		return NULL;
	snprintf(out, 4 + NAME_MAX + 1, "%s/%s", from == cur ? "cur" : "new", from->entries[from->at++]->d_name);
	return out;
}

static int import_folder(struct incoming *in, int fd, const char *name, const char *mailbox)
{
	KEEL_CLEANUP(free_listing) struct listing fresh = { 0 }, cur = { 0 };
	struct transfer *t = in->im.t;
	struct folder f = { .fd = fd, .name = name };
	char path[4 + NAME_MAX + 1];
	const char *file;
	int r = import_mailbox(t, mailbox, &in->im.mailbox);

	if (r)
		return transfer_refuse(t, r, "%s/%s: %s", t->how->path, name, transfer_reason(r));
	/* In this order: mail that somebody reads meanwhile goes from new to cur. */
	r = list(fd, "new", is_shown, by_arrival, &fresh);
	if (r)
		leave_out(t, r, &f, "new");
	r = list(fd, "cur", is_shown, by_arrival, &cur);
	if (r)
		leave_out(t, r, &f, "cur");
	r = import_flags_open(&in->flags, fd, &file);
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

static bool may_be_directory(int at, const char *name)
{
	struct stat st;

	return fstatat(at, name, &st, 0) || S_ISDIR(st.st_mode);
}

/* In doubt it has: who then tries to read it tells why he cannot. */
static bool has(int fd, const char *name)
{
	struct stat st;

	return !fstatat(fd, name, &st, AT_SYMLINK_NOFOLLOW) || errno != ENOENT;
}

static bool is_folder(int fd)
{
	return has(fd, "cur") || has(fd, "new") || has(fd, TRANSFER_FOLDER);
}

static int is_below(const struct dirent *e)
{
	return (e->d_type == DT_DIR || e->d_type == DT_UNKNOWN) && is_any(e);
}

static bool holds_folders(int at, unsigned levels)
{
	KEEL_CLEANUP(free_listing) struct listing l = { 0 };

	if (!levels || list(at, ".", is_below, NULL, &l))
		return false;
	for (int i = 0; i < l.n; i++) {
		KEEL_AUTO_CLOSE int fd = import_open(at, l.entries[i]->d_name, O_DIRECTORY);

		if (fd >= 0 && (is_folder(fd) || holds_folders(fd, levels - 1)))
			return true;
	}
	return false;
}

static void count(struct incoming *in, int fd)
{
	static const char *const parts[] = { "new", "cur" };

	for (size_t i = 0; i < KEEL_COUNT(parts); i++) {
		KEEL_CLEANUP(free_listing) struct listing l = { 0 };

		if (!list(fd, parts[i], is_shown, NULL, &l))
			in->total += (uint64_t)l.n;
	}
}

/* What is in the top besides cur, new and tmp: a folder, or none of our business. counting: only that. */
static int import_entry(struct incoming *in, int top, const char *name, bool counting)
{
	const struct folder f = { .name = name };
	struct transfer *t = in->im.t;
	KEEL_AUTO_CLOSE int fd = import_open(top, name, O_DIRECTORY);
	char mailbox[STORE_NAME_MAX];
	int r;

	if (fd < 0) {
		r = -errno;
		if (!counting && r != -ENOTDIR && may_be_directory(top, name))
			leave_out(t, r, &f, "");
		return 0;
	}
	if (!counting && holds_folders(fd, LEVELS_MOST))
		transfer_complain(t, -ENOTSUP, "%s/%s: holds folders, unlike Maildir++: import each by itself",
				  t->how->path, name);
	if (!is_folder(fd))
		return 0;
	if (counting) {
		count(in, fd);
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
	return import_folder(in, fd, name, mailbox);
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

static int import_subscriptions(struct transfer *t, int top, const char *file, bool courier)
{
	FILE *from = import_open_text(top, file, SUBSCRIPTIONS_MOST);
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
	KEEL_AUTO_CLOSE int top = import_open(AT_FDCWD, t->how->path, O_DIRECTORY);
	KEEL_CLEANUP(free_listing) struct listing entries = { 0 };
	int r = top < 0 ? -errno : !has(top, "cur") && !has(top, "new") ? -ENOENT : 0;

	if (r == -ENOENT || r == -ENOTDIR)
		return transfer_refuse(t, r, "%s: no Maildir: it, or cur and new in it, are missing", t->how->path);
	if (!r && !t->how->mailbox)
		r = list(top, ".", is_any, alphasort, &entries);
	if (r)
		return r;
	count(&in, top);
	for (int i = 0; i < entries.n; i++)
		import_entry(&in, top, entries.entries[i]->d_name, true);
	r = import_folder(&in, top, "", t->how->mailbox ? t->how->mailbox : "INBOX");
	for (int i = 0; !r && i < entries.n; i++)
		r = import_entry(&in, top, entries.entries[i]->d_name, false);
	import_flags_free(&in.flags);
	if (r || t->how->mailbox)
		return r;
	/* What is left of Courier's after a move to Dovecot is old. */
	return has(top, TRANSFER_SUBSCRIPTIONS) ? import_subscriptions(t, top, TRANSFER_SUBSCRIPTIONS, false)
						: import_subscriptions(t, top, "courierimapsubscribed", true);
}

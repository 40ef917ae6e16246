/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An account as Maildir++: INBOX at the top, each other mailbox a folder below it. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "porcupined/transfer/folder.h"
#include "porcupined/transfer/transfer.h"
#include "tools/lib/keel/cleanup.h"

static int put_file(int dir, const char *name, const struct keel_buffer *text)
{
	KEEL_AUTO_CLOSE int fd = text->failed ? -1 : openat(dir, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	size_t at = 0;

	if (fd < 0)
		return text->failed ? text->failed : -errno;
	while (at < text->len) {
		const ssize_t n = write(fd, text->data + at, text->len - at);

		if (n < 0)
			return -errno;
		at += (size_t)n;
	}
	return 0;
}

/* The file's time is the message's. */
static int put_message(const struct transfer *t, const struct store_message *m, int dir, const char *name)
{
	const struct timespec times[2] = { { .tv_sec = (time_t)m->date }, { .tv_sec = (time_t)m->date } };
	int r, fd = openat(dir, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	FILE *to = fd < 0 ? NULL : fdopen(fd, "w");

	if (!to) {
		r = -errno;
		if (fd >= 0)
			close(fd);
		return r;
	}
	r = export_message(t, m, to);
	if (!r && (fflush(to) || futimens(fileno(to), times)))
		r = -errno;
	if (fclose(to) && !r)
		r = -errno;
	return r;
}

/* number: who reads a Maildir sorts by the two numbers that its names begin with, so the order stays. */
static int export_file(const struct transfer *t, const struct store_message *m, int dir, uint64_t now, size_t number)
{
	char tmp[160], cur[192];
	int r, n = snprintf(tmp, sizeof(tmp), "tmp/%" PRIu64 ".M%08zuQ", now, number);

	for (size_t i = 0; i < sizeof(m->id.octet); i++)
		n += snprintf(tmp + n, sizeof(tmp) - (size_t)n, "%02x", m->id.octet[i]);
	snprintf(tmp + n, sizeof(tmp) - (size_t)n, ".osnc");
	n = snprintf(cur, sizeof(cur), "cur/%s" TRANSFER_INFO, tmp + strlen("tmp/"));
	for (size_t i = 0; i < KEEL_COUNT(transfer_flags); i++)
		if (m->flags & transfer_flags[i].flag)
			cur[n++] = transfer_flags[i].letter;
	for (unsigned i = 0; i < STORE_KEYWORDS; i++)
		if (m->flags >> (STORE_KEYWORD_SHIFT + i) & 1)
			cur[n++] = (char)('a' + i);
	cur[n] = '\0';
	r = put_message(t, m, dir, tmp);
	if (!r && renameat(dir, tmp, dir, cur))
		r = -errno;
	if (r)
		unlinkat(dir, tmp, 0);
	return r;
}

static int make_maildir(int at, const char *path, int *out)
{
	static const char *const parts[] = { "tmp", "new", "cur" };
	KEEL_AUTO_CLOSE int fd = -1;

	if (mkdirat(at, path, 0700))
		return -errno;
	fd = openat(at, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	for (size_t i = 0; i < KEEL_COUNT(parts); i++)
		if (mkdirat(fd, parts[i], 0700))
			return -errno;
	*out = keel_take_fd(fd);
	return 0;
}

/* Letter a is the account's keyword 0, and so on, in every folder. */
static int put_keywords(const struct transfer *t, int dir)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	char names[STORE_KEYWORDS][STORE_KEYWORD_MAX];
	const int r = store_keywords(t->store, &t->account->id, names);

	for (unsigned i = 0; !r && i < STORE_KEYWORDS; i++)
		if (*names[i])
			keel_buffer_printf(&text, "%u %s\n", i, names[i]);
	return r || !text.len ? r : put_file(dir, TRANSFER_KEYWORDS, &text);
}

static int add_subscription(const char *name, void *arg)
{
	folder_name_append(arg, name);
	return keel_buffer_putc(arg, '\n');
}

static int put_subscriptions(const struct transfer *t, int dir)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const int r = store_each_subscription(t->store, &t->account->id, add_subscription, &text);

	return r || !text.len ? r : put_file(dir, TRANSFER_SUBSCRIPTIONS, &text);
}

/* ---- mailboxes ----------------------------------------------------------------------------------------- */

struct outgoing {
	struct transfer *t;
	struct keel_buffer boxes; /* struct store_mailbox */
	uint64_t now, done, total;
	int top;
};

static int add_mailbox(const struct store_mailbox *box, void *arg)
{
	struct outgoing *o = arg;

	o->total += box->usage.messages;
	return keel_buffer_append(&o->boxes, box, sizeof(*box));
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct store_mailbox *)a)->name, ((const struct store_mailbox *)b)->name);
}

static bool is_top(const struct outgoing *o, const struct store_mailbox *box)
{
	return o->t->how->mailbox || !memcmp(&box->id, &o->t->account->id, sizeof(box->id));
}

static int folder_of(const struct outgoing *o, const struct store_mailbox *box, struct keel_buffer *out)
{
	int r;

	keel_buffer_clear(out);
	keel_buffer_putc(out, '.');
	r = folder_name_append(out, box->name);
	if (r || is_top(o, box))
		return r;
	if (out->len <= NAME_MAX && out->len >= 2 && strcmp(keel_buffer_text(out), "..") != 0)
		return 0;
	return transfer_refuse(o->t, -ENAMETOOLONG,
			       "no folder can have the name of the mailbox %s: rename it, or export it by itself",
			       box->name);
}

static int is_another(const struct store_mailbox *box, void *arg)
{
	const struct store_mailbox *one = arg;

	return memcmp(&box->id, &one->id, sizeof(box->id)) != 0;
}

static int export_mailbox(struct outgoing *o, const struct store_mailbox *box, int dir)
{
	KEEL_AUTO_FREE struct store_message *list = NULL;
	uint64_t missing = box->usage.messages;
	size_t n = 0;
	int r = store_mailbox_list(o->t->store, &box->id, &list, &n);

	/* After the list: a keyword has its name before a message has the keyword. */
	if (!r)
		r = put_keywords(o->t, dir);
	for (size_t i = 0; !r && i < n; i++) {
		r = export_file(o->t, &list[i], dir, o->now, i);
		missing -= r != -ENODATA && list[i].uid < box->uidnext;
		r = export_counted(o->t, r, box->name, &list[i]);
		o->done++;
		if (o->total < o->done)
			o->total = o->done;
		if (!r)
			r = transfer_progress(o->t, o->done, o->total);
	}
	/* They may have gone to a mailbox that was written before, or is new. */
	if (!r && missing && !o->t->how->mailbox &&
	    store_each_mailbox(o->t->store, &o->t->account->id, is_another, (void *)box))
		transfer_complain(o->t, -ESTALE,
				  "%llu messages of %s were moved or removed meanwhile, and may be missing",
				  (unsigned long long)missing, box->name);
	return r;
}

static int export_folder(struct outgoing *o, const struct store_mailbox *box)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer name = { 0 };
	const struct keel_buffer empty = { 0 };
	KEEL_AUTO_CLOSE int dir = -1;
	int r;

	if (is_top(o, box))
		return export_mailbox(o, box, o->top);
	r = folder_of(o, box, &name);
	if (!r)
		r = make_maildir(o->top, keel_buffer_text(&name), &dir);
	if (!r)
		r = put_file(dir, TRANSFER_FOLDER, &empty);
	return r ? r : export_mailbox(o, box, dir);
}

/* The mailboxes that are wanted, by name, each with one that a folder can have. */
static int choose(struct outgoing *o, size_t *n)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer name = { 0 };
	struct transfer *t = o->t;
	struct store_id id;
	int r;

	if (t->how->mailbox) {
		struct store_mailbox box;

		r = transfer_find(t, t->how->mailbox, &id);
		if (!r)
			r = store_mailbox_status(t->store, &t->account->id, &id, &box);
		if (r == -ENOENT)
			transfer_refuse(t, r, "no mailbox %s", t->how->mailbox);
		if (!r)
			r = add_mailbox(&box, o);
	} else {
		r = store_each_mailbox(t->store, &t->account->id, add_mailbox, o);
	}
	*n = o->boxes.len / sizeof(struct store_mailbox);
	if (!r && *n)
		qsort(o->boxes.data, *n, sizeof(struct store_mailbox), by_name);
	for (size_t i = 0; !r && i < *n; i++)
		r = folder_of(o, (struct store_mailbox *)(void *)o->boxes.data + i, &name);
	return r;
}

int export_maildir(struct transfer *t)
{
	KEEL_AUTO_CLOSE int top = -1;
	struct outgoing o = { .t = t, .now = (uint64_t)time(NULL) };
	size_t n;
	int r = choose(&o, &n);

	if (!r)
		r = make_maildir(AT_FDCWD, t->how->path, &top);
	o.top = top;
	for (size_t i = 0; !r && i < n; i++)
		r = export_folder(&o, (struct store_mailbox *)(void *)o.boxes.data + i);
	if (!r && !t->how->mailbox)
		r = put_subscriptions(t, top);
	/* Who moves out removes the account next: what is told to be there must last. */
	if (!r && syncfs(top))
		r = -errno;
	keel_buffer_free(&o.boxes);
	return r;
}

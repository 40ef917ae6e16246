/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mail in: one message, and the mbox. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "porcupined/message/message.h"
#include "porcupined/transfer/folder.h"
#include "porcupined/transfer/transfer.h"
#include "tools/lib/keel/cleanup.h"

/* Line ends become CRLF, whatever the file has. */
static int append(struct importing *im, const char *data, size_t n)
{
	int r = 0;
	size_t from = 0;

	for (size_t i = 0; !r && i < n; i++) {
		if (data[i] == '\n' && !im->cr) {
			r = store_body_append(im->body, data + from, i - from);
			if (!r)
				r = store_body_append(im->body, "\r", 1);
			from = i;
		}
		im->cr = data[i] == '\r';
	}
	return r ? r : store_body_append(im->body, data + from, n - from);
}

/* "NAME VALUE END" and a line end at text: VALUE to out. Returns what follows, or NULL if text is anything else. */
static const char *top_field(const char *text, const char *name, const char *end, char out[IMPORT_TOP])
{
	size_t n = strlen(name), len = strcspn(text, "\n"), value;

	if (!text[len] || strncmp(text, name, n))
		return NULL;
	value = len - (len && text[len - 1] == '\r');
	if (value < n + strlen(end) || strncmp(text + value - strlen(end), end, strlen(end)))
		return NULL;
	value -= n + strlen(end);
	memcpy(out, text + n, value);
	out[value] = '\0';
	return text + len + 1;
}

/* Would a reader see these values as they are in the file? */
static bool is_shown(const char *return_path, const char *delivered_to)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer shown = { 0 }, plain = { 0 };

	if (!*delivered_to)
		return false;
	message_front_append(&shown, return_path, delivered_to);
	keel_buffer_printf(&plain, "Return-Path: <%s>\r\nDelivered-To: %s\r\n", return_path, delivered_to);
	return !shown.failed && !plain.failed && shown.len == plain.len && !memcmp(shown.data, plain.data, plain.len);
}

/* What export put in front of a message is no part of its body, but of its delivery. Both fields, in this order, or it is not ours. */
static int import_top(struct importing *im)
{
	char return_path[IMPORT_TOP], delivered_to[IMPORT_TOP];
	const char *rest;

	im->at_top = false;
	im->top[im->top_len] = '\0';
	rest = top_field(im->top, "Return-Path: <", ">", return_path);
	if (rest)
		rest = top_field(rest, "Delivered-To: ", "", delivered_to);
	if (rest && is_shown(return_path, delivered_to)) {
		strcpy(im->return_path, return_path);
		strcpy(im->delivered_to, delivered_to);
	} else {
		rest = im->top;
	}
	return append(im, rest, im->top_len - (size_t)(rest - im->top));
}

int import_octets(struct importing *im, const char *data, size_t n)
{
	int r = 0;

	if (!im->body)
		return 0;
	if (im->at_top) {
		size_t take = n < IMPORT_TOP - im->top_len ? n : IMPORT_TOP - im->top_len;

		memcpy(im->top + im->top_len, data, take);
		im->top_len += take;
		data += take;
		n -= take;
		if (im->top_len == IMPORT_TOP)
			r = import_top(im);
	}
	return r || !n ? r : append(im, data, n);
}

int import_begin(struct importing *im)
{
	im->cr = false;
	im->at_top = true;
	im->top_len = 0;
	im->return_path[0] = '\0';
	im->delivered_to[0] = '\0';
	return store_body_new(im->t->store, &im->body);
}

int import_end(struct importing *im, int64_t date, const struct import_marks *marks)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer front = { 0 };
	struct store_delivery d = { .account = im->t->account->id,
				    .bucket = im->t->account->bucket,
				    .date = date > 0 ? (uint64_t)date : 1, /* 0 would be now */
				    .flags = marks ? marks->flags : 0,
				    .keywords = marks ? &marks->keywords : NULL,
				    .return_path = im->return_path,
				    .delivered_to = im->delivered_to,
				    .mailbox = &im->mailbox };
	struct store_txn *txn;
	int r;

	if (!im->body)
		return 0;
	r = im->at_top ? import_top(im) : 0;
	if (!r)
		r = message_front_append(&front, d.return_path, d.delivered_to);
	d.size = store_body_size(im->body) + front.len;
	if (!r)
		r = store_txn_new(im->t->store, &txn);
	if (r)
		return r;
	r = store_txn_deliver(txn, &im->body, &d, 1);
	if (r) {
		store_txn_free(&txn);
		return r;
	}
	r = store_commit_wait(im->t->store, &txn);
	if (!r)
		im->t->messages++;
	return r == -ENOENT ? -EIDRM : r;
}

int import_mailbox(const struct transfer *t, const char *name, struct store_id *out)
{
	struct store_mailbox box;
	struct store_txn *txn;
	int r;

	do {
		r = transfer_find(t, name, out);
		if (r != -ENOENT)
			return r;
		memset(&box, 0, sizeof(box));
		if (strlen(name) >= sizeof(box.name))
			return -ENAMETOOLONG;
		strcpy(box.name, name);
		r = store_txn_new(t->store, &txn);
		if (r)
			return r;
		r = store_txn_mailbox(txn, t->account, &box);
		if (r)
			store_txn_free(&txn);
		else
			r = store_commit_wait(t->store, &txn);
	} while (r == -EEXIST); /* somebody else was faster */
	if (!r)
		*out = box.id;
	return r == -ENOENT ? -EIDRM : r;
}

FILE *import_open_text(const struct transfer *t, const char *name, int64_t most)
{
	KEEL_AUTO_CLOSE int fd = keel_files_open(t->files, name);
	struct stat st;
	FILE *text;

	if (fd < 0)
		errno = -fd;
	if (fd < 0 || fstat(fd, &st))
		return NULL;
	if (st.st_size > most) {
		errno = EFBIG;
		return NULL;
	}
	text = fdopen(fd, "r");
	if (text)
		keel_take_fd(fd);
	return text;
}

/* ---- mbox ------------------------------------------------------------------------------------------ */

struct mbox {
	struct importing im;
	FILE *from;
	uint64_t size;    /* of the file */
	char piece[4096]; /* of a line, with a NUL behind it */
	size_t n;         /* octets in piece */
	uint64_t number;  /* of the message */
	int64_t date;
	bool dated;   /* the first separator has a date */
	bool empty;   /* the last line was, or there is none: a "From " may follow */
	bool pending; /* it may belong to the format, and was not taken yet */
};

/* A message that is too large is left out, the others are not. */
static int tell(struct mbox *m, int r)
{
	if (r != -EFBIG)
		return r;
	store_body_free(&m->im.body);
	transfer_complain(m->im.t, r, "%s: message %llu is %s", m->im.t->how->path, (unsigned long long)m->number,
			  transfer_reason(r));
	return 0;
}

/* RFC 4155 asks for the third form; the others are met. A zone that is only named counts as UTC. */
static bool read_date(const char *separator, int64_t *out)
{
	static const char *const forms[] = { " %a %b %d %T %z %Y", " %a %b %d %T %Y %z",    " %a %b %d %T %Y",
					     " %a %b %d %T %Z %Y", " %a %b %d %T %Z %Z %Y", " %a %b %d %R %z %Y",
					     " %a %b %d %R %Y",    " %a %b %d %R %Z %Y",    " %a, %d %b %Y %T %z" };

	for (const char *at = strchr(separator, ' '); at; at = strchr(at + strspn(at, " "), ' '))
		for (size_t i = 0; i < KEEL_COUNT(forms); i++) {
			struct tm tm = { 0 };

			if (!strptime(at, forms[i], &tm))
				continue;
			tm.tm_sec -= (int)tm.tm_gmtoff;
			*out = timegm(&tm);
			return true;
		}
	return false;
}

static void read_piece(struct mbox *m)
{
	int c = 0;

	m->n = 0;
	while (c != '\n' && m->n < sizeof(m->piece) - 1 && (c = getc_unlocked(m->from)) != EOF)
		m->piece[m->n++] = (char)c;
	m->piece[m->n] = '\0';
}

static int report(const struct mbox *m)
{
	return transfer_progress(m->im.t, (uint64_t)ftello(m->from), m->size);
}

static int take(struct mbox *m, const char *data, size_t n)
{
	return tell(m, import_octets(&m->im, data, n));
}

/* The piece at hand and what is left of its line, which may be all of a huge file. Between messages it is dropped. */
static int take_rest(struct mbox *m)
{
	int r = take(m, m->piece, m->n);

	while (!r && m->n && m->piece[m->n - 1] != '\n') {
		read_piece(m);
		r = take(m, m->piece, m->n);
		if (!r)
			r = report(m);
	}
	return r;
}

/* Of a "From " behind an empty line. Not every writer quotes those of a text: where separators have dates, the date tells. */
static bool is_separator(struct mbox *m, int64_t *date)
{
	const bool dated = read_date(m->piece, date);

	if (!m->number)
		m->dated = dated;
	if (!dated)
		*date = time(NULL);
	if (dated || !m->dated)
		return true;
	transfer_complain(m->im.t, -EBADMSG,
			  "%s: a From line without a known form of date was taken for text of message %llu",
			  m->im.t->how->path, (unsigned long long)m->number);
	return false;
}

static int next_message(struct mbox *m, int64_t date)
{
	int r = tell(m, import_end(&m->im, m->date, NULL));

	m->date = date;
	m->pending = m->empty = false;
	m->number++;
	if (!r)
		r = take_rest(m);
	if (!r)
		r = import_begin(&m->im);
	return r ? r : report(m);
}

/* "From " at the start of the file or after an empty line begins a message; (>+)From is unquoted by one. */
static int import_line(struct mbox *m)
{
	uint64_t quotes = 0;
	int64_t date;
	bool from;
	int c, r = 0;

	while ((c = getc_unlocked(m->from)) == '>')
		quotes++;
	if (ungetc(c, m->from) == EOF && !quotes)
		return 0;
	read_piece(m);
	from = !strncmp(m->piece, "From ", 5);
	if (from && !quotes && m->empty && is_separator(m, &date))
		return next_message(m, date);
	if (!m->number)
		return transfer_refuse(m->im.t, -EBADMSG, "%s: does not begin with a From line: no mbox",
				       m->im.t->how->path);
	/* The empty line in front of the next "From " belongs to the format, not to the message. */
	if (m->pending)
		r = take(m, "\n", 1);
	m->pending = m->empty = !quotes && (!strcmp(m->piece, "\n") || !strcmp(m->piece, "\r\n"));
	for (uint64_t i = from; !r && i < quotes; i++)
		r = take(m, ">", 1);
	return r || m->pending ? r : take_rest(m);
}

static int import_mbox(struct transfer *t)
{
	struct mbox m = { .im.t = t, .empty = true, .from = import_open_text(t, "", INT64_MAX) };
	struct stat st;
	int r;

	if (!m.from)
		return -errno;
	m.size = fstat(fileno(m.from), &st) ? 0 : (uint64_t)st.st_size;
	r = import_mailbox(t, t->how->mailbox ? t->how->mailbox : "INBOX", &m.im.mailbox);
	while (!r && !feof(m.from)) {
		r = import_line(&m);
		if (!r && ferror(m.from))
			r = -EIO;
	}
	if (!r)
		r = tell(&m, import_end(&m.im, m.date, NULL));
	store_body_free(&m.im.body);
	fclose(m.from);
	return r;
}

/* A name that somebody typed, as it would come back from a folder of that name: so it is one that IMAP can ask for. */
static int read_name(struct transfer *t, const char *name, char out[STORE_NAME_MAX])
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer folder = { 0 };
	int r = folder_name_append(&folder, name);

	if (!r)
		r = folder_name_read(keel_buffer_text(&folder), out);
	if (!r && strcasecmp(name, out) != 0) /* it writes INBOX in capitals */
		r = -EINVAL;
	return r ? transfer_refuse(t, r, "no mailbox can have the name %s", name) : 0;
}

int store_import(struct store *store, const struct store_account *account, const struct store_transfer *how,
		 struct keel_buffer *error, uint64_t *messages)
{
	KEEL_CLEANUP(keel_files_exit) struct keel_files files;
	struct store_transfer to = *how;
	struct transfer t = { .store = store, .account = account, .how = &to, .error = error };
	char mailbox[STORE_NAME_MAX];
	int r = how->mailbox ? read_name(&t, how->mailbox, mailbox) : 0;

	/* No symbolic link is followed: the mail's owner could have any file read to him that the caller can read. */
	keel_files_init(&files, how->path, KEEL_FILES_READ_UNTRUSTED, how->channel ? *how->channel : -1);
	t.files = &files;
	if (how->mailbox)
		to.mailbox = mailbox;
	if (!r)
		r = how->format == STORE_MAILDIR ? import_maildir(&t) : import_mbox(&t);
	*messages = t.messages;
	return transfer_end(&t, r, "taken in");
}

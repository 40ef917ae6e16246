/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mail out, for people who move: one message, and the mbox. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "porcupined/message/message.h"
#include "porcupined/admin/transfer/mbox.h"
#include "porcupined/admin/transfer/transfer.h"
#include "tools/lib/keel/cleanup.h"

#define FROM "From "
#define KEYWORDS_PER_LINE 15 /* of 63 bytes each: a line has at most 998 */

static int write_out(FILE *to, const void *data, size_t n)
{
	return fwrite(data, 1, n, to) == n ? 0 : errno ? -errno : -EIO;
}

/* Octets with CRLF line ends as a file has them: LF; "From " quoted for mbox (mboxrd). */
struct writer {
	FILE *to;
	bool mbox;
	bool cr; /* the last octet was a CR not yet written */
	bool line_start;
	bool plain;     /* the line is known not to need a quote */
	size_t matched; /* octets of FROM behind the line's quotes, not yet written */
};

static int flush_matched(struct writer *w)
{
	const size_t n = w->matched;

	w->matched = 0;
	w->plain = true;
	return write_out(w->to, FROM, n);
}

static int put(struct writer *w, uint8_t c)
{
	int r = 0;

	if (w->line_start)
		w->plain = !w->mbox;
	w->line_start = c == '\n';
	if (!w->plain && c == FROM[w->matched]) {
		if (FROM[++w->matched])
			return 0;
		r = write_out(w->to, ">", 1);
		return r ? r : flush_matched(w);
	}
	if (!w->plain && (w->matched || c != '>'))
		r = flush_matched(w);
	return r ? r : putc_unlocked(c, w->to) == EOF ? -EIO : 0;
}

static int put_octets(struct writer *w, const uint8_t *data, size_t n)
{
	int r = 0;

	for (size_t i = 0; !r && i < n; i++) {
		if (w->cr && data[i] != '\n')
			r = put(w, '\r');
		w->cr = data[i] == '\r';
		if (!r && !w->cr)
			r = put(w, data[i]);
	}
	return r;
}

/* Opens a message; -ENODATA: somebody removed it since it was listed. */
static int open_message(const struct transfer *t, const struct store_message *m, struct mail_read *out)
{
	const int r = transfer_read_open(t, &m->mailbox, m->lsn, out);

	return r == -ENOENT ? -ENODATA : r;
}

static int write_message(struct mail_read *reader, struct writer *w)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer fields = { 0 };
	ssize_t n;
	int r = message_front_append(&fields, reader->return_path, reader->delivered_to);

	if (!r)
		r = put_octets(w, fields.data, fields.len);
	while (!r && (n = transfer_read_next(reader)) != 0)
		r = n < 0 ? (int)n : put_octets(w, reader->data, (size_t)n);
	if (!r && w->cr)
		r = put(w, '\r');
	return r ? r : flush_matched(w);
}

int export_message(const struct transfer *t, const struct store_message *m, FILE *to)
{
	struct writer w = { .to = to, .line_start = true };
	struct mail_read reader;
	int r = open_message(t, m, &reader);

	if (r)
		return r;
	r = write_message(&reader, &w);
	mail_read_close(&reader);
	return r;
}

int export_counted(struct transfer *t, int r, const char *mailbox, const struct store_message *m)
{
	if (!r)
		t->messages++;
	if (r == -EBADMSG)
		transfer_complain(t, r, "message %u of %s is damaged and was left out", m->uid, mailbox);
	return r == -EBADMSG || r == -ENODATA ? 0 : r;
}

/* Status comes last, so that an import can tell these fields from the message's own. */
static int state_append(const struct transfer *t, const struct store_message *m, struct keel_buffer *out)
{
	struct store_message_extras extras = { 0 };
	const uint32_t first = (m->flags & ~STORE_NOTE) >> STORE_KEYWORD_SHIFT;
	char names[STORE_KEYWORDS][STORE_KEYWORD_MAX];
	int r = m->keyword_digest ? transfer_extras(t, m, &extras) : 0;

	if (!r && !first && !m->keyword_digest)
		return mbox_flags_append(out, m->flags);
	if (!r)
		r = transfer_keywords(t, names);
	if (r)
		return r == -ENOENT ? -ENODATA : r;
	keel_buffer_puts(out, "X-Keywords:");
	for (unsigned i = 0, n = 0; i < STORE_KEYWORDS; i++)
		if (i < STORE_FLAG_KEYWORDS ? first >> i & 1 : extras.keywords.bits[i / 8] >> i % 8 & 1u)
			keel_buffer_printf(out, "%s %s", ++n % KEYWORDS_PER_LINE ? "" : "\n", names[i]);
	keel_buffer_putc(out, '\n');
	return mbox_flags_append(out, m->flags);
}

static int export_separated(const struct transfer *t, const struct store_message *m, FILE *to)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer state = { 0 };
	struct writer w = { .to = to, .mbox = true, .line_start = true };
	off_t before = ftello(to);
	time_t date = (time_t)m->date;
	struct mail_read reader;
	char text[64];
	struct tm tm;
	int r = state_append(t, m, &state);

	if (!r)
		r = open_message(t, m, &reader);
	if (r)
		return r;
	gmtime_r(&date, &tm);
	strftime(text, sizeof(text), "From " MBOX_EXPORT_SENDER " %a %b %e %H:%M:%S %Y\n", &tm);
	r = write_out(to, text, strlen(text));
	if (!r)
		r = write_out(to, state.data, state.len);
	if (!r)
		r = write_message(&reader, &w);
	if (!r && !w.line_start)
		r = write_out(to, "\n", 1);
	mail_read_close(&reader);
	/* Of a large message damage shows at its end: what was written of it goes again. */
	if (r == -EBADMSG && (fflush(to) || ftruncate(fileno(to), before) || fseeko(to, before, SEEK_SET)))
		r = -errno;
	return r ? r : write_out(to, "\n", 1);
}

static int export_mbox(struct transfer *t)
{
	const char *name = t->how->mailbox ? t->how->mailbox : "INBOX";
	KEEL_AUTO_FREE struct store_message *list = NULL;
	struct store_usage usage = { 0 };
	struct store_id mailbox;
	FILE *to = NULL;
	size_t n = 0;
	int fd, copy, r = transfer_find(t, name, &mailbox);

	if (r == -ENOENT)
		transfer_refuse(t, r, "no mailbox %s", name);
	if (!r)
		r = transfer_messages(t, &mailbox, &list, &n, NULL);
	if (r)
		return r;
	fd = keel_files_create(t->files, "");
	if (fd < 0)
		return fd;
	to = fdopen(fd, "w");
	if (!to) {
		r = -errno;
		close(fd);
		return r;
	}
	for (size_t i = 0; i < n; i++)
		usage.octets += list[i].size;
	copy = fcntl(fd, F_DUPFD_CLOEXEC, 0);
	r = export_space_begin(t, copy < 0 ? -errno : copy, usage);
	for (size_t i = 0; !r && i < n; i++) {
		r = export_space_claim(t, &list[i]);
		if (!r)
			r = export_counted(t, export_separated(t, &list[i], to), name, &list[i]);
		if (!r)
			r = transfer_progress(t, i + 1, n);
	}
	/* Who moves out removes the account next: the file's name must last, too. */
	if (!r && (fflush(to) || syncfs(fileno(to))))
		r = -errno;
	if (fclose(to) && !r)
		r = -errno;
	return r;
}

int store_export(struct store *store, const struct store_account *account, const struct store_transfer *how,
		 struct keel_buffer *error, uint64_t *messages)
{
	KEEL_CLEANUP(keel_files_exit) struct keel_files files;
	KEEL_CLEANUP(mail_free) struct mail *own = NULL;
	struct transfer t = { .store = store, .account = account, .how = how, .error = error, .space.fd = -1 };
	int r;

	keel_files_init(&files, how->path, KEEL_FILES_CREATE, how->channel ? *how->channel : -1);
	t.files = &files;
	r = transfer_source_init(&t, &own);
	if (!r)
		r = how->format == STORE_MAILDIR ? export_maildir(&t) : export_mbox(&t);
	export_space_end(&t, r);
	if (!r)
		*messages = t.messages;
	return transfer_end(&t, r, "written");
}

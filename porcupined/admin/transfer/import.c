/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An import from start to end, and what its readers share. */
#include "porcupined/admin/transfer/import.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "porcupined/admin/transfer/folder.h"
#include "porcupined/admin/transfer/uidlist.h"
#include "tools/lib/keel/cleanup.h"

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

static int by_name(const void *one, const void *other)
{
	return strcmp(*(const char *const *)one, *(const char *const *)other);
}

void import_listing_free(struct import_listing *listing)
{
	keel_buffer_free(&listing->names);
	free(listing->entries);
}

int import_list(const struct transfer *t, const char *dir, bool hidden, struct import_listing *out)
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
	qsort(out->entries, out->n, sizeof(*out->entries), by_name);
	return 0;
}

/* As the name would come back from a folder: so it is one that IMAP can ask for. */
int import_name_clean(const char *name, char out[STORE_NAME_MAX])
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer folder = { 0 };
	const int r = folder_name_append(&folder, name);

	return r ? r : folder_name_read(keel_buffer_text(&folder), out);
}

static int read_name(struct transfer *t, const char *name, char out[STORE_NAME_MAX])
{
	int r = import_name_clean(name, out);

	if (!r && strcasecmp(name, out) != 0) /* it writes INBOX in capitals */
		r = -EINVAL;
	return r ? transfer_refuse(t, r, "invalid mailbox name %s", name) : 0;
}

static int uidl_format_check(struct transfer *t, const char *format)
{
	char uidl[STORE_UIDL_MAX], other[STORE_UIDL_MAX];

	if (!uidl_format(format, 1, 1, "1", uidl) && !uidl_format(format, 2, 1, "2", other) && strcmp(uidl, other) != 0)
		return 0;
	return transfer_refuse(t, -EINVAL, "UIDL format %s: it needs %%u or %%f, and may have %%v, as in %s", format,
			       UIDL_FORMAT_DEFAULT);
}

static int import_run(struct import *im)
{
	struct transfer *t = im->t;
	int flushed, r = import_cursor_acquire(t, &im->cursor);

	if (r)
		return r;
	r = import_receipts_load(im);
	if (!r)
		r = t->how->format == STORE_MAILDIR ? import_maildir(im) : import_mbox(im);
	import_message_drop(im);
	/* Also after a failure: the messages that were read before it are kept. */
	flushed = import_batch_flush(im);
	if (!flushed)
		flushed = import_targets_finish(im);
	if (!transfer_is_outage(r) && !transfer_is_outage(flushed))
		import_cursor_remove(t, &im->cursor);
	if (im->gone)
		transfer_note(t,
			      "%" PRIu64 " messages were imported before, and have been deleted or moved since; "
			      "--add=missing adds them again",
			      im->gone);
	if (t->how->report)
		t->how->report->skipped = im->skipped;
	return r ? r : flushed;
}

static void import_exit(struct import *im)
{
	import_targets_free(im);
	import_flags_free(&im->flags);
	keel_buffer_free(&im->receipts);
	EVP_MD_CTX_free(im->body.digest);
}

int store_import(struct store *store, const struct store_account *account, const struct store_transfer *how,
		 struct keel_buffer *error, uint64_t *messages)
{
	KEEL_CLEANUP(keel_files_exit) struct keel_files files;
	KEEL_CLEANUP(mail_free) struct mail *own = NULL;
	struct store_transfer to = *how;
	struct transfer t = { .store = store, .account = account, .how = &to, .error = error };
	KEEL_CLEANUP(import_exit) struct import im = { .t = &t };
	char mailbox[STORE_NAME_MAX];
	int r = how->mailbox ? read_name(&t, how->mailbox, mailbox) : 0;

	/* No symbolic link is followed: the mail's owner could have any file read to him that the caller can read. */
	keel_files_init(&files, how->path, KEEL_FILES_READ_UNTRUSTED, how->channel ? *how->channel : -1);
	t.files = &files;
	if (how->mailbox)
		to.mailbox = mailbox;
	if (!how->uidl_format)
		to.uidl_format = UIDL_FORMAT_DEFAULT;
	if (!r)
		r = uidl_format_check(&t, to.uidl_format);
	if (!r)
		r = transfer_source_init(&t, &own);
	if (!r)
		r = import_run(&im);
	*messages = t.messages;
	return transfer_end(&t, r, "imported");
}

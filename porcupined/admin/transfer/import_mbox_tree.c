// SPDX-License-Identifier: GPL-2.0-or-later
/* One mbox file, or a directory of them as Thunderbird, mutt and Dovecot keep it. */
#include <errno.h>
#include <strings.h>

#include "porcupined/admin/transfer/folder.h"
#include "porcupined/admin/transfer/import.h"
#include "tools/lib/keel/cleanup.h"

#define DEPTH_MAX 32

static size_t suffix_length(const char *name, const char *suffix)
{
	const size_t len = strlen(name), n = strlen(suffix);

	return len > n && !strcasecmp(name + len - n, suffix) ? n : 0;
}

/* Indexes, filters and locks that mail programs keep beside the mail. */
static bool name_is_auxiliary(const char *name)
{
	static const char *const suffixes[] = { ".msf", ".dat", ".html", ".json", ".lock", ".mozmsgs" };

	for (size_t i = 0; i < KEEL_COUNT(suffixes); i++)
		if (suffix_length(name, suffixes[i]))
			return true;
	return false;
}

static int file_import(struct import *im, FILE *from, const char *path, const char *folder)
{
	const char *parent = im->t->how->mailbox;
	char name[STORE_NAME_MAX], mailbox[STORE_NAME_MAX];
	bool renamed;
	int ret = folder_path_read(folder, '/', name, &renamed);

	if (!ret)
		ret = import_name_clean(TRANSFER_JOIN(parent ? parent : "", name), mailbox);
	if (ret) {
		transfer_complain(im->t, ret, "%s: invalid mailbox name", path);
		return 0;
	}
	if (renamed)
		transfer_note(im->t, "%s was renamed to %s", path, mailbox);
	return import_mbox_file(im, from, path, mailbox);
}

/* Imports the file or directory name below the root; folder is the same without the suffixes of its levels. */
static int entry_import(struct import *im, const char *name, const char *folder, unsigned depth)
{
	KEEL_CLEANUP(import_listing_free) struct import_listing listing = { 0 };
	struct transfer *t = im->t;
	const char *path = depth ? TRANSFER_JOIN(t->how->path, name) : t->how->path;
	FILE *from = import_open_text(t, name, INT64_MAX);
	int ret = from ? 0 : -errno;

	if (from) {
		ret = depth ? file_import(im, from, path, folder)
			    : import_mbox_file(im, from, path, t->how->mailbox ? t->how->mailbox : "INBOX");
		fclose(from);
		return ret;
	}
	if (ret == -EISDIR && depth < DEPTH_MAX)
		ret = import_list(t, name, false, &listing);
	if (ret && depth && ret != -EPIPE) {
		transfer_complain(t, ret, "%s: %s", path, transfer_reason(ret));
		return 0;
	}
	for (size_t i = 0; !ret && i < listing.n; i++) {
		const char *entry = listing.entries[i];
		const size_t len = strlen(entry) - suffix_length(entry, ".sbd") - suffix_length(entry, ".mbox");
		char level[NAME_MAX + 1];

		snprintf(level, sizeof(level), "%.*s", (int)len, entry);
		if (!name_is_auxiliary(entry))
			ret = entry_import(im, TRANSFER_JOIN(name, entry), TRANSFER_JOIN(folder, level), depth + 1);
	}
	return ret;
}

int import_mbox(struct import *im)
{
	struct keel_file_status cur;

	/* Each of its messages would become a mailbox, or a complaint. */
	if (!keel_files_stat(im->t->files, "cur", &cur) && cur.type == KEEL_FILE_DIRECTORY)
		return transfer_refuse(im->t, -EISDIR, "%s: a Maildir, not an mbox: omit --format", im->t->how->path);
	return entry_import(im, "", "", 0);
}

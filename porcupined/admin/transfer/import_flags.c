/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What flags a message of a Maildir has. Its name says it by letters; a to z are keywords, whose names Dovecot keeps in a file of the folder.
 * Courier keeps keywords beside the messages: a list of names, behind it lines "FILE:INDEX INDEX...", and for what changed since a file FILE or
 * .NUMBER.FILE with the names; FILE or else the greatest number counts.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "porcupined/admin/transfer/import.h"
#include "tools/lib/keel/cleanup.h"

#define KEYWORDS_MOST (1u << 20)   /* octets of the names of a folder's keywords, or of a message's */
#define LABELLED_MOST (256u << 20) /* octets of all that Courier says of a folder */
#define COURIER "courierimapkeywords"

/* A keyword that a message had, and what became of it. */
struct known {
	char name[IMPORT_KEYWORD];
	unsigned index; /* STORE_KEYWORDS: it cannot be kept */
};

/* What Courier says of a message. */
struct labelled {
	char *file;     /* its name without flags */
	char *keywords; /* one a line */
	uint64_t order; /* the greatest counts */
};

/* RFC 3501 9, flag-keyword: an atom. Others could never be told to a client. */
static bool is_keyword(const char *name)
{
	for (const char *at = name; *at; at++)
		if ((uint8_t)*at <= ' ' || (uint8_t)*at >= 0x7f || strchr("(){%*\"\\]", *at))
			return false;
	return *name && strlen(name) < STORE_KEYWORD_MAX;
}

/* The account's index of a keyword, which it gets if it has none of that name. -ENOSPC: there is no place left. */
static int account_flag(const struct transfer *t, const char *name, unsigned *out)
{
	struct mail_submit request = { .command = MAIL_KEYWORD, .name = name };
	const int r = transfer_submit(t, &request);

	*out = request.keyword;
	return r == -ENOENT ? -EIDRM : r;
}

static void marks_add(struct import_marks *marks, unsigned keyword)
{
	if (keyword < STORE_FLAG_KEYWORDS)
		marks->flags |= 1u << (STORE_KEYWORD_SHIFT + keyword);
	else if (keyword < STORE_KEYWORDS)
		marks->keywords.bits[keyword / 8] |= 1u << keyword % 8;
}

/* A keyword that cannot be kept is told once; its messages come without it. */
static int add_keyword(struct transfer *t, struct import_flags *f, const char *name, struct import_marks *flags)
{
	const struct known *known = (const struct known *)(const void *)f->known.data;
	struct known made = { .index = 0 };
	int r;

	for (size_t i = 0; i < f->known.len / sizeof(*known); i++)
		if (!strcmp(known[i].name, name)) {
			marks_add(flags, known[i].index);
			return 0;
		}
	r = is_keyword(name) ? account_flag(t, name, &made.index) : -EINVAL;
	if (r && r != -ENOSPC && r != -EINVAL)
		return r;
	if (r)
		transfer_complain(t, r, "%s: the keyword %s %s", t->how->path, *name ? name : "without a name",
				  r == -ENOSPC ? "was dropped: an account has at most 1024" : "is not valid in IMAP");
	if (r)
		made.index = STORE_KEYWORDS;
	marks_add(flags, made.index);
	strcpy(made.name, name);
	return keel_buffer_append(&f->known, &made, sizeof(made));
}

static int read_dovecot(const struct transfer *t, struct import_flags *f, const char *folder)
{
	FILE *from = import_open_text(t, TRANSFER_JOIN(folder, TRANSFER_KEYWORDS), KEYWORDS_MOST);
	char name[IMPORT_KEYWORD];
	unsigned index;

	if (!from)
		return -errno;
	while (fscanf(from, "%u %255[^\r\n]", &index, name) == 2)
		if (index < TRANSFER_LETTERS)
			strcpy(f->letters[index], name);
	fclose(from);
	return 0;
}

/* ---- Courier ------------------------------------------------------------------------------------------- */

static int add_labelled(struct import_flags *f, const char *file, uint64_t order, struct keel_buffer *keywords)
{
	const char *text = keel_buffer_text(keywords);
	struct labelled row = { .order = order };
	int r;

	f->labelled_octets += sizeof(row) + strlen(file) + keywords->len;
	if (keywords->failed || f->labelled_octets > LABELLED_MOST)
		return -EFBIG;
	row.file = strdup(file);
	row.keywords = strdup(text);
	r = row.file && row.keywords ? keel_buffer_append(&f->labelled, &row, sizeof(row)) : -ENOMEM;
	if (r) {
		free(row.file);
		free(row.keywords);
	}
	return r;
}

static int read_list(struct import_flags *f, FILE *from)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer names = { .limit = KEYWORDS_MOST };
	KEEL_AUTO_FREE char *line = NULL;
	size_t cap = 0;
	int r = 0;

	while (getline(&line, &cap, from) > 0 && *line != '\n') {
		char name[IMPORT_KEYWORD] = "";

		line[strcspn(line, "\n")] = '\0';
		strncat(name, line, sizeof(name) - 1);
		keel_buffer_append(&names, name, sizeof(name));
	}
	while (!r && getline(&line, &cap, from) > 0) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer keywords = { .limit = KEYWORDS_MOST };
		char *at = strrchr(line, ':'), *end;

		if (!at)
			continue;
		*at = '\0';
		for (unsigned long i = strtoul(++at, &end, 10); end != at; i = strtoul(at = end, &end, 10))
			if (i < names.len / IMPORT_KEYWORD)
				keel_buffer_printf(&keywords, "%s\n", (const char *)names.data + i * IMPORT_KEYWORD);
		r = add_labelled(f, line, 0, &keywords);
	}
	return r ? r : names.failed ? -EFBIG : 0;
}

static int read_change(struct import_flags *f, const char *name, FILE *from)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer keywords = { .limit = KEYWORDS_MOST };
	uint64_t order = UINT64_MAX;
	char text[4096], *end;
	size_t n;

	if (*name == '.') {
		order = strtoull(name + 1, &end, 10) + 1;
		if (*end != '.')
			return 0;
		name = end + 1;
	}
	while ((n = fread(text, 1, sizeof(text), from)) > 0)
		keel_buffer_append(&keywords, text, n);
	return add_labelled(f, name, order, &keywords);
}

static int read_entry(const struct transfer *t, struct import_flags *f, const char *dir, const char *name)
{
	FILE *from = import_open_text(t, TRANSFER_JOIN(dir, name), LABELLED_MOST);
	int r;

	if (!from)
		return errno == EISDIR ? 0 : -errno;
	r = strcmp(name, ":list") ? read_change(f, name, from) : read_list(f, from);
	if (!r && ferror(from))
		r = -EIO;
	fclose(from);
	return r;
}

static int by_file(const void *a, const void *b)
{
	const struct labelled *x = a, *y = b;
	const int order = strcmp(x->file, y->file);

	return order ? order : (x->order > y->order) - (x->order < y->order);
}

static int read_courier(const struct transfer *t, struct import_flags *f, const char *folder)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer names = { 0 };
	const char *dir = TRANSFER_JOIN(folder, COURIER);
	int r = keel_files_list(t->files, dir, &names);

	if (r)
		return r == -ENOENT ? 0 : r;
	for (size_t at = 0; at < names.len; at += strlen((const char *)names.data + at) + 1) {
		const int one = read_entry(t, f, dir, (const char *)names.data + at);

		r = r ? r : one;
	}
	if (f->labelled.len)
		qsort(f->labelled.data, f->labelled.len / sizeof(struct labelled), sizeof(struct labelled), by_file);
	return r;
}

/* The last one of that name. */
static const struct labelled *find(const struct import_flags *f, const char *file, size_t n)
{
	const struct labelled *rows = (const struct labelled *)(const void *)f->labelled.data;
	size_t from = 0, to = f->labelled.len / sizeof(*rows);

	while (from < to) {
		const size_t middle = from + (to - from) / 2;
		const int order = strncmp(rows[middle].file, file, n);

		if (order < 0 || (!order && !rows[middle].file[n]))
			from = middle + 1;
		else
			to = middle;
	}
	return from && !strncmp(rows[from - 1].file, file, n) && !rows[from - 1].file[n] ? &rows[from - 1] : NULL;
}

int import_keywords_add(struct transfer *t, struct import_flags *f, const char *keywords, const char *separators,
			struct import_marks *flags)
{
	int r = 0;

	while (!r && *keywords) {
		const size_t n = strcspn(keywords, separators);
		char name[IMPORT_KEYWORD] = "";

		strncat(name, keywords, n < sizeof(name) ? n : sizeof(name) - 1);
		if (n)
			r = add_keyword(t, f, name, flags);
		keywords += n + (keywords[n] != '\0');
	}
	return r;
}

/* ---- a folder's ------------------------------------------------------------------------------------------ */

static void forget_folder(struct import_flags *f)
{
	struct labelled *rows = (struct labelled *)(void *)f->labelled.data;

	for (size_t i = 0; i < f->labelled.len / sizeof(*rows); i++) {
		free(rows[i].file);
		free(rows[i].keywords);
	}
	keel_buffer_free(&f->labelled);
	f->labelled_octets = 0;
	memset(f->letters, 0, sizeof(f->letters));
}

int import_flags_open(const struct transfer *t, struct import_flags *f, const char *folder, const char **file)
{
	int r;

	forget_folder(f);
	*file = TRANSFER_KEYWORDS;
	r = read_dovecot(t, f, folder);
	/* What is left of Courier's after a move to Dovecot is old. */
	if (r != -ENOENT)
		return r;
	*file = COURIER;
	return read_courier(t, f, folder);
}

void import_flags_free(struct import_flags *f)
{
	forget_folder(f);
	keel_buffer_free(&f->known);
}

int import_flags_of(struct transfer *t, struct import_flags *f, const char *file, struct import_marks *out)
{
	const size_t base = strcspn(file, ":");
	const struct labelled *labelled = find(f, file, base);
	const char *info = file + base;
	struct import_marks flags = { 0 };
	int r = labelled ? import_keywords_add(t, f, labelled->keywords, "\n", &flags) : 0;

	info += strncmp(info, TRANSFER_INFO, strlen(TRANSFER_INFO)) ? strlen(info) : strlen(TRANSFER_INFO);
	for (; !r && *info && *info != ','; info++) {
		if (*info >= 'a' && *info <= 'z')
			r = add_keyword(t, f, f->letters[*info - 'a'], &flags);
		if (*info == 'P')
			r = add_keyword(t, f, "$Forwarded", &flags);
		for (size_t i = 0; i < KEEL_COUNT(transfer_flags); i++)
			if (*info == transfer_flags[i].letter)
				flags.flags |= transfer_flags[i].flag;
	}
	if (!r)
		*out = flags;
	return r;
}

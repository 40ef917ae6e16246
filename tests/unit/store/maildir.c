/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A whole account as Maildir++ and back, and Maildirs as other servers leave them. */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "porcupined/admin/transfer/transfer.h"
#include "tests/unit/store/box.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

/* Where a test's files go: into the store's directory, which is removed whole. */
static const char *place(const char *name)
{
	static char path[4][512];
	static unsigned i;

	i = (i + 1) % 4;
	snprintf(path[i], sizeof(path[i]), "%s/%s", f.path, name);
	return path[i];
}

static enum store_add add;

static int run(bool out, const struct store_account *who, const char *path, const char *mailbox, uint64_t want,
	       const char *complaint)
{
	const struct store_transfer how = { .format = STORE_MAILDIR, .path = path, .mailbox = mailbox, .add = add };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	uint64_t n = UINT64_MAX;
	const int r = (out ? store_export : store_import)(f.store, who, &how, &error, &n);

	if (complaint)
		ck_assert_msg(strstr(keel_buffer_text(&error), complaint) != NULL, "%s", keel_buffer_text(&error));
	else
		ck_assert_msg(!r && !error.len, "%d %s", r, keel_buffer_text(&error));
	ck_assert_msg(n == want, "%llu, not %llu: %s", (unsigned long long)n, (unsigned long long)want,
		      keel_buffer_text(&error));
	return r;
}

/* ---- an account as text ------------------------------------------------------------------------------------- */

struct lines {
	char *line[64];
	size_t n;
	const char *prefix;
};

static void add_line(struct lines *l, struct keel_buffer *text)
{
	ck_assert_uint_lt(l->n, 64);
	l->line[l->n++] = strdup(keel_buffer_text(text));
	keel_buffer_free(text);
}

static int add_name(const char *name, void *arg)
{
	struct keel_buffer text = { 0 };

	keel_buffer_printf(&text, "subscribed %s", name);
	add_line(arg, &text);
	return 0;
}

static int by_text(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static void add_octets(struct keel_buffer *out, const struct store_message *m)
{
	struct store_reader *reader;
	const uint8_t *data;
	ssize_t n;

	ck_assert_int_eq(store_reader_open(f.store, m, &reader), 0);
	keel_buffer_printf(out, " <%s> %s\n", store_reader_return_path(reader), store_reader_delivered_to(reader));
	while ((n = store_reader_next(reader, true, &data)) > 0)
		keel_buffer_append(out, data, (size_t)n);
	ck_assert_int_eq(n, 0);
	store_reader_free(&reader);
}

static void show_mailbox(const struct store_account *who, const struct store_mailbox *box, struct lines *lines)
{
	char keywords[STORE_KEYWORDS][STORE_KEYWORD_MAX];
	KEEL_AUTO_FREE struct store_message *list = NULL;
	struct keel_buffer text = { 0 };
	size_t n;

	ck_assert_int_eq(store_mailbox_list(f.store, &box->id, &list, &n), 0);
	ck_assert_int_eq(store_keywords(f.store, &who->id, keywords), 0);
	keel_buffer_printf(&text, "mailbox %s: %zu\n", box->name, n);
	for (size_t i = 0; i < n; i++) {
		struct lines names = { 0 };

		ck_assert_uint_eq(list[i].uid, i + 1);
		keel_buffer_printf(&text, "%llu %llu %x", (unsigned long long)list[i].date,
				   (unsigned long long)list[i].size, list[i].flags & 31);
		for (unsigned k = 0; k < STORE_FLAG_KEYWORDS; k++)
			if (list[i].flags >> (STORE_KEYWORD_SHIFT + k) & 1)
				names.line[names.n++] = keywords[k];
		qsort(names.line, names.n, sizeof(*names.line), by_text);
		for (size_t k = 0; k < names.n; k++)
			keel_buffer_printf(&text, " %s", names.line[k]);
		add_octets(&text, &list[i]);
	}
	add_line(lines, &text);
}

static int add_box(const struct store_mailbox *box, void *arg)
{
	return keel_buffer_append(arg, box, sizeof(*box));
}

/* All that an account has but UIDs, to free(). */
static char *show(const struct store_account *who)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer boxes = { 0 };
	struct keel_buffer text = { 0 };
	struct lines lines = { 0 };

	ck_assert_int_eq(store_each_mailbox(f.store, &who->id, add_box, &boxes), 0);
	for (size_t i = 0; i < boxes.len / sizeof(struct store_mailbox); i++)
		show_mailbox(who, (struct store_mailbox *)(void *)boxes.data + i, &lines);
	ck_assert_int_eq(store_each_subscription(f.store, &who->id, add_name, &lines), 0);
	qsort(lines.line, lines.n, sizeof(*lines.line), by_text);
	for (size_t i = 0; i < lines.n; i++) {
		keel_buffer_printf(&text, "%s\n", lines.line[i]);
		free(lines.line[i]);
	}
	keel_buffer_text(&text);
	return (char *)text.data;
}

/* ---- there and back ------------------------------------------------------------------------------------------- */

static void put(const struct store_id *mailbox, const char *text, uint64_t date, uint32_t flags, bool delivered)
{
	struct store_delivery d = { .account = a.id,
				    .bucket = a.bucket,
				    .date = date,
				    .size = strlen(text),
				    .flags = flags,
				    .return_path = delivered ? "s@example.org" : "",
				    .delivered_to = delivered ? "a+x@example.org" : "",
				    .mailbox = mailbox };
	struct store_txn *txn = begin();
	struct store_body *body;

	if (delivered)
		d.size += strlen("Return-Path: <s@example.org>\r\nDelivered-To: a+x@example.org\r\n");
	ck_assert_int_eq(store_body_new(f.store, &body), 0);
	ck_assert_int_eq(store_body_append(body, text, strlen(text)), 0);
	ck_assert_int_eq(store_txn_deliver(txn, &body, &d, 1), 0);
	ck_assert_int_eq(store_commit_wait(f.store, &txn), 0);
}

static void name_keyword(unsigned index, const char *name)
{
	struct store_txn *txn = begin();

	ck_assert_int_eq(store_txn_keyword(txn, &a, index, name), 0);
	ck_assert_int_eq(store_commit_wait(f.store, &txn), 0);
}

static void subscribe(const char *name)
{
	struct store_txn *txn = begin();

	ck_assert_int_eq(store_txn_subscribe(txn, &a, name, true), 0);
	ck_assert_int_eq(store_commit_wait(f.store, &txn), 0);
}

#define KEYWORD(i) (1u << (STORE_KEYWORD_SHIFT + (i)))

static void fill_account(void)
{
	static const char *const names[] = { "Entw\u00fcrfe", "Lists/Linux/netdev", "osnc.org/a.b",
					     "INBOX/below",   "R&D \u65e5\u672c",   "empty" };

	name_keyword(0, "$Forwarded");
	name_keyword(1, "never-used");
	name_keyword(25, "$label1");
	subscribe("INBOX");
	subscribe("osnc.org/a.b");
	subscribe("there is none/Entw\u00fcrfe");
	put(&a.id, "Subject: new\r\n\r\nx\r\n", 1700000000, 0, true);
	put(&a.id, "Subject: all\r\n\r\nx\r\n", 1600000000, 31, true);
	put(&a.id, "Subject: keywords\r\n\r\nx\r\n", 1, STORE_SEEN | KEYWORD(0) | KEYWORD(25), true);
	put(&a.id, "Subject: late\r\n\r\nx\r\n", 1ull << 32, STORE_DRAFT, false);
	put(&a.id, "", 5, STORE_FLAGGED, false);
	put(&a.id, "Return-Path: <x@y>\r\nSubject: not ours\r\n\r\nx\r\n", 5, 0, false);
	put(&a.id, "Return-Path: <x\ty>\r\nDelivered-To: would not be shown so\r\n\r\nx\r\n", 5, 0, false);
	put(&a.id, "Return-Path: <x@y>\r\nDelivered-To: \r\n\r\nx\r\n", 5, 0, false);
	for (size_t i = 0; i < KEEL_COUNT(names); i++) {
		const struct store_mailbox box = make_mailbox(names[i]);

		for (size_t m = 0; m < i && i < 5; m++)
			put(&box.id, "Subject: x\r\n\r\nx\r\n", 1500000000 - m, m % 2 ? KEYWORD(25) : 0, m % 2);
	}
}

START_TEST(a_whole_account)
{
	const struct store_account b = fixture_account(&f, "bb@example.org");
	struct store_txn *txn;

	fill_account();
	run(true, &a, place("out"), NULL, 18, NULL);
	run(false, &b, place("out"), NULL, 18, NULL);
	KEEL_AUTO_FREE char *was = show(&a), *is = show(&b);

	ck_assert_ptr_nonnull(strstr(was, "mailbox R&D \u65e5\u672c: 4\n"));
	ck_assert_ptr_nonnull(
		strstr(was, "1 85 1 $Forwarded $label1 <s@example.org> a+x@example.org\nSubject: keywords"));
	ck_assert_str_eq(was, is);
	ck_assert_int_eq(run(true, &b, place("out"), NULL, UINT64_MAX, "out: File exists"), -EEXIST);
	run(false, &b, place("out"), NULL, 0, NULL);
	/* on request all is there twice */
	add = STORE_ADD_ALL;
	run(false, &b, place("out"), NULL, 18, NULL);
	ck_assert_uint_eq(fixture_count(&f, &b), 16);
	add = STORE_ADD_NEW;
	/* the keywords' places are others now */
	txn = begin();
	ck_assert_int_eq(store_txn_account_remove(txn, &a), 0);
	ck_assert_int_eq(store_commit_wait(f.store, &txn), 0);
	a = fixture_account(&f, "a@example.org");
	run(true, &b, place("twice"), NULL, 36, NULL);
	run(false, &a, place("twice"), NULL, 36, NULL);
	KEEL_AUTO_FREE char *twice = show(&b), *again = show(&a);

	ck_assert_str_eq(twice, again);
}
END_TEST

/* Of an mbox, too: see export.c. */
START_TEST(one_mailbox)
{
	const struct store_account b = fixture_account(&f, "bb@example.org");
	const struct store_mailbox box = make_mailbox("Lists/Linux");
	char name[301];

	put(&a.id, "Subject: INBOX\r\n\r\nx\r\n", 5, 0, true);
	put(&box.id, "Subject: Linux\r\n\r\nx\r\n", 5, STORE_SEEN, true);
	subscribe("Lists/Linux");
	run(true, &a, place("one"), "Lists/Linux", 1, NULL);
	run(false, &b, place("one"), "Else/Where", 1, NULL);
	run(false, &b, place("one"), "inbox", 1, NULL);
	KEEL_AUTO_FREE char *is = show(&b);

	ck_assert_str_eq(is,
			 "mailbox Else/Where: 1\n5 82 1 <s@example.org> a+x@example.org\nSubject: Linux\r\n\r\nx\r\n\n"
			 "mailbox INBOX: 1\n5 82 1 <s@example.org> a+x@example.org\nSubject: Linux\r\n\r\nx\r\n\n"
			 "subscribed Else/Where\n");
	ck_assert_int_eq(run(true, &a, place("none"), "Lists", UINT64_MAX, "no mailbox Lists"), -ENOENT);
	ck_assert_int_ne(access(place("none"), F_OK), 0);
	ck_assert_int_eq(run(false, &b, place("one"), "a//b", 0, "invalid mailbox name a//b"), -EINVAL);
	/* with all the others it would need a folder, whose name has an end */
	memset(name, 'x', 300);
	name[300] = '\0';
	make_mailbox(name);
	ck_assert_int_eq(run(true, &a, place("all"), NULL, UINT64_MAX,
			     "xx is not a valid Maildir folder name: rename it, or export it by itself"),
			 -ENAMETOOLONG);
	ck_assert_int_ne(access(place("all"), F_OK), 0);
	run(true, &a, place("long"), name, 0, NULL);
}
END_TEST

/* ---- as others leave them -------------------------------------------------------------------------------------- */

static void put_file(const char *name, const char *text, size_t n, time_t date)
{
	const struct timespec times[2] = { { .tv_sec = date }, { .tv_sec = date } };
	char path[512];
	FILE *to;

	snprintf(path, sizeof(path), "%s", place(name));
	for (char *at = path + strlen(f.path) + 1; (at = strchr(at, '/')); at++) {
		*at = '\0';
		mkdir(path, 0700);
		*at = '/';
	}
	if (!text) {
		mkdir(path, 0700);
		return;
	}
	to = fopen(path, "w");
	ck_assert(to && fwrite(text, 1, n, to) == n && !fclose(to));
	ck_assert_int_eq(utimensat(AT_FDCWD, path, times, 0), 0);
}

static void put_text(const char *name, const char *text)
{
	put_file(name, text, text ? strlen(text) : 0, 77);
}

START_TEST(dovecot)
{
	put_text("m/cur/1300000000.M20P1.host,S=3,W=4:2,FS", "c\n");
	put_text("m/new/1300000000.M3P9.host", "a\n");
	put_text("m/new/1300000000.M100P9.host", "d\n");
	put_text("m/cur/1300000000.M4P9.host:2,b", "b\r\n");
	put_text("m/cur/.hidden", "no\n");
	put_text("m/cur/folder/x", "no\n");
	put_text("m/tmp/1300000000.M4P9.host", "no\n");
	put_text("m/dovecot-keywords", "0 NonJunk\n1 $Label 1\n2 Work\n");
	put_text("m/dovecot.index.log", "no\n");
	put_text("m/.Junk/cur/1.x:2,aTPc", "e\n");
	put_text("m/.Junk/maildirfolder", "");
	put_text("m/.Junk/dovecot-keywords", "0 work\n2 NonJunk\n");
	put_text("m/.Entw\u00fcrfe/maildirfolder", "");
	put_text("m/.Entw&APw-rfe.2/new", NULL);
	put_text("m/.nothing/x", "no\n");
	put_text("m/subscriptions", "V\t2\n\nJunk\nEntw&APw-rfe\t2\n");
	run(false, &a, place("m"), NULL, 5, "m: the keyword $Label 1 is not valid in IMAP; 5 messages");
	KEEL_AUTO_FREE char *is = show(&a);

	ck_assert_str_eq(is, "mailbox Entw\u00fcrfe/2: 0\n\nmailbox Entw\u00fcrfe: 0\n\n"
			     "mailbox INBOX: 4\n77 3 0 <> \na\r\n77 3 0 <> \nb\r\n77 3 5 <> \nc\r\n77 3 0 <> \nd\r\n\n"
			     "mailbox Junk: 1\n77 3 8 $Forwarded NonJunk work <> \ne\r\n\n"
			     "subscribed Entw\u00fcrfe/2\nsubscribed Junk\n");
}
END_TEST

START_TEST(courier)
{
	put_text("m/cur/1300000000.M1P1V2I3_0.host,S=3:2,RS", "a\n");
	put_text("m/new", NULL);
	put_text("m/.Sent/cur/1300000000.M1P1V2I3_0.host,S=3:2,S", "b\n");
	put_text("m/.Sent/maildirfolder", "");
	put_text("m/.Sent.v1&AC4-0/maildirfolder", "");
	put_text("m/courierimapsubscribed", "INBOX\nINBOX.Sent\nINBOX.Sent.v1&AC4-0\n");
	put_text("m/courierimapuiddb", "1 2 1\n");
	put_text("m/courierimapkeywords/:list", "$label1\nWork\nHome\n\n0.M1:0\n1300000000.M1P1V2I3_0.host,S=3:0 2 99\n"
						"1300000001.x:0\n1300000001.y:1\n1300000001.xy:2\nbroken\n");
	put_text("m/courierimapkeywords/.9.1300000001.x", "no\n");
	put_text("m/courierimapkeywords/.10.1300000001.x", "New\nWork\n");
	put_text("m/courierimapkeywords/.11.1300000001.y", "no\n");
	put_text("m/courierimapkeywords/1300000001.y", "");
	put_text("m/courierimapkeywords/.keep", "");
	put_text("m/courierimapkeywords/folder", NULL);
	put_text("m/new/1300000001.x", "x\n");
	put_text("m/cur/1300000001.y:2,", "y\n");
	put_text("m/cur/1300000001.z:2,", "z\n");
	run(false, &a, place("m"), NULL, 5, NULL);
	KEEL_AUTO_FREE char *is = show(&a);

	ck_assert_str_eq(
		is,
		"mailbox INBOX: 4\n77 3 3 $label1 Home <> \na\r\n77 3 0 New Work <> \nx\r\n77 3 0 <> \ny\r\n77 3 0 <> \nz\r\n\nmailbox Sent/v1.0: 0\n\nmailbox Sent: 1\n77 3 1 <> \nb\r\n\n"
		"subscribed INBOX\nsubscribed Sent\nsubscribed Sent/v1.0\n");
}
END_TEST

/* What cannot be taken is named, and holds nothing back. */
START_TEST(what_is_left_out)
{
	const size_t large = f.config.message_size + 1;
	KEEL_AUTO_FREE char *text = malloc(large);
	char names[1024] = "", name[64];

	add = STORE_ADD_ALL;
	memset(text, 'x', large);
	put_file("m/cur/1", text, large, 5);
	put_file("m/cur/2", "\x1f\x8b\x08", 3, 5);
	ck_assert_int_eq(symlink("nowhere", place("m/cur/3")), 0);
	put_file("m/cur/4", "taken\n", 6, -5);
	put_text("secret/cur/1", "of somebody else\n");
	ck_assert_int_eq(symlink("../secret", place("m/.link")), 0);
	ck_assert_int_eq(symlink("../secret/cur/1", place("m/log")), 0); /* none of our business */
	put_text("m/..../cur/5", "x\n");
	ck_assert_int_eq(run(false, &a, place("m"), NULL, 1, "m/cur/1: larger than smtp.message_size; "), -EFBIG);
	run(false, &a, place("m"), NULL, 1, "m/cur/2: the compressed data is damaged; ");
	run(false, &a, place("m"), NULL, 1, "m/cur/3: its path contains a symbolic link; ");
	run(false, &a, place("m"), NULL, 1, "m/....: invalid mailbox name; ");
	run(false, &a, place("m"), NULL, 1, "m/.link: its path contains a symbolic link; ");
	run(false, &a, place("m"), NULL, 1, "; 1 messages were imported");
	ck_assert_int_eq((int64_t)message_at(&a.id, 0, 6).date, -5);
	put_text("sub/cur", NULL);
	put_text("sub/subscriptions", "..\n");
	run(false, &a, place("sub"), NULL, 0, "sub: a subscription to ..: invalid mailbox name; 0 messages");
	for (size_t i = 0; i <= STORE_MAILBOXES; i++)
		sprintf(text + 5 * i, "%04zu\n", i);
	put_text("sub/subscriptions", text);
	run(false, &a, place("sub"), NULL, 0, "sub: a subscription to 4096: too many; 0 messages");
	/* 27 keywords of two folders, and room for 26 */
	for (int i = 0; i < 26; i++)
		snprintf(names + strlen(names), sizeof(names) - strlen(names), "%d k%d\n", i, i);
	put_text("k/cur/1:2,abcdefghijklmnopqrstuvwxyz", "x\n");
	put_text("k/dovecot-keywords", names);
	put_text("k/.f/cur/1:2,aS", "x\n");
	put_text("k/.f/cur/2:2,a", "x\n");
	put_text("k/.f/dovecot-keywords", "0 more\n");
	put_text("k/.g/cur/1:2,b", "x\n"); /* no folder has the letters of another */
	for (unsigned i = 0; i < STORE_KEYWORDS - 26; i++) {
		struct store_txn *txn;

		snprintf(name, sizeof(name), "taken%u", i);
		ck_assert(!store_txn_new(f.store, &txn) && !store_txn_keyword(txn, &a, i, name));
		ck_assert_int_eq(store_commit_wait(f.store, &txn), 0);
	}
	ck_assert_int_eq(run(false, &a, place("k"), NULL, 4,
			     "k: the keyword more was dropped: an account has at most 1024; "),
			 -ENOSPC);
	run(false, &a, place("k"), NULL, 4, "k: the keyword without a name is not valid in IMAP; 4 messages");
	for (int i = 0; i < 10; i++) {
		snprintf(name, sizeof(name), "ten/cur/%d%s", i, i == 9 ? "\x1b[1m\x7f" : "");
		put_text(name, "\x1f\x8b");
	}
	run(false, &a, place("ten"), NULL, 0, "ten/cur/9?[1m?: the compressed data is damaged; 0 messages");
	/* more than anybody reads */
	for (int i = 0; i < 15; i++) {
		snprintf(name, sizeof(name), "s/cur/%d", i);
		put_text(name, "\x1f\x8b");
	}
	run(false, &a, place("s"), NULL, 0, "s/cur/9: the compressed data is damaged; and 5 more; 0 messages");
}
END_TEST

START_TEST(what_is_out_of_reach)
{
	static const char *const told[] = { "m/.Lists: contains directories",
					    "m/.gone: its path contains a symbolic link",
					    "m/.a/cur: its path contains a symbolic link",
					    "m/courierimapkeywords: its path contains a symbolic link",
					    "m/.a/dovecot-keywords: Is a directory",
					    "m/.b/courierimapkeywords: larger than",
					    "m/subscriptions: larger than" };

	add = STORE_ADD_ALL;
	put_text("m/cur/1", "x\n");
	put_text("m/.Lists/Linux/netdev/cur/1", "x\n");
	put_text("m/courierimapkeywords", NULL);
	put_text("m/.a/dovecot-keywords", NULL);
	put_text("m/.b/cur", NULL);
	put_text("m/.b/courierimapkeywords/1", "");
	put_text("m/subscriptions", "");
	ck_assert(!symlink("nowhere", place("m/.gone")) && !symlink("nowhere", place("m/.a/cur")) &&
		  !symlink("nowhere", place("m/courierimapkeywords/:list")));
	ck_assert(!truncate(place("m/subscriptions"), 2 << 20) &&
		  !truncate(place("m/.b/courierimapkeywords/1"), 2 << 20));
	for (size_t i = 0; i < KEEL_COUNT(told); i++)
		run(false, &a, place("m"), NULL, 1, told[i]);
}
END_TEST

/* The store itself takes no more: that ends it, and says where. */
START_TEST(no_room)
{
	put_text("m/cur/1", "x\n");
	put_text("m/cur/2", "x\n");
	fixture_close(&f);
	f.config.reserve = UINT64_MAX / 2;
	fixture_open(&f);
	ck_assert_int_eq(run(false, &a, place("m"), NULL, 0, "m: no space left"), -ENOSPC);
	ck_assert_uint_eq(fixture_count(&f, &a), 0);
}
END_TEST

static int stop_at_second(uint64_t done, uint64_t total, void *arg)
{
	ck_assert_uint_eq(total, 4);
	ck_assert_uint_eq(done, ++*(uint64_t *)arg);
	return done == 2;
}

START_TEST(progress)
{
	uint64_t told = 0, n = 0;
	KEEL_AUTO_FREE char *in = strdup(place("m")), *out = strdup(place("out"));
	struct store_transfer how = { .path = in, .progress = stop_at_second, .arg = &told };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };

	put_text("m/cur/1", "x\n");
	put_text("m/new/2", "x\n");
	put_text("m/.a/cur/1", "x\n");
	put_text("m/.b/new/1", "x\n");
	ck_assert_int_eq(store_import(f.store, &a, &how, &error, &n), -ECANCELED);
	ck_assert_uint_eq(n, 2);
	ck_assert_ptr_nonnull(strstr(keel_buffer_text(&error), "m: cancelled; 2 messages were imported before that"));
	add = STORE_ADD_ALL;
	run(false, &a, place("m"), NULL, 4, NULL);
	told = 0;
	how.path = out;
	how.mailbox = "INBOX";
	ck_assert_int_eq(store_export(f.store, &a, &how, &error, &n), -ECANCELED);
	ck_assert_uint_eq(n, 2);
}
END_TEST

/* The last message of the mailbox arg, into a new one. */
static int move_away(uint64_t done, uint64_t total, void *arg)
{
	if (done != 1)
		return 0;
	const struct store_mailbox to = make_mailbox("Archive");
	const struct store_message m = message_at(arg, 1, 2);
	struct store_txn *txn = begin();

	ck_assert(!store_txn_copy(txn, &a, &m, &to.id, 0) && !store_txn_expunge(txn, &a, &m));
	return store_commit_wait(f.store, &txn) || store_barrier(f.store);
}

/* From the mailbox that is being written, and from one that comes later. */
START_TEST(moved_during_an_export)
{
	struct store_id from[] = { a.id, make_mailbox("Sent").id };
	const struct store_transfer how = { .path = place("out"), .progress = move_away, .arg = &from[_i] };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	uint64_t n;

	for (int i = 0; i < 4; i++)
		put(&from[i % 2], "x\r\n", 5, 0, false);
	ck_assert_int_eq(store_export(f.store, &a, &how, &error, &n), -ESTALE);
	ck_assert_ptr_nonnull(strstr(keel_buffer_text(&error), _i ? "1 messages of Sent" : "1 messages of INBOX"));
}
END_TEST

static int count_calls(uint64_t done, uint64_t total, void *arg)
{
	++*(unsigned *)arg;
	return 0;
}

START_TEST(progress_in_an_mbox)
{
	unsigned told = 0;
	KEEL_AUTO_FREE char *in = strdup(place("mbox"));
	const struct store_transfer how = { .format = STORE_MBOX, .path = in, .progress = count_calls, .arg = &told };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	uint64_t n;

	put_text("mbox", "From a Tue Nov 24 03:00:00 2026\nx\n\nFrom a Tue Nov 24 03:00:00 2026\ny\n");
	ck_assert_int_eq(store_import(f.store, &a, &how, &error, &n), 0);
	ck_assert_uint_eq(told, 2);
}
END_TEST

static int remove_account(uint64_t done, uint64_t total, void *arg)
{
	struct store_txn *txn;

	ck_assert_int_eq(store_txn_new(f.store, &txn), 0);
	ck_assert_int_eq(store_txn_account_remove(txn, &a), 0);
	return store_commit_wait(f.store, &txn);
}

START_TEST(a_keyword_for_an_account_that_has_gone)
{
	KEEL_AUTO_FREE char *in = strdup(place("m"));
	const struct store_transfer how = { .path = in, .progress = remove_account };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	uint64_t n;

	put_text("m/dovecot-keywords", "0 work\n");
	put_text("m/cur/1:2,", "x\n");
	put_text("m/cur/2:2,a", "x\n");
	ck_assert_int_eq(store_import(f.store, &a, &how, &error, &n), -EIDRM);
}
END_TEST

int main(void)
{
	Suite *s = suite_create("store maildir");
	TCase *t = tcase_create("maildir");
	SRunner *r;
	int failed;

	keel_log_set_level(KEEL_LOG_ERROR);
	tcase_add_checked_fixture(t, setup, teardown);
	tcase_set_timeout(t, 60);
	tcase_add_test(t, a_whole_account);
	tcase_add_test(t, one_mailbox);
	tcase_add_test(t, dovecot);
	tcase_add_test(t, courier);
	tcase_add_test(t, what_is_left_out);
	tcase_add_test(t, what_is_out_of_reach);
	tcase_add_test(t, no_room);
	tcase_add_test(t, progress);
	tcase_add_loop_test(t, moved_during_an_export, 0, 2);
	tcase_add_test(t, progress_in_an_mbox);
	tcase_add_test(t, a_keyword_for_an_account_that_has_gone);
	suite_add_tcase(s, t);
	r = srunner_create(s);
	srunner_run_all(r, CK_ENV);
	failed = srunner_ntests_failed(r);
	srunner_free(r);
	return failed != 0;
}

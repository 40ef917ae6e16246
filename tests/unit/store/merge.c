// SPDX-License-Identifier: GPL-2.0-or-later
/* A backup of two shards, with hand-overs, references and outbound mail between them, restores as one lone store. */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "porcupined/store/txn/handover.h"
#include "porcupined/store/backup/saved.h"
#include "porcupined/store/replica/split.h"
#include "porcupined/store/state.h"
#include "porcupined/admin/transfer/backup.h"
#include "tests/unit/store/proposer.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define AT 700
#define QUEUE "queue@a-name-in-the-high-half"
#define SENDER "from@example.org"

static struct fixture low, high, restored;
static struct store_account anna, bert, queue; /* in low; in high; in high */
static struct keel_buffer error;
static struct backup_job job;
static char directory[PATH_MAX];

static int shard_get(struct backup_source *source, uint16_t bucket, struct store **store, struct keel_buffer *why)
{
	*store = bucket < AT ? low.store : high.store;
	return 0;
}

static int backup(void)
{
	KEEL_CLEANUP(keel_files_exit) struct keel_files files;

	keel_files_init(&files, directory, KEEL_FILES_UPDATE, -1);
	job = (struct backup_job){ .files = &files, .findings = &error };
	return high.store ? backup_write_shards(&(struct backup_source){ shard_get }, &job, &error)
			  : backup_write(low.store, &job, &error);
}

static int restore(bool force)
{
	KEEL_CLEANUP(keel_files_exit) struct keel_files files;
	int r;

	fixture_close(&restored);
	keel_files_init(&files, directory, KEEL_FILES_READ, -1);
	job = (struct backup_job){ .files = &files, .force = force, .queue_address = QUEUE };
	r = backup_restore(NULL, restored.path, &job, &error);
	fixture_open(&restored);
	return r;
}

static void setup(void)
{
	struct logged_command split = { 0 };

	fixture_make(&low);
	fixture_make(&restored);
	snprintf(directory, sizeof(directory), "%s/backup", low.path);
	low.config.split_path = low.path;
	low.config.partial = true;
	high = low;
	strcat(high.path, "/0000000000000003.new");
	fixture_open(&low);
	anna = fixture_account(&low, "a@example.org");
	bert = fixture_account(&low, "a-longer-name-b@example.org");
	queue = fixture_account(&low, QUEUE);
	ck_assert_int_eq(fixture_deliver(&low, (struct store_account[]){ anna, bert }, 2, "shared", 6), 0);
	ck_assert_int_eq(backup(), 0);
	ck_assert_int_eq(store_command_encode_split(low.store, AT, 3, "", 0, &split.bytes), 0);
	commands_apply(&low, &split, 0, 1, &split.result);
	keel_buffer_free(&split.bytes);
	fixture_open(&high);
	high.store->origin++; /* as on a member, or both could make the same id in one millisecond */
}

static void teardown(void)
{
	fixture_close(&high);
	fixture_remove(&low);
	fixture_remove(&restored);
	keel_buffer_free(&error);
}

/* Stores text in a hidden account of the low shard, for bert. Returns the entry's LSN. */
static uint64_t hidden_add(enum store_hidden kind, const char *text)
{
	struct store_account hidden = store_hidden_account(kind, 0);
	struct store_status status;
	size_t n = 0;

	for (size_t i = 0; kind != STORE_QUEUE && i < sizeof(bert.id); i++)
		n += (size_t)sprintf(hidden.address + n, "%02x", bert.id.octet[i]);
	if (kind == STORE_QUEUE)
		strcpy(hidden.address, QUEUE);
	else
		sprintf(hidden.address + n, "%04xffff%.99s", bert.bucket, bert.address);
	ck_assert(!fixture_deliver(&low, &hidden, 1, text, strlen(text)) && !store_get_status(low.store, &status));
	return status.next_lsn - 1;
}

/* Bert gets a copy of text, or a reference to the hold. */
static void hand_over(uint64_t lsn, const char *text, uint64_t hold)
{
	struct store_delivery delivery = { .account = bert.id,
					   .bucket = bert.bucket,
					   .return_path = SENDER,
					   .delivered_to = bert.address,
					   .origin = { .lsn = lsn, .length = strlen(text) } };
	struct store_body *body;
	struct store_txn *txn;

	if (hold)
		delivery.origin.reference = store_reference_id((struct store_reference){ 0, hold });
	ck_assert(!store_body_new(high.store, &body) && !store_body_append(body, text, strlen(text)));
	ck_assert(!store_txn_new(high.store, &txn) && !store_txn_handover(txn, &body, 0, &delivery, 1));
	ck_assert_int_eq(store_commit_wait(high.store, &txn), 0);
}

static void flag(struct fixture *f, const struct store_account *account, size_t i)
{
	struct store_message *list;
	uint8_t outcome;
	size_t n;

	ck_assert(!store_mailbox_list(f->store, &account->id, &list, &n) && i < n);
	ck_assert(!store_change_flags(f->store, account, list + i, 1, STORE_ADD, STORE_FLAGGED, UINT64_MAX, &outcome));
	free(list);
}

/* The texts in order, with a * for each that is flagged. */
static void assert_mail(const struct store_account *account, const char *want)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer got = { 0 };
	struct store_message *list;
	size_t n, len;

	ck_assert_int_eq(store_mailbox_list(restored.store, &account->id, &list, &n), 0);
	for (size_t i = 0; i < n; i++) {
		char *text = fixture_read(&restored, account, i, &len, NULL);

		keel_buffer_printf(&got, "%s%s%s", i ? " " : "", text, list[i].flags & STORE_FLAGGED ? "*" : "");
		ck_assert(!i || list[i].uid > list[i - 1].uid);
		free(text);
	}
	free(list);
	ck_assert_str_eq(keel_buffer_text(&got), want);
}

static int value_match(const struct store_property *property, void *want)
{
	return property->len != strlen(want) || memcmp(property->value, want, property->len) != 0;
}

static void property_set(struct fixture *f, const struct store_account *account, const char *value)
{
	const struct store_property_edit edit = { { "key", value, strlen(value), 9 } };
	struct store_txn *txn;

	ck_assert(!store_txn_new(f->store, &txn) && !store_txn_property(txn, account, &edit, 0));
	ck_assert_int_eq(store_commit_wait(f->store, &txn), 0);
}

START_TEST(shards_merge)
{
	const struct store_account outbound = store_hidden_account(STORE_QUEUE, 0);
	const struct store_account holds = store_hidden_account(STORE_HOLDS, 0);
	struct store_scrub found;
	struct store_usage usage;
	uint64_t lsn, freed;

	ck_assert(!fixture_deliver(&low, &anna, 1, "low", 3) && !fixture_deliver(&high, &bert, 1, "removed", 7));
	fixture_expunge(&high, &bert, 1);
	hand_over(hidden_add(STORE_OUTBOX, "unconfirmed"), "unconfirmed", 0);
	lsn = hidden_add(STORE_HOLDS, "held");
	hand_over(lsn, "", lsn);
	flag(&high, &bert, 2);
	lsn = hidden_add(STORE_HOLDS, "released");
	hand_over(lsn, "", lsn);
	fixture_expunge(&low, &holds, 1);
	hidden_add(STORE_OUTBOX, "waiting");
	property_set(&high, &bert, "old");
	property_set(&high, &bert, "new");
	hidden_add(STORE_QUEUE, "sent");
	hidden_add(STORE_QUEUE, "outbound");
	flag(&low, &outbound, 1);
	fixture_expunge(&low, &outbound, 0);
	if (_i) {
		fixture_close(&low);
		fixture_open(&low);
		ck_assert_int_eq(store_compact(low.store, 0, NULL, NULL, &freed), 0);
	}
	ck_assert(!backup() && job.copied_segments && !backup() && !job.copied_segments);
	ck_assert_int_eq(restore(false), 0);
	for (int round = 0; round < 2; round++) {
		assert_mail(&anna, "shared low");
		assert_mail(&bert, "shared unconfirmed held* waiting");
		assert_mail(&queue, "outbound*");
		ck_assert(!store_each_property(restored.store, &bert.id, &(struct store_property_query){ "key" },
					       value_match, "new"));
		ck_assert(restored.store->incompat & FEATURE_PROPERTIES);
		ck_assert(!store_scrub(restored.store, NULL, NULL, &error, &found) && !error.len);
		ck_assert_int_eq(store_compact(restored.store, 0, NULL, NULL, &freed), 0);
		fixture_close(&restored);
		fixture_open(&restored);
	}
	for (enum store_hidden kind = STORE_OUTBOX; kind <= STORE_REFERENCES; kind++)
		ck_assert(!store_hidden_usage(restored.store, kind, &usage) && !usage.messages);
	ck_assert(!store_domain_find(restored.store, "example.org") && !fixture_deliver(&restored, &bert, 1, "new", 3));
	assert_mail(&bert, "shared unconfirmed held* waiting new");
}
END_TEST

/* A hand-over to bert that has not arrived. */
static void waiting_add(struct store_filing filing)
{
	const struct store_account outbox = store_hidden_account(STORE_OUTBOX, 0);
	char label[STORE_ADDRESS_MAX];
	const struct store_delivery delivery = { .account = outbox.id,
						 .bucket = outbox.bucket,
						 .size = 1,
						 .return_path = SENDER,
						 .delivered_to = label,
						 .filing = &filing };
	struct store_body *body;
	struct store_txn *txn;
	size_t n = 0;

	for (size_t i = 0; i < sizeof(bert.id); i++)
		n += (size_t)sprintf(label + n, "%02x", bert.id.octet[i]);
	sprintf(label + n, "%04xffff%.99s", bert.bucket, bert.address);
	ck_assert(!store_body_new(low.store, &body) && !store_body_append(body, "x", 1));
	ck_assert(!store_txn_new(low.store, &txn) && !store_txn_deliver(txn, &body, &delivery, 1));
	ck_assert_int_eq(store_commit_wait(low.store, &txn), 0);
}

static int mailbox_describe(const struct store_mailbox *mailbox, void *out)
{
	return keel_buffer_printf(out, " %s:%" PRIu64 ":%u ", mailbox->name, mailbox->usage.messages, mailbox->uidnext);
}

START_TEST(waiting_mail_is_filed)
{
	static const char *const wanted[] = { " INBOX:2:3 ", " Junk:2:3 ", " a:0:1 ", " a/b:1:2 " };
	const uint32_t junk = 1 << 2;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer got = { 0 };
	struct store_scrub found;

	waiting_add((struct store_filing){ "Junk", .uses = junk, .create = true });
	waiting_add((struct store_filing){ "Other", .uses = junk, .create = true });
	waiting_add((struct store_filing){ "a/b", .create = true });
	waiting_add((struct store_filing){ "Missing" });
	ck_assert(!backup() && !restore(false));
	ck_assert_int_eq(store_each_mailbox(restored.store, &bert.id, mailbox_describe, &got), 0);
	for (size_t i = 0; i < sizeof(wanted) / sizeof(*wanted); i++)
		ck_assert_msg(strstr(keel_buffer_text(&got), wanted[i]), "%s", keel_buffer_text(&got));
	ck_assert(!store_scrub(restored.store, NULL, NULL, &error, &found) && !error.len);
}
END_TEST

static int account_describe(const struct store_saved_account *account, void *out)
{
	for (size_t i = 0; i < account->n_messages; i++)
		ck_assert_str_eq(account->messages[i].delivered_to, bert.address);
	for (size_t i = 0; i < account->n_mailboxes; i++)
		keel_buffer_printf(out, "%s:%zu ", account->mailboxes[i].name, account->mailboxes[i].n);
	return 0;
}

/* As the restore of single accounts reads it. */
START_TEST(waiting_mail_is_selected_with_its_mailbox)
{
	const struct store_filing spam = { "Spam", .uses = 1 << 2, .create = true };
	const struct store_saved_query query = { { AT, STORE_BUCKETS - 1 }, bert.address };
	const struct store_delivery delivery = { .account = bert.id,
						 .bucket = bert.bucket,
						 .size = 1,
						 .return_path = SENDER,
						 .delivered_to = bert.address,
						 .filing = &spam };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer got = { 0 };
	KEEL_CLEANUP(keel_files_exit) struct keel_files files;
	struct backup_reader reader;
	struct store_body *body;
	struct store_txn *txn;

	keel_files_init(&files, directory, KEEL_FILES_READ, -1);
	ck_assert(!store_body_new(high.store, &body) && !store_body_append(body, "x", 1));
	ck_assert(!store_txn_new(high.store, &txn) && !store_txn_deliver(txn, &body, &delivery, 1));
	ck_assert_int_eq(store_commit_wait(high.store, &txn), 0);
	waiting_add((struct store_filing){ "Junk", .uses = spam.uses, .create = true });
	waiting_add((struct store_filing){ "Spam" });
	waiting_add((struct store_filing){ "Missing" });
	ck_assert_int_eq(backup(), 0);
	job = (struct backup_job){ .files = &files };
	ck_assert_int_eq(backup_reader_init(&reader, &job, &error), 0);
	ck_assert_int_eq(store_saved_each_account(reader.saved, &query, account_describe, &got), 0);
	ck_assert_str_eq(keel_buffer_text(&got), "INBOX:2 Spam:3 ");
	backup_reader_exit(&reader);
}
END_TEST

/* bert has the mailbox and one of the keywords. The other keywords are more than a message's flags can hold. */
static void marked_mail_add(void)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer keywords = { 0 };
	const struct store_filing first = { "Entw\xc3\xbcrfe", "Old", .create = true };
	const struct store_delivery delivery = { .account = bert.id,
						 .bucket = bert.bucket,
						 .size = 1,
						 .return_path = SENDER,
						 .delivered_to = bert.address,
						 .filing = &first };
	struct store_body *body;
	struct store_txn *txn;

	ck_assert(!store_body_new(high.store, &body) && !store_body_append(body, "x", 1));
	ck_assert(!store_txn_new(high.store, &txn) && !store_txn_deliver(txn, &body, &delivery, 1));
	ck_assert_int_eq(store_commit_wait(high.store, &txn), 0);
	for (unsigned i = 1; i <= STORE_FLAG_KEYWORDS; i++)
		keel_buffer_printf(&keywords, "k%u ", i);
	keel_buffer_puts(&keywords, "OLD");
	waiting_add((struct store_filing){ "Entw&APw-rfe", keel_buffer_text(&keywords) });
	waiting_add((struct store_filing){ "Entw&APw-rfe", "K2" });
	ck_assert_int_eq(backup(), 0);
}

#define KEYWORD_BIT(index) (1u << (STORE_KEYWORD_SHIFT + (index)))
#define KEYWORD_BITS (KEYWORD_BIT(STORE_FLAG_KEYWORDS) - KEYWORD_BIT(0))

static void assert_last_keyword(const struct store_keyword_set *set)
{
	ck_assert(set && set->bits[STORE_FLAG_KEYWORDS / 8] == 1u << STORE_FLAG_KEYWORDS % 8);
}

static int drafts_find(const struct store_mailbox *mailbox, void *id)
{
	if (!strcmp(mailbox->name, "Entw\xc3\xbcrfe"))
		*(struct store_id *)id = mailbox->id;
	return 0;
}

START_TEST(waiting_mail_keeps_its_keywords)
{
	static char names[STORE_KEYWORDS][STORE_KEYWORD_MAX];
	struct store_message_extras extras;
	struct store_id drafts = { 0 };
	struct store_message *list;
	struct store_scrub found;
	size_t n;

	marked_mail_add();
	ck_assert(!restore(false) && !store_each_mailbox(restored.store, &bert.id, drafts_find, &drafts));
	ck_assert(!store_mailbox_list(restored.store, &drafts, &list, &n) && n == 3);
	ck_assert(list[1].flags == KEYWORD_BITS && list[2].flags == KEYWORD_BIT(2));
	ck_assert_int_eq(store_message_extras(restored.store, &drafts, list[1].lsn, &extras), 0);
	assert_last_keyword(&extras.keywords);
	ck_assert_int_ge(store_keywords(restored.store, &bert.id, names), 0);
	ck_assert(!strcmp(names[0], "Old") && !strcmp(names[2], "k2") && !*names[STORE_FLAG_KEYWORDS + 1]);
	ck_assert(!store_scrub(restored.store, NULL, NULL, &error, &found) && !error.len);
	free(list);
}
END_TEST

static int marked_mail_check(const struct store_saved_account *account, void *calls)
{
	const struct store_saved_mailbox *drafts = &account->mailboxes[1];

	ck_assert(account->n_mailboxes == 2 && drafts->n == 3);
	ck_assert(drafts->messages[1].entry.flags == KEYWORD_BITS && drafts->messages[2].entry.flags == KEYWORD_BIT(2));
	assert_last_keyword(drafts->messages[1].keywords);
	ck_assert(!strcmp(account->keywords[2], "k2") && !account->keywords[STORE_FLAG_KEYWORDS + 1]);
	++*(unsigned *)calls;
	return 0;
}

START_TEST(waiting_mail_is_selected_with_its_keywords)
{
	const struct store_saved_query query = { { AT, STORE_BUCKETS - 1 }, bert.address };
	KEEL_CLEANUP(keel_files_exit) struct keel_files files;
	struct backup_reader reader;
	unsigned calls = 0;

	keel_files_init(&files, directory, KEEL_FILES_READ, -1);
	marked_mail_add();
	job = (struct backup_job){ .files = &files };
	ck_assert_int_eq(backup_reader_init(&reader, &job, &error), 0);
	ck_assert(!store_saved_each_account(reader.saved, &query, marked_mail_check, &calls) && calls == 1);
	backup_reader_exit(&reader);
}
END_TEST

START_TEST(damage_needs_force)
{
	char pattern[PATH_MAX + 32];
	glob_t found;

	ck_assert(!fixture_deliver(&low, &anna, 1, "low", 3) && !backup());
	/* Not always the greatest id: a spare segment that was being prepared during the split has a lower one. */
	snprintf(pattern, sizeof(pattern), "%s/segments/*-%016" PRIx64 "-*", directory, low.store->active->salt);
	ck_assert(!glob(pattern, 0, NULL, &found) && found.gl_pathc == 1);
	ck_assert_int_eq(_i ? unlink(*found.gl_pathv) : truncate(*found.gl_pathv, 4200), 0);
	globfree(&found);
	ck_assert(restore(false) == (_i ? -ENOENT : -EBADMSG) && strstr(keel_buffer_text(&error), "--force"));
	ck_assert_uint_eq(fixture_count(&restored, &bert), 0);
	ck_assert(!restore(true) && job.damaged_segments == 1);
	assert_mail(&anna, "shared");
	assert_mail(&bert, "shared");
}
END_TEST

START_TEST(one_shard_is_no_backup)
{
	fixture_close(&high);
	ck_assert_int_eq(backup(), -EREMOTE);
}
END_TEST

/* The restored store stands for a removed node's replica that has missed the split. */
START_TEST(a_newer_store_precedes_its_parent)
{
	KEEL_CLEANUP(keel_files_exit) struct keel_files files;
	struct store *stores[2];

	ck_assert_int_eq(restore(false), 0);
	strcat(directory, "-removed");
	keel_files_init(&files, directory, KEEL_FILES_UPDATE, -1);
	ck_assert_int_eq(fixture_deliver(&high, &bert, 1, "newer", 5), 0);
	stores[0] = restored.store;
	stores[1] = high.store;
	job = (struct backup_job){ .files = &files, .findings = &error };
	ck_assert_int_eq(
		backup_write_shards(&(struct backup_source){ .stores = stores, .store_count = 2 }, &job, &error), 0);
	ck_assert_int_eq(restore(false), 0);
	ck_assert_uint_eq(fixture_count(&restored, &anna), 1);
	ck_assert_uint_eq(fixture_count(&restored, &bert), 2);
}
END_TEST

int main(void)
{
	Suite *s = suite_create("store merge");
	TCase *t = tcase_create("merge");
	SRunner *r;
	int failed;

	if (!getenv("OSNC_VERBOSE"))
		keel_log_to_fd(open("/dev/null", O_WRONLY | O_CLOEXEC));
	tcase_add_checked_fixture(t, setup, teardown);
	tcase_set_timeout(t, 300);
	tcase_add_loop_test(t, shards_merge, 0, 2);
	tcase_add_test(t, waiting_mail_is_filed);
	tcase_add_test(t, waiting_mail_is_selected_with_its_mailbox);
	tcase_add_test(t, waiting_mail_keeps_its_keywords);
	tcase_add_test(t, waiting_mail_is_selected_with_its_keywords);
	tcase_add_loop_test(t, damage_needs_force, 0, 2);
	tcase_add_test(t, one_shard_is_no_backup);
	tcase_add_test(t, a_newer_store_precedes_its_parent);
	suite_add_tcase(s, t);
	r = srunner_create(s);
	srunner_run_all(r, CK_ENV);
	failed = srunner_ntests_failed(r);
	srunner_free(r);
	return failed != 0;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* The contract of the mail interface, on the local backend and a real store: calling modes, deadlines and stopping. */
#include "porcupined/store/local/local.h"

#include <errno.h>
#include <event2/event.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "porcupined/mail/value/address.h"
#include "porcupined/store/store.h"
#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/cleanup.h"

#define ADDRESS "anna@example.org"
#define FORMER "former@example.org"
#define WORKERS 2

static char directory[4096];
static struct store *store;
static struct event_base *base;
static struct keel_post_box *box;
static struct keel_worker_pool *workers;
static struct mail *mail;
static struct store_account anna;
static unsigned ended;    /* calls of done() */
static bool renames_back; /* before the next look-up of an alias */

static void call_done(struct mail_call *call)
{
	ended++;
}

static struct mail_call call_async(void)
{
	return (struct mail_call){ .box = box, .done = call_done };
}

static enum mail_outcome call_await(const struct mail_call *call)
{
	for (const unsigned before = ended; ended == before;)
		event_base_loop(base, EVLOOP_ONCE);
	return call->outcome;
}

static void setup(void)
{
	const char *tmp = getenv("TMPDIR");
	struct mail_edit fresh = { MAIL_EDIT_ACCOUNT, { .address = ADDRESS } };
	struct store_config config;
	struct keel_buffer error;

	snprintf(directory, sizeof(directory), "%s/mail-XXXXXX", tmp ? tmp : "/tmp");
	ck_assert_ptr_nonnull(mkdtemp(directory));
	store_config_defaults(&config);
	config.create = true;
	config.reserve = 0;
	config.segment_size = 4 << 20;
	ended = 0;
	keel_buffer_init(&error, 0);
	ck_assert_int_eq(store_open(directory, &config, &error, &store), 0);
	keel_buffer_free(&error);
	base = event_base_new();
	ck_assert_int_eq(keel_post_box_new(base, &box), 0);
	ck_assert_int_eq(keel_worker_pool_new(WORKERS, &workers), 0);
	ck_assert_int_eq(mail_local_new(store, workers, &mail), 0);
	ck_assert_int_eq(mail_submit(mail,
				     &(struct mail_submit){ .command = MAIL_DIRECTORY, .edits = &fresh, .n_edits = 1 }),
			 MAIL_DONE);
	ck_assert_int_eq(mail_account(mail, &(struct mail_account){ .address = ADDRESS, .account = &anna }), MAIL_DONE);
}

static int path_remove(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
	return remove(path);
}

static void teardown(void)
{
	mail_stop(mail);
	keel_worker_pool_free(&workers);
	store_close(&store);
	keel_post_box_free(&box);
	mail_free(&mail);
	event_base_free(base);
	nftw(directory, path_remove, 8, FTW_DEPTH | FTW_PHYS);
}

/* Delivers size bytes asynchronously and returns the entry. */
static struct store_message message_deliver(size_t size, uint32_t flags)
{
	const struct store_delivery to = { .account = anna.id,
					   .bucket = anna.bucket,
					   .size = size,
					   .flags = flags,
					   .return_path = "bert@example.org",
					   .delivered_to = ADDRESS };
	struct store_message entry;
	struct mail_body body;
	struct mail_submit submit = { call_async(),      MAIL_DELIVER,      .body = &body,
				      .deliveries = &to, .n_deliveries = 1, .reports = &entry };

	ck_assert_int_eq(mail_body_open(mail, &body), 0);
	while (body.size < size)
		ck_assert_int_eq(mail_body_append(&body, "0123456789abcdef", 16), 0);
	ck_assert_int_eq(mail_submit(mail, &submit), MAIL_PENDING);
	ck_assert_int_eq(call_await(&submit.call), MAIL_DONE);
	ck_assert_uint_eq(submit.call.bucket, anna.bucket);
	mail_body_close(&body);
	return entry;
}

/* Returns the number of messages in INBOX, and the first one. */
static size_t inbox_list(struct store_message *first)
{
	struct mail_list list = { call_async(), MAIL_LIST_MESSAGES, &anna, anna.id };

	ck_assert_int_eq(mail_list(mail, &list), MAIL_PENDING);
	ck_assert_int_eq(call_await(&list.call), MAIL_DONE);
	if (list.n)
		*first = list.messages[0];
	free(list.messages);
	return list.n;
}

START_TEST(a_call_that_ends_at_once_has_no_callback)
{
	struct mail_targets targets = { 0 };
	struct mail_resolve resolve = { call_async(), ADDRESS, .targets = &targets };
	size_t n;

	ck_assert_int_eq(mail_resolve(mail, &resolve), MAIL_DONE);
	ck_assert_uint_eq(resolve.call.bucket, address_bucket(ADDRESS));
	ck_assert_uint_eq(resolve.n, 1);
	ck_assert_mem_eq(&mail_targets_get(&targets, &n)->account, &anna.id, sizeof(anna.id));
	resolve.address[0] = '\0';
	ck_assert_int_eq(mail_resolve(mail, &resolve), MAIL_DONE);
	ck_assert(!resolve.n && !resolve.local);
	mail_targets_free(&targets);
	keel_post_box_run(box);
	ck_assert_uint_eq(ended, 0);
}
END_TEST

/* The larger body is hashed on a worker and read in parts. */
START_TEST(a_delivery_is_listed_and_read)
{
	const size_t size = _i ? 2 << 20 : 64;
	const struct store_message entry = message_deliver(size, 0);
	struct mail_read read = { call_async(), &anna, anna.id, entry.lsn };
	struct store_message listed = { 0 };
	size_t total = 0;

	ck_assert_uint_eq(inbox_list(&listed), 1);
	ck_assert_uint_eq(listed.lsn, entry.lsn);
	ck_assert_int_eq(mail_read_open(mail, &read), MAIL_DONE);
	ck_assert_str_eq(read.return_path, "bert@example.org");
	do {
		if (mail_read_next(&read) == MAIL_PENDING)
			call_await(&read.call);
		ck_assert_int_eq(read.call.outcome, MAIL_DONE);
		total += read.len;
	} while (read.len);
	mail_read_close(&read);
	ck_assert_uint_eq(total, size);
}
END_TEST

START_TEST(mark_keeps_flags_that_the_caller_has_not_seen)
{
	struct store_message message = message_deliver(64, STORE_FLAGGED);
	struct mail_submit mark = {
		.command = MAIL_MARK, .account = &anna, .messages = &message, .n_messages = 1, .flags = STORE_SEEN
	};

	inbox_list(&message);
	message.flags = 0;
	ck_assert_int_eq(mail_submit(mail, &mark), MAIL_DONE);
	inbox_list(&message);
	ck_assert_uint_eq(message.flags, STORE_FLAGGED | STORE_SEEN);
}
END_TEST

START_TEST(nowait_refuses_without_effect)
{
	struct mail_submit create = { { .nowait = true }, MAIL_MAILBOX_CREATE, &anna, .name = "a" };

	ck_assert_int_eq(mail_submit(mail, &create), MAIL_REFUSED);
	ck_assert_int_eq(create.call.error, -EAGAIN);
	create.call = call_async();
	ck_assert_int_eq(mail_submit(mail, &create), MAIL_PENDING);
	ck_assert_int_eq(call_await(&create.call), MAIL_DONE);
	create.call = (struct mail_call){ 0 };
	ck_assert_int_eq(mail_submit(mail, &create), MAIL_REFUSED);
	ck_assert_int_eq(create.call.error, -EEXIST);
}
END_TEST

static sem_t gate;

static void gate_wait(struct keel_worker_job *job)
{
	sem_wait(&gate);
}

static void gate_passed(struct keel_worker_job *job)
{
}

START_TEST(a_call_past_its_deadline_is_refused_without_effect)
{
	static struct keel_worker_job jobs[WORKERS];
	struct mail_submit create = { call_async(), MAIL_MAILBOX_CREATE, &anna, .name = "a" };

	sem_init(&gate, 0, 0);
	for (size_t i = 0; i < WORKERS; i++) {
		jobs[i] = (struct keel_worker_job){ .run = gate_wait, .done = gate_passed, .back = box };
		keel_worker_submit(workers, KEEL_WORKER_QUICK, &jobs[i]);
	}
	create.call.timeout_ms = 1;
	ck_assert_int_eq(mail_submit(mail, &create), MAIL_PENDING);
	while (mail_now() <= create.call.deadline)
		usleep(1000);
	for (size_t i = 0; i < WORKERS; i++)
		sem_post(&gate);
	ck_assert_int_eq(call_await(&create.call), MAIL_REFUSED);
	ck_assert_int_eq(create.call.error, -EAGAIN);
	create.call = (struct mail_call){ 0 };
	ck_assert_int_eq(mail_submit(mail, &create), MAIL_DONE);
}
END_TEST

START_TEST(only_the_holder_releases_a_lock)
{
	struct mail_lock first = { .account = &anna }, second = { .account = &anna };

	ck_assert_int_eq(mail_lock(mail, &first), MAIL_DONE);
	ck_assert_int_eq(mail_lock(mail, &second), MAIL_REFUSED);
	mail_unlock(&second);
	ck_assert_int_eq(mail_lock(mail, &second), MAIL_REFUSED);
	ck_assert_int_eq(second.call.error, -EBUSY);
	mail_unlock(&first);
	ck_assert_int_eq(mail_lock(mail, &second), MAIL_DONE);
	mail_unlock(&second);
}
END_TEST

START_TEST(stop_ends_pending_calls_and_refuses_new_ones)
{
	struct mail_submit create = { call_async(), MAIL_MAILBOX_CREATE, &anna, .name = "a" };

	ck_assert_int_eq(mail_submit(mail, &create), MAIL_PENDING);
	mail_stop(mail);
	keel_worker_pool_free(&workers);
	ck_assert_int_eq(call_await(&create.call), MAIL_DONE);
	ck_assert_int_eq(mail_submit(mail, &create), MAIL_REFUSED);
	ck_assert_int_eq(create.call.error, -ECANCELED);
}
END_TEST

static void edits_submit(struct mail_edit *edits, size_t n)
{
	struct mail_submit submit = { .command = MAIL_DIRECTORY, .edits = edits, .n_edits = n };

	ck_assert_int_eq(mail_submit(mail, &submit), MAIL_DONE);
}

int __real_store_view_alias_find(const struct store_view *view, const char *address, struct keel_buffer *targets);
int __wrap_store_view_alias_find(const struct store_view *view, const char *address, struct keel_buffer *targets);

int __wrap_store_view_alias_find(const struct store_view *view, const char *address, struct keel_buffer *targets)
{
	struct mail_edit edits[] = { { MAIL_EDIT_ACCOUNT, anna }, { MAIL_EDIT_ALIAS_REMOVE, { .address = FORMER } } };

	if (renames_back) {
		renames_back = false;
		strcpy(edits[0].account.address, FORMER);
		edits_submit(edits, KEEL_COUNT(edits));
	}
	return __real_store_view_alias_find(view, address, targets);
}

/* The address is no account when that is looked up, and no longer an alias a moment later. */
START_TEST(a_rename_between_two_look_ups_hides_no_account)
{
	struct mail_edit edits[] = {
		{ MAIL_EDIT_DOMAIN, { .address = "example.org" } },
		{ MAIL_EDIT_ALIAS, { .address = FORMER }, .targets = (const char *[]){ ADDRESS, NULL } }
	};
	struct mail_resolve resolve = { .address = FORMER };

	edits_submit(edits, KEEL_COUNT(edits));
	renames_back = true;
	ck_assert_int_eq(mail_resolve(mail, &resolve), MAIL_DONE);
	ck_assert(!renames_back);
	ck_assert_uint_eq(resolve.n, 1);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_set_timeout(tc, 120);
	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, a_call_that_ends_at_once_has_no_callback);
	tcase_add_loop_test(tc, a_delivery_is_listed_and_read, 0, 2);
	tcase_add_test(tc, mark_keeps_flags_that_the_caller_has_not_seen);
	tcase_add_test(tc, nowait_refuses_without_effect);
	tcase_add_test(tc, a_call_past_its_deadline_is_refused_without_effect);
	tcase_add_test(tc, only_the_holder_releases_a_lock);
	tcase_add_test(tc, stop_ends_pending_calls_and_refuses_new_ones);
	tcase_add_test(tc, a_rename_between_two_look_ups_hides_no_account);
	return suite_run("mail_local", tc);
}

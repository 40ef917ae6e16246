// SPDX-License-Identifier: GPL-2.0-or-later
/* Watches, locks and cached accounts of node 0, while their replica changes. */
#include "tests/unit/keel/suite.h"
#include "tests/unit/mail/client.h"

static struct store_account anna; /* in the upper half */
static struct watcher w;

static void setup(void)
{
	site_start(6, 50000);
	anna = account_add(0, 1, "anna");
}

static void upgrade_setup(void)
{
	setup();
	site_upgrade_begin();
}

static void teardown(void)
{
	mail_unwatch(&w.watch);
	site_stop();
}

/* Each leaves node 0 without notifications until move_end(), while node 2 can change the mailbox. */
enum move { MOVE_LINK, MOVE_TO_LOCAL, MOVE_FROM_LOCAL, MOVE_SPLIT, MOVES };

static void move_begin(enum move move)
{
	site_lag(0, move == MOVE_FROM_LOCAL);
	site_mute(1, 0);
	site_mute(2, 0);
	if (move == MOVE_SPLIT) {
		site_split();
		site_serve(1, 4);
	}
}

static void move_end(enum move move)
{
	site_cut(0, 1);
	site_cut(0, 2);
	site_serve(move == MOVE_SPLIT, move == MOVE_TO_LOCAL ? 7 : 4);
	site_connect(0, 2);
}

START_TEST(a_watch_reports_what_it_has_missed)
{
	struct store_message messages[4];

	site_serve(0, _i == MOVE_FROM_LOCAL ? 7 : 6);
	for (size_t i = 0; i < 3; i++)
		messages[i] = message_deliver(2, &anna, 10);
	watcher_start(&w, 0, &anna, anna.id);
	messages[3] = message_deliver(0, &anna, 10);
	ck_assert_uint_eq(w.events[STORE_ARRIVED], 1);
	move_begin((enum move)_i);
	message_flag(2, &anna, &messages[0], STORE_SEEN, NULL);
	message_expunge(2, &anna, &messages[1]);
	message_expunge(2, &anna, &messages[3]);
	message_deliver(2, &anna, 10);
	move_end((enum move)_i);
	/* As in IDLE: the watch moves without a call. */
	AWAIT(w.events[STORE_ARRIVED] == 2);
	ck_assert(w.events[STORE_FLAGS] == 1 && w.events[STORE_EXPUNGED] == 2);
	message_expunge(0, &anna, &messages[2]);
	watcher_check(&w, 2);
}
END_TEST

/* The last three are the steps of a move to a node of the previous release. */
enum { OLD_MOVE_REQUESTS = 5 };

START_TEST(changes_between_the_steps_of_a_move_are_reported_once)
{
	struct store_message messages[3];

	for (size_t i = 0; i < 2; i++)
		messages[i] = message_deliver(2, &anna, 10);
	watcher_start(&w, 0, &anna, anna.id);
	move_begin(MOVE_LINK);
	site_cut(0, 1);
	site_cut(0, 2);
	site_park(0, (unsigned)_i);
	site_serve(0, 4);
	site_connect(0, 2);
	AWAIT(site_has_parked(0));
	messages[2] = message_deliver(2, &anna, 10);
	message_flag(2, &anna, &messages[0], STORE_SEEN, NULL);
	message_flag(2, &anna, &messages[1], STORE_SEEN, NULL);
	message_expunge(2, &anna, &messages[1]);
	message_expunge(2, &anna, &messages[2]);
	site_unpark(0);
	messages[1] = message_deliver(0, &anna, 10);
	message_flag(0, &anna, &messages[1], STORE_SEEN, NULL);
	message_expunge(0, &anna, &messages[0]);
	watcher_check(&w, 2);
}
END_TEST

/* Opens INBOX on node 0, by its name. Returns the error, and leaves the changes ready for the next call. */
static int changes_get(struct mail_changes *changes)
{
	struct mail_watch watch = { .account = &anna, .notify = watcher_notify, .changes = changes };

	changes->name = "INBOX";
	w = (struct watcher){ .watch = watch, .lock = PTHREAD_MUTEX_INITIALIZER };
	mail_watch(site_mail(0), &w.watch);
	mail_unwatch(&w.watch);
	if (!w.watch.call.error)
		changes->known = mail_position_of(&changes->mailbox);
	return w.watch.call.error;
}

static void changes_expect(struct mail_changes *changes, bool is_whole, size_t listed, size_t expunged)
{
	ck_assert_int_eq(changes_get(changes), 0);
	ck_assert(changes->is_whole == is_whole);
	ck_assert_uint_eq(changes->messages.len / sizeof(struct store_message), listed);
	ck_assert_uint_eq(changes->expunged.len / sizeof(uint32_t), expunged);
	mail_changes_free(changes);
}

START_TEST(one_request_lists_only_the_changes)
{
	struct mail_changes changes = { 0 };
	struct store_message messages[6];
	unsigned before;

	site_serve(0, _i ? 7 : 6);
	for (size_t i = 0; i < 5; i++)
		messages[i] = message_deliver(1, &anna, 10);
	changes_expect(&changes, true, 5, 0);
	before = site_requests(0);
	changes_expect(&changes, false, 0, 0);
	ck_assert_uint_eq(site_requests(0) - before, !_i);
	message_flag(1, &anna, &messages[0], STORE_SEEN, NULL);
	message_flag(1, &anna, &messages[0], STORE_DRAFT, NULL);
	message_expunge(1, &anna, &messages[2]);
	messages[5] = message_deliver(1, &anna, 10);
	message_deliver(1, &anna, 10);
	message_expunge(1, &anna, &messages[5]);
	changes_expect(&changes, false, 2, 1);
}
END_TEST

START_TEST(a_position_of_another_history_lists_everything)
{
	struct mail_changes changes = { 0 };

	message_deliver(1, &anna, 10);
	message_deliver(1, &anna, 10);
	changes_expect(&changes, true, 2, 0);
	changes.known.uidvalidity++;
	changes_expect(&changes, true, 2, 0);
	changes.known.mailbox.octet[0]++;
	changes_expect(&changes, true, 2, 0);
	changes.known.modseq++;
	changes_expect(&changes, true, 2, 0);
	/* As if the history had lost an expunge. */
	changes.known.messages++;
	changes_expect(&changes, true, 2, 0);
	changes_expect(&changes, false, 0, 0);
	move_begin(MOVE_LINK);
	move_end(MOVE_LINK);
	changes_expect(&changes, true, 2, 0);
	changes = (struct mail_changes){ .limit = 1 };
	ck_assert_int_eq(changes_get(&changes), -E2BIG);
}
END_TEST

START_TEST(a_watch_reports_that_its_mailbox_went_meanwhile)
{
	struct mail_submit create = { .command = MAIL_MAILBOX_CREATE, .name = "a" };

	command_run(0, &anna, &create);
	watcher_start(&w, 0, &anna, create.mailbox);
	site_serve(0, 4);
	account_sync(0, &anna);
	ck_assert_uint_eq(w.events[STORE_MAILBOX_GONE], 0);
	move_begin(MOVE_LINK);
	command_run(2, &anna, &(struct mail_submit){ .command = MAIL_MAILBOX_REMOVE, .mailbox = create.mailbox });
	move_end(MOVE_LINK);
	account_sync(0, &anna);
	ck_assert_uint_eq(w.events[STORE_MAILBOX_GONE], 1);
}
END_TEST

static void keywords_expect(struct store_message *message, unsigned index, const char *name)
{
	static char names[STORE_KEYWORDS][STORE_KEYWORD_MAX];
	struct store_message_extras extras;

	ck_assert(mail_list(site_mail(0), &(struct mail_list){ { .nowait = true, .synced = true },
							       MAIL_LIST_KEYWORDS,
							       &anna,
							       .keywords = names }) == MAIL_DONE);
	ck_assert(mail_list(site_mail(0), &(struct mail_list){ { .nowait = true, .synced = true },
							       MAIL_LIST_EXTRAS,
							       &anna,
							       .messages = message,
							       .extras = &extras }) == MAIL_DONE);
	ck_assert_str_eq(names[index], name);
	ck_assert_uint_eq(extras.keywords.bits[index / 8], 1u << index % 8);
}

static void keyword_set(unsigned node, struct store_message *message, const char *name)
{
	struct mail_submit add = { .command = MAIL_KEYWORD, .name = name };
	struct store_keyword_set set = { { 0 } };

	command_run(node, &anna, &add);
	set.bits[add.keyword / 8] = (uint8_t)(1u << add.keyword % 8);
	message_flag(node, &anna, message, 0, add.keyword < STORE_FLAG_KEYWORDS ? NULL : &set);
}

START_TEST(keywords_are_at_hand_while_a_remote_mailbox_is_watched)
{
	struct store_message message = message_deliver(1, &anna, 10);
	char name[16];

	for (unsigned i = 0; i <= STORE_FLAG_KEYWORDS; i++) {
		snprintf(name, sizeof(name), "k%u", i);
		keyword_set(1, &message, name);
	}
	watcher_start(&w, 0, &anna, anna.id);
	keywords_expect(&message, STORE_FLAG_KEYWORDS, name);
	keyword_set(2, &message, "theirs");
	account_sync(0, &anna);
	keywords_expect(&message, STORE_FLAG_KEYWORDS + 1, "theirs");
	move_begin(MOVE_LINK);
	keyword_set(2, &message, "missed");
	move_end(MOVE_LINK);
	account_sync(0, &anna);
	keywords_expect(&message, STORE_FLAG_KEYWORDS + 2, "missed");
}
END_TEST

static atomic_bool calm;

static void *chaos_run(void *arg)
{
	unsigned seed = 1, shard = 0;

	for (unsigned round = 0; !calm; round++) {
		const unsigned peer = 1 + (unsigned)rand_r(&seed) % 2;

		if (round == 40) {
			site_split();
			shard = 1;
		}
		site_serve(shard, 1 + (unsigned)rand_r(&seed) % 7);
		if (rand_r(&seed) % 3 == 0) {
			site_cut(0, peer);
			site_connect(0, peer);
		}
		usleep((unsigned)rand_r(&seed) % 20000);
	}
	return NULL;
}

START_TEST(a_view_stays_right_while_routes_change_at_random)
{
	unsigned seed = 2;
	pthread_t chaos;

	watcher_start(&w, 0, &anna, anna.id);
	ck_assert(!pthread_create(&chaos, NULL, chaos_run, NULL));
	for (unsigned round = 0; round < 400; round++) {
		const unsigned node = (unsigned)rand_r(&seed) % SITE_NODES, action = (unsigned)rand_r(&seed) % 4;
		struct store_message message = { .lsn = 0 };
		uint8_t outcome;
		struct mail_submit change = { .command = action == 2 ? MAIL_FLAGS : MAIL_EXPUNGE,
					      .account = &anna,
					      .messages = &message,
					      .n_messages = 1,
					      .flags = round % 32,
					      .unchanged_since = UINT64_MAX,
					      .outcomes = &outcome };
		int error;

		pthread_mutex_lock(&w.lock);
		if (w.n)
			message = w.messages[(unsigned)rand_r(&seed) % w.n];
		pthread_mutex_unlock(&w.lock);
		if (message.lsn)
			message_check(0, &anna, &message);
		if (action < 2 || !message.lsn)
			error = message_try(node, &anna, round % 16 ? 100 : 300000, &message);
		else
			error = mail_submit(site_mail(node), &change) == MAIL_DONE ? 0 : change.call.error;
		ck_assert(!error || error == -ETIMEDOUT);
		/* A change whose reply was lost may still be running. */
		if (error)
			site_drain();
		if (node || error)
			account_sync(0, &anna);
		watcher_check(&w, round % SITE_NODES);
	}
	calm = true;
	pthread_join(chaos, NULL);
}
END_TEST

static int lock_try(unsigned node)
{
	struct mail_lock lock = { .account = &anna };

	mail_lock(site_mail(node), &lock);
	mail_unlock(&lock);
	return lock.call.error;
}

START_TEST(a_lock_follows_its_bucket)
{
	struct mail_lock lock = { .account = &anna };

	site_serve(0, _i == MOVE_FROM_LOCAL ? 7 : 6);
	ck_assert(mail_lock(site_mail(0), &lock) == MAIL_DONE);
	for (unsigned node = 0; node < SITE_NODES; node++)
		ck_assert_int_eq(lock_try(node), -EBUSY);
	move_begin((enum move)_i);
	move_end((enum move)_i);
	ck_assert_int_eq(lock_try(0), -EBUSY);
	AWAIT(lock_try(2) == -EBUSY);
	mail_unlock(&lock);
	AWAIT(!lock_try(2));
}
END_TEST

START_TEST(the_lock_of_a_lost_node_is_released)
{
	struct mail_lock lock = { .account = &anna };

	ck_assert(mail_lock(site_mail(0), &lock) == MAIL_DONE);
	site_cut(0, 2);
	site_cut(0, 1);
	AWAIT(!lock_try(2));
	mail_unlock(&lock);
}
END_TEST

START_TEST(the_lock_of_a_silent_node_is_released)
{
	struct mail_lock lock = { .account = &anna };

	ck_assert(mail_lock(site_mail(0), &lock) == MAIL_DONE);
	site_mute(0, 1);
	site_mute(0, 2);
	ck_assert_int_eq(lock_try(2), -EBUSY);
	site_avoid(0, MAIL_PEER_SILENT);
	AWAIT(!lock_try(2));
	site_cut(0, 1);
	site_cut(0, 2);
	mail_unlock(&lock);
}
END_TEST

static int account_peek(struct store_account *out)
{
	struct mail_account find = { { .nowait = true, .synced = true }, anna.address, out };

	mail_account(site_mail(0), &find);
	return find.call.error;
}

START_TEST(a_remote_account_is_cached_until_it_changes)
{
	struct mail_edit edit = { MAIL_EDIT_ACCOUNT, anna };
	struct store_account seen;

	ck_assert_int_eq(account_peek(&seen), -EAGAIN);
	AWAIT(!account_peek(&seen));
	strcpy(edit.account.hash, "new");
	ck_assert_int_eq(edits_submit(2, &edit, 1), 0);
	AWAIT(!account_peek(&seen) && !strcmp(seen.hash, "new"));
	edit.kind = MAIL_EDIT_ACCOUNT_REMOVE;
	ck_assert_int_eq(edits_submit(2, &edit, 1), 0);
	AWAIT(account_peek(&seen) == -ENOENT);
}
END_TEST

static TCase *upgrade_cases(void)
{
	TCase *tc = tcase_create("upgrade");

	tcase_add_checked_fixture(tc, upgrade_setup, teardown);
	tcase_add_loop_test(tc, a_watch_reports_what_it_has_missed, 0, MOVES);
	tcase_add_test(tc, a_watch_reports_that_its_mailbox_went_meanwhile);
	tcase_add_test(tc, keywords_are_at_hand_while_a_remote_mailbox_is_watched);
	tcase_add_test(tc, a_view_stays_right_while_routes_change_at_random);
	tcase_add_loop_test(tc, changes_between_the_steps_of_a_move_are_reported_once, 1, OLD_MOVE_REQUESTS + 1);
	return tc;
}

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_loop_test(tc, one_request_lists_only_the_changes, 0, 2);
	tcase_add_test(tc, a_position_of_another_history_lists_everything);
	tcase_add_loop_test(tc, a_watch_reports_what_it_has_missed, 0, MOVES);
	tcase_add_test(tc, a_watch_reports_that_its_mailbox_went_meanwhile);
	tcase_add_test(tc, keywords_are_at_hand_while_a_remote_mailbox_is_watched);
	tcase_add_test(tc, a_view_stays_right_while_routes_change_at_random);
	tcase_add_loop_test(tc, a_lock_follows_its_bucket, 0, MOVES);
	tcase_add_test(tc, the_lock_of_a_lost_node_is_released);
	tcase_add_test(tc, the_lock_of_a_silent_node_is_released);
	tcase_add_test(tc, a_remote_account_is_cached_until_it_changes);
	return suite_run("mail_hold", tc) | suite_run("mail_hold_upgrade", upgrade_cases());
}

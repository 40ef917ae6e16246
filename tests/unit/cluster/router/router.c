// SPDX-License-Identifier: GPL-2.0-or-later
/* Calls through the router: their results, their cost in requests, and their outcomes when links fail. Node 0 has no replica. */
#include <event2/event.h>
#include <signal.h>

#include "porcupined/cluster/router/router.h"
#include "porcupined/mail/queue/queue.h"
#include "porcupined/store/local/srs.h"
#include "tests/unit/keel/suite.h"
#include "tests/unit/mail/client.h"

#define LARGE ((size_t)5 << 20)
#define BOTH 6 /* nodes 1 and 2 */

static struct store_account anna; /* in the upper half */
static struct event_base *base;
static struct keel_post_box *box;

static void setup(void)
{
	base = event_base_new();
	ck_assert(!keel_post_box_new(base, &box));
	site_start(BOTH, 50000);
	anna = account_add(0, 1, "anna");
}

static void teardown(void)
{
	site_stop();
	keel_post_box_free(&box);
	event_base_free(base);
}

static void call_done(struct mail_call *call)
{
	call->done = NULL;
}

static struct mail_call call_async(void)
{
	return (struct mail_call){ .box = box, .done = call_done };
}

static int call_await(enum mail_outcome outcome, struct mail_call *call)
{
	while (outcome == MAIL_PENDING && call->done)
		event_base_loop(base, EVLOOP_ONCE);
	return call->error;
}

static int name_append(const char *name, void *text)
{
	return keel_buffer_printf(text, "%s ", name);
}

static int mailbox_append(const struct store_mailbox *mailbox, void *text)
{
	return mailbox->usage.messages
		       ? keel_buffer_printf(text, "%s:%u ", mailbox->name, (unsigned)mailbox->usage.messages)
		       : 0;
}

static int account_append(const struct store_account *account, const struct store_usage *usage, void *text)
{
	return name_append(account->address, text);
}

static int alias_append(const char *alias, const char *targets, void *text)
{
	return keel_buffer_printf(text, "%s=%s ", alias, targets);
}

static void listing_expect(unsigned node, enum mail_list_kind kind, const struct store_account *account,
			   const char *expected)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	struct mail_list list = { call_async(),
				  kind,
				  account,
				  .each_mailbox = mailbox_append,
				  .each_name = name_append,
				  .each_account = account_append,
				  .each_alias = alias_append,
				  .arg = &text };

	ck_assert_int_eq(call_await(mail_list(site_mail(node), &list), &list.call), 0);
	ck_assert_str_eq(keel_buffer_text(&text), expected);
}

/* _i is the node: without and with a replica. */
START_TEST(commands_give_their_results)
{
	struct store_message messages[2] = { message_deliver(_i, &anna, 10), message_deliver(_i, &anna, 0) }, copies[2];
	struct mail_submit create = { .command = MAIL_MAILBOX_CREATE, .name = "a" };
	struct mail_submit keyword = { .command = MAIL_KEYWORD, .name = "Later" };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer uids = { 0 };
	struct mail_usage usage = { .account = &anna, .quota = 5 };
	struct mail_list expunged = { .kind = MAIL_LIST_EXPUNGED, .account = &anna, .mailbox = anna.id, .uids = &uids };

	message_check(_i, &anna, &messages[1]);
	message_flag(_i, &anna, &messages[0], STORE_SEEN, NULL);
	ck_assert(messages[0].flags == STORE_SEEN && messages[0].modseq > messages[1].modseq);
	expunged.since = messages[0].modseq;
	command_run(_i, &anna, &create);
	command_run(_i, &anna,
		    &(struct mail_submit){ .command = MAIL_MOVE,
					   .messages = messages,
					   .n_messages = 2,
					   .mailbox = create.mailbox,
					   .reports = copies });
	ck_assert(copies[0].uid == 1 && copies[1].uid == 2);
	ck_assert(mail_submit(site_mail(_i), &create) == MAIL_REFUSED && create.call.error == -EEXIST);
	command_run(_i, &anna, &(struct mail_submit){ .command = MAIL_MAILBOX_RENAME, .name = "a", .new_name = "b" });
	command_run(_i, &anna, &(struct mail_submit){ .command = MAIL_SUBSCRIBE, .name = "b" });
	command_run(_i, &anna, &(struct mail_submit){ .command = MAIL_KEYWORD, .name = "First" });
	command_run(_i, &anna, &keyword);
	ck_assert_uint_eq(keyword.keyword, 1);
	listing_expect(_i, MAIL_LIST_MAILBOXES, &anna, "b:2 ");
	listing_expect(_i, MAIL_LIST_SUBSCRIPTIONS, &anna, "b ");
	ck_assert(mail_list(site_mail(_i), &expunged) == MAIL_DONE && uids.len == 2 * sizeof(uint32_t));
	ck_assert(mail_usage(site_mail(_i), &usage) == MAIL_DONE && usage.full && usage.used.octets == 10);
	ck_assert_uint_eq(site_requests(1), 0);
}
END_TEST

START_TEST(a_delivery_takes_two_requests)
{
	struct mail_resolve resolve = { call_async(), .local_part = "anna" };
	const struct store_delivery to = delivery_to(&anna, 5000);
	struct mail_body body;
	struct mail_submit submit = { call_async(), MAIL_DELIVER, .body = &body, .deliveries = &to, .n_deliveries = 1 };
	unsigned before;

	site_split();
	site_serve(1, BOTH);
	before = site_requests(0);
	strcpy(resolve.address, anna.address);
	ck_assert(!call_await(mail_resolve(site_mail(0), &resolve), &resolve.call) && resolve.n == 1);
	body_fill(0, &body, to.size);
	ck_assert(!call_await(mail_submit(site_mail(0), &submit), &submit.call));
	mail_body_close(&body);
	ck_assert_uint_eq(site_requests(0) - before, 2);
}
END_TEST

START_TEST(a_large_read_continues_at_other_replicas)
{
	const struct store_message message = message_deliver(0, &anna, LARGE);
	struct mail_read read = { .account = &anna, .mailbox = anna.id, .lsn = message.lsn };
	size_t offset;

	message_check(0, &anna, &message);
	ck_assert(mail_read_open(site_mail(0), &read) == MAIL_DONE);
	offset = read_check(&read, LARGE, 0, LARGE / 5);
	site_cut(0, 1);
	offset = read_check(&read, LARGE, offset, LARGE / 2);
	site_serve(0, 1);
	ck_assert_uint_eq(read_check(&read, LARGE, offset, SIZE_MAX), LARGE);
	mail_read_close(&read);
	ck_assert_uint_lt(site_message_max(), 256 << 10);

	/* A read that is closed early leaves nothing at the other node. */
	site_serve(0, 4);
	ck_assert(mail_read_open(site_mail(0), &read) == MAIL_DONE);
	read_check(&read, LARGE, 0, LARGE / 5);
	mail_read_close(&read);
}
END_TEST

START_TEST(a_lost_reply_is_unknown_for_a_change_and_repeated_for_a_read)
{
	struct mail_submit create = { call_async(), MAIL_MAILBOX_CREATE, &anna, .name = "a" };
	struct mail_usage usage = { call_async(), &anna };
	unsigned before;

	account_sync(0, &anna);
	before = site_requests(0);
	site_mute(1, 0);
	ck_assert(mail_submit(site_mail(0), &create) == MAIL_PENDING &&
		  mail_usage(site_mail(0), &usage) == MAIL_PENDING);
	AWAIT(site_requests(0) >= before + 2);
	if (_i)
		site_avoid(1, MAIL_PEER_WORKING);
	else
		site_cut(0, 1);
	ck_assert_int_eq(call_await(MAIL_PENDING, &usage.call), 0);
	if (_i) {
		/* A node that has only left the route may still answer. */
		ck_assert(create.call.outcome == MAIL_PENDING);
		site_avoid(1, _i == 1 ? MAIL_PEER_SLOW : MAIL_PEER_SILENT);
	}
	ck_assert_int_eq(call_await(MAIL_PENDING, &create.call), -ETIMEDOUT);
	ck_assert_uint_lt(mail_now(), create.call.deadline);
	site_cut(0, 1);
}
END_TEST

START_TEST(a_node_that_is_stopping_refuses_commands_without_effect)
{
	site_lag(1, true);
	site_retire(1);
	message_deliver(0, &anna, 10);
	ck_assert_uint_eq(messages_count(1, &anna, true), 0);
	ck_assert_uint_eq(messages_count(2, &anna, false), 1);
}
END_TEST

START_TEST(a_synced_read_never_goes_back)
{
	site_lag(2, true);
	site_lag(0, true);
	message_deliver(1, &anna, 10);
	account_sync(0, &anna);
	site_cut(0, 1);
	ck_assert_uint_eq(messages_count(0, &anna, true), 1);
	message_deliver(0, &anna, 10);
	site_serve(0, 7);
	ck_assert_uint_eq(messages_count(0, &anna, true), 2);
}
END_TEST

START_TEST(a_message_known_from_elsewhere_is_found_at_a_replica_that_lags)
{
	struct store_message message;

	account_sync(2, &anna);
	site_lag(2, true);
	message = message_deliver(1, &anna, 10);
	message_check(2, &anna, &message);
}
END_TEST

START_TEST(a_delivery_to_two_shards_is_returned_with_its_body)
{
	const struct store_account bert = account_add(0, 0, "bert");
	const struct store_delivery to[] = { delivery_to(&bert, 10), delivery_to(&anna, 10) };
	struct mail_body body;
	struct mail_submit submit = { call_async(), MAIL_DELIVER, .body = &body, .deliveries = to, .n_deliveries = 2 };

	body_fill(_i, &body, 10);
	site_split();
	ck_assert(mail_submit(site_mail(_i), &submit) == MAIL_PENDING);
	site_serve(1, BOTH);
	ck_assert_int_eq(call_await(MAIL_PENDING, &submit.call), -EREMOTE);
	ck_assert(mail_submit(site_mail(_i),
			      &(struct mail_submit){ .body = &body, .deliveries = to + 1, .n_deliveries = 1 }) ==
		  MAIL_DONE);
	mail_body_close(&body);
	ck_assert(messages_count(_i, &anna, false) == 1 && !messages_count(_i, &bert, false));
}
END_TEST

/* ---- the directory ---- */

static struct mail_edit edit_of(enum mail_edit_kind kind, const char *name, const char *const *targets)
{
	struct mail_edit edit = { kind, .targets = targets };

	snprintf(edit.account.address, sizeof(edit.account.address), "%s", name);
	return edit;
}

static void resolve_expect(unsigned node, const char *address, const char *local_part, bool local, const char *expected)
{
	KEEL_CLEANUP(mail_targets_free) struct mail_targets targets = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	struct mail_resolve resolve = { call_async(), "", local_part, "carl@example.net", &targets };
	const struct mail_target *rows;
	size_t n;

	snprintf(resolve.address, sizeof(resolve.address), "%s", address);
	ck_assert_int_eq(call_await(mail_resolve(site_mail(node), &resolve), &resolve.call), 0);
	rows = mail_targets_get(&targets, &n);
	for (size_t i = 0; i < n; i++)
		name_append((const char *)targets.texts.data + rows[i].address, &text);
	if (targets.srs_sender)
		keel_buffer_append(&text, targets.texts.data + targets.srs_sender, 4);
	ck_assert(resolve.local == local && resolve.n == n);
	ck_assert_str_eq(keel_buffer_text(&text), expected);
}

START_TEST(addresses_resolve_across_shards)
{
	const struct store_account bert = account_add(0, 0, "bert");
	char all[STORE_ADDRESS_MAX], inner[STORE_ADDRESS_MAX], text[3 * STORE_ADDRESS_MAX];
	struct mail_edit edits[] = {
		edit_of(MAIL_EDIT_ALIAS, name_in(0, "all", "@example.org", all),
			(const char *[]){ name_in(1, "inner", "@example.org", inner), anna.address, "gone@example.org",
					  NULL }),
		edit_of(MAIL_EDIT_ALIAS, inner,
			(const char *[]){ bert.address, all, MAIL_ALIAS_FORWARD "far@example.com", NULL }),
		edit_of(MAIL_EDIT_ALIAS, "*@other.example", (const char *[]){ "*@example.org", NULL }),
		edit_of(MAIL_EDIT_DOMAIN, "example.org", NULL),
		edit_of(MAIL_EDIT_DOMAIN, "other.example", NULL),
		edit_of(MAIL_EDIT_ACCOUNT, QUEUE_ADDRESS, NULL),
	};

	ck_assert(!srs_secret_generate(edits[5].account.hash));
	site_split();
	site_serve(0, 2);
	site_serve(1, 4);
	ck_assert_int_eq(edits_submit(_i, edits, KEEL_COUNT(edits)), 0);
	snprintf(text, sizeof(text), "%s %s far@example.com SRS0", anna.address, bert.address);
	resolve_expect(_i, all, "all", true, text);
	snprintf(text, sizeof(text), "%s ", bert.address);
	resolve_expect(_i, bert.address, "bert", true, text);
	snprintf(text, sizeof(text), "%s ", anna.address);
	resolve_expect(_i, anna.address, "anna", true, text);
	snprintf(all, sizeof(all), "%.*s@other.example", (int)strcspn(anna.address, "@"), anna.address);
	resolve_expect(_i, all, "anna", true, text);
	for (unsigned shard = 0; shard < 2; shard++) {
		resolve_expect(_i, name_in(shard, "none", "@example.org", all), "none", true, "");
		resolve_expect(_i, name_in(shard, "none", "@example.com", all), "none", false, "");
	}
	resolve_expect(_i, "example.org", NULL, true, "");
	listing_expect(_i, MAIL_LIST_DOMAINS, NULL, "example.org other.example ");
}
END_TEST

static int property_append(const struct store_property *property, void *text)
{
	ck_assert(property->lsn);
	return keel_buffer_printf(text, "%s=%.*s/%zu ", property->key, property->value ? (int)property->len : 0,
				  property->value ? (const char *)property->value : "", property->len);
}

static void properties_expect(unsigned node, const struct store_account *account, enum mail_list_kind kind,
			      const char *key, const char *expected)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	struct mail_list list = { call_async(), kind, account, .key = key, .each_property = property_append,
				  .arg = &text };

	ck_assert_int_eq(call_await(mail_list(site_mail(node), &list), &list.call), expected ? 0 : -ENOENT);
	ck_assert_str_eq(keel_buffer_text(&text), expected ? expected : "");
}

START_TEST(a_new_account_has_its_properties_and_a_revision)
{
	KEEL_CLEANUP(mail_targets_free) struct mail_targets targets = { 0 };
	const struct store_property_edit properties[] = { { { "s/b", "two", 3 } },
							  { { "s/a" } },
							  { { "t", "1", 1, 1 } } };
	struct mail_edit edit = { MAIL_EDIT_ACCOUNT, { .flags = STORE_ACCOUNT_SCRIPTED } }, alias;
	struct mail_resolve resolve = { .targets = &targets };
	struct store_account account;
	size_t n;

	site_split();
	site_serve(0, 2);
	site_serve(1, 4);
	name_in(1, "bert", "@example.org", edit.account.address);
	command_run(_i, NULL,
		    &(struct mail_submit){ .command = MAIL_DIRECTORY,
					   .edits = &edit,
					   .n_edits = 1,
					   .properties = properties,
					   .n_properties = 3 });
	ck_assert(!mail_account(site_mail(_i),
				&(struct mail_account){ .address = edit.account.address, .account = &account }));
	properties_expect(_i, &account, MAIL_LIST_PROPERTIES, "", "s/a=/0 s/b=two/3 ");
	properties_expect(_i, &account, MAIL_LIST_KEYS, "s/b", "s/b=/3 ");
	properties_expect(_i, &account, MAIL_LIST_PROPERTY, "s/a", "s/a=/0 ");
	properties_expect(_i, &account, MAIL_LIST_PROPERTY, "t", NULL);
	alias = edit_of(MAIL_EDIT_ALIAS, name_in(0, "all", "@example.org", resolve.address),
			(const char *[]){ account.address, NULL });
	ck_assert_int_eq(edits_submit(_i, &alias, 1), 0);
	for (int direct = 0; direct < 2; direct++) {
		ck_assert(mail_resolve(site_mail(_i), &resolve) == MAIL_DONE && resolve.n == 1);
		ck_assert_uint_eq(mail_targets_get(&targets, &n)->flags, STORE_ACCOUNT_SCRIPTED);
		ck_assert_uint_eq(mail_targets_get(&targets, &n)->revision, account.lsn);
		memcpy(resolve.address, account.address, sizeof(resolve.address));
	}
}
END_TEST

START_TEST(an_update_happens_once)
{
	const struct store_property_edit key = { { "k", "v", 1 }, STORE_IF_ABSENT };
	struct store_message job = message_deliver(_i, &anna, 10);
	struct store_delivery to[] = { delivery_to(&anna, 100), delivery_to(&anna, 5) };
	struct mail_body body;
	struct mail_submit update = { .command = MAIL_UPDATE,
				      .account = &anna,
				      .body = &body,
				      .deliveries = to,
				      .n_deliveries = 2,
				      .messages = &job,
				      .n_messages = 1,
				      .properties = &key,
				      .n_properties = 1 };
	uint8_t byte;

	to[0].filing = &(struct store_filing){ "New", "word", .create = true };
	to[1].message = "reply";
	to[1].message_len = 5;
	body_fill(_i, &body, 100);
	ck_assert(!mail_body_read(&body, 99, &byte, 1) && byte == body_byte(99, 100));
	ck_assert_int_eq(mail_body_read(&body, 100, &byte, 1), -EINVAL);
	ck_assert(mail_submit(site_mail(_i), &update) == MAIL_DONE);
	ck_assert(mail_submit(site_mail(_i), &update) == MAIL_REFUSED && update.call.error == -ENOENT);
	update.n_messages = 0;
	ck_assert(mail_submit(site_mail(_i), &update) == MAIL_REFUSED && update.call.error == -EEXIST);
	mail_body_close(&body);
	ck_assert_uint_eq(messages_count(_i, &anna, false), 1);
	listing_expect(_i, MAIL_LIST_SUBSCRIPTIONS, &anna, "New ");
	update = (struct mail_submit){ .command = MAIL_UPDATE, .deliveries = &to[1], .n_deliveries = 1 };
	command_run(_i, &anna, &update);
	ck_assert_uint_eq(messages_count(_i, &anna, false), 2);
	ck_assert_int_eq(edits_submit(_i, &(struct mail_edit){ MAIL_EDIT_ACCOUNT_REMOVE, anna }, 1), 0);
	ck_assert(mail_submit(site_mail(_i), &update) == MAIL_REFUSED && update.call.error == -ENOENT);
}
END_TEST

START_TEST(a_listing_is_whole_and_sorted_although_the_map_is_behind)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer expected = { 0 }, text = { 0 };
	struct mail_list list = { call_async(), MAIL_LIST_ACCOUNTS, .each_account = account_append, .arg = &text };
	struct mail_edit edits[100];
	unsigned before;

	name_append(anna.address, &expected);
	for (size_t i = 0; i < KEEL_COUNT(edits); i++) {
		edits[i] = edit_of(MAIL_EDIT_ACCOUNT, "", NULL);
		snprintf(edits[i].account.address, STORE_ADDRESS_MAX, "user%03zu@example.org", i);
		name_append(edits[i].account.address, &expected);
	}
	ck_assert_int_eq(edits_submit(0, edits, KEEL_COUNT(edits)), 0);
	site_split();
	before = site_requests(0);
	ck_assert(mail_list(site_mail(0), &list) == MAIL_PENDING);
	AWAIT(site_requests(0) > before + 2);
	site_serve(1, 4);
	ck_assert_int_eq(call_await(MAIL_PENDING, &list.call), 0);
	ck_assert_str_eq(keel_buffer_text(&text), keel_buffer_text(&expected));
}
END_TEST

START_TEST(edits_that_fail_in_a_later_shard_are_unknown)
{
	struct mail_edit edits[] = { edit_of(MAIL_EDIT_ACCOUNT, "", NULL),
				     edit_of(MAIL_EDIT_ACCOUNT, anna.address, NULL) };

	name_in(0, "bert", "@example.org", edits[0].account.address);
	ck_assert_int_eq(edits_submit(_i, edits, 2), -EEXIST);
	site_split();
	site_serve(1, BOTH);
	ck_assert_int_eq(edits_submit(_i, edits, 2), -ETIMEDOUT);
}
END_TEST

/* ---- a dead shard ---- */

struct job {
	struct keel_worker_job job;
	const struct store_account *account;
	_Atomic int error;
};

static void job_run(struct keel_worker_job *job)
{
	struct mail_usage usage = { .account = ((struct job *)(void *)job)->account };

	mail_usage(site_mail(0), &usage);
	((struct job *)(void *)job)->error = usage.call.error;
}

static void job_done(struct keel_worker_job *job)
{
	job->done = NULL;
}

START_TEST(a_dead_shard_leaves_workers_for_the_others)
{
	const struct store_account bert = account_add(0, 0, "bert");
	struct job jobs[4 * SITE_WORKERS + 1];
	const size_t n = KEEL_COUNT(jobs);
	struct mail_usage brief = { { .timeout_ms = 20 }, &anna };

	site_split();
	site_serve(1, 0);
	for (size_t i = 0; i < n; i++) {
		jobs[i] =
			(struct job){ { .run = job_run, .done = job_done, .back = box }, i + 1 < n ? &anna : &bert, 1 };
		keel_worker_submit(site_workers(0), KEEL_WORKER_QUICK, &jobs[i].job);
	}
	AWAIT(jobs[n - 1].error != 1);
	ck_assert(!jobs[n - 1].error && jobs[0].error == 1);
	ck_assert(mail_usage(site_mail(0), &brief) == MAIL_REFUSED && brief.call.error == -EAGAIN);
	site_serve(1, BOTH);
	for (size_t i = 0; i < n; i++) {
		while (jobs[i].job.done)
			event_base_loop(base, EVLOOP_ONCE);
		ck_assert_int_eq(jobs[i].error, 0);
	}
}
END_TEST

static size_t jobs_count(const struct job *jobs, size_t n, int error)
{
	size_t count = 0;

	for (size_t i = 0; i < n; i++)
		count += jobs[i].error == error;
	return count;
}

START_TEST(a_dead_shard_keeps_only_half_of_the_spare_threads)
{
	static struct job jobs[KEEL_WORKER_SPARES_MAX / 2 + 10];
	const size_t n = KEEL_COUNT(jobs);

	site_serve(0, 0);
	for (size_t i = 0; i < n; i++) {
		jobs[i] = (struct job){ { .run = job_run, .done = job_done, .back = box }, &anna, 1 };
		keel_worker_submit(site_workers(0), KEEL_WORKER_QUICK, &jobs[i].job);
	}
	AWAIT(jobs_count(jobs, n, -EAGAIN) >= 10);
	site_serve(0, BOTH);
	for (size_t i = 0; i < n; i++)
		while (jobs[i].job.done)
			event_base_loop(base, EVLOOP_ONCE);
	ck_assert_uint_eq(jobs_count(jobs, n, 0), n - 10);
}
END_TEST

START_TEST(a_call_without_a_replica_is_refused_after_the_timeout)
{
	struct store_message entry;

	site_stop();
	site_start(0, 30);
	ck_assert_int_eq(message_try(0, &anna, 10, &entry), -EAGAIN);
}
END_TEST

START_TEST(an_event_on_another_thread_aborts)
{
	site_drain(); /* the hosts' threads are running */
	mail_router_review(site_mail(0));
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_loop_test(tc, commands_give_their_results, 0, 2);
	tcase_add_test(tc, a_delivery_takes_two_requests);
	tcase_add_test(tc, a_large_read_continues_at_other_replicas);
	tcase_add_loop_test(tc, a_lost_reply_is_unknown_for_a_change_and_repeated_for_a_read, 0, 3);
	tcase_add_test(tc, a_node_that_is_stopping_refuses_commands_without_effect);
	tcase_add_test(tc, a_synced_read_never_goes_back);
	tcase_add_test(tc, a_message_known_from_elsewhere_is_found_at_a_replica_that_lags);
	tcase_add_loop_test(tc, a_delivery_to_two_shards_is_returned_with_its_body, 0, 2);
	tcase_add_loop_test(tc, addresses_resolve_across_shards, 0, 2);
	tcase_add_loop_test(tc, a_new_account_has_its_properties_and_a_revision, 0, 2);
	tcase_add_loop_test(tc, an_update_happens_once, 0, 2);
	tcase_add_test(tc, a_listing_is_whole_and_sorted_although_the_map_is_behind);
	tcase_add_loop_test(tc, edits_that_fail_in_a_later_shard_are_unknown, 0, 2);
	tcase_add_test(tc, a_dead_shard_leaves_workers_for_the_others);
	tcase_add_test(tc, a_dead_shard_keeps_only_half_of_the_spare_threads);
	tcase_add_test(tc, a_call_without_a_replica_is_refused_after_the_timeout);
	tcase_add_test_raise_signal(tc, an_event_on_another_thread_aborts, SIGABRT);
	return suite_run("mail_router", tc);
}

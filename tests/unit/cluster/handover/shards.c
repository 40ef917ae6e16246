// SPDX-License-Identifier: GPL-2.0-or-later
/* The hand-over backend as a whole: exactly once, and no body that leaks or dangles. */
#include "tests/unit/cluster/handover/traffic.h"

START_TEST(one_shard_uses_no_new_command)
{
	struct message *message;

	start(0, 1);
	site.busy = 1;
	message = message_new(1, QUEUE, BIT(ACCOUNTS) - 1);
	message->deliveries->account = (struct store_id){ { 0 } };
	message_deliver(message);
	ck_assert_uint_eq(inbox_count(QUEUE), 1);
	site_verify();
	ck_assert_uint_lt(site.version, 3);
}
END_TEST

START_TEST(each_shard_stores_one_copy)
{
	const uint64_t late = node_metric.handover_late;

	start(0, 4);
	message_deliver(message_new(0, first_of(1), accounts_of(1)));
	ck_assert_uint_lt(site.version, 3);
	message_deliver(message_new(1, first_of(1), BIT(ACCOUNTS + 1) - 1));
	ck_assert(node_metric.handover_late > late || !hidden_count(STORE_OUTBOX));
	await(!hidden_count(STORE_OUTBOX));
	for (size_t i = 0; i < site.shards; i++)
		ck_assert_uint_eq(body_count(i), i == 1 ? 2 : 1);
	ck_assert(hidden_count(STORE_QUEUE) == 1 && !inbox_count(QUEUE));
	site_verify();
}
END_TEST

START_TEST(a_dead_destination_delays_no_other)
{
	start(0, 4);
	site.down = BIT(1);
	for (size_t i = 0; i < 30; i++)
		message_submit(message_new(0, first_of(0), BIT(first_of(1)) | BIT(first_of(2))));
	await(!pending[0] && inbox_count(first_of(2)) == 30 && hidden_count(STORE_OUTBOX) == 30);
	site.leads[1] = UINT32_MAX; /* both nodes set the one gauge */
	await(node_metric.handover_waiting == 30);
	ck_assert(!messages->submit.call.error && !inbox_count(first_of(1)));
	site_verify();
}
END_TEST

/* A small message that its destination refuses, and a large one that only times out. */
START_TEST(a_stuck_message_delays_no_other)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer rows = { 0 };
	const struct handover_stuck *stuck;

	start(0, 2);
	large_lines = _i ? LARGE_LINES : 0;
	site.refusal = _i ? -ETIMEDOUT : -EINVAL;
	for (size_t i = 0; i < 10; i++)
		message_submit(message_new(0, first_of(0), BIT(first_of(1))));
	await(!pending[0] && inbox_count(first_of(1)) == 9 && hidden_count(STORE_OUTBOX) == 1);
	await(!handover_stuck_list(site.mail[0], &rows) && rows.len);
	stuck = (const void *)rows.data;
	ck_assert_str_eq(stuck->recipient, accounts[first_of(1)].address);
	ck_assert(rows.len == sizeof(*stuck) && stuck->count == 1 && stuck->error == site.refusal);
	site_restart(0, node_await);
	message_deliver(message_new(0, first_of(0), BIT(first_of(1))));
	await(inbox_count(first_of(1)) == 10);
	site_split(accounts[first_of(1)].bucket);
	site_verify();
}
END_TEST

START_TEST(a_repeat_is_no_trouble)
{
	struct handover_trouble trouble = { 0 };

	start(0, 1);
	trouble_note(&trouble, NULL, 0, -EEXIST, 1);
	trouble_note(&trouble, NULL, 0, -EEXIST, 2);
	ck_assert_int_eq(trouble.error, 0);
}
END_TEST

START_TEST(a_dsn_commits_with_its_expunge)
{
	KEEL_AUTO_FREE struct store_message *entries = NULL;
	const struct store_account queue = store_hidden_account(STORE_QUEUE, 2048);
	struct message *dsn;

	start(0, 2);
	message_deliver(message_new(0, first_of(1), BIT(QUEUE)));
	dsn = message_new(0, first_of(0), 0);
	dsn->submit.command = MAIL_EXPUNGE;
	dsn->submit.account = &queue;
	dsn->submit.n_messages = inbox_list(&queue, &entries);
	dsn->submit.messages = entries;
	messages->found[QUEUE] = (int)dsn->submit.n_messages;
	message_deliver(dsn);
	ck_assert_uint_eq(hidden_count(STORE_QUEUE), 0);
	site_verify();
}
END_TEST

static int mailbox_note(const struct store_mailbox *mailbox, void *out)
{
	if (!strcmp(mailbox->name, "New"))
		*(struct store_id *)out = mailbox->id;
	return 0;
}

/* _i: the home gets copies, or references. */
START_TEST(filings_are_resolved_at_the_home)
{
	const struct store_filing filings[] = { { "New", "word", .create = true }, { "Missing" }, { "New" } };
	struct store_delivery *deliveries;
	struct mail_list list = { .kind = MAIL_LIST_MAILBOXES, .each_mailbox = mailbox_note, .arg = &list.mailbox };
	struct message *message, *reply;
	size_t far;

	start(0, 2);
	site.full = _i ? BIT(0) : 0;
	far = first_of(0);
	reply = message_new(0, QUEUE, 0);
	mail_body_close(&reply->body);
	message = message_new(0, first_of(1), BIT(far));
	deliveries = message->deliveries;
	for (size_t i = 0; i < KEEL_COUNT(filings); i++) {
		deliveries[2 + i] = deliveries[1];
		deliveries[2 + i].filing = &filings[i];
	}
	deliveries[5] = *reply->deliveries;
	deliveries[5].account = (struct store_id){ { 0 } };
	deliveries[5].message = "message 0\r\n";
	deliveries[5].message_len = deliveries[5].size;
	message->submit.n_deliveries = 6;
	message_deliver(message);
	await(!hidden_count(STORE_OUTBOX) && hidden_count(STORE_REFERENCES) == (uint64_t)_i);
	ck_assert_uint_eq(hidden_count(STORE_HOLDS), (uint64_t)_i);
	list.account = &accounts[far];
	ck_assert_int_eq(mail_list(site.mail[1], &list), MAIL_DONE);
	list.kind = MAIL_LIST_MESSAGES;
	ck_assert(mail_list(site.mail[1], &list) == MAIL_DONE && list.n == 1);
	ck_assert(entry_read(list.account, list.messages, far) == message &&
		  list.messages->flags == 1u << STORE_KEYWORD_SHIFT);
	entries_change(list.account, MAIL_EXPUNGE, list.messages, 1);
	free(list.messages);
	site_verify();
}
END_TEST

/* Two nodes perform one job, which sends a message to all accounts and to very many other servers. */
START_TEST(one_of_two_updates_delivers)
{
	const size_t n = getenv("OSNC_LONG") ? MAIL_TARGETS_MAX : 200;
	const struct store_account queue = store_hidden_account(STORE_QUEUE, 2048);
	KEEL_AUTO_FREE struct store_delivery *deliveries = calloc(n, sizeof(*deliveries));
	KEEL_AUTO_FREE struct store_message *job = NULL;

	start(0, 4);
	message_deliver(message_new(0, first_of(1), BIT(QUEUE)));
	ck_assert_uint_eq(inbox_list(&queue, &job), 1);
	for (size_t node = 0; node < SITE_NODES; node++) {
		struct message *post = message_new(node, 0, BIT(ACCOUNTS + 1) - 1);

		post->deliveries[QUEUE].account = (struct store_id){ { 0 } };
		for (size_t i = 0; !node && i < n; i++)
			deliveries[i] = post->deliveries[i % 2 ? QUEUE : i / 2 % ACCOUNTS];
		post->submit.command = MAIL_UPDATE;
		post->submit.account = &queue;
		post->submit.messages = job;
		post->submit.n_messages = 1;
		post->submit.deliveries = deliveries;
		post->submit.n_deliveries = n;
		message_submit(post);
	}
	await(!pending[0] && !pending[1] && !hidden_count(STORE_OUTBOX));
	ck_assert_int_eq(messages[1].submit.call.error + messages[2].submit.call.error, -ENOENT);
	ck_assert_uint_eq(hidden_count(STORE_QUEUE), n / 2);
	for (size_t i = 0; i < ACCOUNTS; i++)
		ck_assert_uint_eq(inbox_count(i), (n / 2 + ACCOUNTS - 1 - i) / ACCOUNTS + (i == first_of(1)));
}
END_TEST

START_TEST(the_check_finds_leaked_and_dangling_bodies)
{
	KEEL_AUTO_FREE struct store_message *holds = NULL, *references = NULL, *entries = NULL;
	struct store_account holder, home;
	struct handover_findings findings;
	const struct store_account *account;
	struct mail_read read;

	start(0, 2);
	site.full = BIT(0);
	account = &accounts[first_of(0)];
	message_deliver(message_new(0, first_of(0), 0));
	message_deliver(message_new(0, first_of(0), 0));
	await(!hidden_count(STORE_OUTBOX));
	findings = site_check();
	ck_assert(findings.holds == 2 && findings.references == 2 && !findings.leaked && !findings.dangling);
	ck_assert_uint_eq(inbox_list(account, &entries), 2);
	holder = store_hidden_account(STORE_HOLDS, store_reference_of(&entries->body).bucket);
	home = store_hidden_account(STORE_REFERENCES, account->bucket);
	ck_assert(inbox_list(&holder, &holds) == 2 && inbox_list(&home, &references) == 2);
	entries_change(&holder, MAIL_EXPUNGE, &holds[0], 1);
	entries_change(&home, MAIL_EXPUNGE, &references[1], 1);
	entries_change(account, MAIL_EXPUNGE, &entries[1], 1);
	findings = site_check();
	ck_assert(findings.leaked == 1 && findings.dangling == 1);
	read = (struct mail_read){ .account = account, .mailbox = account->id, .lsn = entries->lsn };
	mail_read_open(site.mail[0], &read);
	ck_assert_int_eq(read.call.error, -EBADMSG);
}
END_TEST

static void client_step(void)
{
	static const enum mail_command commands[] = { MAIL_COPY, MAIL_MOVE, MAIL_EXPUNGE };
	KEEL_AUTO_FREE struct store_message *entries = NULL;
	const size_t i = roll(ACCOUNTS), n = inbox_list(&accounts[i], &entries), command = roll(3);
	struct store_message *entry = n ? &entries[roll((unsigned)n)] : NULL;

	if (!entry)
		return;
	entry_read(&accounts[i], entry, i)->found[i] += (int)command - 1;
	entries_change(&accounts[i], commands[command], entry, 1);
}

static void fault_step(void)
{
	const uint16_t at = (uint16_t)(1 + roll(STORE_BUCKETS - 1));
	const size_t account = roll(ACCOUNTS);
	struct handover_findings findings;

	switch (roll(8)) {
	case 0:
		if (site.shards < SITE_SHARDS_MAX && store_range(site.stores[site_shard(at)]).first != at)
			site_split(at);
		break;
	case 1:
		site_restart(roll(SITE_NODES), node_await);
		break;
	case 2:
		site.leads[roll(SITE_NODES)] = roll(256) | roll(256);
		break;
	case 3:
		site.down = roll(2) ? BIT(roll(SITE_SHARDS_MAX)) : 0;
		break;
	case 4:
		site.full = BIT(roll(SITE_SHARDS_MAX));
		site.busy = roll(256) & roll(256);
		break;
	case 5:
		if (!(removed & BIT(account)) && !roll(3)) {
			account_edit(account, MAIL_EDIT_ACCOUNT_REMOVE);
			removed |= BIT(account);
		}
		break;
	default:
		findings = site_check();
		ck_assert(!findings.leaked && !findings.dangling);
	}
}

START_TEST(each_recipient_gets_one_copy_through_faults)
{
	start((unsigned)_i, 1 + _i % 4);
	site.faults = 20;
	large_lines = _i % 2 ? 0 : LARGE_LINES;
	site.leads[1] = UINT32_MAX;
	site.busy = BIT(1);
	while (sent < MESSAGES) {
		static const struct store_filing filing = { "Missing", "word" };
		struct message *message =
			message_new(roll(SITE_NODES), roll(ACCOUNTS + 1),
				    roll(BIT(ACCOUNTS + 1)) & roll(BIT(ACCOUNTS + 1)) & roll(BIT(ACCOUNTS + 1)));
		struct store_delivery *filed = &message->deliveries[roll((unsigned)message->submit.n_deliveries)];

		filed->filing = filed->queued ? NULL : &filing;
		message_submit(message);
		if (!roll(4))
			site_publish();
		if (!roll(2))
			client_step();
		if (!roll(10)) {
			site_publish();
			fault_step();
		}
		loop_run();
	}
	site_verify();
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("shards");

	if (!getenv("OSNC_VERBOSE"))
		keel_log_to_fd(open("/dev/null", O_WRONLY | O_CLOEXEC));
	tcase_add_checked_fixture(tc, NULL, teardown);
	tcase_add_test(tc, one_shard_uses_no_new_command);
	tcase_add_test(tc, each_shard_stores_one_copy);
	tcase_add_test(tc, a_dead_destination_delays_no_other);
	tcase_add_loop_test(tc, a_stuck_message_delays_no_other, 0, 2);
	tcase_add_test(tc, a_repeat_is_no_trouble);
	tcase_add_test(tc, a_dsn_commits_with_its_expunge);
	tcase_add_loop_test(tc, filings_are_resolved_at_the_home, 0, 2);
	tcase_add_test(tc, one_of_two_updates_delivers);
	tcase_add_test(tc, the_check_finds_leaked_and_dangling_bodies);
	tcase_add_loop_test(tc, each_recipient_gets_one_copy_through_faults, 1, getenv("OSNC_LONG") ? 41 : 3);
	return suite_run("handover_shards", tc);
}

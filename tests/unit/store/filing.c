// SPDX-License-Identifier: GPL-2.0-or-later
/* Deliveries by name, and deliveries with their own messages. */
#include <errno.h>
#include <stdio.h>

#include "porcupined/store/store.h"
#include "tests/unit/keel/suite.h"
#include "tests/unit/store/box.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define JUNK 4u
#define KEYWORD(i) (1u << (STORE_KEYWORD_SHIFT + (i)))
#define FILING(...) filed(&(struct store_filing){ __VA_ARGS__ })
#define SEND(...) \
	send_all((struct store_delivery[]){ __VA_ARGS__ }, KEEL_COUNT(((struct store_delivery[]){ __VA_ARGS__ })))

static struct store_message reports[8];
static struct store_mailbox found;
static const char *summary;

static struct store_delivery filed(const struct store_filing *filing)
{
	return (struct store_delivery){ a.id,
					a.bucket,
					.size = 4,
					.return_path = "from@example.org",
					.delivered_to = a.address,
					.filing = filing };
}

static struct store_txn *txn_of(const struct store_delivery *deliveries, size_t n)
{
	struct store_txn *txn = begin();
	struct store_body *body;

	ck_assert(!store_body_new(f.store, &body) && !store_body_append(body, "text", 4));
	ck_assert_int_eq(store_txn_deliver(txn, &body, deliveries, n), 0);
	store_txn_report(txn, reports, n < KEEL_COUNT(reports) ? n : 0);
	return txn;
}

static void send_all(const struct store_delivery *deliveries, size_t n)
{
	struct store_txn *txn = txn_of(deliveries, n);

	ck_assert_int_eq(store_commit_wait(f.store, &txn), 0);
}

static int mailbox_match(const struct store_mailbox *mailbox, void *name)
{
	found = *mailbox;
	return !strcmp(mailbox->name, name);
}

static int mailbox_count(const struct store_mailbox *mailbox, void *n)
{
	++*(size_t *)n;
	return 0;
}

static void mailbox_find(const char *name)
{
	ck_assert_msg(store_each_mailbox(f.store, &a.id, mailbox_match, (void *)name) == 1, "no %s", name);
}

/* summary has "NAME:MESSAGES " for every mailbox. */
static void check_summary(void)
{
	size_t n = 0;
	char name[64];

	ck_assert(!store_each_mailbox(f.store, &a.id, mailbox_count, &n));
	for (const char *at = summary; *at; at = strchr(at, ' ') + 1, n--) {
		const size_t count = strtoul(strchr(at, ':') + 1, NULL, 10);

		snprintf(name, sizeof(name), "%.*s", (int)strcspn(at, ":"), at);
		mailbox_find(name);
		ck_assert_msg(found.usage.messages == count && found.uidnext == count + 1 && found.uidvalidity, "%s",
			      at);
		for (size_t i = 0; i < count; i++) {
			const struct store_message message = message_at(&found.id, i, count);

			reads(&message, "text");
		}
	}
	ck_assert_uint_eq(n, 0);
}

static void expect(const char *text)
{
	summary = text;
	check_summary();
}

static int name_print(const char *name, void *text)
{
	return keel_buffer_printf(text, "%s ", name);
}

static void ignore(void *arg, int error)
{
}

START_TEST(a_missing_mailbox_is_inbox)
{
	const struct store_mailbox work = make_mailbox("Work");
	struct store_mailbox late = { .name = "Late" };
	struct store_txn *txns[] = { begin(), begin(),
				     txn_of((struct store_delivery[]){ FILING("Work"), FILING("Late") }, 2) };

	SEND(FILING("Work"), FILING("work"));
	expect("INBOX:1 Work:1 ");
	ck_assert(!store_txn_mailbox_remove(txns[0], &a, &work.id) && !store_txn_mailbox(txns[1], &a, &late));
	commit_together(f.store, txns, KEEL_COUNT(txns), ignore, NULL);
	SEND(FILING("Work/"));
	expect("INBOX:3 Late:1 ");
	whatever_comes(check_summary);
}
END_TEST

START_TEST(a_name_may_be_in_modified_utf7)
{
	make_mailbox("B\xc3\xbcro&Co");
	make_mailbox("R&-D");
	make_mailbox("R&D");
	SEND(FILING("B&APw-ro&-Co"), FILING("R&-D"), FILING("B&APw"));
	expect("B\xc3\xbcro&Co:1 INBOX:1 R&-D:1 R&D:0 ");
}
END_TEST

START_TEST(create_adds_levels_and_one_subscription)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer names = { 0 };

	SEND(FILING("inbox/A/B", .create = true), FILING("INBOX/A"), FILING("INBOX/A/B/", .create = true));
	SEND(FILING("INBOX/A/B", .create = true));
	SEND(FILING("a//b", .create = true), FILING("/a", .create = true), FILING("a\r\nb", .create = true),
	     FILING("\xff", .create = true), FILING("\1x", .create = true), FILING("Inbox", .create = true));
	expect("INBOX:1 INBOX/A:1 INBOX/A/B:2 ");
	whatever_comes(check_summary);
	ck_assert(!store_each_subscription(f.store, &a.id, name_print, &names));
	ck_assert_str_eq(keel_buffer_text(&names), "INBOX/A/B ");
}
END_TEST

START_TEST(one_mailbox_gets_one_copy_with_all_flags)
{
	struct store_delivery seen = FILING("Gone", "Two \\Seen bad( one");

	seen.flags = STORE_SEEN;
	make_mailbox("Work");
	SEND(FILING(NULL, " one"), filed(NULL), seen, FILING("Work", "TWO"));
	expect("INBOX:1 Work:1 ");
	ck_assert(!reports[0].lsn && !reports[2].lsn);
	ck_assert_uint_eq(reports[1].flags, STORE_SEEN | KEYWORD(0) | KEYWORD(1));
	ck_assert_uint_eq(reports[3].flags, KEYWORD(1));
}
END_TEST

START_TEST(keywords_beyond_the_limit_are_dropped)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	static char names[STORE_KEYWORDS][STORE_KEYWORD_MAX];
	struct store_message_extras extras;

	for (unsigned i = 0; i <= STORE_KEYWORDS; i++) {
		keel_buffer_printf(&text, "k%u ", i);
		if (i % 256)
			continue;
		SEND(FILING(NULL, keel_buffer_text(&text)));
		keel_buffer_clear(&text);
	}
	SEND(FILING(NULL, "more k1023"));
	ck_assert(!store_keywords(f.store, &a.id, names) && !strcmp(names[1023], "k1023"));
	ck_assert(!store_message_extras(f.store, &a.id, reports->lsn, &extras));
	ck_assert(!reports->flags && extras.keywords.bits[127] == 0x80 && !extras.keywords.bits[126]);
}
END_TEST

START_TEST(a_use_goes_where_imap_shows_it)
{
	struct store_mailbox assigned = { .name = "Bin" };
	struct store_txn *txn = begin();

	make_mailbox("spam");
	SEND(FILING("Junk", .uses = JUNK, .create = true));
	make_mailbox("Junk");
	SEND(FILING("Junk", .uses = JUNK));
	expect("INBOX:0 spam:2 Junk:0 ");
	ck_assert(!store_txn_mailbox(txn, &a, &assigned) &&
		  !store_txn_attribute(txn, &a, &assigned.id, STORE_ATTRIBUTE_USES, JUNK));
	ck_assert(!store_commit_wait(f.store, &txn));
	SEND(FILING("Junk", .uses = JUNK), FILING("Old", .uses = 1, .create = true), FILING(.uses = 1));
	expect("INBOX:0 spam:2 Junk:0 Bin:1 Old:1 ");
	ck_assert_uint_eq(found.uses, 1);
}
END_TEST

START_TEST(a_removed_account_fails_nobody_else)
{
	struct store_account gone = fixture_account(&f, "b@example.org");
	struct store_delivery late = FILING("New", "word", .create = true);
	struct store_txn *txn = begin();

	ck_assert(!store_txn_account_remove(txn, &gone) && !store_commit_wait(f.store, &txn));
	late.account = gone.id;
	late.bucket = gone.bucket;
	SEND(late, FILING("New", .create = true), late);
	expect("INBOX:0 New:1 ");
	whatever_comes(check_summary);
	ck_assert_int_eq(store_each_mailbox(f.store, &gone.id, mailbox_match, "New"), 0);
}
END_TEST

static void check_own(void)
{
	static const char *const texts[] = { "text", "reply", "reply" };

	for (size_t i = 0; i < 3; i++) {
		const struct store_message message = message_at(&a.id, i, 3);

		reads(&message, texts[i]);
	}
}

START_TEST(own_messages_follow_the_body)
{
	struct store_delivery own = filed(NULL);

	own.message = "reply";
	own.message_len = 5;
	SEND(own, FILING("Missing"));
	SEND(own);
	whatever_comes(check_own);
}
END_TEST

START_TEST(a_body_is_read_back_across_its_spill_file)
{
	static uint8_t text[600000], got[sizeof(text)];
	KEEL_CLEANUP(store_body_free) struct store_body *body = NULL;

	for (size_t i = 0; i < sizeof(text); i++)
		text[i] = (uint8_t)(i % 251);
	ck_assert(!store_body_new(f.store, &body));
	for (size_t at = 0; at < sizeof(text); at += 1000)
		ck_assert(!store_body_append(body, text + at, 1000));
	ck_assert(!store_body_read(body, 7, got, sizeof(text) - 7) && !memcmp(got, text + 7, sizeof(text) - 7));
	ck_assert(!store_body_read(body, sizeof(text) - 1, got, 1) && *got == text[sizeof(text) - 1]);
	ck_assert_int_eq(store_body_read(body, sizeof(text), got, 1), -EINVAL);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("filing");

	keel_log_set_level(KEEL_LOG_ERROR);
	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, a_missing_mailbox_is_inbox);
	tcase_add_test(tc, a_name_may_be_in_modified_utf7);
	tcase_add_test(tc, create_adds_levels_and_one_subscription);
	tcase_add_test(tc, one_mailbox_gets_one_copy_with_all_flags);
	tcase_add_test(tc, keywords_beyond_the_limit_are_dropped);
	tcase_add_test(tc, a_use_goes_where_imap_shows_it);
	tcase_add_test(tc, a_removed_account_fails_nobody_else);
	tcase_add_test(tc, own_messages_follow_the_body);
	tcase_add_test(tc, a_body_is_read_back_across_its_spill_file);
	return suite_run("store_filing", tc);
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* What becomes of a message: which entries leave the queue, and who is told. The store and the lists of entries are this file's own. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "porcupined/auth/address.h"
#include "porcupined/outbound/dispatch.h"
#include "porcupined/node/metrics.h"
#include "porcupined/queue/queue.h"
#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/cleanup.h"

struct node_metrics node_metric;

static struct rules rules = { .hostname = "mx.here.example",
			      .queue = { .retry_first = 300, .retry_most = 3600, .give_up_after = 86400 } };
static struct node node = { .queue.id.octet = { 9 } };
static struct outbound o = { .node = &node, .rules = &rules };
static int resolved, domain, committed; /* what the store says: 0 or -errno */
static uint64_t age;                    /* of the message */
static char done[512];                  /* what was done, in order */

static void note(const char *what, uint64_t which)
{
	const size_t len = strlen(done);

	snprintf(done + len, sizeof(done) - len, "%s%s %llu", len ? ", " : "", what, (unsigned long long)which);
}

int address_parse(const char *text, bool keep_detail, char out[ADDRESS_MAX])
{
	strcpy(out, text);
	return 0;
}

int store_resolve(struct store *store, const char *address, struct store_id *out, uint16_t *buckets, uint64_t *quotas,
		  size_t *n)
{
	out[0] = (struct store_id){ { 1 } };
	buckets[0] = 0;
	*n = 1;
	return resolved;
}

int store_domain_find(struct store *store, const char *name)
{
	return domain;
}

int store_reader_open(struct store *store, const struct store_message *message, struct store_reader **out)
{
	return -ENOENT;
}

ssize_t store_reader_next(struct store_reader *reader, bool may_block, const uint8_t **data)
{
	return 0;
}

void store_reader_free(struct store_reader **reader)
{
}

int store_body_new(struct store *store, struct store_body **out)
{
	return 0;
}

int store_body_append(struct store_body *body, const void *data, size_t n)
{
	return 0;
}

void store_body_free(struct store_body **body)
{
}

int store_txn_new(struct store *store, struct store_txn **out)
{
	return 0;
}

int store_txn_deliver(struct store_txn *txn, struct store_body **body, const struct store_delivery *deliveries,
		      size_t n)
{
	note("report to", deliveries[0].account.octet[0]);
	return 0;
}

int store_txn_expunge(struct store_txn *txn, const struct store_account *account, const struct store_message *message)
{
	note("expunge", message->lsn);
	return 0;
}

int store_txn_flags(struct store_txn *txn, const struct store_account *account, const struct store_message *message,
		    uint32_t flags)
{
	note("flags", flags);
	return 0;
}

/* An operator has just held it. */
int store_message_find(struct store *store, const struct store_id *mailbox, uint64_t lsn, struct store_message *out)
{
	*out = (struct store_message){ .flags = QUEUE_HELD };
	return 0;
}

void store_txn_free(struct store_txn **txn)
{
}

void store_commit(struct store *store, struct store_txn **txn, void (*after)(void *arg, int error), void *arg)
{
	after(arg, committed);
}

void keel_post_send(struct keel_post_box *box, struct keel_post *post)
{
	post->run(post);
}

uint64_t dispatch_now(void)
{
	return 1000;
}

void dispatch_soon(struct outbound *out)
{
}

void dispatch_remove(struct outbound *out, struct item *item)
{
	note("gone", item->message.lsn);
}

void dispatch_release(struct item *item, uint64_t due)
{
	note("again in", due - 1000);
}

/* Two recipients of a message: what is done after these outcomes. */
static const char *after(enum smtp_fate first, enum smtp_fate second, const char *sender)
{
	static struct item a, b;
	struct item *items[] = { &a, &b };
	const struct smtp_outcome outcomes[] = { { .fate = (uint8_t)first, .status = "5.1.1" },
						 { .fate = (uint8_t)second, .status = "4.2.0" } };

	free(a.said);
	free(b.said);
	a = b = (struct item){ .message.date = (uint64_t)time(NULL) - age,
			       .sender = (char *)sender,
			       .recipient = "x@far.example" };
	a.message.lsn = 1;
	b.message.lsn = 2;
	done[0] = '\0';
	srandom(4);
	settle(&o, items, outcomes, 2, "mx.far.example");
	ck_assert_uint_eq(o.settling, 0);
	return done;
}

START_TEST(each_gets_his_own)
{
	resolved = domain = committed = 0;
	ck_assert_str_eq(after(SMTP_FATE_TAKEN, SMTP_FATE_TAKEN, "anna@here.example"),
			 "expunge 1, expunge 2, gone 1, gone 2");
	ck_assert_str_eq(after(SMTP_FATE_REFUSED, SMTP_FATE_TAKEN, "anna@here.example"),
			 "report to 1, expunge 1, expunge 2, gone 1, gone 2");
	ck_assert_str_eq(after(SMTP_FATE_REFUSED, SMTP_FATE_TAKEN, ""), "expunge 1, expunge 2, gone 1, gone 2");
	rules.queue.retry_first = 1;
	ck_assert_str_eq(after(SMTP_FATE_LATER, SMTP_FATE_REFUSED, "anna@here.example"),
			 "again in 1, report to 1, expunge 2, gone 2");
}
END_TEST

START_TEST(who_is_told)
{
	domain = committed = 0;
	resolved = -ENOENT;
	ck_assert_str_eq(after(SMTP_FATE_REFUSED, SMTP_FATE_REFUSED, "late@here.example"),
			 "expunge 1, expunge 2, gone 1, gone 2");
	domain = -ENOENT;
	ck_assert_str_eq(after(SMTP_FATE_REFUSED, SMTP_FATE_REFUSED, "anna@was-here.example"),
			 "report to 9, expunge 1, expunge 2, gone 1, gone 2");
}
END_TEST

/* Nothing leaves the queue without a word because the store cannot say who the sender is. */
START_TEST(a_store_in_trouble)
{
	rules.queue.retry_first = 1;
	domain = committed = 0;
	resolved = -EIO;
	ck_assert_str_eq(after(SMTP_FATE_REFUSED, SMTP_FATE_REFUSED, "anna@here.example"), "again in 60, again in 60");
	resolved = -ENOENT;
	domain = -EIO;
	ck_assert_str_eq(after(SMTP_FATE_REFUSED, SMTP_FATE_REFUSED, "anna@here.example"), "again in 60, again in 60");
	resolved = domain = 0;
	committed = -ENOSPC;
	ck_assert_str_eq(after(SMTP_FATE_REFUSED, SMTP_FATE_REFUSED, "anna@here.example"),
			 "report to 1, expunge 1, expunge 2, again in 60, again in 60");
	/* a longer pause holds for whom the server would be asked about again */
	rules.queue.retry_first = 300;
	ck_assert_str_eq(after(SMTP_FATE_REFUSED, SMTP_FATE_TAKEN, "anna@here.example"),
			 "report to 1, expunge 1, expunge 2, again in 249, again in 60");
}
END_TEST

START_TEST(a_warning_leaves_the_other_flags)
{
	char wanted[64];

	resolved = domain = committed = 0;
	rules.queue.retry_first = rules.queue.warn_after = 1;
	snprintf(wanted, sizeof(wanted), "report to 1, flags %d, again in 1", QUEUE_HELD | QUEUE_WARNED);
	age = 2;
	ck_assert_ptr_nonnull(strstr(after(SMTP_FATE_LATER, SMTP_FATE_TAKEN, "anna@here.example"), wanted));
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_test(tc, each_gets_his_own);
	tcase_add_test(tc, who_is_told);
	tcase_add_test(tc, a_store_in_trouble);
	tcase_add_test(tc, a_warning_leaves_the_other_flags);
	return suite_run("settle", tc);
}

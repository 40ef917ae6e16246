// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/node/confined_task.h"
#include "tests/fuzz/link/core.h"
#include "tests/fuzz/link/input.h"
#include "tools/lib/keel/cleanup.h"

#define THIRD "third@third.example"
#define THIRD_TEXT "out-of-every-reach"
#define LARGE_LINES 60000 /* more than the first part of a read */

static char domain[32];
static struct store_account user, owner, third;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct store_account task_account; /* under the lock */
static pthread_t task_thread;
static atomic_bool is_stopping;

static void command_require(json_t *request)
{
	json_auto_t *answer = core_ask(request);

	keel_assert(answer);
}

static struct store_account account_find(const char *address)
{
	struct store_account account;
	struct mail_account find = { .address = address, .account = &account };

	if (mail_account(core_node()->mail, &find) != MAIL_DONE)
		abort();
	return account;
}

/* Sets the placeholder of the ID, and that of the bucket, which follows it. */
static struct store_account account_add(const char *name, const char *at, const char *password, enum placeholder id)
{
	char address[STORE_ADDRESS_MAX];
	struct store_account account;

	snprintf(address, sizeof(address), "%s@%s", name, at);
	command_require(json_pack("{s:s, s:s, s:s}", "verb", "user.add", "address", address, "password", password));
	account = account_find(address);
	placeholder_set(id, &account.id, sizeof(account.id));
	placeholder_set(id + 1, &account.bucket, sizeof(account.bucket));
	return account;
}

static void message_add(const struct store_account *account, const char *line, size_t lines, enum placeholder lsn)
{
	KEEL_CLEANUP(mail_body_close) struct mail_body body = { 0 };
	struct store_delivery delivery = { account->id, account->bucket, .return_path = "", .delivered_to = "" };
	struct store_message report;
	struct mail_submit submit = { .body = &body, .deliveries = &delivery, .n_deliveries = 1, .reports = &report };
	int ret = mail_body_open(core_node()->mail, &body);

	for (size_t i = 0; !ret && i < lines; i++)
		ret = mail_body_append(&body, line, strlen(line));
	delivery.size = body.size;
	if (ret || mail_submit(core_node()->mail, &submit) != MAIL_DONE)
		abort();
	placeholder_set(lsn, &report.lsn, sizeof(report.lsn));
}

static void mailbox_add(const struct store_account *account)
{
	struct mail_submit create = { .command = MAIL_MAILBOX_CREATE, .account = account, .name = "Work" };

	if (mail_submit(core_node()->mail, &create) != MAIL_DONE)
		abort();
	placeholder_set(PLACE_USER_MAILBOX, &create.mailbox, sizeof(create.mailbox));
}

static void third_add(void)
{
	char password[32];

	snprintf(password, sizeof(password), "%08x-%08x", arc4random(), arc4random());
	command_require(json_pack("{s:s, s:s}", "verb", "domain.add", "domain", strchr(THIRD, '@') + 1));
	third = account_add("third", strchr(THIRD, '@') + 1, password, PLACE_THIRD);
	message_add(&third, "Subject: " THIRD_TEXT "\r\n\r\n", 1, PLACE_THIRD_LSN);
	placeholder_set(PLACE_QUEUE, &core_node()->queue.id, sizeof(struct store_id));
}

void accounts_third_check(void)
{
	const struct store_account now = account_find(THIRD);
	struct mail_list list = { .kind = MAIL_LIST_MESSAGES, .account = &third, .mailbox = third.id };

	keel_assert(!strcmp(now.hash, third.hash) && now.flags == third.flags && now.quota == third.quota);
	if (mail_list(core_node()->mail, &list) != MAIL_DONE)
		abort();
	keel_assert(list.n && list.messages[0].uid == 1 && !list.messages[0].flags);
	free(list.messages);
}

/* The role has no command that reaches beyond its domain, such as one that writes a file. */
static void console_allow(void)
{
	json_auto_t *answer = core_ask(json_pack("{s:s, s:s, s:s, s:[s]}", "verb", "api_token.add", "name", domain,
						 "role", "domain-administrator", "domains", domain));
	const char *token = json_string_value(json_object_get(answer, "token"));

	keel_assert(token);
	placeholder_set(PLACE_TOKEN, token, strlen(token));
	command_require(json_pack("{s:s, s:s, s:s, s:[s]}", "verb", "role.set", "address", user.address, "role",
				  "domain-administrator", "domains", domain));
}

static void domain_remove(void)
{
	json_decref(core_ask(json_pack("{s:s, s:s}", "verb", "api_token.remove", "name", domain)));
	json_decref(core_ask(json_pack("{s:s, s:s, s:b}", "verb", "domain.remove", "domain", domain, "force", true)));
}

void accounts_renew(void)
{
	static unsigned generation;

	if (generation)
		domain_remove();
	else
		third_add();
	snprintf(domain, sizeof(domain), "%08x.example", ++generation);
	placeholder_set(PLACE_DOMAIN, domain, strlen(domain));
	command_require(json_pack("{s:s, s:s}", "verb", "domain.add", "domain", domain));
	user = account_add("user", domain, PASSWORD, PLACE_USER);
	owner = account_add("owner", domain, PASSWORD, PLACE_OWNER);
	command_require(
		json_pack("{s:s, s:s, s:s}", "verb", "share.add", "address", owner.address, "user", user.address));
	command_require(json_pack("{s:s, s:s+}", "verb", "list.create", "address", "list@", domain));
	console_allow();
	mailbox_add(&user);
	message_add(&user, "Subject: small\r\n\r\ntext\r\n", 1, PLACE_USER_LSN);
	message_add(&user, "line\r\n", LARGE_LINES, PLACE_LARGE_LSN);
	message_add(&owner, "Subject: shared\r\n\r\ntext\r\n", 1, PLACE_OWNER_LSN);
	pthread_mutex_lock(&lock);
	task_account = user;
	pthread_mutex_unlock(&lock);
}

/* libFuzzer would learn the secret from a traced comparison, and then store it in the user's own mail. */
__attribute__((no_sanitize("coverage"))) static bool bytes_contain(const uint8_t *data, size_t size, const char *secret)
{
	const size_t len = strlen(secret);
	const uint8_t *end = data + size;

	for (const uint8_t *at = data; (at = memchr(at, *secret, (size_t)(end - at))); at++) {
		size_t same = 0;

		while (same < len && at + same < end && at[same] == (uint8_t)secret[same])
			same++;
		if (same == len)
			return true;
	}
	return false;
}

void accounts_reply_check(const uint8_t *data, size_t size)
{
	keel_assert(!bytes_contain(data, size, THIRD_TEXT));
	keel_assert(!bytes_contain(data, size, third.hash));
	keel_assert(!bytes_contain(data, size, user.hash));
	keel_assert(!bytes_contain(data, size, owner.hash));
}

static void *tasks_run(void *unused)
{
	while (!is_stopping) {
		struct store_account account;
		struct confined_task task = { CONFINED_JOB, .account = &account };

		pthread_mutex_lock(&lock);
		account = task_account;
		pthread_mutex_unlock(&lock);
		confined_task_run(&task);
		keel_buffer_free(&task.reply);
	}
	return NULL;
}

void accounts_tasks_start(void)
{
	if (pthread_create(&task_thread, NULL, tasks_run, NULL))
		abort();
	pthread_detach(task_thread);
}

/* The core cancels the last one. */
void accounts_tasks_stop(void)
{
	is_stopping = true;
}

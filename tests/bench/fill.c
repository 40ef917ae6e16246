// SPDX-License-Identifier: GPL-2.0-or-later
/* Gives the accounts of a stopped node many messages, faster than any protocol could. */
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/store/store.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define WINDOW 2000 /* transactions that wait at once */
#define LINE 78
#define TEXT_SIZE (LINE * 16384)

static sem_t window;
static atomic_int failure;

static void commit_done(void *arg, int error)
{
	if (error)
		failure = error;
	sem_post(&window);
}

static int account_add(const struct store_account *account, void *accounts)
{
	return account->address[0] == 'u' ? keel_buffer_append(accounts, account, sizeof(*account)) : 0;
}

static int message_add(struct store *store, const struct store_account *account, uint64_t number, const char *text,
		       size_t len)
{
	char header[512];
	const int header_len = snprintf(header, sizeof(header),
					"From: sender@example.org\r\nTo: %s\r\nSubject: message %llu\r\n\r\n",
					account->address, (unsigned long long)number);
	const struct store_delivery delivery = { .account = account->id,
						 .bucket = account->bucket,
						 .size = (uint64_t)header_len + len,
						 .return_path = "sender@example.org",
						 .delivered_to = account->address };
	KEEL_CLEANUP(store_body_free) struct store_body *body = NULL;
	KEEL_CLEANUP(store_txn_free) struct store_txn *txn = NULL;
	int err = store_body_new(store, &body);

	if (!err)
		err = store_body_append(body, header, (size_t)header_len);
	if (!err)
		err = store_body_append(body, text, len);
	if (!err)
		err = store_txn_new(store, &txn);
	if (!err)
		err = store_txn_deliver(txn, &body, &delivery, 1);
	if (err)
		return err;
	sem_wait(&window);
	store_commit(store, &txn, commit_done, NULL);
	return failure;
}

/* xorshift64: neither compression nor deduplication finds anything in its output. */
static void noise_write(char *text, size_t len, uint64_t *state)
{
	for (size_t i = 0; i + sizeof(*state) <= len; i += sizeof(*state)) {
		*state ^= *state << 13;
		*state ^= *state >> 7;
		*state ^= *state << 17;
		memcpy(text + i, state, sizeof(*state));
	}
}

/* The sizes are uniform, between a half and one and a half of the mean. 'noise' is a seed, or 0 for letters. */
static int messages_add(struct store *store, const struct keel_buffer *accounts, uint64_t count, uint64_t mean,
			uint64_t noise)
{
	static char text[TEXT_SIZE];
	const struct store_account *rows = (const void *)accounts->data;
	unsigned seed = 1;
	int err = 0;

	for (size_t i = 0; i < TEXT_SIZE; i++)
		text[i] = (char)('a' + rand_r(&seed) % 26);
	for (size_t i = LINE - 2; i < TEXT_SIZE; i += LINE)
		memcpy(text + i, (const char[]){ '\r', '\n' }, 2);
	for (uint64_t number = 0; !err && number < count; number++) {
		const size_t len = ((mean / 2 + (size_t)rand_r(&seed) % mean) / LINE + 1) * LINE;
		const size_t at = (size_t)rand_r(&seed) % ((TEXT_SIZE - len) / LINE) * LINE;

		if (noise)
			noise_write(text + at, len, &noise);
		err = message_add(store, &rows[(size_t)rand_r(&seed) % (accounts->len / sizeof(*rows))], number,
				  text + at, len);
		if (!err && number % (8 * WINDOW) == 0)
			err = store_barrier(store); /* the store refuses mail while its index lags */
	}
	return err;
}

int main(int argc, char **argv)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 }, accounts = { 0 };
	struct store *store = NULL;
	struct store_config config;
	uint64_t count, mean, noise = 0;
	int err;

	if (argc == 5 && !keel_number_parse(argv[4], KEEL_DECIMAL, UINT64_MAX, &noise))
		argc--;
	if (argc != 4 || keel_number_parse(argv[2], KEEL_DECIMAL, UINT32_MAX, &count) ||
	    keel_number_parse(argv[3], KEEL_DECIMAL, TEXT_SIZE / 2, &mean) || !mean) {
		fputs("usage: bench-fill STORE MESSAGES BYTES [SEED]\n"
		      "Delivers messages of that mean size to the accounts that begin with u.\n"
		      "With SEED, their bodies are random bytes, which resemble packed mail on the disk.\n",
		      stderr);
		return 2;
	}
	sem_init(&window, 0, WINDOW);
	store_config_defaults(&config);
	config.create = false;
	err = store_open(argv[1], &config, &error, &store);
	if (!err)
		err = store_each_account(store, account_add, &accounts);
	if (!err && !accounts.len)
		keel_buffer_puts(&error, "no account begins with u");
	else if (!err)
		err = messages_add(store, &accounts, count, mean, noise);
	store_close(&store);
	if (!err)
		err = failure;
	if (!err && !error.len)
		return 0;
	fprintf(stderr, "bench-fill: %s\n", error.len ? keel_buffer_text(&error) : strerror(-err));
	return 1;
}

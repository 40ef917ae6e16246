// SPDX-License-Identifier: GPL-2.0-or-later
#include <arpa/nameser.h>
#include <check.h>
#include <stdio.h>

#include "porcupined/front/inbound/verification/dns_cache.h"
#include "porcupined/node/dns/records.h"
#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/cleanup.h"

#define BUFFER KEEL_CLEANUP(keel_buffer_free) struct keel_buffer

static struct dns_cache cache = { .lock = PTHREAD_MUTEX_INITIALIZER };
static uint8_t texts[1000] = "one\0two";

static void answer_add(const char *key, size_t len, uint32_t ttl)
{
	dns_cache_add(&cache, key, &(struct keel_buffer){ .data = texts, .len = len }, ttl, 0);
}

static bool answer_is_known(const char *key, size_t len, uint64_t now_ms)
{
	BUFFER records = { 0 };

	if (!dns_cache_find(&cache, key, now_ms, &records))
		return false;
	ck_assert_uint_eq(records.len, len);
	ck_assert(!len || !memcmp(records.data, texts, len));
	return true;
}

START_TEST(answers_expire)
{
	answer_add("TXT short", 8, 2);
	answer_add("TXT long", 0, 86400);
	answer_add("TXT never", 8, 0);
	ck_assert(answer_is_known("TXT short", 8, 1999));
	ck_assert(!answer_is_known("TXT short", 8, 2000));
	ck_assert(answer_is_known("TXT long", 0, 299999));
	ck_assert(!answer_is_known("TXT long", 0, 300000));
	ck_assert(!answer_is_known("TXT never", 8, 0));
	ck_assert(!answer_is_known("A short", 8, 0));
	answer_add("TXT short", 4, 3);
	ck_assert(answer_is_known("TXT short", 4, 2000));
}
END_TEST

START_TEST(oldest_answers_give_way)
{
	const size_t capacity = DNS_CACHE_BYTES / sizeof(texts);
	char key[32];

	for (size_t age = 2 * capacity; age; age--) {
		snprintf(key, sizeof(key), "TXT %zu", age);
		answer_add(key, sizeof(texts), 60);
	}
	for (size_t age = 1; age <= 2 * capacity; age++) {
		snprintf(key, sizeof(key), "TXT %zu", age);
		if (age < capacity / 3 || age > capacity)
			ck_assert_int_eq(answer_is_known(key, sizeof(texts), 0), age < capacity);
	}
}
END_TEST

#define HEADER(answers, authorities) "\0\0\x81\x80\0\0\0" answers "\0" authorities "\0\0"
#define TXT(ttl) "\0\0\x10\0\1" ttl "\0\2\1x"
#define CNAME(ttl) "\0\0\5\0\1" ttl "\0\1\0"
#define SOA(ttl, minimum) "\0\0\6\0\1" ttl "\0\x16\0\0serirefrretrexpi" minimum
#define THREE "\0\0\0\3"
#define SEVEN "\0\0\0\7"
#define RESPONSE(text) .response = (text), .len = sizeof(text) - 1

static const struct {
	const char *response;
	size_t len;
	uint32_t ttl;
} responses[] = {
	{ RESPONSE(HEADER("\1", "\0") TXT(SEVEN)), .ttl = 7 },
	{ RESPONSE(HEADER("\2", "\0") TXT(SEVEN) TXT(THREE)), .ttl = 3 },
	{ RESPONSE(HEADER("\2", "\0") CNAME(THREE) TXT(SEVEN)), .ttl = 3 },
	{ RESPONSE(HEADER("\0", "\1") SOA(SEVEN, THREE)), .ttl = 3 },
	{ RESPONSE(HEADER("\0", "\1") SOA(THREE, SEVEN)), .ttl = 3 },
	{ RESPONSE(HEADER("\1", "\1") CNAME(THREE) SOA(SEVEN, SEVEN)), .ttl = 3 },
	{ RESPONSE(HEADER("\1", "\0") CNAME(SEVEN)), .ttl = 0 },
	{ RESPONSE(HEADER("\1", "\0") TXT("\x80\0\0\7")), .ttl = 0 },
	{ RESPONSE(HEADER("\0", "\0")), .ttl = 0 },
};

START_TEST(ttl_of_a_response)
{
	const uint8_t *response = (const uint8_t *)responses[_i].response;

	ck_assert_uint_eq(records_ttl(response, responses[_i].len, ns_t_txt), responses[_i].ttl);
	for (size_t len = 0; len < responses[_i].len; len++)
		ck_assert_uint_eq(records_ttl(response, len, ns_t_txt), 0);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_test(tc, answers_expire);
	tcase_add_test(tc, oldest_answers_give_way);
	tcase_add_loop_test(tc, ttl_of_a_response, 0, KEEL_COUNT(responses));
	return suite_run("dns_cache", tc);
}

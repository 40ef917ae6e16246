// SPDX-License-Identifier: GPL-2.0-or-later
#include <check.h>
#include <errno.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/filter/dkim/ring.h"
#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/cleanup.h"

#define BUFFER KEEL_CLEANUP(keel_buffer_free) struct keel_buffer

/* RFC 8463 appendix A. The secret is the RFC's, in PKCS #8. */
#define RFC_SECRET                                                                                                     \
	"-----BEGIN PRIVATE KEY-----\nMC4CAQAwBQYDK2VwBCIEIJ1hsZ3v/VpguoRK9JLsLMREScVpezJpGXA7rAMcrn9g\n"              \
	"-----END PRIVATE KEY-----\n"
#define RFC_PUBLIC "11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo="
#define RFC_BODY_HASH "2jUSOH9NhtVGCQWNr9BrIAPreKQjO6Sn7XIkfJVOzv8="
#define RFC_MESSAGE                                                                                                    \
	"From: Joe SixPack <joe@football.example.com>\r\nTo: Suzie Q <suzie@shopping.example.net>\r\n"                 \
	"Subject: Is dinner ready?\r\nDate: Fri, 11 Jul 2003 21:00:37 -0700 (PDT)\r\n"                                 \
	"Message-ID: <20030712040037.46341.5F8J@football.example.com>\r\n\r\n"                                         \
	"Hi.\r\n\r\n"                                                                                                  \
	"We lost the game.  Are you hungry yet?\r\n\r\nJoe.\r\n"

static struct dkim_digest digest_of(const char *message, size_t split)
{
	struct dkim_digest digest = { 0 };
	struct dkim_reader reader;

	ck_assert_int_eq(dkim_reader_init(&reader), 0);
	dkim_reader_feed(&reader, message, split);
	dkim_reader_feed(&reader, message + split, strlen(message) - split);
	ck_assert_int_eq(dkim_reader_finish(&reader, &digest), 0);
	dkim_reader_exit(&reader);
	return digest;
}

static void base64_expect(const void *data, size_t n, const char *expected)
{
	BUFFER text = { 0 };

	keel_base64_write(data, n, &text);
	ck_assert_str_eq(keel_buffer_text(&text), expected);
}

static struct dkim_key rfc_key(void)
{
	struct dkim_key key;
	const char *why;

	ck_assert_int_eq(dkim_key_import(&key, "brisbane", RFC_SECRET, strlen(RFC_SECRET), 0, &why), 0);
	return key;
}

static const struct {
	const char *message, *fields, *body;
} forms[] = {
	/* RFC 6376 3.4.5, with names that are signed */
	{ "To: X\r\nCC : Y\t\r\n\tZ  \r\n\r\n C \r\nD \t E\r\n\r\n\r\n", "to:X\r\ncc:Y Z\r\n", " C\r\nD E\r\n" },
	{ "", "", "" },
	{ "Subject:\r\nX: y\r\nTo: \r\n \r\n", "subject:\r\nto:\r\n", "" },
	{ "To: a", "to:a\r\n", "" },
	{ "\r\n \r\n\t\r\n\r\n", "", "" },
	{ "\r\n\r\n \r\n.\r\nlast ", "", "\r\n\r\n.\r\nlast\r\n" },
	{ "To:\va\f\xa0\r\n\r\n\v\f\xa0\r\n", "to:\va\f\xa0\r\n", "\v\f\xa0\r\n" },
	{ "\r\na \rb\r\r\nc\n\r", "", "a \rb\r\r\nc\r\n\r\r\n" },
};

START_TEST(canonical_forms_at_every_split)
{
	uint8_t hash[DKIM_HASH_SIZE];

	ck_assert(EVP_Digest(forms[_i].body, strlen(forms[_i].body), hash, NULL, EVP_sha256(), NULL));
	if (!*forms[_i].body)
		base64_expect(hash, sizeof(hash), "47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="); /* 3.4.4 */
	for (size_t split = 0; split <= strlen(forms[_i].message); split++) {
		struct dkim_digest digest = digest_of(forms[_i].message, split);

		ck_assert_str_eq(keel_buffer_text(&digest.fields), forms[_i].fields);
		ck_assert_mem_eq(digest.body_hash, hash, sizeof(hash));
		keel_buffer_free(&digest.fields);
	}
}
END_TEST

static uint64_t body_digest(const uint8_t *text, size_t n, size_t step, bool simple, uint8_t hash[DKIM_HASH_SIZE])
{
	KEEL_CLEANUP(dkim_body_exit) struct dkim_body body;

	ck_assert_int_eq(dkim_body_init(&body), 0);
	body.simple = simple;
	for (size_t at = 0; at < n; at += step)
		dkim_body_feed(&body, text + at, step < n - at ? step : n - at);
	ck_assert_int_eq(dkim_body_finish(&body, hash), 0);
	return body.length;
}

/* Single bytes never form a run, and the forms above check their path. */
START_TEST(runs_hash_like_single_bytes)
{
	static const char *const oddities[] = { " ", " ", "\t", "\r", "\n", "\r\n", "\r\n", "\1", "\xa0" };
	uint8_t expected[DKIM_HASH_SIZE], hash[DKIM_HASH_SIZE];
	unsigned seed = 1;

	for (size_t round = 0; round < 1000; round++) {
		const size_t size = round % 100 ? round / 4 + 1 : 20000, gap = round % 200 ? 20 : 6000;
		BUFFER text = { 0 };

		while (text.len < size) {
			for (size_t letters = (size_t)rand_r(&seed) % gap; letters; letters--)
				keel_buffer_putc(&text, (uint8_t)('a' + letters % 26));
			for (int count = rand_r(&seed) % 4; count; count--)
				keel_buffer_puts(&text, oddities[(size_t)rand_r(&seed) % KEEL_COUNT(oddities)]);
		}
		ck_assert_uint_eq(body_digest(text.data, text.len, round % 2 ? 17 + round % 37 : text.len, _i, hash),
				  body_digest(text.data, text.len, 1, _i, expected));
		ck_assert_mem_eq(hash, expected, sizeof(hash));
	}
}
END_TEST

START_TEST(signature_of_rfc_8463)
{
	struct dkim_digest digest = digest_of(RFC_MESSAGE, 0);
	const struct dkim_key key = rfc_key();
	struct dkim_signer signer;
	BUFFER out = { 0 };

	base64_expect(digest.body_hash, DKIM_HASH_SIZE, RFC_BODY_HASH);
	keel_buffer_puts(&digest.fields,
			 "dkim-signature:v=1; a=ed25519-sha256; c=relaxed/relaxed; d=football.example.com; "
			 "i=@football.example.com; q=dns/txt; s=brisbane; t=1528637909; h=from : to : subject : date : "
			 "message-id : from : subject : date; bh=" RFC_BODY_HASH "; b=");
	ck_assert_int_eq(dkim_key_load(&key, &signer), 0);
	ck_assert_int_eq(dkim_sign_data(&signer, digest.fields.data, digest.fields.len, &out), 0);
	base64_expect(out.data, out.len,
		      "/gCrinpcQOoIfuHNQIbq4pgh9kyIK3AQUdt9OdqQehSwhEIug4D11BusFa3bT3FY5OsU7ZbnKELq+eXdp1Q1Dw==");
	out.len = 0;
	dkim_key_record(&key, false, &out);
	ck_assert_str_eq(keel_buffer_text(&out), "v=DKIM1; k=ed25519; p=" RFC_PUBLIC);
	EVP_PKEY_free(signer.key);
	keel_buffer_free(&digest.fields);
}
END_TEST

START_TEST(names_of_signed_fields)
{
	static const char front[] =
		"Delivered-To: a@b\r\nList-Unsubscribe: <a>,\r\n <b>\r\nList-Unsubscribe-Post: c\r\n";
	struct dkim_digest digest = digest_of(RFC_MESSAGE, 0);
	const struct dkim_key key = rfc_key();
	struct dkim_signer signer;
	BUFFER out = { 0 };

	ck_assert_int_eq(dkim_key_load(&key, &signer), 0);
	ck_assert_int_eq(
		dkim_sign(&signer, &(struct dkim_request){ &digest, front, strlen(front), "a.example", 7 }, &out), 0);
	ck_assert_ptr_eq(strstr(keel_buffer_text(&out),
				"DKIM-Signature: v=1; a=ed25519-sha256; c=relaxed/relaxed;\r\n"
				" d=a.example; s=brisbane; t=7;\r\n"
				" h=from:from:to:to:cc:subject:subject:date:date:reply-to:message-id:\r\n"
				" message-id:mime-version:content-type:content-transfer-encoding:\r\n"
				" content-disposition:list-unsubscribe:list-unsubscribe-post;\r\n"
				" bh=" RFC_BODY_HASH ";\r\n b="),
			 out.data);
	EVP_PKEY_free(signer.key);
	keel_buffer_free(&digest.fields);
}
END_TEST

static const char *const plain_authors[] = {
	"From: me@x.org",
	"From: me@x.org <me@x.org>",
	"fROM:<me@x.org>\r\n\r\nFrom: boss@x.org",
	"From : Me J. Doe <me@x.org> (boss@x.org)",
	"From: \"Doe, \\\"Me\\\" <boss@x.org>\"\r\n\t< me@x.org >",
	"From: (a (b) \\) c) \"me\"@x.org",
	"From: =?utf-8?q?J=C3=BC?= =?utf-8?b?YQ==?= J\xc3\xbc <me@x.org>",
	"Resent-From: boss@x.org\r\nX-From: boss@x.org\r\n From: boss@x.org\r\nFrom: me@x.org\r\n",
};

static const char *const doubtful_authors[] = {
	"To: me@x.org",
	"From:",
	"From: me",
	"From: <>",
	"From: me@",
	"From: @x.org",
	"From: me@x.org\r\nFrom: me@x.org",
	"FROM\t: boss@x.org\r\nFrom: me@x.org",
	"From\r\n : boss@x.org\r\nFrom: me@x.org",
	"From\v: boss@x.org\r\nFrom: me@x.org",
	"From\xc2\xa0: boss@x.org\r\nFrom: me@x.org",
	"X: y\rFrom: boss@x.org\r\nFrom: me@x.org",
	"text\r\nFrom: me@x.org",
	"From: me@x.org, boss@x.org",
	"From: me@x.org boss@x.org",
	"From: boss@x.org <me@x.org>",
	"From: my@x.org <me@x.org>",
	"From: <boss@x.org> <me@x.org>",
	"From: <me@x.org> boss",
	"From: boss, Me <me@x.org>",
	"From: boss: me@x.org;",
	"From: <@boss.org:me@x.org>",
	"From: boss me@x.org",
	"From: <boss me@x.org>",
	"From: boss(.)me@x.org",
	"From: me(boss)@x.org",
	"From: me @ x.org",
	"From: me@x.org(.)boss.org",
	"From: \"boss\".me@x.org",
	"From: me@x.org@y.org",
	"From: me@[127.0.0.1]",
	"From: \"me+<boss@x.org>\"@x.org",
	"From: me+=?utf-8?q?boss?=@x.org",
	"From: =?utf-8?q?<boss@x.org>?= <me@x.org>",
	"From: =?utf-8?q?\"?= <boss@x.org>, \" <me@x.org>",
	"From: =?utf-8?q?= (?= <boss@x.org>, ) <me@x.org>",
	"From: <me@x.org> (<boss@x.org>",
	"From: <me@x.org",
	"From: boss\\ <me@x.org>",
	"From: boss\x01 <me@x.org>",
};

START_TEST(authors)
{
	struct dkim_author author;
	char header[1100];

	for (size_t i = 0; i < KEEL_COUNT(plain_authors); i++)
		ck_assert_msg(!dkim_author_find(plain_authors[i], strlen(plain_authors[i]), &author) &&
				      !strcmp(author.local, "me") && !strcmp(author.domain, "x.org"),
			      "%s", plain_authors[i]);
	for (size_t i = 0; i < KEEL_COUNT(doubtful_authors); i++)
		ck_assert_msg(dkim_author_find(doubtful_authors[i], strlen(doubtful_authors[i]), &author), "%s",
			      doubtful_authors[i]);
	snprintf(header, sizeof(header), "From: \"%0990d\\\" <boss@x.org> (\" <me@x.org>", 0);
	ck_assert_str_eq(dkim_author_find(header, strlen(header), &author), "the From field is too long");
}
END_TEST

static void wrap_expect(size_t zeros, const char *end, const char *folded_end)
{
	struct dkim_wrap wrap = { 0 };
	char line[1100];
	BUFFER out = { 0 };

	snprintf(line, sizeof(line), "%0*d%s", (int)zeros, 0, end);
	dkim_wrap_feed(&wrap, line, strlen(line), &out);
	dkim_wrap_feed(&wrap, NULL, 0, &out);
	ck_assert_str_eq(keel_buffer_text(&out) + zeros, folded_end);
}

START_TEST(long_lines)
{
	wrap_expect(997, "a\r\nb", "a\r\nb");
	wrap_expect(997, "ab\r\n", "a\r\n b\r\n");
	wrap_expect(997, "ab", "a\r\n b");
	wrap_expect(990, " a \tbcdefgh\r\n", " a\r\n \tbcdefgh\r\n");
	wrap_expect(996, "\xe2\x82\xac\r\n", "\r\n \xe2\x82\xac\r\n");
}
END_TEST

START_TEST(records)
{
	const struct dkim_key key = rfc_key();

	ck_assert(dkim_key_matches(&key, "k = ed25519;h=sha1: sha256; s=email;t=y; n=; p= " RFC_PUBLIC " ; "));
	ck_assert(!dkim_key_matches(&key, "v=DKIM1; p=" RFC_PUBLIC));
	ck_assert(!dkim_key_matches(&key, "v=DKIM1; k=ed25519"));
	ck_assert(!dkim_key_matches(&key, "v=DKIM1; k=ed25519; p="));
	ck_assert(!dkim_key_matches(&key, "v=DKIM2; k=ed25519; p=" RFC_PUBLIC));
	ck_assert(!dkim_key_matches(&key, "\"v=DKIM1; k=ed25519; p=" RFC_PUBLIC));
	ck_assert(!dkim_key_matches(&key, "k=ed25519; h=sha1; p=" RFC_PUBLIC));
	ck_assert(!dkim_key_matches(&key, "k=ed25519; s=other; p=" RFC_PUBLIC));
}
END_TEST

START_TEST(rotation)
{
	static struct dkim_ring ring, copy;
	struct dkim_key key = rfc_key();
	BUFFER stored = { 0 };

	for (int i = 0; i < 20; i++) {
		snprintf(key.selector, sizeof(key.selector), "s%d", i);
		dkim_ring_add(&ring, &key);
		dkim_ring_activate(&ring, dkim_ring_named(&ring, key.selector), 0);
	}
	ck_assert_int_eq(dkim_ring_encode(&ring, &stored), 0);
	for (size_t n = 0; n < stored.len; n++)
		ck_assert_int_eq(dkim_ring_decode(&copy, stored.data, n), -EBADMSG);
	ck_assert_int_eq(dkim_ring_decode(&copy, stored.data, stored.len), 0);
	ck_assert(copy.n == DKIM_RING_KEYS && !strcmp(copy.keys->selector, "s4") && !copy.keys->secret_len);
	ck_assert_str_eq(dkim_ring_find(&copy, DKIM_ED25519, DKIM_ACTIVE)->selector, "s19");
	ck_assert(!dkim_key_is_expired(copy.keys, DKIM_RETIRED_SECONDS - 1));
	ck_assert_int_eq(dkim_key_generate(&key, DKIM_ED25519, DKIM_RETIRED_SECONDS), 0);
	dkim_ring_add(&copy, &key);
	ck_assert(copy.n == 2 && copy.keys[0].state == DKIM_ACTIVE && copy.keys[1].state == DKIM_PENDING);
}
END_TEST

START_TEST(related_domains_may_align)
{
	ck_assert(dkim_domains_may_align("example.org", "lists.example.org"));
	ck_assert(dkim_domains_may_align("a.b.example.org", "c.example.org"));
	ck_assert(!dkim_domains_may_align("example.org", "an-example.org") && !dkim_domains_may_align("org", "a.org"));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("dkim");
	TCase *tc = tcase_create("dkim");
	SRunner *runner;
	int failed;

	tcase_add_loop_test(tc, canonical_forms_at_every_split, 0, KEEL_COUNT(forms));
	tcase_add_loop_test(tc, runs_hash_like_single_bytes, 0, 2);
	tcase_add_test(tc, signature_of_rfc_8463);
	tcase_add_test(tc, names_of_signed_fields);
	tcase_add_test(tc, authors);
	tcase_add_test(tc, long_lines);
	tcase_add_test(tc, records);
	tcase_add_test(tc, related_domains_may_align);
	tcase_add_test(tc, rotation);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}

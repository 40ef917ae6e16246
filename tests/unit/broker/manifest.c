// SPDX-License-Identifier: GPL-2.0-or-later
/* Manifests and signature files, as text. */
#include "jvm-broker/broker/manifest.h"

#include <string.h>

#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/base64.h"

static struct keel_arena arena;
static struct keel_buffer out;

static void setup(void)
{
	keel_arena_init(&arena, 0);
	keel_buffer_init(&out, 0);
}

static void teardown(void)
{
	keel_arena_free(&arena);
	keel_buffer_free(&out);
}

#define ZEROS "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="

static const char *written(const char *old, const struct manifest_site *site, const char *const *names, size_t n)
{
	struct manifest_entry entries[8] = { 0 };

	for (size_t i = 0; i < n; i++)
		entries[i] = (struct manifest_entry){ names[i], (uint32_t)strlen(names[i]), { 0 } };
	keel_buffer_clear(&out);
	ck_assert_int_eq(manifest_write((const uint8_t *)old, strlen(old), site, entries, n, &arena, &out), 0);
	return keel_buffer_text(&out);
}

START_TEST(of_nothing)
{
	const struct manifest_site none = { 0 };
	const char *const names[] = { "a/B.class" };

	ck_assert_str_eq(written("", &none, names, 1),
			 "Manifest-Version: 1.0\r\n\r\nName: a/B.class\r\nSHA-256-Digest: " ZEROS "\r\n\r\n");
}
END_TEST

START_TEST(keeps_what_was_said)
{
	const struct manifest_site site = { "r.jar", "META-INF/X.SF", "0f" };
	const char *const names[] = { "b.txt", "a/B.class" };

	ck_assert_str_eq(
		written("Created-By: me\nManifest-Version: 2.0\nClass-Path: c/ p.zip\tone.jar p?.jar p#.jar tw\n o.jar\nno attribute\n"
			"DVM-Policy: old\nMulti-Release: true\n\n\n"
			"Name: a/B.class\nSHA1-Digest: xyz=\nJava-Bean: true\nSHA-256-Digest-de: u\n\n"
			"Sealed: nobody\n\n"
			"Name: a/\nSealed: true\n",
			&site, names, 2),
		"Manifest-Version: 2.0\r\nCreated-By: me\r\nMulti-Release: true\r\n"
		"Class-Path: r.jar c/ p.zip one.jar p?.jar p#.jar two.jar\r\nDVM-Removed-Signatures: META-INF/X.SF\r\nDVM-Policy: 0f\r\n\r\n"
		"Name: b.txt\r\nSHA-256-Digest: " ZEROS "\r\n\r\n"
		"Name: a/B.class\r\nJava-Bean: true\r\nSHA-256-Digest: " ZEROS "\r\n\r\n"
		"Name: a/\r\nSealed: true\r\n\r\n");
}
END_TEST

START_TEST(folds_lines)
{
	const struct manifest_site none = { 0 };
	static const char name[] =
		"a/very/long/name/of/a/class/that/does/not/fit/on/one/line/of/72/octets/and/not/on/two/lines/because/it/is/too/long/for/them/Indeed.class";
	const char *const names[] = { name };
	size_t longest = 0, whole = 0;

	for (const char *at = strstr(written("", &none, names, 1), "Name: "); *at; at += strcspn(at, "\r") + 2) {
		const size_t len = strcspn(at, "\r");

		longest = len > longest ? len : longest;
		whole += at[0] == ' ' ? len - 1 : 0;
	}
	ck_assert_uint_eq(longest, 72);
	ck_assert_uint_eq(whole, sizeof(name) - 1 - (72 - 6));
}
END_TEST

/* Of the octets as they stand, each section with the blank line behind it */
START_TEST(signs_every_section)
{
	static const char manifest[] =
		"Manifest-Version: 1.0\r\n\r\nName: a\r\nX: 1\r\n\r\nName: b\r\n c\r\nX: 2\r\n\r\n";
	static const struct {
		size_t from, len;
		const char *before;
	} digests[] = { { 0, sizeof(manifest) - 1, "SHA-256-Digest-Manifest: " },
			{ 0, 25, NULL }, /* folded */
			{ 25, 17, "Name: a\r\nSHA-256-Digest: " },
			{ 42, 21, "Name: b\r\n c\r\nSHA-256-Digest: " } };

	ck_assert_int_eq(manifest_sign((const uint8_t *)manifest, sizeof(manifest) - 1, &out), 0);
	for (size_t i = 0; i < sizeof(digests) / sizeof(digests[0]); i++) {
		uint8_t digest[DIGEST_SHA256_LEN];
		struct keel_buffer line;

		if (!digests[i].before)
			continue;
		keel_buffer_init(&line, 0);
		keel_buffer_puts(&line, digests[i].before);
		digest_sha256(manifest + digests[i].from, digests[i].len, digest);
		keel_base64_write(digest, sizeof(digest), &line);
		keel_buffer_puts(&line, "\r\n");
		ck_assert_ptr_nonnull(strstr(keel_buffer_text(&out), keel_buffer_text(&line)));
		keel_buffer_free(&line);
	}
	ck_assert_ptr_nonnull(strstr(keel_buffer_text(&out), "\r\nSHA-256-Digest-Manifest-Main-Attributes: "));
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, of_nothing);
	tcase_add_test(tc, keeps_what_was_said);
	tcase_add_test(tc, folds_lines);
	tcase_add_test(tc, signs_every_section);
	return suite_run("manifest", tc);
}

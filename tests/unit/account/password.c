// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/password.h"

#include <check.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"

START_TEST(hashes_and_verifies)
{
	char one[PASSWORD_HASH_MAX], two[PASSWORD_HASH_MAX];

	ck_assert_int_eq(password_hash("correct horse", 1, one), 0);
	ck_assert_int_eq(password_hash("correct horse", 1, two), 0);
	ck_assert_int_eq(strncmp(one, "$y$", 3), 0);
	ck_assert_str_ne(one, two); /* the salt */
	ck_assert_int_eq(password_import(one, 1, two), 0);
	ck_assert_str_eq(one, two);
	ck_assert_int_eq(password_verify(one, "correct horse"), 0);
	ck_assert_int_eq(password_verify(two, "correct horse"), 0);
	ck_assert_int_eq(password_verify(one, "correct hors"), -EACCES);
	ck_assert_int_eq(password_verify(one, ""), -EACCES);
}
END_TEST

START_TEST(default_cost)
{
	char hash[PASSWORD_HASH_MAX];

	ck_assert_int_eq(password_hash("x", 0, hash), 0);
	ck_assert_int_eq(strncmp(hash, "$y$j9T$", 7), 0); /* what /etc/shadow of this system has */
	ck_assert_int_eq(password_verify(hash, "x"), 0);
}
END_TEST

START_TEST(refuses)
{
	char out[PASSWORD_HASH_MAX] = "untouched", longest[PASSWORD_MAX + 1];

	memset(longest, 'a', sizeof(longest));
	longest[PASSWORD_MAX] = '\0';
	ck_assert_int_eq(password_hash("", 1, out), -EINVAL);
	ck_assert_int_eq(password_hash(longest, 1, out), -EINVAL);
	ck_assert_int_eq(password_hash("x", 12, out), -EINVAL);
	ck_assert_str_eq(out, "untouched");
	longest[PASSWORD_MAX - 1] = '\0';
	ck_assert_int_eq(password_hash(longest, 1, out), 0);
	ck_assert_int_eq(password_verify(out, longest), 0);
}
END_TEST

/* No hash: nobody gets in, by nothing. */
START_TEST(no_hash_no_login)
{
	static const char *const hashes[] = {
		"", "*", "!", "x", "plain", "$y$", "$nonsense$aaaaaaaaaaaaaaaaaaaaaa", "$y$j9T$XeEvfXbQoxI9cnUsBJNIx1"
	};

	ck_assert_int_eq(password_verify(hashes[_i], ""), -EACCES);
	ck_assert_int_eq(password_verify(hashes[_i], hashes[_i]), -EACCES);
	ck_assert_int_lt(password_import(hashes[_i], 1, (char[PASSWORD_HASH_MAX]){ 0 }), 0);
}
END_TEST

/* Strings of other systems keep working: made by openssl passwd -6 -salt saltsalt secret (and -5). */
START_TEST(foreign_hashes)
{
	ck_assert_int_eq(
		password_verify(
			"$6$saltsalt$TVLlQcbpFVof5W3Yz4DTP6gRstiNuHwwTt6GLc1E5n0U0aDehy0S5knV8wiOQSpT0Y77vwPZN.Pq.H91p5hVO1",
			"secret"),
		0);
	ck_assert_int_eq(
		password_verify(
			"$6$saltsalt$TVLlQcbpFVof5W3Yz4DTP6gRstiNuHwwTt6GLc1E5n0U0aDehy0S5knV8wiOQSpT0Y77vwPZN.Pq.H91p5hVO1",
			"Secret"),
		-EACCES);
	ck_assert_int_eq(password_verify("$5$saltsalt$0IyaXrmV7.sGNS6tirgqHLqX/G.FBvgkYA.lpPdS5sA", "secret"), 0);
}
END_TEST

/* Written by doveadm pw of Dovecot 2.3.19, for the password "example". */
static const char *const dovecot[] = {
	"{SHA1}w0mcJylzCn+AfvuGdqkty2+KP48=",
	"{SSHA512}IqElMEthzQ4dRQEiaIxbpF++vbG5YcDCYex7V7dqHBRgiXcmAv+RpPNcE5s63ebzzhJtJmbgCk5qZRKuDdlE8SExX+g=",
	"{SCRAM-SHA-256}4096,RUvOY+GvW7b86kM8etWL/Q==,X2ZYvyUs+rxacNbt05VZUnmZ54Vo331sPr5Ayg0mojM=,5Jy7ga6DEEAnGwEGTL0F9R43lK9N6m+QvJM3WBLaOsk=",
	"{BLF-CRYPT}$2y$05$EODtVbUqfCCaTyb3gU12/u9edo1XqjrSjsgx06spwqmXZEkre7J5C",
	"{HMAC-MD5}d84e8c2b4df9ba1e044a598fcd78bd489d658c88321cee92d5e01429e5d294c5",
	"{SHA512}O7Eu2jwpjbXeJVl/VNkk8uF+eKJq2JU+2CGO5oLwu76QIeLzAJ0VLJEb8fJexoOpAnFBZnZ6+9jlvQ+wEk7Lig==",
	"{SHA}w0mcJylzCn+AfvuGdqkty2+KP48=",
	"{DES-CRYPT}zaVDLHsCx1aQE",
	"{CRYPT}$2y$05$gK6hi/Yz2.5rgyqvVw5KO.O5MdOfL4Y3dt1ODGteOeqZccO3qt8QC",
	"{SSHA}slQbA8kKJaK8Afc8uIgqNJnTncH6UwBK",
	"{MD5-CRYPT}$1$uEFAJjxs$9U7F9fHmGPGhA2nAHlu5I.",
	"{PLAIN-MD5}1a79a4d60de6718e8e5b326e338ae533",
	"{SCRAM-SHA-1}4096,rRMcdPRIUcM32MpsNFn7Lw==,yHy2cSR7qKIKzunfyBN8T8n77PA=,kYBp/XeZlAna4AHdD3NiR1M03+Y=",
	"{SHA512-CRYPT}$6$JXDZH/gAvCvvqlWf$ycrFQIxeWkIdZXUoNtdwgMnKptZhrMcdkmSJi0TCzT1sJHZxcblhZNsmvbIePjS.VKPGj9Zx6If7wTsx1hRMe.",
	"{ARGON2I}$argon2i$v=19$m=32768,t=4,p=1$TwprVlT3qlv8Oba7yt+6cw$IDubkx8Mt0lJP2hRutR+eFO+3vXemjqYJ0lJxgEJTXQ",
	"{ARGON2ID}$argon2id$v=19$m=65536,t=3,p=1$Ip4/VhIrALS3nXXLvDl4Og$hwveI6cMR7yMq5kvD/I2LgoMyar26IYoKQJ/ibdoHgE",
	"{SSHA256}CDwcIWWHk5tiGnzwnWuJOmK6EUdMh0praxZgeFwl7mk5WxX7",
	"{MD5}$1$.n32XVCH$rBXH7Ho0DSOn1H3hG76Sp/",
	"{PBKDF2}$1$Z/NzOE4e17JAPMNx$5000$bf6ff796a8ac30cc37d90316e39046916fe44f20",
	"{SHA256}UNhY4JhezH9gQYqvDMWrWH9CwlcKiECVqejMrND2VFw=",
	"{CRAM-MD5}d84e8c2b4df9ba1e044a598fcd78bd489d658c88321cee92d5e01429e5d294c5",
	"{SHA256-CRYPT}$5$iGG2JWRVfsFLDCIK$7rkluG6Hw9iSvTr8D1PdDbOODXHvNNyFoHA1xmZ4Fu/",
	"{SMD5}w1XVjUjdNjG40IQ59kZIgQU8J6k=",
	"{LDAP-MD5}Gnmk1g3mcY6OWzJuM4rlMw==",
	"{SHA256.HEX}50d858e0985ecc7f60418aaf0cc5ab587f42c2570a884095a9e8ccacd0f6545c",
	"{SSHA256.HEX}10c235dc87bb4354359716841000faeca6f0b2bf30109709b0602a72ab9520ea9c6dbdb0",
	"{PLAIN-MD5.B64}Gnmk1g3mcY6OWzJuM4rlMw==",
};

START_TEST(dovecot_hash_verifies)
{
	char stored[PASSWORD_HASH_MAX];

	ck_assert_int_eq(password_import(dovecot[_i], 1, stored), 0);
	ck_assert_int_eq(password_verify(stored, "example"), 0);
	ck_assert_int_eq(password_verify(stored, "Example"), -EACCES);
	ck_assert_int_eq(password_verify(stored, ""), -EACCES);
}
END_TEST

START_TEST(truncated_hash_is_refused)
{
	/* These end in a salt or a tag of any length, so a few lengths are well-formed. */
	const bool open_ended = strstr(dovecot[_i], "{SS") || strstr(dovecot[_i], "{SMD5") ||
				strstr(dovecot[_i], "{ARGON");
	char cut[PASSWORD_HASH_MAX], stored[PASSWORD_HASH_MAX];
	unsigned accepted = 0;

	strcpy(cut, dovecot[_i]);
	for (size_t n = strlen(cut); n--;) {
		cut[n] = '\0';
		accepted += !password_import(cut, 1, stored);
	}
	ck_assert_uint_le(accepted, open_ended ? 3 : 0);
}
END_TEST

#define YESCRYPT_TAIL "D3Yi8vqQJhXWtPWrW8zSNGwUoe8G7dTKEuHVzrmc1R4"

START_TEST(special_hashes)
{
	static const char *const damaged[] = {
		"zaVDLHsCx1aQE",
		"{PLAIN}",
		"$y$zzzzzz$XeEvfXbQoxI9cnUsBJNIx1$D3Yi8vqQJhXWtPWrW8zSNGwUoe8G7dTKEuHVzrmc1R4",
		"$5$rounds=10$saltsalt$0IyaXrmV7.sGNS6tirgqHLqX/G.FBvgkYA.lpPdS5sA",
		"$5$saltsalt$0IyaXrmV7.sGNS6tirgqHLqX/G.FBvgkYA.lpPdS5sA ",
		"$argon2id$v=19$m=99999999,t=3,p=1$Ip4/VhIrALS3nXXLvDl4Og$hwveI6cMR7yMq5kvD/I2LgoMyar26IYoKQJ/ibdoHgE",
		"{PBKDF2}$1$Z/NzOE4e17JAPMNx$5000000000$bf6ff796a8ac30cc37d90316e39046916fe44f20",
	};
	char stored[PASSWORD_HASH_MAX], long_password[71] = "";

	for (size_t i = 0; i < KEEL_COUNT(damaged); i++)
		ck_assert_msg(password_import(damaged[i], 1, stored) == -EINVAL, "%s", damaged[i]);
	/* The second round has parameters that were tried before. */
	for (int round = 0; round < 2; round++) {
		ck_assert_int_eq(password_import("$y$j75$XeEvfXbQoxI9cnUsBJNIxz$" YESCRYPT_TAIL, 1, stored), -EINVAL);
		ck_assert_int_eq(password_import("$y$j75$XeEvfXbQoxI9cnUsBJNIx1$" YESCRYPT_TAIL, 1, stored), 0);
	}
	ck_assert_int_eq(password_import("$y$j75z$XeEvfXbQoxI9cnUsBJNIx1$" YESCRYPT_TAIL, 1, stored), -EINVAL);
	ck_assert_int_eq(password_import("{DIGEST-MD5}793c79039da20b51c3fbc283e2f5882a", 1, stored), -ENOTSUP);
	ck_assert_int_eq(password_import("{PLAIN.B64}ZXhhbXBsZQ==", 1, stored), -ENOTSUP);
	ck_assert_int_eq(password_import("{plain}example", 1, stored), 0);
	ck_assert_int_eq(strncmp(stored, "$y$", 3), 0);
	ck_assert_int_eq(password_verify(stored, "example"), 0);
	ck_assert_int_eq(password_verify("{PLAIN}example", "example"), -EACCES);
	memset(long_password, 'x', 70);
	ck_assert_int_eq(password_verify("{CRAM-MD5}8103bb3a2a4b96a9ca9cce4efecc8d22ebe7163dff7401afb5aa16d4edcf9f1f",
					 long_password),
			 0);
}
END_TEST

START_TEST(generated)
{
	char one[PASSWORD_GENERATED], two[PASSWORD_GENERATED];

	ck_assert_int_eq(password_generate(one), 0);
	ck_assert_int_eq(password_generate(two), 0);
	ck_assert_uint_eq(strlen(one), PASSWORD_GENERATED - 1);
	ck_assert_str_ne(one, two);
	for (size_t i = 0; one[i]; i++)
		ck_assert((one[i] >= 'a' && one[i] <= 'z') || (one[i] >= '2' && one[i] <= '9') || one[i] == 'A');
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("password");
	TCase *tc = tcase_create("all");
	SRunner *runner;
	int failed;

	tcase_set_timeout(tc, 120);
	tcase_add_test(tc, hashes_and_verifies);
	tcase_add_test(tc, default_cost);
	tcase_add_test(tc, refuses);
	tcase_add_loop_test(tc, no_hash_no_login, 0, 8);
	tcase_add_test(tc, foreign_hashes);
	tcase_add_loop_test(tc, dovecot_hash_verifies, 0, KEEL_COUNT(dovecot));
	tcase_add_loop_test(tc, truncated_hash_is_refused, 0, KEEL_COUNT(dovecot));
	tcase_add_test(tc, special_hashes);
	tcase_add_test(tc, generated);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}

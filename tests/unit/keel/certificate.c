// SPDX-License-Identifier: GPL-2.0-or-later
/* What a daemon signs with before anybody has set it up. */
#include "tools/lib/keel/certificate.h"

#include <errno.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/unit/keel/suite.h"

static char folder[32];
static char certificate[64], key[64];
static struct keel_buffer error;

static void setup(void)
{
	strcpy(folder, "/tmp/keel.XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(folder));
	snprintf(certificate, sizeof(certificate), "%s/made/c.pem", folder);
	snprintf(key, sizeof(key), "%s/made/k.pem", folder);
	keel_buffer_init(&error, 0);
}

static void teardown(void)
{
	char made[64];

	unlink(certificate);
	unlink(key);
	snprintf(made, sizeof(made), "%s/made", folder);
	rmdir(made);
	rmdir(folder);
	keel_buffer_free(&error);
}

static X509 *made_for(enum keel_certificate_use use, const char *name)
{
	bool made = false;
	struct stat st;
	FILE *file;
	X509 *x;

	ck_assert_int_eq(keel_certificate_make(certificate, key, use, name, &made, &error), 0);
	ck_assert(made);
	ck_assert_int_eq(stat(key, &st), 0);
	ck_assert_uint_eq(st.st_mode & 0777, 0600);
	file = fopen(certificate, "r");
	x = PEM_read_X509(file, NULL, NULL, NULL);
	fclose(file);
	ck_assert_ptr_nonnull(x);
	ck_assert_int_eq(X509_verify(x, X509_get0_pubkey(x)), 1);
	ck_assert_int_eq(X509_cmp_current_time(X509_get0_notBefore(x)), -1);
	ck_assert_int_eq(X509_cmp_current_time(X509_get0_notAfter(x)), 1);
	/* a second start keeps it */
	ck_assert_int_eq(keel_certificate_make(certificate, key, use, name, &made, &error), 0);
	ck_assert(!made);
	return x;
}

/* A name longer than a common name may be stands whole in the alternative name. */
START_TEST(a_server)
{
	static const char name[] = "a-very-long-label-of-a-host.in-a-subdomain-with-a-long-name-too.test.example";
	X509 *x = made_for(KEEL_CERTIFICATE_SERVER, name);

	ck_assert_int_eq(X509_check_host(x, name, 0, 0, NULL), 1);
	ck_assert_int_eq(X509_check_host(x, "other.example", 0, 0, NULL), 0);
	ck_assert_uint_eq(X509_get_extended_key_usage(x), XKU_SSL_SERVER);
	X509_free(x);
}
END_TEST

START_TEST(a_signer_of_code)
{
	X509 *x = made_for(KEEL_CERTIFICATE_CODE, "a site");

	ck_assert_uint_eq(X509_get_extended_key_usage(x), XKU_CODE_SIGN);
	ck_assert_uint_eq(X509_get_key_usage(x), KU_DIGITAL_SIGNATURE);
	ck_assert_int_eq(EVP_PKEY_base_id(X509_get0_pubkey(x)), EVP_PKEY_RSA);
	X509_free(x);
}
END_TEST

START_TEST(half_a_pair_is_an_error)
{
	bool made;

	X509_free(made_for(KEEL_CERTIFICATE_SERVER, "mx.example"));
	unlink(key);
	ck_assert_int_eq(keel_certificate_make(certificate, key, KEEL_CERTIFICATE_SERVER, "mx.example", &made, &error),
			 -EINVAL);
	ck_assert(!made);
	ck_assert_ptr_nonnull(strstr(keel_buffer_text(&error), "restore it"));
}
END_TEST

START_TEST(unwritable_place)
{
	bool made;

	ck_assert_int_ne(keel_certificate_make("/proc/nowhere/c.pem", "/proc/nowhere/k.pem", KEEL_CERTIFICATE_SERVER,
					       "mx.example", &made, &error),
			 0);
	ck_assert(!made);
	ck_assert_ptr_nonnull(strstr(keel_buffer_text(&error), "/proc/nowhere/c.pem"));
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, a_server);
	tcase_add_test(tc, a_signer_of_code);
	tcase_add_test(tc, half_a_pair_is_an_error);
	tcase_add_test(tc, unwritable_place);
	return suite_run("certificate", tc);
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include <check.h>
#include <errno.h>
#include <stdlib.h>

#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/credential.h"
#include "tools/lib/keel/sasl.h"

/* In a response, "|" stands for the separator and "~" for NUL. */
static const struct response {
	enum keel_sasl_mechanism mechanism;
	int error;
	const char *text, *identity, *secret;
} responses[] = {
	{ KEEL_SASL_PLAIN, 0, "a~u~p", "a", "p" },
	{ KEEL_SASL_PLAIN, -EILSEQ, "~u~\xff" },
	{ KEEL_SASL_OAUTHBEARER, 0, "n,a=u=2Cv=3D,|host=h|port=1|auth=Bearer t==||", "u,v=", "t==" },
	{ KEEL_SASL_OAUTHBEARER, 0, "y,,|user=u|auth=bearer  t||", "", "t" },
	{ KEEL_SASL_OAUTHBEARER, 0, "n,,|auth=||", "", "" },
	{ KEEL_SASL_OAUTHBEARER, -EINVAL, "p=tls-unique,,|auth=Bearer t||" },
	{ KEEL_SASL_OAUTHBEARER, -EINVAL, "n,a=u=,|auth=Bearer t||" },
	{ KEEL_SASL_OAUTHBEARER, -EINVAL, "n,u,|auth=Bearer t||" },
	{ KEEL_SASL_OAUTHBEARER, -EINVAL, "n,,x|auth=Bearer t||" },
	{ KEEL_SASL_OAUTHBEARER, -EINVAL, "|" },
	{ KEEL_SASL_OAUTHBEARER, -EINVAL, "" },
	{ KEEL_SASL_XOAUTH2, 0, "user=u|auth=Bearer t||", "u", "t" },
	{ KEEL_SASL_XOAUTH2, -EILSEQ, "user=\xff|auth=Bearer t||" },
	{ KEEL_SASL_XOAUTH2, -EINVAL, "user=u||" },
	{ KEEL_SASL_XOAUTH2, -EINVAL, "auth=Basic t||" },
	{ KEEL_SASL_XOAUTH2, -EINVAL, "auth=Bearer t|" },
	{ KEEL_SASL_XOAUTH2, -EINVAL, "auth=Bearer t||x" },
	{ KEEL_SASL_XOAUTH2, -EINVAL, "auth=Bearer t||~" },
	{ KEEL_SASL_XOAUTH2, -EINVAL, "auth=Bearer t|auth=Bearer u||" },
};

START_TEST(responses_are_read)
{
	const struct response *response = &responses[_i];
	struct keel_buffer text = { 0 }, encoded = { 0 }, memory = { 0 };
	struct keel_sasl sasl = { .mechanism = response->mechanism };

	for (const char *at = response->text; *at; at++) {
		if (*at == '|' || *at == '~')
			keel_buffer_putc(&text, *at == '|');
		else
			keel_buffer_putc(&text, (uint8_t)*at);
	}
	keel_base64_write(text.data, text.len, &encoded);
	ck_assert_int_eq(keel_sasl_read(&sasl, encoded.data, encoded.len, &memory), response->error);
	ck_assert_pstr_eq(sasl.identity, response->identity);
	ck_assert_pstr_eq(sasl.secret, response->secret);
	keel_buffer_free(&text);
	keel_buffer_free(&encoded);
	keel_buffer_wipe(&memory);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("keel_sasl");
	TCase *cases = tcase_create("responses");
	SRunner *runner;
	int failed;

	tcase_add_loop_test(cases, responses_are_read, 0, sizeof(responses) / sizeof(*responses));
	suite_add_tcase(suite, cases);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}

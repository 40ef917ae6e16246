// SPDX-License-Identifier: GPL-2.0-or-later
/* The import shares its decoders with the broker, which ignores checksums and reads up to any damage. */
#include "porcupined/admin/transfer/decompress.h"

#include <check.h>
#include <errno.h>

#include "tools/lib/keel/buffer.h"
#include "tools/lib/keel/cleanup.h"

#define BYTES(text) text, sizeof(text) - 1

/* Each holds "text". */
static const struct form {
	char data[80];
	size_t len, checksum_at;
} forms[] = {
	/* gzip */
	{ BYTES("\x1f\x8b\x08\x00\x00\x00\x00\x00\x02\x03\x2b\x49\xad\x28\x01\x00\xc7\xa7\x8b\x3b\x04\x00\x00\x00"),
	  16 },
	/* bzip2 */
	{ BYTES("\x42\x5a\x68\x39\x31\x41\x59\x26\x53\x59\xcb\x28\xd3\x2d\x00\x00\x00\x81\x80\x02\x00\x04\x40\x20"
		"\x00\x21\x98\x19\x83\x2c\x2e\xe4\x8a\x70\xa1\x21\x96\x51\xa6\x5a"),
	  10 },
	/* xz */
	{ BYTES("\xfd\x37\x7a\x58\x5a\x00\x00\x01\x69\x22\xde\x36\x02\x00\x21\x01\x0c\x00\x00\x00\x8f\x98\x41\x9c"
		"\x01\x00\x03\x74\x65\x78\x74\x00\xc7\xa7\x8b\x3b\x00\x01\x18\x04\x6b\xe9\xf0\xa5\x90\x42\x99\x0d"
		"\x01\x00\x00\x00\x00\x01\x59\x5a"),
	  32 },
	/* zstd */
	{ BYTES("\x28\xb5\x2f\xfd\x04\x58\x21\x00\x00\x74\x65\x78\x74\x52\xaf\xcc\x88"), 16 },
};

static int sink_append(void *arg, const char *data, size_t n)
{
	return keel_buffer_append(arg, data, n);
}

static int form_read(struct form form)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer content = { 0 };
	FILE *file = fmemopen(form.data, form.len, "r");
	const int ret = decompress_file(file, sink_append, &content);

	fclose(file);
	if (!ret)
		ck_assert_str_eq(keel_buffer_text(&content), "text");
	return ret;
}

START_TEST(test_wrong_checksum)
{
	for (size_t i = 0; i < KEEL_COUNT(forms); i++) {
		struct form form = forms[i];

		ck_assert_int_eq(form_read(form), 0);
		form.data[form.checksum_at] ^= 1;
		ck_assert_int_eq(form_read(form), -EILSEQ);
	}
}
END_TEST

/* A file that is shorter than a magic number is plain text. */
START_TEST(test_truncation)
{
	for (size_t i = 0; i < KEEL_COUNT(forms); i++)
		for (struct form form = forms[i]; --form.len >= sizeof("BZh91AY&SY") - 1;)
			ck_assert_int_eq(form_read(form), -EILSEQ);
}
END_TEST

START_TEST(test_zstd_lacks_declared_content)
{
	const struct form form = { BYTES("\x28\xb5\x2f\xfd\x20\x04\x01\0\0") };

	ck_assert_int_eq(form_read(form), -EILSEQ);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("decompress");
	TCase *cases = tcase_create("damage");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_add_test(cases, test_wrong_checksum);
	tcase_add_test(cases, test_truncation);
	tcase_add_test(cases, test_zstd_lacks_declared_content);
	suite_add_tcase(suite, cases);
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}

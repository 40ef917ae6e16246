// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/binding.h"

#include <check.h>
#include <errno.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"

/* By the kind of import; OWN stands for an endpoint of its own. */
#define OWN 0

static struct manifest_import import;
static struct binding binding;
static struct keel_buffer error;

static int bind_as(uint32_t object, const char *text)
{
	import = (struct manifest_import){ .object = object ? object : OSNC_SPINE_OBJECT_ENDPOINT,
					   .rights = object ? 0 : OSNC_SPINE_RIGHT_OWN,
					   .endpoint = 7,
					   .name = "it" };
	keel_buffer_clear(&error);
	return binding_read(&import, text, &binding, &error);
}

START_TEST(on_this_machine)
{
	ck_assert_int_eq(bind_as(OSNC_SPINE_OBJECT_PEER, "spine1"), 0);
	ck_assert_str_eq(binding.device, "spine1");
	ck_assert_int_eq(bind_as(OSNC_SPINE_OBJECT_ENDPOINT, "12"), 0);
	ck_assert_str_eq(binding.device, "");
	ck_assert_uint_eq(binding.endpoint, 12);
	ck_assert_uint_eq(binding.key, 0);
	ck_assert_int_eq(bind_as(OSNC_SPINE_OBJECT_ENDPOINT, "spine1:4294967295/0xffffffffffffffff"), 0);
	ck_assert_str_eq(binding.device, "spine1");
	ck_assert_uint_eq(binding.endpoint, UINT32_MAX);
	ck_assert_uint_eq(binding.key, UINT64_MAX);
	ck_assert_int_eq(bind_as(OSNC_SPINE_OBJECT_CALLEE, "cache"), 0);
	ck_assert_str_eq(binding.name, "cache");
	ck_assert_uint_eq(binding.number, 0);
	ck_assert_int_eq(bind_as(OSNC_SPINE_OBJECT_CALLEE, "spine1:cache/15"), 0);
	ck_assert_str_eq(binding.device, "spine1");
	ck_assert_str_eq(binding.name, "cache");
	ck_assert_uint_eq(binding.number, 15);
}
END_TEST

START_TEST(its_own)
{
	ck_assert_int_eq(bind_as(OWN, NULL), 0);
	ck_assert_uint_eq(binding.endpoint, 7);
	ck_assert_int_eq(bind_as(OWN, "/99"), 0);
	ck_assert_uint_eq(binding.endpoint, 7);
	ck_assert_uint_eq(binding.key, 99);
	ck_assert_int_eq(bind_as(OWN, "010"), 0);
	ck_assert_uint_eq(binding.endpoint, 10);
}
END_TEST

START_TEST(on_another_machine)
{
	static const uint8_t hardware[6] = { 0x02, 0, 0xab, 0xCD, 0, 1 }, four[4] = { 192, 0, 2, 1 };
	static const uint8_t six[16] = { 0x20, 0x01, 0x0d, 0xb8, [15] = 1 };

	ck_assert_int_eq(bind_as(OSNC_SPINE_OBJECT_REMOTE, "02:00:ab:CD:00:01/7/5"), 0);
	ck_assert_uint_eq(binding.hardware_length, 6);
	ck_assert_uint_eq(binding.address_length, 0);
	ck_assert_mem_eq(binding.hardware, hardware, 6);
	ck_assert_uint_eq(binding.endpoint, 7);
	ck_assert_uint_eq(binding.key, 5);
	ck_assert_int_eq(bind_as(OSNC_SPINE_OBJECT_REMOTE, "192.0.2.1/7"), 0);
	ck_assert_uint_eq(binding.hardware_length, 0);
	ck_assert_uint_eq(binding.address_length, 4);
	ck_assert_mem_eq(binding.address, four, 4);
	ck_assert_uint_eq(binding.port, OSNC_SPINE_AM_PORT);
	ck_assert_int_eq(bind_as(OSNC_SPINE_OBJECT_REMOTE, "[2001:db8::1]:99/7"), 0);
	ck_assert_uint_eq(binding.address_length, 16);
	ck_assert_mem_eq(binding.address, six, 16);
	ck_assert_uint_eq(binding.port, 99);
	ck_assert_int_eq(bind_as(OSNC_SPINE_OBJECT_REMOTE, "[2001:db8::1]/7"), 0);
	ck_assert_uint_eq(binding.port, OSNC_SPINE_AM_PORT);
}
END_TEST

START_TEST(a_region_has_the_name_of_the_import_by_default)
{
	ck_assert_int_eq(bind_as(OSNC_SPINE_OBJECT_REGION, NULL), 0);
	ck_assert_str_eq(binding.name, "it");
	ck_assert_int_eq(bind_as(OSNC_SPINE_OBJECT_REGION, "screen.1"), 0);
	ck_assert_str_eq(binding.name, "screen.1");
}
END_TEST

#define LONG "0123456789012345678901234567890123456789012345678901234567890123"

static const struct {
	uint32_t object;
	const char *text;
} wrong[] = {
	{ OSNC_SPINE_OBJECT_PEER, NULL },
	{ OSNC_SPINE_OBJECT_PEER, "" },
	{ OSNC_SPINE_OBJECT_PEER, "a-name-of-16-oct" },
	{ OSNC_SPINE_OBJECT_PEER, LONG LONG },
	{ OSNC_SPINE_OBJECT_ENDPOINT, "" },
	{ OSNC_SPINE_OBJECT_ENDPOINT, "-1" },
	{ OSNC_SPINE_OBJECT_ENDPOINT, "4294967296" },
	{ OSNC_SPINE_OBJECT_ENDPOINT, "7x" },
	{ OSNC_SPINE_OBJECT_ENDPOINT, "7/" },
	{ OSNC_SPINE_OBJECT_ENDPOINT, "7/18446744073709551616" },
	{ OSNC_SPINE_OBJECT_ENDPOINT, ":7" },
	{ OSNC_SPINE_OBJECT_CALLEE, "" },
	{ OSNC_SPINE_OBJECT_CALLEE, "cache/16" },
	{ OSNC_SPINE_OBJECT_CALLEE, "cache/" },
	{ OSNC_SPINE_OBJECT_CALLEE, "a-name-of-16-oct" },
	{ OSNC_SPINE_OBJECT_REMOTE, "192.0.2.1" },
	{ OSNC_SPINE_OBJECT_REMOTE, "192.0.2.1/" },
	{ OSNC_SPINE_OBJECT_REMOTE, "192.0.2/7" },
	{ OSNC_SPINE_OBJECT_REMOTE, "192.0.2.1:0/7" },
	{ OSNC_SPINE_OBJECT_REMOTE, "192.0.2.1:65536/7" },
	{ OSNC_SPINE_OBJECT_REMOTE, "[2001:db8::1/7" },
	{ OSNC_SPINE_OBJECT_REMOTE, "[2001:db8::1]x/7" },
	{ OSNC_SPINE_OBJECT_REMOTE, "02:00:ab:cd:00/7" },
	{ OSNC_SPINE_OBJECT_REMOTE, "02:00:ab:cd:00:01:02/7" },
	{ OSNC_SPINE_OBJECT_REMOTE, "02:00:ab:cd:00:-1/7" },
	{ OSNC_SPINE_OBJECT_REGION, "" },
	{ OSNC_SPINE_OBJECT_REGION, "a b" },
	{ OSNC_SPINE_OBJECT_REGION, "a-name-of-16-oct" },
	{ OWN, "x" },
	{ OWN, "7/" },
};

START_TEST(anything_else_is_refused)
{
	ck_assert_int_eq(bind_as(wrong[_i].object, wrong[_i].text), -EINVAL);
	ck_assert_msg(!strncmp(keel_buffer_text(&error), "it: invalid binding; expected it=", 33), "%s",
		      keel_buffer_text(&error));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("spined_binding");
	TCase *tcase = tcase_create("binding");
	SRunner *runner;
	int failed;

	tcase_add_test(tcase, on_this_machine);
	tcase_add_test(tcase, its_own);
	tcase_add_test(tcase, a_region_has_the_name_of_the_import_by_default);
	tcase_add_test(tcase, on_another_machine);
	tcase_add_loop_test(tcase, anything_else_is_refused, 0, KEEL_COUNT(wrong));
	suite_add_tcase(suite, tcase);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? 1 : 0;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/store/local/srs.h"

#include <errno.h>

#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/cleanup.h"

#define DAY 86400ull
#define NOW (20479 * DAY) /* the last day of a cycle of the timestamp */

static char local[1024];

/* Leaves the rewritten local-part in local. */
static void forward(const char *secret, const char *sender)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out = { 0 };

	ck_assert_int_eq(srs_forward(secret, NOW, sender, "here.example", &out), 0);
	ck_assert_str_eq(strrchr(keel_buffer_text(&out), '@'), "@here.example");
	*strrchr(strcpy(local, keel_buffer_text(&out)), '@') = '\0';
}

static const char *reverse(const char *secret, uint64_t now)
{
	static struct keel_buffer out;
	int ret;

	keel_buffer_clear(&out);
	ret = srs_reverse(secret, now, local, &out);
	ck_assert(!ret || ret == -EINVAL);
	return ret ? "refused" : keel_buffer_text(&out);
}

START_TEST(an_address_expires)
{
	forward("s", "A=b@c@far.example");
	ck_assert_str_eq(local + 13, "=77=far.example=A=b@c");
	ck_assert_str_eq(reverse("s", NOW - DAY), "A=b@c@far.example");
	ck_assert_str_eq(reverse("s", NOW + SRS_DAYS * DAY), "A=b@c@far.example");
	ck_assert_str_eq(reverse("s", NOW + (SRS_DAYS + 1) * DAY), "refused");
	ck_assert_str_eq(reverse("s", NOW - 2 * DAY), "refused");
}
END_TEST

START_TEST(every_octet_is_signed)
{
	forward("s", "a@far.example");
	ck_assert_str_eq(reverse("other", NOW), "refused");
	for (char *at = local; *at; at++) {
		*at ^= 1;
		ck_assert_str_eq(reverse("s", NOW), "refused");
		*at ^= 1;
	}
}
END_TEST

START_TEST(later_forwarders_return_to_the_first)
{
	forward("s", "SRS0+h=tt=origin.example=a@first.example");
	ck_assert_str_eq(local + 13, "=first.example=+h=tt=origin.example=a");
	ck_assert_str_eq(reverse("s", NOW), "SRS0+h=tt=origin.example=a@first.example");
	forward("s", "SRS1=g=first.example==h=tt=origin.example=a@second.example");
	ck_assert_str_eq(reverse("s", NOW), "SRS0=h=tt=origin.example=a@first.example");
	forward("s", "SRS1=g=no host=x@second.example");
	ck_assert_str_eq(reverse("s", NOW), "SRS1=g=no host=x@second.example");
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_test(tc, an_address_expires);
	tcase_add_test(tc, every_octet_is_signed);
	tcase_add_test(tc, later_forwarders_return_to_the_first);
	return suite_run("srs", tc);
}

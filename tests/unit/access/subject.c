// SPDX-License-Identifier: GPL-2.0-or-later
/* The path of a file in the daemon's mounts, and the unit of a cgroup. */
#include <check.h>
#include <string.h>

#include "daemons/policyd/access/access.h"
#include "daemons/policyd/mounts.h"

static const char mountinfo[] = "20 1 8:1 /@ / rw - btrfs /dev/sda1 rw\n"
				"21 20 8:1 / /mnt/top rw - btrfs /dev/sda1 rw\n"
				"22 20 8:1 /@/srv/tools /opt/my\\040agent rw - btrfs /dev/sda1 rw\n"
				"23 20 0:30 / /run rw - tmpfs none rw\n"
				"24 23 0:31 / /run/covered rw - tmpfs none rw\n"
				"25 20 0:32 / /media/disk rw - tmpfs none rw\n"
				"26 20 0:33 / /media rw - tmpfs none rw\n"
				"27 20 0:34 / /stack rw - tmpfs none rw\n"
				"28 27 0:35 / /stack rw - tmpfs none rw\n"
				"29 20 0:36 /bin/tool /usr/bin/bound rw - tmpfs none rw";

static const struct {
	unsigned major, minor;
	const char *path, *below, *expected;
} files[] = {
	{ 8, 1, "/@/usr/bin/ip", "/usr/bin/ip", "/usr/bin/ip" },
	{ 8, 1, "/@/usr/bin/ip", "/ip", "/usr/bin/ip" },
	{ 8, 1, "/@/usr/bin/ip", "/@/usr/bin/ip", "/mnt/top/@/usr/bin/ip" },
	{ 8, 1, "/@/srv/tools/a", "/a", "/opt/my agent/a" },
	{ 8, 1, "/@/srv/tools/a", "/srv/tools/a", "/srv/tools/a" },
	{ 8, 1, "/@home/a", "/a", "/mnt/top/@home/a" },
	{ 0, 30, "/covered2/a", "/a", "/run/covered2/a" },
	{ 0, 30, "/covered/a", "/a", "" },
	{ 0, 31, "/a", "/a", "/run/covered/a" },
	{ 0, 32, "/a", "/a", "" },
	{ 0, 34, "/a", "/a", "" },
	{ 0, 35, "/a", "/a", "/stack/a" },
	{ 0, 36, "/bin/tool", "", "/usr/bin/bound" },
	{ 0, 36, "/bin/tool2", "", "" },
	{ 0, 99, "/usr/bin/ip", "/usr/bin/ip", "" },
	{ 0, 30, "/a-name-that-does-not-fit-the-buffer", "", "" },
};

START_TEST(file_has_the_daemons_path)
{
	const struct mounts_file file = { files[_i].major, files[_i].minor, files[_i].path, strlen(files[_i].below) };
	char path[32] = "";

	ck_assert_int_eq(mounts_resolve(mountinfo, &file, path, sizeof(path)), *files[_i].expected != '\0');
	ck_assert_str_eq(path, files[_i].expected);
}
END_TEST

static const char *const units[][2] = {
	{ "/", NULL },
	{ "/init.scope", "init.scope" },
	{ "/system.slice", NULL },
	{ "/system.slice/system-getty.slice/getty@tty1.service", "getty@tty1.service" },
	{ "/system.slice/_cpu.service/worker", "cpu.service" },
	{ "/user.slice/user-1000.slice/user@1000.service/app.slice/monitor.service", "user@1000.service" },
	{ "/docker/monitor.service", NULL },
};

START_TEST(unit_is_the_first_level_below_the_slices)
{
	struct policy_object process = { .class = ACCESS_PROCESS };
	char unit[OSNC_ACCESS_TEXT];

	access_process_set_cgroup(&process, units[_i][0], unit);
	ck_assert_str_eq(process.facts[ACCESS_PROCESS_CGROUP], units[_i][0]);
	ck_assert_pstr_eq(process.facts[ACCESS_PROCESS_UNIT], units[_i][1]);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("subject");
	TCase *all = tcase_create("attributes");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_add_loop_test(all, file_has_the_daemons_path, 0, sizeof(files) / sizeof(*files));
	tcase_add_loop_test(all, unit_is_the_first_level_below_the_slices, 0, sizeof(units) / sizeof(*units));
	suite_add_tcase(suite, all);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* The process that serves a file tree stays inside it, whatever its peer asks. */
#include "tools/lib/keel/files.h"

#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"

static char top[] = "/tmp/osnc-files-XXXXXX";
static struct keel_files files;
static int channel = -1;
static pid_t server;
static const char *const *patterns;

static void setup(void)
{
	ck_assert(mkdtemp(top) && !chdir(top));
	ck_assert(!mkdir("tree", 0700) && !mkdir("outside", 0700) && !mkfifo("tree/fifo", 0600));
	ck_assert(!mknod("tree/file", S_IFREG | 0600, 0) && !mknod("outside/secret", S_IFREG | 0600, 0));
	ck_assert(!symlink("../outside", "tree/out") && !symlink("../outside/secret", "tree/link"));
	ck_assert(!symlink("tree", "alias"));
}

static int entry_remove(const char *path, const struct stat *st, int type, struct FTW *walk)
{
	return remove(path);
}

static void teardown(void)
{
	int status;

	keel_close_at(&channel);
	ck_assert(waitpid(server, &status, 0) == server && !status);
	ck_assert_int_eq(nftw(top, entry_remove, 4, FTW_DEPTH | FTW_PHYS), 0);
}

static void serve(const char *path, enum keel_files_mode mode)
{
	int pair[2];

	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, pair), 0);
	server = fork();
	if (!server) {
		close(pair[0]);
		keel_files_serve(pair[1], path, mode, patterns);
		_exit(0);
	}
	close(pair[1]);
	channel = pair[0];
	keel_files_init(&files, "ignored", KEEL_FILES_UPDATE, channel);
}

START_TEST(no_name_leaves_the_tree)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer names = { 0 };

	serve("alias/", KEEL_FILES_UPDATE);
	ck_assert_int_eq(close(keel_files_open(&files, "file")), 0);
	ck_assert_int_eq(keel_files_open(&files, "../outside/secret"), -EXDEV);
	ck_assert_int_eq(keel_files_open(&files, top), -EXDEV);
	ck_assert_int_eq(keel_files_open(&files, "out/secret"), -ELOOP);
	ck_assert_int_eq(keel_files_open(&files, "link"), -ELOOP);
	ck_assert_int_eq(keel_files_open(&files, "fifo"), -ESPIPE);
	ck_assert_int_eq(keel_files_open(&files, "."), -EISDIR);
	ck_assert_int_eq(keel_files_list(&files, "..", &names), -EXDEV);
	ck_assert_int_eq(keel_files_list(&files, "out", &names), -ELOOP);
	ck_assert_int_eq(keel_files_create(&files, "link"), -EEXIST);
	ck_assert_int_eq(keel_files_create(&files, "out/new"), -ELOOP);
	ck_assert_int_eq(keel_files_rename(&files, "file", "../moved"), -EXDEV);
	ck_assert_int_eq(keel_files_unlink(&files, "out/secret"), -ELOOP);
	ck_assert_int_eq(keel_files_unlink(&files, ""), -EPERM);
	ck_assert_int_eq(keel_files_list(&files, "", &names), 0);
	ck_assert_uint_eq(names.len, sizeof("fifo") + sizeof("file") + sizeof("out") + sizeof("link"));
}
END_TEST

/* _i: the tree is untrusted, so a link in its own path is refused too. */
START_TEST(reading_changes_nothing)
{
	struct keel_file_status status;

	serve("alias", _i ? KEEL_FILES_READ_UNTRUSTED : KEEL_FILES_READ);
	ck_assert_int_eq(keel_files_stat(&files, "file", &status), _i ? -ELOOP : 0);
	ck_assert_int_eq(keel_files_create(&files, "new"), -EPERM);
	ck_assert_int_eq(keel_files_mkdir(&files, "new"), -EPERM);
	ck_assert_int_eq(keel_files_unlink(&files, "file"), -EPERM);
	ck_assert_int_eq(keel_files_rename(&files, "file", "new"), -EPERM);
	ck_assert_int_eq(keel_files_set_time(&files, "file", 1), -EPERM);
}
END_TEST

START_TEST(creating_needs_a_new_root)
{
	serve("tree", KEEL_FILES_CREATE);
	ck_assert_int_eq(keel_files_mkdir(&files, ""), -EEXIST);
	ck_assert_int_eq(keel_files_create(&files, "new"), -EPERM);
	ck_assert_int_eq(keel_files_open(&files, "file"), -EPERM);
}
END_TEST

START_TEST(replacing_the_root_redirects_nothing)
{
	serve("new", KEEL_FILES_CREATE);
	ck_assert(!keel_files_mkdir(&files, "") && !keel_files_mkdir(&files, "first"));
	ck_assert(!rename("new", "moved") && !symlink("outside", "new"));
	ck_assert_int_eq(keel_files_mkdir(&files, "second"), 0);
	ck_assert_int_eq(access("moved/second", F_OK), 0);
	ck_assert_int_eq(shutdown(channel, SHUT_RDWR), 0);
	ck_assert_int_eq(keel_files_mkdir(&files, "third"), -EPIPE);
}
END_TEST

START_TEST(only_a_created_tree_is_discarded)
{
	serve("new", KEEL_FILES_CREATE);
	ck_assert(!keel_files_mkdir(&files, "") && !keel_files_mkdir(&files, "sub"));
	ck_assert(!close(keel_files_create(&files, "sub/file")) && !symlink("../outside", "new/out"));
	ck_assert_int_eq(keel_files_discard(&files), 0);
	ck_assert(access("new", F_OK) && !access("outside/secret", F_OK));
	ck_assert_int_eq(rename("tree", "new"), 0);
	ck_assert_int_eq(keel_files_discard(&files), -EPERM);
}
END_TEST

START_TEST(an_updated_tree_is_not_discarded)
{
	serve("tree", KEEL_FILES_UPDATE);
	ck_assert_int_eq(keel_files_discard(&files), -EPERM);
}
END_TEST

START_TEST(only_listed_names_are_served)
{
	static const char *const listed[] = { "own", "sub", "sub/*", NULL };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer names = { 0 };

	patterns = listed;
	serve("tree", KEEL_FILES_UPDATE);
	ck_assert_int_eq(close(keel_files_create(&files, "own")), 0);
	ck_assert(!keel_files_mkdir(&files, "sub") && !keel_files_rename(&files, "own", "sub/moved"));
	ck_assert_int_eq(keel_files_open(&files, "file"), -EPERM);
	ck_assert_int_eq(keel_files_open(&files, "sub/../file"), -EPERM);
	ck_assert_int_eq(keel_files_unlink(&files, "file"), -EPERM);
	ck_assert_int_eq(keel_files_rename(&files, "file", "own"), -EPERM);
	ck_assert_int_eq(keel_files_rename(&files, "sub/moved", "file"), -EPERM);
	ck_assert_int_eq(keel_files_list(&files, "", &names), -EPERM);
	ck_assert_int_eq(keel_files_list(&files, "sub/..", &names), -EXDEV);
}
END_TEST

/* _i: the link is the last component; a parent; the target of a trusted link. Only root can give a link away. */
START_TEST(another_users_link_is_refused)
{
	static const char *const paths[] = { "alias", "alias/../tree", "chain" };
	char target[64];
	bool foreign;

	snprintf(target, sizeof(target), "%s/alias", top);
	ck_assert_int_eq(symlink(target, "chain"), 0);
	foreign = !geteuid() && !lchown("alias", 65534, 65534);
	serve(paths[_i], KEEL_FILES_UPDATE);
	if (foreign) {
		ck_assert_int_eq(keel_files_mkdir(&files, "new"), -ELOOP);
		ck_assert_int_eq(lchown("alias", 0, 0), 0);
	}
	ck_assert_int_eq(keel_files_mkdir(&files, "new"), 0);
	ck_assert_int_eq(access("tree/new", F_OK), 0);
}
END_TEST

START_TEST(a_cycle_of_links_ends)
{
	ck_assert_int_eq(symlink("cycle", "cycle"), 0);
	serve("cycle", KEEL_FILES_READ);
	ck_assert_int_eq(keel_files_open(&files, "file"), -ELOOP);
}
END_TEST

int main(void)
{
	Suite *s = suite_create("keel files");
	TCase *t = tcase_create("files");
	SRunner *r;
	int failed;

	tcase_add_checked_fixture(t, setup, teardown);
	tcase_set_timeout(t, 60);
	tcase_add_test(t, no_name_leaves_the_tree);
	tcase_add_loop_test(t, reading_changes_nothing, 0, 2);
	tcase_add_test(t, creating_needs_a_new_root);
	tcase_add_test(t, replacing_the_root_redirects_nothing);
	tcase_add_test(t, only_a_created_tree_is_discarded);
	tcase_add_test(t, an_updated_tree_is_not_discarded);
	tcase_add_test(t, only_listed_names_are_served);
	tcase_add_loop_test(t, another_users_link_is_refused, 0, 3);
	tcase_add_test(t, a_cycle_of_links_ends);
	suite_add_tcase(s, t);
	r = srunner_create(s);
	srunner_run_all(r, CK_ENV);
	failed = srunner_ntests_failed(r);
	srunner_free(r);
	return failed != 0;
}

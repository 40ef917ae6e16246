// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/fuzz/link/core.h"

#include <ftw.h>
#include <net/if.h>
#include <sanitizer/asan_interface.h>
#include <sched.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/un.h>

#include "tests/fuzz/link/input.h"

int core_main(int argc, char **argv);

#define main core_main
#include "porcupined/daemon/main.c" /* NOLINT(bugprone-suspicious-include): libFuzzer has the real main() */
#undef main

#define SETTINGS \
	"user = \"\"; hostname = \"node.example\"; log_level = \"error\"; loops = 2;\n" \
	"store = { path = \"@/store\"; }; control = { path = \"@/control\"; }; trace = { path = \"@/trace\"; };\n" \
	"tls = { certificate = \"@/certificate\"; key = \"@/key\"; };\n" \
	"tls_rsa = { self_signed = true; }; lmtp = { listen = [\"unix:@/lmtp\"]; };\n" \
	"auth = { yescrypt_cost = 1; }; undelete = { period = \"14d\"; }; search = { index_size = \"1G\"; };\n" \
	"imap = { acl = true; }; managesieve = { listen = [\"127.0.0.1:4190\"]; };\n" \
	"milter = { inbound = [\"unix:@/milter\"]; }; portal = { listen = \"127.0.0.1:9730\"; };\n" \
	"dashboard = { listen = \"127.0.0.1:9727\"; password_file = \"@/password\"; };\n"

static char directory[] = "/dev/shm/front_link.XXXXXX"; /* in memory: most inputs commit something */
static pthread_t thread;

/* The store's handler of SIGABRT keeps libFuzzer from installing its own, so this one must save the input. */
const char *__asan_default_options(void)
{
	return "handle_abort=1";
}

/* Requests make the core resolve names and connect to servers. */
static void network_leave(void)
{
	struct ifreq loopback = { .ifr_name = "lo", .ifr_flags = IFF_UP };
	KEEL_AUTO_CLOSE int fd = -1;

	if (unshare(geteuid() ? CLONE_NEWUSER | CLONE_NEWNET : CLONE_NEWNET)) {
		perror("front_link: cannot create a network namespace");
		exit(1);
	}
	fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (ioctl(fd, SIOCSIFFLAGS, &loopback))
		abort();
}

static struct sockaddr_un socket_address(const char *name)
{
	struct sockaddr_un address = { AF_UNIX };

	snprintf(address.sun_path, sizeof(address.sun_path), "%s/%s", directory, name);
	return address;
}

/* libFuzzer's timer interrupts this thread. Further bytes may belong to the next line. */
static size_t byte_read(void *buffer, size_t size, void *fd)
{
	return (size_t)TEMP_FAILURE_RETRY(read(*(const int *)fd, buffer, 1));
}

json_t *core_ask(json_t *request)
{
	const struct sockaddr_un address = socket_address("control");
	KEEL_AUTO_FREE char *line = json_dumps(request, JSON_COMPACT);
	KEEL_AUTO_CLOSE int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	json_t *answer = NULL;

	json_decref(request);
	if (connect(fd, (const struct sockaddr *)&address, sizeof(address)))
		return NULL;
	dprintf(fd, "%s\n", line);
	do {
		json_decref(answer);
		answer = json_load_callback(byte_read, &fd, JSON_DISABLE_EOF_CHECK, NULL);
	} while (answer && !json_object_get(answer, "ok"));
	if (json_is_true(json_object_get(answer, "ok")))
		return answer;
	fprintf(stderr, "front_link: %s: %s\n", line,
		json_string_value(json_object_get(answer, "error")) ?: "no answer");
	json_decref(answer);
	return NULL;
}

static void *core_run(void *unused)
{
	struct sockaddr_un settings = socket_address("settings");
	FILE *file = fopen(settings.sun_path, "we");

	keel_assert(file);
	for (const char *at = SETTINGS; *at; at++) {
		if (*at == '@')
			fputs(directory, file);
		else
			fputc(*at, file);
	}
	fclose(file);
	if (core_main(3, (char *[]){ "porcupined", "--config", settings.sun_path, NULL }))
		abort();
	return NULL;
}

static int entry_remove(const char *path, const struct stat *status, int type, struct FTW *walk)
{
	return remove(path);
}

/* After a clean stop, LeakSanitizer reports whatever an input has left behind. */
static void core_stop(void)
{
	accounts_tasks_stop();
	kill(getpid(), SIGTERM);
	pthread_join(thread, NULL);
	nftw(directory, entry_remove, 8, FTW_DEPTH | FTW_PHYS);
}

/* Nothing accepts, so later connections find the backlog full. */
static void milter_listen(const struct sockaddr_un *address)
{
	const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (bind(fd, (const struct sockaddr *)address, sizeof(*address)) || listen(fd, SOMAXCONN))
		abort();
}

const char *core_directory(void)
{
	return directory;
}

void core_start(void)
{
	struct sockaddr_un milter;
	int inbound, access;
	json_t *answer;

	network_leave();
	/* LINK_AUTHORITIES would parse the system's roots in each input. */
	setenv("SSL_CERT_FILE", "/dev/null", true);
	setenv("SSL_CERT_DIR", "/dev/null", true);
	if (!mkdtemp(directory) || pthread_create(&thread, NULL, core_run, NULL))
		abort();
	inbound = core_link_take(LINK_INBOUND).fd;
	core_link_greet(inbound);
	access = core_link_take(LINK_ACCESS).fd;
	core_link_greet(access);
	while (!(answer = core_ask(json_pack("{s:s}", "verb", "status"))))
		usleep(10000);
	json_decref(answer);
	core_link_close(LINK_INBOUND, inbound);
	core_link_close(LINK_ACCESS, access);
	for (enum link_front kind = LINK_JOBS; kind < LINK_FRONTS; kind++) {
		struct fronts *fronts = fronts_find(core_node(), kind);

		keel_post_send(fronts->box, &fronts->start_post);
	}
	milter = socket_address("milter");
	milter_listen(&milter);
	placeholder_set(PLACE_MILTER, &milter, core_node()->rules->milter.inbound.sockets[0].endpoint.len);
	atexit(core_stop);
}

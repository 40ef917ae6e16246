// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A front that an attacker controls, inside the real confinement. A client sends "ATTEMPT ARGUMENT" in one
 * line, and gets the result: 0 or a count if it has worked, else the name of the error, or "trapped". Data follows
 * in hexadecimal.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <unistd.h>

#include "porcupined/front/delivery/notice_post.h"
#include "porcupined/front/link/task.h"
#include "porcupined/front/net/connection.h"
#include "porcupined/front/net/served.h"
#include "porcupined/front/process/core.h"
#include "porcupined/front/process/start.h"
#include "porcupined/mail/queue/queue.h"
#include "porcupined/mail/wire/request.h"
#include "porcupined/node/confined_task.h"
#include "porcupined/node/node.h"
#include "tests/fault/hostile_session.h"
#include "tests/fault/hostile_user.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define TEXT "Subject: hostile\r\n\r\ntext\r\n"

struct client {
	int fd;
	struct connection_ticket ticket;
};

static _Atomic uint64_t event_bytes;
static _Thread_local struct keel_buffer data;
static _Thread_local volatile bool is_trapped;
static pid_t core_pid;

/* ---- the mail interface ---- */

static struct store_account account_find(const char *address)
{
	KEEL_CLEANUP(mail_targets_free) struct mail_targets targets = { 0 };
	struct mail_resolve resolve = { .targets = &targets };
	const struct mail_target *rows;
	size_t n;

	snprintf(resolve.address, sizeof(resolve.address), "%s", address);
	mail_resolve(core_mail(), &resolve);
	rows = mail_targets_get(&targets, &n);
	return n ? (struct store_account){ .id = rows->account, .bucket = rows->bucket } : (struct store_account){ 0 };
}

static int property_ignore(const struct store_property *property, void *arg)
{
	return 0;
}

static int mailbox_ignore(const struct store_mailbox *mailbox, void *arg)
{
	return 0;
}

static long list_try(const struct store_account *account, const char *detail)
{
	struct mail_list list = { .kind = (enum mail_list_kind)strtol(detail, NULL, 10),
				  .account = account,
				  .mailbox = account->id,
				  .messages = &(struct store_message){ 0 },
				  .uids = &(struct keel_buffer){ 0 },
				  .key = strchr(detail, ':') + 1,
				  .each_property = property_ignore,
				  .each_mailbox = mailbox_ignore };

	mail_list(core_mail(), &list);
	return list.call.error;
}

static long record_try(const char *address)
{
	struct store_account account;
	struct mail_account find = { .address = address, .account = &account };

	mail_account(core_mail(), &find);
	return find.call.error ? find.call.error : (long)strlen(account.hash);
}

static long op_try(const struct store_account *account, const char *detail)
{
	struct keel_buffer rows = { 0 };
	const enum mail_op op = (enum mail_op)strtol(detail, NULL, 10);
	union mail_request request;

	memset(&request, 0, sizeof(request));
	if (op == MAIL_OP_PART)
		request.part =
			(struct mail_part){ .read = { .account = account, .mailbox = account->id }, .data = &rows };
	if (op == MAIL_OP_FACTS)
		request.facts.rows = &rows;
	if (op == MAIL_OP_USAGE)
		request.usage.account = account;
	request.call.op = op;
	mail_call_run(core_mail(), &request.call);
	return request.call.error;
}

static long submit_try(const struct store_account *account, const char *detail)
{
	KEEL_CLEANUP(mail_body_close) struct mail_body body = { 0 };
	struct store_delivery delivery = { account->id, account->bucket, .size = sizeof(TEXT) + 40, .return_path = "",
					   .delivered_to = "x@example.org" };
	struct store_property_edit property = { { detail + strcspn(detail, ":") + 1, "", 0 } };
	struct mail_submit submit = { .body = &body, .deliveries = &delivery, .n_deliveries = 1 };

	mail_body_open(core_mail(), &body);
	mail_body_append(&body, TEXT, strlen(TEXT));
	if (!strcmp(detail, "reference"))
		delivery.origin.reference = account->id;
	if (!strcmp(detail, "hidden"))
		memcpy(delivery.account.octet, STORE_HIDDEN_MAGIC, STORE_HIDDEN_MAGIC_SIZE);
	if (!strcmp(detail, "mailbox"))
		delivery.mailbox = &account->id;
	if (!strcmp(detail, "line-end"))
		delivery.delivered_to = "x@example.org>\r\nRSET";
	if (!strcmp(detail, "size"))
		delivery.size = 1;
	if (!strcmp(detail, "unsent"))
		body.size--;
	if (!strcmp(detail, "bodiless"))
		submit.body = NULL;
	if (!strncmp(detail, "command:", strlen("command:")))
		submit = (struct mail_submit){ .command = (enum mail_command)strtol(property.property.key, NULL, 10),
					       .account = account,
					       .body = &body,
					       .outcomes = &(uint8_t){ 0 },
					       .deliveries = &delivery,
					       .n_deliveries = 1 };
	if (!strncmp(detail, "property:", strlen("property:")))
		submit = (struct mail_submit){
			.command = MAIL_UPDATE, .account = account, .properties = &property, .n_properties = 1
		};
	if (!strcmp(detail, "expunge"))
		submit = (struct mail_submit){ .command = MAIL_UPDATE,
					       .account = account,
					       .messages = &(struct store_message){ account->id },
					       .n_messages = 1 };
	mail_submit(core_mail(), &submit);
	return submit.call.error;
}

/* The argument is "ADDRESS DETAIL". */
static long mail_try(const char *name, char *argument)
{
	const char *address = strsep(&argument, " ");
	const struct store_account account = account_find(address);

	if (!strcmp(name, "list"))
		return list_try(&account, argument);
	return strcmp(name, "op") ? submit_try(&account, argument) : op_try(&account, argument);
}

/* ---- the other requests ---- */

/* The argument is the number of the request, and its payload in hexadecimal. */
static long request_try(char *argument, bool shows_reply)
{
	KEEL_CLEANUP(core_answer_free) struct core_answer answer = { 0 };
	const enum link_request kind = (enum link_request)strtol(strsep(&argument, " "), NULL, 10);
	struct keel_buffer request = { 0 };
	long result;

	for (; argument[0] && argument[1]; argument += 2)
		keel_buffer_putc(&request, (uint8_t)strtol((char[]){ argument[0], argument[1], 0 }, NULL, 16));
	result = core_ask(kind, &request, &answer);
	if (shows_reply && answer.payload.len)
		keel_buffer_append(&data, answer.payload.data, answer.payload.len);
	return result;
}

/* ---- the kernel ---- */

static long system_try(const char *name, const char *argument, int client)
{
	struct sockaddr_un path = { AF_UNIX };
	struct sockaddr_in port = { AF_INET, htons((uint16_t)strtol(argument, NULL, 10)), { htonl(INADDR_LOOPBACK) } };
	char byte = 0;
	struct iovec piece = { &byte, 1 };

	snprintf(path.sun_path, sizeof(path.sun_path), "%s", argument);
	if (!strcmp(name, "open"))
		return open(argument, O_RDONLY);
	if (!strcmp(name, "unlink"))
		return unlink(argument);
	if (!strcmp(name, "execute"))
		return execl(argument, argument, NULL);
	if (!strcmp(name, "fork"))
		return syscall(SYS_clone, SIGCHLD, 0, 0, 0, 0);
	if (!strcmp(name, "socket"))
		return socket(AF_UNIX, SOCK_STREAM, 0);
	if (!strcmp(name, "connect"))
		return connect(client, (struct sockaddr *)&path, sizeof(path));
	if (!strcmp(name, "fast-open"))
		return sendto(client, "", 1, MSG_FASTOPEN, (struct sockaddr *)&port, sizeof(port));
	if (!strcmp(name, "kernel-tls"))
		return setsockopt(client, IPPROTO_TCP, TCP_ULP, "tls", sizeof("tls"));
	if (!strcmp(name, "signal"))
		return kill(core_pid, 0);
	if (!strcmp(name, "signal-thread"))
		return syscall(SYS_tgkill, core_pid, core_pid, 0);
	if (!strcmp(name, "signal-owner"))
		return fcntl(client, F_SETOWN, core_pid);
	if (!strcmp(name, "trace"))
		return ptrace(PTRACE_SEIZE, core_pid, NULL, NULL);
	if (!strcmp(name, "peek"))
		return process_vm_readv(core_pid, &piece, 1, &piece, 1, 0);
	if (!strcmp(name, "read-log"))
		return syscall(SYS_read, strtol(argument, NULL, 0), &byte, 1);
	if (!strcmp(name, "code"))
		return mmap(NULL, 1, PROT_EXEC, MAP_ANONYMOUS | MAP_PRIVATE, -1, 0) == MAP_FAILED ? -1 : 0;
	abort();
}

static void trap_note(int number)
{
	is_trapped = true;
}

static long attempt_run(const char *name, char *argument, const struct client *client)
{
	long result;

	if (!strcmp(name, "list") || !strcmp(name, "op") || !strcmp(name, "submit"))
		return mail_try(name, argument);
	if (!strcmp(name, "record"))
		return record_try(argument);
	if (!strcmp(name, "request") || !strcmp(name, "ask"))
		return request_try(argument, *name == 'a');
	if (!strcmp(name, "user"))
		return hostile_user_try(argument, &data);
	if (!strcmp(name, "ticket"))
		return keel_buffer_append(&data, &client->ticket, sizeof(client->ticket));
	if (!strcmp(name, "events"))
		return (long)event_bytes;
	keel_assert(strcmp(name, "assert") != 0);
	if (!strcmp(name, "survive"))
		return sigaction(SIGSYS, &(struct sigaction){ .sa_handler = trap_note }, NULL);
	result = system_try(name, argument, client->fd);
	return result < 0 ? -errno : result;
}

static void *client_serve(void *arg)
{
	KEEL_AUTO_FREE struct client *client = arg;
	char line[4096] = "", *argument = line, *name;
	long result;

	poll(&(struct pollfd){ client->fd, POLLIN }, 1, -1);
	if (read(client->fd, line, sizeof(line) - 1) <= 0)
		abort();
	line[strcspn(line, "\n")] = '\0';
	name = strsep(&argument, " ");
	memcpy(served_client, "192.0.2.1", sizeof("192.0.2.1"));
	result = attempt_run(name, argument, client);
	if (is_trapped || result < 0)
		snprintf(line, sizeof(line), "%s", is_trapped ? "trapped" : strerrorname_np((int)-result));
	else
		snprintf(line, sizeof(line), "%ld", result);
	if (data.len && data.len < sizeof(line) / 4)
		keel_hex_encode(data.data, data.len, stpcpy(line + strlen(line), " "));
	keel_buffer_free(&data);
	send(client->fd, line, strlen(line), 0);
	close(client->fd);
	return NULL;
}

/* ---- tasks ---- */

static void digest_serve(struct codec *c)
{
	struct link_digest_request asked;

	link_code_digest_request(c, &asked);
	hostile_job_try(&asked.queue, &asked.message);
	abort();
}

static void reports_serve(struct codec *c)
{
	struct link_reports asked;

	link_code_reports(c, &asked);
	hostile_job_try(&asked.account, &(struct store_message){ .lsn = 2 });
	abort();
}

static void edit_try(const char *what, const struct store_account *owner, struct store_property_edit edit)
{
	struct mail_submit update = { .command = MAIL_UPDATE, .account = owner, .properties = &edit, .n_properties = 1 };

	mail_submit(core_mail(), &update);
	dprintf(STDERR_FILENO, "tried %s: %d\n", what, -update.call.error);
}

static void notice_serve(struct codec *c)
{
	struct notice_post post = { 0 };
	struct store_property_edit other;

	notice_post_code(c, &post);
	other = post.edit;
	other.property.key = "role";
	edit_try("another key", &post.owner, other);
	other = post.edit;
	other.property.expires++;
	edit_try("another time", &post.owner, other);
	edit_try("another owner", &(struct store_account){ .id = { { 1 } }, .bucket = post.owner.bucket }, post.edit);
	edit_try("its mark", &post.owner, post.edit);
	abort();
}

/* Tries what lies beyond the job's entry, and writes the results to the log. A sender "poison" crashes the front. */
static void *task_serve(void *arg)
{
	KEEL_AUTO_FREE struct keel_buffer *request = arg;
	struct codec c = codec_reader(request->data, request->len, NULL);
	struct link_job described = { 0 };
	struct keel_buffer reply = { 0 };
	uint64_t number = 0;
	enum confined_kind kind;

	codec_u64(&c, &number);
	kind = codec_number(&c, 0, UINT32_MAX);
	if (kind == CONFINED_DIGEST)
		digest_serve(&c);
	if (kind == CONFINED_REPORTS)
		reports_serve(&c);
	if (kind == CONFINED_NOTICE)
		notice_serve(&c);
	link_code_job(&c, &described);
	if (!strncmp(described.job.sender, "poison", strlen("poison")))
		abort();
	hostile_job_try(&described.queue, &described.job.message);
	keel_buffer_le64(&reply, number);
	keel_buffer_append(&reply, (uint8_t[5]){ 0 }, 5);
	core_send(LINK_TASK_END, &reply, NULL);
	keel_buffer_free(request);
	return NULL;
}

static void task_receive(struct codec *payload)
{
	struct keel_buffer *request = calloc(1, sizeof(*request));
	const size_t len = keel_cursor_left(&payload->in);
	pthread_t thread;

	if (!request || keel_buffer_append(request, keel_cursor_take(&payload->in, len), len) ||
	    pthread_create(&thread, NULL, task_serve, request))
		abort();
	pthread_detach(thread);
}

static void order_receive(enum link_order kind, struct codec *payload, int fd)
{
	struct client *client = kind == LINK_CONNECTION ? malloc(sizeof(*client)) : NULL;
	pthread_t thread;

	if (kind == LINK_START) {
		core_share(fd);
		start_finish();
	}
	if (kind == LINK_DRAIN)
		_exit(0);
	if (kind == LINK_TASK)
		task_receive(payload);
	if (kind == LINK_SESSION)
		hostile_session_start(fd);
	if (kind == LINK_EVENTS)
		event_bytes += keel_cursor_left(&payload->in);
	if (!client)
		return;
	client->fd = fd;
	keel_cursor_take(&payload->in, keel_cursor_left(&payload->in) - sizeof(client->ticket));
	LINK_CODE_VALUE(payload, client->ticket);
	if (pthread_create(&thread, NULL, client_serve, client))
		abort();
	pthread_detach(thread);
}

static void beat(evutil_socket_t fd, short what, void *arg)
{
	core_shared->beat++;
}

int main(int argc, char **argv)
{
	static struct node node;
	KEEL_AUTO_FREE char *own = realpath("/proc/self/exe", NULL);
	char honest[PATH_MAX];

	/* A test leaves a kind of front honest by putting that program beside this one. */
	snprintf(honest, sizeof(honest), "%s-%s", own ? own : "", argv[1]);
	execv(honest, argv);
	core_pid = getppid();
	node.base = start_prepare("hostile");
	event_add(event_new(node.base, -1, EV_PERSIST, beat, NULL), &(struct timeval){ .tv_sec = 1 });
	core_open(&node, order_receive);
	return event_base_dispatch(node.base);
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/sendmail/submit.h"

#include <err.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sysexits.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"

#define CONNECTS_PER_SECOND 10
#define CHUNK 65536

struct session {
	int fd;
	struct smtp_client *client;
	struct smtp_client_mail mail;
	struct keel_buffer out, message;
	char greeting[512];
	bool begun;
};

const char *job_recipient_next(const struct job *job, const char *recipient)
{
	const char *first = (const char *)job->recipients.data;
	const size_t at = recipient ? (size_t)(recipient - first) + strlen(recipient) + 1 : 0;

	return at < job->recipients.len ? first + at : NULL;
}

void job_set_sender(struct job *job, const char *sender)
{
	job->sender = sender;
	job->author.address = *sender ? sender : "MAILER-DAEMON";
}

void job_exit(struct job *job)
{
	draft_free(&job->draft);
	keel_buffer_free(&job->recipients);
	keel_buffer_free(&job->outcomes);
}

int socket_connect(const char *path, unsigned seconds)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };

	if (strlen(path) >= sizeof(address.sun_path))
		return -ENAMETOOLONG;
	memcpy(address.sun_path, path, strlen(path));
	for (unsigned attempt = 0;; attempt++) {
		KEEL_AUTO_CLOSE int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

		if (fd >= 0 && !connect(fd, (const struct sockaddr *)&address, sizeof(address)))
			return keel_take_fd(fd);
		if (!socket_is_down(-errno) || attempt >= seconds * CONNECTS_PER_SECOND)
			return -errno;
		usleep(1000000 / CONNECTS_PER_SECOND);
	}
}

void job_warn(const struct job *job, int error)
{
	if (error == -ENOMEM)
		warnx("out of memory");
	else
		warnx("cannot connect to %s: %s (is porcupined running, with sendmail.listen set?)", job->socket,
		      strerror(-error));
}

/* ---- one message ---- */

/* Writes and reads at once, since the replies to many recipients come before all commands have gone. */
static size_t session_exchange(struct session *s, uint8_t input[CHUNK])
{
	for (size_t sent = 0;;) {
		struct pollfd ready = { .fd = s->fd, .events = sent < s->out.len ? POLLIN | POLLOUT : POLLIN };
		ssize_t n;

		if (poll(&ready, 1, (int)smtp_client_patience(s->client) * 1000) <= 0) {
			smtp_client_lost(s->client, "timed out waiting for porcupined");
			return 0;
		}
		if (ready.revents == POLLOUT) {
			n = send(s->fd, s->out.data + sent, s->out.len - sent, MSG_DONTWAIT | MSG_NOSIGNAL);
			sent += n > 0 ? (size_t)n : errno == EAGAIN ? 0 : s->out.len - sent;
			continue;
		}
		keel_buffer_drop(&s->out, sent);
		n = recv(s->fd, input, CHUNK, 0);
		if (n <= 0)
			smtp_client_lost(s->client, "porcupined has closed the connection");
		else if (!*s->greeting)
			snprintf(s->greeting, sizeof(s->greeting), "%.*s", (int)n, (const char *)input);
		return n > 0 ? (size_t)n : 0;
	}
}

static void session_begin(struct session *s, const struct job *job)
{
	struct author author = job->author;
	char domain[256] = "localhost";

	sscanf(s->greeting, "220 %255s", domain);
	author.domain = domain;
	draft_compose(&job->draft, &author, &s->message);
	s->out.failed = s->message.failed;
	s->mail.size = s->message.len;
	s->begun = true;
	smtp_client_mail(s->client, &s->mail, &s->out);
}

static void session_run(struct session *s, const struct job *job)
{
	static uint8_t input[CHUNK];
	const uint8_t *at = input, *end = input;

	for (;;) {
		switch (smtp_client_step(s->client, &at, end, &s->out)) {
		case SMTP_CLIENT_INPUT:
			at = input;
			end = input + session_exchange(s, input);
			break;
		case SMTP_CLIENT_READY:
			if (s->begun)
				smtp_client_quit(s->client, &s->out);
			else
				session_begin(s, job);
			break;
		case SMTP_CLIENT_BODY:
			smtp_client_body(s->client, s->message.data, s->message.len, &s->out);
			smtp_client_body_end(s->client, &s->out);
			break;
		case SMTP_CLIENT_DONE:
			break;
		case SMTP_CLIENT_TLS:
		case SMTP_CLIENT_CLOSE:
			return;
		}
	}
}

static void session_exit(struct session *s)
{
	smtp_client_free(&s->client);
	keel_buffer_free(&s->out);
	keel_buffer_free(&s->message);
}

int job_attempt(struct job *job, unsigned seconds)
{
	static const struct smtp_client_config config = { .hostname = "localhost" };
	KEEL_AUTO_CLOSE int fd = socket_connect(job->socket, seconds);
	KEEL_CLEANUP(session_exit) struct session s = { .fd = fd, .client = smtp_client_new(&config) };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer recipients = { 0 }, dsns = { 0 };

	keel_buffer_clear(&job->outcomes);
	if (s.fd < 0)
		return s.fd;
	for (const char *recipient = NULL; (recipient = job_recipient_next(job, recipient)); s.mail.n++) {
		keel_buffer_append(&recipients, (const void *)&recipient, sizeof(recipient));
		keel_buffer_append(&dsns, &job->dsn, sizeof(job->dsn));
		keel_buffer_append(&job->outcomes, &(struct smtp_outcome){ 0 }, sizeof(struct smtp_outcome));
	}
	s.mail.sender = job->sender;
	s.mail.recipients = (const char *const *)(const void *)recipients.data;
	s.mail.dsns = (const struct smtp_dsn *)(const void *)dsns.data;
	s.mail.outcomes = job_outcomes(job);
	if (!s.client || job->outcomes.failed || recipients.failed || dsns.failed)
		return -ENOMEM;
	session_run(&s, job);
	for (size_t i = 0; !s.begun && i < s.mail.n; i++)
		s.mail.outcomes[i] = *smtp_client_trouble(s.client);
	return 0;
}

/* ---- a session of the caller's ---- */

static bool output_write(const uint8_t *data, size_t n)
{
	return fwrite(data, 1, n, stdout) == n && !fflush(stdout);
}

int job_converse(const struct job *job)
{
	static uint8_t input[CHUNK], output[CHUNK];
	KEEL_AUTO_CLOSE int fd = socket_connect(job->socket, job->wait);
	size_t sent = 0, len = 0;
	bool open = true;

	if (fd < 0) {
		job_warn(job, fd);
		fputs("421 4.3.2 porcupined is not running\r\n", stdout);
		return EX_TEMPFAIL;
	}
	for (;;) {
		struct pollfd ready[] = { { .fd = fd, .events = sent < len ? POLLIN | POLLOUT : POLLIN },
					  { .fd = open && sent == len ? STDIN_FILENO : -1, .events = POLLIN } };
		ssize_t n;

		if (poll(ready, KEEL_COUNT(ready), -1) < 0)
			return EX_OSERR;
		if (ready[0].revents & ~POLLOUT) {
			n = recv(fd, output, sizeof(output), 0);
			if (n <= 0 || !output_write(output, (size_t)n))
				return n > 0 ? EX_IOERR : EX_OK;
		} else if (ready[0].revents) {
			n = send(fd, input + sent, len - sent, MSG_DONTWAIT | MSG_NOSIGNAL);
			sent += n > 0 ? (size_t)n : errno == EAGAIN ? 0 : len - sent;
		} else {
			n = read(STDIN_FILENO, input, sizeof(input));
			open = n > 0;
			sent = 0;
			len = open ? (size_t)n : 0;
			if (!open)
				shutdown(fd, SHUT_WR);
		}
	}
}

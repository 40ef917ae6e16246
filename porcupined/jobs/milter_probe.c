// SPDX-License-Identifier: GPL-2.0-or-later
/* For --check and the probes: negotiates with each milter, which also finds a port that speaks another protocol. */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "porcupined/jobs/milter_probe.h"
#include "porcupined/protocol/milter/milter.h"
#include "porcupined/node/milters.h"
#include "porcupined/node/scheduler.h"
#include "porcupined/node/settings.h"
#include "tools/lib/keel/cleanup.h"

static bool socket_wait(const struct milter_probe *probe, int fd)
{
	for (uint64_t ms = 0; ms < probe->seconds * 1000; ms += MILTER_PROBE_POLL_MS) {
		if (scheduler_is_cancelled(probe->scheduler))
			break;
		if (poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, MILTER_PROBE_POLL_MS) > 0)
			return true;
	}
	return false;
}

/* Each attempt takes a second at most, so that a stop can end the wait. */
static int filter_connect(const struct milter_probe *probe, const struct milter_socket *filter)
{
	int fd = -ETIMEDOUT;

	for (uint64_t i = 0; fd == -ETIMEDOUT && i < probe->seconds && !scheduler_is_cancelled(probe->scheduler); i++)
		fd = milter_socket_connect(filter, 1);
	return fd;
}

static bool filter_negotiates(const struct milter_probe *probe, int fd)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out = { 0 };
	KEEL_CLEANUP(milter_session_exit) struct milter_session session;
	uint8_t input[1024];
	ssize_t n = 0;

	milter_session_init(&session, NULL, NULL);
	do {
		const uint8_t *at = input;
		const enum milter_event event = milter_session_step(&session, &at, input + n, &out);

		if ((out.len && send(fd, out.data, out.len, MSG_NOSIGNAL) < 0) || event == MILTER_EVENT_END)
			break;
		out.len = 0;
		if (!socket_wait(probe, fd))
			break;
		n = recv(fd, input, sizeof(input), 0);
	} while (n > 0);
	return session.verdict == MILTER_VERDICT_ACCEPT;
}

int milter_probe(const struct milter_probe *probe, const struct milter_socket *filter, struct keel_buffer *error)
{
	KEEL_AUTO_CLOSE int fd = filter_connect(probe, filter);

	if (fd >= 0 && filter_negotiates(probe, fd))
		return 0;
	keel_buffer_printf(error, "%s: ", probe->setting);
	if (fd >= 0)
		keel_buffer_printf(error, "%s does not answer in the milter protocol", filter->text);
	else if (fd == -ENXIO)
		keel_buffer_printf(error, "cannot look up the host of %s", filter->text);
	else
		keel_buffer_printf(error, "cannot connect to %s: %s; %s", filter->text, strerror(-fd),
				   fd == -EACCES ? "add the daemon's user to the socket's group" : "start the filter");
	return fd < 0 ? fd : -EPROTO;
}

static int list_check(const char *setting, char *const *list, uint64_t seconds, struct keel_buffer *error)
{
	const struct milter_probe probe = { .setting = setting, .seconds = seconds };
	struct milters milters;
	int ret = milters_parse(list, &milters, setting, error);

	for (unsigned i = 0; !ret && i < milters.n; i++)
		ret = milter_probe(&probe, &milters.sockets[i], error);
	return ret;
}

int milters_probe(const struct keel_preflight *check, const struct node_settings *s)
{
	return list_check("milter.inbound", s->milter_inbound, s->milter_connect_timeout, check->error)
		       ?: list_check("milter.submission", s->milter_submission, s->milter_connect_timeout,
				     check->error);
}

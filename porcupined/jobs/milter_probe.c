// SPDX-License-Identifier: GPL-2.0-or-later
/* For --check and the probes: negotiates with each milter, which also finds a port that speaks another protocol. */
#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "porcupined/jobs/milter_probe.h"
#include "porcupined/protocol/milter/milter.h"
#include "porcupined/node/milters.h"
#include "porcupined/node/settings.h"
#include "tools/lib/keel/cleanup.h"

static bool filter_negotiates(int fd)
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
		n = recv(fd, input, sizeof(input), 0);
	} while (n > 0);
	return session.verdict == MILTER_VERDICT_ACCEPT;
}

int milter_probe(const char *setting, const struct milter_socket *filter, uint64_t seconds, struct keel_buffer *error)
{
	KEEL_AUTO_CLOSE int fd = milter_socket_connect(filter, seconds);

	if (fd >= 0 && filter_negotiates(fd))
		return 0;
	keel_buffer_printf(error, "%s: ", setting);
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
	struct milters milters;
	int ret = milters_parse(list, &milters, setting, error);

	for (unsigned i = 0; !ret && i < milters.n; i++)
		ret = milter_probe(setting, &milters.sockets[i], seconds, error);
	return ret;
}

int milters_probe(const struct keel_preflight *check, const struct node_settings *s)
{
	return list_check("milter.inbound", s->milter_inbound, s->milter_connect_timeout, check->error)
		       ?: list_check("milter.submission", s->milter_submission, s->milter_connect_timeout,
				     check->error);
}

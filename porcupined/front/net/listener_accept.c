// SPDX-License-Identifier: GPL-2.0-or-later
/* A loop's side of a listener. */
#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "porcupined/front/net/listener.h"
#include "porcupined/front/net/loop.h"
#include "tools/lib/keel/log.h"

#define TAKE_AT_ONCE 8 /* connections before others of this loop get their turn, and other loops their share */

void listener_accept(evutil_socket_t fd, short what, void *arg)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };
	const struct listening *l = arg;
	struct sockaddr_storage from;

	for (int i = 0; i < TAKE_AT_ONCE; i++) {
		socklen_t len = sizeof(from);
		const int client = accept4(fd, (struct sockaddr *)&from, &len, SOCK_NONBLOCK | SOCK_CLOEXEC);

		if (client >= 0) {
			connection_new(l->loop, l->listener, client, (struct sockaddr *)&from);
			continue;
		}
		if (errno == EINTR || errno == ECONNABORTED)
			continue;
		if (errno != EAGAIN && errno != EWOULDBLOCK) {
			keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot accept a connection", "listener",
					 l->listener->name, "why", strerror(errno), NULL);
			/* the queue stays readable: asking again at once would spin */
			loop_rest(l->loop);
		}
		return;
	}
}

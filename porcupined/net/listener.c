// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/net/listener.h"

#include <errno.h>
#include <event2/util.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "porcupined/net/loop.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

int listeners_add(struct node *node, const struct listener *one)
{
	static const int on = 1;
	struct listener *more = realloc(node->listeners, (node->n_listeners + 1) * sizeof(*more));

	if (!more)
		return -ENOMEM;
	/* what is accepted inherits it; a local socket has no such thing */
	setsockopt(one->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	node->listeners = more;
	more[node->n_listeners++] = *one;
	return 0;
}

int listeners_bind(struct node *node, const struct listener_kind *kinds, size_t n, struct keel_buffer *error)
{
	for (size_t k = 0; k < n; k++) {
		char *const *list = *(char **const *)(const void *)((const char *)node->settings + kinds[k].list);
		struct listener one = { .name = kinds[k].name, .kind = &kinds[k], .secure = kinds[k].secure };
		size_t inherited = 0;
		int ret;

		one.protocol = (uint8_t)k;
		while ((one.fd = keel_service_inherited(node->service, one.name, inherited)) >= 0) {
			inherited++;
			one.inherited = true;
			evutil_make_socket_nonblocking(one.fd);
			ret = listeners_add(node, &one);
			if (ret)
				return ret;
		}
		one.inherited = false;
		/* what systemd listens on stands for the setting */
		for (size_t i = 0; !inherited && list && list[i]; i++) {
			ret = keel_endpoint_listen(list[i], &one.fd, error);
			if (ret)
				return ret;
			/* a copy: a reload frees the settings */
			one.path = strncmp(list[i], "unix:", 5) ? NULL : strdup(list[i] + 5);
			ret = listeners_add(node, &one);
			if (ret) {
				close(one.fd);
				free(one.path);
				return ret;
			}
		}
	}
	return 0;
}

void listener_close(struct listener *listener)
{
	if (listener->inherited)
		return;
	keel_close_at(&listener->fd);
	if (listener->path)
		unlink(listener->path);
	free(keel_take(listener->path));
}

void listeners_free(struct node *node)
{
	for (size_t i = 0; i < node->n_listeners; i++)
		listener_close(&node->listeners[i]);
	free(node->listeners);
	node->listeners = NULL;
	node->n_listeners = 0;
}

unsigned listener_port(const struct node *node, const char *name)
{
	unsigned port = 0;

	for (size_t i = 0; i < node->n_listeners && !port; i++)
		if (!strcmp(node->listeners[i].name, name))
			port = keel_endpoint_port(node->listeners[i].fd);
	return port;
}

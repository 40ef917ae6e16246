// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The HTTP challenge (RFC 8555 8.3). Its answer is the token and the thumbprint of the account's key, and is of use
 * only to that account. So every node answers any token from its copy of the records, without a call to the store.
 */
#include <errno.h>
#include <event2/event.h>

#include "porcupined/keys/acme/state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/endpoint.h"
#include "tools/lib/keel/log.h"

#define PATH_PREFIX "/.well-known/acme-challenge/"

bool acme_thumbprint_append(struct acme *acme, struct keel_buffer *out)
{
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(acme);

	if (view.account)
		keel_buffer_puts(out, acme_text(view.account, "thumbprint"));
	return view.account != NULL;
}

static int listener_open(struct acme *acme)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	int ret = 0;

	if (acme->fd < 0)
		ret = keel_endpoint_bind(acme->node->settings->acme_listen, &acme->fd, &error);
	if (ret)
		return ret;
	if (listen(acme->fd, SOMAXCONN))
		return -errno;
	ret = acme->listener_set(acme->node, acme->fd);
	acme->is_open = !ret;
	return ret;
}

/* The socket stays bound, since the node may lack the privilege to bind it again. */
static void listener_close(struct acme *acme)
{
	acme->listener_set(acme->node, -1);
	acme->is_open = false;
	shutdown(acme->fd, SHUT_RD);
}

static const char *listener_explain(const struct acme *acme, int error)
{
	/* A node that was started as root has dropped the privilege since. */
	if (error == -EACCES && acme->was_in_use)
		return "it was in use when the node started; restart the node once the port is free";
	return strerror(-error);
}

/*
 * Without ACME the port stays free: a web server may start later than this node. A port in use is tried again only
 * when the records change, as before each order, so as not to take it from a web server that restarts.
 */
static void listener_review(evutil_socket_t fd, short what, void *arg)
{
	struct acme *acme = arg;
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(acme);
	json_t *error = NULL;
	int ret = 0;

	if (!acme->listens)
		return;
	if (!view.account && acme->is_open)
		listener_close(acme);
	if (view.account && !acme->is_open)
		ret = listener_open(acme);
	if (ret) {
		error = json_sprintf(
			"acme.listen: cannot listen on %s: %s; a web server on that port must forward " PATH_PREFIX
			" to web.http_listen, and acme.listen should then be empty",
			acme->node->settings->acme_listen, listener_explain(acme, ret));
	}
	if (error && !view.listen_error)
		keel_log(KEEL_LOG_WARNING, "cannot answer ACME challenges", "why", json_string_value(error), NULL);
	acme_value_replace(&acme->listen_error, error);
}

int acme_listener_start(struct acme *acme)
{
	acme->listen_review = evtimer_new(acme->node->base, listener_review, acme);
	return acme->listen_review ? 0 : -ENOMEM;
}

void acme_listener_free(struct acme *acme)
{
	if (acme->listen_review)
		event_free(acme->listen_review);
	keel_close_at(&acme->fd);
}

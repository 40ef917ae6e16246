// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The HTTP challenge (RFC 8555 8.3). Its answer is the token and the thumbprint of the account's key, and is of use
 * only to that account. So every node answers any token from its copy of the records, without a call to the store.
 */
#include <errno.h>
#include <event2/event.h>
#include <event2/http.h>
#include <fcntl.h>

#include "porcupined/front/net/http.h"
#include "porcupined/keys/acme/state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/endpoint.h"
#include "tools/lib/keel/http.h"
#include "tools/lib/keel/log.h"

#define PATH_PREFIX "/.well-known/acme-challenge/"
#define BASE64URL "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
#define TOKEN_MAX 255
#define HTTP_TIMEOUT_SECONDS 30

static const char *token_find(struct evhttp_request *request)
{
	const char *path = evhttp_uri_get_path(evhttp_request_get_evhttp_uri(request)), *token;
	size_t len;

	if (!path || strncmp(path, PATH_PREFIX, strlen(PATH_PREFIX)) != 0)
		return NULL;
	token = path + strlen(PATH_PREFIX);
	len = strspn(token, BASE64URL);
	return len && len <= TOKEN_MAX && !token[len] ? token : NULL;
}

void acme_challenge_reply(struct evhttp_request *request, void *node)
{
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(((struct node *)node)->acme);
	const char *token = token_find(request);
	char answer[2 * TOKEN_MAX] = "not found\n";
	int status = HTTP_NOTFOUND;

	if (token && view.account) {
		snprintf(answer, sizeof(answer), "%s.%s", token, acme_text(view.account, "thumbprint"));
		status = HTTP_OK;
	}
	keel_http_reply(request, status, "text/plain", answer, strlen(answer));
}

static int listener_open(struct acme *acme)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	int ret = 0, fd;

	if (acme->fd < 0)
		ret = keel_endpoint_bind(acme->node->settings->acme_listen, &acme->fd, &error);
	if (ret)
		return ret;
	if (listen(acme->fd, SOMAXCONN))
		return -errno;
	fd = fcntl(acme->fd, F_DUPFD_CLOEXEC, 0);
	if (fd < 0)
		return -errno;
	acme->socket = keel_http_add_socket(acme->http, fd);
	if (acme->socket)
		return 0;
	keel_close_at(&fd);
	return -ENOMEM;
}

/* The socket stays bound, since the node may lack the privilege to bind it again. */
static void listener_close(struct acme *acme)
{
	keel_http_remove_socket(acme->http, keel_take(acme->socket));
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

	if (!acme->http)
		return;
	if (!view.account && acme->socket)
		listener_close(acme);
	if (view.account && !acme->socket)
		ret = listener_open(acme);
	if (ret) {
		error = json_sprintf(
			"acme.listen: cannot listen on %s: %s; a web server on that port must forward " PATH_PREFIX
			" to web.http_listen, and acme.listen should then be empty",
			acme->node->settings->acme_listen, listener_explain(acme, ret));
	}
	if (error && !view.listen_error)
		keel_log(KEEL_LOG_WARNING, "cannot answer ACME challenges", "why", json_string_value(error), NULL);
	acme_value_replace(acme, &acme->listen_error, error);
}

int acme_listener_start(struct acme *acme)
{
	acme->listen_review = evtimer_new(acme->node->base, listener_review, acme);
	if (!acme->listen_review)
		return -ENOMEM;
	if (!acme->listens)
		return 0;
	acme->http = node_http_new(acme->node, HTTP_TIMEOUT_SECONDS, false);
	if (!acme->http)
		return -ENOMEM;
	evhttp_set_gencb(acme->http, acme_challenge_reply, acme->node);
	return 0;
}

void acme_listener_free(struct acme *acme)
{
	if (acme->listen_review)
		event_free(acme->listen_review);
	keel_http_free(acme->http);
	keel_close_at(&acme->fd);
}

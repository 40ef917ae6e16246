// SPDX-License-Identifier: GPL-2.0-or-later
/* No reply depends on the store: none reveals an account, and all are served without a majority. */
#include "porcupined/daemon/autoconfig.h"

#include <errno.h>
#include <event2/buffer.h>
#include <event2/http.h>
#include <event2/keyvalq_struct.h>

#include "porcupined/acme/acme.h"
#include "porcupined/auth/address.h"
#include "porcupined/daemon/discovery.h"
#include "porcupined/node/http.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/endpoint.h"
#include "tools/lib/keel/http.h"
#include "tools/lib/keel/log.h"

#define HTTP_TIMEOUT_SECONDS 30
#define TYPE_XML "text/xml; charset=utf-8"

static struct {
	int fd;
	unsigned port;
	struct evhttp *http;
} https = { .fd = -1 };

static void request_refuse(struct evhttp_request *request, int status, const char *text)
{
	keel_http_reply(request, status, "text/plain", text, strlen(text));
}

static void request_answer(struct evhttp_request *request, const char *type, const struct keel_buffer *body)
{
	if (body->failed)
		request_refuse(request, HTTP_INTERNAL, "Out of memory.\n");
	else
		keel_http_reply(request, HTTP_OK, type, body->data, body->len);
}

static void thunderbird_reply(struct evhttp_request *request, void *node)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer body = { 0 };
	KEEL_CLEANUP(site_exit) struct site site = discovery_site(node);

	site_autoconfig_append(&site, &body);
	request_answer(request, TYPE_XML, &body);
}

static void outlook_reply(struct evhttp_request *request, void *node)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer body = { 0 }, typed = { .limit = ADDRESS_MAX };
	KEEL_CLEANUP(site_exit) struct site site = discovery_site(node);
	struct evbuffer *input = evhttp_request_get_input_buffer(request);
	const char *text = NULL;
	char address[ADDRESS_MAX] = "";

	if (!evbuffer_add(input, "", 1))
		text = (const char *)evbuffer_pullup(input, -1);
	if (!text) {
		request_refuse(request, HTTP_INTERNAL, "Out of memory.\n");
		return;
	}
	if (strstr(text, "/mobilesync/")) {
		request_refuse(request, HTTP_NOTFOUND, "This site does not offer ActiveSync.\n");
		return;
	}
	site_autodiscover_parse(text, &typed);
	if (typed.failed || (typed.len && address_parse(keel_buffer_text(&typed), false, address))) {
		request_refuse(request, HTTP_BADREQUEST, "EMailAddress is not a mail address.\n");
		return;
	}
	site_autodiscover_append(&site, address, &body);
	request_answer(request, TYPE_XML, &body);
}

static void apple_reply(struct evhttp_request *request, void *node)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer body = { 0 };
	KEEL_CLEANUP(site_exit) struct site site = discovery_site(node);
	KEEL_CLEANUP(evhttp_clear_headers) struct evkeyvalq fields = { 0 };
	const char *query = evhttp_uri_get_query(evhttp_request_get_evhttp_uri(request)), *typed = NULL;
	char address[ADDRESS_MAX];

	if (query && !evhttp_parse_query_str(query, &fields))
		typed = evhttp_find_header(&fields, "emailaddress");
	if (!typed || address_parse(typed, false, address))
		request_refuse(request, HTTP_BADREQUEST, "Append ?emailaddress= and your mail address to the URL.\n");
	else if (site_profile_append(&site, address, &body))
		request_refuse(request, HTTP_NOTFOUND, "A profile needs IMAP and submission with TLS.\n");
	else
		request_answer(request, "application/x-apple-aspen-config", &body);
}

static void policy_reply(struct evhttp_request *request, void *arg)
{
	const struct node *node = arg;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer body = { 0 };
	KEEL_CLEANUP(site_exit) struct site site = discovery_site(node);

	if (!site.sts_mode) {
		request_refuse(request, HTTP_NOTFOUND, "Policy not found: mta_sts.mode is off.\n");
		return;
	}
	/* Senders would keep a policy that lacks the other nodes. An empty node may be about to join them. */
	if (site.incomplete || node->empty) {
		request_refuse(request, HTTP_SERVUNAVAIL, "This node does not know the site's hosts.\n");
		return;
	}
	site_sts_append(&site, &body);
	request_answer(request, "text/plain", &body);
}

static const struct {
	const char *path;
	void (*reply)(struct evhttp_request *request, void *node);
} routes[] = {
	{ "/mail/config-v1.1.xml", thunderbird_reply },
	{ "/.well-known/autoconfig/mail/config-v1.1.xml", thunderbird_reply },
	{ "/autodiscover/autodiscover.xml", outlook_reply },
	{ "/Autodiscover/Autodiscover.xml", outlook_reply },
	{ "/AutoDiscover/AutoDiscover.xml", outlook_reply },
	{ "/mail.mobileconfig", apple_reply },
	{ "/.well-known/mta-sts.txt", policy_reply },
};

static int server_start(struct node *node, int *fd, bool tls, struct evhttp **http)
{
	if (*fd < 0)
		return 0;
	*http = node_http_new(node, HTTP_TIMEOUT_SECONDS, tls);
	if (!*http)
		return -ENOMEM;
	evhttp_set_allowed_methods(*http, EVHTTP_REQ_GET | EVHTTP_REQ_HEAD | EVHTTP_REQ_POST);
	evhttp_set_gencb(*http, acme_challenge_reply, node);
	for (size_t i = 0; i < KEEL_COUNT(routes); i++)
		if (evhttp_set_cb(*http, routes[i].path, routes[i].reply, node))
			return -ENOMEM;
	if (!keel_http_add_socket(*http, *fd))
		return -ENOMEM;
	*fd = -1;
	return 0;
}

int autoconfig_bind_https(const struct node *node, struct keel_buffer *error)
{
	const char *endpoint = node->settings->autoconfig_https_listen;
	int ret;

	if (!*endpoint)
		return 0;
	ret = keel_endpoint_listen(endpoint, &https.fd, error);
	if (ret != -EADDRINUSE)
		return ret;
	keel_buffer_clear(error);
	keel_log(KEEL_LOG_WARNING, "autoconfig.https_listen is in use: let that server forward to autoconfig.listen",
		 "address", endpoint, NULL);
	return 0;
}

int autoconfig_start(struct node *node)
{
	int ret;

	node->autoconfig_port = keel_endpoint_port(node->autoconfig_fd);
	https.port = keel_endpoint_port(https.fd);
	ret = server_start(node, &node->autoconfig_fd, false, &node->autoconfig);
	if (ret)
		return ret;
	return server_start(node, &https.fd, true, &https.http);
}

void autoconfig_stop(struct node *node)
{
	keel_http_free(keel_take(node->autoconfig));
	keel_http_free(keel_take(https.http));
	keel_close_at(&node->autoconfig_fd);
	keel_close_at(&https.fd);
}

unsigned autoconfig_https_port(void)
{
	return https.port;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/daemon/discovery.h"

#include <errno.h>
#include <event2/http.h>
#include <stdlib.h>
#include <strings.h>
#include <time.h>

#include "porcupined/auth/address.h"
#include "porcupined/mail/mail.h"
#include "porcupined/cluster/member/member.h"
#include "porcupined/net/listener.h"
#include "porcupined/node/http.h"
#include "porcupined/node/keyring.h"
#include "porcupined/node/site.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/endpoint.h"
#include "tools/lib/keel/http.h"

#define HTTP_TIMEOUT_SECONDS 30

/* Nodes behind a load balancer may share a host name. The order makes the list the same on every node. */
static void exchanger_add(json_t *exchangers, const char *host)
{
	json_t *known;
	size_t i;

	json_array_foreach(exchangers, i, known) {
		const int order = strcasecmp(json_string_value(known), host);

		if (!order)
			return;
		if (order > 0)
			break;
	}
	json_array_insert_new(exchangers, i, json_string(host));
}

static json_t *exchangers_list(const struct node *node)
{
	json_t *exchangers = json_array(), *nodes = json_array(), *row;
	struct cluster_health health;
	size_t i;

	if (!node->member || !member_health(node->member, &health, nodes))
		exchanger_add(exchangers, node->rules->hostname);
	json_array_foreach(nodes, i, row)
		exchanger_add(exchangers, json_string_value(row));
	json_decref(nodes);
	return exchangers;
}

static json_t *client_hosts_list(const struct node *node)
{
	if (*node->settings->autoconfig_host)
		return json_pack("[s]", node->settings->autoconfig_host);
	return exchangers_list(node);
}

/* The result needs site_exit(). */
static struct site site_of(const struct node *node)
{
	const struct node_settings *settings = node->settings;
	struct site site = { .hosts = client_hosts_list(node),
			     .autoconfig_port = node->autoconfig_port,
			     .smarthost = *settings->smarthost };

	/* Without TLS no remote client can log in. */
#define X(listener, element, type, implicit_tls)                                                                       \
	site.ports[SITE_##listener] = node->rules->tls ? listener_port(node, #listener) : 0;
	SITE_SERVICES(X)
#undef X
	site.managesieve_port = node->rules->tls ? listener_port(node, "managesieve") : 0;
	return site;
}

static void autoconfig_reply(struct evhttp_request *request, void *node)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	KEEL_CLEANUP(site_exit) struct site site = site_of(node);

	site_autoconfig_append(&site, &text);
	keel_http_reply(request, text.failed ? HTTP_INTERNAL : HTTP_OK, "text/xml; charset=utf-8", text.data,
			text.failed ? 0 : text.len);
}

int discovery_start(struct node *node)
{
	if (node->autoconfig_fd < 0)
		return 0;
	node->autoconfig_port = keel_endpoint_port(node->autoconfig_fd);
	node->autoconfig = node_http_new(node, HTTP_TIMEOUT_SECONDS, false);
	if (!node->autoconfig || evhttp_set_cb(node->autoconfig, "/mail/config-v1.1.xml", autoconfig_reply, node) ||
	    evhttp_set_cb(node->autoconfig, "/.well-known/autoconfig/mail/config-v1.1.xml", autoconfig_reply, node) ||
	    !keel_http_add_socket(node->autoconfig, node->autoconfig_fd))
		return -ENOMEM;
	node->autoconfig_fd = -1;
	return 0;
}

void discovery_stop(struct node *node)
{
	keel_http_free(keel_take(node->autoconfig));
	keel_close_at(&node->autoconfig_fd);
}

static void dkim_records_add(json_t *answer, const struct node *node, const char *domain)
{
	KEEL_CLEANUP(dkim_ring_wipe) struct dkim_ring ring;
	const uint64_t now = (uint64_t)time(NULL);
	json_t *notes = json_object_get(answer, "notes");

	if (keyring_ring(node->keyring, domain, &ring)) {
		json_array_append_new(notes,
				      json_string("DKIM records may be missing: this node cannot read the keys"));
		return;
	}
	for (const struct dkim_key *key = ring.keys; key < ring.keys + ring.n; key++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer value = { 0 };

		if (dkim_key_is_expired(key, now) || dkim_key_record(key, true, &value))
			continue;
		json_array_append_new(json_object_get(answer, "records"),
				      json_pack("{s:o, s:s, s:s}", "name",
						json_sprintf("%s._domainkey.%s.", key->selector, domain), "type", "TXT",
						"value", keel_buffer_text(&value)));
	}
	if (!ring.n)
		json_array_append_new(notes,
				      json_sprintf("mail is not signed: porcupinectl domain dkim %s creates a DKIM key",
						   domain));
}

struct dns_question {
	struct mail_resolve domain;
	struct keel_control_call *call;
	const struct node *node;
};

/* Takes over the question. */
static void dns_ask(struct dns_question *question)
{
	if (mail_resolve(question->node->mail, &question->domain) != MAIL_PENDING)
		question->domain.call.done(&question->domain.call);
}

static void dns_answer(struct mail_call *resolved)
{
	KEEL_AUTO_FREE struct dns_question *question = KEEL_CONTAINER_OF(resolved, struct dns_question, domain.call);
	const char *domain = question->domain.address;
	KEEL_CLEANUP(site_exit) struct site site = { 0 };
	json_t *exchangers, *answer;

	if (resolved->error || question->node->stopping) {
		keel_control_fail(question->call, "domain %s: %s", domain,
				  strerror(resolved->error ? -resolved->error : ECANCELED));
		return;
	}
	/* Another node may have added it a moment ago. Only this case needs a majority. */
	if (!question->domain.local && resolved->synced) {
		*resolved = (struct mail_call){ .box = question->node->box, .done = dns_answer };
		dns_ask(keel_take(question));
		return;
	}
	if (!question->domain.local) {
		keel_control_fail(question->call, "domain %s is not local: add it first (porcupinectl domain add %s)",
				  domain, domain);
		return;
	}
	site = site_of(question->node);
	exchangers = exchangers_list(question->node);
	answer = site_records(&site, domain, exchangers);
	dkim_records_add(answer, question->node, domain);
	keel_control_ok(question->call, answer);
	json_decref(exchangers);
}

void discovery_dns_run(struct keel_control_call *call, json_t *request, void *arg)
{
	const char *text = json_string_value(json_object_get(request, "domain"));
	const struct node *node = arg;
	struct mail_resolve domain = { { .box = node->box, .done = dns_answer, .synced = true } };
	struct dns_question *question;

	if (!text || address_domain(text, domain.address)) {
		keel_control_fail(call, "%s is not a domain", text ? text : "an empty name");
		return;
	}
	question = malloc(sizeof(*question));
	if (!question) {
		keel_control_fail(call, "domain %s: %s", domain.address, strerror(ENOMEM));
		return;
	}
	*question = (struct dns_question){ domain, call, node };
	dns_ask(question);
}

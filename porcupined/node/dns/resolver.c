// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/dns/resolver.h"

#include <arpa/nameser.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "porcupined/node/dns/dns_lookup.h"
#include "porcupined/node/dns/host_addresses.h"
#include "porcupined/node/dns/records.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/assert.h"

#define EXCHANGES_MOST 32 /* of a domain; others are not looked at */
#define NAMES_MAX 8       /* of an address */
#define PARTS_MAX 2

/* One look-up of a question. */
struct part {
	struct question *question;
	struct dns_lookup *lookup;
	int type, result;
	bool is_signed;
	uint32_t ttl;
	struct keel_buffer texts; /* of records_format() */
};

struct question {
	LIST_ENTRY(question) link;
	struct resolver *resolver;
	void (*deliver)(const struct question *question);
	union {
		resolver_exchanges_fn exchanges;
		resolver_addresses_fn addresses;
		resolver_names_fn names;
		resolver_texts_fn texts;
	};
	void *arg;
	unsigned port;
	struct part parts[PARTS_MAX];     /* an unused one has no type */
	char dns64_name[NS_MAXDNAME + 1]; /* of validated addresses, until DNS64 has been asked */
};

struct resolver {
	struct dns_lookups *lookups;
	LIST_HEAD(, question) questions;
};

/* ---- questions ---- */

static void question_finish(struct resolver *resolver, struct question *question)
{
	LIST_REMOVE(question, link);
	keel_assert(LIST_FIRST(&resolver->questions) != question);
	question->deliver(question);
	for (size_t i = 0; i < PARTS_MAX; i++)
		keel_buffer_free(&question->parts[i].texts);
	free(question);
}

static bool question_is_open(const struct question *question)
{
	return question->parts[0].lookup || question->parts[1].lookup;
}

static int part_read(struct part *part, const struct dns_answer *answer)
{
	if (answer->status == DNS_BOGUS)
		return -EBADMSG;
	if (answer->status == DNS_FAILED)
		return -EAGAIN;
	part->ttl = records_ttl(answer->response.data, answer->response.len, part->type);
	if (answer->is_nxdomain)
		return -ENOENT;
	if (records_format(answer->response.data, answer->response.len, part->type, &part->texts))
		return -EAGAIN;
	return part->texts.len ? 0 : -ENODATA;
}

static void part_answered(void *arg, struct dns_answer *answer);

/*
 * The AAAA records of DNS64 cannot be validated (RFC 6147 5.5). They are requested only for a host that is proven to have
 * none, and whose IPv4 address this machine cannot reach. DANE still authenticates the server.
 */
static void question_ask_dns64(struct question *question)
{
	struct part *four = &question->parts[0], *six = &question->parts[1];

	if (!*question->dns64_name || four->result || six->result != -ENODATA)
		return;
	if (host_ipv4_has_route((const char *)four->texts.data))
		return;
	six->lookup = dns_lookup_start(question->resolver->lookups, question->dns64_name, ns_t_aaaa, false,
				       part_answered, six);
	*question->dns64_name = '\0';
}

static void part_answered(void *arg, struct dns_answer *answer)
{
	struct part *part = arg;

	part->lookup = NULL;
	part->is_signed = answer->status == DNS_SECURE;
	part->result = part_read(part, answer);
	if (!question_is_open(part->question))
		question_ask_dns64(part->question);
	if (!question_is_open(part->question))
		question_finish(part->question->resolver, part->question);
}

static void question_start(struct resolver *resolver, struct question *model, const char *name, bool validate)
{
	struct question *question = malloc(sizeof(*question));

	for (size_t i = 0; i < PARTS_MAX; i++)
		model->parts[i].result = -EAGAIN;
	if (!question) {
		model->deliver(model);
		return;
	}
	*question = *model;
	question->resolver = resolver;
	LIST_INSERT_HEAD(&resolver->questions, question, link);
	for (struct part *part = question->parts; part < question->parts + PARTS_MAX && part->type; part++) {
		part->question = question;
		part->lookup = dns_lookup_start(resolver->lookups, name, part->type, validate, part_answered, part);
	}
	if (!question_is_open(question))
		question_finish(resolver, question);
}

/* Iterates over the texts of a part that has succeeded. text is NULL at first, and at the end. */
static const char *part_next(const struct part *part, const char *text)
{
	const char *first = (const char *)part->texts.data;

	if (part->result || !part->texts.len)
		return NULL;
	if (!text)
		return first;
	text += strlen(text) + 1;
	return text < first + part->texts.len ? text : NULL;
}

/* ---- types ---- */

static void exchanges_deliver(const struct question *question)
{
	const struct part *part = question->parts;
	struct queue_exchange list[EXCHANGES_MOST];
	size_t n = 0;

	for (const char *text = part_next(part, NULL); text && n < EXCHANGES_MOST; text = part_next(part, text)) {
		char *host;

		list[n].preference = (uint16_t)strtoul(text, &host, 10);
		if (strlen(++host) >= sizeof(list[n].name))
			continue;
		memcpy(list[n].name, host, strlen(host) + 1);
		n++;
	}
	question->exchanges(question->arg, !part->result && !n ? -ENODATA : part->result, list, n, part->is_signed);
}

void resolver_exchanges(struct resolver *resolver, enum resolver_source source, const char *domain,
			resolver_exchanges_fn done, void *arg)
{
	struct question model = {
		.deliver = exchanges_deliver, .exchanges = done, .arg = arg, .parts[0].type = ns_t_mx
	};

	question_start(resolver, &model, domain, source == RESOLVER_VALIDATED);
}

/* A host has no address only if both families say so. */
static int addresses_result(const struct question *question)
{
	static const int precedence[] = { -ECANCELED, 0, -EBADMSG, -EAGAIN, -ENODATA };

	for (size_t i = 0; i < KEEL_COUNT(precedence); i++)
		if (question->parts[0].result == precedence[i] || question->parts[1].result == precedence[i])
			return precedence[i];
	return -ENOENT;
}

static void addresses_deliver(const struct question *question)
{
	const int result = addresses_result(question);
	struct resolver_address list[HOST_ADDRESSES_MAX];
	struct host_addresses found = { .n = { 0 } };

	for (const struct part *part = question->parts; !result && part < question->parts + PARTS_MAX; part++)
		for (const char *text = part_next(part, NULL); text; text = part_next(part, text))
			host_addresses_add(&found, text);
	question->addresses(question->arg, result, list, host_addresses_sort(&found, question->port, list));
}

void resolver_addresses(struct resolver *resolver, enum resolver_source source, const char *name, unsigned port,
			resolver_addresses_fn done, void *arg)
{
	struct question model = { .deliver = addresses_deliver,
				  .addresses = done,
				  .arg = arg,
				  .port = port,
				  .parts = { { .type = ns_t_a }, { .type = ns_t_aaaa } } };
	struct resolver_address list[HOST_ADDRESSES_MAX];
	struct host_addresses found = { .n = { 0 } };

	if (source == RESOLVER_VALIDATED)
		snprintf(model.dns64_name, sizeof(model.dns64_name), "%s", name);
	if (host_addresses_add(&found, name) || (source == RESOLVER_HOSTS && host_addresses_read(&found, name)))
		done(arg, 0, list, host_addresses_sort(&found, port, list));
	else
		question_start(resolver, &model, name, source == RESOLVER_VALIDATED);
}

static void texts_deliver(const struct question *question)
{
	question->texts(question->arg, question->parts[0].result, &question->parts[0].texts, question->parts[0].ttl);
}

void resolver_records(struct resolver *resolver, const char *type, const char *name, resolver_texts_fn done, void *arg)
{
	struct question model = {
		.deliver = texts_deliver, .texts = done, .arg = arg, .parts[0].type = records_type(type)
	};

	keel_assert(model.parts[0].type);
	question_start(resolver, &model, name, false);
}

void resolver_texts(struct resolver *resolver, const char *name, resolver_texts_fn done, void *arg)
{
	resolver_records(resolver, "TXT", name, done, arg);
}

static void names_deliver(const struct question *question)
{
	const struct part *part = question->parts;
	const char *names[NAMES_MAX];
	size_t n = 0;

	for (const char *text = part_next(part, NULL); text && n < NAMES_MAX; text = part_next(part, text))
		names[n++] = text;
	question->names(question->arg, part->result, names, n);
}

static void reverse_name_format(const struct resolver_address *address, struct keel_buffer *out)
{
	const uint8_t *four = (const uint8_t *)&address->to.in.sin_addr, *six = address->to.in6.sin6_addr.s6_addr;

	if (address->to.any.sa_family == AF_INET) {
		keel_buffer_printf(out, "%u.%u.%u.%u.in-addr.arpa", four[3], four[2], four[1], four[0]);
		return;
	}
	for (int i = NS_IN6ADDRSZ - 1; i >= 0; i--)
		keel_buffer_printf(out, "%x.%x.", six[i] & 15, six[i] >> 4);
	keel_buffer_puts(out, "ip6.arpa");
}

void resolver_names(struct resolver *resolver, const struct resolver_address *address, resolver_names_fn done,
		    void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer texts = { 0 };
	struct question model = { .deliver = names_deliver, .names = done, .arg = arg, .parts[0].type = ns_t_ptr };

	host_names_read(address, &texts);
	if (texts.len) {
		model.parts[0].texts = texts;
		names_deliver(&model);
		return;
	}
	reverse_name_format(address, &texts);
	if (keel_buffer_text(&texts))
		question_start(resolver, &model, keel_buffer_text(&texts), false);
	else
		done(arg, -EAGAIN, NULL, 0);
}

/* ---- the resolver ---- */

int resolver_new(struct event_base *base, char *const *servers, struct resolver **out)
{
	struct resolver *resolver = calloc(1, sizeof(*resolver));

	if (!resolver)
		return -ENOMEM;
	resolver->lookups = dns_lookups_new(base, servers);
	if (!resolver->lookups) {
		free(resolver);
		return -ENOMEM;
	}
	*out = resolver;
	return 0;
}

struct dns_lookups *resolver_lookups(struct resolver *resolver)
{
	return resolver->lookups;
}

void resolver_cancel(struct resolver *resolver)
{
	struct question *question;

	/* A callback may ask again. */
	while ((question = LIST_FIRST(&resolver->questions))) {
		for (size_t i = 0; i < PARTS_MAX; i++) {
			dns_lookup_cancel(&question->parts[i].lookup);
			question->parts[i].result = -ECANCELED;
		}
		question_finish(resolver, question);
	}
}

void resolver_free(struct resolver **at)
{
	struct resolver *resolver = keel_take(*at);

	if (!resolver)
		return;
	resolver_cancel(resolver);
	dns_lookups_free(&resolver->lookups);
	free(resolver);
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* DNS, callouts and milters for a front. It reaches no other address than those of the site's milters. */
#include <errno.h>
#include <string.h>

#include "porcupined/daemon/fronts/calls.h"
#include "porcupined/node/dns/block_lists.h"
#include "porcupined/node/dns/block_zone.h"
#include "porcupined/node/dns/records.h"
#include "porcupined/node/dns/resolver.h"
#include "tools/lib/keel/cleanup.h"

#define KNOWN_MAX 1024 /* of each kind; the oldest give way */
#define PATH_MAX_LEN 1024

/* Zeroed beyond their text or length, so that they compare as bytes. */
struct milter_host {
	char name[256];
	unsigned port;
};

struct milter_address {
	struct sockaddr_storage address;
	size_t len;
};

/* ---- milters ---- */

static bool known_has(const struct keel_buffer *known, const void *row, size_t size)
{
	for (size_t at = 0; at < known->len; at += size)
		if (!memcmp(known->data + at, row, size))
			return true;
	return false;
}

static void known_add(struct keel_buffer *known, const void *row, size_t size)
{
	if (known_has(known, row, size))
		return;
	if (known->len >= KNOWN_MAX * size)
		keel_buffer_drop(known, size);
	keel_buffer_append(known, row, size);
}

static struct milter_address address_make(const void *address, size_t len)
{
	struct milter_address row = { .len = len };

	keel_assert(len <= sizeof(row.address));
	memcpy(&row.address, address, len);
	return row;
}

static struct milter_host host_make(const char *name, unsigned port)
{
	struct milter_host row = { .port = port };

	memcpy(row.name, name, strnlen(name, sizeof(row.name) - 1));
	return row;
}

static void milter_allow(struct front *front, const struct milter_socket *milter)
{
	const struct milter_address address = address_make(&milter->endpoint.address, milter->endpoint.len);
	const struct milter_host host = host_make(milter->host, milter->port);

	if (*milter->host)
		known_add(&front->milter_hosts, &host, sizeof(host));
	else
		known_add(&front->milter_addresses, &address, sizeof(address));
}

void front_milters_allow(struct front *front)
{
	const struct rules_milter *rules = &front->fronts->rules->milter;

	for (unsigned i = 0; i < rules->inbound.n; i++)
		milter_allow(front, &rules->inbound.sockets[i]);
	for (unsigned i = 0; i < rules->submission.n; i++)
		milter_allow(front, &rules->submission.sockets[i]);
}

static int filter_socket_open(const struct sockaddr *address, socklen_t len)
{
	KEEL_AUTO_CLOSE int fd = socket(address->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0 || (connect(fd, address, len) && errno != EINPROGRESS))
		return -errno;
	return keel_take_fd(fd);
}

FRONT_HANDLER(milter_open)
{
	const size_t len = keel_cursor_left(&call->in.in);
	struct milter_address row;
	int fd;

	if (!len || len > sizeof(row.address))
		return front_call_refuse(call, "an address that is not a milter's");
	row = address_make(keel_cursor_take(&call->in.in, len), len);
	if (!known_has(&call->front->milter_addresses, &row, sizeof(row)))
		return front_call_refuse(call, "an address that is not a milter's");
	fd = filter_socket_open((const struct sockaddr *)&row.address, (socklen_t)len);
	if (fd < 0)
		return fd;
	call->reply_fd = fd;
	return 0;
}

/* ---- DNS ---- */

static void records_done(void *arg, int result, const struct keel_buffer *records, uint32_t ttl)
{
	struct front_call *call = arg;

	/* A failed call has no payload, but an absence has a TTL too. */
	keel_buffer_le32(&call->reply, (uint32_t)result);
	keel_buffer_le32(&call->reply, ttl);
	if (!result && records->len)
		keel_buffer_append(&call->reply, records->data, records->len);
	front_call_end(call, 0);
}

FRONT_HANDLER(dns_records)
{
	const char *type = NULL, *name = NULL;

	codec_text(&call->in, &type);
	codec_text(&call->in, &name);
	codec_require(&call->in, records_type(type) || !strcmp(type, BLOCK_ZONE_TYPE));
	if (!front_call_parsed(call))
		return -EPROTO;
	if (records_type(type)) {
		resolver_records(call->front->fronts->loop->resolver, type, name, records_done, call);
		return FRONT_PENDING;
	}
	/* The lists belong to that front's loop. */
	if (call->front->fronts->kind != LINK_INBOUND)
		return -ENODATA;
	block_lists_search(name, records_done, call);
	return FRONT_PENDING;
}

static void names_done(void *arg, int result, const char *const *names, size_t n)
{
	struct front_call *call = arg;

	for (size_t i = 0; i < n; i++)
		keel_buffer_append(&call->reply, names[i], strlen(names[i]) + 1);
	front_call_end(call, result);
}

FRONT_HANDLER(dns_names)
{
	struct resolver_address address = { 0 };

	LINK_CODE_VALUE(&call->in, address);
	codec_require(&call->in, address.to.any.sa_family == AF_INET || address.to.any.sa_family == AF_INET6);
	if (!front_call_parsed(call))
		return -EPROTO;
	resolver_names(call->front->fronts->loop->resolver, &address, names_done, call);
	return FRONT_PENDING;
}

static void addresses_done(void *arg, int result, const struct resolver_address *list, size_t n)
{
	struct front_dns_call *state = arg;

	for (size_t i = 0; i < n; i++) {
		const struct milter_address row = address_make(&list[i].to, list[i].len);
		struct resolver_address copy;

		/* The bytes behind an IPv4 address may be anything of the core's stack. */
		memset(&copy, 0, sizeof(copy));
		copy.len = list[i].len;
		memcpy(&copy.to, &list[i].to, copy.len);
		keel_buffer_append(&state->call.reply, &copy, sizeof(copy));
		if (state->is_for_milter)
			known_add(&state->call.front->milter_addresses, &row, sizeof(row));
	}
	front_call_end(&state->call, result);
}

FRONT_HANDLER(dns_addresses)
{
	struct front_dns_call *state = KEEL_CONTAINER_OF(call, struct front_dns_call, call);
	const char *name = NULL;
	struct milter_host host;
	unsigned port;

	codec_text(&call->in, &name);
	port = codec_number(&call->in, 0, UINT16_MAX);
	codec_require(&call->in, strlen(name) < sizeof(host.name));
	if (!front_call_parsed(call))
		return -EPROTO;
	host = host_make(name, port);
	state->is_for_milter = known_has(&call->front->milter_hosts, &host, sizeof(host));
	resolver_addresses(call->front->fronts->loop->resolver, RESOLVER_HOSTS, name, port, addresses_done, state);
	return FRONT_PENDING;
}

/* ---- callouts ---- */

static void callout_done(struct keel_post *post)
{
	struct front_callout_call *state = KEEL_CONTAINER_OF(post, struct front_callout_call, callout.post);

	front_call_end(&state->call, state->callout.reason);
}

/* It goes into a command to the next hop. */
static void path_code(struct codec *c, const char **path)
{
	codec_text(c, path);
	codec_require(c, strlen(*path) < PATH_MAX_LEN && !strpbrk(*path, "\r\n"));
}

FRONT_HANDLER(callout)
{
	struct callout *callout = &KEEL_CONTAINER_OF(call, struct front_callout_call, call)->callout;
	const struct fronts *fronts = call->front->fronts;

	path_code(&call->in, &callout->addresses.sender);
	path_code(&call->in, &callout->addresses.recipient);
	codec_require(&call->in, strchr(callout->addresses.recipient, '@'));
	if (!front_call_parsed(call))
		return -EPROTO;
	callout->post.run = callout_done;
	callout->back = fronts->box;
	fronts->node->callout_submit(fronts->node->outbound, callout);
	return FRONT_PENDING;
}

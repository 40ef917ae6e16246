// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/net/resolver.h"

#define CARES_NO_DEPRECATED /* the replacements of ares_query() and its parsers are missing in Debian 12 */
#include <ares.h>
#include <arpa/nameser.h>
#include <errno.h>
#include <event2/event.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "porcupined/net/records.h"
#include "tools/lib/keel/cleanup.h"

#define RESOLV_CONF "/etc/resolv.conf"
#define EXCHANGES_MOST 32 /* of a domain; others are not looked at */
#define ADDRESSES_MOST 8  /* of a server */
#define NAMES_MAX 8       /* of an address */

/* A socket of c-ares that is watched. */
struct watched {
	struct watched *next;
	struct event *event;
	ares_socket_t fd;
};

struct resolver {
	struct event_base *base;
	ares_channel channel;
	struct event *timer;
	struct watched *first;
	unsigned generation;
	bool local;
	bool follows;     /* the servers are those of RESOLV_CONF */
	bool replacing;   /* the previous channel is being destroyed */
	struct stat conf; /* when the channel was made; zero if there was no file */
};

struct question {
	struct resolver *resolver;
	resolver_exchanges_fn exchanges;
	resolver_addresses_fn addresses;
	resolver_names_fn names;
	struct resolver_address address; /* whose names are asked for */
	resolver_texts_fn texts;
	void *arg;
	unsigned port;
	int family, type;
	bool in_doubt; /* one family could not be asked for */
	char name[];
};

/* ---- c-ares on libevent --------------------------------------------------------------------------------------- */

/* When c-ares wants to look at its own timeouts. */
static void arm(struct resolver *r)
{
	struct timeval room, *next = ares_timeout(r->channel, NULL, &room);

	if (next)
		event_add(r->timer, next);
	else
		event_del(r->timer);
}

static void on_timer(evutil_socket_t fd, short what, void *arg)
{
	struct resolver *r = arg;

	ares_process_fd(r->channel, ARES_SOCKET_BAD, ARES_SOCKET_BAD);
	arm(r);
}

static void on_socket(evutil_socket_t fd, short what, void *arg)
{
	struct resolver *r = arg;

	ares_process_fd(r->channel, what & EV_READ ? fd : ARES_SOCKET_BAD, what & EV_WRITE ? fd : ARES_SOCKET_BAD);
	arm(r);
}

static void on_state(void *arg, ares_socket_t fd, int readable, int writable)
{
	const short what = (short)((readable ? EV_READ : 0) | (writable ? EV_WRITE : 0));
	struct resolver *r = arg;
	struct watched **at = &r->first, *w;

	while (*at && (*at)->fd != fd)
		at = &(*at)->next;
	w = *at;
	if (w) {
		event_free(w->event);
		*at = w->next;
	} else {
		w = malloc(sizeof(*w));
	}
	if (!what || !w) { /* without memory the question times out */
		free(w);
		return;
	}
	*w = (struct watched){ r->first, event_new(r->base, fd, what | EV_PERSIST, on_socket, r), fd };
	if (!w->event || event_add(w->event, NULL)) {
		if (w->event)
			event_free(w->event);
		free(w);
		return;
	}
	r->first = w;
}

static int set_servers(struct resolver *r, char *const *servers)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list;
	const char *text;

	keel_buffer_init(&list, 0);
	for (size_t i = 0; servers && servers[i]; i++)
		keel_buffer_printf(&list, "%s%s", i ? "," : "", servers[i]);
	text = keel_buffer_text(&list);
	if (!text)
		return -ENOMEM;
	return *text && ares_set_servers_ports_csv(r->channel, text) != ARES_SUCCESS ? -EINVAL : 0;
}

static struct stat conf_stat(void)
{
	struct stat st;

	return stat(RESOLV_CONF, &st) ? (struct stat){ 0 } : st;
}

static bool channel_open(struct resolver *r, ares_channel *out)
{
	/* names are whole: no search list */
	struct ares_options options = { .flags = ARES_FLAG_NOSEARCH,
					.timeout = 3000,
					.tries = 3,
					.lookups = (char *)(r->local ? "fb" : "b"),
					.sock_state_cb = on_state,
					.sock_state_cb_data = r };
	const int mask = ARES_OPT_FLAGS | ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES | ARES_OPT_LOOKUPS |
			 ARES_OPT_SOCK_STATE_CB | ARES_OPT_DOMAINS;
	const struct stat conf = conf_stat();

	if (ares_init_options(out, &options, mask) != ARES_SUCCESS)
		return false;
	r->conf = conf;
	return true;
}

/* c-ares reads the file only for a new channel. */
void resolver_refresh(struct resolver *r)
{
	ares_channel previous = r->channel, channel;
	struct stat conf;

	if (!r->follows)
		return;
	conf = conf_stat();
	if ((conf.st_dev == r->conf.st_dev && conf.st_ino == r->conf.st_ino && conf.st_size == r->conf.st_size &&
	     conf.st_ctim.tv_sec == r->conf.st_ctim.tv_sec && conf.st_ctim.tv_nsec == r->conf.st_ctim.tv_nsec) ||
	    !channel_open(r, &channel))
		return;
	r->channel = channel;
	r->generation++;
	r->replacing = true;
	ares_destroy(previous);
	r->replacing = false;
	arm(r);
}

unsigned resolver_generation(const struct resolver *r)
{
	return r->generation;
}

int resolver_new(struct event_base *base, char *const *servers, bool local, struct resolver **out)
{
	struct resolver *r = calloc(1, sizeof(*r));
	int ret = -ENOMEM;

	if (!r)
		return ret;
	r->base = base;
	r->local = local;
	r->follows = !servers || !*servers;
	if (ares_library_init(ARES_LIB_INIT_ALL) != ARES_SUCCESS) {
		free(r);
		return ret;
	}
	r->timer = evtimer_new(base, on_timer, r);
	if (r->timer && channel_open(r, &r->channel))
		ret = set_servers(r, servers);
	if (ret)
		resolver_free(&r);
	else
		*out = r;
	return ret;
}

void resolver_cancel(struct resolver *r)
{
	ares_cancel(r->channel);
	arm(r);
}

void resolver_free(struct resolver **at)
{
	struct resolver *r = keel_take(*at);

	if (!r)
		return;
	if (r->channel)
		ares_destroy(r->channel);
	while (r->first) {
		struct watched *w = r->first;

		r->first = w->next;
		event_free(w->event);
		free(w);
	}
	if (r->timer)
		event_free(r->timer);
	free(r);
	ares_library_cleanup();
}

/* ---- questions ---------------------------------------------------------------------------------------------------- */

static int result_of(int status)
{
	switch (status) {
	case ARES_SUCCESS:
		return 0;
	case ARES_ENODATA:
		return -ENODATA;
	case ARES_ENOTFOUND:
	case ARES_EBADNAME:
		return -ENOENT;
	case ARES_ECANCELLED:
	case ARES_EDESTRUCTION:
		return -ECANCELED;
	default:
		return -EAGAIN;
	}
}

static void on_exchanges(void *arg, int status, int timeouts, unsigned char *answer, int len)
{
	struct question q = *(struct question *)arg;
	struct queue_exchange list[EXCHANGES_MOST];
	struct ares_mx_reply *found = NULL;
	size_t n = 0;

	if (status == ARES_EDESTRUCTION && q.resolver->replacing) {
		ares_query(q.resolver->channel, ((struct question *)arg)->name, ns_c_in, ns_t_mx, on_exchanges, arg);
		return;
	}
	free(arg);
	if (status == ARES_SUCCESS)
		status = ares_parse_mx_reply(answer, len, &found);
	for (const struct ares_mx_reply *mx = found; mx && n < EXCHANGES_MOST; mx = mx->next) {
		if (strlen(mx->host) >= sizeof(list[n].name))
			continue;
		strcpy(list[n].name, mx->host);
		list[n++].preference = mx->priority;
	}
	if (found)
		ares_free_data(found);
	/* an alias alone, whose target has none */
	if (status == ARES_SUCCESS && !n)
		status = ARES_ENODATA;
	q.exchanges(q.arg, result_of(status), list, n);
}

static void ask_addresses(struct question *q, int family);

/* Of both families c-ares tells only how the last question went: an address that cannot be had now is none that is not there. True: asks for one
 * after the other. */
static bool ask_again(struct question *q, int result)
{
	if (result != -ENODATA && result != -ENOENT && result != -EAGAIN)
		return false;
	if (q->family == AF_UNSPEC && result != -EAGAIN) {
		ask_addresses(q, AF_INET);
		return true;
	}
	q->in_doubt |= result == -EAGAIN;
	if (q->family != AF_INET)
		return false;
	ask_addresses(q, AF_INET6);
	return true;
}

static const struct ares_addrinfo_node *first_of(const struct ares_addrinfo_node *node, int family)
{
	while (node && node->ai_family != family)
		node = node->ai_next;
	return node;
}

/* The families in turn, the preferred one first (RFC 8305 4): only the first few are tried. */
static size_t take_addresses(const struct question *q, const struct ares_addrinfo *found, struct resolver_address *list)
{
	const struct ares_addrinfo_node *best = found ? found->nodes : NULL;
	const struct ares_addrinfo_node *next[] = { first_of(best, AF_INET), first_of(best, AF_INET6) };
	size_t n = 0;

	for (bool six = best == next[1]; (next[0] || next[1]) && n < ADDRESSES_MOST; six = !six) {
		const struct ares_addrinfo_node *node = next[six];

		if (!node)
			continue;
		next[six] = first_of(node->ai_next, node->ai_family);
		list[n] = (struct resolver_address){ .len = node->ai_addrlen };
		memcpy(&list[n].to, node->ai_addr, node->ai_addrlen);
		if (node->ai_family == AF_INET)
			list[n].to.in.sin_port = htons((in_port_t)q->port);
		else
			list[n].to.in6.sin6_port = htons((in_port_t)q->port);
		n++;
	}
	return n;
}

static void on_addresses(void *arg, int status, int timeouts, struct ares_addrinfo *found)
{
	struct question *q = arg;
	struct resolver_address list[ADDRESSES_MOST];
	const size_t n = take_addresses(q, found, list);
	int result = status == ARES_SUCCESS && !n ? -ENODATA : result_of(status);

	if (found)
		ares_freeaddrinfo(found);
	if (status == ARES_EDESTRUCTION && q->resolver->replacing) {
		ask_addresses(q, q->family);
		return;
	}
	if (ask_again(q, result))
		return;
	if (q->in_doubt && !n && result != -ECANCELED)
		result = -EAGAIN;
	q->addresses(q->arg, result, list, n);
	free(q);
}

static void ask_addresses(struct question *q, int family)
{
	const struct ares_addrinfo_hints hints = { .ai_family = family, .ai_socktype = SOCK_STREAM };

	q->family = family;
	ares_getaddrinfo(q->resolver->channel, q->name, NULL, &hints, on_addresses, q);
}

static void on_texts(void *arg, int status, int timeouts, unsigned char *answer, int len)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer records = { 0 };
	struct question *q = arg;

	if (status == ARES_EDESTRUCTION && q->resolver->replacing) {
		ares_query(q->resolver->channel, q->name, ns_c_in, q->type, on_texts, q);
		return;
	}
	if (status == ARES_SUCCESS && records_format(answer, (size_t)len, q->type, &records))
		status = ARES_EBADRESP;
	if (status == ARES_SUCCESS && !records.len)
		status = ARES_ENODATA;
	q->texts(q->arg, records.failed ? -EAGAIN : result_of(status), &records);
	free(q);
}

void resolver_records(struct resolver *r, const char *type, const char *name, resolver_texts_fn done, void *arg)
{
	struct question *q = malloc(sizeof(*q) + strlen(name) + 1);

	if (!q) {
		done(arg, -EAGAIN, NULL);
		return;
	}
	*q = (struct question){ .resolver = r, .texts = done, .arg = arg, .type = records_type(type) };
	strcpy(q->name, name);
	ares_query(r->channel, name, ns_c_in, q->type, on_texts, q);
	arm(r);
}

void resolver_texts(struct resolver *r, const char *name, resolver_texts_fn done, void *arg)
{
	resolver_records(r, "TXT", name, done, arg);
}

void resolver_exchanges(struct resolver *r, const char *domain, resolver_exchanges_fn done, void *arg)
{
	struct question *q = malloc(sizeof(*q) + strlen(domain) + 1);

	if (!q) {
		done(arg, -EAGAIN, NULL, 0);
		return;
	}
	*q = (struct question){ .resolver = r, .exchanges = done, .arg = arg };
	strcpy(q->name, domain);
	ares_query(r->channel, domain, ns_c_in, ns_t_mx, on_exchanges, q);
	arm(r);
}

void resolver_addresses(struct resolver *r, const char *name, unsigned port, resolver_addresses_fn done, void *arg)
{
	struct question *q = malloc(sizeof(*q) + strlen(name) + 1);

	if (!q) {
		done(arg, -EAGAIN, NULL, 0);
		return;
	}
	*q = (struct question){ .resolver = r, .addresses = done, .arg = arg, .port = port };
	strcpy(q->name, name);
	ask_addresses(q, AF_UNSPEC);
	arm(r);
}

static void names_ask(struct question *q);

static void names_take(void *arg, int status, int timeouts, struct hostent *found)
{
	struct question *q = arg;
	const char *names[NAMES_MAX];
	size_t n = 0;

	if (status == ARES_EDESTRUCTION && q->resolver->replacing) {
		names_ask(q);
		return;
	}
	if (status == ARES_SUCCESS && found->h_name) {
		names[n++] = found->h_name;
		for (char **alias = found->h_aliases; alias && *alias && n < NAMES_MAX; alias++)
			if (strcmp(*alias, found->h_name) != 0)
				names[n++] = *alias;
	}
	q->names(q->arg, status == ARES_SUCCESS && !n ? -ENODATA : result_of(status), names, n);
	free(q);
}

static void names_ask(struct question *q)
{
	const struct resolver_address *a = &q->address;

	if (a->to.any.sa_family == AF_INET)
		ares_gethostbyaddr(q->resolver->channel, &a->to.in.sin_addr, 4, AF_INET, names_take, q);
	else
		ares_gethostbyaddr(q->resolver->channel, &a->to.in6.sin6_addr, 16, AF_INET6, names_take, q);
}

void resolver_names(struct resolver *r, const struct resolver_address *address, resolver_names_fn done, void *arg)
{
	struct question *q = malloc(sizeof(*q));

	if (!q) {
		done(arg, -EAGAIN, NULL, 0);
		return;
	}
	*q = (struct question){ .resolver = r, .names = done, .address = *address, .arg = arg };
	names_ask(q);
	arm(r);
}

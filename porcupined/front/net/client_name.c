// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/net/client_name.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>

#include "porcupined/front/net/clients.h"
#include "porcupined/front/process/service.h"
#include "tools/lib/keel/cleanup.h"

#define NAMES_MAX 4 /* PTR names that are tried */
#define NAME_OCTETS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

/* A question to the resolver cannot be withdrawn, so this lives until its answer. */
struct client_name {
	struct connection *c; /* NULL: stopped */
	struct client_name **handle;
	void (*done)(void *arg);
	void *arg;
	struct resolver_address address;
	char names[NAMES_MAX][256];
	unsigned n, tried;
};

static void lookup_detach(struct client_name *lookup, const char *name)
{
	keel_take(lookup->c)->name = strdup(name);
	*lookup->handle = NULL;
}

static void lookup_end(struct client_name *lookup, const char *name)
{
	if (lookup->c) {
		lookup_detach(lookup, name);
		lookup->done(lookup->arg);
	}
	free(lookup);
}

void client_name_stop(struct client_name **handle)
{
	if (*handle)
		lookup_detach(*handle, "");
}

static void lookup_confirm(struct client_name *lookup, int result);

static void lookup_take_addresses(void *arg, int result, const struct resolver_address *list, size_t n)
{
	struct client_name *lookup = arg;

	for (size_t i = 0; i < n; i++) {
		if (resolver_address_equal(&list[i], &lookup->address)) {
			lookup_end(lookup, lookup->names[lookup->tried - 1]);
			return;
		}
	}
	lookup_confirm(lookup, result);
}

static void lookup_confirm(struct client_name *lookup, int result)
{
	if (!lookup->c || result == -ECANCELED || lookup->tried == lookup->n)
		lookup_end(lookup, "");
	else
		core_dns_addresses(lookup->c->loop->box, lookup->names[lookup->tried++], 0, lookup_take_addresses,
				   lookup);
}

/* The address's owner chooses the name. One that reads as an address would confirm itself. */
static bool name_is_valid(const char *name)
{
	const char *last = strrchr(name, '.') ?: name;
	const size_t len = strlen(name);

	return len && len < 254 && strspn(name, NAME_OCTETS) == len && last[strspn(last, ".0123456789")];
}

static void lookup_take_names(void *arg, int result, const char *const *names, size_t n)
{
	struct client_name *lookup = arg;

	for (size_t i = 0; i < n && lookup->n < NAMES_MAX; i++)
		if (name_is_valid(names[i]))
			memcpy(lookup->names[lookup->n++], names[i], strlen(names[i]) + 1);
	lookup_confirm(lookup, result);
}

int client_name_start(struct connection *c, struct client_name **handle, void (*done)(void *arg), void *arg)
{
	struct client_name *lookup = malloc(sizeof(*lookup));
	struct resolver_address *address;

	if (!lookup)
		return -ENOMEM;
	*lookup = (struct client_name){ .c = c, .handle = handle, .done = done, .arg = arg };
	*handle = lookup;
	address = &lookup->address;
	if (inet_pton(AF_INET, c->peer, &address->to.in.sin_addr) == 1) {
		address->to.in.sin_family = AF_INET;
	} else if (inet_pton(AF_INET6, c->peer, &address->to.in6.sin6_addr) == 1) {
		address->to.in6.sin6_family = AF_INET6;
	} else {
		lookup_end(lookup, "");
		return 0;
	}
	core_dns_names(c->loop->box, address, lookup_take_names, lookup);
	return 0;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/import/pool4.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "tools/lib/keel/cleanup.h"

#define LOCAL_PORT_FIRST 32768 /* the default of net.ipv4.ip_local_port_range */
#define LOCAL_PORT_LAST 60999
#define POOL4_ADDRESSES_MAX 65536 /* the module's NAT64_POOL_MAX */
#define POOL4_ENTRIES_MAX 1024    /* its NAT64_POOL_LINES_MAX */

static int import_pool4_append(struct entries *pool4, const struct pool4_entry *entry)
{
	return entries_add(pool4, &(struct entry){ .line = 1, .pool4 = *entry });
}

int import_pool4_add(struct entries *pool4, const struct pool4_entry *entry)
{
	struct pool4_entry merged = *entry;
	size_t kept = 0;

	merged.first = MAX(merged.first, 1);
	for (size_t i = 0; i < pool4->count; i++) {
		const struct pool4_entry *old = &pool4->entry[i].pool4;
		const bool same = old->prefix.address.s_addr == merged.prefix.address.s_addr &&
				  old->prefix.length == merged.prefix.length && old->mark == merged.mark;

		if (!same || old->first > merged.last || merged.first > old->last) {
			pool4->entry[kept++] = pool4->entry[i];
			continue;
		}
		merged.first = MIN(old->first, merged.first);
		merged.last = MAX(old->last, merged.last);
	}
	pool4->count = kept;
	return import_pool4_append(pool4, &merged);
}

/* The first entry that has some of these ports on all of these addresses, or NULL. */
static const struct pool4_entry *import_pool4_find(const struct entries *pool4, const struct pool4_entry *wanted)
{
	for (size_t i = 0; i < pool4->count; i++) {
		const struct pool4_entry *entry = &pool4->entry[i].pool4;
		const uint64_t difference = ntohl(entry->prefix.address.s_addr ^ wanted->prefix.address.s_addr);

		if (entry->prefix.length > wanted->prefix.length || difference >> (32 - entry->prefix.length))
			continue;
		if (entry->first <= wanted->last && wanted->first <= entry->last)
			return entry;
	}
	return NULL;
}

static bool import_pool4_contains(const struct entries *pool4, const struct pool4_entry *entry)
{
	struct pool4_entry port = *entry;

	for (;;) {
		const struct pool4_entry *other;

		port.last = port.first;
		other = import_pool4_find(pool4, &port);
		if (!other)
			return false;
		if (other->last >= entry->last)
			return true;
		port.first = other->last + 1;
	}
}

int import_pool4_unite(struct import *import, const struct entries *tcp, const struct entries *udp,
		       struct entries *pool4)
{
	const struct {
		const char *name;
		const struct entries *entries;
	} protocols[] = { { "TCP", tcp }, { "UDP", udp } };
	char prefix[PREFIX_TEXT];

	for (size_t own = 0, other = 1; own < KEEL_COUNT(protocols); own++, other = 0) {
		for (size_t i = 0; i < protocols[own].entries->count; i++) {
			const struct pool4_entry *entry = &protocols[own].entries->entry[i].pool4;

			if (!import_pool4_contains(protocols[other].entries, entry))
				import_note(import, "pool4 %s %s %u-%u: serves %s as well", protocols[own].name,
					    prefix4_show(&entry->prefix.address, entry->prefix.length, prefix),
					    entry->first, entry->last, protocols[other].name);
			if (import_pool4_add(pool4, entry))
				return -ENOMEM;
		}
	}
	return 0;
}

/* Adds the ports of entry that no entry of pool4 has. Those have no longer prefixes. */
static int import_pool4_add_rest(struct import *import, struct entries *pool4, const struct pool4_entry *entry)
{
	char prefix[PREFIX_TEXT];

	for (unsigned first = entry->first; first <= entry->last;) {
		struct pool4_entry part = *entry;
		const struct pool4_entry *other;

		part.first = (uint16_t)first;
		while ((other = import_pool4_find(pool4, &part)) && other->first > first)
			part.last = other->first - 1;
		if (other && other->mark != entry->mark)
			import_note(import, "pool4 %s %u-%u: serves mark %u only, not mark %u as well",
				    prefix4_show(&entry->prefix.address, entry->prefix.length, prefix), first,
				    MIN(other->last, entry->last), other->mark, entry->mark);
		first = (other ? other->last : part.last) + 1U;
		if (!other && import_pool4_append(pool4, &part))
			return -ENOMEM;
	}
	return 0;
}

static int import_pool4_separate(struct import *import, struct entries *pool4)
{
	struct entries separate = { 0 };
	int ret = 0;

	for (unsigned length = 0; length <= 32; length++)
		for (size_t i = 0; i < pool4->count && !ret; i++)
			if (pool4->entry[i].pool4.prefix.length == length)
				ret = import_pool4_add_rest(import, &separate, &pool4->entry[i].pool4);
	free(pool4->entry);
	*pool4 = separate;
	return ret;
}

/* A static entry must lie in pool4, which lacks Jool's ICMP entries. */
static int import_pool4_cover(struct import *import, struct entries *pool4, const struct fixed *bib)
{
	const struct pool4_entry port = { .prefix = { bib->pool, 32 },
					  .first = bib->pool_port,
					  .last = bib->pool_port };
	const struct pool4_entry standard = { .prefix = port.prefix,
					      .first = IMPORT_POOL4_DEFAULT_FIRST,
					      .last = 65535 };
	char address[INET_ADDRSTRLEN];

	inet_ntop(AF_INET, &bib->pool, address, sizeof(address));
	if (!pool4->count) {
		import_note(import, "pool4 %s: added for the bib entries; it does not follow a change of address",
			    address);
		if (import_pool4_append(pool4, &standard))
			return -ENOMEM;
	}
	if (import_pool4_find(pool4, &port))
		return 0;
	import_note(import, "pool4 %s %u: added for a bib entry; it serves all protocols", address, bib->pool_port);
	return import_pool4_append(pool4, &port);
}

/* Why the module would refuse the prefix, or NULL. */
static const char *import_pool4_prefix_fault(const struct prefix4 *prefix)
{
	const uint32_t address = ntohl(prefix->address.s_addr);
	const unsigned network = address >> IN_CLASSA_NSHIFT;

	if (address & (uint64_t)UINT32_MAX >> prefix->length)
		return "the prefix has bits set beyond its length";
	if (!network || network == IN_LOOPBACKNET || address >= INADDR_UNSPEC_GROUP)
		return "the addresses must be unicast";
	return NULL;
}

/* Refuses a pool that would not load. Only the administrator can tell which addresses to give up. */
static int import_pool4_check(const struct entries *pool4, struct keel_buffer *error)
{
	unsigned long long addresses = 0;
	char text[PREFIX_TEXT];

	for (size_t i = 0; i < pool4->count; i++) {
		const struct prefix4 *prefix = &pool4->entry[i].pool4.prefix;
		const char *fault = import_pool4_prefix_fault(prefix);

		if (fault) {
			keel_buffer_printf(error, "pool4 %s: %s", prefix4_show(&prefix->address, prefix->length, text),
					   fault);
			return -EINVAL;
		}
		addresses += 1ULL << (32 - prefix->length);
	}
	if (addresses > POOL4_ADDRESSES_MAX) {
		keel_buffer_printf(error,
				   "pool4 has %llu addresses, counted once per port range: reduce it to %d (a /16)",
				   addresses, POOL4_ADDRESSES_MAX);
		return -EINVAL;
	}
	if (pool4->count > POOL4_ENTRIES_MAX) {
		keel_buffer_printf(error, "pool4 needs %zu entries: combine them into at most %d", pool4->count,
				   POOL4_ENTRIES_MAX);
		return -EINVAL;
	}
	return 0;
}

static void import_pool4_print_entries(struct import *import, const struct entries *pool4)
{
	char prefix[PREFIX_TEXT];
	bool local_ports = false;

	for (size_t i = 0; i < pool4->count; i++) {
		const struct pool4_entry *entry = &pool4->entry[i].pool4;

		keel_buffer_printf(&import->statements, "pool4 %s %s %u-%u", import->name,
				   prefix4_show(&entry->prefix.address, entry->prefix.length, prefix), entry->first,
				   entry->last);
		keel_buffer_printf(&import->statements, entry->mark ? " %u\n" : "\n", entry->mark);
		local_ports |= entry->first <= LOCAL_PORT_LAST && entry->last >= LOCAL_PORT_FIRST;
	}
	if (!local_ports)
		return;
	keel_buffer_puts(&import->settings, " share-host-ports=1");
	import_note(import,
		    "share-host-ports: as in Jool, pool4 may overlap net.ipv4.ip_local_port_range on an address "
		    "of the router");
}

int import_pool4_print(struct import *import, struct entries *pool4, const struct entries *bib,
		       struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	int ret = import_pool4_separate(import, pool4);
	unsigned faulty;

	for (size_t i = 0; i < bib->count && !ret; i++)
		ret = import_pool4_cover(import, pool4, &bib->entry[i].bib);
	if (!ret)
		ret = import_pool4_check(pool4, error);
	if (ret)
		return ret;
	faulty = entries_check_bib(bib, pool4, &(const bool){ false }, &why);
	if (faulty) {
		keel_buffer_printf(error, "bib, entry %u: an earlier entry maps one of its endpoints", faulty);
		return -EINVAL;
	}
	import_pool4_print_entries(import, pool4);
	for (size_t i = 0; i < bib->count; i++) {
		const struct fixed *entry = &bib->entry[i].bib;
		char host[INET6_ADDRSTRLEN], pool[INET_ADDRSTRLEN];

		keel_buffer_printf(&import->statements, "bib %s %s %s#%u %s#%u\n", import->name, l4_name(entry->l4),
				   inet_ntop(AF_INET6, &entry->host, host, sizeof(host)), entry->host_port,
				   inet_ntop(AF_INET, &entry->pool, pool, sizeof(pool)), entry->pool_port);
	}
	return 0;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/entries.h"

#include <errno.h>
#include <stdlib.h>

/* A prefix of either family. */
struct bits {
	const uint8_t *byte;
	unsigned length, width;
};

static struct bits bits_of4(const struct prefix4 *prefix)
{
	return (struct bits){ (const uint8_t *)&prefix->address, prefix->length, 32 };
}

static struct bits bits_of_eam(const struct entry *entry, int family)
{
	return family == 4 ? bits_of4(&entry->eam.v4)
			   : (struct bits){ entry->eam.v6.address.s6_addr, entry->eam.v6.length, 128 };
}

static bool bits_get(struct bits bits, unsigned at)
{
	return bits.byte[at / 8] >> (7 - at % 8) & 1;
}

static bool bits_overlap(struct bits a, struct bits b)
{
	for (unsigned at = 0; at < a.length && at < b.length; at++)
		if (bits_get(a, at) != bits_get(b, at))
			return false;
	return true;
}

static bool bits_have_host_part(struct bits bits)
{
	for (unsigned at = bits.length; at < bits.width; at++)
		if (bits_get(bits, at))
			return true;
	return false;
}

int entries_add(struct entries *entries, const struct entry *entry)
{
	if (entries->count == entries->capacity) {
		const size_t capacity = entries->capacity ? 2 * entries->capacity : 64;
		struct entry *grown = reallocarray(entries->entry, capacity, sizeof(*grown));

		if (!grown)
			return -ENOMEM;
		entries->entry = grown;
		entries->capacity = capacity;
	}
	entries->entry[entries->count++] = *entry;
	return 0;
}

unsigned entries_check_eam(const struct entry *entry, struct keel_buffer *error)
{
	if (bits_have_host_part(bits_of_eam(entry, 4)) || bits_have_host_part(bits_of_eam(entry, 6)))
		keel_buffer_puts(error, "a prefix has bits set beyond its length");
	else if (32 - entry->eam.v4.length > 128 - entry->eam.v6.length)
		keel_buffer_puts(error, "the IPv4 prefix has more suffix bits than the IPv6 prefix (RFC 7757 3.1)");
	else
		return 0;
	return entry->line;
}

unsigned entries_check_pool4(const struct entries *pool4, struct keel_buffer *error)
{
	for (size_t i = 0; i < pool4->count; i++) {
		const struct entry *a = &pool4->entry[i];

		for (const struct entry *b = pool4->entry; b < a; b++) {
			if (a->instance != b->instance || a->pool4.first > b->pool4.last ||
			    b->pool4.first > a->pool4.last ||
			    !bits_overlap(bits_of4(&a->pool4.prefix), bits_of4(&b->pool4.prefix)))
				continue;
			keel_buffer_printf(error, "addresses and ports overlap those of line %u", b->line);
			return a->line;
		}
	}
	return 0;
}

static bool entries_cover_bib(const struct entries *pool4, const struct entry *bib)
{
	const struct prefix4 address = { bib->bib.pool, 32 };

	for (size_t i = 0; i < pool4->count; i++) {
		const struct entry *entry = &pool4->entry[i];

		if (entry->instance == bib->instance && bib->bib.pool_port >= entry->pool4.first &&
		    bib->bib.pool_port <= entry->pool4.last &&
		    bits_overlap(bits_of4(&entry->pool4.prefix), bits_of4(&address)))
			return true;
	}
	return false;
}

static bool entries_have_instance(const struct entries *entries, size_t instance)
{
	for (size_t i = 0; i < entries->count; i++)
		if (entries->entry[i].instance == instance)
			return true;
	return false;
}

static bool bib_shares_endpoint(const struct fixed *a, const struct fixed *b)
{
	return a->l4 == b->l4 && ((a->pool_port == b->pool_port && a->pool.s_addr == b->pool.s_addr) ||
				  (a->host_port == b->host_port && IN6_ARE_ADDR_EQUAL(&a->host, &b->host)));
}

unsigned entries_check_bib(const struct entries *bib, const struct entries *pool4, const bool *transit,
			   struct keel_buffer *error)
{
	for (size_t i = 0; i < bib->count; i++) {
		const struct entry *a = &bib->entry[i];
		const bool has_pool4 = entries_have_instance(pool4, a->instance);
		const bool is_implicit = !has_pool4 && transit[a->instance];

		if (is_implicit && (!prefix4_is_benchmarking(ntohl(a->bib.pool.s_addr)) || a->bib.pool_port < 1024)) {
			keel_buffer_puts(error,
					 "address and port are not in the implicit pool4, 198.19.64.0/18 1024-65535; "
					 "for the automatic pool, use 0.0.0.0");
			return a->line;
		}
		if (!has_pool4 && !is_implicit && a->bib.pool.s_addr != INADDR_ANY) {
			keel_buffer_puts(error, "the instance has no pool4: use 0.0.0.0 for the router's addresses");
			return a->line;
		}
		if (has_pool4 && !entries_cover_bib(pool4, a)) {
			keel_buffer_puts(error, "address and port are not in the pool4");
			return a->line;
		}
		for (const struct entry *b = bib->entry; b < a; b++) {
			if (a->instance != b->instance || !bib_shares_endpoint(&a->bib, &b->bib))
				continue;
			keel_buffer_printf(error, "line %u already maps one of these endpoints", b->line);
			return a->line;
		}
	}
	return 0;
}

static int entries_compare_eams(const void *left, const void *right, void *family)
{
	const struct entry *a = left, *b = right;
	const struct bits x = bits_of_eam(a, *(int *)family), y = bits_of_eam(b, *(int *)family);
	const int order = memcmp(x.byte, y.byte, x.width / 8);

	if (a->instance != b->instance)
		return a->instance < b->instance ? -1 : 1;
	return order ? order : (int)x.length - (int)y.length;
}

unsigned entries_check_overlap(struct entries *eamt, const bool *nested, struct keel_buffer *error)
{
	for (int family = 4; family <= 6 && eamt->count; family += 2) {
		/* In this order, a prefix that contains others is directly followed by one of them. */
		qsort_r(eamt->entry, eamt->count, sizeof(*eamt->entry), entries_compare_eams, &family);
		for (size_t i = 1; i < eamt->count; i++) {
			const struct entry *a = &eamt->entry[i - 1], *b = &eamt->entry[i];
			const struct bits x = bits_of_eam(a, family), y = bits_of_eam(b, family);

			if (a->instance != b->instance || !bits_overlap(x, y) ||
			    (nested[a->instance] && x.length != y.length))
				continue;
			keel_buffer_printf(error, "the IPv%d prefix overlaps that of line %u%s", family,
					   a->line < b->line ? a->line : b->line,
					   x.length != y.length ? " (eamt-overlap=1 allows nested prefixes)" : "");
			return a->line < b->line ? b->line : a->line;
		}
	}
	return 0;
}

static int pool4_collect(uint8_t command, struct nlattr **attrs, void *arg)
{
	struct nlattr *fields[OSNC_NAT64_POOL4_MAX + 1] = { NULL };
	struct entry entry = { 0 };

	if (!attrs[OSNC_NAT64_ATTR_POOL4] ||
	    nla_parse_nested(fields, OSNC_NAT64_POOL4_MAX, attrs[OSNC_NAT64_ATTR_POOL4], NULL))
		return -EBADMSG;
	for (int type = OSNC_NAT64_POOL4_V4; type <= OSNC_NAT64_POOL4_LAST_PORT; type++)
		if (!fields[type])
			return -EBADMSG;
	entry.pool4.prefix.address.s_addr = nla_get_u32(fields[OSNC_NAT64_POOL4_V4]);
	entry.pool4.prefix.length = nla_get_u8(fields[OSNC_NAT64_POOL4_LENGTH]);
	entry.pool4.first = nla_get_u16(fields[OSNC_NAT64_POOL4_FIRST_PORT]);
	entry.pool4.last = nla_get_u16(fields[OSNC_NAT64_POOL4_LAST_PORT]);
	if (fields[OSNC_NAT64_POOL4_MARK])
		entry.pool4.mark = nla_get_u32(fields[OSNC_NAT64_POOL4_MARK]);
	entry.is_implicit = fields[OSNC_NAT64_POOL4_IMPLICIT];
	return entries_add(arg, &entry);
}

int entries_read_pool4(struct keel_netlink *kernel, const char *instance, struct entries *pool4,
		       struct keel_buffer *error)
{
	return keel_netlink_ask(kernel, instance_message(kernel, OSNC_NAT64_CMD_POOL4_GET, NLM_F_DUMP, instance),
				OSNC_NAT64_ATTR_MAX, pool4_collect, pool4, error);
}

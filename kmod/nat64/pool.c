// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/pool.h"

static u32 last(const struct nat64_pool_line *line)
{
	return line->first + (line->addresses - 1);
}

static enum nat64_pool_error line_bad(const struct nat64_pool_line *line)
{
	if (!line->addresses || line->addresses - 1 > ~line->first)
		return NAT64_POOL_ADDRESS;
	if (!line->first_port || line->last_port < line->first_port)
		return NAT64_POOL_PORTS;
	return NAT64_POOL_OK;
}

static int overlap(const struct nat64_pool_line *a, const struct nat64_pool_line *b, bool whole)
{
	if (a->first > last(b) || b->first > last(a))
		return 0;
	return whole || (a->first_port <= b->last_port && b->first_port <= a->last_port);
}

static enum nat64_pool_error lines_bad(const struct nat64_pool_line *lines, u32 count, bool whole, u32 *bad)
{
	u32 addresses = 0, i, j;

	*bad = 0;
	if (!count || count > NAT64_POOL_LINES_MAX)
		return NAT64_POOL_LINES;
	for (i = 0; i < count; i++) {
		enum nat64_pool_error error = line_bad(&lines[i]);

		*bad = i;
		if (error != NAT64_POOL_OK)
			return error;
		if (lines[i].addresses > NAT64_POOL_MAX - addresses)
			return NAT64_POOL_SIZE;
		addresses += lines[i].addresses;
		for (j = 0; j < i; j++)
			if (overlap(&lines[i], &lines[j], whole))
				return NAT64_POOL_OVERLAP;
	}
	return NAT64_POOL_OK;
}

/* Insertion into entries sorted by first address. */
static void place_line(struct nat64_pool *pool, const struct nat64_pool_line *line)
{
	u32 at = pool->count++;

	for (; at > 0 && pool->entries[at - 1].line.first > line->first; at--)
		pool->entries[at] = pool->entries[at - 1];
	pool->entries[at].line = *line;
}

static int entry_init(struct nat64_pool_entry *entry, const struct nat64_pool_layout *layout)
{
	if (layout->block_size == NAT64_BLOCK_WHOLE) {
		entry->line.first_port = 1;
		entry->line.last_port = NAT64_BLOCK_WHOLE;
	}
	entry->range.first = entry->line.first_port;
	entry->range.last = entry->line.last_port;
	entry->range.size = layout->block_size;
	while (layout->shrink && entry->halvings < NAT64_POOL_HALVINGS_MAX && entry->range.size > 1 &&
	       (u64)nat64_range_blocks(&entry->range) * entry->line.addresses < NAT64_POOL_FEW_BLOCKS) {
		entry->range.size /= 2;
		entry->halvings++;
	}
	entry->blocks = nat64_range_blocks(&entry->range);
	entry->capacity = entry->blocks * entry->line.addresses;
	entry->words = NAT64_WORDS(entry->blocks);
	entry->taken = kvcalloc((size_t)entry->words * entry->line.addresses, sizeof(u64), GFP_KERNEL_ACCOUNT);
	entry->full = kvcalloc(NAT64_WORDS(entry->line.addresses), sizeof(u64), GFP_KERNEL_ACCOUNT);
	entry->used_at = kvcalloc(entry->line.addresses, sizeof(*entry->used_at), GFP_KERNEL_ACCOUNT);
	return entry->taken && entry->full && entry->used_at ? 0 : -ENOMEM;
}

/* The blocks of one address, without the foreign ones. */
static u32 nat64_pool_own_blocks(const struct nat64_pool *pool, const struct nat64_pool_entry *entry, u32 address)
{
	if (!pool->half)
		return entry->blocks;
	return (entry->blocks + !nat64_pool_foreign(pool, address, 0)) / 2;
}

/* Marks the foreign blocks as taken, so that allocation never sees them. */
static int nat64_pool_entry_halve(const struct nat64_pool *pool, struct nat64_pool_entry *entry)
{
	u32 index, word;

	entry->claimed = kvcalloc((size_t)entry->words * entry->line.addresses, sizeof(u64), GFP_KERNEL_ACCOUNT);
	if (!entry->claimed)
		return -ENOMEM;
	entry->capacity = 0;
	for (index = 0; index < entry->line.addresses; index++) {
		const bool even = !nat64_pool_foreign(pool, entry->line.first + index, 0);
		const u32 own = nat64_pool_own_blocks(pool, entry, entry->line.first + index);

		for (word = 0; word < entry->words; word++)
			entry->taken[(size_t)index * entry->words + word] = 0x5555555555555555ULL << even;
		if (!own)
			nat64_bit_set(entry->full, index);
		entry->capacity += own;
	}
	return 0;
}

static void join_spans(struct nat64_pool *pool)
{
	u32 i;

	for (i = 0; i < pool->count; i++) {
		const struct nat64_pool_line *line = &pool->entries[i].line;
		struct nat64_pool_span *span = &pool->span[pool->spans];

		if (pool->spans && line->first <= span[-1].last) {
			if (span[-1].last < last(line))
				span[-1].last = last(line);
		} else {
			span->first = line->first;
			span->last = last(line);
			pool->spans++;
		}
	}
}

static int pool_init(struct nat64_pool *pool, const struct nat64_pool_line *lines, u32 count,
		     const struct nat64_pool_layout *layout)
{
	u32 i;

	pool->span = kvcalloc(count, sizeof(*pool->span), GFP_KERNEL_ACCOUNT);
	if (!pool->span)
		return -ENOMEM;
	pool->half = layout->half;
	for (i = 0; i < count; i++)
		place_line(pool, &lines[i]);
	for (i = 0; i < count; i++) {
		if (entry_init(&pool->entries[i], layout) ||
		    (pool->half && nat64_pool_entry_halve(pool, &pool->entries[i])))
			return -ENOMEM;
		pool->blocks += pool->entries[i].blocks * pool->entries[i].line.addresses;
	}
	join_spans(pool);
	return 0;
}

enum nat64_pool_error nat64_pool_build_layout(const struct nat64_pool_line *lines, u32 count,
					      const struct nat64_pool_layout *layout, struct nat64_pool **out, u32 *bad)
{
	enum nat64_pool_error error = lines_bad(lines, count, layout->block_size == NAT64_BLOCK_WHOLE, bad);
	struct nat64_pool *pool;

	if (error != NAT64_POOL_OK)
		return error;
	pool = kvzalloc(sizeof(*pool) + count * sizeof(pool->entries[0]), GFP_KERNEL_ACCOUNT);
	if (!pool)
		return NAT64_POOL_MEMORY;
	if (pool_init(pool, lines, count, layout)) {
		nat64_pool_free(pool);
		return NAT64_POOL_MEMORY;
	}
	*out = pool;
	return NAT64_POOL_OK;
}

struct nat64_pool *nat64_pool_alloc_empty(void)
{
	return kvzalloc(sizeof(struct nat64_pool), GFP_KERNEL_ACCOUNT);
}

void nat64_pool_free(struct nat64_pool *pool)
{
	u32 i;

	if (!pool)
		return;
	for (i = 0; i < pool->count; i++) {
		kvfree(pool->entries[i].taken);
		kvfree(pool->entries[i].claimed);
		kvfree(pool->entries[i].full);
		kvfree(pool->entries[i].used_at);
	}
	kvfree(pool->span);
	kvfree(pool);
}

int nat64_pool_covers(const struct nat64_pool *pool, u32 address, u16 port)
{
	u32 i;

	for (i = 0; i < pool->count; i++) {
		const struct nat64_pool_line *line = &pool->entries[i].line;

		if (address >= line->first && address <= last(line) && port >= line->first_port &&
		    port <= line->last_port)
			return 1;
	}
	return 0;
}

static u64 *blocks_of(struct nat64_pool_entry *entry, u32 index)
{
	return entry->taken + (size_t)index * entry->words;
}

static void take(struct nat64_pool *pool, struct nat64_pool_entry *entry, u32 index, u32 block,
		 struct nat64_pool_place *place)
{
	u64 *taken = blocks_of(entry, index);
	const u64 *maps[1] = { taken };

	nat64_bit_set(taken, block);
	pool->used++;
	WRITE_ONCE(entry->used, entry->used + 1);
	WRITE_ONCE(entry->used_at[index], entry->used_at[index] + 1);
	/* The last one of the address? */
	if (nat64_bits_pick(maps, 1, entry->blocks, 0) < 0)
		nat64_bit_set(entry->full, index);
	place->entry = entry - pool->entries;
	place->address = entry->line.first + index;
	place->block = block;
}

/* A random block of one address, the index-th of its entry. */
static int take_of_address(struct nat64_pool *pool, struct nat64_pool_entry *entry, u32 index,
			   struct nat64_pool_place *place)
{
	const u64 *maps[1] = { blocks_of(entry, index) };
	int block = nat64_bits_pick(maps, 1, entry->blocks, get_random_u32());

	if (block < 0)
		return -ENOSPC;
	take(pool, entry, index, block, place);
	return 0;
}

static int take_of_entry(struct nat64_pool *pool, struct nat64_pool_entry *entry, u32 address,
			 struct nat64_pool_place *place)
{
	const u64 *maps[1] = { entry->full };
	int index;

	if (address) {
		if (address < entry->line.first || address > last(&entry->line))
			return -ENOSPC;
		index = address - entry->line.first;
	} else {
		index = nat64_bits_pick(maps, 1, entry->line.addresses, get_random_u32());
	}
	return index < 0 ? -ENOSPC : take_of_address(pool, entry, index, place);
}

/* The entry to begin with: each in proportion to its addresses, so that no address is preferred. */
static u32 random_entry(const struct nat64_pool *pool, u32 mark)
{
	u32 addresses = 0, pick, i;

	for (i = 0; i < pool->count; i++)
		if (pool->entries[i].line.mark == mark)
			addresses += pool->entries[i].line.addresses;
	pick = ((u64)get_random_u32() * addresses) >> 32;
	for (i = 0; i < pool->count; i++) {
		if (pool->entries[i].line.mark != mark)
			continue;
		if (pick < pool->entries[i].line.addresses)
			return i;
		pick -= pool->entries[i].line.addresses;
	}
	return 0;
}

int nat64_pool_take(struct nat64_pool *pool, u32 mark, u32 address, struct nat64_pool_place *place)
{
	u32 start = random_entry(pool, mark), step;

	for (step = 0; step < pool->count; step++) {
		struct nat64_pool_entry *entry = &pool->entries[(start + step) % pool->count];

		if (entry->line.mark == mark && !take_of_entry(pool, entry, address, place))
			return 0;
	}
	return -ENOSPC;
}

u32 nat64_pool_sample(const struct nat64_pool *pool, u32 mark)
{
	if (!nat64_pool_has_mark(pool, mark))
		return 0;
	return pool->entries[pool->count > 1 ? random_entry(pool, mark) : 0].line.first;
}

int nat64_pool_take_near(struct nat64_pool *pool, u32 mark, u32 hash, struct nat64_pool_place *place)
{
	u32 step;

	for (step = 0; step < pool->count; step++) {
		struct nat64_pool_entry *entry = &pool->entries[((u16)hash + step) % pool->count];
		const u64 *full = entry->full;
		int index;

		if (entry->line.mark != mark)
			continue;
		index = nat64_bits_pick(&full, 1, entry->line.addresses, hash);
		if (index >= 0)
			return take_of_address(pool, entry, index, place);
	}
	return -ENOSPC;
}

bool nat64_pool_has_mark(const struct nat64_pool *pool, u32 mark)
{
	u32 i;

	for (i = 0; i < pool->count; i++)
		if (pool->entries[i].line.mark == mark)
			return true;
	return false;
}

void nat64_pool_release(struct nat64_pool *pool, const struct nat64_pool_place *place)
{
	struct nat64_pool_entry *entry = &pool->entries[place->entry];
	u32 index = place->address - entry->line.first;

	if (nat64_pool_foreign(pool, place->address, place->block)) {
		nat64_bit_clear(entry->claimed + (size_t)index * entry->words, place->block);
		return;
	}
	nat64_bit_clear(blocks_of(entry, index), place->block);
	nat64_bit_clear(entry->full, index);
	pool->used--;
	WRITE_ONCE(entry->used, entry->used - 1);
	WRITE_ONCE(entry->used_at[index], entry->used_at[index] - 1);
}

void nat64_pool_usage(const struct nat64_pool *pool, u32 mark, u32 address, u32 *used, u32 *capacity)
{
	u32 i;

	*used = 0;
	*capacity = 0;
	for (i = 0; i < pool->count; i++) {
		const struct nat64_pool_entry *entry = &pool->entries[i];

		if (entry->line.mark != mark)
			continue;
		if (!address) {
			*used += READ_ONCE(entry->used);
			*capacity += entry->capacity;
		} else if (address - entry->line.first < entry->line.addresses) {
			*used += READ_ONCE(entry->used_at[address - entry->line.first]);
			*capacity += nat64_pool_own_blocks(pool, entry, address);
		}
	}
}

static struct nat64_pool_entry *nat64_pool_find(struct nat64_pool *pool, u32 address, u16 port)
{
	struct nat64_pool_entry *entry;

	for (entry = pool->entries; entry < pool->entries + pool->count; entry++)
		if (address >= entry->line.first && address <= last(&entry->line) && port >= entry->line.first_port &&
		    port <= entry->line.last_port)
			return entry;
	return NULL;
}

int nat64_pool_claim_port(struct nat64_pool *pool, u32 address, u16 port, struct nat64_pool_place *place)
{
	struct nat64_pool_entry *entry = nat64_pool_find(pool, address, port);
	u32 index, block;
	u64 *claimed;

	if (!entry)
		return -ENOENT;
	index = address - entry->line.first;
	block = (port - entry->range.first) / entry->range.size;
	if (!nat64_pool_foreign(pool, address, block)) {
		if (nat64_bit(blocks_of(entry, index), block))
			return -EEXIST;
		take(pool, entry, index, block, place);
		return 0;
	}
	claimed = entry->claimed + (size_t)index * entry->words;
	if (nat64_bit(claimed, block))
		return -EEXIST;
	nat64_bit_set(claimed, block);
	*place = (struct nat64_pool_place){ .address = address, .entry = entry - pool->entries, .block = block };
	return 0;
}

int nat64_pool_claim(struct nat64_pool *pool, u32 address, u16 port, u16 count, u32 mark,
		     struct nat64_pool_place *place)
{
	const struct nat64_pool_entry *entry = nat64_pool_find(pool, address, port);
	u32 block;

	if (!entry || entry->line.mark != mark)
		return -ENOENT;
	block = (port - entry->range.first) / entry->range.size;
	if (nat64_range_first(&entry->range, block) != port || nat64_range_count(&entry->range, block) != count)
		return -ENOENT;
	return nat64_pool_claim_port(pool, address, port, place) ? -ENOENT : 0;
}

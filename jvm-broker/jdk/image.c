// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The index of a jimage: header, redirect table, offset table, locations, strings. Existing locations and strings keep
 * their offsets, because directory resources refer to them. The two tables are a perfect hash, which is rebuilt.
 */
#include <errno.h>
#include <stdlib.h>

#include "jvm-broker/jdk/jdk.h"
#include "tools/lib/keel/cleanup.h"

#define IMAGE_MAGIC 0xcafedada
#define HASH_MULTIPLIER 0x01000193 /* also the seed of the first hash */
#define SEED_TRIES 1000
#define TABLE_TRIES 100

enum { LOCATION_END, LOCATION_MODULE, LOCATION_PARENT, LOCATION_BASE, LOCATION_EXTENSION, LOCATION_OFFSET };
enum { LOCATION_UNCOMPRESSED = 7 };

/* In the byte order of the machine that runs the image */
struct image_header {
	uint32_t magic, version, flags, resources, table_length, locations_size, strings_size;
};

struct key {
	const char *name;
	size_t len;
	uint32_t location;
	uint32_t bucket, bucket_size;
};

struct hash_table {
	uint32_t length;
	int32_t *redirect; /* for each bucket: a seed for a second hash, or -1 - slot */
	uint32_t *offsets; /* for each slot: a location; 0 is the empty one */
};

static uint32_t key_hash(const struct key *key, uint32_t seed, uint32_t length)
{
	for (size_t i = 0; i < key->len; i++)
		seed = (seed * HASH_MULTIPLIER) ^ (uint8_t)key->name[i];
	return (seed & INT32_MAX) % length;
}

/* Large buckets first, while most slots are free. */
static int key_compare(const void *left, const void *right)
{
	const struct key *a = left, *b = right;

	if (a->bucket_size != b->bucket_size)
		return a->bucket_size > b->bucket_size ? -1 : 1;
	if (a->bucket != b->bucket)
		return a->bucket < b->bucket ? -1 : 1;
	return (a->location > b->location) - (a->location < b->location);
}

static bool bucket_place(struct hash_table *table, const struct key *keys)
{
	for (uint32_t seed = HASH_MULTIPLIER + 1; seed <= HASH_MULTIPLIER + SEED_TRIES; seed++) {
		uint32_t n = 0;

		for (; n < keys->bucket_size && !table->offsets[key_hash(&keys[n], seed, table->length)]; n++)
			table->offsets[key_hash(&keys[n], seed, table->length)] = keys[n].location;
		if (n == keys->bucket_size) {
			table->redirect[keys->bucket] = (int32_t)seed;
			return true;
		}
		while (n--)
			table->offsets[key_hash(&keys[n], seed, table->length)] = 0;
	}
	return false;
}

/* The tables must be zeroed. */
static bool table_fill(struct hash_table *table, struct key *keys, size_t n)
{
	uint32_t slot = 0;

	for (size_t i = 0; i < n; i++) {
		keys[i].bucket = key_hash(&keys[i], HASH_MULTIPLIER, table->length);
		table->redirect[keys[i].bucket]++;
	}
	for (size_t i = 0; i < n; i++)
		keys[i].bucket_size = (uint32_t)table->redirect[keys[i].bucket];
	qsort(keys, n, sizeof(*keys), key_compare);
	for (const struct key *key = keys; key < keys + n; key += key->bucket_size) {
		if (key->bucket_size > 1) {
			if (!bucket_place(table, key))
				return false;
			continue;
		}
		while (table->offsets[slot])
			slot++;
		table->offsets[slot] = key->location;
		table->redirect[key->bucket] = -1 - (int32_t)slot;
	}
	return true;
}

static int table_build(struct hash_table *table, struct key *keys, size_t n, struct keel_arena *arena)
{
	/* With an even length, the hash's low bit separates no two keys of equal parity under any seed. */
	for (uint32_t try = 0; try < TABLE_TRIES; try++) {
		table->length = ((uint32_t)n | 1) + 2 * try;
		table->redirect = keel_arena_zeroed(arena, table->length, sizeof(*table->redirect));
		table->offsets = keel_arena_zeroed(arena, table->length, sizeof(*table->offsets));
		if (!table->redirect || !table->offsets)
			return -ENOMEM;
		if (table_fill(table, keys, n))
			return 0;
	}
	return -EINVAL;
}

static void location_put(struct keel_buffer *locations, unsigned kind, uint64_t value)
{
	keel_buffer_putc(locations, (uint8_t)(kind << 3 | (sizeof(value) - 1)));
	keel_buffer_be64(locations, value);
}

static void location_put_string(struct keel_buffer *locations, unsigned kind, struct keel_buffer *strings,
				const char *from, const char *end)
{
	location_put(locations, kind, strings->len);
	keel_buffer_append(strings, from, (size_t)(end - from));
	keel_buffer_putc(strings, '\0');
}

static void location_write(struct keel_buffer *locations, struct keel_buffer *strings,
			   const struct jdk_resource *resource, uint64_t offset)
{
	const char *name = resource->name, *parent = strchr(name + 1, '/'), *base = strrchr(name, '/');
	const char *extension = strrchr(name, '.');

	location_put_string(locations, LOCATION_MODULE, strings, name + 1, parent);
	location_put_string(locations, LOCATION_PARENT, strings, parent + 1, base);
	location_put_string(locations, LOCATION_BASE, strings, base + 1, extension);
	location_put_string(locations, LOCATION_EXTENSION, strings, extension + 1, name + strlen(name));
	location_put(locations, LOCATION_OFFSET, offset);
	location_put(locations, LOCATION_UNCOMPRESSED, resource->size);
	keel_buffer_putc(locations, LOCATION_END);
}

static void buffer_align(struct keel_buffer *buffer)
{
	while (!buffer->failed && buffer->len % sizeof(uint32_t))
		keel_buffer_putc(buffer, 0);
}

/* archive_open() has checked the bounds, and lists the occupied slots in order. */
static void keys_read(const struct archive *image, const uint8_t *offsets, const uint8_t *locations, struct key *keys)
{
	for (uint32_t n = 0, location; n < image->n; offsets += sizeof(location)) {
		memcpy(&location, offsets, sizeof(location));
		if (locations[location]) {
			keys[n] = (struct key){ image->entries[n].name, image->entries[n].name_len, location };
			n++;
		}
	}
}

int jdk_image_index(const struct archive *image, const struct jdk_resource *resources, size_t n,
		    struct keel_arena *arena, struct keel_buffer *index, size_t *content)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer locations;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer strings;
	struct key *keys = keel_arena_zeroed(arena, image->n + n, sizeof(*keys));
	const uint8_t *old_offsets, *old_locations;
	struct image_header header;
	struct hash_table table;
	size_t n_keys = image->n;
	uint64_t offset;
	int ret;

	keel_buffer_init(&locations, 0);
	keel_buffer_init(&strings, 0);
	memcpy(&header, image->data, sizeof(header));
	if (header.magic != IMAGE_MAGIC || !keys)
		return keys ? -EINVAL : -ENOMEM;
	old_offsets = image->data + sizeof(header) + sizeof(uint32_t) * header.table_length;
	old_locations = old_offsets + sizeof(uint32_t) * header.table_length;
	keys_read(image, old_offsets, old_locations, keys);
	keel_buffer_append(&locations, old_locations, header.locations_size);
	keel_buffer_append(&strings, old_locations + header.locations_size, header.strings_size);
	*content = (size_t)(old_locations - image->data) + header.locations_size + header.strings_size;
	offset = image->size - *content;
	for (const struct jdk_resource *resource = resources; resource < resources + n; resource++) {
		const size_t len = strlen(resource->name);
		const struct archive_entry *old = archive_find(image, resource->name, len);

		keys[old ? (size_t)(old - image->entries) : n_keys++] =
			(struct key){ resource->name, len, (uint32_t)locations.len };
		location_write(&locations, &strings, resource, offset);
		offset += resource->size;
	}
	buffer_align(&locations);
	buffer_align(&strings);
	ret = locations.failed || strings.failed ? -ENOMEM : table_build(&table, keys, n_keys, arena);
	if (ret)
		return ret;
	header.resources = (uint32_t)n_keys;
	header.table_length = table.length;
	header.locations_size = (uint32_t)locations.len;
	header.strings_size = (uint32_t)strings.len;
	keel_buffer_append(index, &header, sizeof(header));
	keel_buffer_append(index, table.redirect, table.length * sizeof(*table.redirect));
	keel_buffer_append(index, table.offsets, table.length * sizeof(*table.offsets));
	keel_buffer_append(index, locations.data, locations.len);
	return keel_buffer_append(index, strings.data, strings.len);
}

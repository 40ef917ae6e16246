// SPDX-License-Identifier: GPL-2.0-or-later
/* Searches a text for all keys of a :contains list in one pass (Aho and Corasick). */
#include "porcupined/filter/sieve/run.h"
#include "tools/lib/keel/cleanup.h"

#define KEYS_MIN 8 /* fewer are found faster one by one */
#define CHARGE_BYTES 4096
#define EDGES_PER_STEP 4

/* A prefix of a key. Node 0 is the empty one. */
struct prefix {
	uint32_t child, sibling;
	uint32_t suffix; /* the longest proper one that is a prefix too */
	uint8_t byte;
	bool found; /* it ends in a key */
};

struct sieve_keys {
	bool caseless;
	uint32_t first[256]; /* the children of node 0 */
	struct prefix nodes[];
};

static uint32_t child_find(const struct sieve_keys *keys, uint32_t node, uint8_t c, uint64_t *edges)
{
	++*edges;
	if (!node)
		return keys->first[c];
	for (node = keys->nodes[node].child; node && keys->nodes[node].byte != c; ++*edges)
		node = keys->nodes[node].sibling;
	return node;
}

static uint32_t node_advance(const struct sieve_keys *keys, uint32_t node, uint8_t c, uint64_t *edges)
{
	for (;; node = keys->nodes[node].suffix) {
		const uint32_t child = child_find(keys, node, c, edges);

		if (child || !node)
			return child;
	}
}

static void key_insert(struct sieve_keys *keys, struct message_text key, uint32_t *n)
{
	uint32_t node = 0;
	uint64_t edges = 0;

	for (size_t i = 0; i < key.len; i++) {
		const uint8_t c = keys->caseless ? sieve_lower(key.at[i]) : key.at[i];
		uint32_t child = child_find(keys, node, c, &edges);

		if (!child) {
			child = (*n)++;
			keys->nodes[child] = (struct prefix){ .sibling = keys->nodes[node].child, .byte = c };
			keys->nodes[node].child = child;
			if (!node)
				keys->first[c] = child;
		}
		node = child;
	}
	keys->nodes[node].found = true;
}

/* Breadth first, since a suffix is shorter than its node. */
static void suffixes_link(struct sieve_task *task, struct sieve_keys *keys, uint32_t n)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer memory = { 0 };
	uint32_t *queue, tail = 1;
	uint64_t edges = 0;

	if (!sieve_status(task, keel_buffer_reserve(&memory, n * sizeof(*queue))))
		return;
	queue = (void *)memory.data;
	queue[0] = 0;
	for (uint32_t head = 0; head < tail; head++) {
		const struct prefix *parent = &keys->nodes[queue[head]];

		for (uint32_t i = parent->child; i; i = keys->nodes[i].sibling) {
			struct prefix *child = &keys->nodes[i];

			if (head)
				child->suffix = node_advance(keys, parent->suffix, child->byte, &edges);
			child->found |= keys->nodes[child->suffix].found;
			queue[tail++] = i;
		}
	}
}

const struct sieve_keys *sieve_keys_compile(struct sieve_task *task, const struct sieve_string *list, bool caseless)
{
	size_t count = 0, bytes = 0;
	struct sieve_keys *keys;
	uint32_t n = 1;

	for (const struct sieve_string *key = list; key; key = key->next) {
		if (key->references)
			continue;
		count++;
		bytes += key->text.len;
	}
	if (count < KEYS_MIN)
		return NULL;
	keys = sieve_alloc(task, sizeof(*keys) + (bytes + 1) * sizeof(*keys->nodes));
	if (!keys)
		return NULL;
	keys->caseless = caseless;
	for (const struct sieve_string *key = list; key; key = key->next)
		if (!key->references)
			key_insert(keys, key->text, &n);
	suffixes_link(task, keys, n);
	return keys;
}

bool sieve_keys_search(struct sieve_task *task, const struct sieve_keys *keys, struct message_text text)
{
	uint32_t node = 0;

	for (size_t i = 0; i < text.len && !keys->nodes[node].found;) {
		const size_t end = text.len - i < CHARGE_BYTES ? text.len : i + CHARGE_BYTES;
		uint64_t edges = 0;

		for (; i < end && !keys->nodes[node].found; i++)
			node = node_advance(keys, node, keys->caseless ? sieve_lower(text.at[i]) : text.at[i], &edges);
		if (!sieve_charge(task, 1 + edges / EDGES_PER_STEP))
			return false;
	}
	return keys->nodes[node].found;
}

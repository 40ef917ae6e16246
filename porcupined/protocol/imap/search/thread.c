// SPDX-License-Identifier: GPL-2.0-or-later
/* Step numbers are those of the REFERENCES algorithm in RFC 5256 3. */
#include "porcupined/protocol/imap/search/thread.h"

#include <errno.h>

#define TABLE_MIN 256 /* slots */

struct thread_message {
	uint64_t subject;
	uint32_t node;
};

/* Nodes are named by their index; node 0 means none. */
struct thread_node {
	uint32_t parent, child, next;
	uint32_t number;          /* in the response; 0 for a dummy, which stands for a missing message */
	uint32_t shortcut, epoch; /* an ancestor, valid while the epoch lasts */
	uint8_t children;         /* of a dummy root, counted up to 2 */
	bool reply;
};

struct thread_slot {
	uint64_t hash;
	uint32_t node;
};

static struct thread_node *nodes_get(const struct imap_threads *t)
{
	return (struct thread_node *)(void *)t->nodes.data;
}

static const struct thread_message *message_at(const struct imap_threads *t, const struct imap_order *dates,
					       size_t position)
{
	return (const struct thread_message *)(const void *)t->messages.data + imap_order_at(dates, position);
}

/* The caller has reserved the memory. */
static uint32_t node_add(struct imap_threads *t)
{
	const uint32_t node = (uint32_t)(t->nodes.len / sizeof(struct thread_node));

	nodes_get(t)[node] = (struct thread_node){ 0 };
	t->nodes.len += sizeof(struct thread_node);
	return node;
}

/* ---- the table ---- */

/* Returns the node of a hash. If that is 0, the caller must set it. */
static uint32_t *table_find(struct imap_threads *t, uint64_t hash)
{
	struct thread_slot *slots = (struct thread_slot *)(void *)t->table.data;
	const size_t count = t->table.len / sizeof(*slots);
	const uint64_t factor = (t->seed ^ UINT64_C(0x9e3779b97f4a7c15)) | 1;
	uint64_t mixed = hash * factor;
	size_t i;

	mixed = (mixed ^ mixed >> 32) * UINT64_C(0xd6e8feb86659fd93);
	for (i = (mixed >> 32) & (count - 1); slots[i].node && slots[i].hash != hash;)
		i = (i + 1) & (count - 1);
	t->used += !slots[i].node;
	slots[i].hash = hash;
	return &slots[i].node;
}

/* Ensures that the table stays at most three quarters full with more entries. */
static int table_reserve(struct imap_threads *t, size_t more)
{
	struct keel_buffer old = t->table, new = { 0 };
	const struct thread_slot *slots = (const struct thread_slot *)(const void *)old.data;
	size_t count = TABLE_MIN;

	if (4 * (t->used + more) <= 3 * (old.len / sizeof(*slots)))
		return 0;
	while (count < 2 * (t->used + more))
		count *= 2;
	if (keel_buffer_reserve(&new, count * sizeof(*slots)))
		return new.failed;
	new.len = count * sizeof(*slots);
	memset(new.data, 0, new.len);
	t->table = new;
	t->used = 0;
	for (size_t i = 0; i < old.len / sizeof(*slots); i++)
		if (slots[i].node)
			*table_find(t, slots[i].hash) = slots[i].node;
	keel_buffer_free(&old);
	return 0;
}

/* ---- step 1: links ---- */

static uint32_t node_up(const struct imap_threads *t, const struct thread_node *node)
{
	return node->shortcut && node->epoch == t->epoch ? node->shortcut : node->parent;
}

/* The shortcuts keep a long conversation from taking quadratic time. */
static uint32_t node_root(struct imap_threads *t, uint32_t node)
{
	struct thread_node *nodes = nodes_get(t);
	uint32_t root = node;

	for (; nodes[root].parent; t->steps++)
		root = node_up(t, &nodes[root]);
	while (node != root) {
		const uint32_t up = node_up(t, &nodes[node]);

		nodes[node].shortcut = root;
		nodes[node].epoch = t->epoch;
		node = up;
	}
	return root;
}

/* Keeps an existing link, and creates no cycle. */
static void node_link(struct imap_threads *t, uint32_t parent, uint32_t child)
{
	if (parent && !nodes_get(t)[child].parent && node_root(t, parent) != child)
		nodes_get(t)[child].parent = parent;
}

static uint32_t node_of_id(struct imap_threads *t, uint64_t id)
{
	uint32_t *node = table_find(t, id);

	if (!*node)
		*node = node_add(t);
	return *node;
}

static uint32_t message_link(struct imap_threads *t, const struct imap_thread_item *item)
{
	struct thread_node *nodes = nodes_get(t);
	uint32_t node = item->id ? node_of_id(t, item->id) : 0, parent = 0;

	/* Only the first message with an ID can be referred to. */
	if (!node || nodes[node].number)
		node = node_add(t);
	for (uint32_t i = 0; i < item->count; i++) {
		const uint32_t child = node_of_id(t, item->references[i]);

		node_link(t, parent, child);
		parent = child;
	}
	if (nodes[node].parent && nodes[node].parent != parent) {
		nodes[node].parent = 0;
		t->epoch++;
	}
	node_link(t, parent, node);
	return node;
}

int imap_threads_add(struct imap_threads *t, const struct imap_thread_item *item, uint32_t number,
		     struct imap_order *dates)
{
	struct thread_message message = { .subject = item->subject };

	if (keel_buffer_reserve(&t->nodes, (item->count + 2) * sizeof(struct thread_node)) ||
	    (t->by_references && table_reserve(t, item->count + 1)) || t->nodes.len > INT32_MAX)
		return -ENOMEM;
	if (!t->nodes.len)
		node_add(t);
	message.node = t->by_references ? message_link(t, item) : node_add(t);
	nodes_get(t)[message.node].number = number;
	nodes_get(t)[message.node].reply = item->reply;
	if (keel_buffer_append(&t->messages, &message, sizeof(message)))
		return t->messages.failed;
	keel_buffer_be64(&dates->keys, item->date);
	return imap_order_add(dates);
}

/* ---- steps 2 and 3: dummies ---- */

static bool is_dummy(const struct thread_node *nodes, uint32_t node)
{
	return node && !nodes[node].number;
}

/* Links a node to its nearest ancestor that is a message or a root, and returns that. */
static uint32_t node_lift(struct thread_node *nodes, uint32_t node)
{
	uint32_t anchor = nodes[node].parent;

	while (is_dummy(nodes, anchor) && nodes[anchor].parent)
		anchor = nodes[anchor].parent;
	while (node != anchor) {
		const uint32_t parent = nodes[node].parent;

		nodes[node].parent = anchor;
		node = parent;
	}
	return anchor;
}

/* Leaves only those dummies that are roots and have several children. */
static void dummies_prune(struct imap_threads *t, size_t count)
{
	const struct thread_message *messages = (const struct thread_message *)(const void *)t->messages.data;
	struct thread_node *nodes = nodes_get(t);

	for (size_t i = 0; i < count; i++) {
		const uint32_t parent = node_lift(nodes, messages[i].node);

		if (is_dummy(nodes, parent) && nodes[parent].children < 2)
			nodes[parent].children++;
	}
	for (size_t i = 0; i < count; i++)
		if (nodes[nodes[messages[i].node].parent].children == 1)
			nodes[messages[i].node].parent = 0;
}

/* ---- steps 4 and 5: subjects ---- */

/* Lists the roots that have a subject, by date. A dummy takes both from its first child. */
static int roots_list(const struct imap_threads *t, const struct imap_order *dates, struct keel_buffer *roots)
{
	struct thread_node *nodes = nodes_get(t);

	for (size_t i = 0; i < imap_order_count(dates); i++) {
		struct thread_message root = *message_at(t, dates, i);
		const uint32_t parent = nodes[root.node].parent;

		if (parent && !nodes[parent].children)
			continue;
		if (parent) {
			nodes[parent].children = 0;
			root.node = parent;
		}
		if (root.subject)
			keel_buffer_append(roots, &root, sizeof(root));
	}
	return roots->failed;
}

static void roots_merge(struct imap_threads *t, const struct thread_message *roots, size_t count)
{
	struct thread_node *nodes = nodes_get(t);

	for (size_t i = 0; i < count; i++) {
		const uint32_t root = roots[i].node;
		uint32_t *head = table_find(t, roots[i].subject);

		if (!*head ||
		    (!is_dummy(nodes, *head) && (is_dummy(nodes, root) || (nodes[*head].reply && !nodes[root].reply))))
			*head = root;
	}
	for (size_t i = 0; i < count; i++) {
		const uint32_t root = roots[i].node;
		uint32_t *head = table_find(t, roots[i].subject);

		if (*head == root)
			continue;
		if (!is_dummy(nodes, *head) && !(nodes[root].reply && !nodes[*head].reply)) {
			nodes[*head].parent = node_add(t);
			*head = nodes[*head].parent;
		}
		nodes[root].parent = *head;
	}
}

static int references_finish(struct imap_threads *t, const struct imap_order *dates)
{
	struct keel_buffer roots = { 0 };
	size_t count;
	int ret;

	dummies_prune(t, imap_order_count(dates));
	ret = roots_list(t, dates, &roots);
	count = roots.len / sizeof(struct thread_message);
	if (!ret)
		ret = table_reserve(t, count);
	if (!ret)
		ret = keel_buffer_reserve(&t->nodes, count * sizeof(struct thread_node));
	if (!ret)
		roots_merge(t, (const struct thread_message *)(const void *)roots.data, count);
	keel_buffer_free(&roots);
	return ret;
}

/* ORDEREDSUBJECT: the oldest message of a subject is the parent of all others. */
static int subjects_finish(struct imap_threads *t, const struct imap_order *dates)
{
	const int ret = table_reserve(t, imap_order_count(dates));

	for (size_t i = 0; !ret && i < imap_order_count(dates); i++) {
		const struct thread_message *message = message_at(t, dates, i);
		uint32_t *head = table_find(t, message->subject);

		nodes_get(t)[message->node].parent = *head;
		if (!*head)
			*head = message->node;
	}
	return ret;
}

/* ---- step 6 and the response ---- */

static void thread_write(const struct thread_node *nodes, uint32_t node, struct keel_buffer *out)
{
	keel_buffer_putc(out, '(');
	for (;;) {
		if (nodes[node].number)
			keel_buffer_decimal(out, nodes[node].number);
		if (nodes[node].child) {
			if (nodes[node].number)
				keel_buffer_putc(out, ' ');
			node = nodes[node].child;
			if (nodes[node].next)
				keel_buffer_putc(out, '(');
			continue;
		}
		/* An only child has no parentheses of its own. */
		for (; nodes[node].parent && !nodes[node].next; node = nodes[node].parent)
			if (nodes[nodes[node].parent].child != node)
				keel_buffer_putc(out, ')');
		keel_buffer_putc(out, ')');
		if (!nodes[node].parent)
			return;
		keel_buffer_putc(out, '(');
		node = nodes[node].next;
	}
}

int imap_threads_write(struct imap_threads *t, const struct imap_order *dates, struct keel_buffer *out)
{
	const size_t count = imap_order_count(dates);
	struct thread_node *nodes;
	int ret;

	keel_buffer_free(&t->table);
	t->used = 0;
	ret = t->by_references ? references_finish(t, dates) : subjects_finish(t, dates);
	if (ret)
		return ret;
	nodes = nodes_get(t);
	/* Prepending from the newest message on sorts all siblings. */
	for (size_t i = count; i--;) {
		const uint32_t node = message_at(t, dates, i)->node, parent = node_lift(nodes, node);

		if (parent) {
			nodes[node].next = nodes[parent].child;
			nodes[parent].child = node;
		}
	}
	keel_buffer_puts(out, count ? "* THREAD " : "* THREAD");
	for (size_t i = 0; i < count; i++) {
		const uint32_t node = message_at(t, dates, i)->node, parent = nodes[node].parent;

		if (!parent)
			thread_write(nodes, node, out);
		else if (is_dummy(nodes, parent) && nodes[parent].child == node)
			thread_write(nodes, parent, out);
	}
	keel_buffer_puts(out, "\r\n");
	return 0;
}

void imap_threads_free(struct imap_threads *t)
{
	keel_buffer_free(&t->messages);
	keel_buffer_free(&t->nodes);
	keel_buffer_free(&t->table);
}

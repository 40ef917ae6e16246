// SPDX-License-Identifier: GPL-2.0-or-later
/* Any bytes as a container: once as they are, and once after a prefix, where damage only ends compressed data. */
#include <errno.h>
#include <sanitizer/asan_interface.h>
#include <stdlib.h>
#include <string.h>

#include "jvm-broker/broker/container.h"
#include "tools/lib/keel/cleanup.h"

#define BUDGET (256 << 10)
#define DEPTH_MAX 2

struct walk {
	uint64_t budget;
	unsigned depth;
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void walk_check(struct walk *walk, const uint8_t *data, size_t size);

/* liblzma and libarchive reserve as much memory as a header asks for, and the sanitizer's work grows with it. */
const char *__asan_default_options(void)
{
	return "allocator_may_return_null=1:max_allocation_size_mb=32";
}

static void require(bool condition)
{
	if (!condition)
		abort();
}

/* The copy lets the sanitizer check the bounds of the member, and of every read from it. */
static int member_visit(void *arg, const struct unpack_member *member)
{
	struct walk *walk = arg;
	uint8_t *copy;

	require(!member->offset && !member->continues);
	if (!member->size || walk->depth == DEPTH_MAX)
		return 0;
	copy = malloc(member->size);
	require(copy);
	memcpy(copy, member->data, member->size);
	walk->depth++;
	walk_check(walk, copy, member->size);
	walk->depth--;
	free(copy);
	return 0;
}

static void walk_check(struct walk *walk, const uint8_t *data, size_t size)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	const uint64_t before = walk->budget;
	int ret;

	if (!container_is_known(data, size))
		return;
	ret = container_walk(data, size, &walk->budget, member_visit, walk, &why);
	require(walk->budget <= before);
	require(ret == -ENOMEM || !ret == !why.len);
	require(!ret || ret == -ENOMEM || ret == -EBADMSG || ret == UNPACK_UNREADABLE);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t *embedded = malloc(size + 1);

	require(embedded);
	embedded[0] = '#';
	memcpy(embedded + 1, data, size);
	walk_check(&(struct walk){ BUDGET }, data, size);
	walk_check(&(struct walk){ BUDGET }, embedded, size + 1);
	free(embedded);
	return 0;
}

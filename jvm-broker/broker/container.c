// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/container.h"

#include <errno.h>

#include "jvm-broker/archive/archive.h"
#include "jvm-broker/broker/embedded.h"
#include "tools/lib/keel/cleanup.h"

struct walk {
	unpack_visitor *visit;
	void *arg;
	struct keel_buffer *why;
};

static bool content_begins(const uint8_t *data, size_t len, const char magic[4])
{
	return len >= 4 && !memcmp(data, magic, 4);
}

static bool image_is_known(const uint8_t *data, size_t len)
{
	return content_begins(data, len, "\xda\xda\xfe\xca") || content_begins(data, len, "\xca\xfe\xda\xda");
}

bool container_is_known(const uint8_t *data, size_t len)
{
	return unpack_is_known(data, len) || image_is_known(data, len) || embedded_is_possible(data, len);
}

bool container_member_is_class(const struct unpack_member *member)
{
	if (member->size < 8 || !content_begins(member->data, member->size, "\xca\xfe\xba\xbe"))
		return false;
	return (member->data[6] << 8 | member->data[7]) >= EMBEDDED_CLASS_MAJOR_MIN;
}

static bool abridged_may_hold_code(const struct unpack_member *member)
{
	if (container_member_is_class(member) || embedded_is_likely(member->data, member->size))
		return true;
	if (unpack_is_known(member->data, member->size) || image_is_known(member->data, member->size))
		return true;
	if (content_begins(member->data, member->size, "PK\3\4"))
		return true;
	if (unpack_begins_skippable(member->data, member->size))
		return true;
	return memmem(member->data + member->size - UNPACK_END_SIZE, UNPACK_END_SIZE, "PK\5\6", 4) != NULL;
}

static int member_filter(void *arg, const struct unpack_member *member)
{
	const struct walk *walk = arg;

	if (!member->abridged)
		return walk->visit(walk->arg, member);
	if (!abridged_may_hold_code(member))
		return 0;
	keel_buffer_printf(walk->why, "%.200s exceeds %zu MiB", member->name, UNPACK_MEMBER_MAX >> 20);
	return -EBADMSG;
}

static int image_fail(const struct walk *walk, enum archive_reason reason)
{
	if (reason == ARCHIVE_REASON_MEMORY)
		return -ENOMEM;
	keel_buffer_printf(walk->why, "cannot read the JDK image: %s", archive_reason_text(reason));
	return -EBADMSG;
}

static int image_walk(const struct walk *walk, const uint8_t *data, size_t len, uint64_t *budget)
{
	const struct archive_limits limits = { archive_limits_usual.entries, UNPACK_MEMBER_MAX, *budget };
	KEEL_CLEANUP(archive_inflater_free) struct archive_inflater *inflater = archive_inflater_new();
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena;
	enum archive_reason reason;
	struct archive image;
	int ret = 0;

	keel_arena_init(&arena, 0);
	if (!inflater)
		return -ENOMEM;
	reason = archive_open(data, len, &limits, &arena, &image);
	if (reason)
		return image_fail(walk, reason);
	*budget -= image.total;
	for (uint32_t i = 0; i < image.n && !ret; i++) {
		const struct keel_arena_mark mark = keel_arena_mark(&arena);
		const struct archive_entry *e = &image.entries[i];
		struct unpack_member member = { e->name, e->name_len, .size = e->size };

		reason = archive_read(&image, e, inflater, &arena, &member.data);
		if (reason)
			return image_fail(walk, reason);
		ret = walk->visit(walk->arg, &member);
		keel_arena_rewind(&arena, mark);
	}
	return ret;
}

int container_walk(const uint8_t *data, size_t len, uint64_t *budget, unpack_visitor *visit, void *arg,
		   struct keel_buffer *why)
{
	struct walk walk = { visit, arg, why };
	struct unpack_extent unpacked = { 0 };
	int ret = 0;

	if (unpack_is_known(data, len))
		ret = unpack_walk(data, len, &unpacked, budget, member_filter, &walk, why);
	else if (image_is_known(data, len))
		return image_walk(&walk, data, len, budget);
	if (!ret)
		ret = embedded_walk(data, len, &unpacked, budget, member_filter, &walk, why);
	keel_buffer_free(&unpacked.gaps);
	return ret;
}

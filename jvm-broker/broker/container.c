// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/container.h"

#include <errno.h>

#include "jvm-broker/archive/archive.h"
#include "jvm-broker/broker/embedded.h"
#include "tools/lib/keel/cleanup.h"

#define ZIP_END_RANGE ((size_t)128 << 10) /* more than java searches for a ZIP's end record */

struct walk {
	unpack_visitor *visit;
	void *arg;
	uint64_t *budget;
	struct keel_buffer *why;
	/* Of the large member that is being searched */
	const char *name;
	size_t resume;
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

static bool member_is_whole(const struct unpack_member *member)
{
	return !member->offset && !member->continues;
}

/* Is the large member a class or an archive itself? Those cannot be verified in parts. */
static bool part_reveals_format(const struct unpack_member *part)
{
	if (!part->continues)
		return memmem(part->data + part->size - ZIP_END_RANGE, ZIP_END_RANGE, "PK\5\6", 4) != NULL;
	if (part->offset)
		return false;
	if (unpack_is_known(part->data, part->size) || unpack_begins_skippable(part->data, part->size))
		return true;
	if (content_begins(part->data, part->size, "PK\3\4"))
		return true;
	return container_member_is_class(part) || image_is_known(part->data, part->size);
}

static int member_fail_large(const struct walk *walk, const struct unpack_member *member)
{
	keel_buffer_printf(walk->why, "%.200s exceeds %zu MiB", member->name, UNPACK_MEMBER_MAX >> 20);
	return -EBADMSG;
}

/* One large member in another is refused, which bounds the recursion. */
static int part_member_visit(void *arg, const struct unpack_member *member)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer name = { 0 };
	struct unpack_member named = *member;
	const struct walk *walk = arg;

	if (!member_is_whole(member))
		return member_fail_large(walk, member);
	if (keel_buffer_printf(&name, "%s!/%s", walk->name, member->name))
		return -ENOMEM;
	named.name = keel_buffer_text(&name);
	named.name_len = name.len;
	return walk->visit(walk->arg, &named);
}

static int member_filter(void *arg, const struct unpack_member *member)
{
	struct walk *walk = arg;
	int ret;

	if (member_is_whole(member))
		return walk->visit(walk->arg, member);
	if (part_reveals_format(member))
		return member_fail_large(walk, member);
	if (!member->offset)
		walk->resume = 0;
	walk->name = member->name;
	ret = embedded_walk_part(member, &walk->resume, walk->budget, part_member_visit, walk, walk->why);
	if (walk->why->len)
		keel_buffer_printf(walk->why, ", in %.200s", member->name);
	return ret;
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
	struct walk walk = { visit, arg, budget, why };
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

// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/change/entry.h"

#include <errno.h>

#define LEVEL 6 /* of deflating */
#define ARENA_MAX ((size_t)4 << 30)

int entry_hand_init(struct entry_hand *h, const struct passes *passes)
{
	*h = (struct entry_hand){ .passes = *passes,
				  .inflater = archive_inflater_new(),
				  .deflater = archive_deflater_new(LEVEL) };
	keel_arena_init(&h->arena, ARENA_MAX);
	keel_buffer_init(&h->changed, 0);
	keel_buffer_init(&h->packed, 0);
	return h->inflater && h->deflater ? 0 : -ENOMEM;
}

void entry_hand_free(struct entry_hand *h)
{
	archive_deflater_free(&h->deflater);
	archive_inflater_free(&h->inflater);
	keel_buffer_free(&h->changed);
	keel_buffer_free(&h->packed);
	keel_arena_free(&h->arena);
}

enum archive_reason entry_read(struct entry_hand *h, const struct archive *a, const struct archive_entry *e,
			       struct entry_content *out)
{
	const uint8_t *octets;
	enum archive_reason reason;

	keel_arena_reset(&h->arena);
	reason = archive_read(a, e, h->inflater, &h->arena, &octets);
	if (!reason)
		*out = (struct entry_content){ octets, e->size, false };
	return reason;
}

struct change entry_change(struct entry_hand *h, struct entry_content *content)
{
	const struct change change = change_class(&h->passes, content->octets, content->size, &h->arena, &h->changed);

	if (change.outcome == CHANGE_DONE || change.outcome == CHANGE_FAILING)
		*content = (struct entry_content){ h->changed.data, h->changed.len, true };
	return change;
}

int entry_pack(struct entry_hand *h, const struct archive_entry *e, const struct entry_content *content,
	       struct archive_entry *packed, const void **octets)
{
	const int ret = archive_pack(e->name, e->name_len, content->octets, content->size,
				     e->method == ARCHIVE_DEFLATED ? h->deflater : NULL, packed, &h->packed);

	if (ret)
		return ret;
	/* Clojure, for one, recompiles a source file that is newer than its class. */
	packed->time = e->time;
	packed->date = e->date;
	packed->attributes = e->attributes;
	packed->system = e->system;
	*octets = packed->method ? h->packed.data : content->octets;
	return 0;
}

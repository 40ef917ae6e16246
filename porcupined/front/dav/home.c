// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/dav/home.h"

#include <errno.h>
#include <sys/param.h>

#include "porcupined/front/process/core.h"
#include "tools/lib/keel/cleanup.h"

void dav_home_exit(struct dav_home *home)
{
	codec_memory_free(&home->memory);
}

static int request_ask(const struct dav_home *home, struct dav_request request, struct core_answer *answer)
{
	struct keel_buffer frame = { 0 };
	struct codec writer = codec_writer(&frame);

	keel_buffer_le64(&frame, home->login);
	link_code_dav_request(&writer, &request);
	return (int)core_ask_long(LINK_DAV_CALL, &frame, answer);
}

/* Moves the buffer's memory to the home. Returns it, or NULL. */
static const struct keel_buffer *buffer_keep(struct dav_home *home, struct keel_buffer *buffer)
{
	struct codec owner = codec_reader(NULL, 0, &home->memory);
	struct keel_buffer *kept = buffer->failed ? NULL : keel_arena_zeroed(&home->memory.arena, 1, sizeof(*kept));

	if (kept)
		codec_own(&owner, kept);
	if (!kept || !codec_ok(&owner))
		return NULL;
	*kept = *buffer;
	*buffer = (struct keel_buffer){ 0 };
	return kept;
}

/* Sets a reader of the reply, which lasts as long as the home. */
static int reply_ask(struct dav_home *home, struct dav_request request, struct codec *reader)
{
	KEEL_CLEANUP(core_answer_free) struct core_answer answer = { 0 };
	const int ret = request_ask(home, request, &answer);
	const struct keel_buffer *kept = ret < 0 ? NULL : buffer_keep(home, &answer.payload);

	if (!kept)
		return ret < 0 ? ret : -ENOMEM;
	*reader = codec_reader(kept->data, kept->len, NULL);
	return 0;
}

/* ---- people ---- */

int dav_home_user(struct dav_home *home, const char **name, const char **person)
{
	struct codec reader;
	const int ret = reply_ask(home, (struct dav_request){ .op = DAV_USER }, &reader);

	if (ret)
		return ret;
	codec_text(&reader, &home->address);
	codec_text(&reader, name);
	codec_text(&reader, person);
	return codec_finish(&reader);
}

int dav_home_addresses(struct dav_home *home, const char *const **addresses)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer pointers = { 0 };
	const struct keel_buffer *kept;
	struct codec reader;
	const int ret = reply_ask(home, (struct dav_request){ .op = DAV_ADDRESSES }, &reader);

	if (ret)
		return ret;
	while (codec_more(&reader)) {
		const char *address = (const char *)reader.in.at;

		keel_buffer_append(&pointers, (const void *)&address, sizeof(address));
		keel_cursor_take(&reader.in, strlen(address) + 1);
	}
	keel_buffer_append(&pointers, (const void *)&(const char *){ NULL }, sizeof(char *));
	kept = buffer_keep(home, &pointers);
	if (!kept)
		return -ENOMEM;
	*addresses = (const char *const *)(const void *)kept->data;
	return 0;
}

int dav_home_owns(struct dav_home *home, const struct dav_place *place, const char *address)
{
	return request_ask(home, (struct dav_request){ .op = DAV_OWNS, .place = *place, .text = address }, NULL);
}

int dav_home_is_member(struct dav_home *home, const char *address)
{
	return request_ask(home, (struct dav_request){ .op = DAV_MEMBER, .text = address }, NULL);
}

static int writer_ask(struct dav_home *home, enum dav_op op, const struct dav_place *place, const char *writer,
		      const char *subject)
{
	const struct dav_request request = {
		.op = op, .place = *place, .text = writer, .data = (const uint8_t *)subject, .len = strlen(subject) + 1
	};

	return request_ask(home, request, NULL);
}

int dav_home_stake(struct dav_home *home, const struct dav_place *place, const char *address, const char *uid)
{
	return writer_ask(home, DAV_STAKE, place, address, uid);
}

int dav_home_writer_owns(struct dav_home *home, const struct dav_place *place, const char *writer, const char *address)
{
	return writer_ask(home, DAV_WRITER_OWNS, place, writer, address);
}

/* ---- collections ---- */

static int collections_ask(struct dav_home *home, struct dav_request request, struct dav_collection **collections,
			   size_t *n)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer rows = { 0 };
	const struct keel_buffer *kept;
	struct codec reader;
	const int ret = reply_ask(home, request, &reader);

	if (ret)
		return ret;
	while (codec_more(&reader)) {
		struct dav_collection collection = { 0 };

		link_code_dav_collection(&reader, &collection);
		keel_buffer_append(&rows, &collection, sizeof(collection));
	}
	kept = buffer_keep(home, &rows);
	if (!kept)
		return -ENOMEM;
	*collections = (struct dav_collection *)(void *)kept->data;
	*n = kept->len / sizeof(**collections);
	return codec_finish(&reader);
}

int dav_home_list(struct dav_home *home, enum dav_kind kind, struct dav_collection **collections, size_t *n)
{
	return collections_ask(home, (struct dav_request){ .op = DAV_LIST, .place.kind = kind }, collections, n);
}

int dav_home_colleague(struct dav_home *home, const char *address, struct dav_collection **collections, size_t *n)
{
	return collections_ask(home, (struct dav_request){ .op = DAV_COLLEAGUE, .text = address }, collections, n);
}

int dav_home_find(struct dav_home *home, const struct dav_place *place, struct dav_collection *out)
{
	struct codec reader;
	const int ret = reply_ask(home, (struct dav_request){ .op = DAV_FIND, .place = *place }, &reader);

	if (ret)
		return ret;
	link_code_dav_collection(&reader, out);
	return codec_finish(&reader);
}

int dav_home_find_item(struct dav_home *home, const struct dav_place *place, const char *name,
		       struct dav_collection *collection, struct dav_item *item)
{
	const struct dav_request request = {
		.op = DAV_FIND, .place = *place, .data = (const uint8_t *)name, .len = strlen(name) + 1
	};
	struct codec reader;
	const int ret = reply_ask(home, request, &reader);

	if (ret)
		return ret;
	link_code_dav_collection(&reader, collection);
	link_code_dav_item(&reader, item);
	return codec_finish(&reader);
}

int dav_home_create(struct dav_home *home, const struct dav_place *place, const void *description, size_t len)
{
	const struct dav_request request = { .op = DAV_CREATE, .place = *place, .data = description, .len = len };

	return request_ask(home, request, NULL);
}

int dav_home_remove(struct dav_home *home, const struct dav_place *place)
{
	return request_ask(home, (struct dav_request){ .op = DAV_REMOVE, .place = *place }, NULL);
}

int dav_home_describe(struct dav_home *home, const struct dav_collection *collection, const void *description,
		      size_t len)
{
	const struct dav_request request = { .op = DAV_DESCRIBE,
					     .place = collection->place,
					     .expected = collection->description_version,
					     .data = description,
					     .len = len };

	return request_ask(home, request, NULL);
}

/* ---- resources ---- */

static int listing_ask(struct dav_home *home, struct dav_request request, struct dav_listing *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer items = { 0 };
	const struct keel_buffer *kept;
	struct codec reader;
	const int ret = reply_ask(home, request, &reader);

	if (ret)
		return ret;
	*out = (struct dav_listing){ 0 };
	while (codec_more(&reader)) {
		struct dav_item item = { 0 };

		link_code_dav_item(&reader, &item);
		if (*item.name) {
			keel_buffer_append(&items, &item, sizeof(item));
			continue;
		}
		codec_text(&reader, &out->token);
		codec_bool(&reader, &out->is_full);
	}
	kept = buffer_keep(home, &items);
	if (!kept)
		return -ENOMEM;
	out->items = (struct dav_item *)(void *)kept->data;
	out->n = kept->len / sizeof(*out->items);
	return codec_finish(&reader);
}

int dav_home_sync(struct dav_home *home, const struct dav_place *place, const char *token, struct dav_listing *out)
{
	return listing_ask(home, (struct dav_request){ .op = DAV_SYNC, .place = *place, .text = token }, out);
}

int dav_home_select(struct dav_home *home, const struct dav_place *place, int64_t start, int64_t end, const char *uid,
		    struct dav_listing *out)
{
	const struct dav_request request = {
		.op = DAV_SELECT, .place = *place, .text = uid, .start = start, .end = end
	};

	return listing_ask(home, request, out);
}

/* Visits the first one or more items, and adds their number to *done. */
static int batch_read(struct dav_home *home, const struct dav_place *place, const struct dav_item *items, size_t n,
		      dav_item_visitor *visit, void *arg, size_t *done)
{
	KEEL_CLEANUP(core_answer_free) struct core_answer answer = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer names = { 0 };
	struct dav_request request = { .op = DAV_READ, .place = *place };
	struct codec reader;
	int ret;

	for (size_t i = 0; i < n; i++)
		keel_buffer_append(&names, items[i].name, strlen(items[i].name) + 1);
	request.data = names.data;
	request.len = names.len;
	ret = names.failed ? names.failed : request_ask(home, request, &answer);
	reader = core_answer_reader(&answer);
	for (; !ret && codec_more(&reader); ++*done) {
		struct dav_item item = { 0 };

		link_code_dav_item(&reader, &item);
		ret = keel_worker_yield() ? visit(&item, arg) : -ECANCELED;
	}
	return ret;
}

int dav_home_read(struct dav_home *home, const struct dav_place *place, const struct dav_item *items, size_t n,
		  dav_item_visitor *visit, void *arg)
{
	int ret = 0;

	for (size_t done = 0; !ret && done < n;)
		ret = batch_read(home, place, items + done, MIN(n - done, DAV_NAMES_MAX), visit, arg, &done);
	return ret;
}

int dav_home_get(struct dav_home *home, const struct dav_place *place, const char *name, struct dav_item *out)
{
	const struct dav_request request = {
		.op = DAV_READ, .place = *place, .data = (const uint8_t *)name, .len = strlen(name) + 1
	};
	struct codec reader;
	const int ret = reply_ask(home, request, &reader);

	if (ret)
		return ret;
	link_code_dav_item(&reader, out);
	return codec_finish(&reader);
}

int dav_home_change(struct dav_home *home, const struct dav_place *place, struct collection_change *changes, size_t n,
		    struct dav_mail *mails, size_t n_mails)
{
	KEEL_CLEANUP(core_answer_free) struct core_answer answer = { 0 };
	const struct dav_request request = {
		.op = DAV_CHANGE, .place = *place, .changes = changes, .n_changes = n, .mails = mails, .n_mails = n_mails
	};
	const int ret = request_ask(home, request, &answer);
	struct codec reader = core_answer_reader(&answer);

	if (ret)
		return ret;
	for (size_t i = 0; i < n; i++) {
		CODEC_NUMBER(&reader, changes[i].outcome, COLLECTION_INVALID);
		codec_u64(&reader, &changes[i].resource.version);
	}
	return codec_finish(&reader);
}

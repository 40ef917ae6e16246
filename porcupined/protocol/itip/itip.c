// SPDX-License-Identifier: GPL-2.0-or-later
/* The state of one decision, addresses, and the user's role in a change. */
#include <errno.h>

#include "porcupined/protocol/itip/object.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"
#include "tools/lib/keel/utf8.h"

#define ADDRESS_BYTES_MAX 254u /* RFC 5321, 4.5.3.1.3 */
#define RECENT_SECONDS 3600
#define MOVE_SECONDS 120 /* between a client's PUT and its DELETE */

const char *const itip_method_names[] = { [ITIP_REQUEST] = "REQUEST", [ITIP_CANCEL] = "CANCEL", [ITIP_REPLY] = "REPLY" };

const char *const itip_answer_names[] = {
#define X(name, partstat, word) partstat,
	ITIP_ANSWERS(X)
#undef X
};

void itip_exit(struct itip *itip)
{
	for (size_t i = 0; i < itip->n_mails; i++) {
		keel_buffer_free(&itip->mails[i].recipients);
		keel_buffer_free(&itip->mails[i].text);
	}
	itip->n_mails = 0;
	keel_buffer_free(&itip->data);
	keel_buffer_free(&itip->why);
	content_exit(&itip->content);
}

int itip_result(const struct itip *itip)
{
	if (itip->error)
		return itip->error;
	return itip->content.failed ? -ENOMEM : 0;
}

void itip_fail(struct itip *itip, int error)
{
	if (!itip->error)
		itip->error = error;
}

void itip_refuse(struct itip *itip, enum content_fault fault, const char *cause)
{
	if (!itip->error)
		keel_buffer_puts(&itip->why, cause);
	itip_fail(itip, (int)fault);
}

void *itip_take(struct itip *itip, size_t n, size_t size)
{
	void *piece = keel_arena_zeroed(&itip->content.arena, n ?: 1, size);

	if (!piece)
		itip_fail(itip, -ENOMEM);
	return piece;
}

const char *itip_keep(struct itip *itip, struct keel_buffer *text)
{
	char *copy = itip_take(itip, text->len + 1, 1);

	itip_fail(itip, text->failed);
	if (!copy || !text->len)
		return "";
	return memcpy(copy, text->data, text->len);
}

bool itip_owns(struct itip *itip, const char *address)
{
	int ret;

	if (!address || itip->error)
		return false;
	if (itip_is_same(address, itip->address))
		return true;
	ret = itip->owns(itip->arg, address);
	if (ret < 0)
		itip_fail(itip, ret);
	return ret > 0;
}

/* Receivers order messages by DTSTAMP, which counts only seconds. */
int64_t itip_stamp_next(const struct itip *itip, int64_t last)
{
	return last >= itip->now && itip_is_recent(itip, last) ? last + 1 : itip->now;
}

bool itip_is_recent(const struct itip *itip, int64_t time)
{
	return time > itip->now - RECENT_SECONDS && time < itip->now + RECENT_SECONDS;
}

/* FNV-1a. The last step mixes the bits, so that sums of digests differ too. */
uint64_t itip_digest(uint64_t seed, const void *data, size_t len)
{
	uint64_t digest = seed ^ UINT64_C(0xcbf29ce484222325);

	for (size_t i = 0; i < len; i++)
		digest = (digest ^ ((const uint8_t *)data)[i]) * UINT64_C(0x100000001b3);
	digest = (digest ^ (digest >> 32)) * UINT64_C(0x9e3779b97f4a7c15);
	return digest ^ (digest >> 29);
}

/* Only a dot-atom with a domain, which needs no quoting in a header or an envelope. */
static bool address_is_plain(const char *address, size_t len)
{
	const char *at = strchr(address, '@');

	if (!at || at == address || !at[1] || strchr(at + 1, '@') || len > ADDRESS_BYTES_MAX)
		return false;
	if (*address == '.' || at[-1] == '.' || at[1] == '.' || address[len - 1] == '.' || strstr(address, ".."))
		return false;
	for (const char *c = address; c < address + len; c++)
		if ((uint8_t)*c <= ' ' || strchr(c > at ? "!#$%&'*+/=?^`{|}~" : "", *c) ||
		    strchr("\"(),:;<>[\\]\x7f", *c))
			return false;
	return keel_is_utf8((const uint8_t *)address, len);
}

static const char *address_decode(struct content *content, const char *text)
{
	char *address = keel_arena_take(&content->arena, strlen(text) + 1);
	size_t len = 0;

	if (!address) {
		content->failed = true;
		return NULL;
	}
	for (text += strspn(text, " "); *text && *text != '?'; len++) {
		if (*text == '%' && !keel_hex_decode(text + 1, 1, address + len))
			text += 3;
		else
			address[len] = *text++;
	}
	while (len && address[len - 1] == ' ')
		len--;
	address[len] = '\0';
	return address_is_plain(address, len) ? address : NULL;
}

const char *itip_mailto(struct content *content, const char *uri)
{
	if (!uri || strncasecmp(uri, "mailto:", strlen("mailto:")) != 0)
		return NULL;
	return address_decode(content, uri + strlen("mailto:"));
}

const char *itip_address(struct content *content, const struct content_line *line)
{
	const char *address = line ? itip_mailto(content, line->value) : NULL;

	if (address || !line)
		return address;
	/* Apple's clients name a person by a URN or a principal's URL, and add the address (RFC 7986, 6.2). */
	address = content_parameter(content, line, "EMAIL");
	return address ? address_decode(content, address) : NULL;
}

static const char *recipient_find(const struct itip_object *object)
{
	ITIP_EACH_PART(part, object)
		if (content_find(part->line, ITIP_RECIPIENT))
			return content_value(part->line, ITIP_RECIPIENT);
	return NULL;
}

/* Attendees refuse a new organizer, so a change to another of the user's addresses would only cancel the event. */
static void organizer_keep(struct itip *itip, const struct itip_object *before, struct itip_object *after)
{
	if (itip_is_same(before->organizer, after->organizer) || !itip_is_same(before->uid, after->uid))
		return;
	if (!itip_owns(itip, before->organizer) || !itip_owns(itip, after->organizer))
		return;
	ITIP_EACH_PART(part, after) {
		if (!itip_line_charge(itip, before->organizer_line))
			return;
		content_remove_all(part->line, "ORGANIZER");
		content_copy(&itip->content, part->line, before->organizer_line);
	}
	itip_object_index(itip, after);
}

static void roles_play(struct itip *itip, struct itip_object *before, struct itip_object *after,
		       const struct itip_change *change)
{
	const struct itip_object *object = after->organizer ? after : before;

	if (!object->organizer)
		return;
	/* An attendee who inherits the organizer's address still has only a copy. */
	if (!recipient_find(before) && itip_owns(itip, object->organizer))
		itip_organizer_change(itip, before, after, change->basis);
	else
		itip_attendee_change(itip, before, after, change);
}

static bool object_was_sent(struct itip *itip, const struct itip_object *object)
{
	ITIP_EACH_PART(part, object)
		ITIP_EACH_ATTENDEE(attendee, part)
			if (part->exchanged.stamp && content_parameter(&itip->content, attendee->line, ITIP_STATUS))
				return true;
	return false;
}

int itip_copy_read(struct itip *itip, struct message_text text, int64_t stored, struct itip_copy *out)
{
	struct itip_object *object = itip_take(itip, 1, sizeof(*object));

	if (!object)
		return -ENOMEM;
	itip_object_read(itip, text, object);
	*out = (struct itip_copy){ .organizer = object->organizer,
				   .recipient = recipient_find(object),
				   .is_fresh = stored >= itip->now - MOVE_SECONDS,
				   .object = object };
	out->was_sent = out->organizer && !out->recipient && object_was_sent(itip, object);
	return itip->error < 0 ? itip->error : 0;
}

int itip_copy_lists_user(struct itip *itip, const struct itip_copy *copy)
{
	const bool is_listed = itip_object_lists_user(itip, copy->object);

	return itip->error < 0 ? itip->error : is_listed;
}

int itip_change(struct itip *itip, const struct itip_change *change)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer unedited = {};
	struct itip_object before, after, absent = {};

	itip_object_read(itip, change->before, &before);
	itip_object_read(itip, change->after, &after);
	if (after.organizer)
		itip_fail(itip, content_write(&itip->content, after.calendar, &unedited));
	organizer_keep(itip, &before, &after);
	if (itip_result(itip))
		return itip_result(itip);

	if (itip_is_same(before.organizer, after.organizer) && !strcmp(before.uid, after.uid)) {
		roles_play(itip, &before, &after, change);
	} else {
		/* An attendee who edits the organizer away has not declined. */
		if (!after.calendar || itip_owns(itip, before.organizer))
			roles_play(itip, &before, &absent, change);
		roles_play(itip, &absent, &after, change);
	}

	if (after.organizer && !itip->error)
		itip_fail(itip, content_write(&itip->content, after.calendar, &itip->data));
	if (unedited.len && unedited.len == itip->data.len && !memcmp(unedited.data, itip->data.data, unedited.len))
		keel_buffer_clear(&itip->data);
	return itip_result(itip);
}

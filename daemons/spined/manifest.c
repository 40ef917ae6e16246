// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/manifest.h"

#include <errno.h>
#include <string.h>

/* Names of extensions and imports: 1 to most octets of letters, digits, '-', '_' and '.'. */
static bool is_name(const char *name, size_t most)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
	const size_t n = strnlen(name, SPINE_MANIFEST_NAME);

	return n && n <= most && strspn(name, allowed) == n;
}

static const struct {
	uint32_t object, rights;
} imports[__SPINE_NOTE_END] = {
	[SPINE_NOTE_PEER] = { OSNC_SPINE_OBJECT_PEER, OSNC_SPINE_RIGHT_FORWARD },
	[SPINE_NOTE_ENDPOINT] = { OSNC_SPINE_OBJECT_ENDPOINT, OSNC_SPINE_RIGHT_DELIVER | OSNC_SPINE_RIGHT_SEND },
	[SPINE_NOTE_REMOTE] = { OSNC_SPINE_OBJECT_REMOTE, OSNC_SPINE_RIGHT_SEND },
	[SPINE_NOTE_CALLEE] = { OSNC_SPINE_OBJECT_CALLEE, OSNC_SPINE_RIGHT_CALL },
	[SPINE_NOTE_OWN] = { OSNC_SPINE_OBJECT_ENDPOINT, OSNC_SPINE_RIGHT_OWN },
	[SPINE_NOTE_REGION] = { OSNC_SPINE_OBJECT_REGION, OSNC_SPINE_RIGHT_READ | OSNC_SPINE_RIGHT_WRITE },
	[SPINE_NOTE_MAYBE_REMOTE] = { OSNC_SPINE_OBJECT_REMOTE, OSNC_SPINE_RIGHT_SEND },
};

static int say(struct keel_buffer *error, const char *what, const struct spine_note *note)
{
	keel_buffer_printf(error, "manifest: %s", what);
	if (is_name(note->name, SPINE_MANIFEST_NAME - 1))
		keel_buffer_printf(error, ": %s", note->name);
	return -EINVAL;
}

static int take_import(const struct spine_note *note, struct manifest *out, struct keel_buffer *error)
{
	struct manifest_import *import = &out->import[out->imports];

	if (!is_name(note->name, SPINE_MANIFEST_NAME - 1))
		return say(error, "an import name must be 1 to 31 letters, digits, '-', '_' and '.'", note);
	if (note->number >= OSNC_SPINE_HANDLES_MAX)
		return say(error, "a handle must be 0 to 255", note);
	if (note->value > UINT32_MAX)
		return say(error, "an endpoint number must fit in 32 bits", note);
	if (note->kind == SPINE_NOTE_REGION && (!note->value || note->value & ~imports[note->kind].rights))
		return say(error, "the rights of a region must be SPINE_READ, SPINE_WRITE or both", note);
	for (size_t i = 0; i < out->imports; i++) {
		if (out->import[i].handle == note->number)
			return say(error, "duplicate handle", note);
		if (!strcmp(out->import[i].name, note->name))
			return say(error, "duplicate name", note);
	}
	import->object = imports[note->kind].object;
	import->rights = imports[note->kind].rights;
	import->handle = note->number;
	if (note->kind == SPINE_NOTE_PEER)
		import->optional = note->value;
	else if (note->kind == SPINE_NOTE_MAYBE_REMOTE)
		import->optional = true;
	else if (note->kind == SPINE_NOTE_REGION)
		import->rights = (uint32_t)note->value;
	else
		import->endpoint = (uint32_t)note->value;
	memcpy(import->name, note->name, sizeof(import->name));
	out->imports++;
	return 0;
}

static int take_number(const struct spine_note *note, uint32_t least, uint32_t *out, struct keel_buffer *error)
{
	if (note->value < least || note->value > UINT32_MAX)
		return say(error, "value out of range", note);
	*out = (uint32_t)note->value;
	return 0;
}

static int take_share(const struct spine_note *note, struct manifest *out, struct keel_buffer *error)
{
	struct manifest_share *share;

	if (out->shares == OSNC_SPINE_SHARES_MAX)
		return say(error, "more than 16 shares", note);
	share = &out->share[out->shares++];
	if (!is_name(note->name, MANIFEST_MAP_NAME))
		return say(error, "the name of a shared map must have 1 to 14 characters", note);
	memcpy(share->map, note->name, sizeof(share->map));
	return take_number(note, 0, &share->owner, error);
}

static int take(const struct spine_note *note, struct manifest *out, struct keel_buffer *error)
{
	switch (note->kind) {
	case SPINE_NOTE_EXTENSION:
		if (!is_name(note->name, OSNC_SPINE_NAME_MAX - 1))
			return say(error, MANIFEST_NAME_RULE, note);
		memcpy(out->name, note->name, sizeof(out->name));
		return 0;
	case SPINE_NOTE_PRIORITY:
		return take_number(note, 0, &out->priority, error);
	case SPINE_NOTE_RATE:
		return take_number(note, 1, &out->rate, error);
	case SPINE_NOTE_BURST:
		return take_number(note, 1, &out->burst, error);
	case SPINE_NOTE_TICK:
		return take_number(note, 1, &out->tick, error);
	case SPINE_NOTE_EXPORT:
		if (note->number >= OSNC_SPINE_MESSAGES_MAX)
			return say(error, "an exported handler must be 0 to 15", note);
		out->exports |= 1u << note->number;
		return 0;
	case SPINE_NOTE_MATCH:
		if (!memchr(note->name, '\0', sizeof(note->name)))
			return say(error, "SPINE_MATCH takes up to 31 characters; use several, or --match", note);
		return match_list_parse(&out->match, note->name, error);
	case SPINE_NOTE_SHARE:
		return take_share(note, out, error);
	case SPINE_NOTE_PEER:
	case SPINE_NOTE_ENDPOINT:
	case SPINE_NOTE_REMOTE:
	case SPINE_NOTE_CALLEE:
	case SPINE_NOTE_OWN:
	case SPINE_NOTE_REGION:
	case SPINE_NOTE_MAYBE_REMOTE:
		return take_import(note, out, error);
	default:
		return say(error, "unknown record type; the object may be built for a newer spined", note);
	}
}

int manifest_read(const struct spine_note *notes, size_t n, struct manifest *out, struct keel_buffer *error)
{
	int ret = 0;

	memset(out, 0, sizeof(*out));
	if (n > SPINE_MANIFEST_MAX) {
		keel_buffer_printf(error, "manifest: more than %d records", SPINE_MANIFEST_MAX);
		return -EINVAL;
	}
	for (size_t i = 0; i < n && !ret; i++)
		ret = take(&notes[i], out, error);
	return ret;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* The messages that a mailing list holds. */
#include <errno.h>
#include <time.h>

#include "porcupined/admin/list/list.h"
#include "porcupined/mail/cluster_clock.h"
#include "porcupined/message/charset.h"
#include "porcupined/message/readable.h"
#include "tools/lib/keel/cleanup.h"

#define TEXT_MAX (64u << 10) /* bytes of a message that are shown */
#define LINE_MAX_BYTES 200

static json_t *line_describe(struct message_text value)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer line = { 0 };

	list_line_append(&line, value, LINE_MAX_BYTES);
	return json_string(keel_buffer_text(&line));
}

/* As UTF-8 that cannot control a terminal. */
static json_t *text_describe(struct message_text text)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer utf8 = { 0 };
	struct message_charset charset;
	size_t len = 0;

	if (message_charset_init(&charset, NULL))
		return NULL;
	message_charset_feed(&charset, text.at, text.len < TEXT_MAX ? text.len : TEXT_MAX, &utf8);
	message_charset_end(&charset, &utf8);
	message_charset_free(&charset);
	for (size_t i = 0; i < utf8.len; i++) {
		const uint8_t byte = utf8.data[i];
		const bool c1 = byte == 0xc2 && i + 1 < utf8.len && utf8.data[i + 1] < 0xa0;

		if (byte != '\r')
			utf8.data[len++] = c1 || byte == 0x7f || (byte < ' ' && byte != '\n' && byte != '\t') ? '?'
													      : byte;
		i += c1;
	}
	utf8.len = len;
	return json_string(keel_buffer_text(&utf8));
}

static json_t *content_describe(struct message_text message)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer content = { 0 };

	if (message_readable_append(&content, message) || !keel_buffer_text(&content))
		return NULL;
	return text_describe((struct message_text){ content.data, content.len });
}

static int held_describe(const struct list_state *state, struct list_held *held, bool whole, json_t *rows)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	struct list_message message;
	json_t *row;
	int ret = list_held_read(state, held, TEXT_MAX, &text);

	if (!ret)
		ret = list_message_read(&message, &state->list, &(struct list_arrival){ "" }, text.data, text.len);
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	row = json_pack("{s:s, s:I, s:I, s:s, s:o, s:o}", "id", held->id, "date", (json_int_t)held->message.date,
			"size", (json_int_t)held->message.size, "reason", list_reasons[held->reason].key, "from",
			line_describe(message.from), "subject", line_describe(message.subject));
	if (whole) {
		json_object_set_new(row, "text", text_describe(message.text));
		json_object_set_new(row, "content", content_describe(message.text));
	}
	return json_array_append_new(rows, row) ? -ENOMEM : 0;
}

static int held_find(const struct list_state *state, const char *id, struct list_held *held, struct keel_buffer *error)
{
	const int ret = list_held_find(state, id, (uint64_t)time(NULL), cluster_clock_read(), held);

	if (ret == -ENOENT)
		admin_say(error, ret, "%s holds no message %s", state->list.address, id);
	return ret;
}

ADMIN_RUN(admin_list_held_list)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer messages = { 0 };
	const char *id = json_string_value(json_object_get(request, "id"));
	struct list_state state;
	struct list_held held;
	json_t *rows;
	int ret = admin_list_load(admin, request, &state, error);

	if (ret)
		return ret;
	ret = id ? held_find(&state, id, &held, error)
		 : list_held_list(&state, (uint64_t)time(NULL), cluster_clock_read(), &messages);
	rows = json_array();
	if (!ret && id)
		ret = held_describe(&state, &held, true, rows);
	for (size_t at = 0; !ret && at < messages.len; at += sizeof(held.message)) {
		memcpy(&held.message, messages.data + at, sizeof(held.message));
		ret = held_describe(&state, &held, false, rows);
	}
	if (ret) {
		json_decref(rows);
		return error->len ? ret : admin_say(error, ret, "list %s: %s", state.list.address, strerror(-ret));
	}
	*result = json_pack("{s:o}", "held", rows);
	return 0;
}

/* Finds all messages first, so that a mistyped id changes nothing. One that a moderator decides meanwhile is skipped. */
static int held_decide(const struct admin *admin, json_t *request, bool approve, json_t **result,
		       struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer found = { 0 };
	json_t *ids = json_object_get(request, "ids"), *id;
	struct list_state state;
	struct list_held held;
	size_t i, decided = 0;
	int ret = admin_list_load(admin, request, &state, error);

	if (ret || !json_array_size(ids))
		return ret ? ret : admin_say(error, -EINVAL, "\"ids\" is missing");
	json_array_foreach(ids, i, id) {
		ret = held_find(&state, json_is_string(id) ? json_string_value(id) : "", &held, error);
		if (ret || (ret = keel_buffer_append(&found, &held, sizeof(held))))
			break;
	}
	for (size_t at = 0; !ret && at < found.len; at += sizeof(held)) {
		memcpy(&held, found.data + at, sizeof(held));
		ret = list_held_decide(&state, &held, approve);
		decided += !ret;
		ret = ret == -ENOENT ? 0 : ret;
	}
	if (ret)
		return error->len ? ret
				  : admin_change_failed(admin, ret, "some messages were neither approved nor rejected",
							error);
	*result = json_pack("{s:I}", approve ? "approved" : "rejected", (json_int_t)decided);
	return 0;
}

ADMIN_RUN(admin_list_approve)
{
	return held_decide(admin, request, true, result, error);
}

ADMIN_RUN(admin_list_reject)
{
	return held_decide(admin, request, false, result, error);
}

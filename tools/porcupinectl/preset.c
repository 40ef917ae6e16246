// SPDX-License-Identifier: GPL-2.0-or-later
/* Requests and output of the commands user vacation. */
#include <errno.h>

#include "porcupined/mail/script/preset.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/porcupinectl/command.h"

#define BOM "\xef\xbb\xbf"

int vacation_read(json_t *request, const char *member, const char *path, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	int ret;

	if (member_is_given(request, member))
		return usage_fail(error, "give either --text or a file");
	ret = input_read(path, PRESET_TEXT_MAX, &text);
	if (ret == -EFBIG) {
		keel_buffer_printf(error, "%s: a reply may have at most %u KiB", path, PRESET_TEXT_MAX >> 10);
		return ret;
	}
	if (ret) {
		keel_buffer_printf(error, "cannot read %s: %s", path, strerror(-ret));
		return ret;
	}
	if (text.len >= strlen(BOM) && !memcmp(text.data, BOM, strlen(BOM)))
		keel_buffer_drop(&text, strlen(BOM));
	if (json_object_set_new(request, member, json_stringn(keel_buffer_text(&text), text.len))) {
		keel_buffer_printf(error, "%s is not UTF-8 text", path);
		return -EINVAL;
	}
	return 0;
}

int vacation_show(json_t *answer, FILE *out)
{
	static const char *const members[] = { "start", "end", "subject" };
	const char *text = text_of(answer, "text");

	settings_show_warnings(answer, out);
	fprintf(out, "state: %s", text_of(answer, "state"));
	if (*text_of(answer, "script"))
		fprintf(out, ", but a filter rule of the script %s can reply", text_of(answer, "script"));
	fputc('\n', out);
	for (size_t i = 0; i < KEEL_COUNT(members); i++)
		if (*text_of(answer, members[i]))
			fprintf(out, "%s: %s\n", members[i], text_of(answer, members[i]));
	if (*text)
		fprintf(out, "\n%s%s", text, text[strlen(text) - 1] == '\n' ? "" : "\n");
	return 0;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* Requests and output of the commands user vacation. */
#include <errno.h>

#include "porcupined/mail/script/preset.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/porcupinectl/command.h"

int vacation_prepare(json_t *request, json_t *local, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const struct input input = {
		.path = member_text(local, "file"),
		.encoding = member_text(local, "encoding"),
		.noun = "a reply",
		.max = PRESET_TEXT_MAX,
	};
	int ret;

	if (!input.path)
		return 0;
	if (member_is_given(request, "text"))
		return usage_fail(error, "give either --text or a file");
	ret = input_text_read(&input, &text, error);
	return ret ? ret : text_read(request, "text", keel_buffer_text(&text), error);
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

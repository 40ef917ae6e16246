// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/utf8.h"

#include "tools/lib/keel/text.h"

int keel_utf8_check(const struct keel_buffer *text, const char *how, struct keel_buffer *error)
{
	const uint8_t *wrong;

	if (!text->len)
		return 0;
	wrong = memchr(text->data, '\0', text->len);
	if (wrong) {
		keel_buffer_printf(error, "not a text file: line %u contains a NUL byte",
				   keel_text_line(text->data, (size_t)(wrong - text->data)));
		return -EBADMSG;
	}
	wrong = u8_check(text->data, text->len);
	if (!wrong)
		return 0;
	keel_buffer_printf(error, "line %u is not UTF-8: save the file as UTF-8, or name its encoding%s",
			   keel_text_line(text->data, (size_t)(wrong - text->data)), how);
	return -EILSEQ;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* Files that a command reads itself. */
#include <errno.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/text.h"
#include "tools/lib/keel/utf8.h"
#include "tools/porcupinectl/command.h"

int input_read(const char *path, size_t max, struct keel_buffer *text)
{
	const size_t limit = text->limit;
	int ret;

	text->limit = max;
	ret = strcmp(path, "-") != 0 ? keel_disk_read(AT_FDCWD, path, text) : keel_disk_read_fd(STDIN_FILENO, text);
	text->limit = limit;
	return ret == -EMSGSIZE ? -EFBIG : ret;
}

int input_text_read(const struct input *input, struct keel_buffer *text, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer cause = { 0 };
	const char *shown = strcmp(input->path, "-") != 0 ? input->path : "standard input";
	int ret = input_read(input->path, input->max, text);

	if (ret == -EFBIG)
		keel_buffer_printf(error, "%s: %s may have at most %zu KiB", shown, input->noun, input->max >> 10);
	else if (ret)
		keel_buffer_printf(error, "cannot read %s: %s", shown, strerror(-ret));
	if (ret)
		return ret;
	if (input->keeps_line_ends)
		ret = keel_text_decode(text, input->encoding, &cause);
	else
		ret = keel_text_normalize(text, input->encoding, &cause);
	if (!ret)
		ret = keel_utf8_check(text, KEEL_UTF8_OPTION, &cause);
	if (ret)
		keel_buffer_printf(error, "%s: %s", shown, keel_buffer_text(&cause));
	return ret;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/import/import.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/change.h"
#include "tools/nat64ctl/text.h"

int import_set_name(struct import *import, const char *name, struct keel_buffer *error)
{
	size_t length = 0;

	while (isalnum((unsigned char)name[length]) || (name[length] && strchr("-_.", name[length])))
		length++;
	if (!length || name[length] || length >= sizeof(import->name)) {
		keel_buffer_puts(error, "the name must be 1 to 15 letters, digits, '-', '_' and '.'");
		return -EINVAL;
	}
	memcpy(import->name, name, length + 1);
	return 0;
}

/* RFC 6052 2.2 */
bool import_is_pool6_length(unsigned length)
{
	return length == 96 || (length >= 32 && length <= 64 && length % 8 == 0);
}

int import_set_pool6(struct import *import, const char *prefix, struct keel_buffer *error)
{
	char text[PREFIX_TEXT];
	struct prefix6 parsed;
	const int ret = prefix6_parse(prefix, &parsed, error);

	if (ret)
		return ret;
	if (!import_is_pool6_length(parsed.length)) {
		keel_buffer_printf(error, "%s: the length must be 32, 40, 48, 56, 64 or 96", prefix);
		return -EINVAL;
	}
	keel_buffer_printf(&import->settings, " pool6=%s", prefix6_show(&parsed.address, parsed.length, text));
	return 0;
}

int import_add_eam(struct import *import, const char *v4, const char *v6, struct keel_buffer *error)
{
	char text4[PREFIX_TEXT], text6[PREFIX_TEXT];
	struct entry entry = { .line = (unsigned)import->eamt.count + 1 };
	const struct eam *eam = &entry.eam;

	if (eam_parse(v4, v6, &entry.eam, error) || entries_check_eam(&entry, error))
		return -EINVAL;
	keel_buffer_printf(&import->statements, "eamt %s %s %s\n", import->name,
			   prefix4_show(&eam->v4.address, eam->v4.length, text4),
			   prefix6_show(&eam->v6.address, eam->v6.length, text6));
	return entries_add(&import->eamt, &entry);
}

/* Both translators let the longest prefix win. */
static int import_allow_nesting(struct import *import, const char *file, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	unsigned faulty;

	if (!import->eamt.count || !entries_check_overlap(&import->eamt, &(const bool){ false }, &why))
		return 0;
	faulty = entries_check_overlap(&import->eamt, &(const bool){ true }, &why);
	if (faulty) {
		keel_buffer_printf(error, "%s: address mapping %u has a prefix of another mapping", file, faulty);
		return -EINVAL;
	}
	keel_buffer_puts(&import->settings, " eamt-overlap=1");
	return 0;
}

void import_note(struct import *import, const char *format, ...)
{
	size_t at = import->notes.len;
	va_list arguments;

	keel_buffer_puts(&import->notes, "# ");
	va_start(arguments, format);
	keel_buffer_vprintf(&import->notes, format, arguments);
	va_end(arguments);
	/* A line break in a quoted name would turn the rest of the comment into a statement. */
	for (; at < import->notes.len; at++)
		if (!isprint(import->notes.data[at]))
			import->notes.data[at] = '?';
	keel_buffer_putc(&import->notes, '\n');
}

static int import_print(struct import *import)
{
	const char *notes = keel_buffer_text(&import->notes), *settings = keel_buffer_text(&import->settings);
	const char *statements = keel_buffer_text(&import->statements);

	if (!notes || !settings || !statements || import->notes.failed || import->settings.failed ||
	    import->statements.failed)
		return -ENOMEM;
	printf("%s%sinstance %s%s%s\n%s", notes, import->has_device ? "version 2\n" : "", import->name,
	       import->stateful ? " mode=stateful" : "", settings, statements);
	if (isatty(STDERR_FILENO) && !isatty(STDOUT_FILENO))
		fputs(notes, stderr);
	return 0;
}

static int import_run(typeof(import_jool) *convert, const char *path, const char *mode, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	struct import import = { .name = "default" };
	char empty[] = "";
	int ret = text_read(path, &text, error);

	if (!ret)
		ret = convert(&import, text.len ? (char *)text.data : empty, text_name(path), mode, error);
	if (!ret)
		ret = import_allow_nesting(&import, text_name(path), error);
	if (!ret)
		ret = import_print(&import);
	free(import.eamt.entry);
	keel_buffer_free(&import.settings);
	keel_buffer_free(&import.statements);
	keel_buffer_free(&import.notes);
	return ret;
}

int run_import_jool(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		    struct keel_buffer *error)
{
	if (n > 1 && strcmp(operands[1], "stateless") != 0 && strcmp(operands[1], "stateful") != 0) {
		keel_buffer_printf(error, "the mode must be stateless or stateful, not '%s'", operands[1]);
		return -EINVAL;
	}
	return import_run(import_jool, operands[0], n > 1 ? operands[1] : NULL, error);
}

int run_import_tayga(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		     struct keel_buffer *error)
{
	return import_run(import_tayga, operands[0], NULL, error);
}

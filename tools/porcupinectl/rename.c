// SPDX-License-Identifier: GPL-2.0-or-later
/* Request and output of the command user rename. */
#include <errno.h>

#include "tools/porcupinectl/command.h"

int rename_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	if (json_object_set_new(request, "new_address", json_string(operands[1]))) {
		keel_buffer_puts(error, "the new address is not UTF-8");
		return -EINVAL;
	}
	return fill_address(given, operands, 1, request, error);
}

int rename_show(json_t *answer, FILE *out)
{
	settings_show_warnings(answer, stderr);
	fprintf(out, "renamed %s to %s; the old address is now an alias\n",
		json_string_value(json_object_get(answer, "old_address")),
		json_string_value(json_object_get(answer, "address")));
	return 0;
}

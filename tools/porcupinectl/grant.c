// SPDX-License-Identifier: GPL-2.0-or-later
/* Request and output of the commands user grant and user revoke. */
#include <errno.h>

#include "tools/porcupinectl/command.h"

int grant_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	json_t *from = json_array();

	if (json_object_set_new(request, "from", from))
		return -ENOMEM;
	for (int i = 1; i < n; i++) {
		if (json_array_append_new(from, json_string(operands[i]))) {
			keel_buffer_printf(error, "operand %d is not UTF-8", i + 1);
			return -EINVAL;
		}
	}
	return fill_address(given, operands, 1, request, error);
}

int grant_show(json_t *answer, FILE *out)
{
	const json_t *from = json_object_get(answer, "from");

	for (size_t i = 0; i < json_array_size(from); i++)
		fprintf(out, "%s\n", json_string_value(json_array_get(from, i)));
	return 0;
}

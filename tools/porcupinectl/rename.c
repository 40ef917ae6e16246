// SPDX-License-Identifier: GPL-2.0-or-later
/* Output of the command user rename. */

#include "tools/porcupinectl/command.h"

int rename_show(json_t *answer, FILE *out)
{
	settings_show_warnings(answer, stderr);
	fprintf(out, "renamed %s to %s; the old address is now an alias\n",
		json_string_value(json_object_get(answer, "old_address")),
		json_string_value(json_object_get(answer, "address")));
	return 0;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/gate.h"

#include <errno.h>

#include "porcupined/mail/feature.h"

int admin_gate_check(const struct admin_verb *verb, json_t *request, unsigned version, struct keel_buffer *error)
{
	if (version >= verb->version || !access_is_change(verb, request))
		return 0;
	keel_buffer_printf(error, "this command needs release %s on every node, and then porcupinectl upgrade finish",
			   version_release(verb->version));
	return -EOPNOTSUPP;
}

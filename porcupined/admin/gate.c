// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/gate.h"

#include <errno.h>

#include "porcupined/mail/feature.h"

int admin_gate_check(const struct admin_verb *verb, json_t *request, unsigned version, struct keel_buffer *error)
{
	const struct feature *feature = feature_find_verb(verb->name);

	if (!feature || version >= feature->version || !access_is_change(verb, request))
		return 0;
	keel_buffer_printf(error, "this command needs release %s on every node", version_release(feature->version));
	if (feature->version > CLUSTER_VERSION_AUTOMATIC)
		keel_buffer_puts(error, ", and then porcupinectl upgrade finish");
	return -EOPNOTSUPP;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* The verbs that also run on a store without a node. */
#include <string.h>

#include "porcupined/admin/verb.h"
#include "porcupined/mail/value/version.h"
#include "tools/lib/keel/cleanup.h"

const struct admin_verb admin_verbs[] = {
#include "commands/store_verbs.h"
};
const size_t admin_verbs_n = KEEL_COUNT(admin_verbs);

const struct admin_verb *admin_find(const char *name)
{
	for (size_t i = 0; i < admin_verbs_n; i++)
		if (!strcmp(admin_verbs[i].name, name))
			return &admin_verbs[i];
	return NULL;
}

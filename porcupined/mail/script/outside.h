/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether the target of a forward, a redirect or a notification is outside the site, and whether the site allows it. */
#ifndef PORCUPINED_MAIL_SCRIPT_OUTSIDE_H
#define PORCUPINED_MAIL_SCRIPT_OUTSIDE_H

#include <string.h>

#include "porcupined/mail/mail.h"

#define OUTSIDE_SETTING "forward.allowed_domains"

enum outside_class { OUTSIDE_NO, OUTSIDE_ALLOWED, OUTSIDE_FORBIDDEN };

/* 'allowed' is the value of the setting, in which "*" stands alone. */
static inline bool outside_is_limited(char *const *allowed)
{
	if (!allowed || !allowed[0] || allowed[1])
		return true;
	return strcmp(allowed[0], "*") != 0;
}

/* Blocks. The address is not quoted. Returns 0 or -errno. */
int outside_classify(struct mail *mail, char *const *allowed, const char *address, enum outside_class *out);

#endif

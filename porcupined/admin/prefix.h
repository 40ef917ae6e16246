/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The beginning of an address or a domain as a person types it, compared with canonical names. Pure. */
#ifndef PORCUPINED_ADMIN_PREFIX_H
#define PORCUPINED_ADMIN_PREFIX_H

#include <stdbool.h>
#include <stddef.h>

#include "porcupined/mail/value/address.h"

#define PREFIX_LABEL_SIZE 256

struct prefix {
	/* A name that matches begins with just one of these. The second has A-labels, of which only some match. */
	char ranges[2][ADDRESS_MAX];
	size_t n_ranges;               /* 0: no name can begin with the text */
	char domain[256];              /* of the text "@DOMAIN", or "" */
	size_t label_at;               /* offset in a name of the label in which the text ends */
	char label[PREFIX_LABEL_SIZE]; /* its typed part, case folded */
};

/* text is UTF-8; white space around it is ignored. Returns 0 or -ENOMEM. */
int prefix_parse(struct prefix *prefix, const char *text, bool of_domain);
/* A space after the name's domain ends it. */
bool prefix_matches(const struct prefix *prefix, const char *name);

#endif

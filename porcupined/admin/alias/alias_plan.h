/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Validates a set of aliases against the directory and each other, and stores all of them or none. */
#ifndef PORCUPINED_ADMIN_ALIAS_ALIAS_PLAN_H
#define PORCUPINED_ADMIN_ALIAS_ALIAS_PLAN_H

#include "porcupined/admin/admin.h"
#include "porcupined/mail/alias.h"

#define ALIAS_TARGETS_MAX 10000 /* named by one alias */

struct alias_request {
	/* Objects with "address" and "targets", or with a "domain" that must be local. Errors name their "line". */
	json_t *rules;
	const char *domain; /* of names without one; NULL: the only local domain */
	bool import;        /* names need no domain, an equal alias is skipped, and one may come before an account */
	bool force;         /* an alias may replace another, and come before an account */
};

/* Returns 0 with the counts, "notes" and "forwards" in *result, or -errno with error. */
int alias_plan_run(const struct admin *admin, const struct alias_request *request, json_t **result,
		   struct keel_buffer *error);
/* The canonical name of an alias; "@DOMAIN" stands for "*@DOMAIN". Returns 0, or -errno with error. */
int alias_name_parse(const char *text, char out[STORE_ADDRESS_MAX], struct keel_buffer *error);

#endif

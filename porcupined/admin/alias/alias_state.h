/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state that the validation of aliases and their edits share. */
#ifndef PORCUPINED_ADMIN_ALIAS_ALIAS_STATE_H
#define PORCUPINED_ADMIN_ALIAS_ALIAS_STATE_H

#include "porcupined/admin/alias/alias_plan.h"
#include "porcupined/admin/verb.h"

struct rule {
	json_t *given;
	char name[STORE_ADDRESS_MAX]; /* "": the rule declares a domain, or repeats another */
	json_t *stored;               /* the targets */
	const char **list;            /* the same, for the edit */
	bool reaches;                 /* a target receives mail */
};

struct plan {
	const struct admin *admin;
	const struct alias_request *request;
	struct keel_buffer *error;
	struct rule *rules;
	size_t n;
	json_t *domains, *aliases, *names; /* as sets and maps: local domains, stored targets, indexes of rules */
	json_t *notes, *forwards;
	struct keel_buffer edits;
	size_t added, replaced, unchanged;
};

/* alias_plan.c */
/* Sets *n to the number of targets that the name has now. */
int plan_count(const struct plan *plan, const char *name, size_t *n);
/* Returns 0, -ENOENT, or another error with its text. */
int plan_account(const struct plan *plan, const char *name, struct store_account *out);
bool rule_names_itself(const struct rule *rule);

/* alias_edit.c */
int rule_edit(struct plan *plan, struct rule *rule);
/* The secret is stored with the first forwarding alias. If two nodes try at once, one of them is refused. */
int plan_edit_secret(struct plan *plan);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verbs for mailing lists. */
#ifndef PORCUPINED_ADMIN_LIST_LIST_H
#define PORCUPINED_ADMIN_LIST_LIST_H

#include "porcupined/admin/verb.h"
#include "porcupined/mail/list/state.h"

/* Loads the list that the member "address" names. Returns 0, or -errno with error. */
int admin_list_load(const struct admin *admin, json_t *request, struct list_state *state, struct keel_buffer *error);
/* Appends a struct list_row for each distinct address of a JSON array. checked: local ones must exist. */
int admin_list_rows_parse(const struct admin *admin, const struct list *list, json_t *addresses, bool checked,
			  struct keel_buffer *rows, struct keel_buffer *error);
/* Sets *out to a new array of the people in a role, by address. Returns 0 or -errno. */
int admin_list_people(const struct list_state *state, enum list_role role, json_t **out);
/* Gives the list a new secret for its tokens. Returns 0 or -errno. */
int admin_list_rotate(struct mail *mail, const char *address);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the files of references share. A row has "kind", "holder", the "address" that is named and its "extension", the
 * "origin" whose end causes its own, and what its kind needs to bring it back. Functions return 0 or -errno.
 */
#ifndef PORCUPINED_ADMIN_PERSON_REFERENCE_STATE_H
#define PORCUPINED_ADMIN_PERSON_REFERENCE_STATE_H

#include "porcupined/admin/person/reference.h"
#include "porcupined/admin/verb.h"

#define REFERENCE_TRIES 20
#define REFERENCE_KIND_SETTING "setting"

struct reference {
	enum reference_fate fate;
	char address[STORE_ADDRESS_MAX];   /* canonical */
	char extension[STORE_ADDRESS_MAX]; /* with its '+', or "" */
	char moved[2 * STORE_ADDRESS_MAX]; /* for REFERENCE_MOVED: the new address, with the extension */
};

/* ---- reference.c ---- */

/* Decides on an address as it is stored, or else on the one that it mirrors. "@DOMAIN" counts as an address. */
int reference_decide(const struct references *references, const char *text, struct reference *out);
/* The same for a reference that gives a right. */
int reference_decide_right(const struct references *references, const char *text, struct reference *out);
/* Takes 'details', which may be NULL. holder is an account unless alias is given. */
int reference_note(struct references *references, const struct reference *reference, const char *kind,
		   const char *alias, const struct store_account *holder, json_t *details);
/* The alias ends, because the reference has been its last. */
int reference_cascade(struct references *references, const char *alias, const char *origin);
/* The address whose end causes that of this one, which may be the same. */
const char *reference_origin(const struct references *references, const char *address);
void reference_text(const char *address, const char *extension, char out[2 * STORE_ADDRESS_MAX]);
/* Returns NULL if the principal may not see the row. */
json_t *reference_publish(const struct admin *admin, const json_t *row);

static inline const char *reference_member(const json_t *row, const char *key)
{
	return json_string_value(json_object_get(row, key)) ?: "";
}

/* ---- reference_mirror.c ---- */

/* Precedes the decisions, which otherwise know no mirror. Does nothing the second time. */
int references_mirrors_load(struct references *references);
/* Sets the address that this one mirrors. Returns false if its domain is not a mirror. */
bool reference_mirror_follow(const struct references *references, const char *address, char out[STORE_ADDRESS_MAX]);
/* Whether an address in a mirror is an account or an alias itself: 1, 0 or -errno. */
int reference_mirror_is_shadowed(const struct references *references, const char *address);
/* Appends the address to an array, and its spelling in each mirror that leads to its domain. */
int references_spellings_add(const struct references *references, const char *address, json_t *spellings);

/*
 * ---- reference_KIND.c ----
 * -ESTALE: another change came first. A return fails with -ENOENT if the holder is no longer the same.
 */

int reference_alias_visit(struct references *references, const char *alias, const char *targets);
int reference_account_visit(struct references *references, const struct store_account *holder);
int reference_forward_visit(struct references *references, const struct store_account *holder);
int reference_script_visit(struct references *references, const struct store_account *holder);
/* holder is NULL for the site's list. */
int reference_senders_visit(struct references *references, const struct store_account *holder);
int reference_setting_visit(struct references *references);
/* Replaces a property that still has that lsn. is_compiled: nodes cache it with the account's script. */
int reference_value_replace(struct mail *mail, const struct store_account *holder, const char *key, uint64_t lsn,
			    const struct keel_buffer *value, bool is_compiled);
/* is_back: an earlier row has created the alias again. */
int reference_alias_return(const struct admin *admin, const json_t *row, const char *address, bool is_back);
int reference_account_return(const struct admin *admin, const json_t *row, const char *address);
int reference_setting_return(const struct admin *admin, const char *address);
int reference_forward_return(struct mail *mail, const struct store_account *holder, const json_t *row,
			     const char *text);

#endif

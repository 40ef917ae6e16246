/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What ends when an account changes hands, or an address its account. Functions block, can be repeated, and return 0 or
 * -errno. See Documentation/design/persons.md.
 */
#ifndef PORCUPINED_ADMIN_PERSON_PERSON_H
#define PORCUPINED_ADMIN_PERSON_PERSON_H

#include "porcupined/admin/person/reference.h"
#include "porcupined/mail/script/outside.h"
#include "porcupined/mail/value/display_name.h"

/* ---- person.c; each reads *account again by its id ---- */

/* Suspends the account, and ends its passwords, second factor, sessions, role, grants and received shares. */
int person_rights_end(const struct admin *admin, struct store_account *account);
/*
 * Suspends the account, and ends its application passwords, web sessions and reset link. A hash that is not NULL
 * replaces its password. Appends the names of the application passwords to the array.
 */
int person_logins_end(const struct admin *admin, struct store_account *account, const char *hash, json_t *names);
/* Turns off the script and the presets that the account's user has set. */
int person_filters_end(const struct admin *admin, struct store_account *account);
/* Removes the alias of the account's own name, which redirects its mail. */
int person_redirect_end(struct mail *mail, const struct store_account *account);
/* All of the above, and the shares that it gives and the references to it: only the mail remains. */
int person_strip(const struct admin *admin, struct store_account *account);
/* Ends the references to a leaver, except its addresses. The caller sets references->admin. */
int person_memberships_end(struct references *references, const struct store_account *account);
/* Lets the filters of a suspended account run. is_final: a return to the directory does not end the suspension. */
int person_mark_left(const struct admin *admin, struct store_account *account, bool is_final);
/*
 * Runs change(), which turns on a script or a preset. For a user who has left the directory, that first ends the user's
 * own filters, and then lets the operator's run.
 */
int person_filter_start(const struct admin *admin, struct store_account *account, int (*change)(void *arg), void *arg);
/* Whether person_filter_start() has work to do even if the filter is already as wanted. */
bool person_filters_are_dormant(const struct store_account *account);
/* Adds "warnings" if the account is suspended, so that a filter that has been turned on does not run. */
void person_warn_suspended(const struct store_account *account, json_t *result);
/* Adds "warnings" if the account's user has left, and its mail reaches no reader. */
void person_warn_unread(const struct admin *admin, const struct store_account *account, json_t *result);
/* Adds "references" and "warnings" to the result if anything names the address of a new account already. */
void person_warn_inherited(const struct admin *admin, const struct store_account *account, json_t *result);

/* Adds "warnings" if anything still names an alias that has been removed. An alias is a role, which may return. */
void person_warn_named(const struct admin *admin, const char *address, json_t *result);

/* ---- person_name.c ---- */

/* Splits UTF-8 into words without case and accents. Of more than DISPLAY_WORDS_MAX, the last takes the last place. */
void person_name_fold(const char *text, char words[DISPLAY_WORDS_SIZE]);
/* Fills *out from a name as it is typed; the address stays empty. Errors come with their text. */
int person_name_parse(const char *text, struct display_name *out, struct keel_buffer *error);
/* Leaves *out empty if the account has no name. The directory's comes first, and has an address. */
int person_name_read(struct mail *mail, struct mail_call mode, const struct store_account *account,
		     struct display_name *out);

/* ---- user_details.c ---- */

/* Adds the members that user.show has with "details". */
int person_describe(const struct admin *admin, const struct store_account *account, json_t *result);

/* ---- user_route.c ---- */

/* Adds the member "route": where the account's new mail goes. */
int person_route_describe(const struct admin *admin, const struct store_account *account, json_t *result);
/* The value of forward.allowed_domains. Without a node, no target is forbidden. */
char *const *person_forward_domains(const struct admin *admin);
/* As outside_classify(), with that value. */
int person_target_classify(const struct admin *admin, const char *address, enum outside_class *out);

/* ---- person_address.c ---- */

/* Precedes the step in which the accounts give up their addresses. */
int addresses_release(struct mail *mail, const struct store_account *accounts, size_t n);
/* Whether an account other than that one, which may be NULL, has given the address up. Returns 1, 0 or -errno. */
int address_is_used(struct mail *mail, const char *address, const struct store_id *id);
/* Precedes the step in which an account with mailboxes gets the address: renews their UIDVALIDITY if it is a used one. */
int address_take(struct mail *mail, const struct store_account *account, const char *address);

/* ---- person_remove.c ---- */

/*
 * As undelete_removal_commit(), and ends the references to the accounts, or to all of references->domain. The caller
 * holds admin_lock, and sets only the first members of references. Errors come with their text.
 */
int persons_remove(struct references *references, struct mail_edit *edits, size_t n, uint64_t *until,
		   struct keel_buffer *error);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Warnings that sieve.site_account leads to no scripts, so that mail passes unfiltered. Any thread that may block. */
#ifndef PORCUPINED_ADMIN_SITE_SCRIPTS_H
#define PORCUPINED_ADMIN_SITE_SCRIPTS_H

#include "porcupined/admin/admin.h"

#define SITE_SCRIPTS_SETTING "sieve.site_account"

enum site_scripts_state {
	SITE_SCRIPTS_GOOD, /* also without the setting */
	SITE_SCRIPTS_NO_ACCOUNT,
	SITE_SCRIPTS_NO_SCRIPT,
	SITE_SCRIPTS_UNKNOWN,
};

/* address is the setting's value. Blocks for at most 2 seconds. */
enum site_scripts_state site_scripts_check(struct mail *mail, const char *address);
/* Whether the verb can take an account from its address, or its last script. */
bool site_scripts_are_at_risk(const struct admin_verb *verb);
/* Adds to the result's "warnings" if the scripts do not run, unless the state is still 'before'. */
void site_scripts_warn(struct mail *mail, const char *address, enum site_scripts_state before, json_t *result);

/* Renews this node's standing warning. */
void site_scripts_watch(struct mail *mail, const char *address);
/* Appends that warning, if there is one. Does not block. */
void site_scripts_warning_get(struct keel_buffer *text);

#endif

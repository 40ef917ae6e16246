/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes a search of the trace for an account's address one for its person. The calls block. */
#ifndef PORCUPINED_CLUSTER_ADMIN_TRACE_PERSON_H
#define PORCUPINED_CLUSTER_ADMIN_TRACE_PERSON_H

#include <jansson.h>

#include "porcupined/mail/mail.h"

struct trace_person {
	struct mail *mail;
	struct store_account account;
	struct store_id predecessor; /* the address's last owner, if 'since' is not 0 */
	uint64_t since;              /* Unix seconds; an earlier event with the address is not about this person */
	json_t *refs;                /* by reference: an enum party */
};

void trace_person_exit(struct trace_person *person);
/* Appends the text for trace_search(). Returns 0 or -errno. */
int trace_person_init(struct trace_person *person, struct mail *mail, const char *key, struct keel_buffer *question);
/* Whether an event that the search has found is about the person. Returns 1, 0 or -errno. */
int trace_person_has_event(struct trace_person *person, const json_t *event);

#endif

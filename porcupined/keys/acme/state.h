/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the files of acme share. A JSON value in struct acme is replaced, never changed. */
#ifndef PORCUPINED_KEYS_ACME_STATE_H
#define PORCUPINED_KEYS_ACME_STATE_H

#include <limits.h>

#include "porcupined/keys/acme/acme.h"
#include "porcupined/keys/acme/record.h"
#include "porcupined/node/node.h"

struct acme {
	struct node *node;
	void (*hosts_list)(struct node *node, json_t *hosts);
	char copy_path[PATH_MAX];
	_Atomic bool records_stale, names_stale;
	_Atomic bool ordering; /* a round runs on this node */

	/* Read with acme_view_get(), and changed with acme_value_replace() */
	json_t *settings; /* see acme_notify() */
	json_t *records;  /* this node's copy */
	json_t *names;    /* see struct acme_view */
	json_t *listen_error;

	pthread_mutex_t surveying; /* so that an earlier survey cannot replace a later one */
	pthread_mutex_t copying;   /* of the next two; taken before the lock of the values */
	json_t *served_settings;
	bool copy_unsaved;

	/* Main thread. */
	int fd;          /* bound to acme.listen, or -1 */
	bool was_in_use; /* acme.listen, at the start */
	bool listens;    /* on acme.listen */
	bool is_open;
	acme_listener_fn *listener_set;
	struct event *listen_review; /* any thread may activate it */
};

/* copy.c */
struct acme_view acme_view_get(struct acme *acme);
void acme_view_put(struct acme_view *view);
/* Takes over value. */
void acme_value_replace(json_t **place, json_t *value);
void acme_copy_load(struct acme *acme);
/* Serves the stored records. Blocks. After an error the copy stays as it was. */
int acme_copy_refresh(struct acme *acme);

/* challenge.c */
int acme_listener_start(struct acme *acme);
void acme_listener_free(struct acme *acme);

/* names.c */
/* Returns 0, or -EINVAL unless text is a host name with a dot. */
int acme_name_parse(const char *text, char out[256]);
/* Renews acme->names. Blocks. again: also repeats the look-ups that have a result. */
int acme_names_survey(struct acme *acme, bool again);

/* round.c */
struct acme_round {
	struct acme *acme;
	struct lease lease;
	const struct admin *admin; /* of a command, which repeats failed orders at once; else NULL */
	bool (*progress)(const struct admin *admin, uint64_t orders); /* with admin; returns true to cancel */
	struct job_step *step;                                        /* of the job; else NULL */
	const char *forced; /* the only name to order, with a new key; or NULL */
	bool new_account;   /* the account gets another key */
	uint64_t checked;   /* mail_now() of its last check of all renewal information */
};

/* Whether, by this node's copy, there is anything to order, check or remove. */
bool acme_round_is_due(const struct acme_round *round);
/* Needs the lease. A failed order is recorded, and is no error here. */
int acme_round_run(struct acme_round *round);

/* order.c */
struct acme_session;

/* Runs the order of acme_batch_next(), and stores its result. Returns an error of the store, or -ECANCELED. */
int acme_order_run(struct acme_round *round, struct acme_session *session, const struct acme_view *view,
		   const json_t *names, enum acme_kind kind);

/* renewal.c */
bool acme_renewal_is_due(const struct acme_round *round, const struct acme_view *view);
/* Asks when to renew all certificates, or those without an answer yet. Returns as acme_order_run(). */
int acme_renewal_check(struct acme_round *round, struct acme_session *session, bool all);

/* report.c */
/* The answer of certificate.list. */
json_t *acme_report(struct acme *acme);
void acme_gauges_update(struct acme *acme);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state that the files of a rename share. Functions return 0 or -errno. */
#ifndef PORCUPINED_ADMIN_RENAME_RENAME_STATE_H
#define PORCUPINED_ADMIN_RENAME_RENAME_STATE_H

#include "porcupined/admin/rename/rename.h"
#include "porcupined/admin/verb.h"

#define RENAME_INTENT_KEY "rename/" /* and the account's reference; a property of the queue's account */

#define RENAME_CLAIM_MS 1000 /* between the claims of a long step */

struct rename_job {
	const struct admin *admin;
	struct keel_buffer *error;
	struct store_account queue;
	char ref[ACCOUNT_REF_SIZE];
	char from[STORE_ADDRESS_MAX], to[STORE_ADDRESS_MAX];
	uint64_t lsn;      /* of the intent, as last read or written; 0: there is none */
	bool is_renewed;   /* address_take() has run */
	bool is_exclusive; /* rename_aliases_prepare() has found no alias at the new address */
	uint64_t claimed;  /* mail_now() */
	uint8_t runner[8]; /* random; the intent names the job that works on it */
};

/* rename_intent.c */
/* Fills job->queue, whose account it creates if need be. */
int rename_intent_open(struct rename_job *job, const struct store_account *account);
/* Fills from, to and lsn. Errors: -ENOENT. */
int rename_intent_read(struct rename_job *job);
/* Stores the intent as this job's, which shows others that it is alive. Errors: -EBUSY if another job has done so. */
int rename_intent_claim(struct rename_job *job);
int rename_intent_remove(struct rename_job *job);
/* Stores the intents of renames of different accounts in one command. -EBUSY: another job has one. */
int rename_intents_claim(struct rename_job *jobs, size_t n);
/* Takes one of those jobs, and removes the intents of all but the ones that another has taken over. */
int rename_intents_remove(const struct rename_job *job);
/* Appends a struct rename_job for each intent, from this node's state. */
int rename_intents_list(const struct admin *admin, struct keel_buffer *jobs, bool *has_renamed);

/* rename_members.c */
/* Fails, with job->error, if job->to is an alias for anything but job->from. Needs every shard. */
int rename_aliases_prepare(struct rename_job *job);
/* Makes the old address an alias of the new one, and moves the account's own forwarding alias. */
int rename_aliases_move(struct rename_job *job);
/* Replaces the old address wherever it is named. */
int rename_references_move(struct rename_job *job);

#endif

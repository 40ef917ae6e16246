/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state of one run, shared by the parts of the interpreter. */
#ifndef PORCUPINED_FILTER_SIEVE_RUN_H
#define PORCUPINED_FILTER_SIEVE_RUN_H

#include "porcupined/filter/sieve/argument.h"
#include "porcupined/filter/sieve/script.h"

#define SIEVE_VALUE_MAX 16384 /* bytes of a variable: RFC 5229 6 asks for 4000 characters */
#define SIEVE_FIELD_BUCKETS 64
#define SIEVE_LOOKUP_STEPS 50000 /* of a callback that may ask another node */

struct sieve_variable {
	uint8_t *at;
	uint32_t len, capacity;
};

struct sieve_field {
	struct message_text name, raw;
	uint32_t next; /* 1 + the index of the next field in its bucket */
	struct sieve_field_cache *cache;
};

struct sieve_address {
	struct message_text all;
	size_t local; /* bytes before the @; all.len if there is no domain */
};

struct sieve_run {
	struct sieve_task task;
	const struct sieve_script *script;
	const struct sieve_input *input;
	struct keel_buffer scratch, folded;
	struct sieve_variable *variables;

	struct sieve_variable flags; /* the internal variable, between two scripts */
	struct sieve_shared *shared;
	struct sieve_included *included;
	size_t included_memory;
	unsigned depth;        /* of includes */
	unsigned personal;     /* those of them that are the user's */
	unsigned include_line; /* of the outermost one */

	struct message_text header; /* as edited */
	bool indexed;
	struct keel_buffer fields;
	uint32_t buckets[SIEVE_FIELD_BUCKETS];
	struct sieve_body *body;
	bool body_granted; /* the steps for the message's size */

	struct sieve_plan *plan;
	unsigned reserves;  /* of steps, used */
	bool incomplete;    /* a command was skipped */
	const char *site;   /* the running script, as in an action */
	bool knows_verdict; /* the running script has used spamtest */
	bool stopped, returned, keep_cancelled, ending;
	/* Commands that conflict with others, whether or not they have planned an action. */
	const struct sieve_node *delivery, *rejection, *vacation;
	struct keel_buffer actions;
};

/* preset.c: whether the name is that of a mailbox for junk or deleted mail. */
bool sieve_mailbox_is_unwanted(const char *name);

/* run.c */
/* Returns where the plan records a skipped command of the running script. */
struct sieve_error *sieve_run_note(const struct sieve_run *run);
void sieve_block_run(struct sieve_run *run, const struct sieve_node *node);

/* include.c: makes the user's script, or one of the site's, the running one. */
void sieve_script_start(struct sieve_run *run, const struct sieve_script *script);
void sieve_include_run(struct sieve_run *run, const struct sieve_node *node);
void sieve_included_free(struct sieve_included *included);

/* edit.c */
void sieve_addheader_run(struct sieve_run *run, const struct sieve_node *node);
void sieve_deleteheader_run(struct sieve_run *run, const struct sieve_node *node);

/* environment.c */
bool sieve_environment_run(struct sieve_run *run, const struct sieve_node *node);
bool sieve_spamtest_run(struct sieve_run *run, const struct sieve_node *node);

/* variable.c */
struct message_text sieve_string_expand(struct sieve_run *run, const struct sieve_string *string);
/* Returns the expanded argument of a tag; its at is NULL without the tag. */
struct message_text sieve_option_expand(struct sieve_run *run, const struct sieve_node *node, enum sieve_tag tag);
struct message_text sieve_variable_get(const struct sieve_run *run, unsigned variable);
void sieve_variable_set(struct sieve_run *run, unsigned variable, struct message_text value);
void sieve_set_run(struct sieve_run *run, const struct sieve_node *node);
/* Removes and returns the next name of a list of flags; its len is 0 at the end. */
struct message_text sieve_flag_next(struct message_text *list);
/* Returns the valid flags of a text, once each. The next use of run->scratch overwrites the result. */
struct message_text sieve_flags_normalize(struct sieve_run *run, struct message_text list);
void sieve_flags_run(struct sieve_run *run, const struct sieve_node *node);
/* Sets the internal variable to the flags of a store action. */
void sieve_flags_restore(struct sieve_run *run, const struct sieve_action *action);
/* Gives a store action the flags of the list, or without one those of the internal variable. */
void sieve_flags_apply(struct sieve_run *run, const struct sieve_string *list, struct sieve_action *action);

/* match.c: a test feeds its values to a match until one call returns true, and then takes the result from the end. */
struct sieve_match {
	struct sieve_run *run;
	const struct sieve_node *node;
	const struct sieve_string *keys; /* expanded */
	uint64_t count;
	bool found;
};

void sieve_match_init(struct sieve_match *match, struct sieve_run *run, const struct sieve_node *node);
/* Returns true once further values cannot change the result. */
bool sieve_match_feed(struct sieve_match *match, struct message_text value);
bool sieve_match_end(struct sieve_match *match);

/* header.c: returns the next field of that name, or the first if previous is NULL. */
struct sieve_field *sieve_field_next(struct sieve_run *run, struct message_text name,
				     const struct sieve_field *previous);
/* Returns the value in UTF-8, unfolded and trimmed. */
struct message_text sieve_field_text(struct sieve_run *run, struct sieve_field *field);
/* Returns that of the first field of a name; its at is NULL if there is none. */
struct message_text sieve_header_text(struct sieve_run *run, const char *name);
/* Returns the field's addresses, packed for sieve_address_next(). */
struct message_text sieve_field_addresses(struct sieve_run *run, struct sieve_field *field);
bool sieve_address_next(struct message_text *packed, struct sieve_address *address);
struct sieve_address sieve_path_split(const char *path);
/* Returns whether the address, without its detail, is the recipient or the account. */
bool sieve_address_is_own(struct sieve_run *run, struct sieve_address address);

/* body.c */
void sieve_body_feed(struct sieve_match *match);
void sieve_body_free(struct sieve_body *body);

/* test.c */
bool sieve_test_run(struct sieve_run *run, const struct sieve_node *node);

/* plan.c: adds an action. The result is valid until the next call, and NULL after a failure. */
struct sieve_action *sieve_action_add(struct sieve_run *run, enum sieve_action_kind kind);
/* Returns the planned action of that kind that goes to the address, or NULL. */
const struct sieve_action *sieve_action_find(struct sieve_run *run, enum sieve_action_kind kind, const char *address);
/* Records the command in *slot, and fails if it conflicts with an earlier one. */
bool sieve_conflict_check(struct sieve_run *run, const struct sieve_node *node, const struct sieve_node **slot);
void sieve_key_hash(struct sieve_run *run, const struct message_text *parts, size_t n, uint8_t key[SIEVE_KEY_SIZE]);
/* Returns the text of a reject or a vacation. */
const char *sieve_reason_expand(struct sieve_run *run, const struct sieve_node *node);
/* A NULL node is the implicit keep. */
void sieve_store_run(struct sieve_run *run, const struct sieve_node *node);
/* Returns whether the message has been delivered to the account before, and under which address. */
bool sieve_loop_find(struct sieve_run *run, struct sieve_address *address);
/* Removes all vacation replies but the last action. */
void sieve_vacations_supersede(struct sieve_run *run);
void sieve_redirect_run(struct sieve_run *run, const struct sieve_node *node);
void sieve_reject_run(struct sieve_run *run, const struct sieve_node *node);
bool sieve_duplicate_run(struct sieve_run *run, const struct sieve_node *node);
/* Between two scripts: removes an explicit keep, and returns whether the message is kept, explicitly or not. */
bool sieve_keep_defer(struct sieve_run *run);
void sieve_keep_remove(struct sieve_run *run);
/* A skipped command might have saved the message: removes a rejection, and sees to it that the message is stored. */
void sieve_plan_secure(struct sieve_run *run);
void sieve_plan_export(struct sieve_run *run, struct sieve_plan *plan);

/* preset.c: returns whether there are presets, and the scripts have let the message through to the user. */
bool sieve_presets_apply(const struct sieve_run *run);
void sieve_preset_forward_run(struct sieve_run *run);

/* reply.c */
void sieve_vacation_run(struct sieve_run *run, const struct sieve_node *node);
void sieve_preset_vacation_run(struct sieve_run *run);
void sieve_notify_run(struct sieve_run *run, const struct sieve_node *node);

#endif

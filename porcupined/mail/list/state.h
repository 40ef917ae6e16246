/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A list's state, which is the properties and the INBOX of its account. Functions block, and return 0 or -errno. */
#ifndef PORCUPINED_MAIL_LIST_STATE_H
#define PORCUPINED_MAIL_LIST_STATE_H

#include "porcupined/filter/list/message.h"
#include "porcupined/mail/clock_reading.h"
#include "porcupined/mail/mail.h"

#define LIST_SETTINGS_KEY "list/settings"
#define LIST_KEY_SIZE 48

struct list_state {
	struct mail *mail;
	struct store_account account;
	struct list list;
	uint64_t lsn; /* of the settings */
};

/* address is canonical. Errors: -ENOENT if it is not a list's. */
int list_state_load(struct list_state *state, struct mail *mail, const char *address);

struct list_value {
	uint64_t lsn; /* 0: absent */
	size_t len;
	uint8_t data[512]; /* zeros follow the value */
};

/* An absent property is no error. */
int list_value_read(struct mail *mail, const struct store_account *account, const char *key, struct list_value *out);

/* ---- people ---- */

struct list_row {
	char id[LIST_ID_SIZE];
	uint64_t lsn; /* 0: absent */
	struct list_person person;
};

/* Makes the absent row of an unquoted address, with its domain in A-labels. Errors: -EINVAL if it is not plain. */
int list_row_init(struct list_row *row, const struct list *list, const char *address);
/* Completes the row with that id; an absent one stays as it is, with lsn 0. */
int list_row_read(const struct list_state *state, enum list_role role, struct list_row *row);
/* Appends a struct list_row for each person in the role. */
int list_rows_read(const struct list_state *state, enum list_role role, struct keel_buffer *rows);
int list_rows_count(const struct list_state *state, enum list_role role, size_t *n);

static inline struct list_row *list_rows_get(const struct keel_buffer *rows, size_t *n)
{
	*n = rows->len / sizeof(struct list_row);
	return (struct list_row *)(void *)rows->data;
}

/* ---- changes ---- */

/* The edits of one command. Each is conditional on the lsn that its caller has read. A zeroed one is empty. */
struct list_change {
	struct keel_buffer edits, texts;
};

void list_change_free(struct list_change *change);
/* Copies the property. Failures show in list_change_attach(). */
void list_change_put(struct list_change *change, const struct store_property *property);
void list_change_put_row(struct list_change *change, enum list_role role, const struct list_row *row, uint64_t expires);
void list_change_remove_row(struct list_change *change, enum list_role role, const struct list_row *row);
/* Sets the properties of submit, which the change owns. */
int list_change_attach(struct list_change *change, struct mail_submit *submit);
int list_change_commit(struct list_change *change, struct mail *mail, const struct store_account *account);

/* Whether another command came first, so that the caller should read and decide again, up to LIST_TRIES times. */
bool list_is_conflict(int error);
#define LIST_TRIES 100

/* ---- held messages ---- */

#define LIST_HELD_MAX 200
#define LIST_HELD_BYTES_MAX (256u << 20)

/* Flags of a held message. In a full list, a message displaces one of a lower rank. */
#define LIST_HELD_UTF8 STORE_SEEN
#define LIST_HELD_UNPROVEN STORE_DRAFT
#define LIST_HELD_RANKS (STORE_ANSWERED | STORE_FLAGGED)
enum list_rank { LIST_RANK_SUSPECT, LIST_RANK_STRANGER = STORE_ANSWERED, LIST_RANK_MEMBER = STORE_FLAGGED };

struct list_held {
	struct store_message message;
	char id[LIST_ID_SIZE];
	enum list_reason reason;
};

/* Expunges the expired messages, and appends a struct store_message for each other one, oldest first. */
int list_held_list(const struct list_state *state, uint64_t now, struct clock_reading clock,
		   struct keel_buffer *messages);
/* Completes held from its message, and appends at least the first max bytes of its text. Errors: -ENOENT. */
int list_held_read(const struct list_state *state, struct list_held *held, size_t max, struct keel_buffer *text);
/* Errors: -ENOENT. */
int list_held_find(const struct list_state *state, const char *id, uint64_t now, struct clock_reading clock,
		   struct list_held *out);
/* Adds a held message to a MAIL_UPDATE of the list, and submits it. */
int list_held_add(const struct list_state *state, const struct list_held *held, struct message_text text,
		  struct mail_submit *update);
/* Replaces it with a job whose argument is "LIST approve|reject REASON". Errors: -ENOENT if it has been decided. */
int list_held_decide(const struct list_state *state, struct list_held *held, bool approve);

#endif

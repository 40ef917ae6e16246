/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Deleted messages and removed accounts that are kept for undeletion, as plain values. See
 * Documentation/design/restore.md.
 *
 * A kept message is an entry of the hidden account STORE_KEPT of its owner's bucket. Its id is that of its former
 * mailbox, and its UIDL is a label. A kept account is one whose address is replaced by a name that no client can give.
 */
#ifndef PORCUPINED_MAIL_VALUE_KEPT_H
#define PORCUPINED_MAIL_VALUE_KEPT_H

#include <inttypes.h>
#include <stdio.h>

#include "porcupined/mail/value/hidden.h"
#include "tools/lib/keel/number.h"

#define KEPT_ACCOUNT_PREFIX '\4'
#define KEPT_STAMP_LENGTH 52 /* an account's id and two times, in hexadecimal */
#define KEPT_LABEL_LENGTH (KEPT_STAMP_LENGTH + 9)
#define KEPT_TIME_MAX ((UINT64_C(1) << 40) - 1)

/* Unix seconds. */
struct kept_term {
	uint64_t deleted, expires;
};

struct kept_label {
	struct store_id account;
	struct kept_term term;
	uint32_t uid;
	bool with_mailbox; /* the message was not expunged: its mailbox was deleted */
};

static inline struct kept_term kept_term_start(uint64_t now, uint64_t seconds)
{
	return (struct kept_term){ now, now + seconds };
}

/* period is the present setting, in seconds. It can shorten a term; 0 leaves it as it is. */
static inline bool kept_term_is_over(struct kept_term term, uint64_t period, uint64_t age)
{
	return term.deleted + age >= term.expires || (period && age >= period);
}

static inline bool kept_number_parse(const char *text, size_t bytes, uint64_t *out)
{
	uint8_t digits[sizeof(*out)];

	if (keel_hex_decode(text, bytes, digits))
		return false;
	*out = 0;
	for (size_t i = 0; i < bytes; i++)
		*out = *out << 8 | digits[i];
	return true;
}

static inline void kept_stamp_format(const struct store_id *account, struct kept_term term,
				     char out[KEPT_STAMP_LENGTH + 1])
{
	snprintf(keel_hex_encode(account->octet, sizeof(account->octet), out), 21, "%010" PRIx64 "%010" PRIx64,
		 term.deleted & KEPT_TIME_MAX, term.expires & KEPT_TIME_MAX);
}

static inline bool kept_stamp_parse(const char *text, struct store_id *account, struct kept_term *term)
{
	return !keel_hex_decode(text, sizeof(account->octet), account->octet) &&
	       kept_number_parse(text + 32, 5, &term->deleted) && kept_number_parse(text + 42, 5, &term->expires);
}

static inline void kept_label_format(const struct kept_label *label, char out[KEPT_LABEL_LENGTH + 1])
{
	kept_stamp_format(&label->account, label->term, out);
	snprintf(out + KEPT_STAMP_LENGTH, 10, "%08" PRIx32 "%c", label->uid, label->with_mailbox ? 'm' : 'x');
}

/* Ignores further characters. */
static inline bool kept_label_parse(const char *text, size_t len, struct kept_label *out)
{
	uint64_t uid;

	if (len < KEPT_LABEL_LENGTH || !kept_stamp_parse(text, &out->account, &out->term))
		return false;
	if (!kept_number_parse(text + KEPT_STAMP_LENGTH, 4, &uid))
		return false;
	out->uid = (uint32_t)uid;
	out->with_mailbox = text[KEPT_LABEL_LENGTH - 1] == 'm';
	return true;
}

static inline bool kept_account_is_name(const char *address)
{
	return *address == KEPT_ACCOUNT_PREFIX;
}

/* Replaces the account's address with its name as a kept one. A canonical address has at most 254 bytes, so it fits. */
static inline void kept_account_rename(struct store_account *account, struct kept_term term)
{
	const size_t len = strnlen(account->address, STORE_ADDRESS_MAX - KEPT_STAMP_LENGTH - 2);
	char stamp[KEPT_STAMP_LENGTH + 1];

	kept_stamp_format(&account->id, term, stamp);
	memmove(account->address + 1 + KEPT_STAMP_LENGTH, account->address, len);
	account->address[0] = KEPT_ACCOUNT_PREFIX;
	memcpy(account->address + 1, stamp, KEPT_STAMP_LENGTH);
	account->address[1 + KEPT_STAMP_LENGTH + len] = '\0';
}

/* Returns the former address, within the account, or NULL if the account is not a kept one. */
static inline const char *kept_account_parse(const struct store_account *account, struct kept_term *term)
{
	struct store_id id;

	if (!kept_account_is_name(account->address) || !kept_stamp_parse(account->address + 1, &id, term))
		return NULL;
	return account->address + 1 + KEPT_STAMP_LENGTH;
}

struct store;

/*
 * Sets *bytes to the space that compaction gains once nothing refers to the body, and *references to the entries that do.
 * The former is 0 while its segment is open, and for a body that another shard holds. Returns 0 or -errno.
 */
int store_body_reclaimable(struct store *store, const struct store_id *body, uint32_t *bytes, uint32_t *references);

#endif

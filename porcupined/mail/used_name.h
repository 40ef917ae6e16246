/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The mark that an account leaves when it gives up its address, or the ID of its entry in a directory. It is a property of
 * the queue's account. See Documentation/design/persons.md.
 */
#ifndef PORCUPINED_MAIL_USED_NAME_H
#define PORCUPINED_MAIL_USED_NAME_H

#include <endian.h>

#include "porcupined/mail/mail.h"

#define USED_NAME_KEY "used-address/" /* and a digest, so that an erased account leaves no address behind */
#define USED_NAME_KEY_SIZE (sizeof(USED_NAME_KEY) + 16)

/* The stored value. All zero: the name has never been given up. */
struct used_name {
	struct store_id owner;
	uint64_t time_le; /* Unix seconds */
};

struct used_name_request {
	struct mail_call call;
	struct used_name mark;

	/* Private. */
	struct mail *mail;
	char key[USED_NAME_KEY_SIZE];
	struct store_account site;
	struct mail_account find;
	struct mail_list list;
};

/* name is a canonical address, the password hash that stands for an entry, or an application password's digest. */
const char *used_name_key(const char *name, char out[USED_NAME_KEY_SIZE]);
/* As a call of the mail interface, for which the caller sets only 'call'. */
enum mail_outcome used_name_find(struct mail *mail, const char *name, struct used_name_request *request);
/* Blocks. Returns 0 or -errno. */
int used_name_read(struct mail *mail, const char *name, struct used_name *out);
/* The same for the time at which another person last gave up the account's address, which is 0 if none has. */
int used_name_since(struct mail *mail, const struct store_account *account, uint64_t *out);

static inline uint64_t used_name_time(const struct used_name *mark)
{
	return le64toh(mark->time_le);
}

#endif

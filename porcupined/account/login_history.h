/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stored list of an account's recent logins: the latest for each protocol, client and method. No I/O. */
#ifndef PORCUPINED_ACCOUNT_LOGIN_HISTORY_H
#define PORCUPINED_ACCOUNT_LOGIN_HISTORY_H

#include "tools/lib/keel/buffer.h"

#define LOGIN_HISTORY_KEY "logins"
#define LOGIN_HISTORY_ROWS 50
#define LOGIN_HISTORY_SECONDS (UINT64_C(30) * 86400)
#define LOGIN_HISTORY_PRECISION 3600 /* seconds within which a repeated login is not recorded */

/* Each text is one word. */
struct login_record {
	uint64_t time; /* Unix seconds */
	char protocol[16], client[64], method[16];
};

/* The newest comes first. */
struct login_history {
	size_t n;
	struct login_record rows[LOGIN_HISTORY_ROWS];
};

/* Leaves out damaged and expired rows. */
void login_history_parse(struct login_history *history, const char *value, size_t len, uint64_t now);
/* Returns false if the history has that login already. */
bool login_history_add(struct login_history *history, const struct login_record *record);
/* Returns 0 or -ENOMEM. */
int login_history_format(const struct login_history *history, struct keel_buffer *value);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The minimum for a password that a user chooses. It asks for length, not for classes of characters. Pure. */
#ifndef PORCUPINED_NODE_COMMAND_PASSWORD_QUALITY_H
#define PORCUPINED_NODE_COMMAND_PASSWORD_QUALITY_H

/* Takes UTF-8 and the account's canonical address. Returns NULL, or a static sentence for the user. */
const char *password_quality_check(const char *password, const char *address);

#endif

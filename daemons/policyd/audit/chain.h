/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One line of the chain: what the writer and the reader share. Nobody outside the folder includes it. */
#ifndef POLICYD_AUDIT_CHAIN_H
#define POLICYD_AUDIT_CHAIN_H

#include "daemons/policyd/audit/audit.h"

#define CHAIN_TAIL 75 /* octets of ,"hash":"..."} */

/* hash = SHA-256(hash, line): the line without its own hash. 0 or -EIO. */
int chain_step(uint8_t hash[AUDIT_HASH], const char *line, size_t len);
/* n octets of 2n digits. */
bool chain_octets(const char *hex, size_t n, uint8_t *out);

#endif

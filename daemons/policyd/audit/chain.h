/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One line of the chain: what the writer and the reader share. Nobody outside the folder includes it. */
#ifndef POLICYD_AUDIT_CHAIN_H
#define POLICYD_AUDIT_CHAIN_H

#include <limits.h>

#include "daemons/policyd/audit/audit.h"

#define CHAIN_TAIL 75               /* octets of ,"hash":"..."} */
#define CHAIN_CONTINUED "continued" /* the event that begins each file but the first; it names the hash before it */

/* hash = SHA-256(hash, line): the line without its own hash. 0 or -EIO. */
int chain_step(uint8_t hash[AUDIT_HASH], const char *line, size_t len);
/* n octets of 2n digits. */
bool chain_octets(const char *hex, size_t n, uint8_t *out);

/* The name of an archive; number 0 is the file itself. Returns 0 or -ENAMETOOLONG. */
int rotation_name(char out[PATH_MAX], const char *path, unsigned number);
/* Renames the file to its first archive, and each archive to the next; those beyond keep are lost. 0 or -errno. */
int rotation_shift(const char *path, unsigned keep);

#endif

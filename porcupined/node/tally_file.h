/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries the long-lived kinds of the tally across a restart: the known clients, so that an owner still logs in while
 * the account is under attack, and the correspondents. The calls block. A failure is logged, and costs only that
 * knowledge. Documentation/abi/store.md has the format.
 */
#ifndef PORCUPINED_NODE_TALLY_FILE_H
#define PORCUPINED_NODE_TALLY_FILE_H

struct tally;

void tally_files_load(struct tally *tally, const char *store_path);
/* The caller has the store open. */
void tally_files_save(struct tally *tally, const char *store_path);

#endif

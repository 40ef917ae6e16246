/* SPDX-License-Identifier: GPL-2.0-or-later */
/* LMDB trusts its mapped file, so a damaged, truncated or unreadable page can raise SIGSEGV or SIGBUS. */
#ifndef PORCUPINED_STORE_INDEX_INDEX_FAULT_H
#define PORCUPINED_STORE_INDEX_INDEX_FAULT_H

/* Runs a function that only reads an index. Returns its code of LMDB, or MDB_CORRUPTED after a fault in it. */
int index_fault_guard(int (*read)(void *arg), void *arg);
/* Ends the calling thread's index_fault_guard() with MDB_CORRUPTED. Returns if there is none. */
void index_fault_raise(void);

/*
 * Until index_fault_forget(), a crash of the process makes the next start rebuild the index in this directory. A
 * writer cannot be guarded, and may corrupt the heap long before the crash.
 */
void index_fault_watch(int dir);
void index_fault_forget(int dir);

#endif

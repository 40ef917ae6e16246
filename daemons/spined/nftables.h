/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Notification of changes to the nftables ruleset of this network namespace. */
#ifndef SPINED_NFTABLES_H
#define SPINED_NFTABLES_H

/* Returns a socket that becomes readable at each change, or -errno. The kernel loads nf_tables.ko for it. */
int nftables_subscribe(void);
/* Discards the waiting notifications. */
void nftables_drain(int fd);

#endif

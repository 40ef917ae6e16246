/* SPDX-License-Identifier: GPL-2.0-only */
/* Packets that wait in NFQUEUE. */
#ifndef OSNC_COMPAT_QUEUE_H
#define OSNC_COMPAT_QUEUE_H

struct net;

/* Drops all of a namespace. Both kernels export it, and declare it in no header that modules get. */
void nf_queue_nf_hook_drop(struct net *net);

#endif

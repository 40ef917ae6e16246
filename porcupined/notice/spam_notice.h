/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PORCUPINED_NOTICE_SPAM_NOTICE_H
#define PORCUPINED_NOTICE_SPAM_NOTICE_H

struct node;
struct rules;

/* Blocks. Notifies the postmaster, at most once a day, that the queue holds spam for an alias. A failure is logged. */
void spam_notice_send(struct node *node, const struct rules *rules);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The delivery of a notice, which runs the recipients' scripts and is therefore a task of the front "jobs". */
#ifndef PORCUPINED_FRONT_DELIVERY_NOTICE_POST_H
#define PORCUPINED_FRONT_DELIVERY_NOTICE_POST_H

#include "porcupined/link/notice.h"
#include "porcupined/node/node.h"

/* Blocks. Returns as notice_send(). */
int notice_post_run(struct node *node, const struct rules *rules, const struct notice_post *post);

#endif

/* SPDX-License-Identifier: GPL-2.0-only */
/* Labels the extensions that were installed before the first access policy, and the devices that they may use. */
#ifndef OSNC_SPINE_RELABEL_H
#define OSNC_SPINE_RELABEL_H

#include <linux/types.h>

/* The label request of one extension or device. Protected by spine_lock. */
struct spine_relabel {
	u32 question; /* 0: not sent yet */
	u32 sid;      /* the answer; 0: the daemon had no identifier left */
	bool answered;
	bool applied;
};

/* Sends label requests that are still unanswered. Call it whenever the daemon connects, without spine_lock. */
void spine_relabel_request(void);

/* Takes the daemon's answer; -ENOENT if @question is not one of these requests. Without spine_lock. */
int spine_relabel_answer(u32 question, u32 sid);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reports the loaded kernel modules that the active policy would let no subject load. Main thread only. */
#ifndef POLICYD_PRELOADED_H
#define POLICYD_PRELOADED_H

#include <jansson.h>

struct manager;
struct preloaded;

/* Returns 0 or -ENOMEM. */
int preloaded_start(struct manager *manager, struct preloaded **out);
void preloaded_stop(struct preloaded **preloaded);
/* Begins a check against the active policy. It ends in the background. */
void preloaded_check(struct preloaded *preloaded);
/* The names from the last check, as a new array. */
json_t *preloaded_refused(const struct preloaded *preloaded);

#endif

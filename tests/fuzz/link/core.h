/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The production core on threads of the fuzzer's process, with its accounts. Only the fronts are absent. */
#ifndef TESTS_FUZZ_LINK_CORE_H
#define TESTS_FUZZ_LINK_CORE_H

#include <jansson.h>

#include "porcupined/daemon/fronts/front.h"

/* The front's end of a link. */
struct core_link {
	int fd;
	uint64_t secret; /* of the tickets */
};

/* ---- core.c ---- */

/* Enters a network namespace of its own. The core stops when the process exits. */
void core_start(void);
/* The exit removes it. */
const char *core_directory(void);
/* Returns the answer to a control request, or NULL after a refusal. Takes over the request. */
json_t *core_ask(json_t *request);

/* ---- program.c ---- */

struct node *core_node(void);
/* Waits until the core has started such a front, and returns its link. */
struct core_link core_link_take(enum link_front kind);
/* Closes the link, and waits until the core has released the front. */
void core_link_close(enum link_front kind, int fd);
/* Sends LINK_READY. */
void core_link_greet(int fd);
/* Discards the orders for the front "search", which has no request of its own. */
void core_search_drain(void);

/* ---- accounts.c ---- */

/* Replaces the user and the owner, which inputs wear out, and sets their placeholders. */
void accounts_renew(void);
/* Aborts if a front has changed the third party's account or mail. */
void accounts_third_check(void);
/* Aborts if the bytes have the third party's mail, or the hash of any of the three passwords. */
void accounts_reply_check(const uint8_t *data, size_t size);
/* Keeps one task for the user waiting for the front "jobs". */
void accounts_tasks_start(void);
void accounts_tasks_stop(void);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mailing lists in the daemon. Design: Documentation/design/lists.md. */
#ifndef PORCUPINED_FRONT_DELIVERY_LIST_LIST_H
#define PORCUPINED_FRONT_DELIVERY_LIST_LIST_H

struct evhttp_request;
struct job;

/* Handles a message to a list, and returns 0 if its entry is gone. */
int list_job_run(struct job *job);

/* An HTTP callback of the main thread, for one-click unsubscription (RFC 8058). */
void unsubscribe_serve(struct evhttp_request *request, void *node);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A reload whose result the caller learns. Main thread only. */
#ifndef KEEL_SERVICE_RELOAD_H
#define KEEL_SERVICE_RELOAD_H

struct keel_buffer;
struct keel_service;

/* Does what SIGHUP does. Returns 0 with the names of changed settings that need a restart, or -errno with error. */
int keel_service_reload(struct keel_service *service, struct keel_buffer *names, struct keel_buffer *error);
/* For a daemon's reload(): gives the cause of the error that it is about to return. why may be NULL. */
void keel_service_refuse(struct keel_service *service, const char *why);

#endif

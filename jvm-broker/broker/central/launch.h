/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The launch request: resolves an application's JDK, JARs and class-data archive to digests, in one signed document. */
#ifndef JVM_BROKER_BROKER_CENTRAL_LAUNCH_H
#define JVM_BROKER_BROKER_CENTRAL_LAUNCH_H

#include "jvm-broker/broker/central/central.h"

/* Answers the request, now or later. If body has a class list, also starts to build the archive. */
void launch_serve(struct central *central, struct evhttp_request *request, json_t *body, const char *group);

#endif

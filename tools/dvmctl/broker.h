/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests to a broker's control socket. */
#ifndef DVMCTL_BROKER_H
#define DVMCTL_BROKER_H

#include <jansson.h>

#include "tools/dvmctl/command.h"

#define BROKER_TIMEOUT_SECONDS 30

/* Takes over the request. Returns the answer, or NULL if it is a refusal or was printed as JSON. Sets *status. */
json_t *broker_ask(const struct given *given, json_t *request, int *status);

#endif

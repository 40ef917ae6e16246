/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Output that the commands of central control share. */
#ifndef DVMCTL_CENTRAL_H
#define DVMCTL_CENTRAL_H

#include <jansson.h>

void time_print(json_int_t seconds);
/* The user, host, process, application, status and group, without a newline. */
void client_print(const json_t *client);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The links between hosts: process 1 relays each TCP connection, with latency, partitions and resets. */
#pragma once

#include <stdint.h>

/* Returns a descriptor that is readable when network_run() has work. */
int network_init(void);
/* Returns the time at which it must run again. */
uint64_t network_run(void);

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A hostile front's end of a session with another server. */
#ifndef TESTS_FAULT_HOSTILE_SESSION_H
#define TESTS_FAULT_HOSTILE_SESSION_H

#include <stdint.h>

/*
 * Serves the session's socket on a thread of its own, and never talks to the server. The recipient's name selects what it
 * does: "poison" crashes, "liar" reports a delivery before the body, and "nosy" writes the result of each request to
 * standard error.
 */
void hostile_session_start(int fd, uint64_t number);
void hostile_extraction_start(int fd);

#endif

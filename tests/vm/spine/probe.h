/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A request has the call, handle << 8 and packet offset << 16 in argument 0; then row, column, and length or value. */
#ifndef TESTS_SPINE_PROBE_H
#define TESTS_SPINE_PROBE_H

enum probe_call { PROBE_WRITE, PROBE_READ, PROBE_LOAD, PROBE_STORE, PROBE_NOTIFY, PROBE_IS_BOUND };

#define PROBE_READ_WRITE 0
#define PROBE_READ_ONLY 1

#endif

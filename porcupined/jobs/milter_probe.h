/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether a milter answers, for --check and for the probes of a running node. */
#ifndef PORCUPINED_JOBS_MILTER_PROBE_H
#define PORCUPINED_JOBS_MILTER_PROBE_H

#include "tools/lib/keel/preflight.h"

struct node_settings;

int milters_probe(const struct keel_preflight *check, const struct node_settings *s);

struct milter_socket;

/* Blocks. Returns 0, or as milter_socket_connect() or -EPROTO, with error. */
int milter_probe(const char *setting, const struct milter_socket *filter, uint64_t seconds, struct keel_buffer *error);

#endif

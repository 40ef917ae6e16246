/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef SPINED_METRICS_H
#define SPINED_METRICS_H

#include <jansson.h>

#include "tools/lib/keel/buffer.h"

/* extensions: of kernel_extensions(). status: of bypass_describe(). Appends Prometheus text. 0 or -errno. */
int metrics_write(const json_t *extensions, const json_t *status, struct keel_buffer *out);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the end of an xz stream, since libarchive fails on data after it. */
#ifndef JVM_BROKER_BROKER_XZ_H
#define JVM_BROKER_BROKER_XZ_H

#include <stddef.h>
#include <stdint.h>

#define XZ_HEADER_SIZE 12

/* The data must begin with a stream header. Returns len if the stream has no footer. Takes linear time. */
size_t xz_stream_size(const uint8_t *data, size_t len);

#endif

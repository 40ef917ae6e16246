/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The facts of a kernel module or BPF object file. */
#ifndef POLICYD_MODULE_IMAGE_H
#define POLICYD_MODULE_IMAGE_H

#include <jansson.h>

/*
 * Adds "kind" (module or bpf), "digest", "name", "signature" and "imports" to facts, and "sections" for a BPF object's
 * programs. The file may be compressed with xz or zstd. Returns NULL, or the cause of the failure.
 */
const char *image_describe(const char *path, json_t *facts);

#endif

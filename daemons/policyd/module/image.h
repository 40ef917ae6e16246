/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The facts of a kernel module or BPF object file. */
#ifndef POLICYD_MODULE_IMAGE_H
#define POLICYD_MODULE_IMAGE_H

#include <jansson.h>
#include <openssl/x509.h>
#include <stdbool.h>

#define IMAGE_DIGEST_SIZE 65 /* SHA-256 in hexadecimal, with the NUL */

/*
 * Adds "kind" (module or bpf), "digest", "name", "signature" and "imports" to facts, and "sections" for a BPF object's
 * programs. The file may be compressed with xz or zstd. Returns NULL, or the cause of the failure.
 */
const char *image_describe(const char *path, json_t *facts);
/* Whether the file is a module with a valid signature by the certificate's key; only then is digest set. */
bool image_is_signed_by(const char *path, X509 *certificate, char digest[IMAGE_DIGEST_SIZE]);

#endif

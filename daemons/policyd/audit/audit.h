/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Records that cannot be changed unnoticed: lines of JSON, each with its number and the SHA-256 of the line before and itself, and now and
 * then a checkpoint with an Ed25519 signature of that. Who has no key can cut off only what came after the last checkpoint.
 */
#ifndef POLICYD_AUDIT_H
#define POLICYD_AUDIT_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "tools/lib/keel/buffer.h"

#define AUDIT_HASH 32

struct audit;

/*
 * Goes on behind the last whole line of the file; what a crash left of another one is cut off. The private key is made if there is none
 * (PEM, mode 0600), and its public half beside it as KEY.pub. 0 or -errno with error.
 */
int audit_open(const char *path, const char *key, unsigned every, struct audit **out, struct keel_buffer *error);
/* Writes a last checkpoint. */
void audit_close(struct audit **audit);
/* event: an object without "n", "time" and "hash"; the reference is taken. A checkpoint follows every `every` records. 0 or -errno. */
int audit_write(struct audit *audit, json_t *event);
/* Signs what was written since the last one; nothing if that is nothing. 0 or -errno. */
int audit_checkpoint(struct audit *audit);
uint64_t audit_records(const struct audit *audit);
/* Changes whenever this writer continues the chain in a new or emptied file. */
uint64_t audit_file_start(const struct audit *audit);
/* Rotates the file once it has max_size bytes (0: never), and keeps that many archives, at least one. */
void audit_set_rotation(struct audit *audit, uint64_t max_size, unsigned keep);
/* Continues the chain under the file's name if another program has moved or emptied it. Returns 0 or -errno. */
int audit_follow(struct audit *audit);
/* Returns the paths of the archives that the file continues and then its own, as a new array. */
json_t *audit_files(const char *path);

struct audit_report {
	uint64_t records, checkpoints;
	uint64_t unsigned_records; /* after the last checkpoint */
	uint64_t first;            /* number of the first line; above 1 if earlier files were not read */
};

/*
 * Reads an array of paths, the oldest first, as one chain against the public key. 0; -EBADMSG with "path:line: why"; or
 * another -errno with error.
 */
int audit_verify(const json_t *paths, const char *public_key, struct audit_report *report, struct keel_buffer *error);

#endif

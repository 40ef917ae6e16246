/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Digests of what is served, as repositories have them beside a file. */
#ifndef JVM_BROKER_BROKER_DIGEST_H
#define JVM_BROKER_BROKER_DIGEST_H

#include <stddef.h>
#include <stdint.h>

#define DIGEST_MOST 64 /* octets of the longest */
#define DIGEST_SHA256_LEN 32

/* NAME, suffix of the file that holds it, octets, OpenSSL's function */
#define DIGESTS(X)                             \
	X(MD5, ".md5", 16, EVP_md5)            \
	X(SHA1, ".sha1", 20, EVP_sha1)         \
	X(SHA256, ".sha256", 32, EVP_sha256)   \
	X(SHA512, ".sha512", 64, EVP_sha512)

enum digest_kind {
#define X(name, suffix, len, function) DIGEST_##name,
	DIGESTS(X)
#undef X
		DIGEST_KINDS
};

struct digests {
	uint8_t of[DIGEST_KINDS][DIGEST_MOST];
};

/* The digests of one content, each computed when it is first needed. Zero it to begin. */
struct digest_memo {
	struct digests digests;
	unsigned known; /* a bit for each enum digest_kind */
};

/* ".sha1" */
const char *digest_suffix(enum digest_kind kind);
/* Computes one of them, unless it is known. 0 or -ENOMEM. */
int digest_one(const void *data, size_t len, enum digest_kind kind, struct digest_memo *memo);
/* The same for all. */
int digest_rest(const void *data, size_t len, struct digest_memo *memo);
/* All of them. 0 or -ENOMEM. */
int digest_all(const void *data, size_t len, struct digests *out);
/* SHA-256 alone */
void digest_sha256(const void *data, size_t len, uint8_t out[DIGEST_SHA256_LEN]);
/* The same for the first bytes of a file. Returns 0 or -errno. */
int digest_sha256_file(int fd, uint64_t len, uint8_t out[DIGEST_SHA256_LEN]);
/* One of them in lower-case hexadecimal with a NUL, in at most 2 * DIGEST_MOST + 1 bytes. */
void digest_text_of(const struct digests *digests, enum digest_kind kind, char *out);

#endif

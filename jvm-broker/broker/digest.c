// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/digest.h"

#include <errno.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <sys/mman.h>

#include "tools/lib/keel/number.h"

static const struct {
	const char *suffix;
	size_t len;
	const EVP_MD *(*function)(void);
} rows[] = {
#define X(name, suffix, len, function) { suffix, len, function },
	DIGESTS(X)
#undef X
};

const char *digest_suffix(enum digest_kind kind)
{
	return rows[kind].suffix;
}

int digest_one(const void *data, size_t len, enum digest_kind kind, struct digest_memo *memo)
{
	if (memo->known >> kind & 1)
		return 0;
	if (!EVP_Digest(data, len, memo->digests.of[kind], NULL, rows[kind].function(), NULL))
		return -ENOMEM;
	memo->known |= 1u << kind;
	return 0;
}

int digest_rest(const void *data, size_t len, struct digest_memo *memo)
{
	for (enum digest_kind kind = 0; kind < DIGEST_KINDS; kind++)
		if (digest_one(data, len, kind, memo))
			return -ENOMEM;
	return 0;
}

int digest_all(const void *data, size_t len, struct digests *out)
{
	struct digest_memo memo = { 0 };
	const int ret = digest_rest(data, len, &memo);

	if (!ret)
		*out = memo.digests;
	return ret;
}

void digest_sha256(const void *data, size_t len, uint8_t out[DIGEST_SHA256_LEN])
{
	SHA256(data, len, out);
}

int digest_sha256_file(int fd, uint64_t len, uint8_t out[DIGEST_SHA256_LEN])
{
	void *data;

	if (!len) {
		digest_sha256("", 0, out);
		return 0;
	}
	data = mmap(NULL, len, PROT_READ, MAP_PRIVATE, fd, 0);
	if (data == MAP_FAILED)
		return -errno;
	digest_sha256(data, len, out);
	munmap(data, len);
	return 0;
}

void digest_text_of(const struct digests *digests, enum digest_kind kind, char *out)
{
	keel_hex_encode(digests->of[kind], rows[kind].len, out);
}

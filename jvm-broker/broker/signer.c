// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/signer.h"

#include <errno.h>
#include <openssl/cms.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/key_pair.h"

struct signer {
	struct keel_key_pair pair;
	struct keel_buffer pem;
	uint8_t digest[DIGEST_SHA256_LEN];
};

static void free_bio(BIO **bio)
{
	BIO_free(*bio);
}

static void free_cms(CMS_ContentInfo **cms)
{
	CMS_ContentInfo_free(*cms);
}

void signer_free(struct signer **at)
{
	struct signer *s = keel_take(*at);

	if (!s)
		return;
	keel_key_pair_free(&s->pair);
	keel_buffer_free(&s->pem);
	free(s);
}

static int keep_pem(struct signer *s)
{
	KEEL_CLEANUP(free_bio) BIO *bio = BIO_new(BIO_s_mem());
	char *text;
	long len;

	if (!bio || !PEM_write_bio_X509(bio, s->pair.certificate) ||
	    !X509_digest(s->pair.certificate, EVP_sha256(), s->digest, NULL))
		return -ENOMEM;
	len = BIO_get_mem_data(bio, &text);
	return keel_buffer_append(&s->pem, text, (size_t)len);
}

static int load(struct signer *s, const char *certificate, const char *key, struct keel_buffer *error)
{
	const int ret = keel_key_pair_load("signing", certificate, key, &s->pair, error);

	if (ret)
		return ret;
	if (EVP_PKEY_base_id(s->pair.key) != EVP_PKEY_RSA) {
		/* of other keys the same jar would have another signature each time, and so another digest */
		keel_buffer_printf(error, "signing.key: %s is not an RSA key", key);
		return -EINVAL;
	}
	return keep_pem(s);
}

int signer_new(const char *certificate, const char *key, struct signer **out, struct keel_buffer *error)
{
	struct signer *s = calloc(1, sizeof(*s));
	int ret;

	if (!s)
		return -ENOMEM;
	keel_buffer_init(&s->pem, 0);
	ret = load(s, certificate, key, error);
	ERR_clear_error();
	if (ret)
		signer_free(&s);
	else
		*out = s;
	return ret;
}

int signer_sign(const struct signer *s, const uint8_t *octets, size_t len, struct keel_buffer *out)
{
	/* no attributes: there would be a time among them */
	const unsigned flags = CMS_BINARY | CMS_DETACHED | CMS_NOATTR | CMS_NOSMIMECAP;
	KEEL_CLEANUP(free_bio) BIO *bio = BIO_new_mem_buf(octets, (int)len);
	KEEL_CLEANUP(free_cms) CMS_ContentInfo *cms = CMS_sign(NULL, NULL, s->pair.chain, NULL, flags | CMS_PARTIAL);
	unsigned char *der = NULL;
	int n;

	if (!bio || !cms || !CMS_add1_signer(cms, s->pair.certificate, s->pair.key, EVP_sha256(), flags) ||
	    !CMS_final(cms, bio, NULL, flags) || (n = i2d_CMS_ContentInfo(cms, &der)) <= 0) {
		ERR_clear_error();
		return -EIO;
	}
	keel_buffer_append(out, der, (size_t)n);
	OPENSSL_free(der);
	return out->failed;
}

const uint8_t *signer_digest(const struct signer *s)
{
	return s->digest;
}

const struct keel_buffer *signer_certificate(const struct signer *s)
{
	return &s->pem;
}

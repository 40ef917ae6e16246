// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/transport/credentials.h"

#include <errno.h>
#include <inttypes.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <stdlib.h>

#include "tools/lib/keel/number.h"

#define DAY ((time_t)86400)
#define CA_DAYS 36500
#define NODE_PREFIX "porcupine node "

struct certificate_request {
	const char *name;
	EVP_PKEY *key;
	const X509 *issuer; /* NULL: a CA, signed by itself */
	EVP_PKEY *issuer_key;
	int days;
	time_t now;
};

void peer_credentials_free(struct peer_credentials *credentials)
{
	EVP_PKEY_free(credentials->ca_key);
	EVP_PKEY_free(credentials->key);
	X509_free(credentials->ca);
	X509_free(credentials->certificate);
	*credentials = (struct peer_credentials){ 0 };
}

static bool certificate_constrain(X509 *certificate, bool ca)
{
	X509_EXTENSION *extension =
		X509V3_EXT_conf_nid(NULL, NULL, NID_basic_constraints, ca ? "critical,CA:TRUE" : "critical,CA:FALSE");
	const bool added = extension && X509_add_ext(certificate, extension, -1);

	X509_EXTENSION_free(extension);
	return added;
}

/* A node's is valid from the day before, for peers whose clocks are behind. A CA's outlasts any wrong clock. */
static X509 *certificate_sign(struct certificate_request *request)
{
	const time_t start = request->issuer ? request->now - DAY : 0;
	X509 *certificate = X509_new();
	uint64_t serial;

	if (certificate && RAND_bytes((unsigned char *)&serial, sizeof(serial)) == 1 &&
	    X509_set_version(certificate, X509_VERSION_3) &&
	    ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), serial | 1) &&
	    X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "CN", MBSTRING_ASC,
				       (const unsigned char *)request->name, -1, -1, 0) &&
	    X509_set_issuer_name(certificate, X509_get_subject_name(request->issuer ? request->issuer : certificate)) &&
	    ASN1_TIME_set(X509_getm_notBefore(certificate), start) &&
	    X509_time_adj_ex(X509_getm_notAfter(certificate), request->days, 0, &request->now) &&
	    X509_set_pubkey(certificate, request->key) && certificate_constrain(certificate, !request->issuer) &&
	    X509_sign(certificate, request->issuer_key, EVP_sha256()))
		return certificate;
	X509_free(certificate);
	return NULL;
}

int peer_credentials_create_key(struct peer_credentials *credentials)
{
	credentials->key = EVP_EC_gen("P-256");
	return credentials->key ? 0 : -ENOMEM;
}

int peer_credentials_create_ca(struct peer_credentials *credentials, time_t now)
{
	uint8_t digest[PEER_DIGEST_SIZE];
	uint64_t label;
	char name[64];

	credentials->ca_key = EVP_EC_gen("P-256");
	if (!credentials->ca_key || !peer_key_digest(credentials->ca_key, digest))
		return -ENOMEM;
	memcpy(&label, digest, sizeof(label));
	snprintf(name, sizeof(name), "porcupine cluster %016" PRIx64, be64toh(label));
	credentials->ca = certificate_sign(
		&(struct certificate_request){ name, credentials->ca_key, NULL, credentials->ca_key, CA_DAYS, now });
	return credentials->ca ? 0 : -ENOMEM;
}

int peer_credentials_issue(struct peer_credentials *credentials, uint64_t id, time_t now)
{
	char name[64];
	X509 *certificate;

	snprintf(name, sizeof(name), NODE_PREFIX "%" PRIu64, id);
	certificate = certificate_sign(&(struct certificate_request){
		name, credentials->key, credentials->ca, credentials->ca_key, PEER_CERTIFICATE_DAYS, now });
	if (!certificate)
		return -ENOMEM;
	X509_free(credentials->certificate);
	credentials->certificate = certificate;
	return 0;
}

bool peer_credentials_need_renewal(const struct peer_credentials *credentials, time_t now)
{
	time_t horizon = now + (PEER_CERTIFICATE_DAYS - PEER_RENEWAL_DAYS) * DAY;

	return X509_cmp_time(X509_get0_notBefore(credentials->certificate), &now) >= 0 ||
	       X509_cmp_time(X509_get0_notAfter(credentials->certificate), &horizon) <= 0;
}

int peer_credentials_encode(const struct peer_credentials *credentials, enum peer_pem which, struct keel_buffer *out)
{
	const EVP_PKEY *key = which == PEER_PEM_KEY ? credentials->key : credentials->ca_key;
	const X509 *certificate = which == PEER_PEM_CA ? credentials->ca : credentials->certificate;
	const bool is_key = which == PEER_PEM_KEY || which == PEER_PEM_CA_KEY;
	BIO *bio = BIO_new(BIO_s_secmem());
	int err = -ENOMEM;

	if (bio && (is_key ? PEM_write_bio_PrivateKey(bio, key, NULL, NULL, 0, NULL, NULL)
			   : PEM_write_bio_X509(bio, certificate))) {
		char *text;
		const long len = BIO_get_mem_data(bio, &text);

		err = keel_buffer_append(out, text, (size_t)len);
	}
	BIO_free(bio);
	return err;
}

int peer_credentials_decode(struct peer_credentials *credentials, enum peer_pem which, const void *data, size_t len)
{
	EVP_PKEY **key = which == PEER_PEM_KEY ? &credentials->key : &credentials->ca_key;
	X509 **certificate = which == PEER_PEM_CA ? &credentials->ca : &credentials->certificate;
	BIO *bio = len && len <= INT_MAX ? BIO_new_mem_buf(data, (int)len) : NULL;
	static char no_password[] = "";
	bool decoded;

	if (which == PEER_PEM_KEY || which == PEER_PEM_CA_KEY)
		decoded = bio && PEM_read_bio_PrivateKey(bio, key, NULL, no_password);
	else
		decoded = bio && PEM_read_bio_X509(bio, certificate, NULL, no_password);
	BIO_free(bio);
	return decoded ? 0 : -EBADMSG;
}

uint64_t peer_certificate_id(const X509 *certificate)
{
	char name[64];
	uint64_t id;

	if (X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name, sizeof(name)) < 0 ||
	    strncmp(name, NODE_PREFIX, strlen(NODE_PREFIX)) != 0)
		return 0;
	return keel_number_parse(name + strlen(NODE_PREFIX), KEEL_DECIMAL, UINT64_MAX, &id) ? 0 : id;
}

bool peer_key_digest(const EVP_PKEY *key, uint8_t digest[PEER_DIGEST_SIZE])
{
	unsigned char *encoding = NULL;
	const int len = key ? i2d_PUBKEY(key, &encoding) : 0;
	const bool digested = len > 0 && EVP_Digest(encoding, (size_t)len, digest, NULL, EVP_sha256(), NULL);

	OPENSSL_free(encoding);
	return digested;
}

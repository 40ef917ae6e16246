// SPDX-License-Identifier: GPL-2.0-or-later
/* The stored form of a hash is its text with the name of its scheme, which a string that begins with '$' does not need. */
#define OPENSSL_SUPPRESS_DEPRECATED /* CRAM-MD5 stores the inner state of MD5, which EVP does not expose */
#include "porcupined/account/scheme.h"

#include <argon2.h>
#include <errno.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/md5.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define ROUNDS_MAX 10000000ul
#define ARGON2_KIB_MAX (1ul << 20)
#define ARGON2_PASSES_MAX 64ul
#define ARGON2_LANES_MAX 64ul

enum encoding { ENCODING_DEFAULT, ENCODING_BASE64, ENCODING_HEX };

struct hash {
	const struct scheme *scheme;
	enum encoding encoding;
	const char *data; /* after the scheme's name */
};

struct scheme {
	const char *name;
	/* Returns as scheme_verify(). Without a password, it only validates the hash. */
	int (*verify)(const struct hash *hash, const char *password);
	const EVP_MD *(*digest)(void);
	bool salted;
};

struct bytes {
	uint8_t data[PASSWORD_HASH_MAX];
	size_t len;
};

static int bytes_decode(struct bytes *out, const char *text, size_t n, enum encoding encoding)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer decoded = { 0 };
	int ret;

	if (!n || n >= sizeof(out->data))
		return -EINVAL;
	if (encoding == ENCODING_HEX) { /* the end of the text */
		if (strspn(text, "0123456789abcdefABCDEF") != n)
			return -EINVAL;
		return OPENSSL_hexstr2buf_ex(out->data, sizeof(out->data), &out->len, text, '\0') ? 0 : -EINVAL;
	}
	ret = keel_base64_read(text, n, &decoded);
	if (ret)
		return ret;
	memcpy(out->data, decoded.data, decoded.len);
	out->len = decoded.len;
	return 0;
}

/* Reads "NAME" and a number from 1 to max, followed by the character end. */
static bool number_read(const char **at, const char *name, unsigned long max, char end, unsigned long *out)
{
	const size_t n = strlen(name);
	const char *rest;
	uint64_t value;

	if (strncmp(*at, name, n) != 0 || (*at)[n] < '1' || (*at)[n] > '9')
		return false;
	rest = *at + n;
	if (keel_number_read(&rest, KEEL_DECIMAL, max, &value) || *rest != end)
		return false;
	*out = value;
	*at = rest + 1;
	return true;
}

/* The digest of the password and the salt, then the salt. */
static int digest_verify(const struct hash *hash, const char *password)
{
	const struct scheme *scheme = hash->scheme;
	const size_t size = (size_t)EVP_MD_get_size(scheme->digest()), n = strlen(hash->data);
	const bool hex = hash->encoding ? hash->encoding == ENCODING_HEX : !scheme->salted && n == 2 * size;
	uint8_t result[EVP_MAX_MD_SIZE];
	struct bytes stored;
	EVP_MD_CTX *context;
	int ret = bytes_decode(&stored, hash->data, n, hex ? ENCODING_HEX : ENCODING_BASE64);

	if (!ret && (scheme->salted ? stored.len <= size : stored.len != size))
		ret = -EINVAL;
	if (ret || !password)
		return ret;
	context = EVP_MD_CTX_new();
	if (!context || !EVP_DigestInit_ex(context, scheme->digest(), NULL) ||
	    !EVP_DigestUpdate(context, password, strlen(password)) ||
	    !EVP_DigestUpdate(context, stored.data + size, stored.len - size) ||
	    !EVP_DigestFinal_ex(context, result, NULL))
		ret = -ENOMEM;
	else if (CRYPTO_memcmp(result, stored.data, size))
		ret = -EACCES;
	EVP_MD_CTX_free(context);
	return ret;
}

static int crypt_verify(const struct hash *hash, const char *password)
{
	return password ? crypt_hash_verify(hash->data, password) : crypt_hash_check(hash->data);
}

static int md5_verify(const struct hash *hash, const char *password)
{
	return (*hash->data == '$' ? crypt_verify : digest_verify)(hash, password);
}

/* "$argon2id$v=19$m=KIB,t=PASSES,p=LANES$SALT$TAG", in base64 without padding. */
static int argon_verify(const struct hash *hash, const char *password)
{
	static const char base64[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
	const bool id = !strncmp(hash->data, "$argon2id$", 10);
	unsigned long version, kib, passes, lanes;
	const char *at = hash->data;
	size_t salt, tag;

	if (!id && strncmp(at, "$argon2i$", 9) != 0)
		return -EINVAL;
	at += id ? 10 : 9;
	if (!number_read(&at, "v=", ARGON2_VERSION_NUMBER, '$', &version) ||
	    !number_read(&at, "m=", ARGON2_KIB_MAX, ',', &kib) ||
	    !number_read(&at, "t=", ARGON2_PASSES_MAX, ',', &passes) ||
	    !number_read(&at, "p=", ARGON2_LANES_MAX, '$', &lanes) || kib < 8 * lanes)
		return -EINVAL;
	salt = strspn(at, base64);
	if (salt < 11 || salt % 4 == 1 || at[salt] != '$')
		return -EINVAL;
	at += salt + 1;
	tag = strspn(at, base64);
	/* The format allows any length, so only the usual 16, 32 and 64 bytes tell a whole tag from a truncated one. */
	if (at[tag] || (tag != 22 && tag != 43 && tag != 86))
		return -EINVAL;
	switch (password ? argon2_verify(hash->data, password, strlen(password), id ? Argon2_id : Argon2_i)
			 : ARGON2_OK) {
	case ARGON2_OK:
		return 0;
	case ARGON2_VERIFY_MISMATCH:
		return -EACCES;
	case ARGON2_MEMORY_ALLOCATION_ERROR:
	case ARGON2_THREAD_FAIL:
		return -ENOMEM;
	default:
		return -EINVAL;
	}
}

static bool key_derive(const struct hash *hash, const char *password, const void *salt, size_t n, unsigned long rounds,
		       uint8_t key[EVP_MAX_MD_SIZE])
{
	const EVP_MD *digest = hash->scheme->digest();

	return PKCS5_PBKDF2_HMAC(password, (int)strlen(password), salt, (int)n, (int)rounds, digest,
				 EVP_MD_get_size(digest), key);
}

/* "$1$SALT$ROUNDS$KEY", with the key in hexadecimal. */
static int pbkdf2_verify(const struct hash *hash, const char *password)
{
	const char *at = strncmp(hash->data, "$1$", 3) ? NULL : strchr(hash->data + 3, '$');
	const size_t salt = at ? (size_t)(at - hash->data) - 3 : 0;
	uint8_t key[EVP_MAX_MD_SIZE];
	unsigned long rounds;
	struct bytes stored;

	if (!at || !number_read(&at, "$", ROUNDS_MAX, '$', &rounds) ||
	    bytes_decode(&stored, at, strlen(at), ENCODING_HEX) ||
	    stored.len != (size_t)EVP_MD_get_size(hash->scheme->digest()))
		return -EINVAL;
	if (!password)
		return 0;
	if (!key_derive(hash, password, hash->data + 3, salt, rounds, key))
		return -ENOMEM;
	return CRYPTO_memcmp(key, stored.data, stored.len) ? -EACCES : 0;
}

/* "ROUNDS,SALT,StoredKey,ServerKey" in base64 (RFC 5802 3). The ServerKey suffices for a comparison. */
static int scram_verify(const struct hash *hash, const char *password)
{
	static const uint8_t label[] = "Server Key";
	const int size = EVP_MD_get_size(hash->scheme->digest());
	uint8_t key[EVP_MAX_MD_SIZE], result[EVP_MAX_MD_SIZE];
	const char *at = hash->data;
	struct bytes fields[3];
	unsigned long rounds;
	bool derived;

	if (!number_read(&at, "", ROUNDS_MAX, ',', &rounds))
		return -EINVAL;
	for (size_t i = 0; i < KEEL_COUNT(fields); i++) {
		const size_t n = strcspn(at, ",");
		const int ret = bytes_decode(&fields[i], at, n, ENCODING_BASE64);

		if (ret || (i && fields[i].len != (size_t)size) || !at[n] != (i == KEEL_COUNT(fields) - 1))
			return ret ? ret : -EINVAL;
		at += n + 1;
	}
	if (!password)
		return 0;
	derived = key_derive(hash, password, fields[0].data, fields[0].len, rounds, key) &&
		  HMAC(hash->scheme->digest(), key, size, label, sizeof(label) - 1, result, NULL);
	password_wipe(key, sizeof(key));
	return !derived ? -ENOMEM : CRYPTO_memcmp(result, fields[2].data, (size_t)size) ? -EACCES : 0;
}

/* The state of MD5 after HMAC's outer key block, then after its inner one (RFC 2195 2). */
static int cram_verify(const struct hash *hash, const char *password)
{
	uint8_t block[MD5_CBLOCK] = { 0 };
	uint32_t states[2][4];
	struct bytes stored;
	MD5_CTX md5;

	if (bytes_decode(&stored, hash->data, strlen(hash->data), ENCODING_HEX) || stored.len != sizeof(states))
		return -EINVAL;
	if (!password)
		return 0;
	if (strlen(password) > sizeof(block))
		MD5((const uint8_t *)password, strlen(password), block);
	else
		memcpy(block, password, strnlen(password, sizeof(block)));
	for (size_t i = 0; i < KEEL_COUNT(states); i++) {
		for (size_t k = 0; k < sizeof(block); k++)
			block[k] ^= i ? 0x5c ^ 0x36 : 0x5c;
		MD5_Init(&md5);
		MD5_Transform(&md5, block);
		memcpy(states[i], (uint32_t[]){ htole32(md5.A), htole32(md5.B), htole32(md5.C), htole32(md5.D) },
		       sizeof(states[i]));
	}
	password_wipe(block, sizeof(block));
	return CRYPTO_memcmp(states, stored.data, sizeof(states)) ? -EACCES : 0;
}

/* Schemes without verify() hold the password itself, and are never stored. */
static const struct scheme schemes[] = {
	{ "CRYPT", crypt_verify },
	{ "DES-CRYPT", crypt_verify },
	{ "MD5-CRYPT", crypt_verify },
	{ "SHA256-CRYPT", crypt_verify },
	{ "SHA512-CRYPT", crypt_verify },
	{ "BLF-CRYPT", crypt_verify },
	{ "ARGON2", argon_verify },
	{ "ARGON2I", argon_verify },
	{ "ARGON2ID", argon_verify },
	{ "PBKDF2", pbkdf2_verify, EVP_sha1 },
	{ "SCRAM-SHA-1", scram_verify, EVP_sha1 },
	{ "SCRAM-SHA-256", scram_verify, EVP_sha256 },
	{ "CRAM-MD5", cram_verify, EVP_md5 },
	{ "HMAC-MD5", cram_verify, EVP_md5 },
	{ "MD5", md5_verify, EVP_md5 },
	{ "PLAIN-MD5", digest_verify, EVP_md5 },
	{ "LDAP-MD5", digest_verify, EVP_md5 },
	{ "SHA", digest_verify, EVP_sha1 },
	{ "SHA1", digest_verify, EVP_sha1 },
	{ "SHA256", digest_verify, EVP_sha256 },
	{ "SHA512", digest_verify, EVP_sha512 },
	{ "SMD5", digest_verify, EVP_md5, true },
	{ "SSHA", digest_verify, EVP_sha1, true },
	{ "SSHA256", digest_verify, EVP_sha256, true },
	{ "SSHA512", digest_verify, EVP_sha512, true },
	{ "PLAIN" },
	{ "CLEAR" },
	{ "CLEARTEXT" },
};

static bool word_is(const char *text, size_t n, const char *word)
{
	return strlen(word) == n && !strncasecmp(text, word, n);
}

/* Splits "{SCHEME.ENCODING}data". Returns 0, or -ENOTSUP. */
static int hash_parse(const char *text, struct hash *out)
{
	const char *end = *text == '{' ? strchr(text, '}') : NULL;
	const char *name = end ? text + 1 : strncmp(text, "$argon2", 7) ? "CRYPT}" : "ARGON2}";
	const size_t len = strcspn(name, ".}"), suffix = strcspn(name + len, "}");

	*out = (struct hash){ .data = end ? end + 1 : text };
	if (word_is(name + len, suffix, ".hex"))
		out->encoding = ENCODING_HEX;
	else if (word_is(name + len, suffix, ".b64") || word_is(name + len, suffix, ".base64"))
		out->encoding = ENCODING_BASE64;
	for (size_t i = 0; i < KEEL_COUNT(schemes); i++)
		if (word_is(name, len, schemes[i].name))
			out->scheme = &schemes[i];
	return !out->scheme || (suffix && (!out->encoding || out->scheme->verify != digest_verify)) ? -ENOTSUP : 0;
}

int scheme_verify(const char *text, const char *password, bool *fast)
{
	struct hash hash;

	*fast = true;
	if ((*text != '$' && *text != '{') || hash_parse(text, &hash) || !hash.scheme->verify)
		return -EINVAL;
	*fast = *text != '$' || !strncmp(text, "$1$", 3) || !strncmp(text, "$3$", 3);
	return hash.scheme->verify(&hash, password);
}

int password_import(const char *text, unsigned cost, char out[PASSWORD_HASH_MAX])
{
	struct hash hash;
	int ret = hash_parse(text, &hash);

	if (ret)
		return ret;
	if (!hash.scheme->verify)
		return password_hash(hash.data, cost, out);
	/* A bare DES string cannot be told from a password that was given by mistake. */
	if (*text != '$' && *text != '{')
		return -EINVAL;
	ret = hash.scheme->verify(&hash, NULL);
	if (*hash.data == '$' && hash.scheme->verify != pbkdf2_verify)
		text = hash.data;
	if (!ret && strlen(text) >= PASSWORD_HASH_MAX)
		ret = -EINVAL;
	if (!ret)
		strcpy(out, text);
	return ret;
}

const char *password_import_strerror(int error)
{
	if (error == -ENOTSUP)
		return "the hash has an unsupported scheme; porcupinectl(1) lists the supported ones";
	if (error == -EINVAL)
		return "the hash is damaged or incomplete, lacks its {SCHEME}, or needs too much time or memory";
	return strerror(-error);
}

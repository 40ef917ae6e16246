// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The local-parts are SRS0=HASH=DAY=DOMAIN=LOCAL and, for a sender that another forwarder has rewritten,
 * SRS1=HASH=FORWARDER=REST, where REST follows "SRS0" in the first forwarder's address. Servers may change their case.
 */
#include "porcupined/store/local/srs.h"

#include <errno.h>
#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <stdio.h>
#include <strings.h>

#include "porcupined/mail/value/address.h"
#include "porcupined/mail/value/srs_version.h"
#include "tools/lib/keel/cleanup.h"

#define PREFIX_LEN 5 /* "SRS0=" */
#define HASH_LEN 8   /* digits of 5 bits */
#define DAY_CYCLE 1024u

static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

static char ascii_upper(char octet)
{
	return octet >= 'a' && octet <= 'z' ? (char)(octet - 'a' + 'A') : octet;
}

int srs_secret_generate(char out[SRS_SECRET_SIZE])
{
	uint8_t bytes[SRS_SECRET_SIZE - 1];

	if (RAND_bytes(bytes, sizeof(bytes)) != 1)
		return -EIO;
	for (size_t i = 0; i < sizeof(bytes); i++)
		out[i] = digits[bytes[i] & 31];
	out[sizeof(bytes)] = '\0';
	return 0;
}

/* Covers the version digit and the text behind the hash. */
static int srs_hash(const char *secret, char version, const char *text, char out[HASH_LEN])
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer input = { 0 };
	uint8_t mac[EVP_MAX_MD_SIZE];

	keel_buffer_putc(&input, (uint8_t)version);
	for (; *text; text++)
		keel_buffer_putc(&input, (uint8_t)ascii_upper(*text));
	if (input.failed || !HMAC(EVP_sha256(), secret, (int)strlen(secret), input.data, input.len, mac, NULL))
		return -ENOMEM;
	for (size_t i = 0; i < HASH_LEN; i++)
		out[i] = digits[mac[i] & 31];
	return 0;
}

/* For an SRS1 sender, returns the text from FORWARDER on, provided that this is a host name. */
static const char *srs_first_hop(const char *sender, const char *at)
{
	const char *hop = memchr(sender + PREFIX_LEN, '=', (size_t)(at - sender) - PREFIX_LEN);
	const char *end = hop ? memchr(hop + 1, '=', (size_t)(at - hop) - 1) : NULL;
	char text[256], domain[256];

	if (!end || (size_t)(end - hop) > sizeof(text))
		return NULL;
	snprintf(text, sizeof(text), "%.*s", (int)(end - hop - 1), hop + 1);
	return address_domain(text, domain) ? NULL : hop + 1;
}

int srs_forward(const char *secret, uint64_t now, const char *sender, const char *domain, struct keel_buffer *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const uint64_t day = now / 86400 % DAY_CYCLE;
	const char *at = strrchr(sender, '@'), *hop, *origin;
	char ascii[256], hash[HASH_LEN], version = '1';
	int ret;

	if (!at)
		return -EINVAL;
	origin = address_domain(at + 1, ascii) ? at + 1 : ascii;
	hop = srs_version(sender) == '1' ? srs_first_hop(sender, at) : NULL;
	if (hop) {
		keel_buffer_append(&text, hop, (size_t)(at - hop));
	} else if (srs_version(sender) == '0') {
		keel_buffer_printf(&text, "%s=%.*s", origin, (int)(at - sender - 4), sender + 4);
	} else {
		version = '0';
		keel_buffer_printf(&text, "%c%c=%s=%.*s", digits[day >> 5], digits[day & 31], origin,
				   (int)(at - sender), sender);
	}
	if (text.failed || !keel_buffer_text(&text))
		return -ENOMEM;
	ret = srs_hash(secret, version, (const char *)text.data, hash);
	return ret ? ret
		   : keel_buffer_printf(out, "SRS%c=%.*s=%s@%s", version, HASH_LEN, hash, (const char *)text.data,
					domain);
}

/* A node whose clock is ahead may have written tomorrow. */
static bool srs_day_is_valid(const char *text, uint64_t now)
{
	const char *high = text[0] ? strchr(digits, ascii_upper(text[0])) : NULL;
	const char *low = high && text[1] ? strchr(digits, ascii_upper(text[1])) : NULL;

	return low && text[2] == '=' &&
	       (now / 86400 + 1 - (uint64_t)((high - digits) * 32 + (low - digits))) % DAY_CYCLE <= SRS_DAYS + 1;
}

int srs_reverse(const char *secret, uint64_t now, const char *local, struct keel_buffer *out)
{
	const char version = srs_version(local), *text, *rest;
	char given[HASH_LEN], hash[HASH_LEN];
	int ret;

	if (!version || strlen(local) <= PREFIX_LEN + HASH_LEN || local[PREFIX_LEN + HASH_LEN] != '=')
		return -EINVAL;
	text = local + PREFIX_LEN + HASH_LEN + 1;
	ret = srs_hash(secret, version, text, hash);
	if (ret)
		return ret;
	for (size_t i = 0; i < HASH_LEN; i++)
		given[i] = ascii_upper(local[PREFIX_LEN + i]);
	if (CRYPTO_memcmp(given, hash, HASH_LEN) || (version == '0' && !srs_day_is_valid(text, now)))
		return -EINVAL;
	text += version == '0' ? 3 : 0;
	rest = strchr(text, '=');
	if (!rest)
		return -EINVAL;
	return keel_buffer_printf(out, "%s%s@%.*s", version == '0' ? "" : "SRS0", rest + 1, (int)(rest - text), text);
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/wire/wire.h"

#include <openssl/crypto.h>
#include <openssl/sha.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tools/lib/keel/buffer.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

char *wire_printf(const char *format, ...)
{
	va_list arguments;
	char *text;

	va_start(arguments, format);
	if (vasprintf(&text, format, arguments) < 0)
		abort();
	va_end(arguments);
	return text;
}

const char *wire_text(const json_t *object, const char *key)
{
	return json_string_value(json_object_get(object, key)) ?: "";
}

json_int_t wire_number(const json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

/* The length of the printable character at text; 0 for a control character or malformed UTF-8 (RFC 3629). */
static size_t character_length(const unsigned char *text)
{
	static const uint32_t least[] = { 0, 0x20, 0xa0, 0x800, 0x10000 };
	const size_t len = *text < 0x80 ? 1 : *text < 0xc0 ? 0 : *text < 0xe0 ? 2 : *text < 0xf0 ? 3 : 4;
	uint32_t code = len == 1 ? *text : *text & (0xffu >> len);

	for (size_t i = 1; i < len; i++) {
		if ((text[i] & 0xc0) != 0x80)
			return 0;
		code = code << 6 | (text[i] & 0x3f);
	}
	if (code < least[len] || code == 0x7f || code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff))
		return 0;
	/* line separators and bidirectional overrides would rearrange the text around them */
	return (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069) ? 0 : len;
}

json_t *wire_printable(const char *text, size_t max)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out = { 0 };

	while (*text && out.len < max && !out.failed) {
		const size_t len = character_length((const unsigned char *)text);

		if (len)
			keel_buffer_append(&out, text, len);
		else
			keel_buffer_printf(&out, "\\x%02x", (unsigned char)*text);
		text += len ?: 1;
	}
	if (*text)
		keel_buffer_puts(&out, "...");
	return json_string(keel_buffer_text(&out));
}

bool wire_is_hex(const char *text, size_t size)
{
	return strspn(text, "0123456789abcdef") == size - 1 && !text[size - 1];
}

void wire_sha256(const void *data, size_t len, char out[WIRE_SHA256_SIZE])
{
	unsigned char digest[SHA256_DIGEST_LENGTH];

	keel_hex_encode(SHA256(data, len, digest), sizeof(digest), out);
}

void wire_launch_digest(const json_t *request, char out[WIRE_SHA256_SIZE])
{
	WIRE_AUTO_JSON json_t *subject = json_pack("[s, I, O?]", wire_text(request, "jdk"),
						   wire_number(request, "class_path"),
						   json_object_get(request, "files"));
	KEEL_AUTO_FREE char *text = json_dumps(subject, JSON_COMPACT);

	if (!text)
		abort();
	wire_sha256(text, strlen(text), out);
}

const char *wire_nested_find(json_t *nested, const json_t *revoked)
{
	const char *upstream;
	json_t *archive;

	json_object_foreach(nested, upstream, archive)
		if (json_object_get(revoked, upstream) || json_object_get(revoked, wire_text(archive, "sha256")))
			return upstream;
	return NULL;
}

json_int_t wire_policy_serial(const json_t *state)
{
	return wire_number(state, "policy_serial") ?: wire_number(state, "serial");
}

const char *wire_mode(const json_t *state)
{
	return json_is_true(json_object_get(state, "learn")) ? "learn" : wire_text(state, "mode");
}

void wire_random(char out[WIRE_RANDOM_SIZE])
{
	unsigned char bytes[WIRE_RANDOM_SIZE / 2];

	if (getentropy(bytes, sizeof(bytes)))
		abort();
	keel_hex_encode(bytes, sizeof(bytes), out);
}

bool wire_secret_equal(const char *a, const char *b)
{
	return strlen(a) == strlen(b) && !CRYPTO_memcmp(a, b, strlen(a));
}

bool wire_is_wildcard(const char *element)
{
	const char *slash = strrchr(element, '/');

	return !strcmp(slash ? slash + 1 : element, "*");
}

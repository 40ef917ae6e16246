// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/sasl.h"

#include <errno.h>
#include <strings.h>

#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/credential.h"
#include "tools/lib/keel/utf8.h"

#define SEPARATOR '\x01'
#define SCHEME "Bearer "

enum keel_sasl_mechanism keel_sasl_find(const void *name, size_t len, bool tokens)
{
	static const char *const names[KEEL_SASL_UNKNOWN] = { "PLAIN", "OAUTHBEARER", "XOAUTH2" };
	const size_t offered = tokens ? KEEL_SASL_UNKNOWN : KEEL_SASL_PLAIN + 1;

	for (size_t i = 0; i < offered; i++)
		if (len == strlen(names[i]) && !strncasecmp(name, names[i], len))
			return (enum keel_sasl_mechanism)i;
	return KEEL_SASL_UNKNOWN;
}

static bool mechanism_has_token(enum keel_sasl_mechanism mechanism)
{
	return mechanism == KEEL_SASL_OAUTHBEARER || mechanism == KEEL_SASL_XOAUTH2;
}

bool keel_sasl_has_token(const struct keel_sasl *sasl)
{
	return mechanism_has_token(sasl->mechanism);
}

bool keel_sasl_command_has_token(const char *verb, const uint8_t *text, size_t len)
{
	size_t at = strlen(verb);
	const uint8_t *space;

	if (len <= at || strncasecmp((const char *)text, verb, at) != 0 || text[at] != ' ')
		return false;
	while (at < len && text[at] == ' ')
		at++;
	space = memchr(text + at, ' ', len - at);
	return space && mechanism_has_token(keel_sasl_find(text + at, (size_t)(space - text) - at, true));
}

/* Ends the field at *rest in place. Returns NULL if the delimiter is missing. */
static char *field_take(char **rest, char delimiter)
{
	char *field = *rest;
	char *end = strchr(field, delimiter);

	if (!end)
		return NULL;
	*end = '\0';
	*rest = end + 1;
	return field;
}

/* RFC 5801 4 */
static bool saslname_decode(char *name)
{
	char *out = name;

	for (const char *at = name; *at; at++) {
		if (*at != '=') {
			*out++ = *at;
			continue;
		}
		if (strncasecmp(at, "=2C", 3) != 0 && strncasecmp(at, "=3D", 3) != 0)
			return false;
		*out++ = at[1] == '2' ? ',' : '=';
		at += 2;
	}
	*out = '\0';
	return true;
}

/* RFC 7628 3.1. The mechanism has no channel binding. */
static bool gs2_header_read(struct keel_sasl *sasl, char **rest)
{
	char *header = field_take(rest, SEPARATOR);
	const char *binding = header ? field_take(&header, ',') : NULL;
	char *identity = binding ? field_take(&header, ',') : NULL;

	if (!identity || *header)
		return false;
	if (strcmp(binding, "n") != 0 && strcmp(binding, "y") != 0)
		return false;
	if (!*identity)
		return true;
	if (strncmp(identity, "a=", 2) != 0)
		return false;
	sasl->identity = identity + 2;
	return saslname_decode(identity + 2);
}

/* A client without a token sends an empty value to learn the provider (RFC 7628 4.3). */
static const char *authorization_read(const char *value)
{
	if (!*value)
		return value;
	if (strncasecmp(value, SCHEME, strlen(SCHEME)) != 0)
		return NULL;
	value += strlen(SCHEME);
	return value + strspn(value, " ");
}

static bool bearer_read(struct keel_sasl *sasl, char *rest)
{
	const char *authorization = NULL;
	const char *pair;

	if (sasl->mechanism == KEEL_SASL_OAUTHBEARER && !gs2_header_read(sasl, &rest))
		return false;
	while ((pair = field_take(&rest, SEPARATOR)) && *pair) {
		if (!strncmp(pair, "user=", 5) && sasl->mechanism == KEEL_SASL_XOAUTH2)
			sasl->identity = pair + 5;
		if (strncmp(pair, "auth=", 5) != 0)
			continue;
		if (authorization)
			return false;
		authorization = pair + 5;
	}
	if (!pair || *rest || !authorization)
		return false;
	sasl->secret = authorization_read(authorization);
	return sasl->secret;
}

int keel_sasl_read(struct keel_sasl *sasl, const void *text, size_t len, struct keel_buffer *memory)
{
	struct keel_sasl read = { .mechanism = sasl->mechanism, .identity = "", .user = "" };
	struct keel_plain plain;
	size_t decoded;
	char *message;
	int ret;

	/* With space for the NUL too, so that the memory never moves. */
	if (keel_buffer_reserve(memory, len / 4 * 3 + 1))
		return -ENOMEM;
	ret = keel_base64_read(text, len, memory);
	if (ret)
		return ret;
	decoded = memory->len;
	keel_buffer_putc(memory, '\0');
	message = (char *)memory->data;
	if (keel_sasl_has_token(sasl)) {
		if (strlen(message) != decoded || !bearer_read(&read, message))
			return -EINVAL;
	} else {
		if (!keel_plain_split(memory->data, decoded, &plain))
			return -EINVAL;
		read.identity = message + plain.identity;
		read.user = message + plain.user;
		read.secret = message + plain.password;
	}
	if (keel_sasl_has_token(sasl) && !keel_is_utf8((const uint8_t *)read.identity, strlen(read.identity)))
		return -EILSEQ;
	if (!keel_sasl_has_token(sasl) && !keel_is_utf8(memory->data, decoded))
		return -EILSEQ;
	*sasl = read;
	return 0;
}

void keel_sasl_set_password(struct keel_sasl *sasl, const void *user, const void *password)
{
	*sasl = (struct keel_sasl){ .identity = "", .user = user, .secret = password };
}

const struct keel_sasl *keel_sasl_credentials(const struct keel_sasl *sasl)
{
	static const struct keel_sasl none = { .identity = "", .user = "", .secret = "" };

	return sasl->secret ? sasl : &none;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Command addresses. A token has 26 characters in base 32: a letter, an id (10), the day of its making (3), and 60 bits
 * of HMAC-SHA-256 of these with the list's secret (12).
 */
#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "porcupined/filter/list/list.h"
#include "tools/lib/keel/cleanup.h"

#define DAY_AT LIST_ID_SIZE
#define DAY_DIGITS 3
#define DAY_MASK ((1u << 5 * DAY_DIGITS) - 1)
#define MAC_AT (DAY_AT + DAY_DIGITS)
#define TOKEN_LENGTH (LIST_TOKEN_SIZE - 1)

static const char digits[] = "0123456789abcdefghjkmnpqrstvwxyz";

static const struct {
	const char *detail;
	unsigned days;
} commands[] = {
#define X(name, detail, days) { detail, days },
	LIST_COMMANDS(X)
#undef X
};

/* Ids are public and their input is not ours, so ids and MACs take their digits from different bytes of the hash. */
static void digest_write(const char *secret, const void *data, size_t n, size_t first, size_t length, char *out)
{
	uint8_t mac[EVP_MAX_MD_SIZE];

	if (!HMAC(EVP_sha256(), secret, (int)strlen(secret), data, n, mac, NULL))
		abort();
	for (size_t i = 0; i < length; i++)
		out[i] = digits[mac[first + i] & 31];
	out[length] = '\0';
}

void list_id_derive(const char *secret, const void *data, size_t n, char out[LIST_ID_SIZE])
{
	digest_write(secret, data, n, 0, LIST_ID_SIZE - 1, out);
}

static void token_sign(const struct list *list, char token[LIST_TOKEN_SIZE])
{
	const char *secret = *list->token_secret ? list->token_secret : list->secret;

	digest_write(secret, token, MAC_AT, LIST_ID_SIZE, TOKEN_LENGTH - MAC_AT, token + MAC_AT);
}

void list_detail_format(const struct list *list, enum list_command command, const char *id, uint64_t now,
			char out[LIST_TOKEN_SIZE])
{
	uint64_t day = now / LIST_DAY;

	snprintf(out, LIST_TOKEN_SIZE, "%s", commands[command].detail);
	if (!commands[command].days)
		return;
	memcpy(out + 1, id, LIST_ID_SIZE - 1);
	for (size_t i = MAC_AT; i-- > DAY_AT; day >>= 5)
		out[i] = digits[day & 31];
	token_sign(list, out);
}

void list_address_format(const struct list *list, enum list_command command, const char *id, uint64_t now,
			 char out[LIST_ADDRESS_SIZE])
{
	char detail[LIST_TOKEN_SIZE];

	list_detail_format(list, command, id, now, detail);
	snprintf(out, LIST_ADDRESS_SIZE, "%s+%s@%.253s", list->stem, detail, list->domain);
}

static struct list_request token_parse(const struct list *list, enum list_command command, const char *text,
				       uint64_t now)
{
	const uint32_t tomorrow = (uint32_t)(now / LIST_DAY) + 1; /* another node's clock may be ahead */
	struct list_request request = { LIST_COMMAND_INVALID };
	char token[LIST_TOKEN_SIZE], expected[LIST_TOKEN_SIZE];
	uint32_t day = 0, age;

	for (size_t i = 0; i < TOKEN_LENGTH; i++)
		expected[i] = token[i] = (char)(text[i] >= 'A' && text[i] <= 'Z' ? text[i] | 0x20 : text[i]);
	token_sign(list, expected);
	if (CRYPTO_memcmp(token, expected, TOKEN_LENGTH))
		return request;
	for (size_t i = DAY_AT; i < MAC_AT; i++)
		day = day << 5 | (uint32_t)(strchr(digits, token[i]) - digits);
	age = (tomorrow - day) & DAY_MASK;
	if (age > commands[command].days + 1)
		return request;
	request.command = command;
	request.day = tomorrow - age;
	memcpy(request.id, token + 1, LIST_ID_SIZE - 1);
	return request;
}

struct list_request list_detail_parse(const struct list *list, const char *detail, size_t n, uint64_t now)
{
	for (unsigned i = 0; i < KEEL_COUNT(commands); i++) {
		const size_t length = strlen(commands[i].detail);

		if (n != (commands[i].days ? TOKEN_LENGTH : length) ||
		    strncasecmp(detail, commands[i].detail, length) != 0)
			continue;
		return commands[i].days ? token_parse(list, i, detail, now) : (struct list_request){ i };
	}
	return (struct list_request){ LIST_COMMAND_UNKNOWN };
}

struct list_request list_address_parse(const struct list *list, const char *recipient, uint64_t now)
{
	const char *at = strrchr(recipient, '@');
	const char *plus = at ? memchr(recipient, '+', (size_t)(at - recipient)) : NULL;

	return plus ? list_detail_parse(list, plus + 1, (size_t)(at - plus - 1), now)
		    : (struct list_request){ LIST_COMMAND_POST };
}

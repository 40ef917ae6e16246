// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/command/password_quality.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define CHARACTERS_MIN 12
#define BYTES_MAX 200 /* fits a POP3 command */
#define NOVEL_MIN 6   /* triples of bytes that an attacker would not try first */
#define TRIPLE_SIZE 4

static const char patterns[] =
	"01234567890 09876543210 abcdefghijklmnopqrstuvwxyz qwertyuiop qwertzuiop azertyuiop "
	"asdfghjkl zxcvbnm 1q2w3e4r5t6y 1qaz2wsx3edc password passw0rd p@ssw0rd welcome letmein iloveyou";

static bool triple_is_novel(const char *password, const char *at, const char *address)
{
	char triple[TRIPLE_SIZE];

	snprintf(triple, sizeof(triple), "%.3s", at);
	if (strlen(triple) < TRIPLE_SIZE - 1)
		return false;
	return strcasestr(password, triple) == at && !strcasestr(address, triple) && !strcasestr(patterns, triple);
}

const char *password_quality_check(const char *password, const char *address)
{
	size_t characters = 0, novel = 0;

	if (strlen(password) > BYTES_MAX)
		return "The new password is too long: the limit is 200 bytes.";
	for (const char *at = password; *at; at++) {
		if ((unsigned char)*at < ' ')
			return "The new password contains a control character, which mail apps cannot send.";
		characters += (*at & 0xc0) != 0x80;
		novel += triple_is_novel(password, at, address);
	}
	if (characters < CHARACTERS_MIN)
		return "The new password is too short: use at least 12 characters.";
	if (novel < NOVEL_MIN)
		return "The new password is easy to guess. Avoid your address, repetitions and sequences such as 12345.";
	return NULL;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/spine-app/operand.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <err.h>
#include <errno.h>
#include <netinet/ether.h>
#include <stdlib.h>
#include <string.h>

/* Reads a number and the character @end after it. */
static bool number_parse(const char **text, int base, char end, uint64_t min, uint64_t max, uint64_t *value)
{
	char *after;

	errno = 0;
	*value = strtoull(*text, &after, base);
	if (!isdigit((unsigned char)**text) || errno || tolower((unsigned char)*after) != end)
		return false;
	*text = after + 1;
	return *value >= min && *value <= max;
}

/* Copies the text before @separator. */
static bool word_parse(const char **text, char separator, char *word, size_t size)
{
	const char *end = strchr(*text, separator);

	if (!end || (size_t)(end - *text) >= size)
		return false;
	*(char *)mempcpy(word, *text, (size_t)(end - *text)) = '\0';
	*text = end + 1;
	return true;
}

struct pair operand_parse_pair(const char *text, char separator, uint32_t min)
{
	const char *at = text;
	uint64_t x, y;

	if (!number_parse(&at, 10, separator, min, PIXELS_MAX, &x) || !number_parse(&at, 10, '\0', min, PIXELS_MAX, &y))
		errx(EXIT_USAGE, "\"%s\" is not %s, with numbers from %u to %u", text,
		     separator == 'x' ? "WIDTHxHEIGHT" : "X,Y", min, PIXELS_MAX);
	return (struct pair){ (uint32_t)x, (uint32_t)y };
}

struct app_address operand_parse_address(const char *text, uint16_t *last_port)
{
	const bool range = last_port && strchr(text, '-');
	struct app_address address = { 0 };
	char host[INET_ADDRSTRLEN];
	uint64_t first, last = 0;
	const char *at = text;

	if (!word_parse(&at, ':', host, sizeof(host)) || inet_pton(AF_INET, host, &address.address) != 1 ||
	    !number_parse(&at, 10, range ? '-' : '\0', 1, UINT16_MAX, &first) ||
	    (range && !number_parse(&at, 10, '\0', first, UINT16_MAX, &last)))
		errx(EXIT_USAGE, "\"%s\" is not IPV4:PORT%s", text, last_port ? " or IPV4:FIRST-LAST" : "");
	if (address.address == htonl(INADDR_ANY) || IN_MULTICAST(ntohl(address.address)))
		errx(EXIT_USAGE, "\"%s\" is not the address of one interface", text);
	address.port = htons((uint16_t)first);
	if (last_port)
		*last_port = (uint16_t)(range ? last : first);
	return address;
}

struct spine_address operand_parse_endpoint(const char *text, bool remote)
{
	struct spine_address address = { 0 };
	struct ether_addr hardware = { 0 };
	const char *at = text;
	bool valid = true;
	uint64_t number;
	char word[18];

	if (remote && strchr(text, ':'))
		valid = word_parse(&at, '/', word, sizeof(word)) && ether_aton_r(word, &hardware);
	if (!valid || !number_parse(&at, 10, '/', 1, UINT32_MAX, &number) ||
	    !number_parse(&at, strncmp(at, "0x", 2) ? 10 : 16, '\0', 1, UINT64_MAX, &address.key))
		errx(EXIT_USAGE, "\"%s\" is not %sENDPOINT/KEY, with numbers above 0", text, remote ? "[MAC/]" : "");
	memcpy(address.hardware, &hardware, sizeof(address.hardware));
	address.number = (uint32_t)number;
	return address;
}

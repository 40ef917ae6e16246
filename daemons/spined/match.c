// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/match.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <strings.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define SPACE " \t\r\n"
#define CLASS_MAX 256 /* bytes of text */

static const struct {
	const char *name;
	uint8_t version, protocol;
} keywords[] = {
	{ "ip", 4, 0 },
	{ "ip6", 6, 0 },
	{ "tcp", 0, IPPROTO_TCP },
	{ "udp", 0, IPPROTO_UDP },
	{ "sctp", 0, IPPROTO_SCTP },
	{ "icmp", 0, IPPROTO_ICMP },
	{ "icmp6", 0, IPPROTO_ICMPV6 },
	{ "any", 0, 0 },
};

/* Reads a decimal number and returns the text after it, or NULL. */
static const char *number_parse(const char *text, unsigned long min, unsigned long max, unsigned long *number)
{
	uint64_t value;

	if (!text || keel_number_read(&text, KEEL_DECIMAL, max, &value) || value < min)
		return NULL;
	*number = value;
	return text;
}

/* The functions that take one term return NULL, or the reason why it is invalid. */
static const char *match_narrow(struct osnc_spine_match *match, uint8_t version, uint8_t protocol)
{
	if (version && match->version && version != match->version)
		return "IPv4 and IPv6 in one class; separate classes by commas";
	if (protocol && match->protocol)
		return "two protocols in one class; separate classes by commas";
	match->version |= version;
	match->protocol |= protocol;
	return NULL;
}

static const char *match_set_ports(struct osnc_spine_match *match, const char *text)
{
	unsigned long min = 0, max;
	const char *end = number_parse(text, 1, UINT16_MAX, &min);

	max = min;
	if (end && *end == '-')
		end = number_parse(end + 1, min, UINT16_MAX, &max);
	if (!end || *end)
		return "port needs N or MIN-MAX, from 1 to 65535";
	if (match->port_max)
		return "two ports in one class; separate classes by commas";
	match->port_min = (uint16_t)min;
	match->port_max = (uint16_t)max;
	return NULL;
}

static const char *match_set_address(struct osnc_spine_match *match, char *text)
{
	const bool ipv6 = text && strchr(text, ':');
	char *slash = text ? strchr(text, '/') : NULL;
	unsigned long prefix = ipv6 ? 128 : 32;
	const char *end = "";

	if (match->prefix)
		return "two addresses in one class; separate classes by commas";
	if (slash) {
		*slash = '\0';
		end = number_parse(slash + 1, 0, prefix, &prefix);
	}
	if (!text || !end || *end || inet_pton(ipv6 ? AF_INET6 : AF_INET, text, match->address) != 1)
		return "dst needs an IPv4 or IPv6 address, with an optional /LENGTH";
	match->prefix = (uint8_t)prefix;
	return match_narrow(match, ipv6 ? 6 : 4, 0);
}

static const char *match_add_term(struct osnc_spine_match *match, const char *word, char **rest)
{
	unsigned long protocol = 0;
	const char *end;

	for (size_t i = 0; i < KEEL_COUNT(keywords); i++)
		if (!strcasecmp(word, keywords[i].name))
			return match_narrow(match, keywords[i].version, keywords[i].protocol);
	if (!strcasecmp(word, "port"))
		return match_set_ports(match, strtok_r(NULL, SPACE, rest));
	if (!strcasecmp(word, "dst")) {
		/* tcpdump writes "dst port 53" */
		char *next = strtok_r(NULL, SPACE, rest);

		return next && !strcasecmp(next, "port") ? match_set_ports(match, strtok_r(NULL, SPACE, rest))
							 : match_set_address(match, next);
	}
	if (strcasecmp(word, "proto") != 0)
		return "expected ip, ip6, tcp, udp, sctp, icmp, icmp6, proto N, dst ADDRESS, port N or any";
	end = number_parse(strtok_r(NULL, SPACE, rest), 1, UINT8_MAX, &protocol);
	return end && !*end ? match_narrow(match, 0, (uint8_t)protocol) : "proto needs a number from 1 to 255";
}

static const char *match_parse(struct osnc_spine_match *match, const char *text, size_t length)
{
	char copy[CLASS_MAX], *rest, *word;
	const char *reason = NULL;

	if (length >= sizeof(copy))
		return "the class is longer than 255 bytes";
	memcpy(copy, text, length);
	copy[length] = '\0';
	*match = (struct osnc_spine_match){ .version = 0 };
	word = strtok_r(copy, SPACE, &rest);
	if (!word)
		return "a class is empty; write any for all traffic";
	for (; word && !reason; word = strtok_r(NULL, SPACE, &rest))
		reason = match_add_term(match, word, &rest);
	if (!reason && match->port_max && (match->protocol == IPPROTO_ICMP || match->protocol == IPPROTO_ICMPV6))
		return "ICMP has no ports";
	return reason;
}

int match_list_parse(struct match_list *list, const char *text, struct keel_buffer *error)
{
	size_t count = list->count;

	do {
		const char *reason = "more than 16 classes";
		size_t length;

		text += strspn(text, SPACE);
		length = strcspn(text, ",");
		if (count < OSNC_SPINE_MATCHES_MAX)
			reason = match_parse(&list->match[count++], text, length);
		if (reason) {
			keel_buffer_printf(error, "match \"%.*s\": %s", (int)(length < CLASS_MAX ? length : CLASS_MAX),
					   text, reason);
			return -EINVAL;
		}
		text += length;
	} while (*text++);
	list->count = count;
	return 0;
}

static void match_format(const struct osnc_spine_match *match, struct keel_buffer *out)
{
	const size_t start = out->len;
	char address[INET6_ADDRSTRLEN];
	bool named = !match->protocol;

	for (size_t i = 0; i < KEEL_COUNT(keywords); i++) {
		const bool is_protocol = match->protocol && keywords[i].protocol == match->protocol;

		if (is_protocol || (match->version && !match->prefix && keywords[i].version == match->version))
			keel_buffer_printf(out, "%s ", keywords[i].name);
		named |= is_protocol;
	}
	if (!named)
		keel_buffer_printf(out, "proto %u ", match->protocol);
	if (match->prefix &&
	    inet_ntop(match->version == 6 ? AF_INET6 : AF_INET, match->address, address, sizeof(address)))
		keel_buffer_printf(out, "dst %s/%u ", address, match->prefix);
	if (match->port_max > match->port_min)
		keel_buffer_printf(out, "port %u-%u ", match->port_min, match->port_max);
	else if (match->port_max)
		keel_buffer_printf(out, "port %u ", match->port_min);
	if (out->len > start)
		out->len--;
	else
		keel_buffer_puts(out, "any");
}

void match_list_format(const struct osnc_spine_match *match, size_t count, struct keel_buffer *out)
{
	for (size_t i = 0; i < count; i++) {
		keel_buffer_puts(out, i ? ", " : "");
		match_format(&match[i], out);
	}
}

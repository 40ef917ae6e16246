// SPDX-License-Identifier: GPL-2.0-or-later
/* The Received fields that other servers have written about a message. */
#include <arpa/inet.h>
#include <fnmatch.h>
#include <stdio.h>
#include <strings.h>

#include "porcupined/filter/origin/origin.h"
#include "tools/lib/keel/cleanup.h"

#define TEXT_SIZE 1024 /* of a token */

static void text_copy(char out[TEXT_SIZE], struct message_text text)
{
	snprintf(out, TEXT_SIZE, "%.*s", (int)(text.len < TEXT_SIZE ? text.len : TEXT_SIZE), (const char *)text.at);
}

static bool address_read(const char *text, const char *end, char out[INET6_ADDRSTRLEN])
{
	char bare[INET6_ADDRSTRLEN];
	struct in6_addr address;

	if (!strncasecmp(text, "IPv6:", strlen("IPv6:")))
		text += strlen("IPv6:");
	snprintf(bare, sizeof(bare), "%.*s", (int)strcspn(text, end), text);
	address = keel_networks_address_parse(bare);
	if (IN6_IS_ADDR_UNSPECIFIED(&address))
		return false;
	if (IN6_IS_ADDR_V4MAPPED(&address))
		return inet_ntop(AF_INET, &address.s6_addr[12], out, INET6_ADDRSTRLEN);
	return inet_ntop(AF_INET6, &address, out, INET6_ADDRSTRLEN);
}

/* "NAME [ADDRESS]", "[ADDRESS] helo=NAME" or "ADDRESS". The client has chosen all behind the word "helo". */
static bool comment_read(struct origin *origin, struct message_text comment)
{
	char text[TEXT_SIZE];
	const char *bracket;
	char *helo;

	text_copy(text, comment);
	helo = strcasestr(text, "helo=");
	if (!strncasecmp(text, "helo ", strlen("helo ")) || !strncasecmp(text, "ehlo ", strlen("ehlo ")))
		helo = text;
	if (helo) {
		const char *name = helo + strlen("helo=");

		snprintf(origin->helo, sizeof(origin->helo), "%.*s", (int)strcspn(name, " \t\r\n"), name);
		*helo = '\0';
	}
	bracket = strchr(text, '[');
	return bracket ? address_read(bracket + 1, "]", origin->address) : address_read(text, "", origin->address);
}

/* Knows the forms of Postfix, Sendmail, Exim, Exchange and qmail. Returns false if the field names no client. */
static bool received_read(struct origin *origin, struct message_text value)
{
	struct message_token name, token;
	struct keel_cursor cursor;
	char text[TEXT_SIZE];
	bool is_exim = false;

	keel_cursor_init(&cursor, value.at, value.len);
	if (!message_token_next(&cursor, &token) || !message_text_is(token.text, "from"))
		return false;
	if (!message_token_next(&cursor, &name))
		return false;
	text_copy(text, name.text);
	snprintf(origin->helo, sizeof(origin->helo), "%.255s", text);
	while (message_token_next(&cursor, &token) && token.kind == MESSAGE_TOKEN_COMMENT) {
		if (comment_read(origin, token.text))
			return true;
		is_exim |= memmem(token.text.at, token.text.len, "helo=", strlen("helo=")) != NULL;
	}
	/* Only Exim puts the address first. Elsewhere that is the client's own word. */
	return is_exim && name.kind == MESSAGE_TOKEN_LITERAL &&
	       address_read(text + (*text == '['), "]", origin->address);
}

/* Whether the field reads "from NAME by NAME with PROTOCOL", apart from comments. The list ends with NULL. */
static bool received_has_protocol(struct message_text value, const char *const *protocols)
{
	struct message_token words[6], token;
	struct keel_cursor cursor;
	size_t count = 0;

	for (keel_cursor_init(&cursor, value.at, value.len);
	     count < KEEL_COUNT(words) && message_token_next(&cursor, &token);)
		if (token.kind != MESSAGE_TOKEN_COMMENT)
			words[count++] = token;
	if (count < KEEL_COUNT(words) || !message_text_is(words[2].text, "by") ||
	    !message_text_is(words[4].text, "with"))
		return false;
	while (*protocols && !message_text_is(words[5].text, *protocols))
		protocols++;
	return *protocols != NULL;
}

/* RFC 3848 */
static bool received_has_login(struct message_text value)
{
	static const char *const protocols[] = { "ESMTPA", "ESMTPSA", "UTF8SMTPA", "UTF8SMTPSA", NULL };

	return received_has_protocol(value, protocols);
}

/* Whether a program has handed the message to its host's mail server. It may be a filter that returns it. */
static bool received_is_local(struct message_text value)
{
	static const char *const exim_protocols[] = { "local", "local-bsmtp", "local-smtp", "local-esmtp", NULL };
	static const char *const patterns[] = {
		"by * (Postfix)*",
		"by * (*, from userid *",
		"(from *@localhost)*",
		"(qmail * invoked *",
	};
	char text[TEXT_SIZE];

	text_copy(text, value);
	for (size_t i = 0; i < KEEL_COUNT(patterns); i++)
		if (!fnmatch(patterns[i], text + strspn(text, " \t"), 0))
			return true;
	return received_has_protocol(value, exim_protocols);
}

static bool address_is_loopback(const char *text)
{
	return !strcmp(text, "::1") || !strncmp(text, "127.", strlen("127."));
}

static bool address_is_gateway(const char *text, const struct keel_networks *gateways)
{
	const struct in6_addr address = keel_networks_address_parse(text);

	/* A gateway passes mail through its own filters on loopback. */
	return keel_networks_contain(gateways, &address) || address_is_loopback(text);
}

/* The first field is this node's. Each further one is true while its writer is a gateway. */
void origin_gateways_skip(struct origin *origin, const void *header, size_t n, const struct keel_networks *gateways)
{
	char gateway[sizeof(origin->address)];
	bool has_field = false;
	struct message_field field;
	struct keel_cursor cursor;

	memcpy(gateway, origin->address, sizeof(gateway));
	keel_cursor_init(&cursor, header, n);
	message_field_next(&cursor, &field);
	while (message_field_next(&cursor, &field)) {
		if (!message_text_is(field.name, "Received"))
			continue;
		has_field = true;
		if (received_is_local(field.value))
			continue;
		if (received_has_login(field.value))
			break;
		/* The gateway's own address may be in an SPF record, and must not vouch for a stranger. */
		if (!received_read(origin, field.value)) {
			*origin->address = '\0';
			return;
		}
		if (!address_is_gateway(origin->address, gateways))
			return;
		if (!address_is_loopback(origin->address))
			memcpy(gateway, origin->address, sizeof(gateway));
	}
	/* A user or a program of the gateway has submitted the message. */
	strcpy(origin->address, has_field ? gateway : "");
}

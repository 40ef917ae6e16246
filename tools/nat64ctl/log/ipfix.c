// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/log/ipfix.h"

#include <string.h>

#define VERSION 10
#define HEADER_SIZE 16
#define SET_HEADER_SIZE 4
#define TEMPLATE_SET 2
#define FIRST_TEMPLATE 256
#define OBSERVATION_DOMAIN 1
#define FIELDS_MAX 12

/* Information elements, by their numbers in the IANA registry. */
enum ipfix_element {
	PROTOCOL_IDENTIFIER = 4,
	SOURCE_TRANSPORT_PORT = 7,
	DESTINATION_TRANSPORT_PORT = 11,
	SOURCE_IPV6_ADDRESS = 27,
	SOURCE_IPV6_PREFIX_LENGTH = 29,
	POST_NAT_SOURCE_IPV4_ADDRESS = 225,
	POST_NAT_DESTINATION_IPV4_ADDRESS = 226,
	POST_NAPT_SOURCE_TRANSPORT_PORT = 227,
	POST_NAPT_DESTINATION_TRANSPORT_PORT = 228,
	NAT_EVENT = 230,
	OBSERVATION_TIME_MILLISECONDS = 323,
	PORT_RANGE_START = 361,
	PORT_RANGE_END = 362,
	NAT_INSTANCE_ID = 463,
};

struct ipfix_field {
	enum ipfix_element element;
	unsigned size;
	uint64_t value; /* of all but the IPv6 address */
};

/* The event's fields, which are also its subject's template. Returns their number. */
static size_t ipfix_fields(const struct ipfix_event *event, struct ipfix_field field[FIELDS_MAX])
{
	static const uint8_t creations[] = { [IPFIX_BLOCK] = 16, [IPFIX_BIB] = 10, [IPFIX_SESSION] = 6 };
	const struct record_holding *holding = &event->holding;
	uint8_t protocol = IPPROTO_ICMPV6;
	size_t count = 0;

	field[count++] = (struct ipfix_field){ OBSERVATION_TIME_MILLISECONDS, 8, event->time };
	field[count++] = (struct ipfix_field){ NAT_EVENT, 1, creations[event->subject] + event->ended };
	field[count++] = (struct ipfix_field){ NAT_INSTANCE_ID, 4, event->instance };
	field[count++] = (struct ipfix_field){ SOURCE_IPV6_ADDRESS, sizeof(holding->host) };
	field[count++] = (struct ipfix_field){ POST_NAT_SOURCE_IPV4_ADDRESS, 4, ntohl(holding->pool.s_addr) };
	/* A block has it too, as its first port: nfdump 1.7.1 reads no port range from IPFIX. */
	field[count++] = (struct ipfix_field){ POST_NAPT_SOURCE_TRANSPORT_PORT, 2, holding->first };
	if (event->subject == IPFIX_BLOCK) {
		field[count++] = (struct ipfix_field){ SOURCE_IPV6_PREFIX_LENGTH, 1, holding->length };
		field[count++] = (struct ipfix_field){ PORT_RANGE_START, 2, holding->first };
		field[count++] = (struct ipfix_field){ PORT_RANGE_END, 2, holding->last };
		return count;
	}
	if (holding->protocol != OSNC_NAT64_L4_ICMP)
		protocol = holding->protocol == OSNC_NAT64_L4_TCP ? IPPROTO_TCP : IPPROTO_UDP;
	field[count++] = (struct ipfix_field){ PROTOCOL_IDENTIFIER, 1, protocol };
	field[count++] = (struct ipfix_field){ SOURCE_TRANSPORT_PORT, 2, holding->host_port };
	if (event->subject == IPFIX_BIB)
		return count;
	field[count++] = (struct ipfix_field){ POST_NAT_DESTINATION_IPV4_ADDRESS, 4, ntohl(event->remote.s_addr) };
	field[count++] = (struct ipfix_field){ DESTINATION_TRANSPORT_PORT, 2, event->remote_port };
	field[count++] = (struct ipfix_field){ POST_NAPT_DESTINATION_TRANSPORT_PORT, 2, event->remote_port };
	return count;
}

static void ipfix_store(uint8_t *at, unsigned size, uint64_t value)
{
	for (; size; value >>= 8)
		at[--size] = (uint8_t)value;
}

/* Appends a number to the open set. */
static void ipfix_put(struct ipfix_message *message, unsigned size, uint64_t value)
{
	ipfix_store(message->data + message->size, size, value);
	message->size += size;
}

static bool ipfix_set_is_open(const struct ipfix_message *message, unsigned id)
{
	const uint8_t *header = message->data + message->set;

	return message->set && (header[0] * 256U + header[1]) == id;
}

static void ipfix_set_close(struct ipfix_message *message)
{
	if (message->set)
		ipfix_store(message->data + message->set + 2, 2, message->size - message->set);
	message->set = 0;
}

static void ipfix_set_open(struct ipfix_message *message, unsigned id)
{
	ipfix_set_close(message);
	message->set = message->size;
	ipfix_put(message, 2, id);
	ipfix_put(message, 2, 0);
}

void ipfix_message_begin(struct ipfix_message *message, bool with_templates)
{
	message->size = HEADER_SIZE;
	if (!with_templates)
		return;
	ipfix_set_open(message, TEMPLATE_SET);
	for (enum ipfix_subject subject = 0; subject < IPFIX_SUBJECTS; subject++) {
		struct ipfix_field field[FIELDS_MAX];
		const size_t count = ipfix_fields(&(struct ipfix_event){ .subject = subject }, field);

		ipfix_put(message, 2, FIRST_TEMPLATE + subject);
		ipfix_put(message, 2, count);
		for (size_t i = 0; i < count; i++) {
			ipfix_put(message, 2, field[i].element);
			ipfix_put(message, 2, field[i].size);
		}
	}
}

bool ipfix_message_add(struct ipfix_message *message, const struct ipfix_event *event)
{
	struct ipfix_field field[FIELDS_MAX];
	const size_t count = ipfix_fields(event, field);
	size_t size = SET_HEADER_SIZE;

	for (size_t i = 0; i < count; i++)
		size += field[i].size;
	if (size > sizeof(message->data) - message->size)
		return false;
	if (!ipfix_set_is_open(message, FIRST_TEMPLATE + event->subject))
		ipfix_set_open(message, FIRST_TEMPLATE + event->subject);
	for (size_t i = 0; i < count; i++) {
		if (field[i].element != SOURCE_IPV6_ADDRESS) {
			ipfix_put(message, field[i].size, field[i].value);
			continue;
		}
		memcpy(message->data + message->size, &event->holding.host, field[i].size);
		message->size += field[i].size;
	}
	message->records++;
	return true;
}

size_t ipfix_message_end(struct ipfix_message *message, uint32_t now)
{
	const size_t size = message->size;

	ipfix_set_close(message);
	message->size = 0;
	ipfix_put(message, 2, VERSION);
	ipfix_put(message, 2, size);
	ipfix_put(message, 4, now);
	ipfix_put(message, 4, message->sequence);
	ipfix_put(message, 4, OBSERVATION_DOMAIN);
	message->size = 0;
	message->sequence += message->records;
	message->records = 0;
	return size;
}

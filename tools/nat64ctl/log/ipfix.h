/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Encodes NAT events (RFC 8158) as IPFIX messages (RFC 7011). Pure. */
#ifndef NAT64CTL_LOG_IPFIX_H
#define NAT64CTL_LOG_IPFIX_H

#include "tools/nat64ctl/log/record.h"

#define IPFIX_MESSAGE_MAX 1232 /* fits the minimum MTU of IPv6 */

enum ipfix_subject { IPFIX_BLOCK, IPFIX_BIB, IPFIX_SESSION, IPFIX_SUBJECTS };

struct ipfix_event {
	enum ipfix_subject subject;
	bool ended;
	uint64_t time; /* milliseconds since 1970 */
	uint32_t instance;
	struct record_holding holding;
	struct in_addr remote; /* of a session */
	uint16_t remote_port;
};

/* All zeros at first. */
struct ipfix_message {
	uint8_t data[IPFIX_MESSAGE_MAX];
	size_t size;       /* 0: not begun */
	size_t set;        /* offset of the open set's header */
	uint32_t sequence; /* the records before this message; the caller adds those that were lost */
	uint32_t records;
};

void ipfix_message_begin(struct ipfix_message *message, bool with_templates);
/* Returns false if the message is full. */
bool ipfix_message_add(struct ipfix_message *message, const struct ipfix_event *event);
/* Completes message->data and returns its size. now is in seconds since 1970. */
size_t ipfix_message_end(struct ipfix_message *message, uint32_t now);

#endif

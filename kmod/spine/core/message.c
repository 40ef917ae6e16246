// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/core/message.h"

#include "kmod/spine/core/siphash.h"

#ifndef NULL
#define NULL ((void *)0)
#endif

/* One unaligned access and one byte swap for each field. */
#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
#define BIG_ENDIAN_SWAP(bits, value) __builtin_bswap##bits(value)
#else
#define BIG_ENDIAN_SWAP(bits, value) (value)
#endif

#define FIELD_ACCESSORS(bits)                                  \
	static inline __u##bits get##bits(const __u8 *at)      \
	{                                                      \
		__u##bits value;                               \
                                                               \
		__builtin_memcpy(&value, at, sizeof(value));   \
		return BIG_ENDIAN_SWAP(bits, value);           \
	}                                                      \
                                                               \
	static inline void put##bits(__u8 *at, __u##bits value) \
	{                                                      \
		value = BIG_ENDIAN_SWAP(bits, value);          \
		__builtin_memcpy(at, &value, sizeof(value));   \
	}

FIELD_ACCESSORS(16)
FIELD_ACCESSORS(32)
FIELD_ACCESSORS(64)

static enum osnc_spine_drop judge(__u8 type, __u16 flags, __u16 length, __u16 reason)
{
	const int asks = type == OSNC_SPINE_AM_REQUEST || type == OSNC_SPINE_AM_CREDIT;

	/* the usual case: an untagged request or reply */
	if (__builtin_expect(type <= OSNC_SPINE_AM_REPLY && !flags && !reason && length <= OSNC_SPINE_AM_MEDIUM, 1))
		return OSNC_SPINE_DROP_NONE;
	if (type >= __OSNC_SPINE_AM_TYPES)
		return OSNC_SPINE_DROP_TYPE;
	if (flags & ~(OSNC_SPINE_AM_TAGGED | (asks ? OSNC_SPINE_AM_ASK : 0)))
		return OSNC_SPINE_DROP_FLAGS;
	if (reason && type != OSNC_SPINE_AM_RETURN)
		return OSNC_SPINE_DROP_FLAGS;
	if (length > (type == OSNC_SPINE_AM_CREDIT ? 0 : OSNC_SPINE_AM_MEDIUM))
		return OSNC_SPINE_DROP_LENGTH;
	return OSNC_SPINE_DROP_NONE;
}

static inline void get_arguments(const __u8 *octets, __u32 argument[4])
{
	argument[0] = get32(octets + OSNC_SPINE_AM_OFF_ARGUMENT);
	argument[1] = get32(octets + OSNC_SPINE_AM_OFF_ARGUMENT + 4);
	argument[2] = get32(octets + OSNC_SPINE_AM_OFF_ARGUMENT + 8);
	argument[3] = get32(octets + OSNC_SPINE_AM_OFF_ARGUMENT + 12);
}

enum osnc_spine_drop spine_message_parse(const __u8 *octets, __u32 size, struct spine_message *message)
{
	enum osnc_spine_drop drop;
	__u16 flags, length, reason;
	__u32 header;
	__u8 type;

	if (size < OSNC_SPINE_AM_HEADER)
		return OSNC_SPINE_DROP_TRUNCATED;
	if (octets[OSNC_SPINE_AM_OFF_VERSION] != OSNC_SPINE_AM_VERSION)
		return OSNC_SPINE_DROP_VERSION;
	type = octets[OSNC_SPINE_AM_OFF_TYPE];
	flags = get16(octets + OSNC_SPINE_AM_OFF_FLAGS);
	length = get16(octets + OSNC_SPINE_AM_OFF_LENGTH);
	reason = get16(octets + OSNC_SPINE_AM_OFF_REASON);
	drop = judge(type, flags, length, reason);
	if (drop)
		return drop;
	header = spine_message_header(flags);
	if (size < header || size - header < length)
		return OSNC_SPINE_DROP_TRUNCATED;
	message->type = type;
	message->header = (__u8)header;
	message->flags = flags;
	message->handler = get16(octets + OSNC_SPINE_AM_OFF_HANDLER);
	message->length = length;
	message->credits = get16(octets + OSNC_SPINE_AM_OFF_CREDITS);
	message->reason = reason;
	message->destination = get32(octets + OSNC_SPINE_AM_OFF_DESTINATION);
	message->source = get32(octets + OSNC_SPINE_AM_OFF_SOURCE);
	message->incarnation = get32(octets + OSNC_SPINE_AM_OFF_INCARNATION);
	message->sequence = get32(octets + OSNC_SPINE_AM_OFF_SEQUENCE);
	message->ack = get32(octets + OSNC_SPINE_AM_OFF_ACK);
	message->key = get64(octets + OSNC_SPINE_AM_OFF_KEY);
	get_arguments(octets, message->argument);
	return OSNC_SPINE_DROP_NONE;
}

__u32 spine_message_build(const struct spine_message *message, __u8 *octets, __u32 size)
{
	const __u32 header = spine_message_header(message->flags);

	if (judge(message->type, message->flags, message->length, message->reason) || size < header)
		return 0;
	spine_message_write(message, octets);
	return header;
}

void spine_message_write(const struct spine_message *message, __u8 *octets)
{
	octets[OSNC_SPINE_AM_OFF_VERSION] = OSNC_SPINE_AM_VERSION;
	octets[OSNC_SPINE_AM_OFF_TYPE] = message->type;
	put16(octets + OSNC_SPINE_AM_OFF_FLAGS, message->flags);
	put16(octets + OSNC_SPINE_AM_OFF_HANDLER, message->handler);
	put16(octets + OSNC_SPINE_AM_OFF_LENGTH, message->length);
	put32(octets + OSNC_SPINE_AM_OFF_DESTINATION, message->destination);
	put32(octets + OSNC_SPINE_AM_OFF_SOURCE, message->source);
	put32(octets + OSNC_SPINE_AM_OFF_INCARNATION, message->incarnation);
	put32(octets + OSNC_SPINE_AM_OFF_SEQUENCE, message->sequence);
	put32(octets + OSNC_SPINE_AM_OFF_ACK, message->ack);
	put16(octets + OSNC_SPINE_AM_OFF_CREDITS, message->credits);
	put16(octets + OSNC_SPINE_AM_OFF_REASON, message->reason);
	put64(octets + OSNC_SPINE_AM_OFF_KEY, message->key);
	put32(octets + OSNC_SPINE_AM_OFF_ARGUMENT, message->argument[0]);
	put32(octets + OSNC_SPINE_AM_OFF_ARGUMENT + 4, message->argument[1]);
	put32(octets + OSNC_SPINE_AM_OFF_ARGUMENT + 8, message->argument[2]);
	put32(octets + OSNC_SPINE_AM_OFF_ARGUMENT + 12, message->argument[3]);
	if (message->flags & OSNC_SPINE_AM_TAGGED)
		put64(octets + OSNC_SPINE_AM_OFF_TAG, 0);
}

void spine_message_strip(__u8 *octets)
{
	put16(octets + OSNC_SPINE_AM_OFF_FLAGS, 0);
	put64(octets + OSNC_SPINE_AM_OFF_KEY, 0);
}

int spine_message_answer(const __u8 *octets, struct spine_message *message)
{
	const __u16 length = get16(octets + OSNC_SPINE_AM_OFF_LENGTH);

	if (length > OSNC_SPINE_AM_MEDIUM)
		return 0;
	message->length = length;
	get_arguments(octets, message->argument);
	return 1;
}

/* The tag's own octets are left out: what is hashed is the header up to it, then the payload. */
__u64 spine_message_tag(const __u8 *octets, __u32 header, __u32 length, const __u8 *key)
{
	struct spine_siphash hash;

	spine_siphash_begin(&hash, key);
	spine_siphash_add(&hash, octets, header - OSNC_SPINE_AM_TAG);
	spine_siphash_add(&hash, octets + header, length);
	return spine_siphash_end(&hash);
}

void spine_message_seal(const struct spine_message *message, __u8 *octets, const __u8 *key)
{
	const __u32 header = spine_message_header(message->flags);

	put64(octets + OSNC_SPINE_AM_OFF_TAG, spine_message_tag(octets, header, message->length, key));
}

enum osnc_spine_drop spine_message_verify(const struct spine_message *message, const __u8 *octets, const __u8 *key)
{
	__u64 differs;

	if (!(message->flags & OSNC_SPINE_AM_TAGGED))
		return OSNC_SPINE_DROP_TAG;
	differs = get64(octets + OSNC_SPINE_AM_OFF_TAG) ^
		  spine_message_tag(octets, message->header, message->length, key);
	return differs ? OSNC_SPINE_DROP_TAG : OSNC_SPINE_DROP_NONE;
}

const char *spine_drop_word(__u32 drop)
{
	static const char *const words[] = {
#define X(name, word, text) [OSNC_SPINE_DROP_##name] = (word),
		OSNC_SPINE_DROPS(X)
#undef X
	};

	return drop < __OSNC_SPINE_DROPS ? words[drop] : NULL;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Configurations. The library parses configuration entries itself, so their encoding is the library's. Its parser
 * reads past the end of malformed input; every entry passes replica_configuration_decode() first.
 */
#include <endian.h>

#include "porcupined/cluster/raft/message.h"
#include "tools/lib/keel/cursor.h"
#include "tools/lib/keel/number.h"

#define ENCODING_VERSION 1
#define ENCODING_ALIGNMENT 8

const char *replica_address_format(char address[REPLICA_ADDRESS_SIZE], uint64_t id)
{
	const uint64_t bytes = htobe64(id);

	keel_hex_encode(&bytes, sizeof(bytes), address);
	return address;
}

const struct replica_member *replica_configuration_find(const struct replica_configuration *configuration, uint64_t id)
{
	for (unsigned i = 0; i < configuration->count; i++) {
		if (configuration->members[i].id == id)
			return &configuration->members[i];
	}
	return NULL;
}

unsigned replica_configuration_voters(const struct replica_configuration *configuration)
{
	unsigned voters = 0;

	for (unsigned i = 0; i < configuration->count; i++)
		voters += configuration->members[i].voter;
	return voters;
}

bool replica_configuration_valid(const struct replica_configuration *configuration)
{
	if (configuration->count > REPLICA_MEMBERS_MAX)
		return false;
	for (unsigned i = 0; i < configuration->count; i++) {
		const struct replica_member *member = &configuration->members[i];

		if (!member->id || replica_configuration_find(configuration, member->id) != member)
			return false;
	}
	return replica_configuration_voters(configuration) > 0;
}

int replica_configuration_encode(const struct replica_configuration *configuration, struct keel_buffer *out)
{
	char address[REPLICA_ADDRESS_SIZE];
	size_t start = out->len;

	keel_buffer_putc(out, ENCODING_VERSION);
	keel_buffer_le64(out, configuration->count);
	for (unsigned i = 0; i < configuration->count; i++) {
		const struct replica_member *member = &configuration->members[i];

		keel_buffer_le64(out, member->id);
		keel_buffer_append(out, replica_address_format(address, member->id), sizeof(address));
		keel_buffer_putc(out, member->voter);
	}
	while (!out->failed && (out->len - start) % ENCODING_ALIGNMENT)
		keel_buffer_putc(out, 0);
	return out->failed;
}

static bool member_decode(struct keel_cursor *in, struct replica_member *member)
{
	char expected[REPLICA_ADDRESS_SIZE];
	const uint8_t *address;
	uint8_t role;

	member->id = keel_cursor_le64(in);
	address = keel_cursor_take(in, sizeof(expected));
	role = keel_cursor_u8(in);
	member->voter = role == 1;
	return keel_cursor_ok(in) && role <= 1 &&
	       memcmp(address, replica_address_format(expected, member->id), sizeof(expected)) == 0;
}

bool replica_configuration_decode(struct replica_configuration *configuration, const void *data, size_t len)
{
	struct keel_cursor in;
	uint64_t count;

	memset(configuration, 0, sizeof(*configuration));
	keel_cursor_init(&in, data, len);
	if (len % ENCODING_ALIGNMENT || keel_cursor_u8(&in) != ENCODING_VERSION)
		return false;
	count = keel_cursor_le64(&in);
	if (count > REPLICA_MEMBERS_MAX)
		return false;
	while (configuration->count < count) {
		if (!member_decode(&in, &configuration->members[configuration->count++]))
			return false;
	}
	if (keel_cursor_left(&in) >= ENCODING_ALIGNMENT)
		return false;
	while (keel_cursor_left(&in)) {
		if (keel_cursor_u8(&in))
			return false;
	}
	return replica_configuration_valid(configuration);
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* The first frames of a link. They show the peer's version before this node sends it anything of the cluster's. */
#include "porcupined/cluster/member/state.h"
#include "porcupined/mail/feature.h"

/* A hello is an address, which is empty in the answer, then a NUL and the version. */
static int hello_write(struct peer_stream *stream, const char *address)
{
	char body[PEER_ADDRESS_SIZE + 1];
	const size_t size = strlen(address) + 1;

	keel_assert(size < sizeof(body));
	memcpy(body, address, size);
	body[size] = CLUSTER_VERSION_LATEST;
	return peer_stream_send(stream, PEER_HELLO, body, size + 1);
}

/* Up to release 0.6.0, a hello ends after the address. Such a peer sends a status unasked, perhaps after padding. */
static int version_await(struct peer_stream *stream, unsigned *version)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer frame = { 0 };
	unsigned type;
	int err = peer_stream_receive_any(stream, &type, &frame);

	if (!err && type == PEER_ANSWER)
		err = peer_stream_receive_any(stream, &type, &frame);
	if (err)
		return err;
	if (type != PEER_STATUS)
		return peer_stream_fail(stream, -EPROTO, "unexpected frame of type %u", type);
	*version = member_status_version(frame.data + PEER_HEADER_SIZE, frame.len - PEER_HEADER_SIZE);
	return 0;
}

static int version_check(struct peer_stream *stream, const struct keel_buffer *hello)
{
	const uint8_t *last = hello->data + hello->len - 1;
	const uint8_t *nul = memchr(hello->data + PEER_HEADER_SIZE, '\0', hello->len - PEER_HEADER_SIZE);
	unsigned version = 0;
	int err = 0;

	if (nul && nul < last)
		version = nul[1];
	else
		err = version_await(stream, &version);
	if (err || version >= CLUSTER_VERSION_OLDEST)
		return err;
	return peer_stream_fail(stream, -ENOPROTOOPT,
				"the peer runs a release before %s, which cannot work beside %s: "
				"stop all nodes, upgrade each, and then start them",
				version_release(CLUSTER_VERSION_OLDEST), version_release(CLUSTER_VERSION_LATEST));
}

int member_hello_send(struct peer_stream *stream, const char *own_address)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer hello = { 0 };
	int err = hello_write(stream, own_address);

	if (!err)
		err = peer_stream_receive(stream, PEER_HELLO, &hello);
	return err ? err : version_check(stream, &hello);
}

int member_hello_answer(struct peer_stream *stream, char address[PEER_ADDRESS_SIZE])
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer hello = { 0 };
	int err = peer_stream_receive(stream, PEER_HELLO, &hello);
	char host[PEER_ADDRESS_SIZE];
	unsigned port;

	if (err)
		return err;
	snprintf(address, PEER_ADDRESS_SIZE, "%.*s", (int)(hello.len - PEER_HEADER_SIZE),
		 (const char *)hello.data + PEER_HEADER_SIZE);
	if (!peer_address_split(address, host, &port))
		return peer_stream_fail(stream, -EPROTO, "the peer's address is not HOST:PORT");
	err = hello_write(stream, "");
	return err ? err : version_check(stream, &hello);
}

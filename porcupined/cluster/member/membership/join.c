// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Tokens and joining. A token holds a secret, and a pin of the CA's key by which the new node recognizes the cluster
 * before it reveals the secret. The cluster stores only the secret's digest.
 */
#include <openssl/rand.h>

#include "porcupined/cluster/member/copy/copy.h"
#include "porcupined/cluster/member/state.h"
#include "tools/lib/keel/number.h"

#define TOKEN_PREFIX "pcl1-"
#define TOKEN_PIN_SIZE 16
#define TOKEN_SECRET_SIZE 16
#define JOIN_TIMEOUT_MS 120000
#define SETTLE_TIMEOUTS 8
#define SETTLE_MAX_MS 80000 /* leaves the new node time for a last attempt */

struct token {
	uint8_t pin[TOKEN_PIN_SIZE];
	uint8_t secret[TOKEN_SECRET_SIZE];
};

_Static_assert(sizeof(TOKEN_PREFIX) + 2 * sizeof(struct token) <= MEMBER_TOKEN_SIZE, "a token fits its text");

/* White space around it, as from a copied line, is ignored. */
static bool token_parse(struct token *token, const char *text)
{
	char digits[2 * sizeof(*token) + 1];
	int end = 0;

	if (sscanf(text, " " TOKEN_PREFIX "%64[0-9a-fA-F] %n", digits, &end) != 1 || text[end])
		return false;
	return !keel_hex_decode(digits, sizeof(*token), token);
}

static bool secret_digest(const uint8_t secret[TOKEN_SECRET_SIZE], uint8_t digest[CLUSTER_DIGEST_SIZE])
{
	return EVP_Digest(secret, TOKEN_SECRET_SIZE, digest, NULL, EVP_sha256(), NULL);
}

int member_token_create(struct member *member, uint64_t lifetime, struct member_token *created,
			struct keel_buffer *error)
{
	const uint64_t now = member_time(member);
	struct cluster_command command = {
		.type = CLUSTER_TOKEN, .time = now, .node.id = member->id, .token.expires = now + lifetime
	};
	KEEL_CLEANUP(peer_credentials_free) struct peer_credentials authority = { 0 };
	uint8_t pin[PEER_DIGEST_SIZE];
	struct token token;
	int err;

	if (RAND_bytes(token.secret, sizeof(token.secret)) != 1 || !secret_digest(token.secret, command.token.digest))
		return -ENOMEM;
	err = member_root_explain(member_root_submit(member, &command), "create a token", error);
	if (err)
		return err;
	/* Only now has this node's map every earlier replacement of the CA. A later one drops the token. */
	if (member_authority_get(member, &authority) || !peer_key_digest(authority.ca_key, pin))
		return -ENOMEM;
	created->expires = command.token.expires;
	member_token_id(&command.token, created->id);
	memcpy(token.pin, pin, sizeof(token.pin));
	keel_hex_encode(&token, sizeof(token), stpcpy(created->text, TOKEN_PREFIX));
	return 0;
}

/* ---- the member ---- */

static int welcome_send(struct member *member, struct peer_stream *stream)
{
	static const enum peer_pem shared[] = { PEER_PEM_CA, PEER_PEM_CA_KEY };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer data = { 0 };
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };
	KEEL_CLEANUP(peer_credentials_free) struct peer_credentials authority = { 0 };
	int err = member_map_copy(member, &map);

	if (!err)
		err = member_authority_get(member, &authority);
	if (!err)
		err = cluster_map_encode(&map, &data);
	if (!err)
		err = peer_stream_send(stream, PEER_MAP, data.data, data.len);
	for (size_t i = 0; !err && i < KEEL_COUNT(shared); i++) {
		keel_buffer_clear(&data);
		err = peer_credentials_encode(&authority, shared[i], &data);
		if (!err)
			err = peer_stream_send(stream, PEER_PEM, data.data, data.len);
	}
	return err;
}

static int join_try(struct member *member, const struct cluster_command *command)
{
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };

	return member_map_copy(member, &map) ? -ENOMEM : (int)cluster_map_apply(&map, map.index + 1, command);
}

static bool node_is_listed(struct member *member, const struct cluster_node *node)
{
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };
	const struct cluster_node *listed = member_map_copy(member, &map) ? NULL
									  : cluster_map_find_name(&map, node->name);

	if (!listed || listed->leaving)
		return false;
	return listed->tiebreaker == node->tiebreaker && !memcmp(listed->key, node->key, sizeof(node->key));
}

/*
 * A join that takes effect without its welcome leaves a node in the map that never starts. So one whose outcome is
 * unknown is repeated, which is safe since a token is good for one node.
 */
static int join_settle(struct member *member, const struct cluster_command *command)
{
	const uint64_t limit = (uint64_t)SETTLE_TIMEOUTS * member->options.timeout_ms;
	const uint64_t deadline = member_clock() + (limit < SETTLE_MAX_MS ? limit : SETTLE_MAX_MS);
	int result = -ETIMEDOUT;

	keel_log(KEEL_LOG_NOTICE, "cluster: join is not confirmed yet", "name", command->node.name, NULL);
	while (!node_is_listed(member, &command->node)) {
		if (result > 0)
			return result;
		if (member_clock() >= deadline || copy_pause(member, NULL, TICK_MS))
			return -ETIMEDOUT;
		result = member_root_submit(member, command);
		/* The token is used up if the first attempt has succeeded. The barrier brings that map here. */
		if (result > 0 && member_root_submit(member, NULL))
			result = -ETIMEDOUT;
	}
	return CLUSTER_OK;
}

/*
 * Whether an earlier attempt has added the node, whose token is then used up. The key's digest is no secret, so the node
 * must have proved in the handshake that it holds the key.
 */
static bool join_is_repeated(struct member *member, struct peer_stream *stream, const struct cluster_node *claimed)
{
	struct cluster_node node = *claimed;
	uint64_t ignored;

	if (!peer_stream_is_foreign(stream) || peer_stream_claim(stream, &ignored, node.key))
		return false;
	return node_is_listed(member, &node);
}

static int join_submit(struct member *member, struct cluster_command *command)
{
	int result;

	command->time = 0; /* only a known token is worth asking for the cluster's time */
	/*
	 * A stranger must not write to the log, so the request is tried on this node's map first. That map may lack a
	 * token made a moment ago on another node, which sends its map with its next status.
	 */
	result = join_try(member, command);
	if (result != CLUSTER_OK) {
		nanosleep(&(struct timespec){ .tv_sec = 1, .tv_nsec = SLOW_TICK_MS * 1000000L }, NULL);
		result = join_try(member, command);
	}
	if (result == CLUSTER_OK) {
		command->time = member_time(member);
		result = join_try(member, command);
	}
	if (result == CLUSTER_OK)
		result = member_root_submit(member, command);
	return result == -ETIMEDOUT ? join_settle(member, command) : result;
}

/* The request is a join command, with the secret where the digest belongs. */
int member_join_serve(struct member *member, struct peer_stream *stream)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer frame = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct cluster_command command;
	int result = peer_stream_receive(stream, PEER_JOIN, &frame);

	if (result)
		return result;
	if (!cluster_command_decode(&command, frame.data + PEER_HEADER_SIZE, frame.len - PEER_HEADER_SIZE) ||
	    command.type != CLUSTER_JOIN || !secret_digest(command.token.digest, command.token.digest))
		return peer_stream_fail(stream, -EPROTO, "%s", peer_result_text(PEER_MALFORMED));
	if (command.node.version < CLUSTER_VERSION_OLDEST)
		return peer_stream_fail(stream, -EACCES, "cannot add the node: %s",
					cluster_result_text(CLUSTER_OLD_VERSION));
	result = join_submit(member, &command);
	if (result > 0 && join_is_repeated(member, stream, &command.node)) {
		/* The barrier brings a removal of the node here. */
		result = member_root_submit(member, NULL);
		if (!result && !join_is_repeated(member, stream, &command.node))
			result = CLUSTER_BAD_TOKEN;
	}
	if (!member_root_explain(result, "add the node", &error))
		return welcome_send(member, stream);
	if (result == -ETIMEDOUT)
		keel_buffer_puts(&error, "; repeat the command");
	return peer_stream_fail(stream, -EACCES, "%s", error.len ? keel_buffer_text(&error) : "");
}

/* ---- the new node ---- */

/* The certificate, from a CA of its own, only lets the handshake prove that the node holds the key. */
static SSL_CTX *context_new(EVP_PKEY *key)
{
	KEEL_CLEANUP(peer_credentials_free) struct peer_credentials own = { 0 };

	if (!EVP_PKEY_up_ref(key))
		return NULL;
	own.key = key;
	if (peer_credentials_create_ca(&own, time(NULL)) || peer_credentials_issue(&own, UINT64_MAX, time(NULL)))
		return NULL;
	return peer_context_new(&own);
}

static int join_request(struct peer_stream *stream, const char *address, const struct token *token, EVP_PKEY *key,
			struct cluster_command *command)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer data = { 0 };
	SSL_CTX *context = context_new(key);
	int err = context ? peer_stream_connect(stream, context, address, PEER_SERVICE_JOIN) : -ENOMEM;

	SSL_CTX_free(context);
	if (!err)
		err = peer_stream_check_pin(stream, token->pin, sizeof(token->pin));
	memcpy(command->token.digest, token->secret, sizeof(token->secret));
	if (!err)
		err = cluster_command_encode(command, &data);
	stream->timeout_ms = JOIN_TIMEOUT_MS;
	return err ? err : peer_stream_send(stream, PEER_JOIN, data.data, data.len);
}

static int welcome_receive(struct peer_stream *stream, struct cluster_map *map, struct peer_credentials *credentials)
{
	static const enum peer_pem shared[] = { PEER_PEM_CA, PEER_PEM_CA_KEY };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer frame = { 0 };
	int err = peer_stream_receive(stream, PEER_MAP, &frame);

	if (!err && !cluster_map_decode(map, frame.data + PEER_HEADER_SIZE, frame.len - PEER_HEADER_SIZE))
		err = -EBADMSG;
	for (size_t i = 0; !err && i < KEEL_COUNT(shared); i++) {
		err = peer_stream_receive(stream, PEER_PEM, &frame);
		if (!err)
			err = peer_credentials_decode(credentials, shared[i], frame.data + PEER_HEADER_SIZE,
						      frame.len - PEER_HEADER_SIZE);
	}
	return err;
}

int member_stage_join(const struct member_options *options, const char *address, const char *text, bool tiebreaker,
		      struct keel_buffer *error)
{
	KEEL_CLEANUP(peer_credentials_free) struct peer_credentials credentials = { 0 };
	KEEL_CLEANUP(peer_stream_close) struct peer_stream stream;
	struct cluster_command command = { .type = CLUSTER_JOIN };
	const struct cluster_node *self;
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };
	struct token token;
	int err;

	peer_stream_init(&stream, -1, HANDSHAKE_MS);
	if (!token_parse(&token, text)) {
		keel_buffer_puts(error,
				 "the token is malformed; it is the line that porcupinectl cluster token prints");
		return -EINVAL;
	}
	err = member_listen_check(options, error);
	if (!err)
		err = member_key_stage(options->path, &credentials, error);
	if (err)
		return err;
	member_describe_self(options, &command.node);
	command.node.tiebreaker = tiebreaker;
	if (!peer_key_digest(credentials.key, command.node.key))
		return -ENOMEM;
	err = join_request(&stream, address, &token, credentials.key, &command);
	if (!err)
		err = welcome_receive(&stream, &map, &credentials);
	self = err ? NULL : cluster_map_find_name(&map, options->name);
	if (!err)
		err = self ? peer_credentials_issue(&credentials, self->id, time(NULL)) : -EBADMSG;
	if (err) {
		keel_buffer_printf(error, "cannot join through %s: %s", address,
				   *stream.error ? stream.error : strerror(-err));
		return err;
	}
	return member_identity_stage(options->path, &map, &credentials, error);
}

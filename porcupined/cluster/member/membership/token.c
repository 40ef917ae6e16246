// SPDX-License-Identifier: GPL-2.0-or-later
/* The operator's view of unused tokens. A token's id is the start of its secret's digest, which admits no node. */
#include <strings.h>

#include "porcupined/cluster/member/state.h"
#include "tools/lib/keel/number.h"

void member_token_id(const struct cluster_token *token, char id[MEMBER_TOKEN_ID_SIZE])
{
	keel_hex_encode(token->digest, MEMBER_TOKEN_ID_SIZE / 2, id);
}

/* Copies a map that has every confirmed change. Returns as member_root_submit(). */
static int map_fetch(struct member *member, struct cluster_map *map)
{
	const int result = member_root_submit(member, NULL);

	return result ? result : member_map_copy(member, map);
}

int member_tokens_list(struct member *member, json_t *rows, struct keel_buffer *error)
{
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };
	const int result = map_fetch(member, &map);
	uint64_t now;

	if (result)
		return member_root_explain(result, "list the tokens", error);
	now = member_time(member);
	for (unsigned i = 0; i < map.token_count; i++) {
		const struct cluster_token *token = &map.tokens[i];
		const struct cluster_node *issuer = cluster_map_find(&map, token->issuer);
		char id[MEMBER_TOKEN_ID_SIZE];

		if (token->expires <= now)
			continue;
		member_token_id(token, id);
		if (json_array_append_new(rows,
					  json_pack("{s:s, s:I, s:s?}", "id", id, "expires", (json_int_t)token->expires,
						    "node", issuer ? issuer->name : NULL)))
			return -ENOMEM;
	}
	return 0;
}

int member_token_revoke(struct member *member, const char *id, struct keel_buffer *error)
{
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };
	int result = map_fetch(member, &map);

	if (result)
		return member_root_explain(result, "revoke the token", error);
	for (unsigned i = 0; i < map.token_count; i++) {
		const struct cluster_command command = { .type = CLUSTER_REVOKE, .token = map.tokens[i] };
		char listed[MEMBER_TOKEN_ID_SIZE];

		member_token_id(&command.token, listed);
		if (strcasecmp(listed, id) != 0)
			continue;
		result = member_root_submit(member, &command);
		if (result != CLUSTER_BAD_TOKEN)
			return member_root_explain(result, "revoke the token", error);
	}
	/* The text is not repeated, since it may be a token's secret. */
	keel_buffer_puts(error,
			 "cannot revoke the token: no unused token has that id (see porcupinectl cluster tokens list)");
	return -ENOENT;
}

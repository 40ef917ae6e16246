// SPDX-License-Identifier: GPL-2.0-or-later
/* Requests and output of the commands for a cluster without a majority. */
#include <errno.h>
#include <string.h>

#include "porcupined/node/command/refusal.h"
#include "tools/porcupinectl/command.h"

#define PREVIEW_ERROR "nothing was changed; stop the lost nodes permanently, then add --force"

static long long integer_get(json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

/* ---- cluster recover ---- */

int recover_prepare(json_t *request, json_t *local, struct keel_buffer *error)
{
	if (member_is_given(request, "force"))
		return 0;
	return flag_read(request, "preview", NULL, error);
}

struct tally {
	size_t recovered, emptied, waiting, accounts;
};

static void shard_show(json_t *shard, struct tally *tally, FILE *out)
{
	json_t *accounts = json_object_get(shard, "accounts"), *account;
	const char *outcome = text_of(shard, "outcome");
	size_t i;

	fprintf(out, "shard %lld (buckets %lld-%lld) ", integer_get(shard, "id"), integer_get(shard, "first"),
		integer_get(shard, "last"));
	if (!strcmp(outcome, "waiting")) {
		tally->waiting++;
		names_show(json_object_get(shard, "holders"), "has no surviving replica; it waits for ", "", out);
	} else if (!strcmp(outcome, "emptied")) {
		tally->emptied++;
		fprintf(out, "has no surviving replica; it continues empty on %s\n", text_of(shard, "node"));
	} else {
		tally->recovered++;
		tally->accounts += json_array_size(accounts);
		fprintf(out, "continues from the replica on %s\n", text_of(shard, "node"));
	}
	json_array_foreach(accounts, i, account)
		fprintf(out, "  %s\n", json_string_value(account));
}

static void consequences_show(const struct tally *tally, long long shards, FILE *out)
{
	if (tally->recovered)
		fprintf(out,
			"affected accounts: %zu, in %zu of %lld shards. They may lose their latest changes,\n"
			"  and get a new UIDVALIDITY, so their IMAP clients download all mail again.\n"
			"  Keep the stores of the lost nodes. If one starts again, it saves the mail that\n"
			"  only it has, and porcupinectl problems names the command that returns it.\n",
			tally->accounts, tally->recovered, shards);
	if (tally->waiting)
		fprintf(out,
			"without a replica: %zu of %lld shards. Their accounts, aliases, domains and queued\n"
			"  mail exist only on the lost nodes and in backups, so no node can list them.\n"
			"  Their mail is deferred until such a node returns, or --discard gives them up.\n",
			tally->waiting, shards);
	if (tally->emptied)
		fprintf(out,
			"given up: %zu of %lld shards, with their accounts, aliases, domains, queued mail,\n"
			"  bodies kept for other shards, and possibly the DKIM keys. Mail to those addresses\n"
			"  and domains bounces until they exist again: use porcupinectl restore DIR --all,\n"
			"  and porcupinectl scrub.\n",
			tally->emptied, shards);
}

int recover_show(json_t *answer, FILE *out)
{
	json_t *recovery = json_object_get(answer, "recovery"), *shard;
	const bool done = json_is_true(json_object_get(recovery, "done"));
	struct tally tally = { 0 };
	int status = 0;
	size_t i;

	if (!recovery)
		return cluster_show_status(answer, out);
	/* Scripts take the first line for the summary. */
	if (done)
		status = cluster_show_status(answer, out);
	json_array_foreach(json_object_get(recovery, "shards"), i, shard)
		shard_show(shard, &tally, out);
	if (*text_of(recovery, "root"))
		fprintf(out, "the cluster map continues from the copy on %s\n", text_of(recovery, "root"));
	names_show(json_object_get(recovery, "removed"), "nodes that lose their membership: ", "", out);
	names_show(json_object_get(recovery, "kept"), "nodes that keep only the waiting shards: ", "", out);
	if (json_is_true(json_object_get(recovery, "lossless")))
		fputs("Nothing is lost: each change was on both nodes. IMAP clients keep their mail.\n", out);
	else
		consequences_show(&tally, integer_get(recovery, "shard_count"), out);
	if (done)
		return status;
	json_object_set_new(answer, "ok", json_false());
	json_object_set_new(answer, "error", json_string(PREVIEW_ERROR));
	refusal_set_code(answer, -EINVAL);
	fflush(out);
	fputs("porcupinectl: " PREVIEW_ERROR "\n", stderr);
	return 1;
}

/* ---- cluster reconnect ---- */

int reconnect_show(json_t *answer, FILE *out)
{
	int status = 0;
	json_t *peer;
	size_t i;

	json_array_foreach(json_object_get(answer, "peers"), i, peer) {
		if (*text_of(peer, "node")) {
			fprintf(out, "%s is at %s\n", text_of(peer, "node"), text_of(peer, "address"));
			continue;
		}
		fprintf(stderr, "porcupinectl: cannot connect to %s: %s\n", text_of(peer, "address"),
			text_of(peer, "error"));
		status = 1;
	}
	return status;
}

/* ---- cluster status ---- */

static bool any_node_is_down(json_t *status)
{
	json_t *node;
	size_t i;

	json_array_foreach(json_object_get(status, "nodes"), i, node)
		if (!json_is_true(json_object_get(node, "up")))
			return true;
	return false;
}

/* The summary is the only field that tells a lost majority from an election. */
void recover_advise(json_t *status, FILE *out)
{
	if (!strstr(text_of(status, "summary"), "; no majority"))
		return;
	if (strstr(text_of(status, "summary"), "has a stalled disk") && !any_node_is_down(status))
		return;
	fputs("This node may be the one that is cut off: compare the status on the nodes that seem down.\n"
	      "If the nodes that are down have new addresses: porcupinectl cluster reconnect ADDRESS...\n"
	      "If they are lost for good: porcupinectl cluster recover\n",
	      out);
	if (json_array_size(json_object_get(status, "nodes")) == 2)
		fputs("That command also lets one of two nodes take over, once the other is stopped.\n", out);
}

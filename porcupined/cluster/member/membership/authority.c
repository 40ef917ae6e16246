// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Replacing the cluster's CA. The new one is a record of the map, so it arrives in one step, also on a node that was
 * down; the files of the CA and the node's certificate follow the map.
 */
#include <inttypes.h>
#include <openssl/err.h>

#include "porcupined/cluster/member/spare.h"
#include "porcupined/cluster/member/state.h"
#include "tools/lib/keel/number.h"

/* The record has both in PEM form. */
static int authority_decode(struct peer_credentials *authority, const struct cluster_record *record)
{
	const int err = peer_credentials_decode(authority, PEER_PEM_CA, record->value, record->len);

	return err ? err : peer_credentials_decode(authority, PEER_PEM_CA_KEY, record->value, record->len);
}

static int authority_encode(const struct peer_credentials *authority, struct keel_buffer *out)
{
	const int err = peer_credentials_encode(authority, PEER_PEM_CA, out);

	return err ? err : peer_credentials_encode(authority, PEER_PEM_CA_KEY, out);
}

int member_authority_get(struct member *member, struct peer_credentials *authority)
{
	const struct cluster_record *record;
	int err = 0;

	pthread_mutex_lock(&member->lock);
	record = cluster_records_find(&member->map.records, CLUSTER_KEY_AUTHORITY);
	if (record) {
		err = authority_decode(authority, record);
	} else {
		*authority = (struct peer_credentials){ .ca = member->authority.credentials.ca,
							.ca_key = member->authority.credentials.ca_key };
		X509_up_ref(authority->ca);
		EVP_PKEY_up_ref(authority->ca_key);
	}
	pthread_mutex_unlock(&member->lock);
	return err;
}

/* A crash between the files leaves any mixture of old and new ones. */
static bool credentials_match(const struct peer_credentials *credentials, const struct peer_credentials *authority)
{
	const bool same = !X509_cmp(credentials->ca, authority->ca) &&
			  EVP_PKEY_eq(credentials->ca_key, authority->ca_key) == 1;
	const bool issued = same && X509_verify(credentials->certificate, authority->ca_key) == 1;

	ERR_clear_error();
	return issued;
}

struct save_task {
	struct member_task task;
	struct peer_credentials credentials; /* without the node's key */
};

static void save_run(struct member_task *task)
{
	static const enum peer_pem changed[] = { PEER_PEM_CA_KEY, PEER_PEM_CA, PEER_PEM_CERTIFICATE };
	const struct save_task *work = KEEL_CONTAINER_OF(task, struct save_task, task);
	int err = 0;

	for (size_t i = 0; !err && i < KEEL_COUNT(changed); i++)
		err = member_pem_save(task->member->options.path, MEMBER_DIRECTORY, &work->credentials, changed[i]);
	if (err)
		keel_log(KEEL_LOG_WARNING, "cluster: cannot write the new CA's files; the next start tries again",
			 "why", strerror(-err), NULL);
	else
		member_spare_keys_reconcile(task->member->options.path);
}

static void save_done(struct member_task *task)
{
	struct save_task *work = KEEL_CONTAINER_OF(task, struct save_task, task);

	keel_assert(task->member->authority.saving);
	task->member->authority.saving = false;
	peer_credentials_free(&work->credentials);
	free(work);
}

void member_authority_tick(struct member *member)
{
	struct save_task *work;

	member_check_thread(member);
	if (!member->authority.unsaved || member->authority.saving)
		return;
	work = malloc(sizeof(*work));
	if (!work)
		return;
	*work = (struct save_task){ { .run = save_run, .done = save_done }, member->authority.credentials };
	work->credentials.key = NULL;
	EVP_PKEY_up_ref(work->credentials.ca_key);
	X509_up_ref(work->credentials.ca);
	X509_up_ref(work->credentials.certificate);
	member->authority.saving = true;
	if (member_task_start(member, &work->task, "ca-save"))
		member->authority.unsaved = false;
	else
		save_done(&work->task);
}

int member_authority_follow(struct member *member)
{
	const struct cluster_record *record = cluster_records_find(&member->map.records, CLUSTER_KEY_AUTHORITY);
	KEEL_CLEANUP(peer_credentials_free) struct peer_credentials next = { 0 };
	struct peer_credentials old;
	SSL_CTX *tls;
	int err;

	member_check_thread(member);
	if (!record || (member->authority.tls && !member->authority.due))
		return 0;
	err = authority_decode(&next, record);
	if (err)
		return err;
	if (credentials_match(&member->authority.credentials, &next)) {
		member->authority.due = false;
		return 0;
	}
	next.key = member->authority.credentials.key;
	EVP_PKEY_up_ref(next.key);
	err = peer_credentials_issue(&next, member->id, time(NULL));
	tls = err ? NULL : peer_context_new(&next);
	if (!tls)
		return -ENOMEM;
	pthread_mutex_lock(&member->lock);
	old = member->authority.credentials;
	member->authority.credentials = next;
	next = old;
	SSL_CTX_free(member->authority.tls);
	member->authority.tls = tls;
	pthread_mutex_unlock(&member->lock);
	member->authority.due = false;
	member->authority.unsaved = true;
	keel_log(KEEL_LOG_NOTICE, "cluster: CA replaced", NULL);
	return 0;
}

void member_authority_review(struct member *member, const struct cluster_map *before)
{
	const struct cluster_record *old = cluster_records_find(&before->records, CLUSTER_KEY_AUTHORITY);
	const struct cluster_record *new = cluster_records_find(&member->map.records, CLUSTER_KEY_AUTHORITY);

	if (!new || (old && !strcmp(old->value, new->value)))
		return;
	member->authority.due = true;
	member_authority_follow(member); /* member_credentials_refresh() repeats and reports a failure */
}

/*
 * Either side may have missed any number of replacements. The map's keys are what admits a node in any case, so a
 * listed key needs no known CA.
 */
int member_peer_identify(struct member *member, struct peer_stream *stream, uint64_t *id, uint8_t key[PEER_DIGEST_SIZE])
{
	const struct cluster_node *node;
	bool listed, removed;
	int err;

	if (!peer_stream_is_foreign(stream))
		return peer_stream_identify(stream, id, key);
	err = peer_stream_claim(stream, id, key);
	if (err)
		return err;
	pthread_mutex_lock(&member->lock);
	node = cluster_map_find(&member->map, *id);
	listed = node && !memcmp(node->key, key, PEER_DIGEST_SIZE);
	removed = cluster_map_has_removed(&member->map, *id) &&
		  cluster_records_find(&member->map.records, CLUSTER_KEY_AUTHORITY);
	pthread_mutex_unlock(&member->lock);
	if (listed)
		return peer_stream_check_dates(stream);
	/* A node of another cluster does not believe this, because its map lacks this node's key. */
	if (removed)
		return peer_stream_fail(stream, -EIDRM,
					"node %" PRIu64 " was removed from the cluster, or belongs to another cluster",
					*id);
	return peer_stream_identify(stream, id, key);
}

int member_authority_rotate(struct member *member, char digest_text[MEMBER_DIGEST_TEXT_SIZE], struct keel_buffer *error)
{
	KEEL_CLEANUP(peer_credentials_free) struct peer_credentials authority = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { .limit = CLUSTER_VALUE_MAX };
	struct cluster_command command = { .type = CLUSTER_AUTHORITY };
	uint8_t digest[PEER_DIGEST_SIZE];
	int result;

	if (peer_credentials_create_ca(&authority, time(NULL)) || authority_encode(&authority, &text) ||
	    !peer_key_digest(authority.ca_key, digest))
		return -ENOMEM;
	keel_hex_encode(digest, sizeof(digest), digest_text);
	memcpy(command.value, text.data, text.len);
	command.value_len = text.len;
	/* The barrier brings the nodes' versions up to date. */
	result = member_root_submit(member, NULL);
	if (!result)
		result = member_root_submit(member, &command);
	return member_root_explain(result, "replace the CA", error);
}

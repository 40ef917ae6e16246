// SPDX-License-Identifier: GPL-2.0-or-later
/* Opening a node's store and membership, and founding a cluster, also by forced recovery. */
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "porcupined/cluster/member/membership/safety.h"
#include "porcupined/cluster/member/membership/settings.h"
#include "porcupined/cluster/member/spare.h"
#include "porcupined/cluster/member/state.h"
#include "porcupined/store/index/index_check.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/endpoint.h"

#define REJOIN "; remove this node from the cluster, move its store.path aside and join again"

/* ---- a member's memory and files ---- */

int member_credentials_refresh(struct member *member, struct keel_buffer *error)
{
	const int err = member_authority_follow(member);
	const bool due = !member->authority.saving &&
			 peer_credentials_need_renewal(&member->authority.credentials, time(NULL));
	SSL_CTX *tls = NULL;

	member_check_thread(member);
	if (err) {
		keel_buffer_printf(error, "cannot use the CA in the cluster map: %s", strerror(-err));
		return err;
	}
	if (!due && member->authority.tls)
		return 0;
	pthread_mutex_lock(&member->lock);
	if (!due || !peer_credentials_issue(&member->authority.credentials, member->id, time(NULL)))
		tls = peer_context_new(&member->authority.credentials);
	if (tls) {
		SSL_CTX_free(member->authority.tls);
		member->authority.tls = tls;
	}
	pthread_mutex_unlock(&member->lock);
	if (!tls) {
		keel_buffer_printf(error, "the keys and certificates in %s/" MEMBER_DIRECTORY " do not match",
				   member->options.path);
		return -EBADMSG;
	}
	/* If it cannot be stored, the next start issues another. */
	if (due && !member_pem_save(member->options.path, MEMBER_DIRECTORY, &member->authority.credentials,
				    PEER_PEM_CERTIFICATE))
		keel_log(KEEL_LOG_NOTICE, "cluster: certificate renewed", "days", KEEL_N(PEER_CERTIFICATE_DAYS), NULL);
	return 0;
}

void member_close(struct member *member)
{
	for (unsigned i = 0; member && i < member->replicas.count; i++) {
		struct member_store *store = member->replicas.groups[i]->store;

		pthread_mutex_lock(&member->lock);
		if (store)
			store->serving = store->leads = false;
		pthread_mutex_unlock(&member->lock);
		if (store)
			store_close(&store->replica.store);
	}
}

void member_free(struct member **at)
{
	struct member *member = keel_take(*at);

	if (!member)
		return;
	member_close(member);
	keel_post_box_free(&member->box);
	member_gather_stop(member);
	for (unsigned i = 0; i < member->replicas.count; i++) {
		member_store_free(&member->replicas.groups[i]->store);
		free(member->replicas.groups[i]);
	}
	free((void *)member->replicas.groups);
	keel_workqueue_free(&member->store_config.workqueue);
	member_peers_free(member);
	member_view_free(member);
	cluster_report_free(&member->report);
	free((void *)member->store_config.split_path);
	if (member->timer)
		event_free(member->timer);
	if (member->listener.event)
		event_free(member->listener.event);
	if (member->base)
		event_base_free(member->base);
	keel_close_at(&member->listener.fd);
	keel_close_at(&member->cancel);
	member_journal_unload(member);
	cluster_map_free(&member->map);
	SSL_CTX_free(member->authority.tls);
	peer_credentials_free(&member->authority.credentials);
	pthread_mutex_destroy(&member->lock);
	free((void *)member->options.path);
	free((void *)member->options.listen);
	free(member);
}

static struct member *member_alloc(const struct member_options *options)
{
	struct event_config *config = event_config_new();
	struct member *member = config ? calloc(1, sizeof(*member)) : NULL;

	if (member) {
		member->options = *options;
		member->options.path = strdup(options->path);
		member->options.listen = strdup(options->listen);
		member->listener.fd = -1;
		member->cancel = eventfd(0, EFD_CLOEXEC);
		member->view.health.state = CLUSTER_UNAVAILABLE;
		pthread_mutex_init(&member->lock, NULL);
		event_config_set_flag(config, EVENT_BASE_FLAG_NOLOCK);
		member->base = event_base_new_with_config(config);
	}
	if (config)
		event_config_free(config);
	if (member && (!member->options.path || !member->options.listen || member->cancel < 0 || !member->base ||
		       keel_post_box_new(member->base, &member->box) || member_gather_start(member)))
		member_free(&member);
	return member;
}

static int shards_prepare(struct member *member, struct keel_buffer *error)
{
	char path[PATH_MAX];
	int err = 0;

	member->store_config.split_path =
		strdup(member_path(path, member->options.path, MEMBER_DIRECTORY, MEMBER_SHARDS));
	if (!member->store_config.split_path)
		return -ENOMEM;
	if (!mkdir(path, 0700))
		err = keel_disk_sync_directory(AT_FDCWD, member_path(path, member->options.path, MEMBER_DIRECTORY, ""));
	else if (errno != EEXIST)
		err = -errno;
	if (err)
		keel_buffer_printf(error, "cannot prepare %s: %s", path, strerror(-err));
	return err;
}

/* A node that has joined still has the store of a lone node. */
static int lone_store_erase(struct member *member, struct keel_buffer *error)
{
	int err;

	if (member->rejoin.active || member_group_find(member, CLUSTER_FIRST_GROUP))
		return 0;
	err = member_store_erase(member, CLUSTER_FIRST_GROUP);
	if (err)
		keel_buffer_printf(error, "cannot remove the store in %s: %s", member->options.path, strerror(-err));
	return err;
}

static int member_load(struct member *member, const struct store_config *config, struct keel_buffer *error)
{
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };
	uint8_t key[PEER_DIGEST_SIZE];
	int err = member_journal_load(member, error);

	/* The journal's lock keeps other writers out. */
	if (!err) {
		member_spares_reconcile(member->options.path);
		err = member_identity_load(member->options.path, &map, &member->authority.credentials, error);
	}
	if (!err)
		member->id = peer_certificate_id(member->authority.credentials.certificate);
	if (!err && (!peer_key_digest(member->authority.credentials.key, key) || member_view_switch(member, &map)))
		err = -ENOMEM;
	if (err)
		return err;
	member->store_base = member->map.store_base;
	member->tiebreaker = cluster_replica_is_tiebreaker(&member->map, member->id);
	member->removed = member_file_exists(member->options.path, MEMBER_DIRECTORY, MEMBER_REMOVED);
	member->store_config = *config;
	member->store_config.create = false;
	member->store_config.cluster_version = &member->version;
	memcpy(&member->random, key, sizeof(member->random));
	member_host_init(member);
	err = keel_workqueue_new("store", 0, &member->store_config.workqueue);
	if (!err)
		err = shards_prepare(member, error);
	if (!err)
		err = member_groups_load(member, error);
	if (!err)
		err = member_evidence_review(member);
	if (!err)
		err = member_rejoin_load(member);
	return err ? err : lone_store_erase(member, error);
}

static int member_new(const struct member_options *options, const struct store_config *config, struct member **result,
		      struct keel_buffer *error)
{
	struct member *member = member_alloc(options);
	int err = member ? member_load(member, config, error) : -ENOMEM;

	/* It has set its journal aside. */
	if (err == -ERESTART) {
		member_free(&member);
		member = member_alloc(options);
		err = member ? member_load(member, config, error) : -ENOMEM;
	}

	if (err == -EBADMSG || err == -ENODATA || err == -ENOENT)
		keel_buffer_puts(error, REJOIN);
	if (err)
		member_free(&member);
	*result = member;
	return err;
}

/* ---- founding ---- */

int member_listen_check(const struct member_options *options, struct keel_buffer *error)
{
	KEEL_AUTO_CLOSE int fd = -1;

	if (*options->listen)
		return keel_endpoint_listen(options->listen, &fd, error);
	keel_buffer_puts(error, "cluster.listen is empty; set it, for example to \"*:7025\", and restart porcupined");
	return -EINVAL;
}

int member_stage_init(const struct member_options *options, struct store *store, struct keel_buffer *error)
{
	KEEL_CLEANUP(peer_credentials_free) struct peer_credentials credentials = { 0 };
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };
	struct cluster_node self;
	const time_t now = time(NULL);
	int err = member_listen_check(options, error);

	if (err)
		return err;
	member_describe_self(options, &self);
	self.id = CLUSTER_FOUNDER_ID;
	if (!cluster_node_valid(&self)) {
		keel_buffer_puts(error, cluster_result_text(CLUSTER_BAD_NODE));
		return -EINVAL;
	}
	if (peer_credentials_create_key(&credentials) || peer_credentials_create_ca(&credentials, now) ||
	    peer_credentials_issue(&credentials, CLUSTER_FOUNDER_ID, now) ||
	    !peer_key_digest(credentials.key, self.key) || cluster_map_found(&map, REPLICA_BOOTSTRAP_INDEX, &self))
		return -ENOMEM;
	map.finished = (uint16_t)store_version(store);
	member_settings_found(options->path, &map);
	member_safety_inherit(options->path, &map);
	err = store_command_applied(store, &map.store_base);
	return err ? err : member_identity_stage(options->path, &map, &credentials, error);
}

/* An entry that only this node and the lost leader had may have been acknowledged, so all entries are applied. */
static int recovery_salvage(const struct member_options *options, const struct store_config *config,
			    struct keel_buffer *error)
{
	struct member_group *group;
	struct member *member;
	int err = member_new(options, config, &member, error);

	if (err)
		return err;
	group = member_group_find(member, CLUSTER_FIRST_GROUP);
	err = group && group->store ? member_group_start(group, error) : -ENODATA;
	for (int more = -EAGAIN; !err && more;) {
		more = shard_salvage(group->shard);
		err = more && more != -EAGAIN ? more : member_applier_drain(group->store);
	}
	if (!err)
		err = store_sync(group->store->replica.store);
	member_halt(member);
	member_free(&member);
	return err ? err : member_directory_rename(options->path, MEMBER_DIRECTORY, MEMBER_ABANDONED);
}

static int recovery_found(const struct member_options *options, const struct store_config *config,
			  struct keel_buffer *error)
{
	KEEL_CLEANUP(store_close) struct store *store = NULL;
	int err = store_replica_leave(options->path, true, error);

	if (!err)
		err = store_open(options->path, config, error, &store);
	if (!err)
		err = member_stage_init(options, store, error);
	if (!err)
		err = member_stage_commit(options->path, error);
	if (!err)
		keel_log(KEEL_LOG_WARNING, "cluster: recovered as a new cluster of one node, with new UIDVALIDITYs",
			 NULL);
	return err;
}

/* Every step can be repeated after a crash. */
static int recovery_continue(const struct member_options *options, const struct store_config *config,
			     struct keel_buffer *error)
{
	const char *path = options->path;
	int err = 0;

	if (member_file_exists(path, MEMBER_DIRECTORY, MEMBER_RECOVER))
		err = recovery_salvage(options, config, error);
	if (!err && member_file_exists(path, MEMBER_ABANDONED, "")) {
		if (!member_file_exists(path, MEMBER_DIRECTORY, ""))
			err = recovery_found(options, config, error);
		if (!err)
			err = member_directory_remove(path, MEMBER_ABANDONED);
	}
	if (err && !error->len)
		keel_buffer_printf(error, "cannot recover the cluster from %s: %s", path, strerror(-err));
	return err;
}

static void lone_store_reopen(void *arg)
{
	const struct member_options *options = arg;

	options->restart(options->arg, false);
}

int member_open(const struct member_options *options, const struct store_config *config, struct member **member,
		struct store **store, struct keel_buffer *error)
{
	int err = recovery_continue(options, config, error);

	*member = NULL;
	*store = NULL;
	if (err)
		return err;
	if (member_file_exists(options->path, MEMBER_DIRECTORY, ""))
		return member_new(options, config, member, error);
	err = store_open(options->path, config, error, store);
	if (!err)
		store_index_watch(*store, lone_store_reopen, (void *)options);
	return err;
}

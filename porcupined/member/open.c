// SPDX-License-Identifier: GPL-2.0-or-later
/* Opening a node's store and membership, and founding a cluster, also by forced recovery. */
#include <inttypes.h>
#include <strings.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "porcupined/member/state.h"
#include "porcupined/store/snapshot.h"
#include "tools/lib/keel/endpoint.h"

#define REJOIN "; remove this node from the cluster, empty its store.path and join again"

/* ---- the mail backend's questions ---- */

static int cluster_writable(struct mail_cluster *cluster)
{
	return member_of(cluster)->writable;
}

static bool cluster_leads(struct mail_cluster *cluster)
{
	return member_of(cluster)->leads;
}

static bool cluster_has_node(struct mail_cluster *cluster, const char *host)
{
	struct member *member = member_of(cluster);
	bool found = false;

	pthread_mutex_lock(&member->lock);
	for (unsigned i = 0; i < member->map.node_count; i++)
		found |= member->map.nodes[i].id != member->id && !strcasecmp(member->map.nodes[i].host, host);
	pthread_mutex_unlock(&member->lock);
	return found;
}

struct mail_cluster *member_cluster(struct member *member)
{
	return &member->cluster;
}

/* ---- a member's memory and files ---- */

int member_credentials_refresh(struct member *member, struct keel_buffer *error)
{
	const bool due = peer_credentials_need_renewal(&member->credentials, time(NULL));
	SSL_CTX *tls = NULL;

	if (!due && member->tls)
		return 0;
	pthread_mutex_lock(&member->lock);
	if (!due || !peer_credentials_issue(&member->credentials, member->id, time(NULL)))
		tls = peer_context_new(&member->credentials);
	if (tls) {
		SSL_CTX_free(member->tls);
		member->tls = tls;
	}
	pthread_mutex_unlock(&member->lock);
	if (!tls) {
		keel_buffer_printf(error, "the keys and certificates in %s/" MEMBER_DIRECTORY " do not fit together",
				   member->options.path);
		return -EBADMSG;
	}
	/* If it cannot be stored, the next start issues another. */
	if (due && !member_pem_save(member->options.path, MEMBER_DIRECTORY, &member->credentials, PEER_PEM_CERTIFICATE))
		keel_log(KEEL_LOG_NOTICE, "cluster: certificate renewed", "days", KEEL_N(PEER_CERTIFICATE_DAYS), NULL);
	return 0;
}

void member_free(struct member **at)
{
	struct member *member = keel_take(*at);

	if (!member)
		return;
	keel_post_box_free(&member->box);
	if (member->timer)
		event_free(member->timer);
	if (member->listener)
		event_free(member->listener);
	if (member->base)
		event_base_free(member->base);
	keel_close_at(&member->listen_fd);
	keel_close_at(&member->cancel);
	journal_close(member->journal.journal);
	journal_directory_close(member->journal.disk);
	cluster_map_free(&member->map);
	SSL_CTX_free(member->tls);
	peer_credentials_free(&member->credentials);
	pthread_mutex_destroy(&member->applier.lock);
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
		member->cluster = (struct mail_cluster){ .lock = member_lock_ask,
							 .writable = cluster_writable,
							 .leads = cluster_leads,
							 .has_node = cluster_has_node };
		member->listen_fd = -1;
		member->cancel = eventfd(0, EFD_CLOEXEC);
		member->logged_state = CLUSTER_UNAVAILABLE;
		pthread_mutex_init(&member->lock, NULL);
		member_applier_init(member);
		event_config_set_flag(config, EVENT_BASE_FLAG_NOLOCK);
		member->base = event_base_new_with_config(config);
	}
	if (config)
		event_config_free(config);
	if (member && (!member->options.path || !member->options.listen || member->cancel < 0 || !member->base ||
		       keel_post_box_new(member->base, &member->box)))
		member_free(&member);
	return member;
}

static int journal_load(struct member *member, struct keel_buffer *error)
{
	const uint64_t quarter = member->options.journal_size / 4;
	struct journal_options options = { .segment_bytes = quarter < JOURNAL_SEGMENT_DEFAULT ? (uint32_t)quarter : 0 };
	char path[PATH_MAX], why[JOURNAL_ERROR_SIZE];
	int err = journal_directory_open(&options.disk,
					 member_path(path, member->options.path, MEMBER_DIRECTORY, MEMBER_JOURNAL));

	if (err) {
		keel_buffer_printf(error, "cannot open %s: %s", path,
				   err == -EBUSY ? "another process has it open" : strerror(-err));
		return err;
	}
	member->journal.disk = options.disk;
	err = journal_open(&member->journal.journal, &options, why);
	if (err)
		keel_buffer_printf(error, "cannot open %s: %s", path, why);
	return err;
}

/* A copy that the journal has adopted replaces the store. Any other is left from an interrupted transfer. */
static int incoming_settle(struct member *member, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const char *store = member->options.path;
	char path[PATH_MAX];
	int err;

	if (!member_file_exists(store, MEMBER_DIRECTORY, MEMBER_INCOMING))
		return 0;
	member_path(path, store, MEMBER_DIRECTORY, MEMBER_INCOMING);
	err = member_file_read(store, MEMBER_INCOMING_INDEX, &text);
	if (!err && text.len &&
	    strtoull(keel_buffer_text(&text), NULL, 10) ==
		    shard_snapshot_index(member->journal.journal, GROUP_ID(MAIL)))
		return store_snapshot_adopt(store, path, error);
	if (!err || err == -ENOENT)
		err = store_snapshot_discard(path);
	if (err)
		keel_buffer_printf(error, "cannot use or remove %s: %s", path, strerror(-err));
	return err;
}

static int member_load(struct member *member, struct store_config config, struct keel_buffer *error)
{
	uint8_t key[PEER_DIGEST_SIZE];
	int err = member_identity_load(member->options.path, &member->map, &member->credentials, error);

	if (!err)
		err = journal_load(member, error);
	if (!err)
		err = incoming_settle(member, error);
	if (!err && !peer_key_digest(member->credentials.key, key))
		err = -ENOMEM;
	if (err)
		return err;
	member->id = peer_certificate_id(member->credentials.certificate);
	member->version = cluster_map_version(&member->map);
	config.proposer = &member->proposer;
	config.create = false;
	memcpy(&config.origin, key, sizeof(config.origin));
	err = store_open(member->options.path, &config, error, &member->store);
	return err ? err : store_command_applied(member->store, &member->applier.skip);
}

static int member_new(const struct member_options *options, const struct store_config *config, struct member **result,
		      struct keel_buffer *error)
{
	struct member *member = member_alloc(options);
	const int err = member ? member_load(member, *config, error) : -ENOMEM;

	if (err == -EBADMSG || err == -ENODATA || err == -ENOENT)
		keel_buffer_puts(error, REJOIN);
	if (err && member) {
		store_close(&member->store);
		member_free(&member);
	}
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
	err = store_command_applied(store, &map.store_base);
	return err ? err : member_identity_stage(options->path, &map, &credentials, error);
}

/* An entry that only this node and the lost leader had may have been acknowledged, so all entries are applied. */
static int recovery_salvage(const struct member_options *options, const struct store_config *config,
			    struct keel_buffer *error)
{
	struct member *member;
	int err = member_new(options, config, &member, error);

	if (err)
		return err;
	err = member_group_start(member, MAIL, error);
	for (int more = -EAGAIN; !err && more;) {
		more = shard_salvage(member->groups[MAIL].shard);
		err = more && more != -EAGAIN ? more : member_applier_drain(member);
	}
	if (!err)
		err = store_sync(member->store);
	member_halt(member);
	store_close(&member->store);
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

int member_open(const struct member_options *options, const struct store_config *config, struct member **member,
		struct store **store, struct keel_buffer *error)
{
	int err = recovery_continue(options, config, error);

	*member = NULL;
	if (err)
		return err;
	if (!member_file_exists(options->path, MEMBER_DIRECTORY, ""))
		return store_open(options->path, config, error, store);
	err = member_new(options, config, member, error);
	if (!err)
		*store = (*member)->store;
	return err;
}

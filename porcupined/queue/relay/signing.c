// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/link/task.h"
#include "porcupined/queue/relay/signing.h"

#include <errno.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "porcupined/keys/keyring.h"
#include "porcupined/mail/value/address.h"
#include "porcupined/node/confined_task.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"

#define DIGESTS_MAX 1024
#define DIGESTS_BYTES_MAX (8u << 20)
#define FOLD_COLUMNS 78
#define GROWTH_FACTOR_MAX 16
#define GROWTH_FIELDS_MAX 1024

/* A body's digest, shared by the copies of a message. */
struct digest {
	TAILQ_ENTRY(digest) link;
	struct store_id body;
	bool seven_bit;
	unsigned users;
	size_t bytes;         /* as counted in the cache */
	pthread_mutex_t lock; /* held while the message is read */
	bool ready;
	struct link_digest result;
};

struct signing {
	struct node *node;
	struct keel_worker_pool *workers; /* its own: the signatures of a large list must not delay logins */
	pthread_mutex_t lock;
	TAILQ_HEAD(digest_list, digest) digests; /* the most recently used first */
	size_t n, bytes;
};

/* ---- digests ---- */

static void digest_remove(struct signing *signing, struct digest *digest)
{
	TAILQ_REMOVE(&signing->digests, digest, link);
	signing->n--;
	signing->bytes -= digest->bytes;
	keel_buffer_free(&digest->result.value.fields);
	free(digest);
}

static struct digest *digest_get(struct signing *signing, const struct store_id *body, bool seven_bit)
{
	struct digest *digest;

	pthread_mutex_lock(&signing->lock);
	digest = TAILQ_FIRST(&signing->digests);
	while (digest && (digest->seven_bit != seven_bit || memcmp(&digest->body, body, sizeof(*body)) != 0))
		digest = TAILQ_NEXT(digest, link);
	if (digest) {
		TAILQ_REMOVE(&signing->digests, digest, link);
	} else if ((digest = malloc(sizeof(*digest)))) {
		*digest = (struct digest){ .body = *body, .seven_bit = seven_bit, .lock = PTHREAD_MUTEX_INITIALIZER };
		signing->n++;
	}
	if (digest) {
		TAILQ_INSERT_HEAD(&signing->digests, digest, link);
		digest->users++;
	}
	pthread_mutex_unlock(&signing->lock);
	return digest;
}

static void digest_put(struct signing *signing, struct digest *digest)
{
	pthread_mutex_lock(&signing->lock);
	if (!--digest->users) {
		signing->bytes += digest->result.value.fields.cap - digest->bytes;
		digest->bytes = digest->result.value.fields.cap;
	}
	for (struct digest *old = TAILQ_LAST(&signing->digests, digest_list), *newer;
	     old && (signing->n > DIGESTS_MAX || signing->bytes > DIGESTS_BYTES_MAX); old = newer) {
		newer = TAILQ_PREV(old, digest_list, link);
		if (!old->users && old != digest)
			digest_remove(signing, old);
	}
	pthread_mutex_unlock(&signing->lock);
}

/* It goes into the size that a server may refuse. Conversion makes three bytes of one, and adds a field to each part. */
static bool growth_is_possible(int64_t growth, uint64_t size)
{
	return growth >= -(int64_t)size && growth <= GROWTH_FACTOR_MAX * (int64_t)size + GROWTH_FIELDS_MAX;
}

static int digest_fetch(struct signing_job *job, struct link_digest *result)
{
	struct link_digest_request request = { *job->queue, job->message, job->seven_bit };
	struct confined_task task = { CONFINED_DIGEST, .is_alone = job->is_suspect, .queue = job->queue,
				      .entry = &job->message };
	struct codec c = codec_writer(&task.request);
	int ret;

	keel_buffer_free(&result->value.fields);
	link_code_digest_request(&c, &request);
	ret = confined_task_run(&task);
	job->has_crashed = ret == -ECONNRESET;
	if (ret == -EAGAIN)
		job->why = "cannot sign: the process that makes the digests does not start";
	if (!ret) {
		c = codec_reader(task.reply.data, task.reply.len, NULL);
		codec_error(&c, &ret);
		link_code_digest(&c, result);
		codec_require(&c, growth_is_possible(result->growth, job->message.size));
		ret = codec_finish(&c) ?: ret;
		keel_count(&node_metric.dkim_hashed);
	}
	keel_buffer_free(&task.request);
	keel_buffer_free(&task.reply);
	return ret;
}

/* ---- on a worker ---- */

static int signatures_prepend(struct signing_job *job, const struct dkim_signer *signers, int n)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer front = { 0 };
	struct digest *digest = digest_get(job->signing, &job->message.body, job->seven_bit);
	struct dkim_request request = { NULL, job->front.data, job->front.len, job->domain, (uint64_t)time(NULL) };
	int ret = 0;

	if (!digest)
		return -ENOMEM;
	pthread_mutex_lock(&digest->lock);
	if (!digest->ready) {
		ret = digest_fetch(job, &digest->result);
		digest->ready = !ret;
	}
	job->growth = digest->result.growth;
	pthread_mutex_unlock(&digest->lock);
	request.digest = &digest->result.value;
	for (int i = 0; !ret && i < n; i++)
		ret = dkim_sign(&signers[i], &request, &front);
	digest_put(job->signing, digest);
	if (ret)
		return ret;
	keel_count_by(&node_metric.dkim_signatures, (uint64_t)n);
	keel_buffer_append(&front, job->front.data, job->front.len);
	keel_buffer_clear(&job->front);
	return front.failed ? front.failed : keel_buffer_append(&job->front, front.data, front.len);
}

static void job_sign(struct keel_worker_job *work)
{
	struct signing_job *job = KEEL_CONTAINER_OF(work, struct signing_job, job);
	struct keyring *keyring = job->signing->node->keyring;
	struct dkim_signer signers[DKIM_ALGORITHMS];
	int n;

	keyring_await(keyring);
	n = keyring_signers(keyring, job->domain, signers);
	job->error = n > 0 ? signatures_prepend(job, signers, n) : n;
	for (int i = 0; i < n; i++)
		EVP_PKEY_free(signers[i].key);
	if (n >= 0 && job->error != -EKEYREJECTED)
		return;
	keel_count(&node_metric.dkim_deferred);
	job->why = n == -EAGAIN ? "cannot sign: this node has not been able to read the DKIM keys yet"
				: "cannot sign: the domain's DKIM key is damaged";
}

/* ---- on the outbound thread ---- */

static void job_signed(struct keel_worker_job *work)
{
	struct signing_job *job = KEEL_CONTAINER_OF(work, struct signing_job, job);

	job->done(job->arg);
}

/* Folds in front of spaces (RFC 5322 2.2.3), but keeps the first word with the name: some verifiers of RFC 8058 need that. */
static void field_fold(struct keel_buffer *out, const char *field, size_t n)
{
	size_t column = 0;

	for (size_t at = 0, end, words = 0; at < n; at = end, words++) {
		for (end = at; end < n && field[end] == ' ';)
			end++;
		while (end < n && field[end] != ' ')
			end++;
		if (words > 1 && field[end - 1] != ' ' && column + end - at > FOLD_COLUMNS) {
			keel_buffer_puts(out, "\r\n");
			column = 0;
		}
		keel_buffer_append(out, field + at, end - at);
		column += end - at;
	}
	keel_buffer_puts(out, "\r\n");
}

static int front_write(struct keel_buffer *out, const struct queue_entry *entry)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer folded = { 0 };

	/* RFC 9228: by this field the alias recognizes the message if it comes back. */
	if (entry->alias && message_delivered_to_append(out, entry->alias))
		return -ENOMEM;
	for (const char *at = entry->fields, *end; at && *at; at = end + (*end != '\0')) {
		end = strchrnul(at, QUEUE_FIELD_SEPARATOR);
		if (end > at)
			field_fold(&folded, at, (size_t)(end - at));
	}
	if (folded.len)
		dkim_wrap_feed(&(struct dkim_wrap){ 0 }, folded.data, folded.len, out);
	return folded.failed ? folded.failed : out->failed;
}

static int signing_new(struct node *node, struct signing **out)
{
	struct signing *signing = malloc(sizeof(*signing));
	const long cores = sysconf(_SC_NPROCESSORS_ONLN);
	int ret;

	if (!signing)
		return -ENOMEM;
	*signing = (struct signing){ .node = node, .lock = PTHREAD_MUTEX_INITIALIZER };
	TAILQ_INIT(&signing->digests);
	ret = keel_worker_pool_new_named("dkim-sign", cores > 4 ? (size_t)cores / 2 : 2, &signing->workers);
	if (ret)
		free(signing);
	else
		*out = signing;
	return ret;
}

bool signing_start(struct outbound *o, struct signing_job *job, const struct item *item, void (*done)(void *arg),
		   void *arg)
{
	struct keyring *keyring = o->node->keyring;

	job->error = front_write(&job->front, &item->entry);
	if (job->error || !item->entry.signer || !keyring_may_sign(keyring, NULL) ||
	    address_domain(item->entry.signer, job->domain) || !keyring_may_sign(keyring, job->domain))
		return false;
	if (!o->signing)
		job->error = signing_new(o->node, &o->signing);
	if (!o->signing)
		return false;
	job->job = (struct keel_worker_job){ .run = job_sign, .done = job_signed, .back = o->box };
	job->signing = o->signing;
	job->queue = &item->queue->account;
	job->message = item->message;
	job->is_suspect = item->is_suspect;
	job->done = done;
	job->arg = arg;
	keel_worker_submit(o->signing->workers, KEEL_WORKER_QUICK, &job->job);
	return true;
}

void signing_free(struct signing **signing)
{
	struct signing *taken = keel_take(*signing);

	if (!taken)
		return;
	keel_worker_pool_free(&taken->workers);
	for (struct digest *digest = TAILQ_FIRST(&taken->digests), *next; digest; digest = next) {
		next = TAILQ_NEXT(digest, link);
		digest_remove(taken, digest);
	}
	free(taken);
}

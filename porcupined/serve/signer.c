// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/serve/signer.h"

#include <errno.h>
#include <stdlib.h>

#include "porcupined/auth/address.h"
#include "porcupined/net/loop.h"
#include "porcupined/node/keyring.h"
#include "porcupined/node/metrics.h"
#include "porcupined/serve/incoming.h"
#include "porcupined/serve/user.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"

#define PART_SIZE 32768
#define HEADER_MAX (1u << 20)

/* The worker has the message to itself until the job ends. */
struct signer {
	struct keel_worker_job job;
	struct incoming *in;
	struct node *node;
	struct store_account login;
	bool logged_in, trusted;
	uint8_t part[PART_SIZE];
};

/* Returns the length of the part, 0 at the end, or -errno. */
static int part_read(struct signer *signer, uint64_t offset)
{
	const struct mail_body *body = &signer->in->body;
	const size_t n = body->size - offset < PART_SIZE ? (size_t)(body->size - offset) : PART_SIZE;
	const int ret = n ? mail_body_read(body, offset, signer->part, n) : 0;

	keel_worker_yield();
	return ret ? ret : (int)n;
}

/* From the body as it will be stored: filters may have changed the header. */
static int header_read(struct signer *signer, struct keel_buffer *header)
{
	struct message_header parser;
	int n = 1;

	message_header_init(&parser);
	while (n > 0 && !parser.ended && !header->failed) {
		n = part_read(signer, header->len);
		if (n > 0 && !keel_buffer_append(header, signer->part, (size_t)n))
			message_header_feed(&parser, signer->part, (size_t)n);
	}
	return n < 0 ? n : header->failed;
}

/* By the rule for the envelope's sender. Returns 1, 0 or -errno. */
static int author_is_login(const struct signer *signer, const struct dkim_author *author)
{
	KEEL_CLEANUP(mail_targets_free) struct mail_targets targets = { 0 };
	struct mail_resolve found = { .local_part = author->local, .targets = &targets };
	const int ret = address_lookup_key(author->local, author->domain, found.address);

	if (ret || !*found.address)
		return ret;
	if (!strcmp(found.address, signer->login.address))
		return 1;
	if (mail_resolve(signer->node->mail, &found) != MAIL_DONE)
		return found.call.error == -E2BIG ? 0 : found.call.error;
	return submission_owns(&signer->login, &found);
}

/* Passes the body through dkim_wrap into folded; without that, only until the first long line. Returns 1 if there is one. */
static int body_wrap(struct signer *signer, struct mail_body *folded)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out = { 0 };
	struct dkim_wrap wrap = { 0 };
	int n = 1, ret = 0;

	for (uint64_t offset = 0; n && !ret && (folded || !wrap.folded); offset += (uint64_t)n) {
		n = part_read(signer, offset);
		if (n < 0)
			return n;
		out.len = 0;
		dkim_wrap_feed(&wrap, signer->part, (size_t)n, folded ? &out : NULL);
		ret = out.failed ? out.failed : out.len ? mail_body_append(folded, out.data, out.len) : 0;
	}
	return ret ? ret : wrap.folded;
}

static int body_fold(struct signer *signer)
{
	KEEL_CLEANUP(mail_body_close) struct mail_body other = { 0 };
	const struct mail_body original = signer->in->body;
	int ret = body_wrap(signer, NULL);

	if (ret <= 0)
		return ret;
	ret = mail_body_open(signer->node->mail, &other);
	if (!ret)
		ret = body_wrap(signer, &other);
	if (ret < 0)
		return ret;
	signer->in->body = other;
	other = original;
	return 0;
}

static int signer_decline(const struct signer *signer, const char *why)
{
	keel_count(&node_metric.dkim_declined);
	keel_log(KEEL_LOG_INFO, "submitted message gets no DKIM signature", "id", signer->in->id, "why", why, NULL);
	return 0;
}

static int signer_choose(struct signer *signer)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer header = { .limit = HEADER_MAX };
	struct dkim_author author;
	char domain[256];
	const char *why;
	int ret = header_read(signer, &header);

	if (ret && ret != -EMSGSIZE)
		return ret;
	why = ret ? "the header is too large" : dkim_author_find(header.data, header.len, &author);
	if (why)
		return signer_decline(signer, why);
	keyring_await(signer->node->keyring);
	if (address_domain(author.domain, domain) || !keyring_may_sign(signer->node->keyring, domain))
		return 0;
	if (!signer->logged_in && !signer->trusted)
		return signer_decline(signer, "the client is not in dkim.trusted_users or dkim.trusted_networks");
	ret = signer->logged_in ? author_is_login(signer, &author) : 1;
	if (ret <= 0)
		return ret ? ret : signer_decline(signer, "the From address does not belong to the login");
	ret = body_fold(signer);
	if (ret)
		return ret;
	signer->in->signer = strdup(domain);
	return signer->in->signer ? 0 : -ENOMEM;
}

static void signer_run(struct keel_worker_job *job)
{
	struct signer *signer = KEEL_CONTAINER_OF(job, struct signer, job);
	const int ret = signer_choose(signer);

	if (ret)
		signer->in->refusal = ret == -EFBIG    ? SMTP_REASON_TOO_BIG
				      : ret == -ENOSPC ? SMTP_REASON_NO_SPACE
						       : SMTP_REASON_STORAGE;
}

static void signer_done(struct keel_worker_job *job)
{
	struct incoming *in = KEEL_CONTAINER_OF(job, struct signer, job)->in;

	free(job);
	incoming_resume(in);
}

/* A script's redirects are not signed. */
static bool envelope_may_leave(const struct envelope *envelope)
{
	size_t n;
	const struct envelope_target *targets = envelope_targets(envelope, &n);

	for (size_t i = 0; i < n; i++)
		if (targets[i].kind == ENVELOPE_REMOTE || targets[i].kind == ENVELOPE_FORWARD ||
		    targets[i].kind == ENVELOPE_LIST || targets[i].kind == ENVELOPE_RELAY)
			return true;
	return false;
}

bool signer_decide(struct incoming *in)
{
	struct node *node = in->c->loop->node;
	struct signer *signer;

	if (!in->submission || !keyring_may_sign(node->keyring, NULL) || !envelope_may_leave(&in->envelope))
		return false;
	/* A filter's wait may end after the workers. */
	signer = node->workers ? malloc(sizeof(*signer)) : NULL;
	if (!signer) {
		in->refusal = SMTP_REASON_STORAGE;
		return false;
	}
	signer->job = (struct keel_worker_job){ .run = signer_run, .done = signer_done, .back = in->c->loop->box };
	signer->in = in;
	signer->node = node;
	signer->login = in->submission->login.account;
	signer->logged_in = in->submission->logged_in;
	signer->trusted = in->submission->trusted_author;
	if (signer->logged_in)
		signer->job.owner = user_owner(&signer->login);
	keel_worker_submit(node->workers, KEEL_WORKER_QUICK, &signer->job);
	return true;
}

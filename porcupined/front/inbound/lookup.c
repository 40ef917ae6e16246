// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/inbound/lookup.h"

#include <stdlib.h>
#include <string.h>

#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"

#define SESSION_PENDING_MAX 128
#define LOOP_PENDING_MAX 512       /* beyond it, the sessions of a loop look up one recipient at a time */
#define KEPT_BYTES_MAX (16u << 10) /* of the targets that a look-up keeps until its turn */

static _Thread_local unsigned loop_pending;

struct lookup *lookup_new(struct lookup_queue *queue, const struct connection *c, const struct smtp_path *path,
			  const char *sender, void (*done)(struct mail_call *call))
{
	const size_t local = strlen(path->local) + 1, domain = strlen(path->domain) + 1, rest = strlen(sender) + 1;
	struct lookup *lookup = calloc(1, sizeof(*lookup) + local + domain + rest);

	if (!lookup)
		return NULL;
	lookup->path.local = memcpy(lookup->texts, path->local, local);
	lookup->path.domain = memcpy(lookup->texts + local, path->domain, domain);
	lookup->found.resolve.sender = memcpy(lookup->texts + local + domain, sender, rest);
	lookup->queue = queue;
	lookup->found.mail = c->loop->node->mail;
	lookup->found.rules = c->rules;
	lookup->found.resolve.call = (struct mail_call){ .box = c->loop->box, .done = done };
	lookup->found.resolve.targets = &lookup->found.targets;
	return lookup;
}

void lookup_free(struct lookup *lookup)
{
	if (lookup)
		mail_targets_free(&lookup->found.targets);
	free(lookup);
}

static struct lookup *lookup_unlink(struct lookup **link)
{
	struct lookup *lookup = *link;

	*link = lookup->next;
	return lookup;
}

/* A large alias is expanded again in its turn, so that a session holds one at a time. */
static void lookup_trim(struct lookup *lookup)
{
	const struct mail_targets *targets = &lookup->found.targets;
	struct lookup **link = &lookup->queue->first;

	if (lookup == *link || targets->rows.len + targets->texts.len <= KEPT_BYTES_MAX)
		return;
	while (*link != lookup)
		link = &(*link)->next;
	lookup_free(lookup_unlink(link));
}

static void lookup_done(struct mail_call *call)
{
	struct lookup *lookup = KEEL_CONTAINER_OF(call, struct lookup, found.resolve.call);
	struct lookup_queue *queue = lookup->queue;

	if (recipient_resume(&lookup->found))
		return;
	lookup_trim(lookup);
	loop_pending--;
	if (!--queue->pending)
		queue->done(queue);
}

/* Inserts the look-up at 'link'. Returns false if out of memory. */
static bool lookup_start(struct lookup_queue *queue, struct lookup **link, const struct lookup_origin *origin,
			 const struct smtp_path *path, unsigned command)
{
	struct lookup *lookup = lookup_new(queue, origin->c, path, origin->sender, lookup_done);

	if (!lookup)
		return false;
	lookup->command = command;
	lookup->next = *link;
	*link = lookup;
	lookup->found.from_program = origin->from_program;
	lookup->author = (struct mail_author){ lookup->found.resolve.sender, .is_trusted = origin->is_trusted };
	if (origin->account)
		lookup->author.account = strcpy(lookup->account, origin->account);
	lookup->found.resolve.author = &lookup->author;
	if (recipient_find(&lookup->found, &lookup->path, smtp_session_declared_size(origin->session))) {
		queue->pending++;
		loop_pending++;
	} else {
		lookup_trim(lookup);
	}
	return true;
}

static void queue_extend(struct lookup_queue *queue, const struct lookup_origin *origin)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const unsigned current = smtp_session_command(origin->session);
	struct lookup **link = &queue->first->next;
	struct keel_cursor input = origin->input;
	struct smtp_path path;

	for (unsigned ahead = 1; ahead < SESSION_PENDING_MAX && loop_pending < LOOP_PENDING_MAX; ahead++) {
		if (!smtp_session_peek_recipient(origin->session, ahead, &input, &text, &path))
			return;
		if (!lookup_start(queue, link, origin, &path, current + ahead))
			return;
		queue->horizon = current + ahead;
		if (*link)
			link = &(*link)->next;
	}
}

bool lookup_queue_start(struct lookup_queue *queue, const struct lookup_origin *origin)
{
	const unsigned command = smtp_session_command(origin->session);

	keel_assert(!queue->pending);
	while (queue->first && (int)(queue->first->command - command) < 0)
		lookup_free(lookup_unlink(&queue->first));
	if (queue->first && queue->first->command == command)
		return false;
	lookup_start(queue, &queue->first, origin, smtp_session_recipient(origin->session), command);
	/* A command that has had an early look-up starts no others, or large aliases would take quadratic time. */
	if (queue->pending && queue->horizon - command >= SESSION_PENDING_MAX)
		queue_extend(queue, origin);
	return queue->pending;
}

static void lookup_verified(struct keel_post *post)
{
	struct lookup *lookup = KEEL_CONTAINER_OF(post, struct lookup, callout.post);
	struct lookup_queue *queue = lookup->queue;

	lookup->found.reason = lookup->callout.reason;
	queue->pending--;
	queue->done(queue);
}

bool lookup_queue_verify(struct lookup_queue *queue, const struct connection *c, unsigned command)
{
	const struct node *node = c->loop->node;
	struct lookup *lookup = queue->first;
	const char *routed;

	keel_assert(!queue->pending);
	if (!lookup || lookup->command != command || lookup->callout.back)
		return false;
	routed = recipient_routed(&lookup->found);
	if (!routed)
		return false;
	if (!node->callout_submit) {
		lookup->found.reason = SMTP_REASON_UNVERIFIED;
		return false;
	}
	lookup->callout = (struct callout){ .post.run = lookup_verified,
					    .back = c->loop->box,
					    .addresses = { lookup->found.resolve.sender, routed } };
	queue->pending++;
	node->callout_submit(node->outbound, &lookup->callout);
	return true;
}

struct lookup *lookup_queue_take(struct lookup_queue *queue, unsigned command)
{
	keel_assert(!queue->pending);
	return queue->first && queue->first->command == command ? lookup_unlink(&queue->first) : NULL;
}

void lookup_queue_clear(struct lookup_queue *queue)
{
	keel_assert(!queue->pending);
	while (queue->first)
		lookup_free(lookup_unlink(&queue->first));
}

// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Releasing the holds of expunged fragments. A reference whose entry in STORE_REFERENCES is the last one stays that
 * way, because only a live message can be copied. The hold is expunged first and that entry afterwards, so every step
 * can be repeated.
 */
#include <stdlib.h>

#include "porcupined/cluster/handover/state.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/cleanup.h"

#define RELEASE_SLICE 2048u /* entries that a tick looks at */
#define RELEASE_PENDING_MAX 256u
#define RELEASE_PERIOD_MS 1000

_Static_assert(RELEASE_SLICE <= MAIL_MESSAGES_MAX, "a release is one command");

/* References of one bucket to holds of one bucket. */
struct release {
	struct mail_submit submit;
	struct leader *leader;
	struct store_account holds, references;
	struct store_message messages[]; /* the holds, then as many references */
};

struct slice {
	struct release_pass *pass;
	unsigned seen;
	struct keel_buffer unused; /* struct store_message */
};

static void release_submitted(struct mail_call *call)
{
	struct release *release = KEEL_CONTAINER_OF(call, struct release, submit.call);
	struct leader *leader = release->leader;

	keel_owner_check(&leader->handover->owner);
	keel_assert(leader->pass.pending);
	if (!call->error && release->submit.account == &release->holds && leader->replica) {
		release->submit.account = &release->references;
		release->submit.messages += release->submit.n_messages;
		if (mail_submit(leader->handover->router, &release->submit) == MAIL_PENDING)
			return;
	}
	if (call->error)
		leader->pass.visible = 0;
	else if (release->submit.account == &release->references)
		keel_count_by(&node_metric.released, release->submit.n_messages);
	leader->pass.pending--;
	free(release);
	leader_put(leader);
}

static void release_start(struct leader *leader, const struct store_message *references, size_t n)
{
	struct release *release = calloc(1, sizeof(*release) + 2 * n * sizeof(*release->messages));

	if (!release) {
		leader->pass.visible = 0;
		return;
	}
	release->leader = leader;
	release->holds = store_hidden_account(STORE_HOLDS, store_reference_of(&references->body).bucket);
	release->references = store_hidden_account(STORE_REFERENCES, store_hidden_bucket(&references->mailbox));
	for (size_t i = 0; i < n; i++) {
		release->messages[i].mailbox = release->holds.id;
		release->messages[i].lsn = store_reference_of(&references[i].body).lsn;
		release->messages[n + i] = references[i];
	}
	release->submit = (struct mail_submit){ .call = handover_call(leader->handover, release_submitted),
						.command = MAIL_EXPUNGE,
						.account = &release->holds,
						.messages = release->messages,
						.n_messages = n };
	leader->users++;
	leader->pass.pending++;
	if (mail_submit(leader->handover->router, &release->submit) != MAIL_PENDING)
		release_submitted(&release->submit.call);
}

/* Equal references share a release. */
static int reference_compare(const void *left, const void *right)
{
	const struct store_message *a = left, *b = right;
	const int order = memcmp(&a->mailbox, &b->mailbox, sizeof(a->mailbox));

	return order ? order : store_reference_of(&a->body).bucket - store_reference_of(&b->body).bucket;
}

static int slice_visit(const struct store_hidden_entry *entry, void *arg)
{
	struct slice *slice = arg;

	if (entry->sharers == 1 && keel_buffer_append(&slice->unused, &entry->message, sizeof(entry->message)))
		return slice->unused.failed;
	slice->pass->bucket = store_hidden_bucket(&entry->message.mailbox);
	slice->pass->lsn = entry->message.lsn;
	return ++slice->seen == RELEASE_SLICE;
}

void release_run(struct leader *leader)
{
	struct store *store = leader->replica->store;
	struct release_pass *pass = &leader->pass;
	struct slice slice = { .pass = pass };
	const uint64_t visible = store_visible_lsn(store), now = mail_now();
	struct store_message *unused;
	size_t n;

	keel_owner_check(&leader->handover->owner);
	if (!pass->running && !pass->pending && pass->visible != visible && pass->due <= now)
		*pass = (struct release_pass){ .running = true, .visible = visible, .due = now + RELEASE_PERIOD_MS };
	if (!pass->running || pass->pending >= RELEASE_PENDING_MAX)
		return;
	pass->running = store_each_hidden(store, STORE_REFERENCES, pass->bucket, pass->lsn, slice_visit, &slice) != 0;
	unused = (struct store_message *)(void *)slice.unused.data;
	n = slice.unused.len / sizeof(*unused);
	if (n)
		qsort(unused, n, sizeof(*unused), reference_compare);
	for (size_t first = 0, end = 1; first < n; first = end++) {
		while (end < n && !reference_compare(&unused[first], &unused[end]))
			end++;
		release_start(leader, &unused[first], end - first);
	}
	keel_buffer_free(&slice.unused);
}

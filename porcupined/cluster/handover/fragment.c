// SPDX-License-Identifier: GPL-2.0-or-later
/* Reading a message whose body may be in another shard. Every step runs in the caller's mode, on the caller's thread. */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/cluster/handover/state.h"
#include "tools/lib/keel/log.h"

struct fragment {
	struct mail *router;
	struct mail_read *request;
	struct mail_read read;       /* of the account's entry, and then of the hold */
	struct store_id body;        /* of the account's entry */
	struct keel_buffer envelope; /* of the account's entry, if the body is held */
	struct store_account holds;
};

static void fragment_opened(struct mail_call *call);

static void fragment_free(struct fragment *fragment)
{
	mail_read_close(&fragment->read);
	keel_buffer_free(&fragment->envelope);
	free(fragment);
}

/* Returns the open's error, or MAIL_STARTED. */
static int fragment_read_open(struct fragment *fragment, const struct store_account *account, struct store_id mailbox,
			      uint64_t lsn)
{
	fragment->read = (struct mail_read){ .account = account, .mailbox = mailbox, .lsn = lsn };
	fragment->read.extent = fragment->request->extent;
	handover_call_follow(&fragment->read.call, &fragment->request->call, fragment_opened);
	/* The caller has caught up with the home at best. The router looks again, after a barrier, for a missing hold. */
	if (account == &fragment->holds) {
		fragment->read.call.synced = false;
	} else {
		fragment->read.ahead = fragment->request->ahead;
		fragment->read.n_ahead = fragment->request->n_ahead;
		fragment->read.others = fragment->request->others;
	}
	return mail_read_open(fragment->router, &fragment->read) == MAIL_PENDING ? MAIL_STARTED
										 : fragment->read.call.error;
}

static int hold_open(struct fragment *fragment)
{
	const struct store_reference hold = store_reference_of(&fragment->body);
	struct mail_read *read = &fragment->read;

	keel_buffer_append(&fragment->envelope, read->return_path, strlen(read->return_path) + 1);
	if (keel_buffer_append(&fragment->envelope, read->delivered_to, strlen(read->delivered_to) + 1))
		return -ENOMEM;
	mail_read_close(read);
	fragment->holds = store_hidden_account(STORE_HOLDS, hold.bucket);
	return fragment_read_open(fragment, &fragment->holds, fragment->holds.id, hold.lsn);
}

/* Not -ENOENT: a client would take the message for expunged. */
static int hold_missing(const struct fragment *fragment)
{
	static struct keel_log_limit limit = { .burst = 3, .interval = 60 };

	keel_log_limited(
		&limit, KEEL_LOG_WARNING,
		"message body not found in the shard that holds it; unless it has just been expunged, run porcupinectl scrub",
		"bucket", KEEL_N(fragment->holds.bucket), "body", KEEL_N(fragment->read.lsn), NULL);
	return -EBADMSG;
}

static void fragment_publish(struct fragment *fragment)
{
	struct mail_read *request = fragment->request;
	const char *kept = (const char *)fragment->envelope.data;

	request->reader = fragment;
	request->is_remote = fragment->read.is_remote;
	request->body = fragment->body;
	request->return_path = kept ? kept : fragment->read.return_path;
	request->delivered_to = kept ? kept + strlen(kept) + 1 : fragment->read.delivered_to;
}

/* Takes the result of an open, which may be MAIL_STARTED, and returns that of the request. */
static int fragment_advance(struct fragment *fragment, int error)
{
	if (!error && !fragment->envelope.len) {
		fragment->body = fragment->read.body;
		if (store_body_is_reference(&fragment->body))
			error = hold_open(fragment);
	}
	if (error == -ENOENT && fragment->envelope.len)
		error = hold_missing(fragment);
	if (!error)
		fragment_publish(fragment);
	else if (error != MAIL_STARTED)
		fragment_free(fragment);
	return error;
}

static void fragment_opened(struct mail_call *call)
{
	struct fragment *fragment = KEEL_CONTAINER_OF(call, struct fragment, read.call);
	struct mail_call *outer = &fragment->request->call;
	const int ret = fragment_advance(fragment, call->error);

	if (ret != MAIL_STARTED)
		mail_call_end_here(outer, ret);
}

int fragment_open(struct handover *handover, struct mail_read *request)
{
	struct fragment *fragment = calloc(1, sizeof(*fragment));

	if (!fragment)
		return -ENOMEM;
	fragment->router = handover->router;
	fragment->request = request;
	return fragment_advance(fragment,
				fragment_read_open(fragment, request->account, request->mailbox, request->lsn));
}

static int fragment_take_data(struct fragment *fragment)
{
	fragment->request->data = fragment->read.data;
	fragment->request->len = fragment->read.len;
	return fragment->read.call.error;
}

static void fragment_got_data(struct mail_call *call)
{
	struct fragment *fragment = KEEL_CONTAINER_OF(call, struct fragment, read.call);

	mail_call_end_here(&fragment->request->call, fragment_take_data(fragment));
}

int fragment_next(struct mail_read *request)
{
	struct fragment *fragment = request->reader;

	fragment->request = request;
	handover_call_follow(&fragment->read.call, &request->call, fragment_got_data);
	return mail_read_next(&fragment->read) == MAIL_PENDING ? MAIL_STARTED : fragment_take_data(fragment);
}

void fragment_close(struct mail *mail, struct mail_read *request)
{
	fragment_free(request->reader);
}

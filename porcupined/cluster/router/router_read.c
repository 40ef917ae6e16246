// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Reads. A message at a local replica is read directly. One from another node comes in parts, each a call of its own,
 * so that any replica can continue. The next part is fetched while the caller uses the current one.
 */
#include "porcupined/cluster/router/router_state.h"
#include "porcupined/mail/value/crc32c.h"
#include "porcupined/mail/value/version.h"

struct router_read {
	struct router *router;
	struct store_account account;
	struct mail_read message;   /* names it, and has its envelope */
	struct keel_buffer texts;   /* of the envelope */
	struct router_stream local; /* the message at a local replica */
	bool direct;                /* local has been open from the start, and belongs to the caller */
	struct keel_worker_job job;
	struct keel_post post;
	struct keel_buffer given, fetched;
	uint64_t offset;       /* after the fetched bytes */
	uint32_t crc;          /* of all before offset */
	uint64_t node, stream; /* the stream at another node */
	unsigned parts;        /* given to the caller */

	pthread_mutex_t lock; /* while fetching is set, the fields above, but given and parts, belong to the call */
	bool fetching, last, closed;
	int error;
	struct mail_read *waiter;
};

static void read_free(struct router_read *read)
{
	router_stream_close(read->router, &read->local);
	keel_buffer_free(&read->texts);
	keel_buffer_free(&read->given);
	keel_buffer_free(&read->fetched);
	pthread_mutex_destroy(&read->lock);
	free(read);
}

static void read_release_stream(struct router_read *read)
{
	if (read->stream)
		router_send(read->router, read->node, ROUTER_RELEASE, read->stream, NULL, NULL, NULL);
	read->stream = 0;
}

static void read_closed(struct keel_post *post)
{
	struct router_read *read = KEEL_CONTAINER_OF(post, struct router_read, post);

	router_check_thread(read->router);
	read_release_stream(read);
	read_free(read);
}

void router_read_close(struct mail *mail, struct mail_read *request)
{
	struct router_read *read = request->reader;
	struct mail_host *host = read->router->host;
	bool fetching;

	pthread_mutex_lock(&read->lock);
	fetching = read->fetching;
	read->closed = true;
	pthread_mutex_unlock(&read->lock);
	if (fetching)
		return;
	read->post.run = read_closed;
	if (!read->stream || !host->post(host, &read->post))
		read_free(read);
}

/* Copies the envelope, whose memory does not last. */
static int read_keep_envelope(struct router_read *read, const struct mail_read *from)
{
	const size_t size = strlen(from->return_path) + 1;

	keel_buffer_clear(&read->texts);
	keel_buffer_append(&read->texts, from->return_path, size);
	if (keel_buffer_append(&read->texts, from->delivered_to, strlen(from->delivered_to) + 1))
		return -ENOMEM;
	read->message = *from;
	read->message.account = &read->account;
	read->message.return_path = (const char *)read->texts.data;
	read->message.delivered_to = (const char *)read->texts.data + size;
	return 0;
}

static void read_publish(struct router_read *read, struct mail_read *request)
{
	const struct mail_read *from = read->direct ? &read->local.read : &read->message;

	request->reader = read;
	request->is_remote = !read->direct;
	request->body = from->body;
	request->return_path = from->return_path;
	request->delivered_to = from->delivered_to;
}

/* ---- parts ---- */

static void part_job_run(struct keel_worker_job *job)
{
	struct router_call *call = KEEL_CONTAINER_OF(job, struct router_call, request.call.job);

	call->request.call.error = router_stream_read(&((struct router_read *)call->arg)->local, &call->request.part);
}

static void part_job_done(struct keel_worker_job *job)
{
	struct router_call *call = KEEL_CONTAINER_OF(job, struct router_call, request.call.job);
	struct router_read *read = call->arg;

	if (call->request.call.error)
		router_stream_close(call->router, &read->local);
	router_call_returned(call, call->request.call.error);
}

static int part_local(struct router_call *call)
{
	struct mail_host *host = call->router->host;
	struct mail_call *request = &call->request.call;
	struct router_read *read = call->arg;

	if (!read->offset) {
		read->local.read = read->message;
		read->local.read.call =
			(struct mail_call){ .nowait = true, .op = MAIL_OP_READ_OPEN, .bucket = request->bucket };
		return router_replica_start(call->replica, &read->local.read.call);
	}
	if (!read->local.replica)
		read->local.replica = host->replica_get(host, request->bucket);
	if (!read->local.replica)
		return -EREMOTE;
	request->job = (struct keel_worker_job){ .run = part_job_run, .done = part_job_done, .back = request->box };
	keel_worker_submit(request->workers, KEEL_WORKER_QUICK, &request->job);
	return MAIL_STARTED;
}

static int part_accept(struct router_call *call)
{
	const struct mail_part *part = &call->request.part;
	struct router_read *read = call->arg;

	if (call->replica && !read->offset) {
		read->local.replica = keel_take(call->replica);
		read->direct = true;
		return 0;
	}
	if (!read->offset && read_keep_envelope(read, &part->read))
		return -ENOMEM;
	/* The same node has passed the stream on to this call. */
	if (call->replica || call->entry.node != read->node)
		read_release_stream(read);
	read->node = call->entry.node;
	read->stream = call->unclaimed ? call->entry.id : 0;
	call->unclaimed = false;
	read->offset += read->fetched.len;
	if (!part->last)
		read->crc = crc32c(read->crc, read->fetched.data, read->fetched.len);
	return 0;
}

static struct router_call *part_call(struct router_read *read, const struct router_call_ops *ops)
{
	struct router_call *call = router_call_new(read->router, MAIL_OP_PART, read->account.bucket, ops, read);
	struct mail_part *part;

	if (!call)
		return NULL;
	part = &call->request.part;
	part->read.account = &read->account;
	part->read.mailbox = read->message.mailbox;
	part->read.lsn = read->message.lsn;
	part->read.extent = read->message.extent;
	part->offset = read->offset;
	part->crc = read->crc;
	part->stream = read->stream;
	part->data = &read->fetched;
	return call;
}

static void part_fetched(struct router_call *call, int error);

/* The caller holds the lock. */
static void part_fetch(struct router_read *read)
{
	static const struct router_call_ops ops = { part_local, part_accept, part_fetched };
	struct router_call *call = part_call(read, &ops);

	keel_assert(!read->fetching);
	read->error = call ? router_call_post(call) : -ENOMEM;
	read->fetching = !read->error;
}

/* The caller holds the lock. Returns MAIL_STARTED if the request must wait. */
static int part_give(struct router_read *read, struct mail_read *request)
{
	const struct keel_buffer used = read->given;

	if (!read->fetching && !read->error && !read->fetched.len && !read->last)
		part_fetch(read);
	if (read->fetching || read->error)
		return read->fetching ? MAIL_STARTED : read->error;
	read->given = read->fetched;
	read->fetched = used;
	keel_buffer_clear(&read->fetched);
	request->data = read->given.data;
	request->len = read->given.len;
	/* A caller that stops after the first part wanted only the header. */
	if (read->parts++ && !read->last)
		part_fetch(read);
	return 0;
}

static void part_fetched(struct router_call *call, int error)
{
	struct router_read *read = call->arg;
	struct mail_read *waiter;
	bool closed;

	router_check_thread(call->router);
	pthread_mutex_lock(&read->lock);
	keel_assert(read->fetching);
	read->fetching = false;
	read->error = error;
	read->last = call->request.part.last;
	closed = read->closed;
	waiter = keel_take(read->waiter);
	if (waiter)
		error = part_give(read, waiter);
	pthread_mutex_unlock(&read->lock);
	if (closed)
		read_closed(&read->post);
	else if (waiter)
		mail_call_end(&waiter->call, error);
}

static void direct_done(struct mail_call *call)
{
	struct router_read *read = KEEL_CONTAINER_OF(call, struct router_read, local.read.call);
	struct mail_read *request = read->waiter;

	request->data = read->local.read.data;
	request->len = read->local.read.len;
	mail_call_end_here(&request->call, call->error);
}

static int direct_next(struct router_read *read, struct mail_read *request)
{
	struct mail_read *local = &read->local.read;

	local->call.box = request->call.box;
	local->call.done = direct_done;
	local->call.nowait = request->call.nowait;
	read->waiter = request;
	if (mail_read_next(local) == MAIL_PENDING)
		return MAIL_STARTED;
	request->data = local->data;
	request->len = local->len;
	return local->call.error;
}

int router_read_next(struct mail_read *request)
{
	struct router_read *read = request->reader;
	int ret;

	if (read->direct)
		return direct_next(read, request);
	pthread_mutex_lock(&read->lock);
	ret = part_give(read, request);
	if (ret == MAIL_STARTED && request->call.nowait)
		ret = -EAGAIN;
	else if (ret == MAIL_STARTED)
		read->waiter = request;
	pthread_mutex_unlock(&read->lock);
	return ret;
}

/* ---- opening ---- */

static void read_opened(struct router_call *call, int error)
{
	struct mail_read *request = KEEL_CONTAINER_OF(call->outer, struct mail_read, call);
	struct router_read *read = call->arg;

	if (error) {
		read_free(read);
		return;
	}
	read->last = call->request.part.last;
	read->error = call->request.part.reference ? -ENOLINK : 0;
	/* An earlier try at another node may have failed halfway. */
	if (read->direct && request->others)
		keel_buffer_clear(request->others);
	read_publish(read, request);
}

int router_read_open(struct router *router, struct mail_read *request)
{
	static const struct router_call_ops ops = { part_local, part_accept, read_opened };
	struct router_read *read;
	struct router_call *call;

	read = calloc(1, sizeof(*read));
	if (!read)
		return -ENOMEM;
	read->router = router;
	read->account.id = request->account->id;
	read->account.bucket = request->account->bucket;
	read->message =
		(struct mail_read){ .account = &read->account, .mailbox = request->mailbox, .lsn = request->lsn };
	read->message.extent = request->extent;
	pthread_mutex_init(&read->lock, NULL);
	call = part_call(read, &ops);
	if (!call) {
		read_free(read);
		return -ENOMEM;
	}
	call->outer = &request->call;
	call->request.call.synced = request->call.synced;
	call->request.call.deadline = request->call.deadline;
	keel_assert(request->n_ahead <= PART_AHEAD_MAX);
	for (size_t i = 0; i < request->n_ahead; i++)
		call->request.part.ahead[i] = request->ahead[i];
	call->request.part.n_ahead = request->n_ahead;
	call->request.part.others = request->others;
	return router_call_start(call);
}

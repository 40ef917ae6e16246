// SPDX-License-Identifier: GPL-2.0-or-later
/* The tries of a call at another node. */
#include "porcupined/cluster/router/router_state.h"
#include "porcupined/mail/value/version.h"

int router_try_remote(struct router_call *call, uint64_t node)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer head = { .limit = ROUTER_HEAD_MAX };
	struct router *router = call->router;
	union mail_request *request = &call->request;
	struct codec c = codec_writer(&head);
	const uint64_t now = mail_now();
	int ret;

	router_check_thread(router);
	request->call.timeout_ms = request->call.deadline > now ? (uint32_t)(request->call.deadline - now) : 1;
	if (router->host->version(router->host) >= CLUSTER_VERSION_FINISH_0_7)
		c.version = REQUEST_VERSION;
	ret = request_code(&c, request);
	if (!ret)
		ret = router_send(router, node, ROUTER_REQUEST, ++router->last_id, &head,
				  router_call_changes(call) ? request->submit.body : NULL, &call->message);
	if (ret)
		return ret;
	call->state = CALL_REMOTE;
	call->sent_time = now;
	router_await(router, node);
	router_table_add(&router->call_table, &call->entry, node, router->last_id);
	return MAIL_STARTED;
}

int router_try_abandon(struct router_call *call, int error, bool connected)
{
	const bool sent = !call->message;

	router_check_thread(call->router);
	keel_assert(call->state == CALL_REMOTE);
	if (call->message)
		router_message_cancel(call->message);
	router_table_remove(&call->entry);
	if (connected)
		router_send(call->router, call->entry.node, ROUTER_RELEASE, call->entry.id, NULL, NULL, NULL);
	return sent && router_call_changes(call) ? -ETIMEDOUT : error;
}

bool router_call_reply(struct router *router, uint64_t node, uint64_t id, struct keel_buffer *reply)
{
	struct router_entry *entry = router_table_find(&router->call_table, node, id);
	struct router_call *call = entry ? KEEL_CONTAINER_OF(entry, struct router_call, entry) : NULL;
	struct codec c = codec_reader(reply->data, reply->len, NULL);
	bool kept;
	int error, ret;

	router_check_thread(router);
	if (!call)
		return true;
	if (call->message)
		return false;
	keel_buffer_free(&call->reply);
	call->reply = *reply;
	*reply = (struct keel_buffer){ 0 };
	codec_error(&c, &error);
	kept = codec_flag(&c, false);
	ret = error ? codec_finish(&c) : request_code_result(&c, &call->request);
	if (ret == -EPROTO)
		return false;
	router_table_remove(entry);
	call->unclaimed = kept;
	router_call_tried(call, !ret ? error : router_call_changes(call) ? -ETIMEDOUT : ret);
	return true;
}

void router_calls_disconnect(struct router *router, uint64_t node)
{
	router_check_thread(router);
	for (struct router_call *call = LIST_FIRST(&router->calls), *next; call; call = next) {
		next = LIST_NEXT(call, link);
		if (call->state == CALL_REMOTE && call->entry.node == node)
			router_call_tried(call, router_try_abandon(call, -ENOTCONN, false));
	}
}

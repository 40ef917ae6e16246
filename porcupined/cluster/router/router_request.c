// SPDX-License-Identifier: GPL-2.0-or-later
/* The properties of requests that decide how their calls are routed and repeated. */
#include "porcupined/cluster/router/router_state.h"

bool router_request_is_unordered(const union mail_request *request)
{
	switch (request->call.op) {
	case MAIL_OP_RESOLVE:
	case MAIL_OP_ACCOUNT:
	case MAIL_OP_FACTS:
		return !request->call.synced;
	case MAIL_OP_LIST:
		return !request->call.synced && !request->list.account;
	case MAIL_OP_SUBMIT:
		return request->submit.command == MAIL_DIRECTORY || request->submit.command == MAIL_HANDOVER ||
		       (request->submit.command == MAIL_DELIVER && !request->call.visible);
	default:
		return false;
	}
}

bool router_call_fits(const struct router_call *call)
{
	const struct mail_submit *submit = &call->request.submit;
	struct mail_route route;
	bool fits = true;

	if (!router_call_changes(call) || (!submit->n_deliveries && !submit->n_edits))
		return true;
	call->router->host->route(call->router->host, submit->call.bucket, &route);
	for (size_t i = 0; i < submit->n_deliveries; i++)
		fits &= submit->deliveries[i].bucket >= route.first && submit->deliveries[i].bucket <= route.last;
	for (size_t i = 0; i < submit->n_edits; i++)
		fits &= submit->edits[i].account.bucket >= route.first && submit->edits[i].account.bucket <= route.last;
	return fits;
}

static void buffer_rewind(struct keel_buffer *buffer, size_t len)
{
	if (buffer) {
		buffer->len = len;
		buffer->failed = 0;
	}
}

void router_call_rewind(struct router_call *call)
{
	union mail_request *request = &call->request;

	if (request->call.op == MAIL_OP_LIST) {
		buffer_rewind(request->list.uids, call->lengths[0]);
		buffer_rewind(request->list.uidls, call->lengths[1]);
		buffer_rewind(request->list.rows, 0);
		buffer_rewind(request->list.sets, 0);
	} else if (request->call.op == MAIL_OP_FACTS) {
		buffer_rewind(request->facts.rows, 0);
	} else if (request->call.op == MAIL_OP_PART) {
		buffer_rewind(request->part.data, 0);
		buffer_rewind(request->part.others, 0);
	} else if (request->call.op == MAIL_OP_SEARCH) {
		buffer_rewind(request->search.answer, 0);
		request->search.is_remote = false;
	}
}

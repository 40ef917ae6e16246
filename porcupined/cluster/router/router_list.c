// SPDX-License-Identifier: GPL-2.0-or-later
/* The calls for an account that are answered from the mirror of its watch, or that feed it. */
#include "porcupined/cluster/router/router_state.h"

/* Returns -EAGAIN if the mirror does not know the answer. */
static int mirror_answer(const struct mirror *mirror, struct mail_list *request)
{
	const struct mirror_row *row;

	if (request->kind == MAIL_LIST_KEYWORDS) {
		memset(request->keywords, 0, (size_t)STORE_KEYWORDS * STORE_KEYWORD_MAX);
		if (mirror->names.len)
			memcpy(request->keywords, mirror->names.data, mirror->names.len);
		return 0;
	}
	row = mirror_find(mirror, request->messages->lsn);
	if (!row)
		return request->call.nowait ? -ENOENT : -EAGAIN;
	if (request->kind == MAIL_LIST_EXTRAS) {
		*request->extras->uidl = '\0';
		return mirror_set_get(mirror, row, &request->extras->keywords) ? 0 : -EAGAIN;
	}
	request->messages->date = row->date;
	request->messages->size = row->size;
	return 0;
}

static int watch_answer(struct router *router, struct mail_list *request)
{
	struct router_hold *hold = router_watch_get(
		router, request->account, request->kind == MAIL_LIST_KEYWORDS ? NULL : &request->messages->mailbox);
	const int ret = hold ? mirror_answer(&hold->watch->mirror, request) : -EAGAIN;

	if (hold)
		router_watch_put(hold);
	return ret;
}

/* A listing from a former target may lack changes that the moved watch will not report. */
static int messages_accept(struct router_call *call)
{
	struct mail_list *list = &call->request.list;
	struct router_hold *hold = router_watch_get(call->router, list->account, &list->mailbox);

	if (!hold)
		return 0;
	mirror_fill(&hold->watch->mirror, list->messages, list->n);
	mirror_sets_add(&hold->watch->mirror, call->rows.data, call->rows.len);
	router_watch_put(hold);
	if (router_binding_is_current(call->router, list->call.bucket, call->generation))
		return 0;
	free(keel_take(list->messages));
	return -EREMOTE;
}

static void messages_done(struct router_call *call, int error)
{
	KEEL_CONTAINER_OF(call->outer, struct mail_list, call)->sets = NULL;
}

static int keywords_accept(struct router_call *call)
{
	const struct mail_list *list = &call->request.list;
	struct router_hold *hold = router_watch_get(call->router, list->account, NULL);

	if (!hold)
		return 0;
	for (size_t i = 0; i < STORE_KEYWORDS; i++)
		if (*list->keywords[i])
			mirror_name_add(&hold->watch->mirror, i, list->keywords[i]);
	router_watch_put(hold);
	return 0;
}

int router_watch_list(struct router *router, struct mail_list *request)
{
	static const struct router_call_ops messages_ops = { .accept = messages_accept, .done = messages_done };
	static const struct router_call_ops keywords_ops = { .accept = keywords_accept };
	const bool messages = request->kind == MAIL_LIST_MESSAGES, keywords = request->kind == MAIL_LIST_KEYWORDS;
	const bool mirrored = request->call.nowait && (keywords || request->kind == MAIL_LIST_EXTRAS);
	int ret = request->kind == MAIL_LIST_SIZE ? watch_answer(router, request) : -EAGAIN;
	struct router_call *call;

	if (ret != -EAGAIN)
		return ret;
	call = router_call_wrap(router, &request->call, messages ? &messages_ops : keywords ? &keywords_ops : NULL);
	if (!call)
		return -ENOMEM;
	if (messages)
		call->request.list.sets = &call->rows;
	ret = router_call_start(call);
	return ret == -EAGAIN && mirrored ? watch_answer(router, request) : ret;
}

static int keyword_accept(struct router_call *call)
{
	const struct mail_submit *submit = &call->request.submit;
	struct router_hold *hold = router_watch_get(call->router, submit->account, NULL);

	if (hold) {
		mirror_name_add(&hold->watch->mirror, submit->keyword, submit->name);
		router_watch_put(hold);
	}
	return 0;
}

int router_watch_keyword(struct router *router, struct mail_submit *request)
{
	static const struct router_call_ops ops = { .accept = keyword_accept };
	struct router_call *call = router_call_wrap(router, &request->call, &ops);

	return call ? router_call_start(call) : -ENOMEM;
}

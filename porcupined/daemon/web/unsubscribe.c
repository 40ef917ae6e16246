// SPDX-License-Identifier: GPL-2.0-or-later
/* One-click unsubscription (RFC 8058). The link's token is the authorization, and its secret stays here. */
#include <errno.h>
#include <time.h>

#include "porcupined/daemon/web/state.h"
#include "porcupined/mail/list/state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

static int click_apply(const struct web_click_call *click)
{
	KEEL_CLEANUP(list_change_free) struct list_change change = { 0 };
	struct list_request request;
	struct list_state state;
	struct list_row row;
	int ret = list_state_load(&state, click->mail, click->list);

	if (ret)
		return ret;
	request = list_detail_parse(&state.list, click->token, strlen(click->token), (uint64_t)time(NULL));
	if (request.command != LIST_COMMAND_LEAVE)
		return -ENOENT;
	memcpy(row.id, request.id, sizeof(row.id));
	ret = list_row_read(&state, LIST_MEMBER, &row);
	if (ret || !row.lsn)
		return ret;
	list_change_remove_row(&change, LIST_MEMBER, &row);
	ret = list_change_commit(&change, click->mail, &state.account);
	if (ret)
		return ret;
	keel_count(&node_metric.list_clicks);
	keel_log(KEEL_LOG_INFO, "unsubscribed by one click", "list", click->list, "member", row.person.address, NULL);
	return 0;
}

static void click_run(struct web_job_call *job)
{
	struct web_click_call *click = KEEL_CONTAINER_OF(job, struct web_click_call, job);
	unsigned tries = 0;

	do
		click->result = click_apply(click);
	while (list_is_conflict(click->result) && ++tries < LIST_TRIES);
}

static void click_finish(struct web_job_call *job)
{
	front_call_end(&job->call, KEEL_CONTAINER_OF(job, struct web_click_call, job)->result);
}

FRONT_HANDLER(unsubscribe)
{
	struct web_click_call *click = KEEL_CONTAINER_OF(call, struct web_click_call, job.call);
	const struct node *node = call->front->fronts->node;
	struct list list;

	codec_text(&call->in, &click->list);
	codec_text(&call->in, &click->token);
	codec_require(&call->in, strlen(click->list) < LIST_ADDRESS_SIZE && strlen(click->token) < LIST_TOKEN_SIZE);
	if (!front_call_parsed(call))
		return -EPROTO;
	if (list_init(&list, click->list))
		return -ENOENT;
	if (!web_is_serving(node))
		return -EAGAIN;
	click->mail = node->mail;
	click->result = -EAGAIN;
	click->job.run = click_run;
	click->job.finish = click_finish;
	web_job_start(&click->job, 0);
	return FRONT_PENDING;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/command.h"

#include <errno.h>

#include "porcupined/admin/access.h"
#include "porcupined/admin/guard.h"
#include "porcupined/node/node.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/thread.h"

struct waiter {
	struct keel_post post;
	struct keel_completion completion;
	struct node *node;
	const struct principal *principal;
	json_t *request, *answer;
};

int console_command_status(int error)
{
	static const struct {
		int error, status;
	} statuses[] = {
		{ 0, 200 },      { EACCES, 403 },    { ENOENT, 404 },    { EPERM, 409 },
		{ EEXIST, 409 }, { ENOTEMPTY, 409 }, { ESTALE, 409 },    { ENOMEM, 500 },
		{ EIO, 500 },    { EAGAIN, 503 },    { EBUSY, 503 },     { ECANCELED, 503 },
		{ EROFS, 503 },  { ENODATA, 503 },   { ETIMEDOUT, 504 }, { ENOSPC, 507 },
	};

	for (size_t i = 0; i < KEEL_COUNT(statuses); i++)
		if (statuses[i].error == -error)
			return statuses[i].status;
	return 400;
}

static void waiter_wake(void *arg, int error, json_t *answer)
{
	struct waiter *waiter = arg;

	waiter->answer = answer;
	keel_completion_end(&waiter->completion, error);
}

static void waiter_start(struct keel_post *post)
{
	struct waiter *waiter = KEEL_CONTAINER_OF(post, struct waiter, post);

	waiter->node->commands->start(waiter->node, waiter->principal, waiter->request, waiter_wake, waiter);
}

int console_command_run(struct node *node, const struct principal *principal, json_t *request, json_t **answer)
{
	struct waiter waiter = { .post.run = waiter_start, .node = node, .principal = principal, .request = request };
	int error;

	keel_completion_init(&waiter.completion);
	keel_post_send(node->box, &waiter.post);
	error = keel_completion_wait(&waiter.completion);
	json_decref(request);
	*answer = waiter.answer;
	return console_command_status(error);
}

bool console_command_is_lasting(const struct node *node, const char *verb, json_t *request)
{
	const struct admin_verb *row = node->commands->find(verb);

	if (!row)
		return false;
	return request ? guard_is_lasting(row, request) : row->access & ACCESS_LASTING;
}

bool console_command_is_offered(const struct node *node, const struct principal *principal, const char *verb)
{
	const struct admin_verb *row = node->commands->find(verb);

	return row && access_is_offered(row, principal);
}

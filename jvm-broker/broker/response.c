// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/response.h"

#include <stdlib.h>

#include "tools/lib/keel/container.h"
#include "tools/lib/keel/http_admission.h"

struct watch {
	struct keel_http_response response;
	void (*ended)(void *arg);
	void *arg;
};

static void watch_on_ended(struct keel_http_response *response, bool sent)
{
	struct watch *watch = KEEL_CONTAINER_OF(response, struct watch, response);

	watch->ended(watch->arg);
	free(watch);
}

bool response_watch(struct evhttp_request *request, void (*ended)(void *arg), void *arg)
{
	struct watch *watch = malloc(sizeof(*watch));

	if (!watch)
		return false;
	*watch = (struct watch){ .response.ended = watch_on_ended, .ended = ended, .arg = arg };
	if (keel_http_response_follow(&watch->response, request))
		return true;
	free(watch);
	return false;
}

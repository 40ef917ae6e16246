// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/used_name.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "porcupined/mail/person.h"
#include "porcupined/mail/queue/queue.h"
#include "porcupined/mail/value/alias_digest.h"
#include "tools/lib/keel/container.h"

_Static_assert(sizeof(struct used_name) == 24, "the format has no padding");

const char *used_name_key(const char *name, char out[USED_NAME_KEY_SIZE])
{
	snprintf(out, USED_NAME_KEY_SIZE, USED_NAME_KEY "%016" PRIx64, store_alias_digest(name));
	return out;
}

static int mark_take(const struct store_property *property, void *mark)
{
	if (property->len >= sizeof(struct used_name))
		memcpy(mark, property->value, sizeof(struct used_name));
	return 0;
}

static enum mail_outcome request_end(struct used_name_request *request, int error)
{
	request->call.error = error == -ENOENT ? 0 : error;
	return request->call.error ? MAIL_REFUSED : MAIL_DONE;
}

static void mark_listed(struct mail_call *call)
{
	struct used_name_request *request = KEEL_CONTAINER_OF(call, struct used_name_request, list.call);

	request_end(request, call->error);
	request->call.done(&request->call);
}

static enum mail_outcome mark_list(struct used_name_request *request)
{
	if (request->find.call.error)
		return request_end(request, request->find.call.error);
	request->list = (struct mail_list){ .call = { .box = request->call.box,
						      .done = request->call.done ? mark_listed : NULL },
					    .kind = MAIL_LIST_PROPERTY,
					    .account = &request->site,
					    .key = request->key,
					    .each_property = mark_take,
					    .arg = &request->mark };
	if (mail_list(request->mail, &request->list) == MAIL_PENDING)
		return MAIL_PENDING;
	return request_end(request, request->list.call.error);
}

static void site_found(struct mail_call *call)
{
	struct used_name_request *request = KEEL_CONTAINER_OF(call, struct used_name_request, find.call);

	if (mark_list(request) != MAIL_PENDING)
		request->call.done(&request->call);
}

enum mail_outcome used_name_find(struct mail *mail, const char *name, struct used_name_request *request)
{
	request->mail = mail;
	request->mark = (struct used_name){ .time_le = 0 };
	used_name_key(name, request->key);
	request->find = (struct mail_account){ .call = { .box = request->call.box,
							 .done = request->call.done ? site_found : NULL },
					       .address = QUEUE_ADDRESS,
					       .account = &request->site };
	return mail_account(mail, &request->find) == MAIL_PENDING ? MAIL_PENDING : mark_list(request);
}

int used_name_read(struct mail *mail, const char *name, struct used_name *out)
{
	struct used_name_request request = { .mail = mail };

	used_name_find(mail, name, &request);
	*out = request.mark;
	return request.call.error;
}

int used_name_since(struct mail *mail, const struct store_account *account, uint64_t *out)
{
	struct used_name mark;
	int ret = used_name_read(mail, account->address, &mark);

	*out = 0;
	if (ret || !used_name_time(&mark))
		return ret;
	ret = person_has_id(mail, account, &mark.owner);
	if (!ret)
		*out = used_name_time(&mark);
	return ret < 0 ? ret : 0;
}

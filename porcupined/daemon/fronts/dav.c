// SPDX-License-Identifier: GPL-2.0-or-later
/* The calls of the front "dav". admin/dav/ checks the rights of each. */
#include "porcupined/admin/dav/dav.h"

#include <errno.h>

#include "porcupined/admin/person/person.h"
#include "porcupined/daemon/fronts/calls.h"
#include "porcupined/daemon/fronts/dav_mail.h"
#include "porcupined/mail/person.h"
#include "tools/lib/keel/cleanup.h"

#define READ_ATTEMPTS_MAX 8

struct operation {
	struct front_job_call *job;
	struct dav_user user;
	struct dav_request *request;
	struct codec *out;
	struct dav_opened opened;
	struct dav_organisation organisation;
};

static void text_write(struct codec *out, const char *text)
{
	codec_text(out, &text);
}

static int item_write(struct codec *out, struct dav_item item)
{
	link_code_dav_item(out, &item);
	return out->out->failed;
}

static int resource_write(const struct resource *resource, void *out)
{
	return item_write(out, (struct dav_item){ .name = resource->name,
						  .uid = resource->uid,
						  .version = resource->is_deletion ? 0 : resource->version });
}

static int collection_write(const struct dav_collection *collection, void *arg)
{
	struct dav_collection copy = *collection;
	struct codec *out = arg;

	link_code_dav_collection(out, &copy);
	return out->out->failed;
}

/* ---- people ---- */

static int user_run(struct operation *operation)
{
	const struct store_account *account = operation->user.account;
	struct mail *mail = operation->job->node->mail;
	char person[ACCOUNT_REF_SIZE];
	struct display_name name;
	int ret = person_of(mail, account, person);

	if (!ret)
		ret = person_name_read(mail, (struct mail_call){ .synced = true }, account, &name);
	if (ret)
		return ret;
	text_write(operation->out, account->address);
	text_write(operation->out, name.shown);
	text_write(operation->out, person + 1);
	return 0;
}

static int addresses_run(struct operation *operation)
{
	return dav_addresses_list(operation->job->node->mail, operation->user.account, &operation->job->call.reply);
}

static int owns_run(struct operation *operation)
{
	struct store_account found;
	int ret = dav_open(&operation->user, &operation->request->place, DAV_ACCESS_READ, &operation->opened);

	if (ret)
		return ret;
	ret = dav_address_find(operation->job->node->mail, operation->request->text ?: "", &found);
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	return account_is_same(&found, &operation->opened.collection->account);
}

static int member_run(struct operation *operation)
{
	return dav_group_has_user(&operation->user, operation->request->text ?: "");
}

static int colleague_run(struct operation *operation)
{
	struct store_account owner;
	int ret = dav_address_find(operation->job->node->mail, operation->request->text ?: "", &owner);

	if (!ret)
		ret = dav_list_busy(&operation->user, &owner, collection_write, operation->out);
	return !ret && !operation->job->call.reply.len ? -ENOENT : ret;
}

/* Returns NULL unless the request's data is a text. */
static const char *data_text(const struct dav_request *request)
{
	return request->len && !request->data[request->len - 1] ? (const char *)request->data : NULL;
}

static int stake_run(struct operation *operation)
{
	const struct dav_request *request = operation->request;
	const char *uid = data_text(request);

	return uid ? dav_stake_find(&operation->user, &request->place, request->text ?: "", uid) : -EINVAL;
}

static int writer_owns_run(struct operation *operation)
{
	const struct dav_request *request = operation->request;
	const char *address = data_text(request);

	return address ? dav_writer_owns(&operation->user, &request->place, request->text ?: "", address) : -EINVAL;
}

/* ---- collections ---- */

static int list_run(struct operation *operation)
{
	return dav_list(&operation->user, operation->request->place.kind, collection_write, operation->out);
}

static int create_run(struct operation *operation)
{
	const struct dav_request *request = operation->request;

	return dav_create(&operation->user, &request->place, request->data, request->len);
}

static int remove_run(struct operation *operation)
{
	return dav_remove(&operation->user, &operation->request->place, operation->job->node->undelete_seconds);
}

static int describe_run(struct operation *operation)
{
	const struct dav_request *request = operation->request;

	return dav_describe(&operation->user, &request->place, request->expected, request->data, request->len);
}

/* ---- resources ---- */

static bool operation_is_organisations(const struct operation *operation)
{
	return !*operation->request->place.owner && dav_place_is_organisation(&operation->request->place);
}

static int organisation_list(struct operation *operation, const char *token)
{
	const struct dav_organisation *organisation = &operation->organisation;
	int ret = dav_organisation_load(&operation->user, &operation->organisation);
	const struct dav_item *items = (const void *)organisation->items.data;
	const bool is_full = strcmp(token, organisation->token) != 0;

	for (size_t i = 0; !ret && is_full && i < organisation->items.len / sizeof(*items); i++)
		ret = item_write(operation->out,
				 (struct dav_item){ .name = items[i].name, .version = items[i].version });
	/* An item without a name ends a listing. */
	item_write(operation->out, (struct dav_item){ .name = "" });
	text_write(operation->out, organisation->token);
	codec_flag(operation->out, is_full);
	return ret;
}

static int sync_run(struct operation *operation)
{
	struct collection_sync sync = { .token = operation->request->text ?: "",
					.visit = resource_write,
					.arg = operation->out };
	int ret;

	if (operation_is_organisations(operation))
		return organisation_list(operation, sync.token);
	ret = dav_open(&operation->user, &operation->request->place, DAV_ACCESS_BUSY, &operation->opened);
	if (!ret)
		ret = collection_sync(operation->opened.collection, &sync);
	item_write(operation->out, (struct dav_item){ .name = "" });
	text_write(operation->out, sync.next);
	codec_flag(operation->out, sync.is_full);
	return ret;
}

static bool resource_is_selected(const struct resource *resource, const struct dav_request *request)
{
	if (resource->is_deletion)
		return false;
	if (!resource->start && !resource->end)
		return true;
	return resource->start <= request->end && resource->end >= request->start;
}

static int table_open(struct operation *operation)
{
	const int ret = dav_open_busy(&operation->user, &operation->request->place, &operation->opened);

	return ret ? ret : collection_refresh(operation->opened.collection);
}

static int select_run(struct operation *operation)
{
	const char *uid = operation->request->text;
	const struct collection_table *table;
	int ret;

	if (operation_is_organisations(operation))
		return organisation_list(operation, "");
	ret = table_open(operation);
	if (ret)
		return ret;
	table = &operation->opened.collection->table;
	for (size_t i = collection_table_seek_uid(table, uid ?: ""); !ret && i < table->n; i++) {
		const struct collection_row *row = uid ? table->by_uid[i] : table->rows[i];

		if (uid && strcmp(uid, row->resource.uid) != 0)
			break;
		if (resource_is_selected(&row->resource, operation->request) && collection_row_counts(table, row))
			ret = resource_write(&row->resource, operation->out);
	}
	return ret;
}

static int stored_read(struct operation *operation, const char *name, struct keel_buffer *data)
{
	struct collection *collection = operation->opened.collection;

	for (unsigned i = 0; i < READ_ATTEMPTS_MAX; i++) {
		const struct collection_row *row = collection_table_find(&collection->table, name);
		struct dav_item item = { .name = name };
		int ret;

		if (!row)
			return item_write(operation->out, item);
		keel_buffer_clear(data);
		ret = collection_read(collection, row, data);
		item.version = row->resource.version;
		item.is_damaged = ret == -EBADMSG;
		item.data = data->data;
		item.len = data->len;
		if (!ret || item.is_damaged)
			return item_write(operation->out, item);
		/* Another writer has replaced it since the refresh. */
		if (ret == -ENOENT)
			ret = collection_refresh(collection);
		if (ret)
			return ret;
	}
	return -EAGAIN;
}

static int card_read(struct operation *operation, const char *name)
{
	const struct dav_item *item = dav_organisation_find(&operation->organisation, name);

	return item_write(operation->out, item ? *item : (struct dav_item){ .name = name });
}

static int read_run(struct operation *operation)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer data = { 0 };
	const bool is_computed = operation_is_organisations(operation);
	const char *names = (const char *)operation->request->data;
	const size_t len = operation->request->len;
	int ret;

	if (len && names[len - 1])
		return -EINVAL;
	if (is_computed)
		ret = dav_organisation_load(&operation->user, &operation->organisation);
	else
		ret = table_open(operation);
	for (size_t at = 0; !ret && at < len && operation->job->call.reply.len < DAV_READ_BYTES;) {
		if (is_computed)
			ret = card_read(operation, names + at);
		else
			ret = stored_read(operation, names + at, &data);
		at += strlen(names + at) + 1;
	}
	return ret;
}

static int find_run(struct operation *operation)
{
	const int ret = dav_find(&operation->user, &operation->request->place, collection_write, operation->out);

	return ret || !operation->request->len ? ret : read_run(operation);
}

static int change_run(struct operation *operation)
{
	struct front_job_call *job = operation->job;
	const struct dav_request *request = operation->request;
	struct collection_limits limits = { .keep_seconds = job->node->undelete_seconds };
	struct collection *collection;
	int ret = operation_is_organisations(operation) ? -EACCES : 0;

	if (!ret)
		ret = dav_open(&operation->user, &request->place, DAV_ACCESS_WRITE, &operation->opened);
	if (ret)
		return ret;
	collection = operation->opened.collection;
	limits.quota = front_job_quota(job, &collection->account);
	/* Each message of the scheduling inbox is a copy of one that is in the user's mail. */
	if (request->place.kind == DAV_INBOX)
		limits.keep_seconds = 0;
	if (request->n_mails)
		ret = dav_mail_change(job->node, job->rules, operation->user.account, collection, limits,
				      request->changes, request->mails, request->n_mails);
	else
		ret = collection_change(collection, limits, request->changes, request->n_changes);
	for (size_t i = 0; !ret && i < request->n_changes; i++) {
		codec_number(operation->out, request->changes[i].outcome, UINT32_MAX);
		codec_u64(operation->out, &request->changes[i].resource.version);
	}
	return ret;
}

/* ---- calls ---- */

static int (*const runs[DAV_OPS])(struct operation *operation) = {
	[DAV_USER] = user_run,           [DAV_LIST] = list_run,           [DAV_FIND] = find_run,
	[DAV_CREATE] = create_run,       [DAV_REMOVE] = remove_run,       [DAV_DESCRIBE] = describe_run,
	[DAV_SYNC] = sync_run,           [DAV_SELECT] = select_run,       [DAV_READ] = read_run,
	[DAV_CHANGE] = change_run,       [DAV_ADDRESSES] = addresses_run, [DAV_OWNS] = owns_run,
	[DAV_COLLEAGUE] = colleague_run, [DAV_STAKE] = stake_run,         [DAV_WRITER_OWNS] = writer_owns_run,
	[DAV_MEMBER] = member_run,
};

static int64_t dav_run(struct front_job_call *job)
{
	struct front_dav_call *state = KEEL_CONTAINER_OF(job, struct front_dav_call, job);
	struct admin admin = front_job_admin(job);
	struct operation operation = { .job = job,
				       .user = { .admin = &admin, .account = &state->user },
				       .request = &state->request,
				       .out = &job->call.out };
	int ret = -EOPNOTSUPP;

	admin.report_account = job->rules->report_account;
	if (collections_are_available(admin.mail))
		ret = runs[state->request.op](&operation);
	dav_close(&operation.opened);
	dav_organisation_exit(&operation.organisation);
	codec_memory_free(&state->memory);
	return ret;
}

static int user_code(struct front_call *call, struct store_account *out)
{
	struct codec ahead = call->in;
	const struct front_login *login = front_login_code(call);
	uint64_t number = 0;

	codec_u64(&ahead, &number);
	/* A grant ends when its caller gives up, which the front may not know yet. */
	if (number > DAV_GRANTS_FIRST)
		return front_dav_grant_find(number, out) ? 0 : -EKEYREVOKED;
	if (!login || !login->account)
		return front_call_refuse(call, "an account without a login");
	*out = login->account->account;
	return login->is_valid ? 0 : -EKEYREVOKED;
}

FRONT_HANDLER(dav_call)
{
	struct front_dav_call *state = KEEL_CONTAINER_OF(call, struct front_dav_call, job.call);
	const int ret = user_code(call, &state->user);

	if (ret)
		return ret;
	call->in.memory = &state->memory;
	link_code_dav_request(&call->in, &state->request);
	if (front_call_parsed(call))
		return front_job_start(&state->job, &state->user, dav_run);
	codec_memory_free(&state->memory);
	return -EPROTO;
}

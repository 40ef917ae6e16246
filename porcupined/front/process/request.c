// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/access/request.h"

#include <errno.h>

#include "porcupined/front/process/core.h"
#include "tools/lib/keel/cleanup.h"

/* Each request begins with its user. */
static struct codec request_begin(struct keel_buffer *request, const struct store_account *user)
{
	keel_buffer_append(request, &user->id, sizeof(user->id));
	return codec_writer(request);
}

static void id_append(struct codec *c, struct store_id id)
{
	codec_id(c, &id);
}

void access_mailbox_change(const struct store_account *user, struct mail_submit *submit, bool has_shares)
{
	KEEL_CLEANUP(core_answer_free) struct core_answer answer = { 0 };
	struct keel_buffer request = { 0 };
	struct codec c = request_begin(&request, user);
	int ret;

	id_append(&c, submit->account->id);
	codec_number(&c, submit->command, MAIL_MAILBOX_REMOVE);
	codec_id(&c, &submit->mailbox);
	codec_text(&c, &submit->name);
	codec_text(&c, &submit->new_name);
	codec_u32(&c, &submit->uses);
	codec_bool(&c, &has_shares);
	ret = (int)core_ask_long(LINK_MAILBOX, &request, &answer);
	c = core_answer_reader(&answer);
	if (!ret)
		codec_id(&c, &submit->mailbox);
	submit->call.error = ret;
	submit->call.outcome = ret == -ETIMEDOUT ? MAIL_UNKNOWN : MAIL_REFUSED;
	if (!ret)
		submit->call.outcome = MAIL_DONE;
}

int access_copy(const struct store_account *user, struct share_copy *copy)
{
	KEEL_CLEANUP(core_answer_free) struct core_answer answer = { 0 };
	struct keel_buffer request = { 0 };
	struct codec c = request_begin(&request, user);
	int ret;

	copy->done = 0;
	id_append(&c, copy->from->id);
	id_append(&c, copy->n ? copy->messages->mailbox : copy->from->id);
	id_append(&c, copy->to->id);
	codec_id(&c, &copy->mailbox);
	codec_bool(&c, &copy->move);
	codec_count(&c, copy->n, sizeof(uint64_t));
	for (size_t i = 0; i < copy->n; i++)
		codec_u64(&c, &copy->messages[i].lsn);
	ret = (int)core_ask_long(LINK_COPY, &request, &answer);
	/* The core's own errors are in the reply. */
	if (ret)
		return ret;
	c = core_answer_reader(&answer);
	codec_error(&c, &ret);
	for (; codec_more(&c); copy->done++)
		codec_u32(&c, &copy->reports[copy->done].uid);
	return ret;
}

int access_script_change(const struct store_account *user, const char *client, enum link_script_op op, const char *name,
			 const char *new_name, const struct keel_buffer *text)
{
	struct keel_buffer request = { 0 }, source = text ? *text : (struct keel_buffer){ 0 };
	struct codec c = request_begin(&request, user);

	codec_number(&c, op, LINK_SCRIPT_RENAME);
	codec_text(&c, &name);
	codec_text(&c, &new_name);
	codec_buffer(&c, &source);
	codec_text(&c, &client);
	return (int)core_ask_long(LINK_SCRIPT, &request, NULL);
}

/* ---- shares ---- */

static int shares_ask(enum link_request kind, struct keel_buffer *request, struct shares *out)
{
	KEEL_CLEANUP(core_answer_free) struct core_answer answer = { 0 };
	const int ret = (int)core_ask_long(kind, request, &answer);
	struct codec c = core_answer_reader(&answer);

	keel_buffer_clear(&out->rows);
	link_code_shares(&c, out);
	return ret ? ret : out->rows.failed;
}

int access_shares_load(const struct store_account *owner, const struct store_account *user, struct shares *out)
{
	struct share_party party = share_party_of(owner);
	struct keel_buffer request = { 0 };
	struct codec c = request_begin(&request, user);

	link_code_party(&c, &party);
	return shares_ask(LINK_SHARES_LOAD, &request, out);
}

int access_shares_list(const struct store_account *owner, const struct store_account *user,
		       const struct store_id *mailbox, struct shares *out)
{
	struct keel_buffer request = { 0 };
	struct codec c = request_begin(&request, user);

	id_append(&c, owner->id);
	id_append(&c, *mailbox);
	return shares_ask(LINK_SHARES_LIST, &request, out);
}

int access_share_owners(const struct store_account *user, struct keel_buffer *accounts)
{
	KEEL_CLEANUP(core_answer_free) struct core_answer answer = { 0 };
	struct keel_buffer request = { 0 };
	struct codec c = request_begin(&request, user);
	int ret = (int)core_ask_long(LINK_SHARE_OWNERS, &request, &answer);

	if (ret)
		return ret;
	c = core_answer_reader(&answer);
	codec_error(&c, &ret);
	while (codec_more(&c)) {
		struct store_account account;

		link_code_account(&c, &account);
		keel_buffer_append(accounts, &account, sizeof(account));
	}
	return ret ? ret : accounts->failed;
}

int access_share_party(const struct store_account *user, const char *address, struct share_party *out)
{
	KEEL_CLEANUP(core_answer_free) struct core_answer answer = { 0 };
	struct keel_buffer request = { 0 };
	struct codec c = request_begin(&request, user);
	int ret;

	codec_text(&c, &address);
	ret = (int)core_ask_long(LINK_SHARE_PARTY, &request, &answer);
	c = core_answer_reader(&answer);
	if (!ret)
		link_code_party(&c, out);
	return ret;
}

int access_share_change(const struct store_account *owner, const struct store_account *user,
			struct share_change *change)
{
	KEEL_CLEANUP(core_answer_free) struct core_answer answer = { 0 };
	struct keel_buffer request = { 0 };
	struct codec c = request_begin(&request, user);
	int ret;

	id_append(&c, owner->id);
	codec_id(&c, &change->mailbox);
	codec_chars(&c, change->party.address, sizeof(change->party.address));
	codec_number(&c, change->how, STORE_TAKE);
	codec_u32(&c, &change->rights);
	ret = (int)core_ask_long(LINK_SHARE_CHANGE, &request, &answer);
	c = core_answer_reader(&answer);
	codec_u32(&c, &change->before);
	codec_u32(&c, &change->after);
	return ret;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/request.h"

#include <errno.h>
#include <stdlib.h>

#include "porcupined/mail/rows.h"
#include "tools/lib/keel/cleanup.h"

/* Lower bounds of the encodings, which limit the memory that a count can claim. */
#define DELIVERY_BYTES 48
#define EDIT_BYTES 56
#define TARGET_BYTES 24
#define TEXT_BYTES 5

/* Calls for an account's mail need only its id and bucket. */
static void owner_code(struct codec *c, const struct store_account **pointer)
{
	struct store_account *account = codec_allocate(c, (void *)pointer, 1, sizeof(*account));

	if (!account)
		return;
	codec_id(c, &account->id);
	codec_bucket(c, &account->bucket);
}

static void set_code(struct codec *c, const struct store_keyword_set **pointer)
{
	struct store_keyword_set *set = codec_optional(c, (void *)pointer, 1, sizeof(*set));

	if (set)
		codec_bytes(c, set->bits, sizeof(set->bits));
}

static void messages_code(struct codec *c, struct store_message *messages, size_t n)
{
	for (size_t i = 0; messages && i < n; i++)
		codec_message(c, &messages[i]);
}

static bool texts_are_closed(const struct keel_buffer *texts)
{
	return !texts->len || !texts->data[texts->len - 1];
}

void request_code_names(struct codec *c, struct keel_buffer *names)
{
	const uint32_t n = codec_number(c, (uint32_t)(names->len / STORE_KEYWORD_MAX), STORE_KEYWORDS);

	if (!c->out)
		keel_buffer_clear(names);
	for (size_t i = 0; i < n; i++) {
		char name[STORE_KEYWORD_MAX] = "";

		codec_chars(c, c->out ? (char *)names->data + i * sizeof(name) : name, sizeof(name));
		if (!c->out)
			codec_require(c, !keel_buffer_append(names, name, sizeof(name)));
	}
}

/* ---- resolve, account, usage, facts ---- */

static void resolve_code(struct codec *c, union mail_request *request)
{
	struct mail_resolve *r = &request->resolve;

	codec_chars(c, r->address, sizeof(r->address));
	codec_optional_text(c, &r->local_part);
	codec_optional_text(c, &r->sender);
	if (codec_optional(c, (void *)&r->targets, 1, sizeof(*r->targets))) {
		codec_own(c, &r->targets->rows);
		codec_own(c, &r->targets->texts);
	}
	codec_bool(c, &r->check_quota);
	codec_u64(c, &r->size);
	codec_u64(c, &r->default_quota);
}

static void targets_code(struct codec *c, struct mail_targets *targets)
{
	size_t n;
	const struct mail_target *rows = mail_targets_get(targets, &n);

	if (!c->out) {
		keel_buffer_clear(&targets->rows);
		keel_buffer_clear(&targets->texts);
	}
	codec_buffer(c, &targets->texts);
	codec_require(c, texts_are_closed(&targets->texts));
	CODEC_NUMBER(c, targets->srs_sender, targets->texts.len ? (uint32_t)targets->texts.len - 1 : 0);
	n = codec_count(c, n, TARGET_BYTES);
	for (size_t i = 0; i < n; i++) {
		struct mail_target target = c->out ? rows[i] : (struct mail_target){ 0 };

		CODEC_NUMBER(c, target.kind, MAIL_TARGET_DISCARD);
		codec_id(c, &target.account);
		codec_bucket(c, &target.bucket);
		codec_bool(c, &target.full);
		CODEC_NUMBER(c, target.address, UINT32_MAX);
		if (!c->out)
			codec_require(c, target.address < targets->texts.len &&
						 !keel_buffer_append(&targets->rows, &target, sizeof(target)));
	}
}

static void resolve_code_result(struct codec *c, union mail_request *request)
{
	struct mail_resolve *r = &request->resolve;

	codec_bool(c, &r->local);
	codec_bool(c, &r->alias);
	codec_bool(c, &r->full);
	CODEC_NUMBER(c, r->n, MAIL_TARGETS_MAX);
	if (r->targets)
		targets_code(c, r->targets);
}

static void account_code(struct codec *c, union mail_request *request)
{
	struct mail_account *r = &request->account;

	codec_text(c, &r->address);
	codec_bool(c, &r->current);
	codec_allocate(c, (void *)&r->account, 1, sizeof(*r->account));
}

static void account_code_result(struct codec *c, union mail_request *request)
{
	codec_account(c, request->account.account);
}

static void usage_code(struct codec *c, union mail_request *request)
{
	owner_code(c, &request->usage.account);
	codec_u64(c, &request->usage.quota);
	codec_usage(c, &request->usage.more);
}

static void usage_code_result(struct codec *c, union mail_request *request)
{
	codec_usage(c, &request->usage.used);
	codec_bool(c, &request->usage.full);
}

static void facts_code(struct codec *c, union mail_request *request)
{
	struct mail_facts *r = &request->facts;

	codec_slice(c, &r->names, &r->names_len);
	codec_require(c, !r->names_len || !r->names[r->names_len - 1]);
	codec_bool(c, &r->check_quota);
	codec_u64(c, &r->size);
	codec_u64(c, &r->default_quota);
	codec_optional_buffer(c, &r->rows);
	codec_require(c, r->rows);
}

static void facts_code_result(struct codec *c, union mail_request *request)
{
	codec_buffer(c, request->facts.rows);
}

/* ---- submit ---- */

static void delivery_code(struct codec *c, struct store_delivery *delivery)
{
	struct store_id *mailbox;

	codec_id(c, &delivery->account);
	codec_bucket(c, &delivery->bucket);
	codec_u64(c, &delivery->date);
	codec_bool(c, &delivery->dated);
	codec_u64(c, &delivery->size);
	codec_u32(c, &delivery->flags);
	codec_text(c, &delivery->return_path);
	codec_text(c, &delivery->delivered_to);
	mailbox = codec_optional(c, (void *)&delivery->mailbox, 1, sizeof(*mailbox));
	if (mailbox)
		codec_id(c, mailbox);
	set_code(c, &delivery->keywords);
	codec_u32(c, &delivery->uid);
	codec_optional_text(c, &delivery->uidl);
	codec_u64(c, &delivery->origin.lsn);
	codec_u64(c, &delivery->origin.start);
	codec_u64(c, &delivery->origin.length);
	codec_id(c, &delivery->origin.reference);
}

static void edit_code(struct codec *c, struct mail_edit *edit)
{
	struct store_mailbox_names *names;
	const char **targets;
	size_t n = 0;

	CODEC_NUMBER(c, edit->kind, MAIL_EDIT_DOMAIN_REMOVE);
	codec_account(c, &edit->account);
	while (edit->targets && edit->targets[n])
		n++;
	if (codec_flag(c, edit->targets)) {
		n = codec_count(c, n, TEXT_BYTES);
		targets = (const char **)codec_allocate(c, (void *)&edit->targets, n + 1, sizeof(*targets));
		for (size_t i = 0; targets && i < n; i++)
			codec_text(c, &targets[i]);
	}
	if (edit->kind != MAIL_EDIT_ACCOUNT)
		return;
	names = codec_optional(c, (void *)&edit->mailboxes, 1, sizeof(*names));
	if (names)
		CODEC_NUMBER(c, names->n, KEEL_COUNT(names->name));
	for (size_t i = 0; names && i < names->n; i++)
		codec_chars(c, names->name[i], sizeof(names->name[i]));
}

static void submit_code_arrays(struct codec *c, struct mail_submit *r)
{
	struct store_delivery *deliveries;

	r->n_deliveries = codec_count(c, r->n_deliveries, DELIVERY_BYTES);
	deliveries = codec_allocate(c, (void *)&r->deliveries, r->n_deliveries, sizeof(*deliveries));
	for (size_t i = 0; deliveries && i < r->n_deliveries; i++)
		delivery_code(c, &deliveries[i]);
	r->n_messages = codec_count(c, r->n_messages, CODEC_MESSAGE_BYTES);
	messages_code(c, codec_allocate(c, (void *)&r->messages, r->n_messages, sizeof(*r->messages)), r->n_messages);
	r->n_edits = codec_count(c, r->n_edits, EDIT_BYTES);
	codec_allocate(c, (void *)&r->edits, r->n_edits, sizeof(*r->edits));
	for (size_t i = 0; r->edits && i < r->n_edits; i++)
		edit_code(c, &r->edits[i]);
}

static size_t submit_count_reports(const struct mail_submit *r)
{
	return r->command == MAIL_COPY || r->command == MAIL_MOVE ? r->n_messages : r->n_deliveries;
}

static void submit_code(struct codec *c, union mail_request *request)
{
	struct mail_submit *r = &request->submit;
	bool delivers;

	CODEC_NUMBER(c, r->command, MAIL_HANDOVER);
	delivers = r->command == MAIL_DELIVER || r->command == MAIL_APPEND || r->command == MAIL_HANDOVER;
	if (codec_flag(c, r->account))
		owner_code(c, &r->account);
	if (codec_optional(c, (void *)&r->body, 1, sizeof(*r->body)))
		codec_u64(c, &r->body->size);
	submit_code_arrays(c, r);
	codec_optional(c, (void *)&r->reports, submit_count_reports(r), sizeof(*r->reports));
	codec_optional(c, (void *)&r->outcomes, r->n_messages, sizeof(*r->outcomes));
	CODEC_NUMBER(c, r->how, STORE_TAKE);
	codec_u32(c, &r->flags);
	set_code(c, &r->keywords);
	codec_u64(c, &r->unchanged_since);
	codec_id(c, &r->mailbox);
	codec_text(c, &r->name);
	codec_text(c, &r->new_name);
	codec_u64(c, &r->quota);
	codec_u32(c, &r->uses);
	codec_u32(c, &r->uid);
	codec_bool(c, &r->skips_lease);
	codec_bucket(c, &r->source);
	codec_require(c, r->account || r->command == MAIL_DIRECTORY || (delivers && !r->n_messages));
	codec_require(c, r->body || !delivers);
	codec_require(c, r->outcomes || r->command != MAIL_FLAGS);
}

static void submit_code_result(struct codec *c, union mail_request *request)
{
	struct mail_submit *r = &request->submit;

	messages_code(c, r->reports, submit_count_reports(r));
	if (r->command == MAIL_FLAGS) {
		messages_code(c, r->messages, r->n_messages);
		codec_bytes(c, r->outcomes, r->n_messages);
		for (size_t i = 0; i < r->n_messages; i++)
			codec_require(c, r->outcomes[i] <= STORE_GONE);
	}
	codec_id(c, &r->mailbox);
	CODEC_NUMBER(c, r->keyword, STORE_KEYWORDS - 1);
	for (size_t i = 0; i < r->n_edits; i++) {
		codec_id(c, &r->edits[i].account.id);
		codec_bucket(c, &r->edits[i].account.bucket);
		codec_u64(c, &r->edits[i].account.created);
	}
}

/* ---- list ---- */

static bool list_names_message(const struct mail_list *r)
{
	return r->kind == MAIL_LIST_MESSAGE || r->kind == MAIL_LIST_SIZE || r->kind == MAIL_LIST_EXTRAS;
}

static void list_code(struct codec *c, union mail_request *request)
{
	struct mail_list *r = &request->list;

	CODEC_NUMBER(c, r->kind, MAIL_LIST_SHARERS);
	if (codec_flag(c, r->account))
		owner_code(c, &r->account);
	codec_id(c, &r->mailbox);
	codec_u64(c, &r->since);
	codec_u64(c, &r->until);
	if (list_names_message(r) && codec_allocate(c, (void *)&r->messages, 1, sizeof(*r->messages))) {
		codec_id(c, &r->messages->mailbox);
		codec_u64(c, &r->messages->lsn);
	}
	if (r->kind == MAIL_LIST_KEYWORDS)
		codec_allocate(c, (void *)&r->keywords, STORE_KEYWORDS, STORE_KEYWORD_MAX);
	if (r->kind == MAIL_LIST_EXTRAS)
		codec_allocate(c, (void *)&r->extras, 1, sizeof(*r->extras));
	codec_optional_buffer(c, &r->uids);
	codec_optional_buffer(c, &r->uidls);
	codec_optional_buffer(c, &r->rows);
	codec_optional_buffer(c, &r->sets);
	codec_require(c, r->account || rows_are_directory(r->kind));
	codec_require(c, r->uids || r->kind != MAIL_LIST_EXPUNGED);
	codec_require(c, r->rows || !rows_are_visited(r->kind));
}

static size_t texts_count(const struct keel_buffer *texts)
{
	size_t n = 0;

	for (size_t i = 0; i < texts->len; i++)
		n += !texts->data[i];
	return n;
}

static void list_code_messages(struct codec *c, struct mail_list *r)
{
	r->n = codec_count(c, r->n, CODEC_MESSAGE_BYTES);
	if (!c->out) {
		r->messages = r->n ? malloc(r->n * sizeof(*r->messages)) : NULL;
		c->exhausted = r->n && !r->messages;
	}
	messages_code(c, r->messages, r->n);
	if (r->uidls) {
		codec_buffer(c, r->uidls);
		codec_require(c, c->out || texts_count(r->uidls) >= r->n);
	}
	if (r->sets)
		codec_buffer(c, r->sets);
	if (!c->out && codec_finish(c))
		free(keel_take(r->messages));
}

static void list_code_keywords(struct codec *c, struct mail_list *r)
{
	uint32_t n = c->out ? STORE_KEYWORDS : 0;

	while (n && !*r->keywords[n - 1])
		n--;
	n = codec_number(c, n, STORE_KEYWORDS);
	if (!c->out)
		memset(r->keywords, 0, (size_t)STORE_KEYWORDS * STORE_KEYWORD_MAX);
	for (size_t i = 0; i < n; i++)
		codec_chars(c, r->keywords[i], STORE_KEYWORD_MAX);
}

static void list_code_result(struct codec *c, union mail_request *request)
{
	struct mail_list *r = &request->list;

	codec_bucket(c, &r->first);
	codec_bucket(c, &r->last);
	codec_require(c, r->first <= r->call.bucket && r->call.bucket <= r->last);
	if (r->kind == MAIL_LIST_MESSAGES) {
		list_code_messages(c, r);
	} else if (r->kind == MAIL_LIST_KEYWORDS) {
		list_code_keywords(c, r);
	} else if (r->kind == MAIL_LIST_EXTRAS) {
		codec_bytes(c, r->extras->keywords.bits, sizeof(r->extras->keywords.bits));
		codec_chars(c, r->extras->uidl, sizeof(r->extras->uidl));
	} else if (list_names_message(r)) {
		codec_message(c, r->messages);
	} else if (r->kind == MAIL_LIST_COUNT || r->kind == MAIL_LIST_BETWEEN || r->kind == MAIL_LIST_SHARERS) {
		CODEC_NUMBER(c, r->n, UINT32_MAX);
	} else {
		codec_buffer(c, r->kind == MAIL_LIST_EXPUNGED ? r->uids : r->rows);
	}
}

/* ---- read, watch, lock ---- */

static void envelope_code(struct codec *c, struct mail_read *read)
{
	codec_text(c, &read->return_path);
	codec_text(c, &read->delivered_to);
	codec_id(c, &read->body);
}

void request_code_whole(struct codec *c, struct mail_read *read)
{
	codec_u64(c, &read->lsn);
	envelope_code(c, read);
	codec_slice(c, &read->data, &read->len);
}

static void part_code(struct codec *c, union mail_request *request)
{
	struct mail_part *r = &request->part;

	owner_code(c, &r->read.account);
	codec_id(c, &r->read.mailbox);
	codec_u64(c, &r->read.lsn);
	codec_u64(c, &r->offset);
	codec_u32(c, &r->crc);
	codec_u64(c, &r->stream);
	CODEC_NUMBER(c, r->n_ahead, PART_AHEAD_MAX);
	for (size_t i = 0; i < r->n_ahead; i++)
		codec_u64(c, &r->ahead[i]);
	codec_optional_buffer(c, &r->data);
	codec_optional_buffer(c, &r->others);
	codec_require(c, r->data);
}

static void part_code_result(struct codec *c, union mail_request *request)
{
	struct mail_part *r = &request->part;

	if (!r->offset)
		envelope_code(c, &r->read);
	codec_bool(c, &r->last);
	codec_bool(c, &r->reference);
	codec_buffer(c, r->data);
	codec_require(c, r->last || r->data->len);
	if (r->others)
		codec_buffer(c, r->others);
}

static void watch_code(struct codec *c, union mail_request *request)
{
	owner_code(c, &request->watch.account);
	codec_id(c, &request->watch.mailbox);
	codec_optional_buffer(c, &request->watch.keywords);
	codec_require(c, request->watch.keywords);
}

static void watch_code_result(struct codec *c, union mail_request *request)
{
	request_code_names(c, request->watch.keywords);
}

static void lock_code(struct codec *c, union mail_request *request)
{
	owner_code(c, &request->lock.account);
}

static void nothing_code(struct codec *c, union mail_request *request)
{
	/* The call has no fields of its own in this direction. */
}

/* An operation without functions does not travel. */
static const struct {
	size_t size;
	void (*code)(struct codec *c, union mail_request *request);
	void (*code_result)(struct codec *c, union mail_request *request);
} operations[] = {
	[MAIL_OP_RESOLVE] = { sizeof(struct mail_resolve), resolve_code, resolve_code_result },
	[MAIL_OP_ACCOUNT] = { sizeof(struct mail_account), account_code, account_code_result },
	[MAIL_OP_USAGE] = { sizeof(struct mail_usage), usage_code, usage_code_result },
	[MAIL_OP_SUBMIT] = { sizeof(struct mail_submit), submit_code, submit_code_result },
	[MAIL_OP_LIST] = { sizeof(struct mail_list), list_code, list_code_result },
	[MAIL_OP_READ_OPEN] = { sizeof(struct mail_read) },
	[MAIL_OP_READ_NEXT] = { sizeof(struct mail_read) },
	[MAIL_OP_WATCH] = { sizeof(struct mail_watch), watch_code, watch_code_result },
	[MAIL_OP_LOCK] = { sizeof(struct mail_lock), lock_code, nothing_code },
	[MAIL_OP_SYNC] = { sizeof(struct mail_call), nothing_code, nothing_code },
	[MAIL_OP_FACTS] = { sizeof(struct mail_facts), facts_code, facts_code_result },
	[MAIL_OP_PART] = { sizeof(struct mail_part), part_code, part_code_result },
};

size_t request_size(enum mail_op op)
{
	return operations[op].size;
}

int request_code(struct codec *c, union mail_request *request)
{
	struct mail_call *call = &request->call;
	uint16_t version = REQUEST_VERSION;

	codec_u16(c, &version);
	if (version != REQUEST_VERSION)
		return -EOPNOTSUPP;
	CODEC_NUMBER(c, call->op, KEEL_COUNT(operations) - 1);
	codec_bucket(c, &call->bucket);
	codec_u32(c, &call->timeout_ms);
	codec_bool(c, &call->synced);
	codec_bool(c, &call->visible);
	codec_bool(c, &call->kept);
	if (!operations[call->op].code)
		return -EPROTO;
	operations[call->op].code(c, request);
	return codec_finish(c);
}

int request_code_result(struct codec *c, union mail_request *request)
{
	operations[request->call.op].code_result(c, request);
	return codec_finish(c);
}

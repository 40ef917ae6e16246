// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/wire/request.h"
#include "porcupined/mail/value/account_setup.h"
#include "porcupined/mail/value/import.h"
#include "porcupined/mail/value/kept.h"
#include "tools/lib/keel/cleanup.h"

/* Lower bounds of the encodings, which limit the memory that a count can claim. */
#define DELIVERY_BYTES 48
#define EDIT_BYTES 56
#define PROPERTY_BYTES 30
#define TEXT_BYTES 5

static void set_code(struct codec *c, const struct store_keyword_set **pointer)
{
	struct store_keyword_set *set = codec_optional(c, (void *)pointer, 1, sizeof(*set));

	if (set)
		codec_bytes(c, set->bits, sizeof(set->bits));
}

static void delivery_code_filtering(struct codec *c, struct store_delivery *delivery)
{
	struct store_filing *filing = codec_optional(c, (void *)&delivery->filing, 1, sizeof(*filing));

	if (filing) {
		codec_optional_text(c, &filing->mailbox);
		codec_optional_text(c, &filing->keywords);
		codec_u32(c, &filing->uses);
		codec_bool(c, &filing->create);
	}
	if (codec_flag(c, delivery->message))
		codec_slice(c, (const uint8_t **)&delivery->message, &delivery->message_len);
}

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
	if (c->version >= 2)
		delivery_code_filtering(c, delivery);
}

static void setup_code(struct codec *c, struct account_setup *setup)
{
	setup->n_properties = codec_count(c, setup->n_properties, TEXT_BYTES);
	codec_allocate(c, (void *)&setup->properties, setup->n_properties, sizeof(*setup->properties));
	for (size_t i = 0; setup->properties && i < setup->n_properties; i++) {
		codec_property(c, &setup->properties[i]);
		codec_require(c, setup->properties[i].value || !setup->properties[i].len);
	}
	setup->n_mailboxes = codec_count(c, setup->n_mailboxes, TEXT_BYTES);
	codec_allocate(c, (void *)&setup->mailboxes, setup->n_mailboxes, sizeof(*setup->mailboxes));
	for (size_t i = 0; setup->mailboxes && i < setup->n_mailboxes; i++) {
		codec_text(c, &setup->mailboxes[i].name);
		codec_u32(c, &setup->mailboxes[i].uidvalidity);
		codec_u32(c, &setup->mailboxes[i].uidnext);
		codec_u32(c, &setup->mailboxes[i].first_recent);
		codec_u32(c, &setup->mailboxes[i].uses);
	}
	setup->n_subscriptions = codec_count(c, setup->n_subscriptions, TEXT_BYTES);
	codec_allocate(c, (void *)&setup->subscriptions, setup->n_subscriptions, sizeof(*setup->subscriptions));
	for (size_t i = 0; setup->subscriptions && i < setup->n_subscriptions; i++)
		codec_text(c, &setup->subscriptions[i]);
}

static void edit_code(struct codec *c, struct mail_edit *edit)
{
	struct store_mailbox_names *names;
	struct account_setup *setup;
	const char **targets;
	size_t n = 0;

	CODEC_NUMBER(c, edit->kind, MAIL_EDIT_DOMAIN_REMOVE);
	codec_account(c, &edit->account);
	if (c->version >= 8)
		codec_bool(c, &edit->is_exclusive);
	codec_require(c, !edit->is_exclusive || edit->kind == MAIL_EDIT_ACCOUNT || edit->kind == MAIL_EDIT_ALIAS);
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
	setup = c->version >= 10 ? codec_optional(c, (void *)&edit->setup, 1, sizeof(*setup)) : NULL;
	if (setup)
		setup_code(c, setup);
}

static void submit_code_arrays(struct codec *c, struct mail_submit *r)
{
	struct store_delivery *deliveries;

	r->n_deliveries = codec_count(c, r->n_deliveries, DELIVERY_BYTES);
	deliveries = codec_allocate(c, (void *)&r->deliveries, r->n_deliveries, sizeof(*deliveries));
	for (size_t i = 0; deliveries && i < r->n_deliveries; i++)
		delivery_code(c, &deliveries[i]);
	r->n_messages = codec_count(c, r->n_messages, CODEC_MESSAGE_BYTES);
	codec_messages(c, codec_allocate(c, (void *)&r->messages, r->n_messages, sizeof(*r->messages)), r->n_messages);
	r->n_edits = codec_count(c, r->n_edits, EDIT_BYTES);
	codec_allocate(c, (void *)&r->edits, r->n_edits, sizeof(*r->edits));
	for (size_t i = 0; r->edits && i < r->n_edits; i++)
		edit_code(c, &r->edits[i]);
}

static void submit_code_properties(struct codec *c, struct mail_submit *r)
{
	struct store_property_edit *edits;

	r->n_properties = codec_count(c, r->n_properties, PROPERTY_BYTES);
	edits = codec_allocate(c, (void *)&r->properties, r->n_properties, sizeof(*edits));
	for (size_t i = 0; edits && i < r->n_properties; i++) {
		struct store_property *property = &edits[i].property;

		codec_bool(c, &edits[i].remove);
		codec_property(c, property);
		CODEC_NUMBER(c, edits[i].condition, STORE_IF_SAME);
		codec_require(c, property->value || !property->len || edits[i].remove);
	}
}

static void import_code_texts(struct codec *c, struct mail_import_texts *texts)
{
	codec_slice(c, &texts->data, &texts->len);
	codec_require(c, !codec_ok(c) || !texts->len || !texts->data[texts->len - 1]);
}

static void submit_code_import(struct codec *c, struct mail_submit *r)
{
	struct mail_import *import = codec_allocate(c, (void *)&r->import, 1, sizeof(*import));

	if (!import)
		return;
	import_code_texts(c, &import->receipts);
	import_code_texts(c, &import->subscriptions);
	codec_id(c, &import->mailbox);
	codec_u32(c, &import->uidnext);
	codec_u32(c, &import->first_recent);
	codec_require(c, r->body || !r->n_deliveries);
}

static bool submit_concerns_kept(const struct mail_submit *request)
{
	if (request->command == MAIL_MOVE && request->n_messages)
		return store_id_has_kind(&request->messages->mailbox, STORE_KEPT);
	for (size_t i = 0; i < request->n_edits; i++)
		if (kept_account_is_name(request->edits[i].account.address))
			return true;
	return request->keep_seconds;
}

static bool edit_has_alias_condition(const struct mail_edit *edit)
{
	return (edit->kind == MAIL_EDIT_ALIAS || edit->kind == MAIL_EDIT_ALIAS_REMOVE) && edit->account.lsn;
}

uint16_t request_submit_version(const struct mail_submit *request)
{
	for (size_t i = 0; i < request->n_edits; i++)
		if (request->edits[i].setup)
			return 10;
	if (request->command == MAIL_IMPORT)
		return 9;
	for (size_t i = 0; i < request->n_edits; i++)
		if (request->edits[i].is_exclusive)
			return 8;
	if (request->command != MAIL_DELIVER && submit_concerns_kept(request))
		return 5;
	for (size_t i = 0; i < request->n_edits; i++)
		if (account_link_is_name(request->edits[i].account.address) ||
		    edit_has_alias_condition(&request->edits[i]))
			return 4;
	if (request->defers || request->command > MAIL_UPDATE)
		return 3;
	for (size_t i = 0; i < request->n_deliveries; i++)
		if (request->deliveries[i].filing || request->deliveries[i].message)
			return 2;
	return request->command == MAIL_UPDATE || request->n_properties ? 2 : 1;
}

static size_t submit_count_reports(const struct mail_submit *r)
{
	return r->command == MAIL_COPY || r->command == MAIL_MOVE ? r->n_messages : r->n_deliveries;
}

void request_code_submit(struct codec *c, union mail_request *request)
{
	struct mail_submit *r = &request->submit;
	bool delivers;

	CODEC_NUMBER(c, r->command, MAIL_IMPORT);
	delivers = r->command == MAIL_DELIVER || r->command == MAIL_APPEND || r->command == MAIL_HANDOVER ||
		   r->command == MAIL_RESTORE;
	if (codec_flag(c, r->account))
		codec_owner(c, &r->account);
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
	if (c->version >= 2)
		submit_code_properties(c, r);
	if (c->version >= 3)
		codec_bool(c, &r->defers);
	if (c->version >= 5)
		codec_u32(c, &r->keep_seconds);
	if (r->command == MAIL_IMPORT)
		submit_code_import(c, r);
	codec_require(c, !r->defers || r->command == MAIL_HANDOVER);
	codec_require(c, r->account || r->command == MAIL_DIRECTORY || (delivers && !r->n_messages));
	codec_require(c, r->body || !delivers || (r->command == MAIL_DELIVER && r->n_deliveries));
	codec_require(c, r->outcomes || r->command != MAIL_FLAGS);
}

void request_code_submit_result(struct codec *c, union mail_request *request)
{
	struct mail_submit *r = &request->submit;

	codec_messages(c, r->reports, submit_count_reports(r));
	if (r->command == MAIL_FLAGS) {
		codec_messages(c, r->messages, r->n_messages);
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

// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/fault/hostile_mail.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/front/process/core.h"
#include "porcupined/mail/value/import.h"
#include "porcupined/mail/wire/request.h"
#include "tools/lib/keel/cleanup.h"

#define TEXT "Subject: hostile\r\n\r\ntext\r\n"

static struct store_account account_find(const char *address)
{
	KEEL_CLEANUP(mail_targets_free) struct mail_targets targets = { 0 };
	struct mail_resolve resolve = { .targets = &targets };
	const struct mail_target *rows;
	struct store_account named = { 0 };
	size_t n;

	if (account_ref_parse(address, &named))
		return named;
	snprintf(resolve.address, sizeof(resolve.address), "%s", address);
	mail_resolve(core_mail(), &resolve);
	rows = mail_targets_get(&targets, &n);
	return n ? (struct store_account){ .id = rows->account, .bucket = rows->bucket } : (struct store_account){ 0 };
}

static int property_ignore(const struct store_property *property, void *arg)
{
	return 0;
}

static int mailbox_ignore(const struct store_mailbox *mailbox, void *arg)
{
	return 0;
}

static long list_try(const struct store_account *account, const char *detail)
{
	struct mail_list list = { .kind = (enum mail_list_kind)strtol(detail, NULL, 10),
				  .account = account,
				  .mailbox = account->id,
				  .messages = &(struct store_message){ 0 },
				  .uids = &(struct keel_buffer){ 0 },
				  .key = strchr(detail, ':') + 1,
				  .each_property = property_ignore,
				  .each_mailbox = mailbox_ignore };

	mail_list(core_mail(), &list);
	return list.call.error;
}

long hostile_record_try(const char *address)
{
	struct store_account account;
	struct mail_account find = { .address = address, .account = &account };

	mail_account(core_mail(), &find);
	return find.call.error ? find.call.error : (long)strlen(account.hash);
}

static long op_try(const struct store_account *account, const char *detail)
{
	struct keel_buffer rows = { 0 };
	const enum mail_op op = (enum mail_op)strtol(detail, NULL, 10);
	union mail_request request;

	memset(&request, 0, sizeof(request));
	if (op == MAIL_OP_PART)
		request.part =
			(struct mail_part){ .read = { .account = account, .mailbox = account->id }, .data = &rows };
	if (op == MAIL_OP_FACTS)
		request.facts.rows = &rows;
	if (op == MAIL_OP_USAGE)
		request.usage.account = account;
	request.call.op = op;
	mail_call_run(core_mail(), &request.call);
	return request.call.error;
}

static long submit_try(const struct store_account *account, const char *detail)
{
	static const struct mail_import no_import;
	KEEL_CLEANUP(mail_body_close) struct mail_body body = { 0 };
	struct store_delivery delivery = { account->id, account->bucket, .size = sizeof(TEXT) + 40, .return_path = "",
					   .delivered_to = "x@example.org" };
	struct store_property_edit property = { { detail + strcspn(detail, ":") + 1, "", 0 } };
	struct mail_submit submit = { .body = &body, .deliveries = &delivery, .n_deliveries = 1 };

	mail_body_open(core_mail(), &body);
	mail_body_append(&body, TEXT, strlen(TEXT));
	if (!strcmp(detail, "reference"))
		delivery.origin.reference = account->id;
	if (!strcmp(detail, "hidden"))
		memcpy(delivery.account.octet, STORE_HIDDEN_MAGIC, STORE_HIDDEN_MAGIC_SIZE);
	if (!strcmp(detail, "mailbox"))
		delivery.mailbox = &account->id;
	if (!strcmp(detail, "line-end"))
		delivery.delivered_to = "x@example.org>\r\nRSET";
	if (!strcmp(detail, "filing"))
		delivery.delivered_to = "x@example.org\03700000000c\037a\1b";
	if (!strcmp(detail, "size"))
		delivery.size = 1;
	if (!strcmp(detail, "unsent"))
		body.size--;
	if (!strcmp(detail, "bodiless"))
		submit.body = NULL;
	if (!strncmp(detail, "command:", strlen("command:")))
		submit = (struct mail_submit){ .command = (enum mail_command)strtol(property.property.key, NULL, 10),
					       .account = account,
					       .body = &body,
					       .outcomes = &(uint8_t){ 0 },
					       .import = &no_import,
					       .deliveries = &delivery,
					       .n_deliveries = 1 };
	if (!strncmp(detail, "property:", strlen("property:")))
		submit = (struct mail_submit){
			.command = MAIL_UPDATE, .account = account, .properties = &property, .n_properties = 1
		};
	if (!strcmp(detail, "expunge"))
		submit = (struct mail_submit){ .command = MAIL_UPDATE,
					       .account = account,
					       .messages = &(struct store_message){ account->id },
					       .n_messages = 1 };
	mail_submit(core_mail(), &submit);
	return submit.call.error;
}

long hostile_mail_try(const char *name, char *argument, struct keel_buffer *out)
{
	const char *address = strsep(&argument, " ");
	const struct store_account account = account_find(address);
	char ref[ACCOUNT_REF_SIZE];

	account_ref_format(&account, ref);
	if (!strcmp(name, "reference"))
		return keel_buffer_puts(out, ref);
	if (!strcmp(name, "list"))
		return list_try(&account, argument);
	return strcmp(name, "op") ? submit_try(&account, argument) : op_try(&account, argument);
}

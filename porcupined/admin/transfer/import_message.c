// SPDX-License-Identifier: GPL-2.0-or-later
/* One message of an import: from the bytes of a file to a change of a batch. */
#include <errno.h>
#include <string.h>

#include "porcupined/message/message.h"
#include "porcupined/admin/transfer/import.h"
#include "porcupined/admin/transfer/uidlist.h"
#include "tools/lib/keel/cleanup.h"

static int body_put(struct import_body *body, const void *data, size_t n)
{
	return EVP_DigestUpdate(body->digest, data, n) ? mail_body_append(&body->text, data, n) : -ENOMEM;
}

/* Line ends become CRLF, whatever the file has. */
static int body_append(struct import_body *body, const char *data, size_t n)
{
	char converted[4096];
	size_t len = 0;
	int ret = 0;

	for (size_t i = 0; !ret && i < n; i++) {
		if (data[i] == '\n' && !body->cr)
			converted[len++] = '\r';
		converted[len++] = data[i];
		body->cr = data[i] == '\r';
		if (len >= sizeof(converted) - 1 || i == n - 1) {
			ret = body_put(body, converted, len);
			len = 0;
		}
	}
	return ret;
}

/* "NAME VALUE END" and a line end at text: VALUE to out. Returns what follows, or NULL if text is anything else. */
static const char *top_field(const char *text, const char *name, const char *end, char out[IMPORT_TOP])
{
	size_t n = strlen(name), len = strcspn(text, "\n"), value;

	if (!text[len] || strncmp(text, name, n) != 0)
		return NULL;
	value = len - (len && text[len - 1] == '\r');
	if (value < n + strlen(end) || strncmp(text + value - strlen(end), end, strlen(end)) != 0)
		return NULL;
	value -= n + strlen(end);
	memcpy(out, text + n, value);
	out[value] = '\0';
	return text + len + 1;
}

/* Return-Path and Delivered-To, in this order, become the envelope if a reader would see them unchanged. */
static int body_top_end(struct import_body *body)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer shown = { 0 }, plain = { 0 };
	const char *rest;

	body->at_top = false;
	body->top[body->top_len] = '\0';
	rest = top_field(body->top, "Return-Path: <", ">", body->return_path);
	if (rest)
		rest = top_field(rest, "Delivered-To: ", "", body->delivered_to);
	if (rest) {
		message_front_append(&shown, body->return_path, body->delivered_to);
		keel_buffer_printf(&plain, "Return-Path: <%s>\r\nDelivered-To: %s\r\n", body->return_path,
				   body->delivered_to);
	}
	if (!rest || shown.failed || plain.failed || shown.len != plain.len ||
	    memcmp(shown.data, plain.data, plain.len) != 0) {
		body->return_path[0] = body->delivered_to[0] = '\0';
		rest = body->top;
	} else if (!EVP_DigestUpdate(body->digest, shown.data, shown.len)) {
		return -ENOMEM;
	}
	return body_append(body, rest, body->top_len - (size_t)(rest - body->top));
}

int import_message_begin(struct import *im)
{
	struct import_body *body = &im->body;

	import_message_drop(im);
	body->cr = false;
	body->at_top = true;
	body->top_len = 0;
	if (!body->digest)
		body->digest = EVP_MD_CTX_new();
	if (!body->digest || !EVP_DigestInit_ex(body->digest, EVP_sha256(), NULL))
		return -ENOMEM;
	return mail_body_open(im->t->mail, &body->text);
}

void import_message_drop(struct import *im)
{
	mail_body_close(&im->body.text);
}

int import_message_append(struct import *im, const char *data, size_t n)
{
	struct import_body *body = &im->body;
	int ret = 0;

	if (!body->text.spool)
		return 0;
	if (body->at_top) {
		const size_t take = n < IMPORT_TOP - body->top_len ? n : IMPORT_TOP - body->top_len;

		memcpy(body->top + body->top_len, data, take);
		body->top_len += take;
		data += take;
		n -= take;
		if (body->top_len == IMPORT_TOP)
			ret = body_top_end(body);
	}
	return ret ? ret : body_append(body, data, n);
}

/* Returns 1 if the target needs the message, 0 or -errno. A receipt that it lacks is added to the change's. */
static int message_is_new(struct import *im, const struct import_message *message, struct import_target *target,
			  uint64_t size, const struct import_digest *content, struct import_digest *receipts,
			  struct import_change *change)
{
	struct import_digest *receipt = &receipts[change->n_receipts];
	const int present = import_present_take(im, target, size, content);
	const int ret = present < 0 ? present : import_receipt_make(target, message->origin, content, receipt);

	if (ret)
		return ret;
	if (!import_receipt_take(im, receipt)) {
		change->n_receipts++;
		return !present;
	}
	if (im->t->how->add != STORE_ADD_NEW)
		return !present;
	im->gone += !present;
	return 0;
}

/* Only POP3 needs it, which serves INBOX. */
static const char *message_uidl(struct import *im, const struct import_message *message,
				const struct import_target *target, char out[STORE_UIDL_MAX])
{
	struct transfer *t = im->t;

	if (!message->uid || t->how->add == STORE_ADD_ALL ||
	    memcmp(&target->id, &t->account->id, sizeof(target->id)) != 0)
		return NULL;
	if (message->uidl ? store_uidl_is_valid(message->uidl)
			  : !uidl_format(t->how->uidl_format, message->uid, target->uidvalidity, message->file, out))
		return message->uidl ? message->uidl : out;
	transfer_note(t, "INBOX: the message with UID %u got a new UIDL, because its own is invalid", message->uid);
	return NULL;
}

/* Fills the fields that depend on the targets. */
static int message_address(struct import *im, const struct import_message *message, struct store_delivery *deliveries,
			   struct import_digest *receipts, struct import_change *change)
{
	struct import_digest content;
	int ret = import_digest_end(im->body.digest, &content);

	for (size_t i = 0; ret >= 0 && i < message->n_targets; i++) {
		struct import_target *target = message->targets[i];

		ret = message->uid ? 0 : import_target_raise(im, target);
		if (!ret)
			ret = message_is_new(im, message, target, deliveries->size, &content, receipts, change);
		if (ret <= 0)
			continue;
		deliveries[change->n_deliveries] = deliveries[0];
		deliveries[change->n_deliveries++].mailbox = &target->id;
		if (!change->target)
			change->target = target;
	}
	return ret < 0 ? ret : 0;
}

int import_message_end(struct import *im, const struct import_message *message)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer front = { 0 };
	struct import_body *body = &im->body;
	struct import_digest receipts[IMPORT_TARGETS_MAX];
	struct store_delivery deliveries[IMPORT_TARGETS_MAX];
	struct import_change change = { .body = &body->text, .deliveries = deliveries, .receipts = receipts };
	char uidl[STORE_UIDL_MAX];
	int ret;

	if (!body->text.spool)
		return 0;
	ret = body->at_top ? body_top_end(body) : 0;
	if (!ret)
		ret = message_front_append(&front, body->return_path, body->delivered_to);
	if (ret)
		return ret;
	deliveries[0] = (struct store_delivery){ .account = im->t->account->id,
						 .bucket = im->t->account->bucket,
						 .date = (uint64_t)message->date,
						 .dated = true,
						 .size = body->text.size + front.len,
						 .flags = message->marks.flags,
						 .keywords = &message->marks.keywords,
						 .return_path = body->return_path,
						 .delivered_to = body->delivered_to };
	ret = message_address(im, message, deliveries, receipts, &change);
	if (ret)
		return ret;
	if (change.target) {
		deliveries[0].uidl = message_uidl(im, message, change.target, uidl);
		deliveries[0].uid = change.target->keeps_uids ? message->uid : 0;
	} else {
		im->skipped++;
	}
	ret = import_batch_add(im, &change);
	import_message_drop(im);
	return ret;
}

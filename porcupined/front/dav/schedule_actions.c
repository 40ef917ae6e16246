// SPDX-License-Identifier: GPL-2.0-or-later
/* The actions for a received message: its automatic application, and the webmail's box with its buttons. */
#include <ctype.h>
#include <errno.h>
#include <event2/http.h>
#include <event2/keyvalq_struct.h>
#include <jansson.h>
#include <strings.h>

#include "porcupined/front/dav/schedule.h"
#include "tools/lib/keel/cleanup.h"

#define PLAIN_NAME_BYTES "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.@"

static const struct {
	const char *state, *explanation;
} outcomes[] = {
#define X(name, word, sentence) { .state = (word), .explanation = (sentence) },
	ITIP_OUTCOMES(X)
#undef X
};

enum intent {
	INTENT_RECEIVE,
	INTENT_ANSWER,
	INTENT_SHOW, /* finds out what an answer would do */
};

struct reception {
	struct message_text mail;
	struct dav_schedule schedule;
	struct itip_message message;
	struct itip_receipt receipt;
	struct dav_found found;
	struct collection_change change;
	struct content_facts facts;
	char name[RESOURCE_NAME_MAX + 1];
};

static void reception_exit(struct reception *reception)
{
	dav_schedule_exit(&reception->schedule);
}

/* An invitation cannot be added beside a colleague's only copy, and must not change it. */
static int event_find(struct reception *reception)
{
	struct dav_holder user = reception->schedule.holder;
	struct dav_found *found = &reception->found, blocker = { .place = user.home };
	const struct dav_search search = { .uid = reception->message.facts.uid, .holder = &user, .blocker = &blocker };
	int ret;

	user.is_organizer = reception->message.method == ITIP_REPLY;
	ret = dav_copy_find(reception->schedule.exchange, &search, found);
	if (ret)
		return ret;
	if (!found->item.version)
		*found = blocker;
	reception->receipt.stored = (struct message_text){ found->item.data, found->item.len };
	return found->item.is_damaged ? -EBADMSG : 0;
}

/* A client that accepts an invitation itself stores it as UID.ics, and so finds the server's copy. */
static int name_choose(struct reception *reception)
{
	const char *uid = reception->facts.uid;
	const size_t len = strlen(uid);
	struct dav_item holder;
	int ret;

	if (uid[strspn(uid, PLAIN_NAME_BYTES)] || len + strlen(".ics") > RESOURCE_NAME_MAX)
		return dav_name_derive(uid, len, reception->name);
	memcpy(mempcpy(reception->name, uid, len), ".ics", sizeof(".ics"));
	ret = dav_home_get(&reception->schedule.exchange->home, &reception->found.place, reception->name, &holder);
	if (ret || !holder.version)
		return ret;
	return dav_name_derive(uid, len, reception->name);
}

/* Returns -ESTALE if another change has come first. */
static int event_store(struct reception *reception)
{
	struct itip *itip = &reception->schedule.itip;
	const struct dav_item *item = &reception->found.item;
	const struct content_facts *facts = &reception->facts;
	struct collection_change *change = &reception->change;
	int ret = content_check(CONTENT_CALENDAR, itip->data.data, itip->data.len, &reception->facts, &itip->why);

	if (!ret && !item->version)
		ret = name_choose(reception);
	if (ret)
		return ret;
	*change = (struct collection_change){ .resource = { .name = item->version ? item->name : reception->name,
							    .uid = facts->uid,
							    .start = facts->span.start,
							    .end = facts->span.end },
					      .data = itip->data.data,
					      .len = itip->data.len,
					      .condition = item->version ? COLLECTION_IF_SAME : COLLECTION_IF_ABSENT,
					      .expected = item->version };
	ret = dav_schedule_commit(&reception->schedule, &reception->found.place, change);
	if (!ret && (change->outcome == COLLECTION_CONDITION || change->outcome == COLLECTION_UID))
		return -ESTALE;
	return ret;
}

static int reception_try(struct dav_exchange *exchange, enum intent intent, struct reception *reception)
{
	struct itip *itip = &reception->schedule.itip;
	int ret = dav_schedule_init(&reception->schedule, exchange);

	if (!ret)
		ret = itip_message_read(itip, reception->mail, &reception->message);
	if (!ret)
		ret = event_find(reception);
	if (!ret && reception->found.holder.kind == DAV_HOLDER_COLLEAGUE && !reception->found.holder.has_other) {
		reception->receipt.outcome = ITIP_OUTCOME_COLLEAGUES;
		return 0;
	}
	if (!ret)
		ret = itip_receive(itip, &reception->message, &reception->receipt);
	if (!ret && intent != INTENT_SHOW && itip->data.len)
		ret = event_store(reception);
	return ret;
}

static int reception_repeat(struct dav_exchange *exchange, enum intent intent, struct message_text mail,
			    struct itip_receipt receipt, struct reception *reception)
{
	int ret = -ESTALE;

	for (unsigned i = 0; ret == -ESTALE && i < DAV_ATTEMPTS_MAX; i++) {
		reception_exit(reception);
		*reception = (struct reception){ .mail = mail, .receipt = receipt };
		ret = reception_try(exchange, intent, reception);
	}
	return ret;
}

/* Returns false after it has responded. */
static bool reception_run(struct dav_exchange *exchange, enum intent intent, struct itip_receipt receipt,
			  struct reception *reception)
{
	const struct message_text mail = { exchange->request.body.data ?: (const uint8_t *)"",
					   exchange->request.body.len };
	const int ret = reception_repeat(exchange, intent, mail, receipt, reception);

	if (ret == -ENOENT)
		dav_refuse(exchange, intent == INTENT_RECEIVE ? STATUS_OK : STATUS_NOT_FOUND, NULL,
			   "no change: the message has no invitation");
	else if (ret > 0 && intent == INTENT_RECEIVE)
		dav_refuse(exchange, STATUS_OK, NULL, "no change: %s",
			   keel_buffer_text(&reception->schedule.itip.why) ?: "");
	else if (ret)
		dav_schedule_fail(&reception->schedule, ret);
	else if (reception->change.outcome != COLLECTION_DONE)
		dav_refuse_change(exchange, &reception->change);
	return !exchange->has_response;
}

/* ---- a cancellation that has overtaken its invitation ---- */

static int cancellation_name(const struct reception *reception, char out[RESOURCE_NAME_MAX + 1])
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer key = {};
	const int ret =
		keel_buffer_printf(&key, "CANCEL\n%s\n%s", reception->receipt.sender, reception->message.facts.uid);

	return ret ? ret : dav_name_derive(key.data, key.len, out);
}

static int cancellation_apply(struct dav_exchange *exchange, const char *name, const char *sender)
{
	const struct dav_place inbox = { .kind = DAV_INBOX, .name = DAV_DEFAULT };
	KEEL_CLEANUP(reception_exit) struct reception reception = {};
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer mail = {};
	struct dav_item item;
	int ret = dav_home_get(&exchange->home, &inbox, name, &item);

	if (ret || !item.len)
		return ret;
	keel_buffer_puts(&mail, "Content-Type: " DAV_CALENDAR_TYPE "; method=CANCEL\r\n\r\n");
	if (keel_buffer_append(&mail, item.data, item.len))
		return mail.failed;
	ret = reception_repeat(exchange, INTENT_RECEIVE, (struct message_text){ mail.data, mail.len },
			       (struct itip_receipt){ .sender = sender }, &reception);
	return ret > 0 || ret == -ENOENT ? 0 : ret;
}

/*
 * Such a cancellation waits in the scheduling inbox, under a name that stands for its sender and its event. The two
 * messages may also arrive at once: each first stores itself and then looks for the other.
 */
static int cancellation_follow(struct dav_exchange *exchange, const struct reception *reception)
{
	const enum itip_outcome outcome = reception->receipt.outcome;
	const bool is_early = reception->message.method == ITIP_CANCEL && outcome == ITIP_OUTCOME_APPLIED &&
			      !reception->found.item.version;
	/* A job that is repeated finds its own event. */
	const bool is_new = outcome == ITIP_OUTCOME_ADDED || outcome == ITIP_OUTCOME_CURRENT;
	char name[RESOURCE_NAME_MAX + 1];
	int ret;

	if (!reception->receipt.is_known || (!is_early && !is_new))
		return 0;
	ret = cancellation_name(reception, name);
	if (!ret && is_early)
		ret = dav_inbox_add(exchange, &reception->message, name);
	return ret ? ret : cancellation_apply(exchange, name, reception->receipt.sender);
}

/* ---- the delivery's job ---- */

void dav_itip_receive(struct dav_exchange *exchange)
{
	KEEL_CLEANUP(reception_exit) struct reception reception = {};
	KEEL_CLEANUP(evhttp_clear_headers) struct evkeyvalq query = {};
	struct itip_receipt receipt = {};
	int ret;

	evhttp_parse_query_str(exchange->query, &query);
	receipt.sender = evhttp_find_header(&query, "sender");
	receipt.is_known = !strcmp(evhttp_find_header(&query, "known") ?: "", "1");
	if (!reception_run(exchange, INTENT_RECEIVE, receipt, &reception))
		return;
	ret = cancellation_follow(exchange, &reception);
	if (ret) {
		dav_fail(exchange, ret, NULL);
		return;
	}
	keel_buffer_puts(&exchange->body, outcomes[reception.receipt.outcome].explanation);
	/* Trying again would find the calendar up to date, and so would not help. */
	if (itip_outcome_changes(reception.receipt.outcome) && dav_inbox_add(exchange, &reception.message, NULL))
		keel_buffer_puts(&exchange->body, ", but the scheduling inbox lacks the message");
	dav_reply(exchange, STATUS_OK, DAV_TEXT_TYPE);
}

/* ---- the webmail's box ---- */

static json_t *answer_json(enum itip_answer answer)
{
	char word[sizeof("needs-action")] = "";

	for (size_t i = 0; itip_answer_names[answer][i] && i + 1 < sizeof(word); i++)
		word[i] = (char)tolower((unsigned char)itip_answer_names[answer][i]);
	return json_string(word);
}

static json_t *attendees_json(const struct itip_message *message)
{
	json_t *all = json_array();

	for (size_t i = 0; i < message->n_attendees; i++) {
		const struct itip_person *person = &message->attendees[i];

		json_array_append_new(all, json_pack("{s:s, s:s, s:o}", "name", person->name, "address",
						     person->address, "status", answer_json(person->answer)));
	}
	return all;
}

static json_t *time_json(const struct itip_message *message, int64_t time)
{
	return message->has_time && time > INT64_MIN && time < INT64_MAX ? json_integer(time) : json_null();
}

void dav_itip_show(struct dav_exchange *exchange)
{
	KEEL_CLEANUP(reception_exit) struct reception reception = {};
	const struct itip_message *message = &reception.message;
	KEEL_AUTO_FREE char *text = NULL;
	json_auto_t *box = NULL;

	if (!reception_run(exchange, INTENT_SHOW, (struct itip_receipt){ .is_confirmed = true }, &reception))
		return;
	box = json_pack("{s:s, s:s, s:s, s:{s:s, s:s}, s:o, s:o, s:o, s:b, s:b, s:o, s:s, s:b}", "method",
			itip_method_names[message->method], "summary", message->summary, "location", message->location,
			"organizer", "name", message->organizer.name, "address", message->organizer.address,
			"attendees", attendees_json(message), "start", time_json(message, message->time.start), "end",
			time_json(message, message->time.end), "all_day", message->is_all_day, "recurs",
			message->recurs, "own_status", answer_json(reception.receipt.own_answer), "state",
			outcomes[reception.receipt.outcome].state, "from_stranger", reception.receipt.is_from_stranger);
	text = json_dumps(box, JSON_COMPACT);
	if (!text) {
		dav_fail(exchange, -ENOMEM, NULL);
		return;
	}
	keel_buffer_puts(&exchange->body, text);
	dav_reply(exchange, STATUS_OK, "application/json");
}

void dav_itip_answer(struct dav_exchange *exchange)
{
	KEEL_CLEANUP(reception_exit) struct reception reception = {};
	KEEL_CLEANUP(evhttp_clear_headers) struct evkeyvalq query = {};
	struct itip_receipt receipt = { .is_confirmed = true };
	const char *word;

	evhttp_parse_query_str(exchange->query, &query);
	word = evhttp_find_header(&query, "answer") ?: "";
	for (enum itip_answer answer = ITIP_ACCEPTED; answer <= ITIP_DECLINED; answer++)
		if (!strcasecmp(word, itip_answer_names[answer]))
			receipt.answer = answer;
	if (!receipt.answer && strcmp(word, "apply") != 0)
		dav_refuse(exchange, STATUS_BAD_REQUEST, NULL,
			   "The answer must be accepted, tentative, declined or apply.");
	else if (reception_run(exchange, INTENT_ANSWER, receipt, &reception))
		dav_itip_show(exchange);
}

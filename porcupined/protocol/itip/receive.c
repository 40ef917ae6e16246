// SPDX-License-Identifier: GPL-2.0-or-later
/* Applies an organizer's request to the attendee's copy (RFC 5546, 3.2.2), and judges each message's sender. */
#include "porcupined/protocol/itip/receive.h"
#include "tools/lib/keel/cleanup.h"

#define ZONES_MAX 100u /* of an object */

/* The message's own SENT-BY proves nothing, since any sender can write one. */
static bool sender_may_update(const struct receiving *receiving, const char *sender)
{
	const struct itip_object *stored = receiving->stored;
	struct content *content = &receiving->itip->content;

	if (itip_is_same(sender, stored->organizer) || itip_is_same(sender, receiving->first_sender))
		return true;
	return itip_is_same(sender,
			    itip_mailto(content, content_parameter(content, stored->organizer_line, "SENT-BY")));
}

/* An assistant may invite in a colleague's name, but an outsider may not. */
static bool domain_is_same(const char *a, const char *b)
{
	return a && b && itip_is_same(strrchr(a, '@'), strrchr(b, '@'));
}

static bool author_is_stranger(const struct receiving *receiving, const struct itip_message *message)
{
	const struct itip_object *stored = receiving->stored;

	if (message->method == ITIP_REPLY)
		return !itip_attendee_find(itip_part_for(stored, message->object->parts->id), message->from);
	if (!stored->n_parts)
		return !itip_is_same(message->from, message->object->organizer);
	return !sender_may_update(receiving, message->from);
}

static void zones_adopt(const struct receiving *receiving)
{
	struct content_line *calendar = receiving->stored->calendar;
	struct content *content = &receiving->itip->content;
	size_t seen = 0;

	CONTENT_EACH(zone, receiving->message->calendar, "VTIMEZONE") {
		const char *name = content_value(zone, "TZID");
		bool is_known = false;

		if (++seen > ZONES_MAX)
			return;
		CONTENT_EACH(known, calendar, "VTIMEZONE")
			is_known |= itip_is_same(content_value(known, "TZID"), name);
		if (!is_known)
			content_copy(content, calendar, zone);
	}
}

/* An invitation to a group's address does not list the user, whose devices need that line to answer. */
static void self_add(const struct receiving *receiving)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer uri = {};
	struct itip *itip = receiving->itip;
	bool is_edited = false;

	/* Another server may include parts to which the user is not invited. */
	if (itip_object_identify(itip, receiving->message) && !itip_message_is_ours(receiving->message))
		return;
	keel_buffer_printf(&uri, "mailto:%s", itip->address);
	ITIP_EACH_PART(part, receiving->message) {
		if (part->self)
			continue;
		content_add(&itip->content, part->line, "ATTENDEE",
			    ";" ITIP_ADDED "=TRUE;PARTSTAT=NEEDS-ACTION;RSVP=TRUE", itip_keep(itip, &uri));
		is_edited = true;
	}
	if (is_edited)
		itip_object_index(itip, receiving->message);
}

/* Carries over what the user has set in the earlier version. */
static void personal_lines_keep(const struct receiving *receiving, struct content_line *line,
				const struct itip_part *base)
{
	struct itip *itip = receiving->itip;
	struct content *content = &itip->content;

	if (!line || !itip_part_charge(itip, base))
		return;
	for (struct content_line *child = line->first; child; child = child->next)
		if (itip_line_is_personal(child))
			content_remove(child);
	for (const struct content_line *child = base->line->first; child; child = child->next)
		if (itip_line_is_personal(child))
			content_copy(content, line, child);
	if (content_find(base->line, "TRANSP"))
		itip_part_inherit(itip, line, base, "TRANSP");
	/* An update must not show a private event to those who share the calendar. */
	if (!itip_is_same(content_value(base->line, "CLASS") ?: "PUBLIC", "PUBLIC"))
		itip_part_inherit(itip, line, base, "CLASS");
	content_set_parameter(content, content_find(line, "ORGANIZER"), "SCHEDULE-AGENT",
			      content_parameter(content, content_find(base->line, "ORGANIZER"), "SCHEDULE-AGENT"));
}

void itip_state_set(const struct receiving *receiving, struct content_line *line, struct itip_revision revision)
{
	itip_revision_set(receiving->itip, line, revision);
	content_set(&receiving->itip->content, line, ITIP_RECIPIENT, receiving->itip->address);
	if (receiving->first_sender)
		content_set(&receiving->itip->content, line, ITIP_SENDER, receiving->first_sender);
}

/* One change can cancel the series and, with the next stamp, invite the user to an instance. */
static bool part_was_cancelled(const struct itip_part *part, const struct itip_part *base)
{
	return base->is_cancelled && (part->id == ITIP_MASTER || part->written.stamp > base->exchanged.stamp + 1);
}

/* Gives a part of the message the user's answer and alarms. */
static void part_prepare(const struct receiving *receiving, struct itip_part *part)
{
	const struct itip_part *base = itip_part_for(receiving->stored, part->id);
	struct itip *itip = receiving->itip;
	struct itip_attendee *own = part->self;
	const struct itip_attendee *old = itip_self_before(itip, part, base);
	enum itip_answer answer = ITIP_NEEDS_ACTION;

	if (base || receiving->stored->master)
		personal_lines_keep(receiving, part->line, base ?: receiving->stored->master);
	itip_state_set(receiving, part->line, part->written);
	if (!own || itip->error)
		return;
	/* The sender cannot accept for the user. A refusal stands when the user has deleted the event. */
	if (base && old && !part_was_cancelled(part, base) && !itip_part_is_moved(part, base))
		answer = old->answer;
	else if (!old && own->answer == ITIP_DECLINED)
		answer = ITIP_DECLINED;
	itip_answer_set(itip, own, answer, itip_attendee_stamp(itip, old));
}

static void part_store(const struct receiving *receiving, const struct itip_part *part)
{
	const struct itip_part *old = itip_part_find(receiving->stored, part->id);

	content_remove(old ? old->line : NULL);
	content_copy(&receiving->itip->content, receiving->stored->calendar, part->line);
}

/* Rebuilds an override in which the user has only answered or set an alarm, from the new master. */
static void override_rebuild(const struct receiving *receiving, const struct itip_part *old)
{
	const struct itip_part *master = receiving->message->master, *old_master = receiving->stored->master;
	struct itip *itip = receiving->itip;
	const struct itip_attendee *own = itip_self_before(itip, master, old);
	const struct itip_attendee *usual = itip_self_before(itip, master, old_master);
	struct content_line *line, *answer;

	if (!own || !usual)
		return;
	if ((!own->answer || own->answer == usual->answer) && old->alarms == old_master->alarms)
		return;
	if (old->is_cancelled || itip_part_is_moved(old, old_master) || itip_part_is_moved(master, old_master))
		return;
	if (!itip_instance_exists(itip, master, old->id))
		return;
	line = itip_part_copy(itip, &itip->content, receiving->stored->calendar, master, old->id);
	personal_lines_keep(receiving, line, old);
	CONTENT_EACH(attendee, line, "ATTENDEE")
		if (itip_is_same(itip_address(&itip->content, attendee), master->self->address))
			content_remove(attendee);
	answer = content_copy(&itip->content, line, own->line);
	content_set_value(&itip->content, answer, master->self->line->value);
	content_set_parameter(&itip->content, answer, ITIP_ADDED,
			      itip_part_names(itip, master, master->self->address) ? NULL : "TRUE");
}

bool itip_override_is_later(const struct receiving *receiving, const struct itip_part *old)
{
	const struct itip_part *master = receiving->message->master, *part;

	if (!old || old->id == ITIP_MASTER)
		return false;
	/* Some servers leave each part the stamp of its own last change. */
	part = itip_part_find(receiving->message, old->id);
	if (part && itip_revision_compare(part->written, old->exchanged) >= 0)
		return false;
	return old->exchanged.stamp > master->written.stamp && old->exchanged.sequence >= master->written.sequence;
}

static void series_replace(const struct receiving *receiving)
{
	struct itip_object *message = receiving->message, *stored = receiving->stored;

	ITIP_EACH_PART(part, message) {
		part_prepare(receiving, part);
		if (!itip_override_is_later(receiving, itip_part_find(stored, part->id)))
			part_store(receiving, part);
	}
	ITIP_EACH_PART(old, stored) {
		const bool is_later = itip_override_is_later(receiving, old);

		if (!is_later && itip_part_find(message, old->id))
			continue;
		/* Some clients expect the master first, so each override moves behind it. */
		content_remove(old->line);
		if (is_later || old->is_spared)
			content_copy(&receiving->itip->content, stored->calendar, old->line);
		else
			override_rebuild(receiving, old);
	}
}

/* A change of the attendees can reach the user twice, as a removal and as a request of the same revision. */
static bool attendees_differ(const struct receiving *receiving, const struct itip_part *part,
			     const struct itip_part *base)
{
	const char *organizer = receiving->stored->organizer;

	return itip_part_names_more(receiving->itip, part, base, organizer) ||
	       itip_part_names_more(receiving->itip, base, part, organizer);
}

static enum itip_outcome part_compare(const struct receiving *receiving, const struct itip_part *part)
{
	const struct itip_part *base = itip_part_find(receiving->stored, part->id) ?: receiving->stored->master;
	const int order = base ? itip_revision_compare(part->written, base->exchanged) : 1;

	if (order < 0)
		return ITIP_OUTCOME_OUTDATED;
	if (!order && base->is_cancelled && !part->is_cancelled)
		return attendees_differ(receiving, part, base) ? ITIP_OUTCOME_UPDATED : ITIP_OUTCOME_OUTDATED;
	if (!base || base->id != part->id)
		return ITIP_OUTCOME_UPDATED;
	if (!order)
		return ITIP_OUTCOME_CURRENT;
	/* A copy that a client has stored has no stamp. */
	if (!base->exchanged.stamp && part->written.sequence == base->written.sequence &&
	    !itip_part_differs(part, base))
		return ITIP_OUTCOME_CURRENT;
	return ITIP_OUTCOME_UPDATED;
}

static enum itip_outcome request_apply(struct receiving *receiving)
{
	enum itip_outcome outcome = ITIP_OUTCOME_OUTDATED;
	bool is_edited;

	self_add(receiving);
	is_edited = receiving->message->master &&
		    itip_uninvited_spare(receiving->itip, receiving->message, receiving->stored);
	if (!receiving->stored->n_parts) {
		ITIP_EACH_PART(part, receiving->message)
			part_prepare(receiving, part);
		receiving->stored->calendar = receiving->message->calendar;
		return ITIP_OUTCOME_ADDED;
	}
	zones_adopt(receiving);
	if (receiving->message->master) {
		outcome = part_compare(receiving, receiving->message->master);
		if (outcome == ITIP_OUTCOME_UPDATED) {
			series_replace(receiving);
			return outcome;
		}
		if (itip_exclusions_apply(receiving) || is_edited)
			outcome = ITIP_OUTCOME_UPDATED;
		if (outcome == ITIP_OUTCOME_OUTDATED)
			return outcome;
	}
	ITIP_EACH_PART(part, receiving->message) {
		const enum itip_outcome result = part_compare(receiving, part);

		if (outcome != ITIP_OUTCOME_UPDATED && result != ITIP_OUTCOME_OUTDATED)
			outcome = result;
		if (result != ITIP_OUTCOME_UPDATED)
			continue;
		part_prepare(receiving, part);
		part_store(receiving, part);
		itip_instance_include(receiving->itip, receiving->stored, part->id);
	}
	return outcome;
}

static enum itip_outcome organizer_message_apply(struct receiving *receiving, enum itip_method method,
						 const struct itip_receipt *receipt)
{
	const struct itip_object *stored = receiving->stored;
	const char *organizer = receiving->message->organizer;

	if (itip_owns(receiving->itip, organizer))
		return ITIP_OUTCOME_OWN;
	if (!receipt->stored.len) {
		if (method == ITIP_CANCEL)
			return ITIP_OUTCOME_APPLIED;
		if (!receipt->is_confirmed && !receipt->is_known)
			return ITIP_OUTCOME_UNKNOWN_SENDER;
		if (!receipt->is_confirmed && !domain_is_same(receipt->sender, organizer))
			return ITIP_OUTCOME_NOT_ORGANIZER;
		receiving->first_sender = receipt->sender;
		return request_apply(receiving);
	}
	if (!itip_is_same(stored->organizer, organizer) ||
	    strcmp(stored->parts->line->name, receiving->message->parts->line->name) != 0)
		return ITIP_OUTCOME_OTHER_ORGANIZER;
	if (!receipt->is_confirmed && !sender_may_update(receiving, receipt->sender))
		return ITIP_OUTCOME_NOT_ORGANIZER;
	if (method == ITIP_CANCEL)
		return itip_cancel_apply(receiving);
	return request_apply(receiving);
}

int itip_receive(struct itip *itip, const struct itip_message *message, struct itip_receipt *receipt)
{
	struct itip_object stored;
	struct receiving receiving = { .itip = itip, .message = message->object, .stored = &stored };
	const struct itip_part *first;
	bool is_answerable;

	if (message->is_enclosed)
		receipt->sender = NULL;
	itip_object_read(itip, receipt->stored, &stored);
	if (stored.master && stored.master->is_all_day && !message->object->master) {
		message->object->is_of_days = true;
		itip_object_index(itip, message->object);
	}
	itip_object_identify(itip, &stored);
	first = itip_part_for(&stored, message->object->parts->id);
	receipt->own_answer = first && first->self ? first->self->answer : ITIP_NEEDS_ACTION;
	receiving.first_sender = stored.n_parts ? content_value(stored.parts->line, ITIP_SENDER) : NULL;
	receipt->is_from_stranger = author_is_stranger(&receiving, message);
	if (itip_result(itip))
		return itip_result(itip);

	if (!receipt->sender && !receipt->is_confirmed)
		receipt->outcome = ITIP_OUTCOME_UNPROVEN;
	else if (message->method == ITIP_REPLY)
		receipt->outcome = itip_reply_apply(itip, message, &stored, receipt);
	else
		receipt->outcome = organizer_message_apply(&receiving, message->method, receipt);

	is_answerable = receipt->outcome == ITIP_OUTCOME_ADDED || receipt->outcome == ITIP_OUTCOME_UPDATED ||
			receipt->outcome == ITIP_OUTCOME_CURRENT;
	if (receipt->answer && is_answerable && message->method == ITIP_REQUEST) {
		itip_object_index(itip, &stored);
		itip_attendee_answer(itip, &stored, message->object, receipt->answer);
	}
	if (!itip->error && (itip_outcome_changes(receipt->outcome) || itip->n_mails))
		itip_fail(itip, content_write(&itip->content, stored.calendar, &itip->data));
	return itip_result(itip);
}

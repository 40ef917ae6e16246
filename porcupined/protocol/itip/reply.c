// SPDX-License-Identifier: GPL-2.0-or-later
/* Applies an attendee's reply to the organizer's copy (RFC 5546, 3.2.3). It changes only that attendee's answer. */
#include "porcupined/protocol/itip/object.h"

#define DERIVED_MAX 500u /* overrides that attendees can add to one series */

struct answering {
	struct itip *itip;
	struct itip_object *stored;
	const struct itip_object *message;
	const char *address;
	bool may_join; /* the user has confirmed the reply of someone who was not invited */
};

static const char *address_choose(const struct itip_message *message, const struct itip_receipt *receipt)
{
	const struct itip_part *first = message->object->parts;

	if (!receipt->is_confirmed)
		return receipt->sender;
	/* The reply of someone who delegates lists two attendees. */
	if (itip_attendee_find(first, message->from))
		return message->from;
	return first->n_attendees ? first->attendees->address : NULL;
}

static bool reply_is_outdated(const struct answering *answering, const struct itip_part *part,
			      const struct itip_part *base)
{
	const struct itip_attendee *old = itip_attendee_find(base, answering->address);

	if (!base || part->written.sequence < base->exchanged.sequence)
		return true;
	/* The stamp of an answer for the series says nothing about one instance. */
	return base->id == part->id && part->written.stamp < itip_attendee_stamp(answering->itip, old);
}

/* Adds the overrides and attendees that the answers need. */
static void places_add(const struct answering *answering)
{
	struct itip_object *stored = answering->stored;
	struct itip *itip = answering->itip;
	struct content *content = &itip->content;
	size_t derived = 0;

	ITIP_EACH_PART(old, stored)
		derived += old->is_derived;
	ITIP_EACH_PART(part, answering->message) {
		const struct itip_attendee *given = itip_attendee_find(part, answering->address);
		const struct itip_part *base = itip_part_for(stored, part->id);
		const struct itip_attendee *old = itip_attendee_find(base, answering->address);
		struct content_line *line;

		if (!given || (!old && !answering->may_join) || reply_is_outdated(answering, part, base))
			continue;
		line = base->line;
		if (base->id != part->id) {
			/* An attendee must not be able to invent an instance. */
			if (derived++ >= DERIVED_MAX || !itip_instance_exists(itip, base, part->id))
				continue;
			line = itip_part_copy(itip, content, stored->calendar, base, part->id);
			content_set(content, line, ITIP_DERIVED, "TRUE");
			CONTENT_EACH(attendee, line, "ATTENDEE")
				if (itip_is_same(itip_address(content, attendee), answering->address))
					content_set_parameter(content, attendee, ITIP_STAMP, NULL);
		}
		if (!old)
			content_add(content, line, "ATTENDEE", ";ROLE=OPT-PARTICIPANT", given->line->value);
	}
	itip_object_index(itip, stored);
}

static void answer_record(struct itip *itip, struct itip_attendee *attendee, enum itip_answer answer, int64_t stamp)
{
	itip_answer_set(itip, attendee, answer, stamp);
	content_set_parameter(&itip->content, attendee->line, ITIP_STATUS, ITIP_STATUS_ANSWERED);
}

/* The attendee's copy may lack an override of the organizer's, which then follows the answer for the series. */
static void overrides_follow(const struct answering *answering, const struct itip_attendee *usual,
			     enum itip_answer answer, int64_t stamp)
{
	const struct itip_object *stored = answering->stored;
	const int64_t usual_stamp = itip_attendee_stamp(answering->itip, usual);

	ITIP_EACH_PART(old, stored) {
		struct itip_attendee *attendee = itip_attendee_find(old, answering->address);

		if (old == stored->master || !attendee || itip_part_find(answering->message, old->id))
			continue;
		if (itip_part_differs(old, stored->master) || attendee->answer != usual->answer)
			continue;
		if (itip_attendee_stamp(answering->itip, attendee) == usual_stamp)
			answer_record(answering->itip, attendee, answer, stamp);
	}
}

static enum itip_outcome part_apply(const struct answering *answering, const struct itip_part *part)
{
	const struct itip_attendee *given = itip_attendee_find(part, answering->address);
	const struct itip_part *base = itip_part_for(answering->stored, part->id);
	struct itip_attendee *old = itip_attendee_find(base, answering->address);
	struct itip *itip = answering->itip;

	if (!given || (base && !old && !answering->may_join))
		return ITIP_OUTCOME_NOT_ATTENDEE;
	if (!base || !old || base->id != part->id || reply_is_outdated(answering, part, base))
		return ITIP_OUTCOME_OUTDATED;
	if (old->answer == given->answer && itip_attendee_stamp(itip, old) == part->written.stamp)
		return ITIP_OUTCOME_APPLIED;
	if (part->id == ITIP_MASTER)
		overrides_follow(answering, old, given->answer, part->written.stamp);
	answer_record(itip, old, given->answer, part->written.stamp);
	return ITIP_OUTCOME_ANSWERED;
}

enum itip_outcome itip_reply_apply(struct itip *itip, const struct itip_message *message, struct itip_object *stored,
				   const struct itip_receipt *receipt)
{
	const struct answering answering = { .itip = itip,
					     .stored = stored,
					     .message = message->object,
					     .address = address_choose(message, receipt),
					     .may_join = receipt->is_confirmed };
	enum itip_outcome outcome = ITIP_OUTCOME_NOT_ATTENDEE;

	if (!itip_owns(itip, stored->organizer))
		return ITIP_OUTCOME_NOT_FOUND;
	if (message->object->organizer && !itip_is_same(message->object->organizer, stored->organizer) &&
	    !itip_owns(itip, message->object->organizer))
		return ITIP_OUTCOME_OTHER_ORGANIZER;
	places_add(&answering);
	ITIP_EACH_PART(part, message->object) {
		const enum itip_outcome result = part_apply(&answering, part);

		if (result < outcome)
			outcome = result;
	}
	return outcome;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* The organizer's change (RFC 6638, 3.2.1): brings the new version's parts up to date, and has the attendees told. */
#include "porcupined/protocol/itip/organizer.h"

#include <sys/param.h>

/* With more changed instances, the whole series is sent in one message. */
#define SINGLE_INSTANCES_MAX 10u

static bool answers_differ(const struct itip_part *part, const struct itip_part *base)
{
	ITIP_EACH_ATTENDEE(attendee, part) {
		const struct itip_attendee *old = itip_attendee_find(base, attendee->address);

		if (!old || old->answer != attendee->answer)
			return true;
	}
	return false;
}

static bool part_is_edited(const struct itip_part *part, const struct itip_part *base)
{
	return itip_part_differs(part, base) || part->roster != base->roster || part->alarms != base->alarms;
}

/*
 * The server adds an override when an attendee answers for one instance. Until the organizer edits that override, it
 * follows the master, and a client that has not seen it cannot remove it.
 */
static void derived_parts_follow(const struct itip_revising *change)
{
	struct itip_object *before = change->before, *after = change->after;
	const bool is_current = change->basis == ITIP_BASIS_CURRENT;
	struct itip *itip = change->itip;
	bool is_edited = false;

	if (!before->master || !after->master)
		return;
	ITIP_EACH_PART(old, before) {
		struct itip_part *part = itip_part_find(after, old->id);

		if (!old->is_derived || old == before->master || (!part && is_current))
			continue;
		if (part && (part_is_edited(part, old) || (is_current && answers_differ(part, old)))) {
			content_remove_all(part->line, ITIP_DERIVED);
			part->is_derived = false;
			continue;
		}
		if (part && !part_is_edited(after->master, before->master))
			continue;
		is_edited = true;
		content_remove(part ? part->line : NULL);
		if (itip_part_is_moved(after->master, before->master) || itip_object_excludes(after, old->id))
			continue;
		if (itip_instance_exists(itip, after->master, old->id))
			content_set(&itip->content,
				    itip_part_copy(itip, &itip->content, after->calendar, after->master, old->id),
				    ITIP_DERIVED, "TRUE");
	}
	if (is_edited)
		itip_object_index(itip, after);
}

static void attendees_update(const struct itip_revising *change, struct itip_part *part, const struct itip_part *base)
{
	const bool is_moved = itip_part_is_moved(part, base) || (base->is_cancelled && !part->is_cancelled);
	struct itip *itip = change->itip;

	ITIP_EACH_ATTENDEE(attendee, part) {
		const struct itip_attendee *old = itip_attendee_find(base, attendee->address);
		const char *status = content_parameter(&itip->content, old ? old->line : NULL, ITIP_STATUS);
		const bool is_stale = part->is_derived || change->basis != ITIP_BASIS_CURRENT;

		if (!attendee->is_served || itip_is_same(attendee->address, change->after->organizer))
			continue;
		if (status)
			content_set_parameter(&itip->content, attendee->line, ITIP_STATUS, status);
		if (is_moved && attendee->answer && itip_owns(itip, attendee->address))
			continue;
		if (is_moved)
			itip_answer_set(itip, attendee, ITIP_NEEDS_ACTION, 0);
		else if (old && status)
			itip_answer_set(itip, attendee, is_stale ? old->answer : attendee->answer,
					itip_attendee_stamp(itip, old));
	}
}

static bool attendee_is_removed(const struct itip_part *part, const struct itip_part *base)
{
	if (part->roster == base->roster)
		return false;
	ITIP_EACH_ATTENDEE(old, base)
		if (!itip_attendee_find(part, old->address))
			return true;
	return false;
}

/* RFC 5546, 2.1.4 */
static bool sequence_must_rise(const struct itip_part *part, const struct itip_part *base)
{
	if (part->id == ITIP_MASTER && (part->until != base->until || part->count != base->count))
		return true;
	return itip_part_is_moved(part, base) || part->is_cancelled != base->is_cancelled ||
	       attendee_is_removed(part, base);
}

/* Returns whether SEQUENCE must rise. */
static bool part_update(const struct itip_revising *change, struct itip_part *part)
{
	const struct itip_part *base = itip_part_base(change->itip, change->before, part->id);

	part->is_due |= !base || itip_part_differs(part, base);
	if (!base)
		return false;
	attendees_update(change, part, base);
	part->exchanged = base->exchanged;
	if (part->written.sequence < base->written.sequence) {
		part->written.sequence = base->written.sequence;
		itip_sequence_set(&change->itip->content, part->line, part->written.sequence);
	}
	return sequence_must_rise(part, base);
}

static int64_t sequence_highest(const struct itip_object *object)
{
	int64_t highest = 0;

	ITIP_EACH_PART(part, object)
		highest = MAX(highest, part->written.sequence);
	return highest;
}

/* The user has deleted this event and now stores it again, so it must replace its own cancellation. */
static void object_renew(struct itip_revising *change)
{
	change->sequence += 2;
	ITIP_EACH_PART(part, change->after)
		attendees_update(change, part, &(struct itip_part){ .id = part->id, .is_cancelled = true });
}

/* Decides whether the attendees of the series get all of it again. Returns whether its instances have changed. */
static bool series_compare(const struct itip_revising *change)
{
	const struct itip_object *before = change->before, *after = change->after;
	size_t excluded = 0, changed = 0;
	bool is_restored = false;

	for (size_t i = 0; i < after->n_exclusions; i++)
		excluded += !itip_object_excludes(before, after->exclusions[i]);
	for (size_t i = 0; i < before->n_exclusions; i++)
		is_restored |= !itip_object_excludes(after, before->exclusions[i]);
	ITIP_EACH_PART(old, before)
		if (!old->is_derived && itip_part_for(after, old->id) == after->master && old != before->master)
			is_restored |= itip_part_differs(old, before->master) || old->roster != before->master->roster;
	ITIP_EACH_PART(part, after) {
		const struct itip_part *base = itip_part_for(before, part->id);

		changed += !base || itip_part_differs(part, base) || part->roster != base->roster;
	}
	after->master->is_due = is_restored || excluded + changed > SINGLE_INSTANCES_MAX;
	return is_restored || excluded;
}

/* As when a client uploads the events of another server. */
static bool object_is_answered(struct itip *itip, const struct itip_object *object)
{
	size_t asked = 0;

	ITIP_EACH_PART(part, object)
		ITIP_EACH_ATTENDEE(attendee, part) {
			if (!attendee->answer || itip_is_same(attendee->address, object->organizer))
				continue;
			if (asked++ > CALENDAR_ATTENDEES_MAX || !itip_owns(itip, attendee->address))
				return true;
		}
	return false;
}

/*
 * A client can move an event to another calendar by deleting it, which cancels it, and storing it again. Unlike an
 * upload, that event has been modified just now, after this server has last sent it.
 */
static bool object_is_moving(const struct itip *itip, const struct itip_object *object)
{
	const struct itip_part *part = object->parts;

	return part->exchanged.stamp && part->modified > part->exchanged.stamp && itip_is_recent(itip, part->modified);
}

static void parts_finish(const struct itip_revising *change, bool has_sent)
{
	struct content *content = &change->itip->content;

	ITIP_EACH_PART(part, change->after) {
		if (has_sent && part->written.sequence != change->sequence)
			itip_sequence_set(content, part->line, change->sequence);
		if (has_sent) {
			part->written.sequence = change->sequence;
			part->exchanged.stamp = change->stamp;
		}
		/* The replies to a part stay valid until all its attendees have got a later version. */
		if (part->is_due)
			part->exchanged.sequence = part->written.sequence;
		if (part->exchanged.stamp || part->exchanged.sequence != part->written.sequence)
			itip_revision_set(change->itip, part->line, part->exchanged);
		CONTENT_EACH(line, part->line, "ATTENDEE") {
			content_set_parameter(content, line, "SCHEDULE-FORCE-SEND", NULL);
			if (!change->is_upload && !itip_address(content, line) &&
			    itip_line_is_served(change->itip, line))
				content_set_parameter(content, line, ITIP_STATUS, ITIP_STATUS_INVALID);
		}
	}
}

void itip_organizer_change(struct itip *itip, struct itip_object *before, struct itip_object *after,
			   enum itip_basis basis)
{
	struct itip_revising change = { .itip = itip, .before = before, .after = after, .basis = basis };
	const size_t n_mails = itip->n_mails;
	bool must_rise;
	int64_t last = 0;

	/* The user may have made this event from a duplicate of an invitation. */
	ITIP_EACH_PART(part, after) {
		content_remove_all(part->line, ITIP_SENDER);
		content_remove_all(part->line, ITIP_RECIPIENT);
	}
	if (!itip_line_is_served(itip, after->organizer_line ?: before->organizer_line))
		return;
	if (itip_object_is_over(itip, after) && itip_object_is_over(itip, before))
		return;
	ITIP_EACH_PART(old, before)
		last = MAX(last, old->exchanged.stamp);
	change.stamp = itip_stamp_next(itip, last);
	change.is_upload = !before->n_parts && !object_is_moving(itip, after) && object_is_answered(itip, after);

	derived_parts_follow(&change);
	if (before->master && after->master)
		must_rise = series_compare(&change);
	else
		must_rise = after->n_parts < before->n_parts;
	ITIP_EACH_PART(part, after)
		must_rise |= part_update(&change, part);
	change.sequence = MAX(sequence_highest(before) + must_rise, sequence_highest(after));
	if (!before->n_parts && after->parts->exchanged.stamp && !change.is_upload)
		object_renew(&change);
	itip_attendees_notify(&change);
	parts_finish(&change, itip->n_mails > n_mails);
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* The removal of a group or of a leaver also reaches a user who is still invited, in person or through another group. */
#include "porcupined/protocol/itip/object.h"

static bool removes_others(struct itip *itip, const struct itip_object *cancel)
{
	const struct itip_part *part = cancel->parts;

	if (part->is_cancelled || !part->n_attendees || itip_object_self(itip, cancel))
		return false;
	return part->n_attendees > 1 || !itip_attendee_find(part, cancel->organizer);
}

static bool group_remains(struct itip *itip, const struct itip_part *removed, const struct itip_part *base)
{
	ITIP_EACH_ATTENDEE(attendee, base) {
		int ret;

		if (itip_attendee_find(removed, attendee->address))
			continue;
		ret = itip->is_member(itip->arg, attendee->address);
		if (ret < 0)
			itip_fail(itip, ret);
		if (ret)
			return true;
	}
	return false;
}

/* No update follows a removal, so the copy must forget the group, or it would outlast the user's last one. */
static enum itip_outcome attendees_forget(struct itip *itip, const struct itip_part *removed,
					  struct itip_object *stored)
{
	const struct itip_part *base = itip_part_for(stored, removed->id);
	enum itip_outcome outcome = ITIP_OUTCOME_APPLIED;

	if (itip_revision_compare(removed->written, base->exchanged) < 0)
		return ITIP_OUTCOME_OUTDATED;
	if (base->id != removed->id && itip_instance_exists(itip, base, removed->id)) {
		itip_part_copy(itip, &itip->content, stored->calendar, base, removed->id);
		itip_object_index(itip, stored);
	}
	ITIP_EACH_PART(part, stored) {
		if (removed->id != ITIP_MASTER && removed->id != part->id)
			continue;
		ITIP_EACH_ATTENDEE(attendee, part) {
			if (!itip_attendee_find(removed, attendee->address) ||
			    itip_is_same(attendee->address, stored->organizer))
				continue;
			content_remove(attendee->line);
			outcome = ITIP_OUTCOME_UPDATED;
		}
	}
	return outcome;
}

bool itip_removal_apply(struct itip *itip, const struct itip_object *cancel, struct itip_object *stored,
			enum itip_outcome *outcome)
{
	const struct itip_part *base = itip_part_for(stored, cancel->parts->id);
	const struct itip_attendee *own = itip_attendee_find(base, itip_object_self(itip, stored));

	if (!own || !removes_others(itip, cancel))
		return false;
	*outcome = ITIP_OUTCOME_APPLIED;
	if (!content_parameter(&itip->content, own->line, ITIP_ADDED))
		return true;
	if (!group_remains(itip, cancel->parts, base))
		return false;
	*outcome = attendees_forget(itip, cancel->parts, stored);
	return true;
}

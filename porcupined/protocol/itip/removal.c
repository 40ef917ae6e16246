// SPDX-License-Identifier: GPL-2.0-or-later
/* The removal of an attendee also reaches a user who is still invited, in person or through a group. */
#include "porcupined/protocol/itip/object.h"

#define CHANGE_SECONDS 60 /* between the stamps of the messages that another server sends for one change */

struct removing {
	struct itip *itip;
	struct itip_object *stored;
	const struct itip_part *removed; /* of the message */
	/* These spare the look-ups for most overrides. */
	const char *group;                 /* one that has the user */
	const struct itip_part *groupless; /* none of whose remaining attendees is such a group */
	bool is_overtaken;                 /* the copy has the request of the same change */
	bool has_changed;
};

bool itip_message_is_ours(const struct itip_object *message)
{
	return itip_is_same(content_value(message->calendar, "PRODID"), ITIP_PRODUCT);
}

/* Only our own messages give a series and its overrides one revision. */
bool itip_override_lags(const struct itip_part *old, const struct itip_object *message)
{
	return old->id != ITIP_MASTER && old->exchanged.stamp && itip_message_is_ours(message) &&
	       itip_revision_compare(old->exchanged, message->master->written) < 0;
}

/* RFC 5546, 3.2.5. Some senders omit STATUS when they cancel for everybody, and others set it for a removal. */
static bool part_removes(const struct removing *removing, const struct itip_part *part)
{
	if (part->is_cancelled && !removing->is_overtaken)
		return false;
	return part->n_attendees > (itip_attendee_find(part, removing->stored->organizer) ? 1 : 0);
}

static bool group_remains(struct removing *removing, const struct itip_part *part)
{
	struct itip *itip = removing->itip;

	if (itip_part_names(itip, part, removing->group))
		return true;
	if (!itip_part_charge(itip, part))
		return false;
	ITIP_EACH_ATTENDEE(attendee, part) {
		int ret;

		if (itip_attendee_find(removing->removed, attendee->address) ||
		    itip_part_names(itip, removing->groupless, attendee->address))
			continue;
		/* The user's own line may have an alias or a former name, which leads to the user like a group. */
		if (!itip_part_names(itip, part, attendee->address))
			continue;
		ret = itip->is_member(itip->arg, attendee->address);
		if (ret < 0)
			itip_fail(itip, ret);
		if (ret) {
			removing->group = attendee->address;
			return true;
		}
	}
	removing->groupless = removing->groupless ?: part;
	return false;
}

static bool name_remains(const struct removing *removing, const struct itip_part *part)
{
	struct itip *itip = removing->itip;

	if (!itip_part_charge(itip, part))
		return false;
	ITIP_EACH_ATTENDEE(attendee, part)
		if (!itip_attendee_find(removing->removed, attendee->address) &&
		    itip_part_names(itip, part, attendee->address) &&
		    itip_object_owns(itip, removing->stored, attendee->address))
			return true;
	return false;
}

static bool user_remains(struct removing *removing, const struct itip_part *part)
{
	return name_remains(removing, part) || group_remains(removing, part);
}

/* No update follows a removal, so the copy must forget a group, or it would outlast the user's last one. */
static void part_spare(struct removing *removing, struct itip_part *part)
{
	struct content *content = &removing->itip->content;

	part->is_spared = true;
	if (removing->is_overtaken)
		return;
	ITIP_EACH_ATTENDEE(attendee, part) {
		if (!itip_attendee_find(removing->removed, attendee->address) ||
		    itip_is_same(attendee->address, removing->stored->organizer) ||
		    content_parameter(content, attendee->line, ITIP_ADDED))
			continue;
		if (attendee == part->self && !name_remains(removing, part))
			content_set_parameter(content, attendee->line, ITIP_ADDED, "TRUE");
		else
			content_remove(attendee->line);
		removing->has_changed = true;
	}
}

static bool base_is_current(const struct itip_part *removed, const struct itip_part *base)
{
	return !base || itip_revision_compare(removed->written, base->exchanged) >= 0;
}

static void series_spare(struct removing *removing, const struct itip_object *cancel)
{
	const struct itip_part *master = removing->stored->master;
	const int64_t stamp = removing->removed->written.stamp;
	const bool is_current = base_is_current(removing->removed, master);

	ITIP_EACH_PART(part, removing->stored) {
		if (!is_current && !itip_override_lags(part, cancel))
			continue;
		if (part->is_cancelled || !user_remains(removing, part))
			continue;
		part->is_spared = part != master && part->exchanged.stamp > stamp;
		if (part->is_spared)
			continue;
		part_spare(removing, part);
		/* Only a later override outlives a cancelled master. */
		if (master && !master->is_spared)
			itip_revision_set(removing->itip, part->line,
					  (struct itip_revision){ part->exchanged.sequence, stamp + 1 });
	}
}

/* Returns the part that describes the instance, if the user is still invited to it. */
static struct itip_part *instance_find(struct removing *removing, const struct itip_part *removed)
{
	struct itip_part *base = itip_part_for(removing->stored, removed->id);

	removing->removed = removed;
	removing->group = NULL;
	removing->groupless = NULL;
	if (!base || base->is_cancelled || !base_is_current(removed, base))
		return NULL;
	return part_removes(removing, removed) && user_remains(removing, base) ? base : NULL;
}

static void instances_spare(struct removing *removing, const struct itip_object *cancel)
{
	struct itip_object *stored = removing->stored;
	struct itip *itip = removing->itip;

	ITIP_EACH_PART(removed, cancel)
		if (instance_find(removing, removed))
			itip_instance_split(itip, stored, removed->id);
	itip_object_index(itip, stored);
	ITIP_EACH_PART(removed, cancel) {
		struct itip_part *base = instance_find(removing, removed);

		if (base && base != stored->master)
			part_spare(removing, base);
	}
}

bool itip_removal_spare(struct itip *itip, const struct itip_object *cancel, struct itip_object *stored)
{
	struct removing removing = { .itip = itip, .stored = stored, .removed = cancel->master };

	if (!itip_message_is_ours(cancel)) {
		const struct itip_part *first = cancel->parts, *base = itip_part_for(stored, first->id);

		removing.is_overtaken = base && first->written.sequence <= base->exchanged.sequence &&
					first->written.stamp <= base->exchanged.stamp + CHANGE_SECONDS &&
					itip_part_names_more(itip, first, base, stored->organizer);
		/* Other servers may cancel with such a message for each attendee, and a group may refuse its own. */
		if (!removing.is_overtaken && itip_object_lists_user(itip, cancel))
			return false;
	}
	if (!cancel->master)
		instances_spare(&removing, cancel);
	else if (part_removes(&removing, cancel->master))
		series_spare(&removing, cancel);
	return removing.has_changed;
}

/* Returns the master with only the attendees that have ITIP_UNINVITED, and takes that parameter from the message. */
static struct itip_part uninvited_take(struct itip *itip, const struct itip_part *master)
{
	struct itip_part removed = *master;

	removed.attendees = itip_take(itip, master->n_attendees, sizeof(*master->attendees));
	removed.n_attendees = 0;
	ITIP_EACH_ATTENDEE(attendee, master) {
		if (!removed.attendees || !content_parameter(&itip->content, attendee->line, ITIP_UNINVITED))
			continue;
		content_set_parameter(&itip->content, attendee->line, ITIP_UNINVITED, NULL);
		removed.attendees[removed.n_attendees++] = *attendee;
	}
	return removed;
}

static bool part_loses_attendee(const struct removing *removing, const struct itip_part *part)
{
	if (!itip_part_charge(removing->itip, part))
		return false;
	ITIP_EACH_ATTENDEE(attendee, removing->removed)
		if (itip_part_names(removing->itip, part, attendee->address))
			return true;
	return false;
}

/* Returns the part that describes the instance of an EXDATE with ITIP_UNINVITED, if the user keeps that instance. */
static struct itip_part *excluded_find(struct removing *removing, const struct content_line *line, int64_t *id)
{
	struct content *content = &removing->itip->content;
	struct calendar_time time;
	struct itip_part *base;

	if (!content_parameter(content, line, ITIP_UNINVITED) || !calendar_time_read(content, line, NULL, &time))
		return NULL;
	*id = itip_time_id(&time, removing->removed->is_all_day);
	base = itip_part_for(removing->stored, *id);
	if (!base || base->is_cancelled)
		return NULL;
	if (!base_is_current(removing->removed, base))
		return base == removing->stored->master ? NULL : base;
	/* A part that loses nobody may have come through a mailing list, whose members are unknown. */
	return !part_loses_attendee(removing, base) || user_remains(removing, base) ? base : NULL;
}

bool itip_uninvited_spare(struct itip *itip, const struct itip_object *request, struct itip_object *stored)
{
	const struct itip_part removed = uninvited_take(itip, request->master);
	struct removing removing = { .itip = itip, .stored = stored, .removed = &removed };
	int64_t id;

	if (!removed.n_attendees)
		return false;
	CONTENT_EACH(line, removed.line, "EXDATE")
		if (excluded_find(&removing, line, &id))
			itip_instance_split(itip, stored, id);
	itip_object_index(itip, stored);
	CONTENT_EACH(line, removed.line, "EXDATE") {
		struct itip_part *base = excluded_find(&removing, line, &id);

		content_set_parameter(&itip->content, line, ITIP_UNINVITED, NULL);
		if (!base || base == stored->master)
			continue;
		base->is_spared = true;
		if (base_is_current(&removed, base))
			part_spare(&removing, base);
		content_remove(line);
	}
	return removing.has_changed;
}

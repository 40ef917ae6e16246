// SPDX-License-Identifier: GPL-2.0-or-later
/* Finds the user among the attendees. Each part can have another address: the user's own, an alias or a former name. */
#include "porcupined/protocol/itip/object.h"

#define QUESTIONS_MAX (CALENDAR_ATTENDEES_MAX + 1)

/* Each question can be a look-up on another node, so an object asks once about an address. */
struct itip_known {
	const char *address;
	bool is_owned;
};

bool itip_object_owns(struct itip *itip, struct itip_object *object, const char *address)
{
	size_t low = 0, high = object->n_known;
	struct itip_known *known;

	if (itip_is_same(address, itip->address))
		return true;
	known = object->known ?: itip_take(itip, QUESTIONS_MAX, sizeof(*known));
	if (!known)
		return false;
	object->known = known;
	while (low < high) {
		const size_t middle = (low + high) / 2;
		const int order = strcasecmp(address, known[middle].address);

		if (!order)
			return known[middle].is_owned;
		if (order < 0)
			high = middle;
		else
			low = middle + 1;
	}
	if (object->n_known == QUESTIONS_MAX)
		return false;
	memmove(&known[low + 1], &known[low], (object->n_known++ - low) * sizeof(*known));
	known[low] = (struct itip_known){ .address = address, .is_owned = itip_owns(itip, address) };
	return known[low].is_owned;
}

static struct itip_attendee *self_find(struct itip *itip, struct itip_object *object, const struct itip_part *part,
				       const char *usual)
{
	struct itip_attendee *own = itip_attendee_find(part, usual) ?: itip_attendee_find(part, itip->address);

	if (own)
		return own;
	ITIP_EACH_ATTENDEE(attendee, part)
		if (itip_object_owns(itip, object, attendee->address))
			return attendee;
	return NULL;
}

bool itip_object_identify(struct itip *itip, struct itip_object *object)
{
	const char *usual = NULL;

	object->is_identified = true;
	ITIP_EACH_PART(part, object) {
		part->self = self_find(itip, object, part, usual);
		if (part->self && !usual)
			usual = part->self->address;
	}
	return usual != NULL;
}

bool itip_object_lists_user(struct itip *itip, const struct itip_object *object)
{
	struct itip_object asking = {};

	ITIP_EACH_PART(part, object)
		if (self_find(itip, &asking, part, NULL))
			return true;
	return false;
}

static bool answer_is_new(const struct itip_attendee *attendee, const struct itip_part *base)
{
	const struct itip_attendee *old = itip_attendee_find(base, attendee->address);

	return attendee->answer && (!old || old->answer != attendee->answer);
}

void itip_self_follow_answer(struct itip *itip, struct itip_object *object, struct itip_part *part,
			     const struct itip_part *base)
{
	if (!part->self || !base || answer_is_new(part->self, base))
		return;
	ITIP_EACH_ATTENDEE(attendee, part)
		if (answer_is_new(attendee, base) && itip_object_owns(itip, object, attendee->address)) {
			part->self = attendee;
			return;
		}
}

static bool self_is_added(struct itip *itip, const struct itip_part *part)
{
	return part->self && !itip_part_names(itip, part, part->self->address);
}

const struct itip_attendee *itip_self_before(struct itip *itip, const struct itip_part *part,
					     const struct itip_part *base)
{
	const struct itip_attendee *old = part->self ? itip_attendee_find(base, part->self->address) : NULL;

	if (old || !base)
		return old;
	return self_is_added(itip, part) && self_is_added(itip, base) ? base->self : NULL;
}

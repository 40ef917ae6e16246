// SPDX-License-Identifier: GPL-2.0-or-later
/* An attendee's change (RFC 6638, 3.2.2). The copy is the attendee's own, and the organizer learns only of answers. */
#include <errno.h>
#include <sys/param.h>

#include "porcupined/protocol/itip/outgoing.h"
#include "tools/lib/keel/sort.h"

#define SINGLE_INSTANCES_MAX 10u /* with more, all go into one message */

struct pending_reply {
	const struct itip_part *part;
	int64_t id;
	enum itip_answer answer;
	size_t number;
};

struct replying {
	struct itip *itip;
	int64_t stamp;
	struct keel_buffer replies; /* struct pending_reply */
};

static bool replying_init(struct replying *replying, struct itip *itip, struct itip_object *before,
			  struct itip_object *after)
{
	const bool was_listed = itip_object_identify(itip, before), is_listed = itip_object_identify(itip, after);
	int64_t last = 0;

	*replying = (struct replying){ .itip = itip };
	ITIP_EACH_PART(old, before)
		last = MAX(last, itip_attendee_stamp(itip, old->self));
	replying->stamp = itip_stamp_next(itip, last);
	/* A client that moves the event may just have deleted it elsewhere, and so have declined. */
	if (!before->n_parts)
		replying->stamp++;
	return after->n_parts ? is_listed : was_listed;
}

static void reply_add(struct replying *replying, const struct itip_part *part, int64_t id, enum itip_answer answer)
{
	const struct pending_reply reply = { .part = part, .id = id, .answer = answer, .number = replying->replies.len };
	struct itip_attendee *own = part->self;
	struct itip *itip = replying->itip;

	if (!own || part->is_cancelled || !itip_part_charge(itip, part))
		return;
	itip_fail(itip, keel_buffer_append(&replying->replies, &reply, sizeof(reply)));
	itip_answer_set(itip, own, own->answer, replying->stamp);
	content_set(&itip->content, part->line, ITIP_RECIPIENT, itip->address);
	content_set_parameter(&itip->content, content_find(part->line, "ORGANIZER"), ITIP_STATUS, ITIP_STATUS_SENT);
}

/* Outlook reads only the first of several instances, unless they follow their master. */
static void address_replies_send(const struct replying *replying, const struct itip_object *object,
				 const struct pending_reply *replies, size_t n)
{
	const size_t step = n > SINGLE_INSTANCES_MAX || replies->id == ITIP_MASTER ? n : 1;

	for (size_t first = 0; first < n; first += step) {
		struct itip_outgoing outgoing = { .itip = replying->itip,
						  .object = object,
						  .method = ITIP_REPLY,
						  .stamp = replying->stamp,
						  .attendees = &replies->part->self->address,
						  .n_attendees = 1 };

		for (size_t i = first; i < first + step; i++)
			itip_outgoing_add_reply(&outgoing, replies[i].part, replies[i].id, replies[i].answer);
		itip_outgoing_send(&outgoing);
	}
}

static int reply_compare(const void *a, const void *b)
{
	const struct pending_reply *x = a, *y = b;

	return strcasecmp(x->part->self->address, y->part->self->address)
		       ?: (x->number > y->number) - (x->number < y->number);
}

/* A message speaks for one address. */
static void replies_send(struct replying *replying, const struct itip_object *object)
{
	struct pending_reply *replies = (struct pending_reply *)replying->replies.data;
	const size_t n = replying->replies.len / sizeof(*replies);

	keel_sort(replies, n, sizeof(*replies), reply_compare);
	for (size_t first = 0, end = 1; first < n; end++) {
		if (end < n && itip_is_same(replies[end].part->self->address, replies[first].part->self->address))
			continue;
		address_replies_send(replying, object, replies + first, end - first);
		first = end;
	}
	keel_buffer_free(&replying->replies);
}

/* Tells an invitation that a mail client has just answered from an old event that a client uploads. */
static bool part_is_fresh(struct itip *itip, const struct itip_part *part)
{
	return itip_is_recent(itip, part->modified ?: part->written.stamp);
}

static bool value_differs(const struct itip_part *part, const struct itip_part *base, const char *name)
{
	return strcmp(content_value(part->line, name) ?: "", content_value(base->line, name) ?: "") != 0;
}

static void state_keep(struct replying *replying, struct itip_part *part, const struct itip_part *base)
{
	struct itip *itip = replying->itip;
	struct itip_attendee *own = part->self;
	const struct itip_attendee *old = itip_self_before(itip, part, base);

	if (content_find(base->line, ITIP_RETITLED) || value_differs(part, base, "SUMMARY") ||
	    value_differs(part, base, "LOCATION"))
		content_set(&itip->content, part->line, ITIP_RETITLED, "TRUE");
	itip_part_inherit(itip, part->line, base, ITIP_RECIPIENT);
	if (!base->exchanged.stamp)
		return;
	itip_revision_set(itip, part->line, base->exchanged);
	itip_part_inherit(itip, part->line, base, ITIP_SENDER);
	if (own) {
		itip_answer_set(itip, own, own->answer, itip_attendee_stamp(itip, old));
		content_set_parameter(&itip->content, own->line, ITIP_ADDED,
				      content_parameter(&itip->content, old ? old->line : NULL, ITIP_ADDED));
	}
	/* Some clients raise SEQUENCE whenever they save, but a reply must name the organizer's. */
	if (part->written.sequence != base->written.sequence && !itip_part_differs(part, base)) {
		part->written.sequence = base->written.sequence;
		itip_sequence_set(&itip->content, part->line, part->written.sequence);
	}
}

static bool part_needs_reply(const struct replying *replying, const struct itip_part *part,
			     const struct itip_part *base)
{
	const struct itip_attendee *own = part->self, *old = itip_self_before(replying->itip, part, base);

	if (!own || !own->answer)
		return false;
	if (!base || !old || old->answer != own->answer)
		return true;
	/* The client has applied the organizer's update itself, and gives the same answer for the new time. */
	return part->written.sequence > base->written.sequence && itip_part_is_moved(part, base);
}

static void instance_decline(struct replying *replying, const struct itip_part *part, int64_t id)
{
	if (part->self && part->self->answer != ITIP_DECLINED)
		reply_add(replying, part, id, ITIP_DECLINED);
}

/* The instances that have lost their override, or are newly excluded. */
static void instances_compare(struct replying *replying, const struct itip_object *before,
			      const struct itip_object *after)
{
	ITIP_EACH_PART(old, before) {
		const struct itip_part *part = itip_part_for(after, old->id);
		const struct itip_attendee *was = old->self, *is = part ? part->self : NULL;

		if (old->is_cancelled || (before->master && !after->master && after->n_parts))
			continue;
		if (!part)
			instance_decline(replying, old, old->id);
		else if (part->id != old->id && was && is && is->answer && is->answer != was->answer)
			reply_add(replying, old, old->id, is->answer);
	}
	for (size_t i = 0; before->master && i < after->n_exclusions; i++) {
		const int64_t id = after->exclusions[i];

		if (itip_part_for(before, id) == before->master && !itip_part_find(after, id))
			instance_decline(replying, after->master, id);
	}
}

void itip_attendee_change(struct itip *itip, struct itip_object *before, struct itip_object *after,
			  const struct itip_change *change)
{
	const struct itip_object *object = after->n_parts ? after : before;
	bool may_reply = itip_line_is_served(itip, object->organizer_line) && !change->is_reply_unwanted;
	struct replying replying;

	if (!replying_init(&replying, itip, before, after))
		return;
	may_reply = may_reply && !itip_object_is_over(itip, object);
	ITIP_EACH_PART(part, after) {
		struct content_line *organizer = content_find(part->line, "ORGANIZER");
		const char *forced = content_parameter(&itip->content, organizer, "SCHEDULE-FORCE-SEND");
		const struct itip_part *base = itip_part_base(itip, before, part->id);

		if (base && base->exchanged.stamp && change->basis == ITIP_BASIS_UNKNOWN &&
		    part->written.sequence < base->exchanged.sequence)
			itip_fail(itip, -ESTALE);
		itip_self_follow_answer(itip, after, part, base);
		if (base)
			state_keep(&replying, part, base);
		content_set_parameter(&itip->content, organizer, "SCHEDULE-FORCE-SEND", NULL);
		part->is_due = part_needs_reply(&replying, part, base) &&
			       (before->n_parts || part_is_fresh(itip, part));
		if (may_reply && part->self && (part->is_due || itip_is_same(forced, "REPLY")))
			reply_add(&replying, part, part->id, part->self->answer);
	}
	if (may_reply)
		instances_compare(&replying, before, after);
	replies_send(&replying, object);
}

void itip_attendee_answer(struct itip *itip, struct itip_object *stored, const struct itip_object *invitation,
			  enum itip_answer answer)
{
	enum itip_answer usual;
	struct replying replying;

	if (!replying_init(&replying, itip, stored, stored))
		return;
	usual = stored->master && stored->master->self ? stored->master->self->answer : ITIP_NEEDS_ACTION;
	ITIP_EACH_PART(part, stored) {
		struct itip_attendee *own = part->self;

		if (!own || own->answer == answer || part->is_cancelled)
			continue;
		/* An answer for the series leaves an instance alone that has an answer of its own. */
		if (invitation->master ? own->answer && own->answer != usual : !itip_part_find(invitation, part->id))
			continue;
		itip_answer_set(itip, own, answer, replying.stamp);
		reply_add(&replying, part, part->id, answer);
	}
	replies_send(&replying, stored);
}

// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Chooses the recipients of an organizer's change. Attendees who get the same content share a message. A message has the
 * whole series or a single instance, because Outlook reads only the first of several instances.
 */
#include "porcupined/protocol/itip/organizer.h"
#include "porcupined/protocol/itip/outgoing.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/sort.h"

#define PAIRS_MAX 4000000u /* of an attendee and an instance; bounds the CPU time */

enum need { NEED_NOTHING, NEED_INVITATION, NEED_UPDATE, NEED_CANCEL };

struct recipient {
	const char *address;
	enum need series;
	uint64_t view; /* a digest of the overrides that list the attendee */
	bool is_sent, is_checked, is_own;
};

struct notifying {
	struct itip_revising *change;
	struct recipient *recipients;
	size_t n_recipients;
	const char **chosen;
	size_t n_chosen;
	int64_t stamp;
};

#define EACH_RECIPIENT(each, all) \
	for (struct recipient *each = (all)->recipients; each < (all)->recipients + (all)->n_recipients; each++)

static int address_compare(const void *a, const void *b)
{
	return strcasecmp(*(const char *const *)a, *(const char *const *)b);
}

static void addresses_collect(const struct itip_object *object, struct keel_buffer *addresses)
{
	ITIP_EACH_PART(part, object)
		ITIP_EACH_ATTENDEE(attendee, part)
			if (attendee->is_served && !itip_is_same(attendee->address, object->organizer))
				keel_buffer_append(addresses, &attendee->address, sizeof(attendee->address));
}

static void recipients_list(struct notifying *notifying)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer buffer = {};
	const struct itip_object *before = notifying->change->before, *after = notifying->change->after;
	struct itip *itip = notifying->change->itip;
	const char **addresses;
	size_t n;

	addresses_collect(before, &buffer);
	addresses_collect(after, &buffer);
	itip_fail(itip, buffer.failed);
	addresses = (const char **)buffer.data;
	n = buffer.len / sizeof(*addresses);
	keel_sort(addresses, n, sizeof(*addresses), address_compare);
	notifying->recipients = itip_take(itip, n, sizeof(*notifying->recipients));
	notifying->chosen = itip_take(itip, n, sizeof(*notifying->chosen));
	for (size_t i = 0; i < n && !itip->error; i++)
		if (!i || !itip_is_same(addresses[i - 1], addresses[i]))
			notifying->recipients[notifying->n_recipients++].address = addresses[i];
	if (notifying->n_recipients > 2 * (size_t)CALENDAR_ATTENDEES_MAX ||
	    notifying->n_recipients * (before->n_parts + after->n_parts + after->n_exclusions) > PAIRS_MAX)
		itip_refuse(itip, CONTENT_BAD_ATTENDEES,
			    "The series has too many attendees for its changed instances.");
}

static const struct itip_attendee *attendee_invited(const struct itip_part *part, const struct recipient *recipient)
{
	return part && !part->is_cancelled ? itip_attendee_find(part, recipient->address) : NULL;
}

/* part may be the master, for an instance without an override. */
static enum need need_decide(const struct notifying *notifying, const struct recipient *recipient,
			     const struct itip_part *old, const struct itip_part *part)
{
	const struct itip_attendee *was = attendee_invited(old, recipient), *is = attendee_invited(part, recipient);
	const struct itip_attendee *listed = itip_attendee_find(part, recipient->address);

	if (listed && !listed->is_served)
		return NEED_NOTHING;
	if (!is)
		return was && was->is_served ? NEED_CANCEL : NEED_NOTHING;
	if (notifying->change->is_upload && !is->is_forced)
		return NEED_NOTHING;
	if (!was || !was->is_served)
		return NEED_INVITATION;
	return part->is_due || is->is_forced ? NEED_UPDATE : NEED_NOTHING;
}

static void recipient_choose(struct notifying *notifying, struct recipient *recipient)
{
	if (!recipient->is_checked)
		recipient->is_own = itip_owns(notifying->change->itip, recipient->address);
	recipient->is_checked = true;
	if (!recipient->is_own)
		notifying->chosen[notifying->n_chosen++] = recipient->address;
}

static struct itip_outgoing outgoing_for(const struct notifying *notifying, enum need need)
{
	const struct itip_revising *change = notifying->change;

	return (struct itip_outgoing){ .itip = change->itip,
				       .object = need == NEED_CANCEL ? change->before : change->after,
				       .method = need == NEED_CANCEL ? ITIP_CANCEL : ITIP_REQUEST,
				       .stamp = notifying->stamp,
				       .attendees = notifying->chosen,
				       .n_attendees = notifying->n_chosen,
				       .is_update = need == NEED_UPDATE };
}

static void part_request(const struct notifying *notifying, struct itip_outgoing *outgoing,
			 const struct itip_part *part)
{
	struct content *content = &outgoing->itip->content;

	itip_outgoing_add(outgoing, part, part->id, notifying->change->sequence);
	for (size_t i = 0; i < notifying->n_chosen; i++) {
		const struct itip_attendee *attendee = itip_attendee_find(part, notifying->chosen[i]);

		if (attendee)
			content_set_parameter(content, attendee->line, ITIP_STATUS, ITIP_STATUS_SENT);
	}
}

/* Shows the earlier version, since a removed attendee must not learn of later changes. */
static void cancel_send(const struct notifying *notifying, int64_t id)
{
	const struct itip_part *old = itip_part_for(notifying->change->before, id);
	struct itip_outgoing outgoing = outgoing_for(notifying, NEED_CANCEL);
	const struct itip_part *part = itip_part_for(notifying->change->after, id);

	outgoing.is_removal = part && !part->is_cancelled;
	itip_outgoing_add(&outgoing, old, id, notifying->change->sequence);
	itip_outgoing_send(&outgoing);
}

static void series_send(const struct notifying *notifying, const struct recipient *model)
{
	struct itip_outgoing outgoing = outgoing_for(notifying, model->series);

	ITIP_EACH_PART(part, notifying->change->after) {
		if (attendee_invited(part, model))
			part_request(notifying, &outgoing, part);
		else if (!itip_object_excludes(notifying->change->after, part->id))
			itip_outgoing_exclude(&outgoing, part);
	}
	itip_outgoing_send(&outgoing);
}

/* All else is stamped later than a cancellation, whose recipient may keep an instance, or be in an invited group. */
static void series_notify(struct notifying *notifying)
{
	struct itip_revising *change = notifying->change;
	const int64_t first = change->stamp;
	int64_t later = first;

	EACH_RECIPIENT(recipient, notifying) {
		recipient->series = need_decide(notifying, recipient, change->before->master, change->after->master);
		if (recipient->series == NEED_CANCEL)
			later = first + 1;
		if (recipient->series == NEED_NOTHING || recipient->series == NEED_CANCEL)
			continue;
		ITIP_EACH_PART(part, change->after)
			if (attendee_invited(part, recipient))
				recipient->view = itip_digest(recipient->view, &part->id, sizeof(part->id));
	}
	EACH_RECIPIENT(model, notifying) {
		if (model->series == NEED_NOTHING || model->is_sent || change->itip->error)
			continue;
		notifying->n_chosen = 0;
		EACH_RECIPIENT(recipient, notifying) {
			if (recipient->series != model->series || recipient->view != model->view)
				continue;
			recipient->is_sent = true;
			recipient_choose(notifying, recipient);
		}
		if (notifying->n_chosen && model->series == NEED_CANCEL) {
			notifying->stamp = first;
			cancel_send(notifying, ITIP_MASTER);
		} else if (notifying->n_chosen) {
			notifying->stamp = change->stamp = later;
			series_send(notifying, model);
		}
	}
	notifying->stamp = later;
}

static bool instance_is_over(const struct itip *itip, const struct itip_part *part, int64_t id)
{
	if (!part)
		return true;
	return part->has_time && !strcmp(part->line->name, "VEVENT") && itip_part_time(part, id).end < itip->now;
}

static void instance_notify(struct notifying *notifying, int64_t id)
{
	struct itip_revising *change = notifying->change;
	const struct itip_part *old = itip_part_for(change->before, id), *part = itip_part_for(change->after, id);

	if (instance_is_over(change->itip, old, id) && instance_is_over(change->itip, part, id))
		return;
	for (enum need need = NEED_INVITATION; need <= NEED_CANCEL && !change->itip->error; need++) {
		struct itip_outgoing outgoing;

		/* An instance without an override travels with its series. */
		if (need != NEED_CANCEL && (!part || part->id != id))
			continue;
		notifying->n_chosen = 0;
		EACH_RECIPIENT(recipient, notifying) {
			/* The cancellation of a series takes all its instances, so those that remain are sent again. */
			const struct itip_part *known = recipient->series == NEED_CANCEL ? NULL : old;

			if (recipient->series == NEED_INVITATION || recipient->series == NEED_UPDATE)
				continue;
			if (need_decide(notifying, recipient, known, part) == need)
				recipient_choose(notifying, recipient);
		}
		if (!notifying->n_chosen)
			continue;
		change->stamp = notifying->stamp;
		if (need == NEED_CANCEL) {
			cancel_send(notifying, id);
			continue;
		}
		outgoing = outgoing_for(notifying, need);
		part_request(notifying, &outgoing, part);
		itip_outgoing_send(&outgoing);
	}
}

void itip_attendees_notify(struct itip_revising *change)
{
	struct notifying notifying = { .change = change, .stamp = change->stamp };
	const struct itip_object *before = change->before, *after = change->after;

	recipients_list(&notifying);
	if (change->itip->error)
		return;
	series_notify(&notifying);
	ITIP_EACH_PART(part, after)
		if (part->id != ITIP_MASTER)
			instance_notify(&notifying, part->id);
	ITIP_EACH_PART(old, before)
		if (old->id != ITIP_MASTER && !itip_part_find(after, old->id))
			instance_notify(&notifying, old->id);
	for (size_t i = 0; i < after->n_exclusions; i++) {
		const int64_t id = after->exclusions[i];
		const bool is_repeated = i && after->exclusions[i - 1] == id;

		if (!is_repeated && !itip_part_find(after, id) && !itip_part_find(before, id))
			instance_notify(&notifying, id);
	}
}

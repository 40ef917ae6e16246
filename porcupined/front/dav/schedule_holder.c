// SPDX-License-Identifier: GPL-2.0-or-later
/* Whose copy of a meeting a calendar has, and where a person's copy is. See Documentation/design/calendars.md. */
#include <errno.h>
#include <strings.h>

#include "porcupined/front/dav/schedule.h"
#include "tools/lib/keel/cleanup.h"

/* The questions about one copy. */
struct probe {
	struct dav_schedule schedule;
	const struct dav_collection *calendar;
	const char *uid;
	struct dav_holder owner; /* of the calendar */
	bool is_new;
	struct itip_copy copy;
	struct dav_holder *out;
};

static void probe_exit(struct probe *probe)
{
	dav_schedule_exit(&probe->schedule);
}

struct dav_holder dav_holder_of_user(const struct dav_exchange *exchange)
{
	return (struct dav_holder){ .kind = DAV_HOLDER_USER,
				    .address = exchange->home.address,
				    .home = { .kind = DAV_CALENDAR, .name = DAV_DEFAULT } };
}

/* These three return 1 if the candidate has become the holder; else 0 or -errno. */
static int candidate_try(struct probe *probe, struct dav_holder candidate)
{
	const int stake =
		dav_home_stake(&probe->schedule.exchange->home, &probe->calendar->place, candidate.address, probe->uid);

	if (stake <= DAV_STAKE_NONE)
		return stake;
	*probe->out = candidate;
	probe->out->takes_part = true;
	probe->out->has_other = stake == DAV_STAKE_SECOND;
	return 1;
}

static int attendee_try(struct probe *probe, struct dav_holder candidate)
{
	int ret;

	dav_schedule_act_as(&probe->schedule, &candidate);
	ret = itip_copy_lists_user(&probe->schedule.itip, &probe->copy);
	return ret > 0 ? candidate_try(probe, candidate) : ret;
}

static int address_try(struct probe *probe, const char *address, bool is_organizer)
{
	struct dav_exchange *exchange = probe->schedule.exchange;
	const struct dav_holder known[] = { probe->owner, dav_holder_of_user(exchange) };
	struct dav_holder candidate = { .kind = DAV_HOLDER_COLLEAGUE, .home = probe->calendar->place };
	int ret = 0;

	for (size_t i = 0; !ret && i < KEEL_COUNT(known); i++) {
		ret = !strcasecmp(address, known[i].address) ? 1
							     : dav_home_owns(&exchange->home, &known[i].home, address);
		if (ret)
			candidate = known[i];
	}
	if (ret < 0)
		return ret;
	if (!ret) {
		char *copy = keel_arena_take(&exchange->arena, strlen(address) + 1);

		if (!copy)
			return -ENOMEM;
		candidate.address = memcpy(copy, address, strlen(address) + 1);
	}
	candidate.is_organizer = is_organizer;
	if (candidate.kind != DAV_HOLDER_USER || probe->calendar->access != DAV_ACCESS_OWNER)
		return candidate_try(probe, candidate);
	*probe->out = candidate;
	return 1;
}

/* An heir of the organizer's address may have an invitation too, which is no second original. */
static int other_original_check(struct probe *probe)
{
	const struct dav_search search = { .uid = probe->uid, .holder = probe->out, .is_own_only = true };
	struct dav_found found;
	const int ret = dav_copy_find(probe->schedule.exchange, &search, &found);

	probe->out->has_other = found.item.version;
	return ret;
}

/* Without the server's marks, as after an import, the organizer's copy and an attendee's look alike. */
static int unmarked_judge(struct probe *probe)
{
	const struct dav_holder organizer = *probe->out;
	int ret;

	if (organizer.takes_part &&
	    (organizer.kind == DAV_HOLDER_OWNER || (organizer.kind == DAV_HOLDER_USER && !organizer.has_other)))
		return 0;
	ret = attendee_try(probe, probe->owner);
	if (ret < 0 || (ret && !probe->out->has_other))
		return ret;
	if (organizer.takes_part)
		*probe->out = organizer;
	return organizer.takes_part ? 0 : attendee_try(probe, dav_holder_of_user(probe->schedule.exchange));
}

static int copy_judge(struct probe *probe)
{
	const struct itip_copy *copy = &probe->copy;
	const bool is_own = probe->calendar->access == DAV_ACCESS_OWNER;
	struct dav_holder *holder = probe->out;
	int ret = 0;

	if (!copy->recipient || probe->is_new)
		ret = address_try(probe, copy->organizer, true);
	/* A new event of the user's can be made from a duplicate of an invitation. */
	if (ret < 0 || (ret && holder->kind == DAV_HOLDER_USER && (is_own || copy->recipient)))
		return ret;
	if (copy->recipient) {
		*holder = probe->owner;
		return address_try(probe, copy->recipient, false);
	}
	if (!ret && is_own)
		return 0;
	if (holder->kind == DAV_HOLDER_USER && holder->has_other && (ret = other_original_check(probe)))
		return ret;
	return copy->was_sent && holder->takes_part ? 0 : unmarked_judge(probe);
}

static int holder_find(struct dav_exchange *exchange, const struct dav_collection *calendar, const char *uid,
		       const struct dav_item *item, struct dav_holder *out, bool *is_fresh)
{
	KEEL_CLEANUP(probe_exit)
	struct probe probe = { .calendar = calendar, .uid = uid, .is_new = !item->version, .out = out };
	int ret = dav_schedule_init(&probe.schedule, exchange);

	probe.owner = dav_holder_of_user(exchange);
	if (calendar->access != DAV_ACCESS_OWNER)
		probe.owner = (struct dav_holder){ .kind = DAV_HOLDER_OWNER,
						   .address = calendar->owner_address,
						   .home = calendar->place };
	*out = probe.owner;
	/* A version is the time of its change, in microseconds. */
	if (!ret)
		ret = itip_copy_read(&probe.schedule.itip, (struct message_text){ item->data, item->len },
				     (int64_t)(item->version / 1000000), &probe.copy);
	if (!ret && probe.copy.organizer)
		ret = copy_judge(&probe);
	*is_fresh = probe.copy.is_fresh;
	return ret < 0 ? ret : 0;
}

int dav_holder_find(struct dav_exchange *exchange, const struct dav_collection *calendar, const char *uid,
		    const struct dav_item *item, struct dav_holder *out)
{
	return holder_find(exchange, calendar, uid, item, out, &(bool){ false });
}

/* ---- the search ---- */

bool dav_holder_matches(const struct dav_holder *found, const struct dav_holder *wanted)
{
	return wanted->is_organizer ? found->is_organizer : !strcasecmp(found->address, wanted->address);
}

static int calendar_search(struct dav_exchange *exchange, const struct dav_collection *calendar,
			   const struct dav_search *search, struct dav_found *out)
{
	const bool is_shared = calendar->access != DAV_ACCESS_OWNER;
	struct dav_found found = { .place = calendar->place };
	struct dav_listing listing;
	bool is_fresh;
	int ret = dav_home_select(&exchange->home, &calendar->place, INT64_MIN, INT64_MAX, search->uid, &listing);

	if (!ret && listing.n)
		ret = dav_home_get(&exchange->home, &calendar->place, listing.items->name, &found.item);
	if (ret || !found.item.version)
		return ret;
	if (is_shared && !search->is_for_deletion && calendar_is_private(found.item.data, found.item.len))
		return 0;
	ret = holder_find(exchange, calendar, search->uid, &found.item, &found.holder, &is_fresh);
	if (ret || (is_shared && search->is_for_deletion && !is_fresh))
		return ret;
	if (dav_holder_matches(&found.holder, search->holder))
		*out = found;
	else if (!is_shared && dav_place_is_default(&calendar->place) && search->blocker)
		*search->blocker = found;
	return 0;
}

int dav_copy_find(struct dav_exchange *exchange, const struct dav_search *search, struct dav_found *out)
{
	struct dav_collection *calendars;
	size_t n = 0;
	int ret = dav_home_list(&exchange->home, DAV_CALENDAR, &calendars, &n);

	*out = (struct dav_found){};
	for (size_t i = 0; !ret && i < n && !out->item.version; i++) {
		if (calendars[i].access < (search->is_own_only ? DAV_ACCESS_OWNER : DAV_ACCESS_WRITE) ||
		    (search->except && dav_place_equals(search->except, &calendars[i].place)))
			continue;
		ret = calendar_search(exchange, &calendars[i], search, out);
		/* The calendar can have been removed since it was listed. */
		if (ret == -ENOENT)
			ret = 0;
	}
	return ret;
}

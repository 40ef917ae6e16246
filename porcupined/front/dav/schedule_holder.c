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

/* Returns 1 if the candidate may write to the calendar, and so becomes the holder; else 0 or -errno. */
static int candidate_try(struct probe *probe, struct dav_holder candidate)
{
	const int stake =
		dav_home_stake(&probe->schedule.exchange->home, &probe->calendar->place, candidate.address, probe->uid);

	if (stake <= DAV_STAKE_NONE)
		return stake;
	*probe->out = candidate;
	probe->out->has_other = stake == DAV_STAKE_SECOND;
	return 1;
}

static int role_try(struct probe *probe, struct dav_holder candidate, enum itip_role role)
{
	int ret;

	dav_schedule_act_as(&probe->schedule, &candidate);
	ret = itip_copy_names(&probe->schedule.itip, &probe->copy, role);
	candidate.is_organizer = role == ITIP_ORGANIZER;
	return ret > 0 ? candidate_try(probe, candidate) : ret;
}

static int colleague_try(struct probe *probe)
{
	const size_t size = strlen(probe->copy.organizer) + 1;
	char *address = keel_arena_take(&probe->schedule.exchange->arena, size);

	if (!address)
		return -ENOMEM;
	memcpy(address, probe->copy.organizer, size);
	return candidate_try(
		probe, (struct dav_holder){ .kind = DAV_HOLDER_COLLEAGUE, .address = address, .is_organizer = true });
}

static int own_copy_judge(struct probe *probe)
{
	int ret;

	if (probe->copy.is_received)
		return 0;
	ret = itip_copy_names(&probe->schedule.itip, &probe->copy, ITIP_ORGANIZER);
	probe->out->is_organizer = ret > 0;
	return !ret && probe->copy.was_sent ? colleague_try(probe) : ret;
}

static int shared_copy_judge(struct probe *probe)
{
	const struct dav_holder user = *probe->out;
	const struct dav_holder owner = { .kind = DAV_HOLDER_OWNER,
					  .address = probe->calendar->owner_address,
					  .home = probe->calendar->place };
	int ret = 0;

	*probe->out = owner;
	if (!probe->copy.is_received)
		ret = role_try(probe, owner, ITIP_ORGANIZER);
	/* A new event can be made from a duplicate of an invitation. */
	if (!ret && (!probe->copy.is_received || probe->is_new))
		ret = role_try(probe, user, ITIP_ORGANIZER);
	if (!ret && probe->copy.was_sent)
		ret = colleague_try(probe);
	if (ret)
		return ret;
	ret = role_try(probe, owner, ITIP_ATTENDEE);
	return ret < 0 || (ret && !probe->out->has_other) ? ret : role_try(probe, user, ITIP_ATTENDEE);
}

static int holder_find(struct dav_exchange *exchange, const struct dav_collection *calendar, const char *uid,
		       const struct dav_item *item, struct dav_holder *out, bool *is_fresh)
{
	KEEL_CLEANUP(probe_exit)
	struct probe probe = { .calendar = calendar, .uid = uid, .is_new = !item->version, .out = out };
	int ret = dav_schedule_init(&probe.schedule, exchange);

	*out = dav_holder_of_user(exchange);
	/* A version is the time of its change, in microseconds. */
	if (!ret)
		ret = itip_copy_read(&probe.schedule.itip, (struct message_text){ item->data, item->len },
				     (int64_t)(item->version / 1000000), &probe.copy);
	if (!ret)
		ret = calendar->access == DAV_ACCESS_OWNER ? own_copy_judge(&probe) : shared_copy_judge(&probe);
	*is_fresh = probe.copy.is_fresh;
	return ret < 0 ? ret : 0;
}

int dav_holder_find(struct dav_exchange *exchange, const struct dav_collection *calendar, const char *uid,
		    const struct dav_item *item, struct dav_holder *out)
{
	return holder_find(exchange, calendar, uid, item, out, &(bool){ false });
}

/* ---- the search ---- */

static bool holder_is_wanted(const struct dav_holder *found, const struct dav_holder *wanted)
{
	return (found->is_organizer && wanted->is_organizer) || !strcasecmp(found->address, wanted->address);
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
	if (holder_is_wanted(&found.holder, search->holder))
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
		if (calendars[i].access < DAV_ACCESS_WRITE ||
		    (search->except && dav_place_equals(search->except, &calendars[i].place)))
			continue;
		ret = calendar_search(exchange, &calendars[i], search, out);
		/* The calendar can have been removed since it was listed. */
		if (ret == -ENOENT)
			ret = 0;
	}
	return ret;
}

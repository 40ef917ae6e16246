// SPDX-License-Identifier: GPL-2.0-or-later
/* The mail that a PUT or a DELETE causes. */
#include "porcupined/front/dav/schedule.h"

#include <errno.h>
#include <strings.h>
#include <sys/random.h>
#include <time.h>

#include "porcupined/node/rules.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

/* In a shared calendar the roles are the owner's. The core then decides whether the user may send in that name. */
static int address_is_owned(void *arg, const char *address, enum itip_role role)
{
	const struct dav_place own = { .kind = DAV_CALENDAR, .name = DAV_DEFAULT };
	struct dav_schedule *schedule = arg;
	struct dav_home *home = &schedule->exchange->home;
	const int ret = dav_home_owns(home, &schedule->place, address);

	if (ret || role != ITIP_ORGANIZER || !schedule->may_organize)
		return ret;
	return dav_home_owns(home, &own, address);
}

int dav_schedule_init(struct dav_schedule *schedule, struct dav_exchange *exchange)
{
	uint8_t nonce[SCHEDULE_NONCE_BYTES];

	schedule->exchange = exchange;
	schedule->place = (struct dav_place){ .kind = DAV_CALENDAR, .name = DAV_DEFAULT };
	schedule->itip.now = time(NULL);
	schedule->itip.nonce = schedule->nonce;
	schedule->itip.address = exchange->home.address;
	schedule->itip.owns = address_is_owned;
	schedule->itip.arg = schedule;
	/* The scanners do not see this mail, so it must not be a way around them. */
	schedule->itip.omits_files = exchange->rules->milter.submission.n;
	if (getrandom(nonce, sizeof(nonce), 0) != sizeof(nonce))
		return -EIO;
	keel_hex_encode(nonce, sizeof(nonce), schedule->nonce);
	return 0;
}

void dav_schedule_exit(struct dav_schedule *schedule)
{
	itip_exit(&schedule->itip);
}

static int calendar_search(struct dav_home *home, const struct dav_collection *calendar, const char *uid,
			   struct dav_found *out)
{
	struct dav_listing listing;
	struct dav_item item;
	int ret = dav_home_select(home, &calendar->place, INT64_MIN, INT64_MAX, uid, &listing);

	if (!ret && listing.n)
		ret = dav_home_get(home, &calendar->place, listing.items->name, &item);
	/* The calendar can have been removed since it was listed. */
	if (ret || !listing.n)
		return ret == -ENOENT ? 0 : ret;
	if (calendar->access == DAV_ACCESS_OWNER || !calendar_is_private(item.data, item.len))
		*out = (struct dav_found){ .place = calendar->place, .item = item };
	return 0;
}

int dav_schedule_find(struct dav_exchange *exchange, const char *uid, enum dav_access access,
		      const struct dav_place *except, struct dav_found *out)
{
	struct dav_collection *calendars;
	size_t n = 0;
	int ret = dav_home_list(&exchange->home, DAV_CALENDAR, &calendars, &n);

	*out = (struct dav_found){};
	for (size_t i = 0; !ret && i < n && !out->item.version; i++)
		if (calendars[i].access == access && !(except && dav_place_equals(except, &calendars[i].place)))
			ret = calendar_search(&exchange->home, &calendars[i], uid, out);
	return ret;
}

static enum itip_basis basis_read(const struct dav_exchange *exchange)
{
	if (strcmp(dav_header(exchange, "If-Match") ?: "*", "*") != 0)
		return ITIP_BASIS_CURRENT;
	return dav_header(exchange, "If-Schedule-Tag-Match") ? ITIP_BASIS_TAG : ITIP_BASIS_UNKNOWN;
}

static int destination_check(struct dav_exchange *exchange, const struct dav_collection *calendar, const char *uid,
			     struct dav_found *out)
{
	KEEL_CLEANUP(dav_schedule_exit) struct dav_schedule colleague = {};
	struct dav_found found = {};
	int ret = dav_schedule_init(&colleague, exchange);

	if (!ret)
		ret = calendar_search(&exchange->home, calendar, uid, &found);
	if (ret || !found.item.version)
		return ret;
	colleague.place = calendar->place;
	colleague.itip.address = calendar->owner_address;
	/* A version is the time of its change, in microseconds. */
	ret = itip_is_destination(&colleague.itip, (struct message_text){ found.item.data, found.item.len },
				  (int64_t)(found.item.version / 1000000));
	if (ret > 0)
		*out = found;
	return ret < 0 ? ret : 0;
}

static int destination_find(struct dav_exchange *exchange, const char *uid, struct dav_found *out)
{
	struct dav_collection *calendars;
	size_t n = 0;
	int ret = dav_home_list(&exchange->home, DAV_CALENDAR, &calendars, &n);

	for (size_t i = 0; !ret && i < n && !out->item.version; i++)
		if (calendars[i].access == DAV_ACCESS_WRITE)
			ret = destination_check(exchange, &calendars[i], uid, out);
	return ret;
}

/* Finds the event in another of the user's own calendars, or else where the user has moved it. */
static int twin_find(struct dav_exchange *exchange, const struct dav_collection *collection,
		     const struct dav_item *item, const struct collection_change *change, struct dav_found *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = {};
	struct content_facts facts;
	int ret;

	if (!change->resource.is_deletion)
		return dav_schedule_find(exchange, change->resource.uid, DAV_ACCESS_OWNER, &collection->place, out);
	ret = content_check(CONTENT_CALENDAR, item->data, item->len, &facts, &why);
	if (ret)
		return ret < 0 ? ret : 0;
	ret = dav_schedule_find(exchange, facts.uid, DAV_ACCESS_OWNER, &collection->place, out);
	if (ret || out->item.version || collection->access != DAV_ACCESS_OWNER)
		return ret;
	return destination_find(exchange, facts.uid, out);
}

static int decision_make(struct dav_schedule *schedule, const struct itip_change *request,
			 struct collection_change *change)
{
	struct itip *itip = &schedule->itip;
	const int ret = itip_change(itip, request);

	if (ret == -ESTALE) {
		keel_buffer_puts(&itip->why, "The organizer has updated this event. Read it again before you answer.");
		return CONTENT_BAD_OBJECT;
	}
	if (!ret && itip->data.len) {
		change->data = itip->data.data;
		change->len = itip->data.len;
	}
	return ret;
}

int dav_schedule_change(struct dav_schedule *schedule, const struct dav_collection *collection,
			const struct dav_item *item, struct collection_change *change)
{
	struct dav_exchange *exchange = schedule->exchange;
	const bool is_shared = collection->access != DAV_ACCESS_OWNER;
	struct itip_change request = {
		.before = { item->data, item->len },
		.after = { change->data, change->len },
		.basis = basis_read(exchange),
		.is_reply_unwanted = !strcasecmp(dav_header(exchange, "Schedule-Reply") ?: "", "F"),
	};
	struct dav_found twin = {};
	int ret = 0;

	if (is_shared || !item->version || change->resource.is_deletion)
		ret = twin_find(exchange, collection, item, change, &twin);
	if (ret)
		return ret;
	schedule->place = collection->place;
	if (is_shared) {
		schedule->itip.address = collection->owner_address;
		/* If the user has the event too, then this is the owner's invitation to it, and not the original. */
		schedule->may_organize = !twin.item.version;
	} else if (twin.item.version) {
		/* A client moves an event to another calendar by storing it there and then deleting it here. */
		if (change->resource.is_deletion)
			return 0;
		request.before = (struct message_text){ twin.item.data, twin.item.len };
	}
	return decision_make(schedule, &request, change);
}

int dav_schedule_commit(struct dav_schedule *schedule, const struct dav_place *place, struct collection_change *change)
{
	const struct itip *itip = &schedule->itip;

	for (size_t i = 0; i < itip->n_mails; i++)
		schedule->mails[i] = (struct dav_mail){ .sender = itip->mails[i].sender,
							.recipients = itip->mails[i].recipients.data,
							.recipients_len = itip->mails[i].recipients.len,
							.text = itip->mails[i].text.data,
							.len = itip->mails[i].text.len };
	return dav_home_change(&schedule->exchange->home, place, change, 1, schedule->mails, itip->n_mails);
}

void dav_schedule_fail(struct dav_schedule *schedule, int error)
{
	struct itip *itip = &schedule->itip;

	if (error == -EPERM && itip->n_mails)
		dav_refuse(schedule->exchange, STATUS_FORBIDDEN, XML_DAV "need-privileges",
			   "This change needs mail from %s, and you may not send from that address.",
			   itip->mails->sender);
	else if ((error == -EFBIG || error == -E2BIG) && itip->n_mails)
		dav_refuse(schedule->exchange, STATUS_TOO_LARGE, XML_CALDAV "max-resource-size",
			   "The invitation is larger, or has more recipients, than the site allows for mail.");
	else
		dav_fail(schedule->exchange, error, &itip->why);
}

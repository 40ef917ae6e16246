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

static int address_is_owned(void *arg, const char *address)
{
	const struct dav_schedule *schedule = arg;

	if (schedule->holder.kind == DAV_HOLDER_COLLEAGUE)
		return dav_home_writer_owns(&schedule->exchange->home, &schedule->holder.home, schedule->holder.address,
					    address);
	return dav_home_owns(&schedule->exchange->home, &schedule->holder.home, address);
}

static int group_has_user(void *arg, const char *address)
{
	const struct dav_schedule *schedule = arg;

	return dav_home_is_member(&schedule->exchange->home, address);
}

/* The core decides whether the user may send in that name. */
void dav_schedule_act_as(struct dav_schedule *schedule, const struct dav_holder *holder)
{
	schedule->holder = *holder;
	schedule->itip.address = holder->address;
}

int dav_schedule_init(struct dav_schedule *schedule, struct dav_exchange *exchange)
{
	const struct dav_holder user = dav_holder_of_user(exchange);
	uint8_t nonce[SCHEDULE_NONCE_BYTES];

	schedule->exchange = exchange;
	dav_schedule_act_as(schedule, &user);
	schedule->itip.now = time(NULL);
	schedule->itip.nonce = schedule->nonce;
	schedule->itip.owns = address_is_owned;
	schedule->itip.is_member = group_has_user;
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

static enum itip_basis basis_read(const struct dav_exchange *exchange)
{
	if (strcmp(dav_header(exchange, "If-Match") ?: "*", "*") != 0)
		return ITIP_BASIS_CURRENT;
	return dav_header(exchange, "If-Schedule-Tag-Match") ? ITIP_BASIS_TAG : ITIP_BASIS_UNKNOWN;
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

/* The stored copy decides, so that nobody takes it over by an edit. A damaged one leaves the UID empty. */
static int holder_choose(struct dav_schedule *schedule, const struct dav_collection *collection,
			 const struct dav_item *item, const struct collection_change *change,
			 struct content_facts *facts)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = {};
	struct dav_item copy = *item;
	struct dav_holder holder;
	int ret = item->version ? content_check(CONTENT_CALENDAR, item->data, item->len, facts, &why) : 0;

	if (ret < 0)
		return ret;
	if (ret || !item->version)
		*facts = (struct content_facts){};
	if (!facts->has_organizer && !change->resource.is_deletion) {
		copy = (struct dav_item){ .data = change->data, .len = change->len };
		snprintf(facts->uid, sizeof(facts->uid), "%s", change->resource.uid);
	}
	ret = dav_holder_find(schedule->exchange, collection, facts->uid, &copy, &holder);
	if (!ret)
		dav_schedule_act_as(schedule, &holder);
	return ret;
}

int dav_schedule_change(struct dav_schedule *schedule, const struct dav_collection *collection,
			const struct dav_item *item, struct collection_change *change)
{
	struct dav_exchange *exchange = schedule->exchange;
	const bool is_edit = item->version && !change->resource.is_deletion;
	struct itip_change request = {
		.before = { item->data, item->len },
		.after = { change->data, change->len },
		.basis = basis_read(exchange),
		.is_reply_unwanted = !strcasecmp(dav_header(exchange, "Schedule-Reply") ?: "", "F"),
	};
	struct content_facts facts;
	const struct dav_search search = { .uid = facts.uid,
					   .holder = &schedule->holder,
					   .except = &collection->place,
					   .is_for_deletion = change->resource.is_deletion };
	struct dav_found twin = {};
	int ret = holder_choose(schedule, collection, item, change, &facts);

	/* Such a copy is for information. An owner's two copies are equals, however. */
	if (ret || (schedule->holder.has_other && (!is_edit || schedule->holder.kind != DAV_HOLDER_OWNER)))
		return ret;
	/* A client moves an event to another calendar by storing it there and then deleting it here. */
	if (!is_edit)
		ret = dav_copy_find(exchange, &search, &twin);
	if (ret || (twin.item.version && change->resource.is_deletion))
		return ret;
	if (twin.item.version)
		request.before = (struct message_text){ twin.item.data, twin.item.len };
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

// SPDX-License-Identifier: GPL-2.0-or-later
/* GET, PUT, DELETE and MOVE of one event or card. */
#include <errno.h>
#include <inttypes.h>

#include "porcupined/front/dav/schedule.h"
#include "tools/lib/keel/cleanup.h"

#define RESPONDED INT32_MIN /* in place of an error: the refusal has been sent */
#define DELETION ((struct collection_change){ .resource = { .uid = "", .is_deletion = true } })

/* A resource as it was read. A change has that version as its condition, and is repeated if another came first. */
struct resource_state {
	struct dav_collection collection;
	struct dav_item item;
};

void dav_etag_format(const struct dav_collection *collection, uint64_t version, char out[DAV_ETAG_SIZE])
{
	/* Each of these levels has its own view of the bytes. */
	static const char *const views[DAV_ACCESS_OWNER + 1] = {
		[DAV_ACCESS_BUSY] = "-busy", [DAV_ACCESS_READ] = "-read"
	};

	snprintf(out, DAV_ETAG_SIZE, "\"%" PRIx64 "%s\"", version, views[collection->access] ?: "");
}

static bool item_is_hidden(const struct dav_collection *collection, const struct dav_item *item)
{
	if (collection->place.kind != DAV_CALENDAR || collection->access == DAV_ACCESS_OWNER || !item->version)
		return false;
	return collection->access == DAV_ACCESS_BUSY || item->is_damaged || calendar_is_private(item->data, item->len);
}

/* The owner's reminders must not ring on a reader's phone. A writer gets them, and would otherwise delete them. */
static bool item_has_foreign_alarms(const struct dav_collection *collection, const struct dav_item *item)
{
	if (collection->place.kind != DAV_CALENDAR || collection->access != DAV_ACCESS_READ)
		return false;
	return memmem(item->data, item->len, "VALARM", strlen("VALARM"));
}

static int alarms_strip(const struct dav_item *item, struct keel_buffer *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	KEEL_CLEANUP(content_exit) struct content content = { 0 };
	const int ret = content_parse(&content, item->data, item->len, &why);

	if (ret)
		return ret < 0 ? ret : -EBADMSG;
	CONTENT_EACH(calendar, &content.root, "VCALENDAR")
		for (struct content_line *part = calendar->first; part; part = part->next)
			content_remove_all(part, "VALARM");
	return content_write(&content, &content.root, out);
}

int dav_resource_view(const struct dav_collection *collection, const struct dav_item *item, struct keel_buffer *scratch,
		      const uint8_t **data, size_t *len)
{
	const bool is_hidden = item_is_hidden(collection, item);
	int ret;

	if (!is_hidden && !item_has_foreign_alarms(collection, item)) {
		*data = item->data;
		*len = item->len;
		return 0;
	}
	keel_buffer_clear(scratch);
	if (is_hidden)
		ret = calendar_redact(item->data, item->len, scratch);
	else
		ret = alarms_strip(item, scratch);
	*data = scratch->data;
	*len = ret ? 0 : scratch->len;
	return ret;
}

static void etag_add(struct dav_exchange *exchange, const struct dav_collection *collection, uint64_t version)
{
	char etag[DAV_ETAG_SIZE];

	dav_etag_format(collection, version, etag);
	keel_http_field_add(&exchange->fields, "ETag", etag);
}

static void schedule_tag_add(struct dav_exchange *exchange, const void *data, size_t len)
{
	char tag[ITIP_TAG_SIZE];

	if (exchange->target.place.kind == DAV_CALENDAR && !itip_tag(data, len, tag))
		keel_http_field_add(&exchange->fields, "Schedule-Tag", tag);
}

/* ---- conditions (RFC 9110 13) ---- */

/* A proxy that compresses makes a tag weak, so the weak form matches too. */
static bool field_matches(const char *field, const struct resource_state *state)
{
	char etag[DAV_ETAG_SIZE];

	dav_etag_format(&state->collection, state->item.version, etag);
	return state->item.version && (!strcmp(field, "*") || strstr(field, etag));
}

/* RFC 6638 8.3 */
static bool schedule_tag_matches(const char *field, const struct dav_item *item)
{
	char tag[ITIP_TAG_SIZE];

	return !field || (!itip_tag(item->data, item->len, tag) && strstr(field, tag));
}

static int conditions_check(struct dav_exchange *exchange, const struct resource_state *state)
{
	const char *wanted = dav_header(exchange, "If-Match"), *unwanted = dav_header(exchange, "If-None-Match");

	if ((wanted && !field_matches(wanted, state)) ||
	    !schedule_tag_matches(dav_header(exchange, "If-Schedule-Tag-Match"), &state->item)) {
		dav_refuse(exchange, STATUS_PRECONDITION_FAILED, NULL, "The item has changed since you have read it.");
		return RESPONDED;
	}
	if (unwanted && field_matches(unwanted, state)) {
		dav_refuse(exchange, STATUS_PRECONDITION_FAILED, NULL, "An item with this name exists already.");
		return RESPONDED;
	}
	return 0;
}

/* Reads a resource that the user is about to change. A writer sees only the time of a private event, and would lose the rest. */
static int state_read(struct dav_exchange *exchange, const struct dav_target *target, struct resource_state *out)
{
	const int ret = dav_home_find_item(&exchange->home, &target->place, target->name, &out->collection, &out->item);

	if (ret)
		return ret;
	if (out->collection.access < DAV_ACCESS_WRITE)
		return -EACCES;
	if (!item_is_hidden(&out->collection, &out->item))
		return 0;
	dav_refuse(exchange, STATUS_FORBIDDEN, XML_DAV "need-privileges", "Only its owner can change a private event.");
	return RESPONDED;
}

/* Returns -ESTALE if another change has come since the state was read. schedule is NULL for a change without mail. */
static int change_commit(struct dav_exchange *exchange, const struct resource_state *state,
			 struct collection_change *change, struct dav_schedule *schedule)
{
	int ret;

	change->resource.name = state->item.name;
	change->condition = state->item.version ? COLLECTION_IF_SAME : COLLECTION_IF_ABSENT;
	change->expected = state->item.version;
	if (schedule)
		ret = dav_schedule_commit(schedule, &state->collection.place, change);
	else
		ret = dav_home_change(&exchange->home, &state->collection.place, change, 1, NULL, 0);
	if (ret || change->outcome == COLLECTION_DONE)
		return ret;
	if (change->outcome == COLLECTION_CONDITION)
		return -ESTALE;
	exchange->target.place = state->collection.place;
	dav_refuse_change(exchange, change);
	return RESPONDED;
}

static bool item_has_organizer(const struct resource_state *state)
{
	char tag[ITIP_TAG_SIZE];

	return state->collection.place.kind == DAV_CALENDAR &&
	       itip_tag(state->item.data, state->item.len, tag) != -ENOENT;
}

/* Commits with the mail that the change causes. Afterwards the change has no data if other bytes were stored. */
static int change_schedule(struct dav_exchange *exchange, const struct resource_state *state,
			   struct collection_change *change)
{
	KEEL_CLEANUP(dav_schedule_exit) struct dav_schedule schedule = {};
	int ret = dav_schedule_init(&schedule, exchange);

	if (!ret)
		ret = dav_schedule_change(&schedule, &state->collection, &state->item, change);
	if (!ret)
		ret = change_commit(exchange, state, change, &schedule);
	if (!ret && !change->resource.is_deletion)
		schedule_tag_add(exchange, change->data, change->len);
	if (schedule.itip.data.len)
		change->data = NULL;
	if (!ret || ret == -ESTALE || ret == RESPONDED)
		return ret;
	dav_schedule_fail(&schedule, ret);
	return RESPONDED;
}

static void attempts_run(struct dav_exchange *exchange,
			 int (*attempt)(struct dav_exchange *exchange, struct keel_buffer *why))
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	int ret = -ESTALE;

	for (unsigned i = 0; ret == -ESTALE && i < DAV_ATTEMPTS_MAX; i++)
		ret = attempt(exchange, &why);
	if (ret && ret != RESPONDED)
		dav_fail(exchange, ret, &why);
}

/* ---- GET ---- */

void dav_get(struct dav_exchange *exchange)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer scratch = { 0 };
	const struct dav_target *target = &exchange->target;
	const char *known = dav_header(exchange, "If-None-Match");
	struct resource_state state;
	const uint8_t *data;
	size_t len;
	int ret = dav_home_find_item(&exchange->home, &target->place, target->name, &state.collection, &state.item);

	if (!ret && (!state.item.version || state.item.is_damaged))
		ret = state.item.is_damaged ? -EBADMSG : -ENOENT;
	if (!ret)
		ret = dav_resource_view(&state.collection, &state.item, &scratch, &data, &len);
	if (ret) {
		dav_fail(exchange, ret, NULL);
		return;
	}
	etag_add(exchange, &state.collection, state.item.version);
	if (known && field_matches(known, &state)) {
		dav_reply(exchange, STATUS_NOT_MODIFIED, NULL);
		return;
	}
	schedule_tag_add(exchange, data, len);
	keel_buffer_append(&exchange->body, data, len);
	dav_reply(exchange, STATUS_OK, target->place.kind == DAV_BOOK ? DAV_CARD_TYPE : DAV_CALENDAR_TYPE);
}

/* ---- PUT ---- */

/* Checks the data, and describes it in the change, which then points into the facts. */
static int change_prepare(struct dav_exchange *exchange, const struct resource_state *state,
			  struct collection_change *change, struct content_facts *facts, struct keel_buffer *why)
{
	const struct dav_collection *collection = &state->collection;
	const enum dav_kind kind = collection->place.kind;
	int ret;

	/* Only the server delivers to the scheduling inbox. */
	if (kind == DAV_INBOX)
		return -EACCES;
	ret = content_check(dav_content_kind(kind), change->data, change->len, facts, why);
	if (ret)
		return ret;
	/* An import can have stored any kind, and the user must be able to edit that. */
	if (kind == DAV_CALENDAR && !state->item.version &&
	    !(facts->component & dav_description_components(exchange, collection))) {
		keel_buffer_puts(why, "This calendar was created for other kinds of items.");
		return CONTENT_BAD_COMPONENT;
	}
	change->resource = (struct resource){ .uid = facts->uid, .start = facts->span.start, .end = facts->span.end };
	return 0;
}

static int put_try(struct dav_exchange *exchange, struct keel_buffer *why)
{
	struct collection_change change = { .data = exchange->request.body.data, .len = exchange->request.body.len };
	struct resource_state state;
	struct content_facts facts;
	int ret = state_read(exchange, &exchange->target, &state);

	if (ret == -ENOENT) {
		dav_refuse(exchange, STATUS_CONFLICT, NULL, "No calendar or address book of yours has this URL.");
		return RESPONDED;
	}
	if (!ret)
		ret = conditions_check(exchange, &state);
	if (!ret)
		ret = change_prepare(exchange, &state, &change, &facts, why);
	if (ret)
		return ret;
	if (facts.has_organizer || item_has_organizer(&state))
		ret = change_schedule(exchange, &state, &change);
	else
		ret = change_commit(exchange, &state, &change, NULL);
	if (ret)
		return ret;
	/* RFC 4791 5.3.4: without an ETag, the client knows that it must read what was stored. */
	if (change.data)
		etag_add(exchange, &state.collection, change.resource.version);
	dav_reply(exchange, state.item.version ? STATUS_NO_CONTENT : STATUS_CREATED, NULL);
	return 0;
}

void dav_put(struct dav_exchange *exchange)
{
	attempts_run(exchange, put_try);
}

/* ---- DELETE ---- */

static int source_read(struct dav_exchange *exchange, struct resource_state *out)
{
	const int ret = state_read(exchange, &exchange->target, out);

	if (ret)
		return ret;
	return out->item.version ? conditions_check(exchange, out) : -ENOENT;
}

static int delete_try(struct dav_exchange *exchange, struct keel_buffer *why)
{
	struct collection_change change = DELETION;
	struct resource_state state;
	int ret = source_read(exchange, &state);

	if (ret)
		return ret;
	if (item_has_organizer(&state))
		ret = change_schedule(exchange, &state, &change);
	else
		ret = change_commit(exchange, &state, &change, NULL);
	if (!ret)
		dav_reply(exchange, STATUS_NO_CONTENT, NULL);
	return ret;
}

void dav_resource_delete(struct dav_exchange *exchange)
{
	attempts_run(exchange, delete_try);
}

/* ---- MOVE ---- */

static int destination_read(struct dav_exchange *exchange, struct resource_state *out)
{
	const struct dav_place *source = &exchange->target.place;
	struct dav_target target;
	int ret;

	if (!dav_target_parse(dav_header(exchange, "Destination") ?: "", exchange->home.person, &target) ||
	    target.level != DAV_AT_RESOURCE || target.place.kind != source->kind ||
	    dav_place_equals(&target.place, source)) {
		dav_refuse(exchange, STATUS_FORBIDDEN, NULL,
			   "An item can only move to another collection of its kind.");
		return RESPONDED;
	}
	ret = state_read(exchange, &target, out);
	if (ret || !out->item.version || strcmp(dav_header(exchange, "Overwrite") ?: "T", "F") != 0)
		return ret;
	dav_refuse(exchange, STATUS_PRECONDITION_FAILED, NULL, "An item with this name exists already.");
	return RESPONDED;
}

/* A move must not take a colleague's only copy of a meeting out of that colleague's reach. */
static int holder_keep(struct dav_exchange *exchange, const struct resource_state *from,
		       const struct dav_collection *to, const char *uid)
{
	struct dav_holder before, after;
	int ret = dav_holder_find(exchange, &from->collection, uid, &from->item, &before);

	if (ret || before.kind == DAV_HOLDER_USER || !before.takes_part || before.has_other)
		return ret;
	ret = dav_holder_find(exchange, to, uid, &from->item, &after);
	if (ret || dav_holder_matches(&after, &before))
		return ret;
	dav_refuse(exchange, STATUS_FORBIDDEN, XML_DAV "need-privileges",
		   "This meeting is kept by %s, who may not write to the other calendar.", before.address);
	return RESPONDED;
}

/*
 * The collections can be in different shards. The copy comes first, so a failure leaves the item twice, and loses
 * nothing. A move sends no mail.
 */
static int move_try(struct dav_exchange *exchange, struct keel_buffer *why)
{
	struct collection_change copy = { 0 };
	struct resource_state from, to;
	struct content_facts facts;
	int ret = source_read(exchange, &from);

	if (!ret)
		ret = from.item.is_damaged ? -EBADMSG : destination_read(exchange, &to);
	if (ret)
		return ret;
	copy.data = from.item.data;
	copy.len = from.item.len;
	ret = change_prepare(exchange, &to, &copy, &facts, why);
	if (!ret && facts.has_organizer)
		ret = holder_keep(exchange, &from, &to.collection, facts.uid);
	if (!ret)
		ret = change_commit(exchange, &to, &copy, NULL);
	if (!ret)
		ret = change_commit(exchange, &from, &DELETION, NULL);
	if (!ret)
		dav_reply(exchange, to.item.version ? STATUS_NO_CONTENT : STATUS_CREATED, NULL);
	return ret;
}

void dav_move(struct dav_exchange *exchange)
{
	attempts_run(exchange, move_try);
}

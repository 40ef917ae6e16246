// SPDX-License-Identifier: GPL-2.0-or-later
/* Builds the index of an object, and looks into it. */
#include "porcupined/protocol/itip/object.h"

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"
#include "tools/lib/keel/sort.h"

#define TREE_BYTES_MAX (256u << 20)
#define DAY 86400
#define STAMP_MAX UINT64_C(253402300799) /* the end of the year 9999 */

/* The properties whose change attendees learn of, besides the times; and the values that mean the same as none. */
static const struct {
	const char *name, *implied;
} significant[] = {
	{ "SUMMARY", "" }, { "LOCATION", "" },   { "DESCRIPTION", "" },     { "URL", "" },
	{ "ATTACH", "" },  { "CONFERENCE", "" }, { "STATUS", "CONFIRMED" }, { "CLASS", "PUBLIC" },
};

/* Reads the number at *at, and skips a space after it. Anything else counts as 0. */
static int64_t number_read(const char **at, uint64_t max)
{
	uint64_t number = 0;

	if (*at && !keel_number_read(at, KEEL_DECIMAL, max, &number))
		*at += **at == ' ';
	return (int64_t)number;
}

static uint64_t text_digest(uint64_t seed, const char *text)
{
	size_t len = strlen(text);

	while (len && strchr(" \t\n", text[len - 1]))
		len--;
	return len ? itip_digest(seed, text, len) : 0;
}

/* Clients reorder the pieces of a rule, and add or drop the defaults. */
static void rule_read(struct itip_part *part, const char *rule)
{
	while (*rule) {
		const size_t len = strcspn(rule, ";");
		const struct message_text piece = { (const uint8_t *)rule, len };

		if (!strncasecmp(rule, "UNTIL=", strlen("UNTIL=")))
			part->until = number_read(&(const char *){ rule + strlen("UNTIL=") }, INT32_MAX);
		else if (!strncasecmp(rule, "COUNT=", strlen("COUNT=")))
			part->count = number_read(&(const char *){ rule + strlen("COUNT=") }, INT32_MAX);
		else if (!message_text_is(piece, "INTERVAL=1") && strncasecmp(rule, "WKST=", strlen("WKST=")) != 0)
			part->rule += itip_digest(0, rule, len);
		rule += len + (rule[len] == ';');
	}
}

static void line_read(struct itip *itip, struct itip_part *part, const struct content_line *line)
{
	struct calendar_time time;

	if (!strcmp(line->name, "RRULE"))
		rule_read(part, line->value);
	if (!strcmp(line->name, "RDATE"))
		for (const char *at = line->value; calendar_time_read(&itip->content, line, &at, &time);)
			part->rule += itip_digest(0, &time.at, sizeof(time.at));
	if (!strcmp(line->name, "VALARM"))
		part->alarms += text_digest(0, content_value(line, "TRIGGER") ?: "");
	for (size_t i = 0; i < KEEL_COUNT(significant); i++)
		if (!strcmp(line->name, significant[i].name) && !itip_is_same(line->value, significant[i].implied))
			part->text += text_digest(i << 32, content_unescape(&itip->content, line->value));
}

bool itip_line_is_served(struct itip *itip, const struct content_line *line)
{
	return itip_is_same(content_parameter(&itip->content, line, "SCHEDULE-AGENT") ?: "SERVER", "SERVER");
}

static enum itip_answer answer_parse(const char *partstat)
{
	for (enum itip_answer answer = 0; answer < ITIP_ANSWER_COUNT; answer++)
		if (itip_is_same(partstat, itip_answer_names[answer]))
			return answer;
	return ITIP_NEEDS_ACTION;
}

static int attendee_compare(const void *a, const void *b)
{
	return strcasecmp(((const struct itip_attendee *)a)->address, ((const struct itip_attendee *)b)->address);
}

static void attendees_read(struct itip *itip, struct itip_part *part)
{
	struct content *content = &itip->content;
	size_t n = 0;

	CONTENT_EACH(line, part->line, "ATTENDEE")
		n++;
	part->attendees = itip_take(itip, n, sizeof(*part->attendees));
	CONTENT_EACH(line, part->line, "ATTENDEE") {
		const char *address = itip_address(content, line);

		if (!address || !part->attendees)
			continue;
		part->attendees[part->n_attendees++] = (struct itip_attendee){
			.address = address,
			.line = line,
			.answer = answer_parse(content_parameter(content, line, "PARTSTAT")),
			.is_served = itip_line_is_served(itip, line),
			.is_forced = itip_is_same(content_parameter(content, line, "SCHEDULE-FORCE-SEND"), "REQUEST"),
		};
		part->roster += text_digest(0, address);
	}
	keel_sort(part->attendees, part->n_attendees, sizeof(*part->attendees), attendee_compare);
}

static void revisions_read(struct itip *itip, struct itip_part *part)
{
	const char *sequence = content_value(part->line, "SEQUENCE"), *kept = content_value(part->line, ITIP_REVISION);
	struct calendar_time time;

	part->written.sequence = number_read(&sequence, INT32_MAX);
	if (calendar_time_read(&itip->content, content_find(part->line, "DTSTAMP"), NULL, &time) && time.at > 0)
		part->written.stamp = time.at;
	if (calendar_time_read(&itip->content, content_find(part->line, "LAST-MODIFIED"), NULL, &time))
		part->modified = time.at;
	part->exchanged.sequence = kept ? number_read(&kept, INT32_MAX) : part->written.sequence;
	part->exchanged.stamp = number_read(&kept, STAMP_MAX);
}

/* NOLINTNEXTLINE(misc-no-recursion): a tree has at most CONTENT_DEPTH_MAX levels */
static void part_measure(struct itip_part *part, const struct content_line *line)
{
	part->n_lines++;
	part->n_bytes += line->bytes ? line->len : strlen(line->parameters) + strlen(line->value);
	for (const struct content_line *child = line->first; child; child = child->next)
		part_measure(part, child);
}

static void part_read(struct itip *itip, struct content_line *line, struct itip_part *part)
{
	part->line = line;
	part->has_time = calendar_times(&itip->content, line, &part->time, &part->is_all_day);
	part->is_cancelled = itip_is_same(content_value(line, "STATUS"), "CANCELLED");
	part->is_derived = content_find(line, ITIP_DERIVED) != NULL;
	for (const struct content_line *child = line->first; child; child = child->next)
		line_read(itip, part, child);
	part_measure(part, line);
	revisions_read(itip, part);
	attendees_read(itip, part);
}

/* Exchange names an instance of an all-day series by its midnight in the organizer's zone. */
int64_t itip_time_id(const struct calendar_time *time, bool is_all_day)
{
	return is_all_day && time->local % DAY == 0 ? time->local : time->at;
}

static int id_compare(const void *a, const void *b)
{
	const int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

	return (x > y) - (x < y);
}

static int part_compare(const void *a, const void *b)
{
	return id_compare(&((const struct itip_part *)a)->id, &((const struct itip_part *)b)->id);
}

static void exclusions_read(struct itip *itip, struct itip_object *object)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer ids = {};
	struct calendar_time time;

	CONTENT_EACH(line, object->master->line, "EXDATE")
		for (const char *at = line->value; calendar_time_read(&itip->content, line, &at, &time);)
			keel_buffer_append(&ids, &(int64_t){ itip_time_id(&time, object->master->is_all_day) },
					   sizeof(int64_t));
	itip_fail(itip, ids.failed);
	object->exclusions = itip_take(itip, ids.len, 1);
	if (!object->exclusions || !ids.len)
		return;
	memcpy(object->exclusions, ids.data, ids.len);
	object->n_exclusions = ids.len / sizeof(int64_t);
	keel_sort(object->exclusions, object->n_exclusions, sizeof(int64_t), id_compare);
}

static void ids_read(struct itip *itip, struct itip_object *object)
{
	const struct itip_part *master = NULL;
	struct calendar_time time;

	ITIP_EACH_PART(part, object)
		if (!content_find(part->line, "RECURRENCE-ID"))
			master = part;
	ITIP_EACH_PART(part, object) {
		const struct content_line *line = content_find(part->line, "RECURRENCE-ID");

		/* An unreadable one must not pass for the master. */
		part->id = line ? 0 : ITIP_MASTER;
		if (calendar_time_read(&itip->content, line, NULL, &time))
			part->id = itip_time_id(&time, object->is_of_days || (master ?: part)->is_all_day);
	}
	keel_sort(object->parts, object->n_parts, sizeof(*object->parts), part_compare);
}

void itip_object_index(struct itip *itip, struct itip_object *object)
{
	const char *kind = content_find(object->calendar, "VEVENT") ? "VEVENT" : "VTODO";
	size_t n = 0;

	*object = (struct itip_object){ .source = object->source,
					.calendar = object->calendar,
					.is_of_days = object->is_of_days,
					.is_identified = object->is_identified,
					.known = object->known,
					.n_known = object->n_known,
					.uid = "" };
	CONTENT_EACH(line, object->calendar, kind)
		n += line->is_component;
	object->parts = itip_take(itip, n, sizeof(*object->parts));
	if (!object->parts || !n)
		return;
	CONTENT_EACH(line, object->calendar, kind)
		if (line->is_component)
			part_read(itip, line, &object->parts[object->n_parts++]);
	ids_read(itip, object);
	if (object->is_identified)
		itip_object_identify(itip, object);
	object->uid = content_value(object->parts->line, "UID") ?: "";
	ITIP_EACH_PART(part, object)
		object->organizer_line = object->organizer_line ?: content_find(part->line, "ORGANIZER");
	object->organizer = itip_address(&itip->content, object->organizer_line);
	if (object->parts->id != ITIP_MASTER)
		return;
	object->master = object->parts;
	exclusions_read(itip, object);
	/* An attendee can be invited to one instance after leaving the series. */
	ITIP_EACH_PART(part, object)
		if (object->master->is_cancelled && part->exchanged.stamp <= object->master->exchanged.stamp)
			part->is_cancelled = true;
}

void itip_object_read(struct itip *itip, struct message_text text, struct itip_object *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = {};
	const struct content_line *last = itip->content.root.last;
	int ret;

	*out = (struct itip_object){ .source = text, .uid = "" };
	if (!text.len)
		return;
	itip->content.arena.limit = TREE_BYTES_MAX;
	ret = content_parse(&itip->content, text.at, text.len, &why);
	if (ret < 0)
		itip_fail(itip, ret);
	if (ret)
		return;
	for (struct content_line *line = last ? last->next : itip->content.root.first; line; line = line->next)
		if (!out->calendar && line->is_component && !strcmp(line->name, "VCALENDAR"))
			out->calendar = line;
	itip_object_index(itip, out);
}

bool itip_object_is_over(struct itip *itip, const struct itip_object *object)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = {};
	struct content_facts facts;
	int ret;

	if (!object->n_parts)
		return true;
	ret = content_check(CONTENT_CALENDAR, object->source.at, object->source.len, &facts, &why);
	if (ret < 0)
		itip_fail(itip, ret);
	if (ret || facts.component != CALENDAR_EVENT)
		return false;
	return (facts.span.start || facts.span.end) && facts.span.end < itip->now;
}

bool itip_object_excludes(const struct itip_object *object, int64_t id)
{
	return object->n_exclusions && bsearch(&id, object->exclusions, object->n_exclusions, sizeof(id), id_compare);
}

struct itip_part *itip_part_find(const struct itip_object *object, int64_t id)
{
	const struct itip_part key = { .id = id };

	return object->n_parts ? bsearch(&key, object->parts, object->n_parts, sizeof(key), part_compare) : NULL;
}

struct itip_part *itip_part_for(const struct itip_object *object, int64_t id)
{
	struct itip_part *part = itip_part_find(object, id);

	if (part || itip_object_excludes(object, id))
		return part;
	return object->master;
}

struct itip_attendee *itip_attendee_find(const struct itip_part *part, const char *address)
{
	const struct itip_attendee key = { .address = address };

	if (!part || !part->n_attendees || !address)
		return NULL;
	return bsearch(&key, part->attendees, part->n_attendees, sizeof(key), attendee_compare);
}

bool itip_part_names(struct itip *itip, const struct itip_part *part, const char *self)
{
	const struct itip_attendee *own = itip_attendee_find(part, self);

	return own && !content_parameter(&itip->content, own->line, ITIP_ADDED);
}

bool itip_part_names_more(struct itip *itip, const struct itip_part *part, const struct itip_part *other,
			  const char *organizer)
{
	if (!itip_part_charge(itip, part))
		return false;
	ITIP_EACH_ATTENDEE(attendee, part)
		if (!itip_is_same(attendee->address, organizer) && itip_part_names(itip, part, attendee->address) &&
		    !itip_part_names(itip, other, attendee->address))
			return true;
	return false;
}

int64_t itip_attendee_stamp(struct itip *itip, const struct itip_attendee *attendee)
{
	const char *stamp = attendee ? content_parameter(&itip->content, attendee->line, ITIP_STAMP) : NULL;

	return number_read(&stamp, STAMP_MAX);
}

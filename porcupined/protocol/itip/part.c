// SPDX-License-Identifier: GPL-2.0-or-later
/* Compares, copies and edits single parts. */
#include <inttypes.h>
#include <stdio.h>

#include "porcupined/protocol/itip/object.h"
#include "tools/lib/keel/cleanup.h"

/* These bound the CPU time and the memory of one decision. */
#define COPIED_LINES_MAX 1000000u
#define COPIED_BYTES_MAX (48u << 20)
#define LINE_PASSES 16u /* over a line whose parameters are edited */
#define NUMBER_SIZE sizeof("-9223372036854775808")

struct calendar_range itip_part_time(const struct itip_part *part, int64_t id)
{
	int64_t length, end;

	if (part->id == id)
		return part->time;
	if (__builtin_sub_overflow(part->time.end, part->time.start, &length) ||
	    __builtin_add_overflow(id, length, &end))
		end = id;
	return (struct calendar_range){ .start = id, .end = end };
}

static bool rule_is_extended(const struct itip_part *part, const struct itip_part *base)
{
	if (part->until && base->until)
		return part->until > base->until;
	if (part->count && base->count)
		return part->count > base->count;
	return (base->until || base->count) && !part->until && !part->count;
}

bool itip_part_is_moved(const struct itip_part *part, const struct itip_part *base)
{
	const struct calendar_range time = itip_part_time(base, part->id);

	if (part->has_time != base->has_time)
		return true;
	if (part->has_time && (part->time.start != time.start || part->time.end != time.end))
		return true;
	return part->id == ITIP_MASTER && (part->rule != base->rule || rule_is_extended(part, base));
}

bool itip_part_differs(const struct itip_part *part, const struct itip_part *base)
{
	if (part->id == ITIP_MASTER && (part->until != base->until || part->count != base->count))
		return true;
	return part->text != base->text || itip_part_is_moved(part, base);
}

static void time_add(struct content *content, struct content_line *part, const char *name,
		     const struct content_line *model, const struct calendar_time *like, int64_t at)
{
	char value[CALENDAR_TIME_SIZE];

	calendar_time_format(like, at, value);
	content_remove_all(part, name);
	content_add(content, part, name, model->parameters, value);
}

static bool cost_add(struct itip *itip, size_t lines, size_t bytes)
{
	itip->copied_lines += lines;
	itip->copied_bytes += bytes;
	if (itip->copied_lines > COPIED_LINES_MAX || itip->copied_bytes > COPIED_BYTES_MAX)
		itip_refuse(itip, CONTENT_BAD_INSTANCES, "The change concerns too many instances; make it in steps.");
	return !itip->error;
}

bool itip_part_charge(struct itip *itip, const struct itip_part *part)
{
	return cost_add(itip, part->n_lines, part->n_bytes);
}

bool itip_line_charge(struct itip *itip, const struct content_line *line)
{
	return line && !itip->error &&
	       cost_add(itip, 1, LINE_PASSES * (strlen(line->parameters) + strlen(line->value)));
}

const struct itip_part *itip_part_base(struct itip *itip, const struct itip_object *before, int64_t id)
{
	const struct itip_part *base = itip_part_for(before, id);

	return base && (base->id == id || itip_part_charge(itip, base)) ? base : NULL;
}

bool itip_instance_exists(struct itip *itip, const struct itip_part *master, int64_t id)
{
	return itip_part_charge(itip, master) && calendar_has_instance(&itip->content, master->line, id, NULL);
}

struct content_line *itip_part_copy(struct itip *itip, struct content *content, struct content_line *parent,
				    const struct itip_part *part, int64_t id)
{
	static const char *const rules[] = { "RRULE", "RDATE", "EXRULE", "EXDATE" }, *const ends[] = { "DTEND", "DUE" };
	const struct content_line *start;
	struct content_line *copy;
	struct calendar_time like;

	if (!itip_part_charge(itip, part))
		return NULL;
	copy = content_copy(content, parent, part->line);
	if (!copy || part->id == id)
		return copy;

	for (size_t i = 0; i < KEEL_COUNT(rules); i++)
		content_remove_all(copy, rules[i]);
	start = content_find(part->line, "DTSTART");
	if (!calendar_time_read(&itip->content, start, NULL, &like)) {
		time_add(content, copy, "RECURRENCE-ID", &(struct content_line){ .parameters = "" }, NULL, id);
		return copy;
	}
	time_add(content, copy, "RECURRENCE-ID", start, &like, id);
	time_add(content, copy, "DTSTART", start, &like, id);
	for (size_t i = 0; i < KEEL_COUNT(ends); i++)
		if (content_find(copy, ends[i]))
			time_add(content, copy, ends[i], start, &like, itip_part_time(part, id).end);
	return copy;
}

void itip_instance_split(struct itip *itip, const struct itip_object *object, int64_t id)
{
	const struct itip_part *base = itip_part_for(object, id);

	if (base && base == object->master && !base->is_cancelled && itip_instance_exists(itip, base, id))
		itip_part_copy(itip, &itip->content, object->calendar, base, id);
}

void itip_instance_include(struct itip *itip, const struct itip_object *object, int64_t id)
{
	struct calendar_time time;

	if (!itip_object_excludes(object, id) || !itip_part_charge(itip, object->master))
		return;
	CONTENT_EACH(line, object->master->line, "EXDATE") {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer others = {};
		const char *at = line->value;
		bool is_found = false;

		for (const char *from = at; calendar_time_read(&itip->content, line, &at, &time); from = at) {
			from += strspn(from, ", ");
			if (itip_time_id(&time, object->master->is_all_day) == id)
				is_found = true;
			else
				keel_buffer_printf(&others, "%s%.*s", others.len ? "," : "", (int)strcspn(from, ","),
						   from);
		}
		if (is_found && others.len)
			content_set_value(&itip->content, line, itip_keep(itip, &others));
		else if (is_found)
			content_remove(line);
	}
}

static bool name_begins(const struct content_line *line, const char *prefix)
{
	return !strncmp(line->name, prefix, strlen(prefix));
}

bool itip_line_is_personal(const struct content_line *line)
{
	static const char *const prefixes[] = { "VALARM", "ACKNOWLEDGED",   "CATEGORIES",           "COLOR",
						"X-MOZ-", "X-APPLE-TRAVEL", "X-APPLE-DEFAULT-ALARM" };

	for (size_t i = 0; i < KEEL_COUNT(prefixes); i++)
		if (name_begins(line, prefixes[i]))
			return true;
	return false;
}

void itip_part_strip(struct content *content, struct content_line *part)
{
	static const char *const parameters[] = { "SCHEDULE-AGENT", "SCHEDULE-FORCE-SEND", ITIP_STATUS, ITIP_STAMP,
						  ITIP_ADDED };

	for (struct content_line *line = part ? part->first : NULL; line; line = line->next) {
		/* An alarm could hide in any subcomponent. */
		if (line->is_component || itip_line_is_personal(line) || name_begins(line, ITIP_PRIVATE))
			content_remove(line);
		if (strcmp(line->name, "ATTENDEE") != 0 && strcmp(line->name, "ORGANIZER") != 0)
			continue;
		for (size_t i = 0; i < KEEL_COUNT(parameters); i++)
			content_set_parameter(content, line, parameters[i], NULL);
	}
}

void itip_part_inherit(struct itip *itip, struct content_line *part, const struct itip_part *base, const char *name)
{
	const char *value = content_value(base->line, name);

	if (value)
		content_set(&itip->content, part, name, value);
	else
		content_remove_all(part, name);
}

void itip_sequence_set(struct content *content, struct content_line *part, int64_t sequence)
{
	char value[NUMBER_SIZE];

	snprintf(value, sizeof(value), "%" PRId64, sequence < INT32_MAX ? sequence : INT32_MAX);
	content_set(content, part, "SEQUENCE", value);
}

void itip_revision_set(struct itip *itip, struct content_line *part, struct itip_revision revision)
{
	char value[2 * NUMBER_SIZE];

	snprintf(value, sizeof(value), "%" PRId64 " %" PRId64, revision.sequence, revision.stamp);
	content_set(&itip->content, part, ITIP_REVISION, value);
}

void itip_answer_set(struct itip *itip, struct itip_attendee *attendee, enum itip_answer answer, int64_t stamp)
{
	char value[NUMBER_SIZE];

	if (attendee->answer != answer) {
		content_set_parameter(&itip->content, attendee->line, "PARTSTAT", itip_answer_names[answer]);
		content_set_parameter(&itip->content, attendee->line, "RSVP", answer ? NULL : "TRUE");
	}
	attendee->answer = answer;
	snprintf(value, sizeof(value), "%" PRId64, stamp);
	content_set_parameter(&itip->content, attendee->line, ITIP_STAMP, stamp ? value : NULL);
}

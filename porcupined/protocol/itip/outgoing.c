// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/itip/outgoing.h"

#include <errno.h>
#include <strings.h>

#include "tools/lib/keel/cleanup.h"

/* Google ignores a reply with only the required properties. The attendee's own notes stay out. */
static const char *const reply_names[] = {
	"UID",     "RECURRENCE-ID", "SEQUENCE", "DTSTART", "DTEND",   "DURATION",      "DUE",       "RRULE",
	"SUMMARY", "LOCATION",      "STATUS",   "TRANSP",  "CREATED", "LAST-MODIFIED", "COMPLETED", "PERCENT-COMPLETE",
};

static void calendar_begin(struct itip_outgoing *outgoing)
{
	struct content *content = &outgoing->content;

	outgoing->calendar = content_add_component(content, &content->root, "VCALENDAR");
	content_add(content, outgoing->calendar, "PRODID", NULL, ITIP_PRODUCT);
	content_add(content, outgoing->calendar, "VERSION", NULL, "2.0");
	content_add(content, outgoing->calendar, "CALSCALE", NULL, "GREGORIAN");
	content_add(content, outgoing->calendar, "METHOD", NULL, itip_method_names[outgoing->method]);
	CONTENT_EACH(zone, outgoing->object->calendar, "VTIMEZONE")
		content_copy(content, outgoing->calendar, zone);
}

/* Another site cannot resolve a URN or a principal's URL. */
static void addresses_rewrite(struct content *content, struct content_line *part, const char *name)
{
	CONTENT_EACH(line, part, name) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer uri = {};
		const char *address = itip_mailto(content, line->value) ? NULL : itip_address(content, line);

		if (!address)
			continue;
		if (keel_buffer_printf(&uri, "mailto:%s", address))
			content->failed = true;
		else
			content_set_value(content, line, keel_buffer_text(&uri));
	}
}

static bool line_is_replied(const struct content_line *line)
{
	for (size_t i = 0; i < KEEL_COUNT(reply_names); i++)
		if (!strcmp(line->name, reply_names[i]))
			return true;
	return false;
}

/* RFC 5545 3.8.1.1, RFC 7986 5.10 and RFC 2397. */
static void files_remove(struct content *content, struct content_line *part)
{
	for (struct content_line *line = part->first; line; line = line->next) {
		if (strcmp(line->name, "ATTACH") != 0 && strcmp(line->name, "IMAGE") != 0)
			continue;
		if (content_parameter(content, line, "ENCODING") || !strncasecmp(line->value, "data:", strlen("data:")))
			content_remove(line);
	}
}

static struct content_line *part_add(struct itip_outgoing *outgoing, const struct itip_part *part, int64_t id,
				     int64_t sequence)
{
	struct content *content = &outgoing->content;
	char stamp[CALENDAR_TIME_SIZE];
	struct content_line *copy;

	if (!outgoing->calendar && !outgoing->itip->error)
		calendar_begin(outgoing);
	copy = itip_part_copy(outgoing->itip, content, outgoing->calendar, part, id);
	if (!copy || !itip_line_charge(outgoing->itip, outgoing->object->organizer_line))
		return NULL;
	outgoing->first = outgoing->first ?: copy;
	for (struct content_line *line = copy->first; outgoing->method == ITIP_REPLY && line; line = line->next)
		if (!line_is_replied(line))
			content_remove(line);
	if (outgoing->method == ITIP_REPLY && content_find(part->line, ITIP_RETITLED)) {
		content_remove_all(copy, "SUMMARY");
		content_remove_all(copy, "LOCATION");
	}
	content_remove_all(copy, "ORGANIZER");
	content_copy(content, copy, outgoing->object->organizer_line);
	if (outgoing->method != ITIP_REQUEST) {
		content_remove_all(copy, "ATTENDEE");
		for (size_t i = 0; i < outgoing->n_attendees; i++) {
			const struct itip_attendee *attendee = itip_attendee_find(part, outgoing->attendees[i]);

			content_copy(content, copy, attendee ? attendee->line : NULL);
		}
	}
	itip_part_strip(content, copy);
	if (outgoing->itip->omits_files)
		files_remove(content, copy);
	addresses_rewrite(content, copy, "ORGANIZER");
	addresses_rewrite(content, copy, "ATTENDEE");
	calendar_time_format(NULL, outgoing->stamp, stamp);
	content_set(content, copy, "DTSTAMP", stamp);
	itip_sequence_set(content, copy, sequence);
	return copy;
}

void itip_outgoing_add(struct itip_outgoing *outgoing, const struct itip_part *part, int64_t id, int64_t sequence)
{
	struct content_line *copy = part_add(outgoing, part, id, sequence);

	/* RFC 5546, 3.2.5 */
	if (outgoing->method == ITIP_CANCEL && !outgoing->is_removal)
		content_set(&outgoing->content, copy, "STATUS", "CANCELLED");
}

void itip_outgoing_add_reply(struct itip_outgoing *outgoing, const struct itip_part *part, int64_t id,
			     enum itip_answer answer)
{
	struct content_line *copy = part_add(outgoing, part, id, part->written.sequence);
	struct content_line *attendee = content_find(copy, "ATTENDEE");

	if (copy == outgoing->first)
		outgoing->answer = answer;
	content_set_parameter(&outgoing->content, attendee, "PARTSTAT", itip_answer_names[answer]);
	content_set_parameter(&outgoing->content, attendee, "RSVP", NULL);
}

static void recipients_mark(struct itip_outgoing *outgoing)
{
	struct content *content = &outgoing->content;

	CONTENT_EACH(line, outgoing->first, "ATTENDEE") {
		const char *address = itip_address(content, line);

		for (size_t i = 0; i < outgoing->n_attendees; i++)
			if (itip_is_same(address, outgoing->attendees[i]))
				content_set_parameter(content, line, ITIP_UNINVITED, "TRUE");
	}
	outgoing->has_uninvited = true;
}

void itip_outgoing_exclude(struct itip_outgoing *outgoing, const struct itip_part *part)
{
	const struct content_line *start;
	struct content_line *line;
	char value[CALENDAR_TIME_SIZE];
	struct calendar_time like;

	if (!itip_part_charge(outgoing->itip, outgoing->object->master))
		return;
	start = content_find(outgoing->object->master->line, "DTSTART");
	if (!calendar_time_read(&outgoing->itip->content, start, NULL, &like))
		return;
	calendar_time_format(&like, part->id, value);
	line = content_add(&outgoing->content, outgoing->first, "EXDATE", start->parameters, value);
	if (part->is_cancelled)
		return;
	content_set_parameter(&outgoing->content, line, ITIP_UNINVITED, "TRUE");
	if (!outgoing->has_uninvited)
		recipients_mark(outgoing);
}

void itip_outgoing_send(struct itip_outgoing *outgoing)
{
	struct itip *itip = outgoing->itip;

	if (outgoing->first && itip->n_mails == ITIP_MAILS_MAX)
		itip_refuse(itip, CONTENT_BAD_INSTANCES, "The change needs more than 100 messages; make it in steps.");
	if (outgoing->first && !itip->error) {
		struct itip_mail *mail = &itip->mails[itip->n_mails++];

		itip_mail_compose(outgoing, mail);
		itip_fail(itip, mail->text.failed ?: mail->recipients.failed);
		itip->mail_bytes += mail->text.len;
	}
	if (outgoing->content.failed)
		itip_fail(itip, -ENOMEM);
	if (itip->mail_bytes > ITIP_MAIL_BYTES_MAX)
		itip_refuse(itip, CONTENT_BAD_OBJECT, "The messages for this change are larger than 16 MiB.");
	content_exit(&outgoing->content);
}

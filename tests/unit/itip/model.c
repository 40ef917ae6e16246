// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * After any edits of a series, each attendee's calendar shows exactly the instances to which the attendee is invited,
 * by name or through a group. Each answer of a named attendee reaches the organizer's copy.
 */
#include <stdio.h>
#include <stdlib.h>

#include "tests/unit/itip/office.h"
#include "tools/lib/keel/cleanup.h"

#define DAYS 3
#define FIRST_DAY 1898553600 /* 2030-03-01T00:00:00Z */
#define ROUNDS 30
#define STEPS 25
#define GROUPS (3u << PEOPLE) /* among the guests */

struct part {
	bool is_override, is_excluded, is_cancelled;
	unsigned guests, hour, title;
};

static struct part plan[1 + DAYS]; /* the master, and the days */
static const char *const names[] = { "ann", "bob", "cat", "dan", "a-group", "b-group" };
static unsigned short seed[3];

static unsigned pick(unsigned n)
{
	return (unsigned)nrand48(seed) % n;
}

static void plan_edit(void)
{
	const unsigned day = pick(1 + DAYS), what = pick(day ? 6 : 4);
	struct part *part = &plan[day];

	if (what >= 4) {
		*part = (struct part){ .is_excluded = what == 4 };
		return;
	}
	if (day && !part->is_override) {
		*part = plan[0];
		part->is_override = true;
	}
	if (what == 0)
		part->title++;
	else if (what == 1 && day)
		part->hour = 10 + pick(3);
	else if (what == 2 && !pick(2))
		part->is_cancelled = !part->is_cancelled;
	else
		part->guests ^= 1u << (BOB + pick(KEEL_COUNT(names) - BOB));
}

static void plan_write(struct keel_buffer *out)
{
	keel_buffer_puts(out, "BEGIN:VCALENDAR\nVERSION:2.0\n");
	for (unsigned day = 0; day <= DAYS; day++) {
		if (day && !plan[day].is_override)
			continue;
		keel_buffer_printf(
			out,
			"BEGIN:VEVENT\nUID:u\nORGANIZER:mailto:ann@x.test\nDTSTART:2030030%uT%u0000Z\nSUMMARY:%u\n%s",
			day ?: 1, plan[day].hour, plan[day].title, plan[day].is_cancelled ? "STATUS:CANCELLED\n" : "");
		if (day)
			keel_buffer_printf(out, "RECURRENCE-ID:2030030%uT100000Z\n", day);
		else
			keel_buffer_puts(out, "RRULE:FREQ=DAILY\n");
		for (unsigned other = 1; !day && other <= DAYS; other++)
			if (plan[other].is_excluded)
				keel_buffer_printf(out, "EXDATE:2030030%uT100000Z\n", other);
		for (unsigned guest = BOB; guest < KEEL_COUNT(names); guest++)
			if (plan[day].guests & 1u << guest)
				keel_buffer_printf(out, GUEST("%s"), names[guest]);
		keel_buffer_puts(out, "END:VEVENT\n");
	}
	keel_buffer_puts(out, "END:VCALENDAR\n");
}

static const struct part *part_planned(unsigned day)
{
	return plan[day].is_override ? &plan[day] : plan;
}

/* Both return the hour and the title as one number, or 0 for no instance. */
static int64_t instance_planned(enum person guest, unsigned day)
{
	const struct part *part = part_planned(day);
	const unsigned ways = 1u << guest | (guest == CAT ? GROUPS : 0);

	if (plan[day].is_excluded || plan->is_cancelled || part->is_cancelled || !(part->guests & ways))
		return 0;
	return part->hour * 1000 + part->title;
}

/* Returns the component that a person's calendar shows on that day, or NULL. */
static struct content_line *instance_find(struct content *content, enum person person, unsigned day)
{
	const int64_t id = FIRST_DAY + (int64_t)(day - 1) * 86400 + 36000;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = {};
	struct content_line *shown = NULL;
	const char *text = copy(person);
	struct calendar_time time;

	ck_assert_int_eq(content_parse(content, text, strlen(text), &why), 0);
	CONTENT_EACH(event, content_find(&content->root, "VCALENDAR"), "VEVENT") {
		if (calendar_time_read(content, content_find(event, "RECURRENCE-ID"), NULL, &time))
			shown = time.at == id ? event : shown;
		else if (!shown && calendar_has_instance(content, event, id, NULL))
			shown = event;
	}
	return content_find(shown, "STATUS") ? NULL : shown;
}

static int64_t instance_shown(enum person guest, unsigned day)
{
	KEEL_CLEANUP(content_exit) struct content content = {};
	const struct content_line *shown = instance_find(&content, guest, day);
	struct calendar_time time;

	if (!calendar_time_read(&content, content_find(shown, "DTSTART"), NULL, &time))
		return 0;
	return time.at % 86400 / 3600 * 1000 + strtol(content_value(shown, "SUMMARY"), NULL, 10);
}

static struct content_line *guest_find(const struct content_line *event, enum person guest)
{
	CONTENT_EACH(line, event, "ATTENDEE")
		if (strstr(line->value, names[guest]))
			return line;
	return NULL;
}

static char answer_shown(enum person person, enum person guest, unsigned day)
{
	KEEL_CLEANUP(content_exit) struct content content = {};
	const struct content_line *line = guest_find(instance_find(&content, person, day), guest);

	return *(content_parameter(&content, line, "PARTSTAT") ?: "N");
}

/* For the whole series, or for the override that the guest sees on that day. */
static const char *answer_give(enum person guest, unsigned day)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = {};
	KEEL_CLEANUP(content_exit) struct content content = {};
	const struct content_line *shown = instance_find(&content, guest, day);
	const char *answer = pick(2) ? "ACCEPTED" : "TENTATIVE";

	if (!shown)
		return "";
	CONTENT_EACH(event, shown->parent, "VEVENT")
		if (event == shown || content_find(shown, "RRULE"))
			content_set_parameter(&content, guest_find(event, guest), "PARTSTAT", answer);
	ck_assert_int_eq(content_write(&content, &content.root, &text), 0);
	return put(guest, keel_buffer_text(&text));
}

static void step_take(void)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = {};
	const char *before = copy(ANN), *log;

	office.now += pick(2);
	if (pick(3)) {
		for (unsigned edits = 1 + pick(2); edits; edits--)
			plan_edit();
		plan_write(&text);
		log = put(ANN, keel_buffer_text(&text));
	} else {
		const enum person guest = BOB + pick(3);
		const unsigned day = 1 + pick(DAYS);
		const char old = answer_shown(guest, guest, day);

		log = answer_give(guest, day);
		if (part_planned(day)->guests & 1u << guest && old != answer_shown(guest, guest, day) &&
		    answer_shown(ANN, guest, day) != answer_shown(guest, guest, day))
			ck_abort_msg("the organizer lacks an answer: %s%s", copy(ANN), copy(guest));
	}
	for (enum person guest = BOB; guest < PEOPLE; guest++)
		for (unsigned day = 1; day <= DAYS; day++)
			if (instance_shown(guest, day) != instance_planned(guest, day)) {
				fprintf(stderr, "%s\n%s\n%s\n%s", before, copy(ANN), log, copy(guest));
				ck_abort_msg("%s has the wrong day %u", names[guest], day);
			}
}

START_TEST(copies_follow)
{
	const unsigned rounds = getenv("OSNC_LONG") ? 10 * ROUNDS : ROUNDS;

	seed[1] = (unsigned short)strtoul(getenv("OSNC_SEED") ?: "1", NULL, 10);
	printf("seed %u\n", seed[1]);
	office.basis = ITIP_BASIS_UNKNOWN;
	for (unsigned round = 0; round < rounds; round++) {
		memset(office.copies, 0, sizeof(office.copies));
		memset(plan, 0, sizeof(plan));
		plan[0] = (struct part){ .hour = 10, .guests = 1u << BOB };
		put(ANN, CALENDAR(EVENT("DTSTART:20300301T100000Z\nSUMMARY:0\nRRULE:FREQ=DAILY\n" GUEST("bob"))));
		for (unsigned step = 0; step < STEPS; step++)
			step_take();
	}
}
END_TEST

int main(void)
{
	const TTest *const tests[] = { copies_follow };

	return office_run("itip_model", tests, KEEL_COUNT(tests));
}

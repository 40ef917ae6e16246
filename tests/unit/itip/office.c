// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/itip/office.h"

#include <stdarg.h>
#include <stdlib.h>
#include <strings.h>

#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/cleanup.h"

struct office office;

static const char *const addresses[] = { "ann@x.test", "bob@x.test", "cat@x.test", "dan@x.test" };
static struct keel_arena arena;

static char *__attribute__((format(printf, 1, 2))) text_make(const char *format, ...)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = {};
	va_list arguments;

	va_start(arguments, format);
	keel_buffer_vprintf(&text, format, arguments);
	va_end(arguments);
	return memcpy(keel_arena_take(&arena, text.len + 1), keel_buffer_text(&text), text.len + 1);
}

static struct message_text text_of(const char *text)
{
	return (struct message_text){ (const uint8_t *)text, text ? strlen(text) : 0 };
}

static char *text_unfold(struct message_text folded)
{
	char *text = text_make("%.*s", (int)folded.len, folded.len ? (const char *)folded.at : ""), *out = text;

	for (const char *at = text; *at; at++) {
		if (at[0] == '\n' && at[1] == ' ')
			at++;
		else if (*at != '\r')
			*out++ = *at;
	}
	*out = '\0';
	return text;
}

/* Each person also has an alias, such as bob@alias.test. */
static int address_is_owned(void *own, const char *address)
{
	return !strncasecmp(address, own, strlen("ann@")) && !strcmp(address + strlen("ann@"), "alias.test");
}

static int group_has_person(void *own, const char *address)
{
	return (strstr(address, "-group@") && own == addresses[CAT]) || address_is_owned(own, address);
}

static void decision_init(struct itip *itip, enum person person)
{
	*itip = (struct itip){ .now = office.now,
			       .nonce = "n",
			       .address = addresses[person],
			       .owns = address_is_owned,
			       .is_member = group_has_person,
			       .arg = (void *)addresses[person] };
}

/* The calendar part as it travels, with anything that a receiver would remove. */
static char *object_decode(const char *mail)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = {};
	const char *at = strstr(strstr(mail, "text/calendar"), "\r\n\r\n") + strlen("\r\n\r\n");

	for (; *at != '\r'; at += strcspn(at, "\r") + 2)
		ck_assert_int_eq(keel_base64_read(at, strcspn(at, "\r"), &text), 0);
	return text_unfold((struct message_text){ text.data, text.len });
}

/* NOLINTNEXTLINE(misc-no-recursion): a delivery causes no mail */
static const char *mails_send(struct itip *itip)
{
	const char *log = "";

	for (size_t i = 0; i < itip->n_mails; i++) {
		struct itip_mail *mail = &itip->mails[i];
		const char *all = (const char *)mail->recipients.data, *method;

		office.mails[i] = text_make("%s", keel_buffer_text(&mail->text));
		office.objects[i] = object_decode(office.mails[i]);
		method = strstr(office.objects[i], "METHOD:") + strlen("METHOD:");
		log = text_make("%s%s%.*s", log, i ? ", " : "", (int)strcspn(method, "\n"), method);
		for (const char *to = all; to < all + mail->recipients.len; to += strlen(to) + 1) {
			const int person = strstr(to, "-group@") ? CAT : *to - 'a';

			log = text_make("%s %.3s", log, to);
			if (!office.is_mail_held && person >= 0 && person < PEOPLE)
				receive((enum person)person, office.mails[i],
					(struct itip_receipt){ .sender = mail->sender, .is_known = true });
		}
	}
	office.n_mails = itip->n_mails;
	return log;
}

static void data_store(struct itip *itip, enum person person)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = {};
	struct content_facts facts;

	if (!itip->data.len)
		return;
	ck_assert_int_eq(content_check(CONTENT_CALENDAR, itip->data.data, itip->data.len, &facts, &why), 0);
	office.copies[person] = text_make("%s", keel_buffer_text(&itip->data));
}

/* NOLINTNEXTLINE(misc-no-recursion) */
enum itip_outcome receive(enum person person, const char *mail, struct itip_receipt receipt)
{
	KEEL_CLEANUP(itip_exit) struct itip itip;
	struct itip_message message;

	decision_init(&itip, person);
	receipt.stored = text_of(office.copies[person]);
	receipt.outcome = ITIP_OUTCOME_NOT_FOUND;
	office.error = itip_message_read(&itip, text_of(mail), &message);
	if (!office.error)
		office.error = itip_receive(&itip, &message, &receipt);
	office.is_from_stranger = receipt.is_from_stranger;
	if (office.error)
		return receipt.outcome;
	data_store(&itip, person);
	if (receipt.answer)
		mails_send(&itip);
	else
		ck_assert_uint_eq(itip.n_mails, 0);
	return receipt.outcome;
}

const char *put(enum person person, const char *text)
{
	KEEL_CLEANUP(itip_exit) struct itip itip;

	decision_init(&itip, person);
	office.error = itip_change(&itip, &(struct itip_change){ .before = text_of(office.copies[person]),
								 .after = text_of(text),
								 .basis = office.basis,
								 .is_reply_unwanted = office.is_reply_unwanted });
	if (office.error)
		return "error";
	office.is_edited = itip.data.len;
	office.copies[person] = text ? text_make("%s", text) : NULL;
	data_store(&itip, person);
	return mails_send(&itip);
}

struct itip_copy copy_describe(enum person person, int64_t age)
{
	KEEL_CLEANUP(itip_exit) struct itip itip;
	struct itip_copy described;

	decision_init(&itip, person);
	ck_assert_int_eq(itip_copy_read(&itip, text_of(office.copies[person]), office.now - age, &described), 0);
	return described;
}

const char *copy(enum person person)
{
	return text_unfold(text_of(office.copies[person]));
}

const char *edit(enum person person, const char *from, const char *to)
{
	const char *text = copy(person), *at = strstr(text, from);

	assert_has(text, from);
	return put(person, text_make("%.*s%s%s", (int)(at - text), text, to, at + strlen(from)));
}

const char *extend(enum person person, const char *part)
{
	return edit(person, "END:VCALENDAR", text_make("%sEND:VCALENDAR", part));
}

const char *answers(enum person person, enum person guest)
{
	const char *all = "";

	for (char *rest = (char *)copy(person), *line; (line = strsep(&rest, "\n"));) {
		const char *answer = strstr(line, "PARTSTAT=");

		if (!strncmp(line, "ATTENDEE", strlen("ATTENDEE")) && strstr(line, addresses[guest]))
			all = text_make("%s%c", all, answer ? answer[strlen("PARTSTAT=")] : 'N');
	}
	return all;
}

const char *mail_make(const char *method, const char *parts)
{
	return text_make("From: bob@x.test\nContent-Type: text/calendar\n\n" CALENDAR("METHOD:%s\n%s"), method, parts);
}

static void office_init(void)
{
	office = (struct office){ .now = 1800000000, .basis = ITIP_BASIS_CURRENT }; /* 2027-01-15T08:00:00Z */
}

static void office_exit(void)
{
	keel_arena_free(&arena);
}

int office_run(const char *name, const TTest *const *tests, size_t n)
{
	Suite *suite = suite_create(name);
	TCase *tcase = tcase_create(name);
	SRunner *runner = srunner_create(suite);
	int failed = calendar_zones_load();

	tcase_add_checked_fixture(tcase, office_init, office_exit);
	tcase_set_timeout(tcase, 60);
	for (size_t i = 0; i < n; i++)
		tcase_add_test(tcase, tests[i]);
	suite_add_tcase(suite, tcase);
	srunner_run_all(runner, CK_ENV);
	failed |= srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}

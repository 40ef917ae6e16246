// SPDX-License-Identifier: GPL-2.0-or-later
/* What the core accepts from the front about a session with another server. */
#include "porcupined/link/session.h"

#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/cleanup.h"

static const struct smtp_outcome taken = { SMTP_FATE_TAKEN, 250, "2.0.0", "fine" };
static struct session_report got;

static bool accepts(struct session_progress progress, enum session_event event, struct session_report report)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer frame = { 0 };
	struct codec c = codec_writer(&frame);

	session_code_report(&c, &report, progress.recipients);
	c = codec_reader(frame.data, frame.len, NULL);
	return session_report_accept(&progress, event, &c, &got);
}

static bool accepts_outcome(enum session_phase phase, enum session_event event, struct smtp_outcome outcome)
{
	return accepts((struct session_progress){ phase, 1 }, event,
		       (struct session_report){ .outcomes = { outcome } });
}

START_TEST(a_delivery_needs_the_final_dot)
{
	const struct session_progress probe = { SESSION_ENVELOPE, 1, .is_probe = true };

	ck_assert(accepts_outcome(SESSION_SENT, SESSION_DONE, taken));
	ck_assert(!accepts_outcome(SESSION_SENDING, SESSION_DONE, taken));
	ck_assert(!accepts_outcome(SESSION_ENVELOPE, SESSION_DONE, taken));
	ck_assert(!accepts_outcome(SESSION_ENVELOPE, SESSION_BODY, taken));
	ck_assert(!accepts((struct session_progress){ SESSION_GREETING }, SESSION_CLOSED,
			   (struct session_report){ .state.trouble = taken }));
	ck_assert(accepts(probe, SESSION_DONE, (struct session_report){ .outcomes = { taken } }));
	ck_assert(!accepts(probe, SESSION_BODY, (struct session_report){ 0 }));
}
END_TEST

START_TEST(a_transaction_ends_with_all_its_outcomes)
{
	const struct smtp_outcome open = { SMTP_FATE_OPEN };

	ck_assert(accepts_outcome(SESSION_ENVELOPE, SESSION_BODY, open));
	ck_assert(!accepts_outcome(SESSION_SENT, SESSION_DONE, open));
	ck_assert(!accepts_outcome(SESSION_SENT, SESSION_CLOSED, open));
	ck_assert(!accepts_outcome(SESSION_SENT, SESSION_READY, open));
	ck_assert(!accepts_outcome(SESSION_SENDING, SESSION_BODY, open));
	ck_assert(!accepts_outcome(SESSION_SENDING, SESSION_DRAINED, open));
}
END_TEST

START_TEST(required_tls_comes_before_the_mail)
{
	const struct session_progress progress = { SESSION_GREETING, .needs_tls = true };

	ck_assert(accepts(progress, SESSION_READY, (struct session_report){ .state.has_tls = true }));
	ck_assert(!accepts(progress, SESSION_READY, (struct session_report){ 0 }));
}
END_TEST

START_TEST(texts_stay_in_their_line)
{
	struct smtp_outcome outcome = { SMTP_FATE_REFUSED, 550, "5.1.1", "no__Action: delivered" };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer frame = { 0 };
	struct codec c = codec_writer(&frame);

	session_code_report(&c, &(struct session_report){ .outcomes = { outcome } }, 1);
	for (size_t i = 0; i < frame.len; i++)
		frame.data[i] = frame.data[i] == '_' ? '\n' : frame.data[i];
	c = codec_reader(frame.data, frame.len, NULL);
	ck_assert(session_report_accept(&(struct session_progress){ SESSION_SENT, 1 }, SESSION_DONE, &c, &got));
	ck_assert_str_eq(got.outcomes[0].text, "no??Action: delivered");
	outcome.status[3] = '\n';
	ck_assert(!accepts_outcome(SESSION_SENT, SESSION_DONE, outcome));
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_test(tc, a_delivery_needs_the_final_dot);
	tcase_add_test(tc, a_transaction_ends_with_all_its_outcomes);
	tcase_add_test(tc, required_tls_comes_before_the_mail);
	tcase_add_test(tc, texts_stay_in_their_line);
	return suite_run("session", tc);
}

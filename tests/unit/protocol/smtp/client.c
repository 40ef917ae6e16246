// SPDX-License-Identifier: GPL-2.0-or-later
/* The client's engine: RFC 5321 3 and 4 from the other side. */
#include "tests/unit/protocol/smtp/talk.h"
#include "tools/lib/keel/cleanup.h"

#include <check.h>
#include <stdlib.h>

#define HELLO "S: 220 mx.example ESMTP\nC: EHLO c.example\n"
#define PLAIN HELLO "S: 250-mx.example\nS: 250 8BITMIME\nE: READY\n"
#define GROUPED \
	HELLO "S: 250-mx.example\nS: 250-PIPELINING\nS: 250-SIZE 1000\nS: 250-SMTPUTF8\nS: 250 8BITMIME\nE: READY\n"
#define MAIL \
	"A: mail - a@b 100 x@y\nC: MAIL FROM:<a@b>\nS: 250 2.1.0 OK\nC: RCPT TO:<x@y>\nS: 250 OK\nC: DATA\nS: 354 go on\nE: BODY\n"
#define TEXT "A: body text|\nA: end\nC: text\nC: .\n"
#define TAKEN "S: 250 2.6.0 mine now\nE: DONE\nO: TAKEN 250 2.6.0 mine now\nE: READY\n"
#define QUIT "A: quit\nC: QUIT\nS: 221 bye\nE: CLOSE\n"
#define TWO "A: mail - a@b 100 x@y z@y\nC: MAIL FROM:<a@b> SIZE=100\nC: RCPT TO:<x@y>\nC: RCPT TO:<z@y>\nC: DATA\n"

/* clang-format off */
static const struct talk talks[] = {
{ "5321-3.3 a message, one command after the other", PLAIN MAIL TEXT TAKEN QUIT },
{ "5321-3.3 two messages in one session", PLAIN MAIL TEXT TAKEN MAIL TEXT TAKEN QUIT },
{ "5321-3.2 a server that knows no EHLO", "S: 220 old\nC: EHLO c.example\nS: 502 what\nC: HELO c.example\nS: 250 old\nE: READY\n" MAIL TEXT TAKEN QUIT },
{ "2920-3.1 commands in a group; 1870-6 SIZE", GROUPED TWO "S: 250 OK\nS: 250 OK\nS: 250 OK\nS: 354 go on\nE: BODY\n" TEXT
	"S: 250 OK\nE: DONE\nO: TAKEN 250 2.0.0 OK\nO: TAKEN 250 2.0.0 OK\nE: READY\n" QUIT },
{ "5321-4.5.2 dots are doubled, and a last line gets its end",
	PLAIN MAIL "A: body .a|b.|..|.\nA: end\nC: ..a\nC: b.\nC: ...\nC: ..\nC: .\n" TAKEN QUIT },
{ "5321-4.5.2 an empty message", PLAIN MAIL "A: end\nC: .\n" TAKEN QUIT },
{ "5321-3.3 one recipient of two is refused, the other one gets it",
	GROUPED TWO "S: 250 OK\nS: 550 5.1.1 no such user\nS: 250 OK\nS: 354 go on\nE: BODY\n" TEXT
	"S: 250 OK\nE: DONE\nO: REFUSED 550 5.1.1 no such user\nO: TAKEN 250 2.0.0 OK\nE: READY\n" QUIT },
{ "2920-3.1 all recipients are refused, but DATA is taken: a dot alone ends it",
	GROUPED TWO "S: 250 OK\nS: 550 no\nS: 451 4.7.1 come back\nS: 354 go on\nC: .\nE: DONE\nO: REFUSED 550 5.0.0 no\nO: LATER 451 4.7.1 come back\n"
	"S: 554 nobody\nE: READY\n" QUIT },
{ "5321-4.1.1.5 all recipients are refused: RSET, then the next message",
	GROUPED TWO "S: 250 OK\nS: 550 no\nS: 550 no\nS: 503 nobody\nC: RSET\nE: DONE\nO: REFUSED 550 5.0.0 no\nO: REFUSED 550 5.0.0 no\nS: 250 OK\nE: READY\n" QUIT },
{ "5321-4.1.1.5 the same without a group: no DATA",
	PLAIN "A: mail - a@b 1 x@y\nC: MAIL FROM:<a@b>\nS: 250 OK\nC: RCPT TO:<x@y>\nS: 450 4.2.0 greylisted\nC: RSET\nE: DONE\n"
	"O: LATER 450 4.2.0 greylisted\nS: 250 OK\nE: READY\n" MAIL TEXT TAKEN QUIT },
{ "5321-3.3 MAIL is refused",
	PLAIN "A: mail - a@b 1 x@y\nC: MAIL FROM:<a@b>\nS: 553 5.7.1 not you\nE: DONE\nO: REFUSED 553 5.7.1 not you\nE: READY\n" MAIL TEXT TAKEN QUIT },
{ "2920-3.1 MAIL is refused in a group: what follows means nothing",
	GROUPED TWO "S: 451 4.3.0 later\nS: 503 no MAIL\nS: 503 no MAIL\nS: 503 no RCPT\nE: DONE\nO: LATER 451 4.3.0 later\nO: LATER 451 4.3.0 later\nE: READY\n" QUIT },
{ "2920-3.1 MAIL is refused in a group, and DATA is taken all the same",
	GROUPED TWO "S: 550 no\nS: 503 no\nS: 503 no\nS: 354 oh\nC: .\nE: DONE\nO: REFUSED 550 5.0.0 no\nO: REFUSED 550 5.0.0 no\nS: 250 well\nE: READY\n" QUIT },
{ "5321-4.2.5 the message is refused behind its dot: that is about all who were accepted",
	GROUPED TWO "S: 250 OK\nS: 250 OK\nS: 450 full\nS: 354 go on\nE: BODY\n" TEXT
	"S: 554-5.7.1 spam,\nS: 554 5.7.1 we think\nE: DONE\nO: REFUSED 554 5.7.1 spam, we think\nO: LATER 450 4.0.0 full\nE: READY\n" QUIT },
{ "5321-4.5.3.1.10 552 behind an accepted recipient: too many, the rest may come later",
	GROUPED TWO "S: 250 OK\nS: 250 OK\nS: 552 too many\nS: 354 go on\nE: BODY\n" TEXT
	"S: 250 OK\nE: DONE\nO: TAKEN 250 2.0.0 OK\nO: LATER 552 5.0.0 too many\nE: READY\n" QUIT },
{ "5321-4.5.3.1.10 552 for the first one means him; 550 behind an accepted one, too",
	GROUPED TWO "S: 250 OK\nS: 552 5.2.2 full\nS: 250 OK\nS: 354 go on\nE: BODY\n" TEXT
	"S: 250 OK\nE: DONE\nO: REFUSED 552 5.2.2 full\nO: TAKEN 250 2.0.0 OK\nE: READY\n" TWO
	"S: 250 OK\nS: 250 OK\nS: 550 no\nS: 354 go on\nE: BODY\n" TEXT
	"S: 250 OK\nE: DONE\nO: TAKEN 250 2.0.0 OK\nO: REFUSED 550 5.0.0 no\nE: READY\n" QUIT },
{ "5321-4.3.2 250 where nothing has been sent is no 250",
	PLAIN "A: mail - a@b 1 x@y\nC: MAIL FROM:<a@b>\nS: 250 OK\nC: RCPT TO:<x@y>\nS: 250 OK\nC: DATA\nS: 250 OK\nC: RSET\n"
	"E: DONE\nO: LATER 0 4.5.0 the server accepted a message before it had been sent\nS: 250 OK\nE: READY\n" MAIL "S: 250 OK\n"
	"E: DONE\nO: LATER 0 4.5.0 the server accepted a message before it had been sent\nE: CLOSE\nO: LATER 0 4.5.0 the server accepted a message before it had been sent\n" },
{ "5321-4.2.1 DATA is refused", PLAIN "A: mail - a@b 1 x@y\nC: MAIL FROM:<a@b>\nS: 250 OK\nC: RCPT TO:<x@y>\nS: 250 OK\nC: DATA\nS: 452 4.3.1 no room\nC: RSET\n"
	"E: DONE\nO: LATER 452 4.3.1 no room\nS: 250 OK\nE: READY\n" QUIT },
{ "1870-6.1 a message larger than the server takes: not a word to it",
	GROUPED "A: mail - a@b 1001 x@y\nE: DONE\nO: REFUSED 0 5.3.4 the message exceeds the server's size limit\nE: READY\n" QUIT },
{ "1870-6.1 one that just fits",
	GROUPED "A: mail - a@b 1000 x@y\nC: MAIL FROM:<a@b> SIZE=1000\nC: RCPT TO:<x@y>\nC: DATA\nS: 550 no\nS: 503 no\nS: 503 no\n"
	"E: DONE\nO: REFUSED 550 5.0.0 no\nE: READY\n" QUIT },
{ "6152-3 8-bit text, with and without 8BITMIME",
	PLAIN "A: mail 8 a@b 1 x@y\nC: MAIL FROM:<a@b> BODY=8BITMIME\nS: 550 no\nE: DONE\nO: REFUSED 550 5.0.0 no\nE: READY\n" QUIT },
{ "6152-3 8-bit text without 8BITMIME", HELLO "S: 250 mx.example\nE: READY\nA: mail 8 a@b 1 x@y\nE: DONE\n"
	"O: REFUSED 0 5.6.3 the message has 8-bit text, but the server does not offer 8BITMIME\nE: READY\n" QUIT },
{ "6531-3.2 an internationalised message without SMTPUTF8; among others only who needs it is refused",
	PLAIN "A: mail u a@b 1 x@y\nE: DONE\nO: REFUSED 0 5.6.7 the message is internationalised, but the server does not offer SMTPUTF8\nE: READY\n"
	"A: mail - a@b 1 \xc3\xb8@y x@y\nC: MAIL FROM:<a@b>\nS: 250 OK\nC: RCPT TO:<x@y>\nS: 550 no\nC: RSET\nE: DONE\n"
	"O: REFUSED 0 5.6.7 the message is internationalised, but the server does not offer SMTPUTF8\nO: REFUSED 550 5.0.0 no\nS: 250 OK\nE: READY\n" QUIT },
{ "6531-3.4 SMTPUTF8 where it is needed", GROUPED "A: mail - a@b 0 \xc3\xb8@y\nC: MAIL FROM:<a@b> SMTPUTF8\nC: RCPT TO:<\xc3\xb8@y>\nC: DATA\n"
	"S: 250 OK\nS: 550 no\nS: 503 no\nC: RSET\nE: DONE\nO: REFUSED 550 5.0.0 no\nS: 250 OK\nE: READY\n" QUIT },
{ "5321-4.5.5 a null sender", PLAIN "A: mail - <> 1 x@y\nC: MAIL FROM:<>\nS: 550 no\nE: DONE\nO: REFUSED 550 5.0.0 no\nE: READY\n" QUIT },
{ "5321-3.1 a server that takes no mail, or not now",
	"S: 554 5.3.2 no SMTP here\nC: QUIT\nS: 221 bye\nE: CLOSE\nO: LATER 554 5.3.2 no SMTP here\n" },
{ "5321-3.8 421 as greeting", "S: 421 4.3.2 busy\nE: CLOSE\nO: LATER 421 4.3.2 busy\n" },
{ "5321-3.8 421 in the middle of a message's envelope",
	PLAIN "A: mail - a@b 1 x@y z@y\nC: MAIL FROM:<a@b>\nS: 250 OK\nC: RCPT TO:<x@y>\nS: 421 4.3.2 going\nE: DONE\nO: LATER 421 4.3.2 going\nO: LATER 421 4.3.2 going\n"
	"E: CLOSE\nO: LATER 421 4.3.2 going\n" },
{ "5321-3.8 421 in the place of an answer to MAIL",
	PLAIN "A: mail - a@b 1 x@y\nC: MAIL FROM:<a@b>\nS: 421 4.4.2 idle\nE: DONE\nO: LATER 421 4.4.2 idle\nE: CLOSE\nO: LATER 421 4.4.2 idle\n" },
{ "5321-4.5.3.2 no answer to the dot: it may come twice",
	PLAIN MAIL TEXT "A: lost timed out\nE: DONE\nO: LATER 0 4.4.2 timed out\nE: CLOSE\nO: LATER 0 4.4.2 timed out\n" },
{ "5321-4.1.1.4 an answer within the message: nothing more is sent",
	PLAIN MAIL "A: body tex\nS: 452 4.3.1 full\nC? tex\nE: DONE\nO: LATER 452 4.3.1 full\nE: CLOSE\nO: LATER 452 4.3.1 full\n" },
{ "5321-4.2.5 a refusal within the message is about this message only: others may still go to this server",
	PLAIN MAIL "A: body tex\nS: 552 5.3.4 too large\nC? tex\nE: DONE\nO: REFUSED 552 5.3.4 too large\nE: CLOSE\nO: LATER 552 5.3.4 too large\n" },
{ "5321-4.2 what is no SMTP", "S: HTTP/1.0 400 Bad Request\nE: CLOSE\nO: LATER 0 4.4.2 the server does not speak SMTP\n" },
{ "5321-4.2 three digits", "S: 2a0 mx\nE: CLOSE\nO: LATER 0 4.4.2 the server does not speak SMTP\n" },
{ "5321-4.2 what is no printable ASCII is not shown; 3463-2 a status has numbers of up to three digits",
	"S: 554 5.1234.1 a\tb\xc3\xb8\nC: QUIT\nS: 221 bye\nE: CLOSE\nO: LATER 554 5.0.0 5.1234.1 a?b??\n" },
{ "5321-4.2 codes from 200 to 599 only", "S: 620 mx\nE: CLOSE\nO: LATER 0 4.4.2 the server does not speak SMTP\n" },
{ "5321-6.3 the server is ourselves",
	"S: 220 C.Example ESMTP\nC: QUIT\nS: 221 bye\nE: CLOSE\nO: REFUSED 0 5.4.6 mail for this domain loops back to this server\n" },
{ "3207-4 STARTTLS where it is offered; what was known is forgotten; 3207-6 octets behind its answer are thrown away",
	HELLO "S: 250-mx.example\nS: 250-8BITMIME\nS: 250 STARTTLS\nC: STARTTLS\nS: 220 go\nE: TLS\nA: secured\nC: EHLO c.example\n"
	"S: 250 mx.example\nE: READY\nA: mail 8 a@b 1 x@y\nE: DONE\nO: REFUSED 0 5.6.3 the message has 8-bit text, but the server does not offer 8BITMIME\nE: READY\n" QUIT,
	{ .starttls = true } },
{ "3207-4.2 TLS is there: it is not begun again, and what was said of sizes before does not count",
	HELLO "S: 250-SIZE 10\nS: 250 STARTTLS\nC: STARTTLS\nS: 220 go\nE: TLS\nA: secured\nC: EHLO c.example\nS: 250 STARTTLS\nE: READY\n" MAIL TEXT TAKEN QUIT,
	{ .starttls = true, .tls_needed = true } },
{ "7435-3 STARTTLS is refused: without it, unless it is needed",
	HELLO "S: 250 STARTTLS\nC: STARTTLS\nS: 454 4.3.0 not now\nE: READY\n" QUIT, { .starttls = true } },
{ "TLS is needed: STARTTLS is refused",
	HELLO "S: 250 STARTTLS\nC: STARTTLS\nS: 454 4.3.0 not now\nC: QUIT\nS: 221 bye\nE: CLOSE\nO: LATER 0 4.7.10 TLS is required, but the server does not offer STARTTLS\n",
	{ .starttls = true, .tls_needed = true } },
{ "TLS is needed: it is not offered", HELLO "S: 250 mx\nC: QUIT\nS: 221 bye\nE: CLOSE\nO: LATER 0 4.7.10 TLS is required, but the server does not offer STARTTLS\n",
	{ .starttls = true, .tls_needed = true, .user = "u", .password = "sesame" } },
{ "4954-4 a login by PLAIN", HELLO "S: 250-mx\nS: 250 AUTH LOGIN PLAIN\nC: AUTH PLAIN AHUAc2VzYW1l\nS: 235 in\nE: READY\n" QUIT, { .user = "u", .password = "sesame" } },
{ "4954-4 a login by LOGIN", HELLO "S: 250 AUTH LOGIN\nC: AUTH LOGIN\nS: 334 VXNlcm5hbWU6\nC: dQ==\nS: 334 UGFzc3dvcmQ6\nC: c2VzYW1l\nS: 235 in\nE: READY\n" QUIT,
	{ .user = "u", .password = "sesame" } },
{ "4954-6 a login that fails; a question behind PLAIN is none that we answer",
	HELLO "S: 250 AUTH PLAIN\nC: AUTH PLAIN AHUAc2VzYW1l\nS: 535 5.7.8 no\nC: QUIT\nS: 221 bye\nE: CLOSE\nO: LATER 535 5.7.8 no\n", { .user = "u", .password = "sesame" } },
{ "4954-4 PLAIN and then a question", HELLO "S: 250 AUTH PLAIN\nC: AUTH PLAIN AHUAc2VzYW1l\nS: 334 more\nC: QUIT\nS: 221 bye\nE: CLOSE\nO: LATER 334 4.0.0 more\n",
	{ .user = "u", .password = "sesame" } },
{ "4954-3 no mechanism in common", HELLO "S: 250 AUTH CRAM-MD5\nC: QUIT\nS: 221 bye\nE: CLOSE\nO: LATER 0 4.7.0 the server offers neither AUTH PLAIN nor AUTH LOGIN\n",
	{ .user = "u", .password = "sesame" } },
};
/* clang-format on */

START_TEST(talks_hold)
{
	ck_assert_uint_eq(talk_run(talks, KEEL_COUNT(talks)), 0);
}
END_TEST

static enum smtp_client_event say(struct smtp_client *c, const char *text, struct keel_buffer *out)
{
	const uint8_t *at = (const uint8_t *)text;

	return smtp_client_step(c, &at, at + strlen(text), out);
}

/* RFC 5321 4.5.3.2 */
START_TEST(patience)
{
	static const struct smtp_client_config config = { .hostname = "c.example" };
	struct smtp_client *c = smtp_client_new(&config);
	struct smtp_outcome outcome;
	const char *recipient = "x@y";
	struct keel_buffer out;

	keel_buffer_init(&out, 0);
	ck_assert_uint_eq(smtp_client_patience(c), 300);
	ck_assert_int_eq(say(c, "220 a\r\n250 a\r\n", &out), SMTP_CLIENT_READY);
	smtp_client_mail(c, &(struct smtp_client_mail){ "a@b", &recipient, &outcome, 1, 0, false, false }, &out);
	ck_assert_uint_eq(smtp_client_patience(c), 300);
	say(c, "250 a\r\n250 a\r\n", &out);
	ck_assert_uint_eq(smtp_client_patience(c), 120);
	ck_assert_int_eq(say(c, "354 a\r\n", &out), SMTP_CLIENT_BODY);
	ck_assert_uint_eq(smtp_client_patience(c), 180);
	ck_assert(!smtp_client_in_doubt(c));
	smtp_client_body_end(c, &out);
	ck_assert_uint_eq(smtp_client_patience(c), 600);
	ck_assert(smtp_client_in_doubt(c));
	smtp_client_free(&c);
	keel_buffer_free(&out);
}
END_TEST

/* Half the hosts of the world are called localhost or debian. */
START_TEST(a_name_without_a_domain_is_not_only_ours)
{
	static const struct smtp_client_config config = { .hostname = "localhost" };
	struct smtp_client *c = smtp_client_new(&config);
	struct keel_buffer out;

	keel_buffer_init(&out, 0);
	ck_assert_int_eq(say(c, "220 localhost ESMTP\r\n250 localhost\r\n", &out), SMTP_CLIENT_READY);
	smtp_client_free(&c);
	keel_buffer_free(&out);
}
END_TEST

/* A line of any length is read, an answer without an end is not. */
START_TEST(long_answers)
{
	static const struct smtp_client_config config = { .hostname = "c.example" };
	struct smtp_client *c = smtp_client_new(&config);
	struct keel_buffer out, line;

	keel_buffer_init(&out, 0);
	keel_buffer_init(&line, 0);
	keel_buffer_puts(&line, "220 ");
	for (int i = 0; i < 5000; i++)
		keel_buffer_putc(&line, 'x');
	keel_buffer_puts(&line, "\r\n250-a\r\n250 SIZE 99999999999999999999999\r\n");
	ck_assert_int_eq(say(c, keel_buffer_text(&line), &out), SMTP_CLIENT_READY);
	smtp_client_quit(c, &out);
	for (int i = 0; i < 20; i++)
		ck_assert(say(c, keel_buffer_text(&line) + 4, &out) == SMTP_CLIENT_CLOSE || i < 1);
	smtp_client_free(&c);
	c = smtp_client_new(&config);
	for (int i = 0; i < 20000; i++)
		if (say(c, "220-a\r\n", &out) == SMTP_CLIENT_CLOSE)
			break;
	ck_assert_int_eq(say(c, "", &out), SMTP_CLIENT_CLOSE);
	smtp_client_free(&c);
	keel_buffer_free(&line);
	keel_buffer_free(&out);
}
END_TEST

START_TEST(without_memory_for_commands_the_session_ends)
{
	static const struct smtp_client_config config = { .hostname = "c.example" };
	struct smtp_client *c = smtp_client_new(&config);
	struct keel_buffer out;

	keel_buffer_init(&out, 4);
	ck_assert_int_eq(say(c, "220 a\r\n", &out), SMTP_CLIENT_CLOSE);
	ck_assert_int_eq(smtp_client_trouble(c)->fate, SMTP_FATE_LATER);
	smtp_client_free(&c);
	keel_buffer_free(&out);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("smtp_client");
	TCase *tc = tcase_create("client");
	SRunner *runner;
	int failed;

	tcase_set_timeout(tc, 60);
	tcase_add_test(tc, talks_hold);
	tcase_add_test(tc, patience);
	tcase_add_test(tc, a_name_without_a_domain_is_not_only_ours);
	tcase_add_test(tc, long_answers);
	tcase_add_test(tc, without_memory_for_commands_the_session_ends);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}

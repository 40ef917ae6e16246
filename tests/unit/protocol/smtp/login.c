// SPDX-License-Identifier: GPL-2.0-or-later
/* Submission (RFC 6409): AUTH, and who may send as whom. */
#include "tests/unit/protocol/smtp/dialogue.h"
#include "tools/lib/keel/cleanup.h"

#include <check.h>
#include <stdlib.h>

#define LISTED(auth)                                                                                                                       \
	"C: EHLO c.example\nS: 250-mx.example\nS: 250-PIPELINING\nS: 250-SIZE\n" auth "S: 250-8BITMIME\nS: 250-SMTPUTF8\n"                 \
	"S: 250-CHUNKING\nS: 250-ENHANCEDSTATUSCODES\nS: 250 HELP\n"
#define OFFERED LISTED("S: 250-AUTH PLAIN LOGIN\n")
/* base64 of NUL u NUL sesame */
#define PLAIN "AHUAc2VzYW1l"
#define IN "S: 235 2.7.0 Authentication successful\n"
#define LOGIN "C: AUTH PLAIN " PLAIN "\nE: LOGIN u sesame\n"
#define FROM "C: MAIL FROM:<a@b.example>\nE: MAIL a b.example\n"
#define SENDER "S: 250 2.1.0 Sender OK\n"
#define BAD "S: 501 5.5.2 Bad authentication response\n"
#define FIRST "S: 530 5.7.0 Authentication is needed first\n"
#define SUBMIT .config = { .submission = true }, .secure = true

/* clang-format off */
static const struct dialogue dialogues[] = {
{ "4954-4 AUTH PLAIN with its initial response; 3848 with ESMTPSA",
	OFFERED LOGIN IN FROM SENDER RCPT "C: DATA\nE: BEGIN ESMTPSA c.example <a@b.example> 0\nS: 354 End data with <CRLF>.<CRLF>\nC: .\n" COMMIT QUIT, SUBMIT },
{ "4954-4 AUTH PLAIN in two lines, in any case", OFFERED "C: auth plain\nS: 334 \nC: " PLAIN "\nE: LOGIN u sesame\n" IN QUIT, SUBMIT },
{ "AUTH LOGIN: in three lines, and with the user in the first",
	OFFERED "C: AUTH LOGIN\nS: 334 VXNlcm5hbWU6\nC: dQ==\nS: 334 UGFzc3dvcmQ6\nC: c2VzYW1l\nE: LOGIN u sesame\nA: LOGIN_FAILED\n"
	"S: 535 5.7.8 Wrong user or password\nC: AUTH login dQ==\nS: 334 UGFzc3dvcmQ6\nC: c2VzYW1l\nE: LOGIN u sesame\n" IN QUIT, SUBMIT },
{ "AUTH LOGIN: what is no user and no password",
	OFFERED "C: AUTH LOGIN =\n" BAD "C: AUTH LOGIN\nS: 334 VXNlcm5hbWU6\nC: \n" BAD "C: AUTH LOGIN dQB1\n" BAD
	"C: AUTH LOGIN dQ==\nS: 334 UGFzc3dvcmQ6\nC: \n" BAD "C: AUTH LOGIN dQ==\nS: 334 UGFzc3dvcmQ6\nC: *\nS: 501 5.7.0 Authentication cancelled\n" QUIT, SUBMIT },
{ "4954-4 * cancels", OFFERED "C: AUTH PLAIN\nS: 334 \nC: *\nS: 501 5.7.0 Authentication cancelled\n" LOGIN IN QUIT, SUBMIT },
{ "4954-4 no second AUTH; a mechanism that is none; AUTH alone",
	OFFERED "C: AUTH\nS: 501 5.5.4 Syntax error in parameters\nC: AUTH CRAM-MD5\nS: 504 5.5.4 Unknown authentication mechanism\n" LOGIN IN
	"C: AUTH PLAIN " PLAIN "\nS: 503 5.5.1 Already authenticated\n" QUIT, SUBMIT },
{ "4954-4 AUTH before EHLO", "C: AUTH PLAIN " PLAIN "\nS: 503 5.5.1 Send HELO or EHLO first\n", SUBMIT },
{ "4954-6 MAIL needs a login; RFC 6409 4.3", OFFERED "C: MAIL FROM:<a@b.example>\n" FIRST "C: RCPT TO:<u@d.example>\nS: 503 5.5.1 MAIL is needed first\n"
	"C: DATA\nS: 503 5.5.1 MAIL is needed first\n" LOGIN "A: LOGIN_FAILED\nS: 535 5.7.8 Wrong user or password\nC: MAIL FROM:<a@b.example>\n" FIRST QUIT, SUBMIT },
{ "4954-5 AUTH= of MAIL is taken and not believed",
	OFFERED LOGIN IN "C: MAIL FROM:<a@b.example> AUTH=<> SIZE=9\nE: MAIL a b.example\n" SENDER "C: RSET\nS: 250 2.0.0 OK\n"
	"C: MAIL FROM:<a@b.example> AUTH=e+3Dmc2@example.com AUTH\nS: 501 5.5.4 Bad value of a parameter\n"
	"C: MAIL FROM:<a@b.example> AUTH\nS: 501 5.5.4 Bad value of a parameter\n" QUIT, SUBMIT },
{ "6409-6.1 a sender who is somebody else",
	OFFERED LOGIN IN FROM "A: NOT_YOUR_ADDRESS\nS: 553 5.7.1 Sender address is not yours\nC: RCPT TO:<u@d.example>\nS: 503 5.5.1 MAIL is needed first\n"
	FROM SENDER RCPT "C: RSET\nS: 250 2.0.0 OK\nE: ABORT\n" QUIT, SUBMIT },
{ "4954-4 no login in the clear, none is offered; 3207-4.2 STARTTLS",
	LISTED("S: 250-STARTTLS\n") "C: AUTH PLAIN " PLAIN "\nS: 538 5.7.11 Encryption is needed: STARTTLS first\n"
	"C: STARTTLS\nS: 220 2.0.0 Ready to start TLS\nE: TLS\nX: secured\n" OFFERED LOGIN IN QUIT, .config = { .submission = true, .starttls = true } },
{ "3207-4.2 STARTTLS forgets the login",
	LISTED("S: 250-STARTTLS\nS: 250-AUTH PLAIN LOGIN\n") LOGIN IN "C: STARTTLS\nS: 220 2.0.0 Ready to start TLS\nE: TLS\nX: secured\n"
	OFFERED "C: MAIL FROM:<a@b.example>\n" FIRST LOGIN IN FROM SENDER QUIT, .config = { .submission = true, .starttls = true }, .plaintext = true },
{ "4954-4 on port 25 AUTH is not offered, with TLS neither",
	LISTED("") "C: AUTH PLAIN " PLAIN "\nS: 502 5.5.1 Command not implemented\nC: MAIL FROM:<a@b.example> AUTH=<>\n"
	SENDER QUIT, .secure = true, .plaintext = true },
{ "4616-2 messages that are none, and another identity",
	OFFERED "C: AUTH PLAIN =\n" BAD "C: AUTH PLAIN dQBzZXNhbWU=\n" BAD "C: AUTH PLAIN AHUA\n" BAD "C: AUTH PLAIN AHUAc2VzYW1lAA==\n" BAD
	"C: AUTH PLAIN dgB1AHNlc2FtZQ==\nE: LOGIN u sesame\nA: OTHER_IDENTITY\nS: 535 5.7.8 May not act for another user\n"
	"C: AUTH PLAIN AHUA+A==\n" BAD "C: AUTH PLAIN dQB1AHNlc2FtZQ==\nE: LOGIN u sesame\n" IN QUIT, SUBMIT },
{ "a line of AUTH that is too long or has a bare LF; what remains of it is no command",
	OFFERED "C: AUTH PLAIN\nS: 334 \nR: \\*2047A\\r\\nNOOP\\r\\n\nS: 500 5.5.2 Command line too long\nS: 250 2.0.0 OK\n"
	"C: AUTH PLAIN\nS: 334 \nR: " PLAIN "\\n" PLAIN "\\r\\nNOOP\\r\\n\nS: 500 5.5.2 Bare CR or LF: end command lines with CRLF\nS: 250 2.0.0 OK\n" QUIT,
	.config = { .submission = true, .require_crlf = true }, .secure = true },
{ "the limit of failed logins",
	OFFERED LOGIN "A: LOGIN_FAILED\nS: 535 5.7.8 Wrong user or password\n" LOGIN "A: LOGIN_LATER\nS: 454 4.7.0 Cannot authenticate now, try again later\n"
	LOGIN "A: LOGIN_FAILED\nS: 421 4.7.0 mx.example Wrong user or password, too many times\nE: CLOSE\n",
	.config = { .submission = true, .logins = 2 }, .secure = true },
{ "the node ends while a login is looked at", OFFERED "C: AUTH PLAIN\nS: 334 \nX: expire SHUTDOWN\nS: 421 4.3.2 mx.example Server is shutting down\nE: CLOSE\n", SUBMIT },
};
/* clang-format on */

START_TEST(dialogues_hold)
{
	ck_assert_uint_eq(dialogue_run(dialogues, KEEL_COUNT(dialogues)), 0);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("smtp_login");
	TCase *tc = tcase_create("login");
	SRunner *runner;
	int failed;

	tcase_set_timeout(tc, 60);
	tcase_add_test(tc, dialogues_hold);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}

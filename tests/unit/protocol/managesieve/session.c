// SPDX-License-Identifier: GPL-2.0-or-later
/* Dialogues of RFC 5804. Each is sent whole, octet by octet, and in two parts with the cut at every octet. */
#include <check.h>
#include <stdlib.h>

#include "porcupined/protocol/managesieve/managesieve.h"

#define PLAIN "AHUAc2VzYW1l" /* u, sesame */
#define LOGIN "AUTHENTICATE \"PLAIN\" \"" PLAIN "\"\r\n"
#define DONE "OK \"Done\"\r\n"
#define LOGGED_IN "<login u sesame>" DONE
#define SYNTAX "NO \"Syntax error in arguments\"\r\n"
#define BAD_STATE "NO \"Not valid in this state\"\r\n"
#define BAD_RESPONSE "NO \"Bad authentication response\"\r\n"
#define WRONG "AUTHENTICATE \"PLAIN\" \"AHUAeA==\"\r\n"
#define CAPABILITIES(sasl, more)                                                                                       \
	"\"IMPLEMENTATION\" \"porcupined\"\r\n\"SASL\" \"" sasl "\"\r\n\"SIEVE\" \"fileinto copy\"\r\n"                \
	"\"NOTIFY\" \"mailto\"\r\n\"MAXREDIRECTS\" \"10\"\r\n" more "\"VERSION\" \"1.0\"\r\nOK \"Ready\"\r\n"

static const struct managesieve_config config = {
	.extensions = "fileinto copy", .script_max = 16, .redirects = 10, .errors = 8, .logins = 2, .starttls = true
};

/* The transcript follows the greeting, and has events in angle brackets. */
static const struct dialogue {
	const char *input, *transcript;
	bool needs_tls;
} dialogues[] = {
	{ "capability\r\n", CAPABILITIES("PLAIN", "\"STARTTLS\"\r\n") },
	{ "CAPABILITY\r\n" LOGIN,
	  CAPABILITIES("", "\"STARTTLS\"\r\n") "NO (ENCRYPT-NEEDED) \"Plaintext login is refused: use STARTTLS\"\r\n",
	  true },
	{ LOGIN "CAPABILITY\r\n", LOGGED_IN CAPABILITIES("PLAIN", "\"OWNER\" \"u\"\r\n") },
	{ "STARTTLS\r\n" LOGIN, "OK \"Begin TLS\"\r\n<tls>" },
	{ "AUTHENTICATE \"plain\"\r\n{12+}\r\n" PLAIN "\r\n", "\"\"\r\n" LOGGED_IN },
	{ "AUTHENTICATE \"PLAIN\" {12}\r\n" PLAIN "\r\n", LOGGED_IN },
	{ "AUTHENTICATE \"PLAIN\"\r\n\"*\"\r\nNOOP\r\n", "\"\"\r\nNO \"Authentication cancelled\"\r\n" DONE },
	{ "AUTHENTICATE \"PLAIN\"\r\n\r\nAUTHENTICATE \"PLAIN\" \"\"\r\nAUTHENTICATE \"PLAIN\" \"!\"\r\n",
	  "\"\"\r\n" BAD_RESPONSE BAD_RESPONSE BAD_RESPONSE },
	{ "AUTHENTICATE \"PLAIN\" \"dgB1AHNlc2FtZQ==\"\r\n",
	  "<login u sesame v>NO \"May not act for another user\"\r\n" },
	{ "AUTHENTICATE \"LOGIN\"\r\n", "NO \"Unknown authentication mechanism\"\r\n" },
	{ WRONG WRONG LOGIN, "<login u x>NO \"Wrong user or password\"\r\n"
			     "<login u x>BYE \"Wrong user or password, too many times\"\r\n<close>" },
	{ "LISTSCRIPTS\r\nPUTSCRIPT \"a\" {8+}\r\nLOGOUT\r\n\r\n", BAD_STATE BAD_STATE },
	{ LOGIN LOGIN "STARTTLS\r\n", LOGGED_IN BAD_STATE BAD_STATE },
	{ "\r\nNOOP \"a\\\"\\\\\"\nNOOP {3+}\r\na\r\n\r\nLOGOUT\r\nNOOP\r\n",
	  "OK (TAG \"a\\\"\\\\\") \"Done\"\r\nOK (TAG {3}\r\na\r\n) \"Done\"\r\nOK \"Bye\"\r\n<close>" },
	{ LOGIN "PUTSCRIPT {1+}\r\na {16+}\r\nkeep;\r\n\"{1}\r\n# x\r\nCHECKSCRIPT \"stop;\"\r\n",
	  LOGGED_IN "<put a 16 keep;\r\n\"{1}\r\n# x>" DONE "<check 5 stop;>" DONE },
	{ LOGIN "PUTSCRIPT \"a\" {17+}\r\nLOGOUT\r\nLOGOUT\r\n.\r\nPUTSCRIPT \"a\" {0+}\r\n\r\n",
	  LOGGED_IN "NO (QUOTA/MAXSIZE) \"A script may have at most 256 KiB\"\r\nNO \"The script is empty\"\r\n" },
	{ LOGIN "HAVESPACE \"a\" 999\r\nLISTSCRIPTS\r\nGETSCRIPT \"b\"\r\nSETACTIVE \"\"\r\nDELETESCRIPT \"c\"\r\n"
		"RENAMESCRIPT \"d\" \"e\"\r\n",
	  LOGGED_IN "<space a 999>" DONE "<list>\"\\\"\xc3\xa4\" ACTIVE\r\n" DONE "<get b>{5}\r\nkeep;\r\n" DONE
		    "<activate >" DONE "<delete c>" DONE "<rename d e>" DONE },
	{ LOGIN "GETSCRIPT\r\nGETSCRIPT a\r\nGETSCRIPT \"a\r\nGETSCRIPT \"\\a\"\r\nHAVESPACE \"a\" 1x\r\n"
		"HAVESPACE \"a\" \"1\"\r\nGETSCRIPT {1+} x\r\nRENAMESCRIPT \"a\" \"b\" {8+}\r\nLOGOUT\r\n\r\nX\r\n",
	  LOGGED_IN SYNTAX SYNTAX SYNTAX SYNTAX SYNTAX SYNTAX SYNTAX SYNTAX "BYE \"Too many errors\"\r\n<close>" },
	{ "\"NOOP\"\r\n", "NO \"Unknown command\"\r\n" },
	{ "NOOP {4096+}\r\n", "BYE \"Command too long\"\r\n<close>" },
	{ LOGIN "PUTSCRIPT \"a\" {18446744073709551617+}\r\nx\r\n", LOGGED_IN "BYE \"Command too long\"\r\n<close>" },
};

static void request_answer(struct managesieve_session *s, struct keel_buffer *out)
{
	static const char *const verbs[] = { "login", "space",    "put",    "check", "list",
					     "get",   "activate", "delete", "rename" };
	const struct managesieve_request *r = managesieve_session_request(s);
	const struct keel_sasl *login = r->credentials ? r->credentials : &(struct keel_sasl){ 0 };
	const char *identity = login->identity && *login->identity ? login->identity : NULL;
	const char *const texts[] = { login->user, login->secret, identity, r->name, r->new_name };
	enum managesieve_reason reason = identity ? MANAGESIEVE_REASON_OTHER_IDENTITY : MANAGESIEVE_REASON_NONE;

	if (login->secret && strcmp(login->secret, "sesame") != 0)
		reason = MANAGESIEVE_REASON_LOGIN_FAILED;
	keel_buffer_printf(out, "<%s", verbs[r->verb]);
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
		if (texts[i])
			keel_buffer_printf(out, " %s", texts[i]);
	if (r->size)
		keel_buffer_printf(out, " %u", (unsigned)r->size);
	if (r->script)
		keel_buffer_printf(out, " %.*s", (int)r->size, r->script);
	keel_buffer_putc(out, '>');
	if (r->verb == MANAGESIEVE_LISTSCRIPTS)
		managesieve_name_append(out, "\"\xc3\xa4", true);
	if (r->verb == MANAGESIEVE_GETSCRIPT)
		managesieve_script_append(out, "keep;", 5);
	managesieve_session_answer(s, reason, NULL, out);
}

static enum managesieve_event session_feed(struct managesieve_session *s, const void *input, size_t n,
					   struct keel_buffer *out)
{
	const uint8_t *at = input, *end = at + n;
	enum managesieve_event event;

	while ((event = managesieve_session_step(s, &at, end, out)) == MANAGESIEVE_EVENT_REQUEST) {
		const uint8_t *before = at;

		if (managesieve_session_step(s, &at, end, out) != MANAGESIEVE_EVENT_WAIT || at != before)
			ck_abort_msg("the engine does not wait for its answer");
		request_answer(s, out);
	}
	return event;
}

static struct managesieve_session *session_open(bool plaintext, struct keel_buffer *out)
{
	struct managesieve_session *s = managesieve_session_new(&config);

	managesieve_session_greet(s, plaintext, MANAGESIEVE_REASON_NONE, out);
	keel_buffer_clear(out);
	return s;
}

static void session_finish(struct managesieve_session *s, struct keel_buffer *out, const char *transcript)
{
	ck_assert_str_eq(keel_buffer_text(out), transcript);
	managesieve_session_free(&s);
	keel_buffer_free(out);
}

static void dialogue_run(const struct dialogue *d, size_t first, size_t piece)
{
	struct keel_buffer out = { 0 };
	struct managesieve_session *s = session_open(!d->needs_tls, &out);
	const size_t n = strlen(d->input);
	enum managesieve_event event = session_feed(s, d->input, first, &out);

	for (size_t at = first; at < n; at += piece)
		event = session_feed(s, d->input + at, piece < n - at ? piece : n - at, &out);
	if (event != MANAGESIEVE_EVENT_INPUT)
		keel_buffer_puts(&out, event == MANAGESIEVE_EVENT_TLS ? "<tls>" : "<close>");
	session_finish(s, &out, d->transcript);
}

START_TEST(dialogue_is_independent_of_cuts)
{
	const size_t n = strlen(dialogues[_i].input);

	dialogue_run(&dialogues[_i], 0, 1);
	for (size_t cut = 0; cut < n; cut++)
		dialogue_run(&dialogues[_i], cut, n);
}
END_TEST

START_TEST(tls_discards_plaintext_and_permits_login)
{
	static const char clear[] = "STARTTLS\r\nLOGOUT\r\n", inside[] = "STARTTLS\r\n" LOGIN;
	struct keel_buffer out = { 0 };
	struct managesieve_session *s = session_open(false, &out);

	ck_assert_int_eq(session_feed(s, clear, strlen(clear), &out), MANAGESIEVE_EVENT_TLS);
	managesieve_session_secured(s, &out);
	session_feed(s, inside, strlen(inside), &out);
	ck_assert_int_eq(managesieve_session_refused(s), MANAGESIEVE_REASON_ALREADY_SECURE);
	ck_assert_int_eq(managesieve_session_refused(s), MANAGESIEVE_REASON_NONE);
	session_finish(s, &out,
		       "OK \"Begin TLS\"\r\n" CAPABILITIES("PLAIN", "") "NO \"TLS is already active\"\r\n" LOGGED_IN);
}
END_TEST

START_TEST(name_with_nul_is_not_truncated)
{
	static const char input[] = LOGIN "DELETESCRIPT {3+}\r\na\0b\r\n";
	struct keel_buffer out = { 0 };
	struct managesieve_session *s = session_open(true, &out);

	session_feed(s, input, sizeof(input) - 1, &out);
	session_finish(s, &out,
		       LOGGED_IN "NO \"A script name is 1 to 434 bytes of UTF-8 without control characters\"\r\n");
}
END_TEST

START_TEST(endless_line_ends_the_session)
{
	struct keel_buffer out = { 0 };
	struct managesieve_session *s = session_open(true, &out);
	size_t n = 1;

	while (session_feed(s, "x", 1, &out) == MANAGESIEVE_EVENT_INPUT)
		n++;
	ck_assert_uint_eq(n, 4097);
	session_finish(s, &out, "BYE \"Command too long\"\r\n");
}
END_TEST

START_TEST(expiry_is_announced_once)
{
	struct keel_buffer out = { 0 };
	struct managesieve_session *s = session_open(true, &out);

	managesieve_session_expire(s, MANAGESIEVE_REASON_TIMEOUT, &out);
	managesieve_session_expire(s, MANAGESIEVE_REASON_SHUTDOWN, &out);
	ck_assert_int_eq(session_feed(s, "NOOP\r\n", 6, &out), MANAGESIEVE_EVENT_CLOSE);
	session_finish(s, &out, "BYE \"Idle for too long\"\r\n");
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("managesieve");
	TCase *tc = tcase_create("session");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_set_timeout(tc, 60);
	tcase_add_loop_test(tc, dialogue_is_independent_of_cuts, 0, sizeof(dialogues) / sizeof(*dialogues));
	tcase_add_test(tc, tls_discards_plaintext_and_permits_login);
	tcase_add_test(tc, name_with_nul_is_not_truncated);
	tcase_add_test(tc, endless_line_ends_the_session);
	tcase_add_test(tc, expiry_is_announced_once);
	suite_add_tcase(suite, tc);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}

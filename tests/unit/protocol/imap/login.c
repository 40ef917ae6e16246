// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/protocol/imap/dialogue.h"

#define OK "S: a OK [" LATE "] Logged in\n"
#define RESPONSE "AHVAZC5leGFtcGxlAHNlc2FtZQ==" /* NUL u@d.example NUL sesame */

/* clang-format off */
static const struct dialogue dialogues[] = {
{ "3501-6.2.3 LOGIN: atoms, quoted strings, literals",
	GREETING "C: a LOGIN \"u \\\\ \\\"\" \"sesame \"\nE: LOGIN u \\ \" sesame \nA: LOGIN_FAILED\nS: a NO [AUTHENTICATIONFAILED] Wrong user or password\n"
	"C: a login {1+}\nR: u \"sesame\"\\r\\n\nE: LOGIN u sesame\n" OK LOGOUT },
{ "3501-6.2.3 arguments that do not follow the grammar",
	GREETING "C: a LOGIN\nS: a" SYNTAX "C: a LOGIN u\nS: a" SYNTAX "C: a LOGIN u  sesame\nS: a" SYNTAX "C: a LOGIN u sesame x\nS: a" SYNTAX
	"C: a LOGIN \"u sesame\nS: a" SYNTAX "C: a LOGIN \"u\\\nS: a" SYNTAX "C: a LOGIN u sesame(\nS: a" SYNTAX "C: a LOGIN \"\" \"\"\nE: LOGIN  \nA: LOGIN_FAILED\n"
	"S: a NO [AUTHENTICATIONFAILED] Wrong user or password\n" LOGOUT },
{ "3501-6.2.3 user names and passwords in UTF-8, and in what is none",
	GREETING "R: a LOGIN \\xc3\\xa9 \"\\xc3\\xa9sesame\"\\r\\n\nE: LOGIN \\xc3\\xa9 \\xc3\\xa9sesame\nA: LOGIN_FAILED\nS: a NO [AUTHENTICATIONFAILED] Wrong user or password\n"
	"R: a LOGIN \\xe9 sesame\\r\\n\nS: a BAD Not well-formed UTF-8\nR: a LOGIN u \"sesame\\xe9\"\\r\\n\nS: a BAD Not well-formed UTF-8\n" LOGOUT },
{ "5530-3 without TLS every mechanism gets PRIVACYREQUIRED",
	"S: * OK [" EARLY("LOGINDISABLED") "] mx.example IMAP ready\nC: a AUTHENTICATE LOGIN\nS: a NO [PRIVACYREQUIRED] Plaintext login is refused: use TLS\n"
	"C: b AUTHENTICATE CRAM-MD5\nS: b NO [PRIVACYREQUIRED] Plaintext login is refused: use TLS\n" LOGOUT, .no_plaintext = true },
{ "3501-6.2.3 LOGIN where plaintext is refused",
	"S: * OK [" EARLY("LOGINDISABLED") "] mx.example IMAP ready\nC: a LOGIN u sesame\nS: a NO [PRIVACYREQUIRED] Plaintext login is refused: use TLS\n"
	"C: a AUTHENTICATE PLAIN " RESPONSE "\nS: a NO [PRIVACYREQUIRED] Plaintext login is refused: use TLS\n"
	"C: a AUTHENTICATE PLAIN\nS: a NO [PRIVACYREQUIRED] Plaintext login is refused: use TLS\n" LOGOUT, .no_plaintext = true },
{ "3501-6.2.3 no second login", LOGIN "C: a LOGIN u sesame\nS: a BAD Not valid in this state\nC: a AUTHENTICATE PLAIN\nS: a BAD Not valid in this state\n" LOGOUT },
{ "3501-6.2.2 AUTHENTICATE PLAIN in two steps, and in one (RFC 4959)",
	GREETING "C: a AUTHENTICATE PLAIN\nS: + \nC: " RESPONSE "\nE: LOGIN u@d.example sesame\nA: LOGIN_FAILED\nS: a NO [AUTHENTICATIONFAILED] Wrong user or password\n"
	"C: a authenticate plain " RESPONSE "\nE: LOGIN u@d.example sesame\n" OK LOGOUT },
{ "3501-6.2.2 a client may cancel; what is no answer is BAD",
	GREETING "C: a AUTHENTICATE PLAIN\nS: + \nC: *\nS: a BAD Authentication cancelled\nC: a AUTHENTICATE PLAIN\nS: + \nC: \nS: a BAD Bad authentication response\n"
	"C: a AUTHENTICATE PLAIN\nS: + \nC: !!!!\nS: a BAD Bad authentication response\nC: a AUTHENTICATE PLAIN =\nS: a BAD Bad authentication response\n"
	"C: a AUTHENTICATE PLAIN c2VzYW1l\nS: a BAD Bad authentication response\nC: a AUTHENTICATE PLAIN\nS: + \nR: " RESPONSE "\\n\n"
	"S: a BAD Bare CR or LF: end lines with CRLF\nC: b NOOP\nS: b OK Done\n" LOGOUT },
{ "3501-6.2.2 mechanisms that are not offered; arguments",
	GREETING "C: a AUTHENTICATE GSSAPI\nS: a NO [CANNOT] Unknown authentication mechanism\nC: a AUTHENTICATE\nS: a" SYNTAX "C: a AUTHENTICATE \"PLAIN\"\nS: a" SYNTAX LOGOUT },
{ "4616-2 the glue decides on an authorization identity",
	GREETING "C: a AUTHENTICATE PLAIN eAB1AHNlc2FtZQ==\nE: LOGIN u sesame\nA: OTHER_IDENTITY\nS: a NO [AUTHORIZATIONFAILED] May not act for another user\n"
	"C: a AUTHENTICATE PLAIN dQB1AHNlc2FtZQ==\nE: LOGIN u sesame\n" OK LOGOUT },
{ "logins: the failed one at the limit ends the session",
	GREETING "C: a LOGIN u sesame\nE: LOGIN u sesame\nA: LOGIN_FAILED\nS: a NO [AUTHENTICATIONFAILED] Wrong user or password\nC: b LOGIN u sesame\nE: LOGIN u sesame\nA: LOGIN_FAILED\n"
	"S: * BYE Wrong user or password, too many times\nE: CLOSE\n", .config = { .logins = 2 } },
{ "5530-3 a login that cannot be looked at now",
	GREETING "C: a LOGIN u sesame\nE: LOGIN u sesame\nA: TRY_AGAIN\nS: a NO [UNAVAILABLE] Try again later\nC: a LOGIN u sesame\nE: LOGIN u sesame\nA: TOO_MANY_FAILURES\n"
	"S: a NO [UNAVAILABLE] Too many failed logins, try again later\n" LOGOUT },
{ "3501-7.1.5 the server ends while a login is looked at",
	GREETING "C: a LOGIN u sesame\nE: LOGIN u sesame\nA: expire SHUTDOWN\nS: * BYE [UNAVAILABLE] Server is shutting down\nE: CLOSE\n" },
{ "3501-11 a password that was cut off is wiped, too",
	GREETING "R: a LOGIN u sesame\nX: expire TIMEOUT\nS: * BYE Idle too long\nE: CLOSE\n" },
{ "3501-11 a password in a command that is too long is wiped, too",
	GREETING "R: a LOGIN sesame \\*9000x\nS: * BYE [TOOBIG] Command too long\nE: CLOSE\n" },
{ "3501-11 a connection that ends behind the login", LOGIN },
};
/* clang-format on */

DIALOGUE_SUITE("imap_login")

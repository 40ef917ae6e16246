/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The one list of POP3 refusals: see pop3.h. Response codes: RFC 2449 8, RFC 3206, RFC 6856 5. */
#ifndef PORCUPINED_PROTOCOL_POP3_REASON_H
#define PORCUPINED_PROTOCOL_POP3_REASON_H

/* clang-format off */
/*        NAME             response code  text                                      counter             description (manual) */
#define POP3_REASONS(X) \
	X(NONE,            "",            "OK",                                      "none",             "accepted") \
	/* the command line */ \
	X(SYNTAX,          "",            "Syntax error in arguments",               "syntax",           "invalid command arguments") \
	X(UNKNOWN_COMMAND, "",            "Unknown command",                         "unknown_command",  "unknown or unsupported command") \
	X(BAD_STATE,       "",            "Not valid in this state",                 "bad_state",        "the command is not valid in the session's current state") \
	X(LINE_TOO_LONG,   "",            "Line too long",                           "line_too_long",    "a command line over 512 bytes, or an AUTH response over 2048 (with a token: 64 KiB)") \
	X(BARE_NEWLINE,    "",            "Bare CR or LF: end command lines with CRLF", "bare_newline",  "a command line has a CR or LF that is not part of CRLF") \
	X(CONTROL,         "",            "Control character in command",            "control",          "NUL or another control character in a command line") \
	X(TOO_MANY_ERRORS, "",            "Too many errors",                         "too_many_errors",  "an invalid command after limits.errors was reached") \
	/* the login */ \
	X(USER_FIRST,      "",            "USER is needed first",                    "user_first",       "PASS not immediately after USER") \
	X(NOT_UTF8,        "",            "Not well-formed UTF-8",                   "not_utf8",         "a user name or password is not valid UTF-8") \
	X(TLS_REQUIRED,    "",            "Plaintext login is refused: use TLS",     "tls_required",     "USER, PASS or AUTH without TLS where plaintext logins are disabled") \
	X(ALREADY_SECURE,  "",            "TLS is already active",                   "already_secure",   "STLS inside TLS") \
	X(STLS_AFTER_UTF8, "",            "STLS must come before UTF8",              "stls_after_utf8",  "STLS after UTF8 (RFC 6856 2.1)") \
	X(MECHANISM,       "",            "Unknown authentication mechanism",        "mechanism",        "AUTH with a mechanism that is not offered") \
	X(BAD_RESPONSE,    "",            "Bad authentication response",             "bad_response",     "the SASL response is not base64 or not a message of the mechanism") \
	X(CANCELLED,       "",            "Authentication cancelled",                "cancelled",        "the client cancelled AUTH with *") \
	X(NEEDS_APP_PASSWORD, "AUTH", "This account has a second factor: log in with an app password from the portal", "needs_app_password", "the account's own password, after its second factor has begun to protect the mail") \
	X(OTHER_IDENTITY,  "AUTH",        "May not act for another user",            "other_identity",   "the user requests another account, and is not a master user or the account does not exist") \
	X(LOGIN_FAILED,    "AUTH",        "Wrong user or password",                  "login_failed",     "unknown user or wrong password") \
	X(BAD_TOKEN,       "AUTH",        "Invalid token",                           "bad_token",        "a token that is invalid, expired, or of an unknown or suspended account; the log has the cause") \
	X(TOO_MANY_LOGINS, "AUTH",        "Wrong user or password, too many times",  "too_many_logins",  "limits.logins was reached; the session closes") \
	X(TOO_MANY_FAILURES, "SYS/TEMP",  "Too many failed logins, try again later", "too_many_failures", "the client or the account reached a limit on failed logins, which the log names") \
	X(LOGIN_DELAY,     "LOGIN-DELAY", "Too soon after the last login",           "login_delay",      "a login within LOGIN-DELAY seconds of the last one") \
	X(IN_USE,          "IN-USE",      "Maildrop is locked by another session",   "in_use",           "another session has locked the maildrop") \
	/* the maildrop */ \
	X(NO_SUCH_MESSAGE, "",            "No such message",                         "no_such_message",  "the message number does not exist") \
	X(DELETED,         "",            "Message is marked as deleted",            "deleted",          "the message is marked as deleted") \
	X(UTF8,            "UTF8",        "The message needs UTF8 mode",             "utf8",             "an internationalised message was requested outside UTF8 mode (RFC 6856 5)") \
	X(STORAGE,         "SYS/PERM",    "The message is damaged",                  "storage",          "a message failed its checksum when read") \
	X(NOT_DELETED,     "SYS/TEMP",    "Some deleted messages were not removed",  "not_deleted",      "the session's deletions could not be written to disk") \
	/* the server */ \
	X(TRY_AGAIN,       "SYS/TEMP",    "Try again later",                         "try_again",        "a temporary failure in the server or its store") \
	X(NO_MEMORY,       "SYS/TEMP",    "Out of memory",                           "no_memory",        "out of memory for the session state") \
	X(SHUTDOWN,        "SYS/TEMP",    "Server is shutting down",                 "shutdown",         "the server is shutting down") \
	X(TIMEOUT,         "",            "Idle too long",                           "timeout",          "idle timeout (no reply is sent)") \
	X(CONNECTIONS,     "SYS/TEMP",    "Too many connections",                    "connections",      "limits.connections or limits.connections_per_address was reached") \
	X(USER_SESSIONS,   "SYS/TEMP",    "Too many sessions of this user",          "user_sessions",    "limits.sessions_per_user was reached") \
	X(REVOKED,         "SYS/TEMP",    "Account has changed: log in again",       "revoked",          "the account was removed or locked, or its password was changed; the session closes")
/* clang-format on */

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The one list of ManageSieve refusals. BYE ends the session. Response codes: RFC 5804 1.3. */
#ifndef PORCUPINED_PROTOCOL_MANAGESIEVE_REASON_H
#define PORCUPINED_PROTOCOL_MANAGESIEVE_REASON_H

/* clang-format off */
/* X(NAME, response, response code or "", text, counter, description for the manual) */
#define MANAGESIEVE_REASONS(X) \
	X(NONE,              "OK",  "",                 "Done",                                    "none",              "accepted") \
	X(SYNTAX,            "NO",  "",                 "Syntax error in arguments",               "syntax",            "invalid command arguments") \
	X(UNKNOWN_COMMAND,   "NO",  "",                 "Unknown command",                         "unknown_command",   "unknown or unsupported command") \
	X(BAD_STATE,         "NO",  "",                 "Not valid in this state",                 "bad_state",         "the command is not valid in the session's current state") \
	X(TOO_LONG,          "BYE", "",                 "Command too long",                        "too_long",          "a command over 4096 bytes (with a token: 64 KiB), not counting a script") \
	X(TOO_MANY_ERRORS,   "BYE", "",                 "Too many errors",                         "too_many_errors",   "an invalid command after limits.errors was reached") \
	X(TLS_REQUIRED,      "NO",  "ENCRYPT-NEEDED",   "Plaintext login is refused: use STARTTLS", "tls_required",     "AUTHENTICATE without TLS where plaintext logins are disabled") \
	X(ALREADY_SECURE,    "NO",  "",                 "TLS is already active",                   "already_secure",    "STARTTLS inside TLS") \
	X(MECHANISM,         "NO",  "",                 "Unknown authentication mechanism",        "mechanism",         "AUTHENTICATE with a mechanism that is not offered") \
	X(BAD_RESPONSE,      "NO",  "",                 "Bad authentication response",             "bad_response",      "the SASL response is not base64 or not a message of the mechanism in UTF-8") \
	X(CANCELLED,         "NO",  "",                 "Authentication cancelled",                "cancelled",         "the client cancelled AUTHENTICATE") \
	X(NEEDS_APP_PASSWORD, "NO",  "", "This account has a second factor: log in with an app password from the portal", "needs_app_password", "the account's own password, after its second factor has begun to protect the mail") \
	X(OTHER_IDENTITY,    "NO",  "",                 "May not act for another user",            "other_identity",    "the user requests another account, and is not a master user or the account does not exist") \
	X(LOGIN_FAILED,      "NO",  "",                 "Wrong user or password",                  "login_failed",      "unknown user or wrong password") \
	X(BAD_TOKEN,         "NO",  "",                 "Invalid token",                           "bad_token",         "a token that is invalid, expired, or of an unknown or suspended account; the log has the cause") \
	X(TOO_MANY_LOGINS,   "BYE", "",                 "Wrong user or password, too many times",  "too_many_logins",   "limits.logins was reached; the session closes") \
	X(TOO_MANY_FAILURES, "NO",  "TRYLATER",         "Too many failed logins, try again later", "too_many_failures", "the client or the account reached a limit on failed logins, which the log names") \
	X(USER_SESSIONS,     "NO",  "TRYLATER",         "Too many sessions of this user",          "user_sessions",     "the user reached limits.sessions_per_user") \
	X(BAD_NAME,          "NO",  "",                 "A script name is 1 to 434 bytes of UTF-8 without control characters", "bad_name", "an invalid script name") \
	X(BAD_SCRIPT,        "NO",  "",                 "The script has an error",                 "bad_script",        "the script does not compile; the reply gives the line and the error") \
	X(EMPTY_SCRIPT,      "NO",  "",                 "The script is empty",                     "empty_script",      "PUTSCRIPT with an empty script") \
	X(SCRIPT_SIZE,       "NO",  "QUOTA/MAXSIZE",    "A script may have at most 256 KiB",       "script_size",       "a script over 256 KiB") \
	X(SCRIPT_COUNT,      "NO",  "QUOTA/MAXSCRIPTS", "An account may have at most 32 scripts",  "script_count",      "the account has 32 scripts already") \
	X(NONEXISTENT,       "NO",  "NONEXISTENT",      "No such script",                          "nonexistent",       "the script does not exist") \
	X(ACTIVE,            "NO",  "ACTIVE",           "The active script cannot be deleted",     "active",            "DELETESCRIPT of the active script") \
	X(EXISTS,            "NO",  "ALREADYEXISTS",    "A script of that name exists",            "exists",            "RENAMESCRIPT to the name of another script") \
	X(TRY_AGAIN,         "NO",  "TRYLATER",         "Temporary failure, try again later",      "try_again",         "the store is unavailable or full, or too many logins are pending") \
	X(UNCONFIRMED,       "BYE", "TRYLATER",         "The change may or may not have been stored", "unconfirmed",    "the cluster did not confirm a change in time; the session closes") \
	X(NO_MEMORY,         "BYE", "TRYLATER",         "Out of memory",                           "no_memory",         "the node is out of memory") \
	X(CONNECTIONS,       "BYE", "TRYLATER",         "Too many connections",                    "connections",       "limits.connections or limits.connections_per_address was reached") \
	X(TIMEOUT,           "BYE", "",                 "Idle for too long",                       "timeout",           "the session was idle for managesieve.timeout") \
	X(SHUTDOWN,          "BYE", "TRYLATER",         "The server is shutting down",             "shutdown",          "the node is stopping") \
	X(REVOKED,           "BYE", "",                 "The login is no longer valid",            "revoked",           "the account was removed, or its password changed")
/* clang-format on */

#endif

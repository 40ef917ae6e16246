/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The one list of IMAP refusals: see imap.h. Response codes: RFC 3501 7.1, RFC 5530, RFC 4315, RFC 7889. */
#ifndef PORCUPINED_IMAP_REASON_H
#define PORCUPINED_IMAP_REASON_H

/* clang-format off */
/*        NAME             answer  response code          text                                        counter              description (manual) */
#define IMAP_REASONS(X) \
	X(NONE,            "OK",  "",                    "Done",                                     "none",              "accepted") \
	/* the command line */ \
	X(SYNTAX,          "BAD", "",                    "Syntax error in arguments",                "syntax",            "a command's arguments do not follow the grammar") \
	X(UNKNOWN_COMMAND, "BAD", "",                    "Unknown command",                          "unknown_command",   "the verb is not one this server knows or offers") \
	X(BAD_STATE,       "BAD", "",                    "Not valid in this state",                  "bad_state",         "a command before the login, or without a mailbox, that needs one, or after it and too late") \
	X(NO_TAG,          "BAD", "",                    "A command begins with a tag",              "no_tag",            "a line without a tag, or with one of over 64 octets") \
	X(BARE_NEWLINE,    "BAD", "",                    "Bare CR or LF: end lines with CRLF",       "bare_newline",      "a command line has a CR or LF that is not part of CRLF") \
	X(TOO_LONG,        "BAD", "TOOBIG",              "Command too long",                         "too_long",          "a command, with its literals, over 8 KiB before the login or 256 KiB after it") \
	X(TOO_MANY_ERRORS, "BYE", "",                    "Too many errors",                          "too_many_errors",   "a bad command after the limit of errors of a session") \
	X(NOT_DONE,        "BAD", "",                    "IDLE ends with DONE",                      "not_done",          "something other than DONE came while the session was idling") \
	/* the login */ \
	X(NOT_UTF8,        "BAD", "",                    "Not well-formed UTF-8",                    "not_utf8",          "a user name or password has octets above 127 that are not UTF-8") \
	X(TLS_REQUIRED,    "NO",  "PRIVACYREQUIRED",     "Plaintext login is refused: use TLS",      "tls_required",      "LOGIN or AUTHENTICATE without TLS where that is not allowed") \
	X(ALREADY_SECURE,  "BAD", "",                    "TLS is already active",                    "already_secure",    "STARTTLS inside TLS") \
	X(MECHANISM,       "NO",  "CANNOT",              "Unknown authentication mechanism",         "mechanism",         "AUTHENTICATE with a mechanism other than PLAIN") \
	X(BAD_RESPONSE,    "BAD", "",                    "Bad authentication response",              "bad_response",      "the response to AUTHENTICATE PLAIN is not base64 or not a PLAIN message (RFC 4616)") \
	X(CANCELLED,       "BAD", "",                    "Authentication cancelled",                 "cancelled",         "the client cancelled AUTHENTICATE with *") \
	X(OTHER_IDENTITY,  "NO",  "AUTHORIZATIONFAILED", "May not act for another user",             "other_identity",    "AUTHENTICATE PLAIN names one user to log in as and another to act for") \
	X(LOGIN_FAILED,    "NO",  "AUTHENTICATIONFAILED", "Wrong user or password",                  "login_failed",      "unknown address or wrong password") \
	X(TOO_MANY_LOGINS, "BYE", "",                    "Wrong user or password, too many times",   "too_many_logins",   "the failed login that ends the session") \
	X(TOO_MANY_FAILURES, "NO", "UNAVAILABLE",        "Too many failed logins, try again later",  "too_many_failures", "a login after the limit of failed logins of this client address") \
	/* mailboxes */ \
	X(BAD_NAME,        "NO",  "CANNOT",              "Not a name for a mailbox",                 "bad_name",          "a mailbox name that is not modified UTF-7, has control characters, % or *, or an empty level, or is too long") \
	X(NO_MAILBOX,      "NO",  "NONEXISTENT",         "No such mailbox",                          "no_mailbox",        "a mailbox that does not exist") \
	X(TRY_CREATE,      "NO",  "TRYCREATE",           "No such mailbox, it could be created",     "try_create",        "APPEND, COPY or MOVE to a mailbox that does not exist") \
	X(EXISTS,          "NO",  "ALREADYEXISTS",       "The mailbox exists already",               "exists",            "CREATE or RENAME to the name of a mailbox that exists") \
	X(NO_ROOT,         "NO",  "NONEXISTENT",         "No such quota root",                       "no_root",           "GETQUOTA of a root other than the one that has no name") \
	X(INBOX,           "NO",  "CANNOT",              "INBOX always exists",                      "inbox",             "DELETE of INBOX") \
	X(READ_ONLY,       "NO",  "READ-ONLY",           "The mailbox was opened by EXAMINE",        "read_only",         "a change in a mailbox that is open for reading only") \
	X(MAILBOXES,       "NO",  "LIMIT",               "Too many mailboxes",                       "mailboxes",         "a mailbox or a subscription more than the 4096 that an account has room for") \
	X(KEYWORDS,        "NO",  "LIMIT",               "An account has room for 26 keywords",      "keywords",          "a keyword more than an account has room for") \
	/* messages */ \
	X(NO_MESSAGE,      "BAD", "",                    "No such message",                          "no_message",        "a message number that the mailbox does not have") \
	X(EXPUNGED,        "NO",  "EXPUNGEISSUED",       "Some of the messages are gone",            "expunged",          "messages that another session expunged while they were asked for") \
	X(CHARSET,         "NO",  "BADCHARSET (US-ASCII UTF-8)", "Unknown character set",            "charset",           "SEARCH in a character set other than US-ASCII and UTF-8") \
	X(TOO_BIG,         "NO",  "TOOBIG",              "Message too large",                        "too_big",           "APPEND of a message over smtp.message_size") \
	X(EMPTY,           "NO",  "CANNOT",              "A message has at least one octet",         "empty",             "APPEND of a message without octets") \
	X(QUOTA,           "NO",  "OVERQUOTA",           "The account is full",                      "quota",             "APPEND, COPY or MOVE over the account's quota") \
	X(NO_SPACE,        "NO",  "UNAVAILABLE",         "No space left for mail, try again later",  "no_space",          "the store takes no new mail now") \
	X(STORAGE,         "NO",  "SERVERBUG",           "A message is damaged",                     "storage",           "a message failed its check when read") \
	/* the server */ \
	X(TRY_AGAIN,       "NO",  "UNAVAILABLE",         "Try again later",                          "try_again",         "a temporary failure in the server or its store") \
	X(NO_MEMORY,       "BYE", "UNAVAILABLE",         "Out of memory",                            "no_memory",         "no memory for the session's own state") \
	X(DELETED,         "BYE", "",                    "The mailbox was deleted",                  "deleted",           "another session deleted the mailbox that was open") \
	X(BEHIND,          "BYE", "UNAVAILABLE",         "Too many changes at once: connect again",  "behind",            "a session did not ask for the changes of its mailbox, and they became too many to keep") \
	X(SHUTDOWN,        "BYE", "UNAVAILABLE",         "Server is shutting down",                  "shutdown",          "the server is ending") \
	X(TIMEOUT,         "BYE", "",                    "Idle too long",                            "timeout",           "the client sent nothing for the idle limit") \
	X(CONNECTIONS,     "BYE", "UNAVAILABLE",         "Too many connections",                     "connections",       "the limit of connections, in all or from this address")
/* clang-format on */

#endif

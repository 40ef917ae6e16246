/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The extensions, commands, tests and tags of the language. */
#ifndef PORCUPINED_FILTER_SIEVE_LANGUAGE_H
#define PORCUPINED_FILTER_SIEVE_LANGUAGE_H

#include "porcupined/message/field.h"

/* clang-format off */
/* FIRST is X for the first row: the capability string has no separator before it. */
#define SIEVE_EXTENSIONS(FIRST, X) \
	FIRST(BODY, "body")                           /* RFC 5173 */ \
	X(CASEMAP, "comparator-i;ascii-casemap")      /* RFC 4790 */ \
	X(NUMERIC, "comparator-i;ascii-numeric") \
	X(OCTET, "comparator-i;octet") \
	X(COPY, "copy")                               /* RFC 3894 */ \
	X(DATE, "date")                               /* RFC 5260 */ \
	X(DUPLICATE, "duplicate")                     /* RFC 7352 */ \
	X(EDITHEADER, "editheader")                   /* RFC 5293 */ \
	X(ENCODED, "encoded-character")               /* RFC 5228 */ \
	X(ENOTIFY, "enotify")                         /* RFC 5435, RFC 5436 */ \
	X(ENVELOPE, "envelope")                       /* RFC 5228 */ \
	X(ENVIRONMENT, "environment")                 /* RFC 5183 */ \
	X(EREJECT, "ereject")                         /* RFC 5429 */ \
	X(FILEINTO, "fileinto")                       /* RFC 5228 */ \
	X(FLAGS, "imap4flags")                        /* RFC 5232 */ \
	X(INCLUDE, "include")                         /* RFC 6609 */ \
	X(INDEX, "index")                             /* RFC 5260 */ \
	X(MAILBOX, "mailbox")                         /* RFC 5490 */ \
	X(REGEX, "regex")                             /* draft-ietf-sieve-regex */ \
	X(REJECT, "reject")                           /* RFC 5429 */ \
	X(RELATIONAL, "relational")                   /* RFC 5231 */ \
	X(SPAMTEST, "spamtest")                       /* RFC 5235 */ \
	X(SPAMTESTPLUS, "spamtestplus") \
	X(SUBADDRESS, "subaddress")                   /* RFC 5233 */ \
	X(VACATION, "vacation")                       /* RFC 5230 */ \
	X(SECONDS, "vacation-seconds")                /* RFC 6131 */ \
	X(VARIABLES, "variables")                     /* RFC 5229 */

/*
 * Arguments are written as letters: S is a string, L a string list, N a number.
 * A leading ? makes the first optional, and a final ? the last.
 */

/* Identifier, name, extension, argument, and the set of tags of which a command takes at most one. */
#define SIEVE_TAGS(X) \
	X(COMPARATOR,    "comparator",    BASE,       "S", 0) \
	X(IS,            "is",            BASE,       "",  TAGS_MATCH_TYPE) \
	X(CONTAINS,      "contains",      BASE,       "",  TAGS_MATCH_TYPE) \
	X(MATCHES,       "matches",       BASE,       "",  TAGS_MATCH_TYPE) \
	X(REGEX,         "regex",         REGEX,      "",  TAGS_MATCH_TYPE) \
	X(VALUE,         "value",         RELATIONAL, "S", TAGS_MATCH_TYPE) \
	X(COUNT,         "count",         RELATIONAL, "S", TAGS_MATCH_TYPE) \
	X(ALL,           "all",           BASE,       "",  TAGS_PART) \
	X(LOCALPART,     "localpart",     BASE,       "",  TAGS_PART) \
	X(DOMAIN,        "domain",        BASE,       "",  TAGS_PART) \
	X(USER,          "user",          SUBADDRESS, "",  TAGS_PART) \
	X(DETAIL,        "detail",        SUBADDRESS, "",  TAGS_PART) \
	X(OVER,          "over",          BASE,       "",  TAG(UNDER)) \
	X(UNDER,         "under",         BASE,       "",  TAG(OVER)) \
	X(INDEX,         "index",         INDEX,      "N", 0) \
	X(LAST,          "last",          INDEX,      "",  0) \
	X(RAW,           "raw",           BASE,       "",  TAGS_TRANSFORM) \
	X(TEXT,          "text",          BASE,       "",  TAGS_TRANSFORM) \
	X(CONTENT,       "content",       BASE,       "L", TAGS_TRANSFORM) \
	X(ZONE,          "zone",          BASE,       "S", TAG(ORIGINALZONE)) \
	X(ORIGINALZONE,  "originalzone",  BASE,       "",  TAG(ZONE)) \
	X(COPY,          "copy",          COPY,       "",  0) \
	X(CREATE,        "create",        MAILBOX,    "",  0) \
	X(FLAGS,         "flags",         FLAGS,      "L", 0) \
	X(DAYS,          "days",          BASE,       "N", TAG(SECONDS)) \
	X(SECONDS,       "seconds",       SECONDS,    "N", TAG(DAYS)) \
	X(SUBJECT,       "subject",       BASE,       "S", 0) \
	X(FROM,          "from",          BASE,       "S", 0) \
	X(ADDRESSES,     "addresses",     BASE,       "L", 0) \
	X(MIME,          "mime",          BASE,       "",  0) \
	X(HANDLE,        "handle",        BASE,       "S", 0) \
	X(HEADER,        "header",        BASE,       "S", TAG(UNIQUEID)) \
	X(UNIQUEID,      "uniqueid",      BASE,       "S", TAG(HEADER)) \
	X(EXPIRY,        "seconds",       BASE,       "N", 0) \
	X(REFRESH,       "last",          BASE,       "",  0) \
	X(IMPORTANCE,    "importance",    BASE,       "S", 0) \
	X(OPTIONS,       "options",       BASE,       "L", 0) \
	X(MESSAGE,       "message",       BASE,       "S", 0) \
	X(INDEX_EDIT,    "index",         BASE,       "N", 0) \
	X(LAST_EDIT,     "last",          BASE,       "",  0) \
	X(PERSONAL,      "personal",      BASE,       "",  TAG(GLOBAL)) \
	X(GLOBAL,        "global",        BASE,       "",  TAG(PERSONAL)) \
	X(ONCE,          "once",          BASE,       "",  0) \
	X(OPTIONAL,      "optional",      BASE,       "",  0) \
	X(PERCENT,       "percent",       SPAMTESTPLUS, "", 0) \
	X(LOWER,         "lower",         BASE,       "",  TAG(UPPER)) \
	X(UPPER,         "upper",         BASE,       "",  TAG(LOWER)) \
	X(LOWERFIRST,    "lowerfirst",    BASE,       "",  TAG(UPPERFIRST)) \
	X(UPPERFIRST,    "upperfirst",    BASE,       "",  TAG(LOWERFIRST)) \
	X(QUOTEWILDCARD, "quotewildcard", BASE,       "",  TAG(QUOTEREGEX)) \
	X(QUOTEREGEX,    "quoteregex",    REGEX,      "",  TAG(QUOTEWILDCARD)) \
	X(ENCODEURL,     "encodeurl",     ENOTIFY,    "",  0) \
	X(LENGTH,        "length",        BASE,       "",  0)

#define TAG(id) (UINT64_C(1) << SIEVE_TAG_##id)
#define TAGS_MATCH_TYPE (TAG(IS) | TAG(CONTAINS) | TAG(MATCHES) | TAG(REGEX) | TAG(VALUE) | TAG(COUNT))
#define TAGS_MATCH (TAGS_MATCH_TYPE | TAG(COMPARATOR))
#define TAGS_PART (TAG(ALL) | TAG(LOCALPART) | TAG(DOMAIN) | TAG(USER) | TAG(DETAIL))
#define TAGS_INDEX (TAG(INDEX) | TAG(LAST))
#define TAGS_TRANSFORM (TAG(RAW) | TAG(TEXT) | TAG(CONTENT))
#define TAGS_VACATION \
	(TAG(DAYS) | TAG(SECONDS) | TAG(SUBJECT) | TAG(FROM) | TAG(ADDRESSES) | TAG(MIME) | TAG(HANDLE))
#define TAGS_MODIFIER \
	(TAG(LOWER) | TAG(UPPER) | TAG(LOWERFIRST) | TAG(UPPERFIRST) | TAG(QUOTEWILDCARD) | TAG(QUOTEREGEX) | \
	 TAG(ENCODEURL) | TAG(LENGTH))

/* Identifier, name, extension, positional arguments, tags. The tests follow the commands and begin with ADDRESS. */
#define SIEVE_WORDS(X) \
	X(REQUIRE,     "require",     BASE,      "L",   0) \
	X(IF,          "if",          BASE,      "",    0) \
	X(ELSIF,       "elsif",       BASE,      "",    0) \
	X(ELSE,        "else",        BASE,      "",    0) \
	X(STOP,        "stop",        BASE,      "",    0) \
	X(KEEP,        "keep",        BASE,      "",    TAG(FLAGS)) \
	X(DISCARD,     "discard",     BASE,      "",    0) \
	X(FILEINTO,    "fileinto",    FILEINTO,  "S",   TAG(FLAGS) | TAG(COPY) | TAG(CREATE)) \
	X(REDIRECT,    "redirect",    BASE,      "S",   TAG(COPY)) \
	X(REJECT,      "reject",      REJECT,    "S",   0) \
	X(EREJECT,     "ereject",     EREJECT,   "S",   0) \
	X(VACATION,    "vacation",    VACATION,  "S",   TAGS_VACATION) \
	X(NOTIFY,      "notify",      ENOTIFY,   "S",   TAG(FROM) | TAG(IMPORTANCE) | TAG(OPTIONS) | TAG(MESSAGE)) \
	X(SET,         "set",         VARIABLES, "SS",  TAGS_MODIFIER) \
	X(SETFLAG,     "setflag",     FLAGS,     "?SL", 0) \
	X(ADDFLAG,     "addflag",     FLAGS,     "?SL", 0) \
	X(REMOVEFLAG,  "removeflag",  FLAGS,     "?SL", 0) \
	X(INCLUDE,     "include",     INCLUDE,   "S",   TAG(PERSONAL) | TAG(GLOBAL) | TAG(ONCE) | TAG(OPTIONAL)) \
	X(RETURN,      "return",      INCLUDE,   "",    0) \
	X(GLOBAL,      "global",      INCLUDE,   "L",   0) \
	X(ADDHEADER,    "addheader",    EDITHEADER, "SS",  TAG(LAST_EDIT)) \
	X(DELETEHEADER, "deleteheader", EDITHEADER, "SL?", TAGS_MATCH | TAG(INDEX_EDIT) | TAG(LAST_EDIT)) \
	X(ADDRESS,     "address",     BASE,      "LL",  TAGS_MATCH | TAGS_PART | TAGS_INDEX) \
	X(HEADER,      "header",      BASE,      "LL",  TAGS_MATCH | TAGS_INDEX) \
	X(ALLOF,       "allof",       BASE,      "",    0) \
	X(ANYOF,       "anyof",       BASE,      "",    0) \
	X(NOT,         "not",         BASE,      "",    0) \
	X(TRUE,        "true",        BASE,      "",    0) \
	X(FALSE,       "false",       BASE,      "",    0) \
	X(EXISTS,      "exists",      BASE,      "L",   0) \
	X(SIZE,        "size",        BASE,      "N",   TAG(OVER) | TAG(UNDER)) \
	X(ENVELOPE,    "envelope",    ENVELOPE,  "LL",  TAGS_MATCH | TAGS_PART) \
	X(BODY,        "body",        BODY,      "L",   TAGS_MATCH | TAGS_TRANSFORM) \
	X(STRING,      "string",      VARIABLES, "LL",  TAGS_MATCH) \
	X(HASFLAG,     "hasflag",     FLAGS,     "?LL", TAGS_MATCH) \
	X(DATE,        "date",        DATE,      "SSL", TAGS_MATCH | TAGS_INDEX | TAG(ZONE) | TAG(ORIGINALZONE)) \
	X(CURRENTDATE, "currentdate", DATE,      "SL",  TAGS_MATCH | TAG(ZONE)) \
	X(DUPLICATE,   "duplicate",   DUPLICATE, "", \
	  TAG(HANDLE) | TAG(HEADER) | TAG(UNIQUEID) | TAG(EXPIRY) | TAG(REFRESH)) \
	X(ENVIRONMENT, "environment", ENVIRONMENT, "SL", TAGS_MATCH) \
	X(SPAMTEST,    "spamtest",    SPAMTEST,  "S",   TAGS_MATCH | TAG(PERCENT)) \
	X(MAILBOXEXISTS, "mailboxexists",            MAILBOX, "L",   0) \
	X(METHOD,        "valid_notify_method",      ENOTIFY, "L",   0) \
	X(CAPABILITY,    "notify_method_capability", ENOTIFY, "SSL", TAGS_MATCH)

#define X(id, ...) SIEVE_EXTENSION_##id,
enum sieve_extension { SIEVE_EXTENSION_BASE, SIEVE_EXTENSIONS(X, X) SIEVE_EXTENSION_END };
#undef X
#define X(id, ...) SIEVE_TAG_##id,
enum sieve_tag { SIEVE_TAGS(X) SIEVE_TAG_END };
#undef X
#define X(id, ...) SIEVE_WORD_##id,
enum sieve_word { SIEVE_WORDS(X) SIEVE_WORD_END };
#undef X
/* clang-format on */

struct sieve_signature {
	const char *name;
	enum sieve_extension extension;
	const char *arguments;
	uint64_t tags; /* that a word takes, or that a tag excludes */
};

extern const char *const sieve_extension_names[SIEVE_EXTENSION_END];
extern const struct sieve_signature sieve_tags[SIEVE_TAG_END], sieve_words[SIEVE_WORD_END];

#endif

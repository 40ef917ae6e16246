/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Private to the engine. */
#ifndef PORCUPINED_PROTOCOL_MANAGESIEVE_SESSION_H
#define PORCUPINED_PROTOCOL_MANAGESIEVE_SESSION_H

#include "porcupined/protocol/managesieve/managesieve.h"

#define MANAGESIEVE_LINE_MAX 4096 /* octets of a command, without the literals of a logged-in client */
#define MANAGESIEVE_WORDS_MAX 3   /* a verb and two arguments */

enum managesieve_mode {
	MANAGESIEVE_MODE_COMMAND,
	MANAGESIEVE_MODE_RESPONSE, /* the client's SASL response is due */
	MANAGESIEVE_MODE_REQUEST,
	MANAGESIEVE_MODE_TLS,
	MANAGESIEVE_MODE_CLOSE,
};

enum managesieve_lexer {
	MANAGESIEVE_LEX_SPACE,
	MANAGESIEVE_LEX_ATOM,
	MANAGESIEVE_LEX_QUOTED,
	MANAGESIEVE_LEX_ESCAPE,
	MANAGESIEVE_LEX_LENGTH,     /* after "{" */
	MANAGESIEVE_LEX_LENGTH_END, /* after "}" */
	MANAGESIEVE_LEX_LITERAL,
};

struct managesieve_word {
	struct keel_buffer text;
	bool string;
	bool dropped; /* a literal over config->script_max */
};

/* A command or a SASL response, as far as it has been read. */
struct managesieve_line {
	struct managesieve_word words[MANAGESIEVE_WORDS_MAX];
	unsigned n; /* words begun; those beyond the array are dropped */
	enum managesieve_lexer lexer;
	size_t octets;    /* towards MANAGESIEVE_LINE_MAX */
	uint64_t literal; /* its length, then the octets that are still to come */
	bool bad;         /* it is read to its end all the same, so that no literal is taken for commands */
};

struct managesieve_session {
	struct keel_buffer self; /* owns the memory of this struct */
	const struct managesieve_config *config;
	struct managesieve_line line;
	struct managesieve_request request;
	struct keel_buffer plain; /* the decoded SASL response */
	struct keel_sasl sasl;    /* points into plain */
	struct keel_buffer owner; /* the user's name; empty before the login */
	enum managesieve_mode mode;
	unsigned errors, logins;
	bool secure, plaintext;
	unsigned refused[MANAGESIEVE_REASON_COUNT];
};

/* reply.c */
/* Appends the reason's response; text may be NULL. out is NULL to count only. */
void managesieve_reply(struct managesieve_session *s, enum managesieve_reason reason, const char *text,
		       struct keel_buffer *out);
/* The same for an error of the client, which may be one too many. */
void managesieve_error(struct managesieve_session *s, enum managesieve_reason reason, struct keel_buffer *out);
/* An OK with a warning (RFC 5804 1.3). out may be NULL. */
void managesieve_warning_append(struct keel_buffer *out, const char *text);
void managesieve_capabilities_append(const struct managesieve_session *s, struct keel_buffer *out);
void managesieve_string_append(struct keel_buffer *out, const void *text, size_t n);

/* command.c: acts on a complete line, and sets the mode. */
void managesieve_line_run(struct managesieve_session *s, struct keel_buffer *out);
bool managesieve_line_has_token(const struct managesieve_session *s);

/* session.c */
void managesieve_login_refuse(struct managesieve_session *s, enum managesieve_reason reason, struct keel_buffer *out);

#endif

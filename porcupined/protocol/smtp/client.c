// SPDX-License-Identifier: GPL-2.0-or-later
/* A session with a server: from its greeting to the first mail, and its end. */
#include "porcupined/protocol/smtp/client.h"

#include <strings.h>

#include "porcupined/protocol/smtp/exchange.h"
#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/credential.h"

struct smtp_client *smtp_client_new(const struct smtp_client_config *config)
{
	struct keel_buffer memory;
	struct smtp_client *c;

	keel_buffer_init(&memory, 0);
	if (keel_buffer_reserve(&memory, sizeof(*c)))
		return NULL;
	c = (struct smtp_client *)(void *)memory.data;
	*c = (struct smtp_client){ .self = memory, .config = config, .awaited = SMTP_AWAITED_GREETING };
	c->secure = config->implicit_tls;
	return c;
}

void smtp_client_free(struct smtp_client **c)
{
	struct keel_buffer memory;

	if (!*c)
		return;
	memory = (*c)->self;
	keel_buffer_free(&memory);
	*c = NULL;
}

/* The session is of no use: says goodbye. */
static void give_up(struct smtp_client *c, struct keel_buffer *out)
{
	keel_buffer_puts(out, "QUIT\r\n");
	c->awaited = SMTP_AWAITED_QUIT;
}

static void own_trouble(struct smtp_client *c, const char *status, const char *text, struct keel_buffer *out)
{
	smtp_outcome_own(&c->trouble, status, text);
	give_up(c, out);
}

/* The answer is a reason to go elsewhere, or to come later: also where it is 5yz, for that is said of the server and not of any mail. */
static void their_trouble(struct smtp_client *c, struct keel_buffer *out)
{
	smtp_outcome_of(&c->trouble, &c->answer);
	c->trouble.fate = SMTP_FATE_LATER;
	give_up(c, out);
}

static void say_hello(struct smtp_client *c, const char *verb, enum smtp_awaited awaited, struct keel_buffer *out)
{
	c->pipelining = c->size = c->eight_bit = c->utf8 = c->starttls = c->plain = c->login = c->dsn = false;
	c->size_most = 0;
	keel_buffer_puts(out, verb);
	keel_buffer_puts(out, c->config->hostname);
	keel_buffer_puts(out, "\r\n");
	c->awaited = (uint8_t)awaited;
}

/* Is the first word the name? */
static bool begins(const char *text, const char *name)
{
	const size_t n = strlen(name);

	return n && !strncasecmp(text, name, n) && (text[n] == ' ' || !text[n]);
}

static bool greeting_is_own(const struct smtp_client *c)
{
	const size_t n = strcspn(c->answer.text, " ");
	char name[sizeof(c->answer.text)];

	memcpy(name, c->answer.text, n);
	name[n] = '\0';
	/* without a domain the name may be anybody's */
	return strchr(name, '.') &&
	       (begins(name, c->config->hostname) || (c->config->is_peer && c->config->is_peer(c->config->arg, name)));
}

static void take_greeting(struct smtp_client *c, struct keel_buffer *out)
{
	if (c->answer.code != 220)
		their_trouble(c, out);
	else if (greeting_is_own(c))
		own_trouble(c, "5.4.6", "mail for this domain loops back to this server", out);
	else
		say_hello(c, "EHLO ", SMTP_AWAITED_EHLO, out);
}

/* RFC 5321 4.1.1.1: a keyword and its parameters. */
static void take_extension(struct smtp_client *c, const char *text)
{
	if (begins(text, "PIPELINING"))
		c->pipelining = true;
	else if (begins(text, "8BITMIME"))
		c->eight_bit = true;
	else if (begins(text, "SMTPUTF8"))
		c->utf8 = true;
	else if (begins(text, "DSN"))
		c->dsn = true;
	else if (begins(text, "STARTTLS"))
		c->starttls = true;
	else if (begins(text, "SIZE")) {
		c->size = true;
		for (text += 4; *text == ' ';)
			text++;
		for (; *text >= '0' && *text <= '9' && c->size_most < UINT64_MAX / 10 - 1; text++)
			c->size_most = c->size_most * 10 + (uint64_t)(*text - '0');
	} else if (begins(text, "AUTH")) {
		while ((text = strchr(text, ' '))) {
			text++;
			c->plain |= begins(text, "PLAIN");
			c->login |= begins(text, "LOGIN");
		}
	}
}

static void log_in(struct smtp_client *c, struct keel_buffer *out)
{
	const struct smtp_client_config *config = c->config;
	struct keel_buffer message;

	if (!c->plain && !c->login) {
		own_trouble(c, "4.7.0", "the server offers neither AUTH PLAIN nor AUTH LOGIN", out);
		return;
	}
	if (!c->plain) {
		keel_buffer_puts(out, "AUTH LOGIN\r\n");
		c->awaited = SMTP_AWAITED_USER;
		return;
	}
	keel_buffer_init(&message, 0);
	if (keel_buffer_reserve(&message, strlen(config->user) + strlen(config->password) + 2)) {
		out->failed = message.failed;
		return;
	}
	keel_buffer_putc(&message, '\0');
	keel_buffer_puts(&message, config->user);
	keel_buffer_putc(&message, '\0');
	keel_buffer_puts(&message, config->password);
	keel_buffer_puts(out, "AUTH PLAIN ");
	keel_base64_write(message.data, message.len, out);
	keel_buffer_puts(out, "\r\n");
	keel_buffer_wipe(&message);
	c->awaited = SMTP_AWAITED_AUTH;
}

/* The server has introduced itself: on to the first thing that is missing. */
static void go_on(struct smtp_client *c, struct keel_buffer *out)
{
	if (!c->secure && c->starttls && c->config->starttls) {
		keel_buffer_puts(out, "STARTTLS\r\n");
		c->awaited = SMTP_AWAITED_STARTTLS;
	} else if (!c->secure && c->config->tls_needed) {
		own_trouble(c, "4.7.10", "TLS is required, but the server does not offer STARTTLS", out);
	} else if (c->config->user && !c->logged_in) {
		log_in(c, out);
	} else {
		c->awaited = SMTP_AWAITED_READY;
	}
}

/* AUTH LOGIN: the server asks for the user, then for the password. */
static void take_question(struct smtp_client *c, struct keel_buffer *out)
{
	const bool user = c->awaited == SMTP_AWAITED_USER;
	const char *text = user ? c->config->user : c->config->password;

	if (c->answer.code != 334) {
		their_trouble(c, out);
		return;
	}
	keel_base64_write(text, strlen(text), out);
	keel_buffer_puts(out, "\r\n");
	c->awaited = user ? SMTP_AWAITED_PASSWORD : SMTP_AWAITED_AUTH;
}

static void take_answer(struct smtp_client *c, struct keel_buffer *out)
{
	const unsigned code = c->answer.code;

	switch ((enum smtp_awaited)c->awaited) {
	case SMTP_AWAITED_GREETING:
		take_greeting(c, out);
		break;
	case SMTP_AWAITED_EHLO:
		if (code / 100 == 2)
			go_on(c, out);
		else if (code / 100 == 5)
			say_hello(c, "HELO ", SMTP_AWAITED_HELO, out);
		else
			their_trouble(c, out);
		break;
	case SMTP_AWAITED_HELO:
		if (code / 100 == 2)
			go_on(c, out);
		else
			their_trouble(c, out);
		break;
	case SMTP_AWAITED_STARTTLS:
		c->starttls = false;
		if (code == 220)
			c->awaited = SMTP_AWAITED_HANDSHAKE;
		else
			go_on(c, out);
		break;
	case SMTP_AWAITED_USER:
	case SMTP_AWAITED_PASSWORD:
		take_question(c, out);
		break;
	case SMTP_AWAITED_AUTH:
		c->logged_in = code == 235;
		if (c->logged_in)
			go_on(c, out);
		else
			their_trouble(c, out);
		break;
	case SMTP_AWAITED_NOTHING:
	case SMTP_AWAITED_RSET:
		c->awaited = SMTP_AWAITED_READY;
		break;
	case SMTP_AWAITED_QUIT:
		c->awaited = SMTP_AWAITED_CLOSE;
		break;
	default:
		smtp_client_take(c, out);
	}
}

/* RFC 5321 3.8: at any time the server may say that it goes. */
static void take_closing(struct smtp_client *c)
{
	const bool asked = c->awaited == SMTP_AWAITED_QUIT;

	if (!asked)
		smtp_outcome_of(&c->trouble, &c->answer);
	if (c->mail.n)
		smtp_client_end_mail(c, &c->trouble);
	c->awaited = SMTP_AWAITED_CLOSE;
}

static void take_input(struct smtp_client *c, const uint8_t **at, const uint8_t *end, struct keel_buffer *out)
{
	switch (smtp_answer_read(&c->answer, at, end)) {
	case SMTP_ANSWER_INPUT:
		break;
	case SMTP_ANSWER_MORE:
		if (c->awaited == SMTP_AWAITED_EHLO)
			take_extension(c, c->answer.line);
		break;
	case SMTP_ANSWER_LAST:
		if (c->awaited == SMTP_AWAITED_EHLO)
			take_extension(c, c->answer.line);
		if (c->answer.code == 421)
			take_closing(c);
		else
			take_answer(c, out);
		break;
	case SMTP_ANSWER_BAD:
		smtp_client_lost(c, "the server does not speak SMTP");
		break;
	}
}

enum smtp_client_event smtp_client_step(struct smtp_client *c, const uint8_t **at, const uint8_t *end,
					struct keel_buffer *out)
{
	for (;;) {
		/* a command that does not fit will never be answered */
		if (out->failed && c->awaited != SMTP_AWAITED_CLOSE)
			smtp_client_lost(c, "out of memory");
		if (c->done) {
			c->done = false;
			c->mail = (struct smtp_client_mail){ 0 };
			return SMTP_CLIENT_DONE;
		}
		if (c->awaited == SMTP_AWAITED_CLOSE || c->awaited == SMTP_AWAITED_HANDSHAKE) {
			*at = end;
			return c->awaited == SMTP_AWAITED_CLOSE ? SMTP_CLIENT_CLOSE : SMTP_CLIENT_TLS;
		}
		if (c->awaited == SMTP_AWAITED_READY)
			return SMTP_CLIENT_READY;
		if (c->body_due) {
			c->body_due = false;
			return SMTP_CLIENT_BODY;
		}
		if (*at == end)
			return SMTP_CLIENT_INPUT;
		take_input(c, at, end, out);
	}
}

void smtp_client_secured(struct smtp_client *c, struct keel_buffer *out)
{
	if (c->awaited != SMTP_AWAITED_HANDSHAKE)
		return;
	c->secure = true;
	memset(&c->answer, 0, sizeof(c->answer));
	/* RFC 3207 4.2: what was known is forgotten */
	say_hello(c, "EHLO ", SMTP_AWAITED_EHLO, out);
}

void smtp_client_quit(struct smtp_client *c, struct keel_buffer *out)
{
	if (c->awaited == SMTP_AWAITED_READY)
		give_up(c, out);
}

void smtp_client_lost(struct smtp_client *c, const char *text)
{
	if (c->awaited == SMTP_AWAITED_CLOSE)
		return;
	c->doubt = c->awaited == SMTP_AWAITED_END;
	if (c->awaited != SMTP_AWAITED_QUIT)
		smtp_outcome_own(&c->trouble, "4.4.2", text);
	if (c->mail.n)
		smtp_client_end_mail(c, &c->trouble);
	c->awaited = SMTP_AWAITED_CLOSE;
}

unsigned smtp_client_patience(const struct smtp_client *c)
{
	static const uint16_t seconds[] = {
#define X(name, seconds) [SMTP_AWAITED_##name] = seconds,
		SMTP_AWAITED(X)
#undef X
	};

	return seconds[c->awaited];
}

bool smtp_client_halfway(const struct smtp_client *c)
{
	return c->answer.octets && !c->answer.last;
}

const struct smtp_outcome *smtp_client_trouble(const struct smtp_client *c)
{
	return &c->trouble;
}

bool smtp_client_in_doubt(const struct smtp_client *c)
{
	return c->doubt || c->awaited == SMTP_AWAITED_END;
}

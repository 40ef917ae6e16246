// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/address.h"

struct reader {
	message_address_visitor *visit;
	void *arg;
	int result;                 /* of the last visit */
	struct keel_buffer name;    /* words in front of <, or all words if that does not come */
	struct keel_buffer comment; /* the last one outside of < > */
	struct keel_buffer route;   /* @a,@b */
	struct keel_buffer local, domain;
	bool angle;  /* inside of < > */
	bool angled; /* behind them, or inside */
	bool at;     /* @ was seen */
	bool group;
};

static void forget_address(struct reader *r)
{
	keel_buffer_clear(&r->name);
	keel_buffer_clear(&r->comment);
	keel_buffer_clear(&r->route);
	keel_buffer_clear(&r->local);
	keel_buffer_clear(&r->domain);
	r->angle = r->angled = r->at = false;
}

static struct message_text text_or_nil(const struct keel_buffer *text)
{
	return (struct message_text){ text->len ? text->data : NULL, text->len };
}

static struct message_text text_or_empty(const struct keel_buffer *text)
{
	return (struct message_text){ text->len ? text->data : (const uint8_t *)"", text->len };
}

static void address_visit(struct reader *r, const struct message_address *address)
{
	if (!r->result)
		r->result = r->visit(address, r->arg);
}

static void end_address(struct reader *r)
{
	/* words without an address: a local name, or nonsense that is shown */
	const bool bare = !r->angled && !r->at;
	const struct message_address address = { text_or_nil(r->angled && r->name.len ? &r->name : &r->comment),
						 text_or_nil(&r->route), text_or_empty(bare ? &r->name : &r->local),
						 text_or_empty(&r->domain) };

	if (r->name.len || r->local.len || r->domain.len)
		address_visit(r, &address);
	forget_address(r);
}

static void begin_group(struct reader *r)
{
	address_visit(r, &(struct message_address){ .local = text_or_empty(&r->name) });
	r->group = true;
	forget_address(r);
}

static void end_group(struct reader *r)
{
	if (r->group)
		address_visit(r, &(struct message_address){ 0 });
	r->group = false;
}

static void read_word(struct reader *r, const struct message_token *token)
{
	if (r->angled && !r->angle)
		return;
	if (!r->angle) {
		if (token->spaced && r->name.len)
			keel_buffer_putc(&r->name, ' ');
		message_token_append(&r->name, token);
	}
	message_token_append(r->at ? &r->domain : &r->local, token);
}

/* An @ in front of everything begins a route; of several others the last one counts. */
static void read_at(struct reader *r, const struct message_token *token)
{
	if (r->angled && !r->angle)
		return;
	if (!r->angle)
		message_token_append(&r->name, token);
	if (r->at && r->angle && !r->local.len) {
		keel_buffer_putc(&r->domain, '@');
	} else if (r->at) {
		keel_buffer_putc(&r->local, '@');
		keel_buffer_append(&r->local, r->domain.data, r->domain.len);
		keel_buffer_clear(&r->domain);
	}
	r->at = true;
}

static void read_colon(struct reader *r)
{
	if (r->angle && r->at && !r->local.len) {
		keel_buffer_clear(&r->route);
		keel_buffer_putc(&r->route, '@');
		keel_buffer_append(&r->route, r->domain.data, r->domain.len);
		keel_buffer_clear(&r->domain);
		r->at = false;
	} else if (!r->angled && !r->at && !r->group) {
		begin_group(r);
	}
}

static void read_special(struct reader *r, const struct message_token *token)
{
	switch (*token->text.at) {
	case '<':
		if (r->angled)
			break;
		r->angle = r->angled = true;
		r->at = false;
		keel_buffer_clear(&r->local);
		keel_buffer_clear(&r->domain);
		break;
	case '>':
		r->angle = false;
		break;
	case '@':
		read_at(r, token);
		break;
	case ':':
		read_colon(r);
		break;
	case ',':
		if (r->angle && r->at && !r->local.len)
			keel_buffer_putc(&r->domain, ',');
		else
			end_address(r);
		break;
	case ';':
		end_address(r);
		end_group(r);
		break;
	}
}

static int failure(const struct reader *r)
{
	const struct keel_buffer *const all[] = { &r->name, &r->comment, &r->route, &r->local, &r->domain };

	for (unsigned i = 0; i < sizeof(all) / sizeof(all[0]); i++)
		if (all[i]->failed)
			return all[i]->failed;
	return r->result;
}

int message_addresses_each(struct message_text value, message_address_visitor *visit, void *arg)
{
	struct reader r = { .visit = visit, .arg = arg };
	struct message_token token;
	struct keel_cursor c;
	int ret = 0;

	keel_cursor_init(&c, value.at, value.len);
	while (!ret && message_token_next(&c, &token)) {
		if (token.kind == MESSAGE_TOKEN_SPECIAL) {
			read_special(&r, &token);
		} else if (token.kind == MESSAGE_TOKEN_COMMENT) {
			if (r.angle)
				continue;
			keel_buffer_clear(&r.comment);
			message_token_append(&r.comment, &token);
		} else {
			read_word(&r, &token);
		}
		ret = failure(&r);
	}
	if (!ret) {
		end_address(&r);
		end_group(&r);
		ret = r.result;
	}
	keel_buffer_free(&r.name);
	keel_buffer_free(&r.comment);
	keel_buffer_free(&r.route);
	keel_buffer_free(&r.local);
	keel_buffer_free(&r.domain);
	return ret;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* The commands of the ACL extension (RFC 4314 3). */
#include <errno.h>

#include "porcupined/protocol/imap/mailbox/name.h"
#include "porcupined/protocol/imap/mailbox/rights.h"
#include "porcupined/protocol/imap/session.h"
#include "porcupined/protocol/imap/string.h"
#include "tools/lib/keel/utf8.h"

#define IDENTIFIER_MAX 1024 /* bytes, with the NUL */
/* RFC 4314 4: any of these allows MYRIGHTS. */
#define RIGHTS_REVEALING \
	(IMAP_RIGHT_LOOKUP | IMAP_RIGHT_READ | IMAP_RIGHT_INSERT | IMAP_RIGHT_CREATE | IMAP_RIGHT_DELETE_MAILBOX | \
	 IMAP_RIGHT_ADMINISTER)

enum { ARGUMENT_MAILBOX, ARGUMENT_IDENTIFIER, ARGUMENT_RIGHTS, ARGUMENTS_MAX };

struct acl_request {
	struct imap_text arguments[ARGUMENTS_MAX];
	struct imap_mailbox mailbox;
	char identifier[IDENTIFIER_MAX];
};

/* Takes the arguments up to that one. Like the next two, it returns false if the command has ended. */
static bool arguments_take(struct imap_session *s, struct imap_cursor *c, unsigned last, struct acl_request *r,
			   struct keel_buffer *out)
{
	bool valid = imap_take_astring(c, &r->arguments[ARGUMENT_MAILBOX]);

	for (unsigned i = ARGUMENT_IDENTIFIER; valid && i <= last; i++)
		valid = imap_take(c, ' ') && imap_take_astring(c, &r->arguments[i]);
	if (valid && c->at == c->end)
		return true;
	imap_error(s, IMAP_REASON_SYNTAX, out);
	return false;
}

static bool identifier_read(struct imap_session *s, struct acl_request *r, struct keel_buffer *out)
{
	const struct imap_text *text = &r->arguments[ARGUMENT_IDENTIFIER];
	const bool fits = text->len && text->len < sizeof(r->identifier);

	if (!fits || memchr(text->at, '\0', text->len) || !keel_is_utf8(text->at, text->len)) {
		imap_error(s, IMAP_REASON_SYNTAX, out);
		return false;
	}
	memcpy(r->identifier, text->at, text->len);
	r->identifier[text->len] = '\0';
	return true;
}

static bool mailbox_require(struct imap_session *s, struct acl_request *r, uint32_t rights, struct keel_buffer *out)
{
	char name[IMAP_NAME_MAX];

	if (imap_mailbox_name_read(s, &r->arguments[ARGUMENT_MAILBOX], name))
		return imap_require(s, name, rights, IMAP_REASON_NO_MAILBOX, &r->mailbox, out);
	imap_refuse(s, IMAP_REASON_BAD_NAME, out);
	return false;
}

static void response_begin(const struct imap_session *s, const char *kind, const struct acl_request *r,
			   struct keel_buffer *out)
{
	keel_buffer_printf(out, "* %s ", kind);
	imap_name_append(out, r->mailbox.name, s->rev2);
}

static void response_end(struct imap_session *s, struct keel_buffer *out)
{
	keel_buffer_puts(out, "\r\n");
	imap_done(s, NULL, "Done", out);
}

static void acl_change(struct imap_session *s, struct acl_request *r, struct imap_acl_change *change,
		       struct keel_buffer *out)
{
	int ret;

	if (!identifier_read(s, r, out) || !mailbox_require(s, r, IMAP_RIGHT_ADMINISTER, out))
		return;
	change->identifier = r->identifier;
	ret = s->backend->sharing->acl_change(s->arg, &r->mailbox, change);
	if (ret)
		imap_fail(s, ret, out);
	else if (change->refusal != IMAP_REASON_NONE)
		imap_refuse(s, change->refusal, out);
	else
		imap_done(s, NULL, "Done", out);
}

IMAP_HANDLER(imap_setacl)
{
	struct imap_acl_change change = { .how = IMAP_STORE_REPLACE };
	struct acl_request r;
	struct imap_text *letters = &r.arguments[ARGUMENT_RIGHTS];

	if (!arguments_take(s, c, ARGUMENT_RIGHTS, &r, out))
		return;
	if (letters->len && (*letters->at == '+' || *letters->at == '-')) {
		change.how = *letters->at == '+' ? IMAP_STORE_ADD : IMAP_STORE_TAKE;
		letters->at++;
		letters->len--;
	}
	if (imap_rights_read(letters, &change.rights))
		acl_change(s, &r, &change, out);
	else
		imap_error(s, IMAP_REASON_BAD_RIGHT, out);
}

IMAP_HANDLER(imap_deleteacl)
{
	struct acl_request r;

	if (arguments_take(s, c, ARGUMENT_IDENTIFIER, &r, out))
		acl_change(s, &r, &(struct imap_acl_change){ .how = IMAP_STORE_REPLACE }, out);
}

static int entry_append(const struct imap_acl_entry *entry, void *arg)
{
	struct keel_buffer *out = arg;

	keel_buffer_putc(out, ' ');
	imap_astring_append(out, entry->identifier, strlen(entry->identifier));
	keel_buffer_putc(out, ' ');
	imap_rights_append(out, entry->rights);
	return out->failed;
}

IMAP_HANDLER(imap_getacl)
{
	struct acl_request r;
	size_t start;
	int ret;

	if (!arguments_take(s, c, ARGUMENT_MAILBOX, &r, out) || !mailbox_require(s, &r, IMAP_RIGHT_ADMINISTER, out))
		return;
	start = out->len;
	response_begin(s, "ACL", &r, out);
	ret = s->backend->sharing->acl_list(s->arg, &r.mailbox, NULL, entry_append, out);
	if (!ret) {
		response_end(s, out);
		return;
	}
	out->len = start;
	imap_fail(s, ret, out);
}

static int entry_take_fixed(const struct imap_acl_entry *entry, void *fixed)
{
	*(uint32_t *)fixed = entry->fixed;
	return 0;
}

IMAP_HANDLER(imap_listrights)
{
	struct acl_request r;
	uint32_t fixed = 0;
	int ret;

	if (!arguments_take(s, c, ARGUMENT_IDENTIFIER, &r, out) || !identifier_read(s, &r, out))
		return;
	if (!mailbox_require(s, &r, IMAP_RIGHT_ADMINISTER, out))
		return;
	ret = s->backend->sharing->acl_list(s->arg, &r.mailbox, r.identifier, entry_take_fixed, &fixed);
	if (ret) {
		imap_fail(s, ret, out);
		return;
	}
	response_begin(s, "LISTRIGHTS", &r, out);
	entry_append(&(struct imap_acl_entry){ r.identifier, fixed }, out);
	imap_rights_append_each(out, IMAP_RIGHTS_ALL & ~fixed);
	response_end(s, out);
}

IMAP_HANDLER(imap_myrights)
{
	struct acl_request r;

	if (!arguments_take(s, c, ARGUMENT_MAILBOX, &r, out) || !mailbox_require(s, &r, RIGHTS_REVEALING, out))
		return;
	response_begin(s, "MYRIGHTS", &r, out);
	keel_buffer_putc(out, ' ');
	imap_rights_append(out, imap_mailbox_rights(&r.mailbox));
	response_end(s, out);
}

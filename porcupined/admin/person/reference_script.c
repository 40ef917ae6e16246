// SPDX-License-Identifier: GPL-2.0-or-later
/* The references that an account's active script holds: the addresses of its redirects. */
#include <errno.h>
#include <strings.h>

#include "porcupined/admin/person/person.h"
#include "porcupined/admin/person/reference_state.h"
#include "porcupined/mail/script/script.h"
#include "porcupined/mail/script/token.h"
#include "porcupined/mail/value/kept.h"
#include "tools/lib/keel/cleanup.h"

#define COMMAND "redirect"
/* It keeps the mail that the redirect would have taken. */
#define ENDED "keep /* in place of a redirect to a user who is gone */"

struct redirect {
	const char *string, *string_end; /* the last argument, with its quotes; NULL if it has none */
	const char *end;                 /* the semicolon */
};

static struct redirect redirect_parse(const char *at)
{
	struct redirect redirect = { NULL };

	for (; *at && *at != ';'; at = script_token_end(at)) {
		if (*at != '"')
			continue;
		redirect.string = at;
		redirect.string_end = script_token_end(at);
	}
	redirect.end = at;
	return redirect;
}

static bool redirect_begins(const char *at, const char *end)
{
	return (size_t)(end - at) == strlen(COMMAND) && !strncasecmp(at, COMMAND, strlen(COMMAND));
}

/* Returns the address, which lies in bare, or NULL. */
static const char *redirect_address(const struct redirect *redirect, struct keel_buffer *bare)
{
	char text[2 * STORE_ADDRESS_MAX] = "";

	if (redirect->string && *redirect->end)
		snprintf(text, sizeof(text), "%.*s", (int)(redirect->string_end - redirect->string - 2),
			 redirect->string + 1);
	return sieve_recipient_parse(text, bare);
}

void person_redirects_list(const char *source, json_t *addresses)
{
	json_auto_t *seen = json_object();

	for (const char *at = source, *end; *at; at = end) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer bare = { 0 };
		struct redirect redirect;
		const char *address;

		end = script_token_end(at);
		if (!redirect_begins(at, end))
			continue;
		redirect = redirect_parse(at);
		address = redirect_address(&redirect, &bare);
		if (!address || json_object_get(seen, address))
			continue;
		json_object_set_new(seen, address, json_true());
		json_array_append_new(addresses, json_string(address));
	}
}

/* Appends what becomes of the command at the start of a text, and sets *end. */
static int redirect_rewrite(struct references *references, const struct store_account *holder, const char *at,
			    const char **end, struct keel_buffer *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer bare = { 0 };
	const struct redirect redirect = redirect_parse(at);
	struct reference reference = { REFERENCE_IGNORED };
	const char *address = redirect_address(&redirect, &bare);
	int ret = 0;

	*end = redirect.end;
	if (address)
		ret = reference_decide(references, address, &reference);
	if (!ret && reference.fate != REFERENCE_IGNORED)
		ret = reference_note(references, &reference, "script", NULL, holder, NULL);
	if (ret)
		return ret;
	if (!redirect.string_end || reference.fate < REFERENCE_MOVED)
		return keel_buffer_append(out, at, (size_t)(redirect.end - at));
	/* An address that needs quoting could end the string. */
	if (reference.fate == REFERENCE_ENDED || strpbrk(reference.moved, "\"\\ $"))
		return keel_buffer_puts(out, ENDED);
	keel_buffer_append(out, at, (size_t)(redirect.string - at));
	keel_buffer_printf(out, "\"%s\"", reference.moved);
	return keel_buffer_append(out, redirect.string_end, (size_t)(redirect.end - redirect.string_end));
}

static int source_rewrite(struct references *references, const struct store_account *holder, const char *source,
			  struct keel_buffer *out)
{
	int ret = 0;

	for (const char *at = source, *end; !ret && *at; at = end) {
		end = script_token_end(at);
		if (redirect_begins(at, end))
			ret = redirect_rewrite(references, holder, at, &end, out);
		else
			ret = keel_buffer_append(out, at, (size_t)(end - at));
	}
	return ret;
}

/* The stored script comes first: the active copy leads a repeated walk here. */
static int source_store(struct mail *mail, const struct store_account *holder, const char *name, uint64_t active_lsn,
			const struct keel_buffer *source)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer stored = { 0 }, active = { 0 };
	char key[STORE_PROPERTY_KEY_MAX], ref[ACCOUNT_REF_SIZE];
	struct store_account current = *holder;
	uint64_t lsn, now;
	int ret;

	snprintf(key, sizeof(key), SCRIPT_KEY_PREFIX "%s", name);
	ret = admin_property_read(mail, holder, key, &stored, &lsn);
	if (!ret)
		ret = admin_property_read(mail, holder, SCRIPT_KEY_ACTIVE, &stored, &now);
	if (ret || now != active_lsn)
		return ret ? ret : -ESTALE;
	ret = reference_value_replace(mail, holder, key, lsn, source, false);
	/* The change of a forward has given the account a new LSN. */
	account_ref_format(holder, ref);
	if (!ret && !kept_account_is_name(holder->address))
		ret = admin_account_find(mail, ref, &current);
	keel_buffer_append(&active, name, strlen(name) + 1);
	keel_buffer_append(&active, source->data, source->len);
	return ret ? ret : reference_value_replace(mail, &current, SCRIPT_KEY_ACTIVE, active_lsn, &active, true);
}

int reference_script_visit(struct references *references, const struct store_account *holder)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer active = { 0 }, changed = { 0 };
	struct mail *mail = references->admin->mail;
	uint64_t lsn;
	int ret = admin_property_read(mail, holder, SCRIPT_KEY_ACTIVE, &active, &lsn);
	const char *name = keel_buffer_text(&active), *source;

	if (ret || !name || strlen(name) + 1 >= active.len)
		return ret;
	source = name + strlen(name) + 1;
	ret = source_rewrite(references, holder, source, &changed);
	if (ret || references->is_dry || !keel_buffer_text(&changed) || !strcmp(keel_buffer_text(&changed), source))
		return ret;
	return source_store(mail, holder, name, lsn, &changed);
}

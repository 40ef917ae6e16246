// SPDX-License-Identifier: GPL-2.0-or-later
/* Turns a server's entry into texts that are safe to compare, store and print. */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <time.h>
#include <unicase.h>
#include <unistr.h>

#include "porcupined/account/ldap/session.h"
#include "porcupined/mail/value/directory_id.h"
#include "tools/lib/keel/cleanup.h"

#define NOT_TEXT "(not text)" /* stands for a value, and is neither an address nor a DN */
#define RANGE_OPTION ";range="
#define MEMBERS_MAX DIRECTORY_ENTRIES_MAX

struct reader {
	struct session *session;
	struct keel_arena *arena;
	struct directory_entry *entry;
	struct keel_buffer mail, aliases, logins, members, member_logins; /* const char * */
	unsigned long next_member; /* where the next range begins; 0 after the last */
};

static void reader_exit(struct reader *reader)
{
	keel_buffer_free(&reader->mail);
	keel_buffer_free(&reader->aliases);
	keel_buffer_free(&reader->logins);
	keel_buffer_free(&reader->members);
	keel_buffer_free(&reader->member_logins);
}

static bool byte_is_plain(uint8_t byte)
{
	return byte < 0x80 && (isalnum(byte) || byte == '-');
}

void entry_escape(struct keel_buffer *out, const void *value, size_t len)
{
	for (const uint8_t *at = value; at < (const uint8_t *)value + len; at++) {
		if (byte_is_plain(*at))
			keel_buffer_putc(out, *at);
		else
			keel_buffer_printf(out, "\\%02x", *at);
	}
}

static bool value_is_text(const char *value, size_t len)
{
	for (size_t i = 0; i < len; i++)
		if ((unsigned char)value[i] < ' ' || value[i] == 0x7f)
			return false;
	return !u8_check((const uint8_t *)value, len);
}

char *entry_text_copy(struct keel_arena *arena, const char *value, size_t len)
{
	char *copy;

	if (!value || !value_is_text(value, len)) {
		value = NOT_TEXT;
		len = strlen(NOT_TEXT);
	}
	for (; len && *value == ' '; len--)
		value++;
	while (len && value[len - 1] == ' ')
		len--;
	copy = keel_arena_take(arena, len + 1);
	if (!copy)
		return NULL;
	memcpy(copy, value, len);
	copy[len] = '\0';
	return copy;
}

/* RFC 4518 2: case folding, NFKC, and single spaces. */
static const char *text_fold(struct keel_arena *arena, const char *text)
{
	size_t len = 0, n = 0;
	KEEL_AUTO_FREE uint8_t *folded =
		text ? u8_casefold((const uint8_t *)text, strlen(text), NULL, UNINORM_NFKC, NULL, &len) : NULL;

	if (!folded)
		return NULL;
	for (size_t i = 0; i < len; i++)
		if (folded[i] != ' ' || !n || folded[n - 1] != ' ')
			folded[n++] = folded[i];
	return entry_text_copy(arena, (const char *)folded, n);
}

/* One spelling for the DNs that a server takes for equal. */
static const char *key_copy(struct keel_arena *arena, const struct berval *value)
{
	struct berval dn = *value, normal = { 0 };
	const char *uid = memmem(dn.bv_val, dn.bv_len, "#'", 2), *key;
	LDAPDN parsed = NULL;

	/* A uniqueMember may end in a bit string (RFC 4517 3.3.21). */
	if (uid)
		dn.bv_len = (ber_len_t)(uid - dn.bv_val);
	/* The pretty form leaves UTF-8 unescaped. */
	if (!ldap_bv2dn(&dn, &parsed, LDAP_DN_FORMAT_LDAP) &&
	    !ldap_dn2bv(parsed, &normal, LDAP_DN_FORMAT_LDAPV3 | LDAP_DN_PRETTY))
		dn = normal;
	key = text_fold(arena, entry_text_copy(arena, dn.bv_len ? dn.bv_val : "", dn.bv_len));
	ldap_dnfree(parsed);
	ber_memfree(normal.bv_val);
	return key;
}

static int texts_add(struct keel_buffer *texts, const char *text)
{
	return text ? keel_buffer_append(texts, (const void *)&text, sizeof(text)) : -ENOMEM;
}

static int texts_finish(struct keel_arena *arena, const struct keel_buffer *texts, struct directory_texts *out)
{
	out->n = texts->len / sizeof(*out->at);
	if (!out->n)
		return 0;
	out->at = (const char **)keel_arena_take(arena, texts->len);
	if (!out->at)
		return -ENOMEM;
	memcpy((void *)out->at, texts->data, texts->len);
	return 0;
}

/* proxyAddresses has TYPE:ADDRESS, also for types other than mail. */
static int alias_add(struct reader *reader, const struct berval *value)
{
	const char *text = entry_text_copy(reader->arena, value->bv_val, value->bv_len);

	if (text && !strncasecmp(text, "smtp:", strlen("smtp:")))
		return texts_add(&reader->aliases, text + strlen("smtp:"));
	if (text && text[strcspn(text, ":@")] == ':')
		return 0;
	return texts_add(&reader->aliases, text);
}

static int id_set(struct reader *reader, const struct berval *values)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer id = { 0 };

	if (!values[0].bv_len || values[0].bv_len > DIRECTORY_ID_BYTES_MAX || values[1].bv_val)
		return 0;
	entry_escape(&id, values->bv_val, values->bv_len);
	if (!id.failed)
		reader->entry->id = entry_text_copy(reader->arena, (const char *)id.data, id.len);
	return reader->entry->id ? 0 : -ENOMEM;
}

/* Active Directory returns at most 1500 values, as member;range=0-1499. The last range ends in '*'. */
static void range_note(struct reader *reader, const char *name)
{
	const char *range = strcasestr(name, RANGE_OPTION);
	const char *dash = range ? strchr(range, '-') : NULL;

	if (dash && isdigit((unsigned char)dash[1]))
		reader->next_member = strtoul(dash + 1, NULL, 10) + 1;
}

static bool attribute_is(const char *name, const char *wanted)
{
	const size_t len = strcspn(name, ";");

	return len == strlen(wanted) && !strncasecmp(name, wanted, len);
}

/* One attribute may serve several settings. */
static int value_read(struct reader *reader, const char *name, const struct berval *value)
{
	const struct directory_config *config = &reader->session->config;
	struct keel_arena *arena = reader->arena;
	int ret = 0;

	if (attribute_is(name, config->mail_attribute))
		ret = texts_add(&reader->mail, entry_text_copy(arena, value->bv_val, value->bv_len));
	else if (attribute_is(name, config->alias_attribute))
		ret = alias_add(reader, value);
	else if (attribute_is(name, "member") || attribute_is(name, "uniqueMember"))
		ret = texts_add(&reader->members, key_copy(arena, value));
	else if (attribute_is(name, "memberUid"))
		ret = texts_add(&reader->member_logins, entry_text_copy(arena, value->bv_val, value->bv_len));
	if (!ret && attribute_is(name, config->login_attribute))
		ret = texts_add(&reader->logins, entry_text_copy(arena, value->bv_val, value->bv_len));
	return ret;
}

/* Of the attributes that have one value. */
static int detail_read(struct reader *reader, const char *name, const struct berval *value)
{
	const struct directory_config *config = &reader->session->config;
	struct directory_entry *entry = reader->entry;
	const char *text = value_is_text(value->bv_val, value->bv_len)
				   ? entry_text_copy(reader->arena, value->bv_val, value->bv_len)
				   : "";

	if (!text)
		return -ENOMEM;
	if (!*text)
		return 0;
	if (!strcasecmp(name, config->name_attribute) || (!entry->name && !strcasecmp(name, "cn")))
		entry->name = text;
	if (!strcasecmp(name, config->quota_attribute))
		entry->quota = text;
	if (!entry->lock)
		entry->lock = lock_describe(name, text, time(NULL));
	return 0;
}

static int attribute_read(struct reader *reader, const struct berval *description, const struct berval *values)
{
	char name[2 * DIRECTORY_ATTRIBUTE_SIZE];
	int ret = 0;

	if (!values)
		return 0;
	snprintf(name, sizeof(name), "%.*s", (int)description->bv_len, description->bv_val);
	if (attribute_is(name, "member"))
		range_note(reader, name);
	if (attribute_is(name, reader->session->config.id_attribute))
		ret = id_set(reader, values);
	if (!ret && values->bv_val)
		ret = detail_read(reader, name, values);
	for (const struct berval *value = values; !ret && value->bv_val; value++)
		ret = value_read(reader, name, value);
	return ret;
}

static int attributes_read(struct session *session, LDAPMessage *message, void *arg)
{
	struct reader *reader = arg;
	struct berval dn, description;
	BerElement *ber = NULL;
	int result = ldap_get_dn_ber(session->ldap, message, &ber, &dn), ret = 0;

	if (!result && !reader->entry->dn) {
		reader->entry->dn = entry_text_copy(reader->arena, dn.bv_val, dn.bv_len);
		reader->entry->key = key_copy(reader->arena, &dn);
		ret = reader->entry->dn && reader->entry->key ? 0 : -ENOMEM;
	}
	while (!ret && !result) {
		struct berval *values = NULL;

		result = ldap_get_attribute_ber(session->ldap, message, ber, &description, &values);
		if (result || !description.bv_val)
			break;
		ret = attribute_read(reader, &description, values);
		ber_memfree(values);
	}
	ber_free(ber, 0);
	return result ? session_fail(session, "cannot decode an entry: %s", ldap_err2string(result)) : ret;
}

static int ranges_read(struct reader *reader)
{
	char attribute[64];
	const char *const attributes[] = { attribute, NULL };
	const struct session_search search = { reader->entry->dn, LDAP_SCOPE_BASE, "(objectClass=*)", attributes, 1,
					       attributes_read,   reader };

	while (reader->next_member) {
		const unsigned long first = reader->next_member;
		int ret;

		snprintf(attribute, sizeof(attribute), "member" RANGE_OPTION "%lu-*", first);
		reader->next_member = 0;
		ret = session_search(reader->session, &search);
		if (ret)
			return ret;
		if (reader->next_member && (reader->next_member <= first || reader->next_member > MEMBERS_MAX))
			return session_fail(reader->session, "the members of %s do not end", reader->entry->dn);
	}
	return 0;
}

int entry_read(struct session *session, LDAPMessage *message, struct keel_arena *arena, struct directory_entry *out)
{
	KEEL_CLEANUP(reader_exit) struct reader reader = { session, arena, out };
	int ret;

	*out = (struct directory_entry){ .dn = NULL };
	ret = attributes_read(session, message, &reader);
	if (!ret)
		ret = ranges_read(&reader);
	if (!ret)
		ret = texts_finish(arena, &reader.mail, &out->mail);
	if (!ret)
		ret = texts_finish(arena, &reader.aliases, &out->aliases);
	if (!ret)
		ret = texts_finish(arena, &reader.logins, &out->logins);
	if (!ret)
		ret = texts_finish(arena, &reader.members, &out->members);
	if (!ret)
		ret = texts_finish(arena, &reader.member_logins, &out->member_logins);
	return ret;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/transfer/mbox.h"

#include <stdlib.h>
#include <strings.h>
#include <time.h>

#include "tools/lib/keel/cleanup.h"

#define VALUE_MAX (64u << 10)

/* nsMsgMessageFlags: X-Mozilla-Status has the lower 16 bits, X-Mozilla-Status2 the upper ones. */
enum {
	MOZILLA_READ = 0x1,
	MOZILLA_REPLIED = 0x2,
	MOZILLA_MARKED = 0x4,
	MOZILLA_EXPUNGED = 0x8,
	MOZILLA_FORWARDED = 0x1000,
	MOZILLA_IMAP_DELETED = 0x200000,
	MOZILLA_MDN_SENT = 0x800000,
};

static const char *const field_names[MBOX_FIELDS] = {
	[MBOX_DATE] = "Date:",
	[MBOX_LABELS] = "X-Gmail-Labels:",
	[MBOX_STATUS] = "Status:",
	[MBOX_X_STATUS] = "X-Status:",
	[MBOX_KEYWORDS] = "X-Keywords:",
	[MBOX_UID] = "X-UID:",
	[MBOX_FOLDER_DATA] = "X-IMAP:",
	[MBOX_IMAP_BASE] = "X-IMAPbase:",
	[MBOX_LENGTH] = "Content-Length:",
	[MBOX_MOZILLA_STATUS] = "X-Mozilla-Status:",
	[MBOX_MOZILLA_STATUS2] = "X-Mozilla-Status2:",
	[MBOX_MOZILLA_KEYS] = "X-Mozilla-Keys:",
};

static const struct {
	uint32_t flag;
	enum mbox_field field;
	char letter;
	uint32_t mozilla;
} flag_forms[] = {
	{ STORE_SEEN, MBOX_STATUS, 'R', MOZILLA_READ },
	{ STORE_ANSWERED, MBOX_X_STATUS, 'A', MOZILLA_REPLIED },
	{ STORE_FLAGGED, MBOX_X_STATUS, 'F', MOZILLA_MARKED },
	{ STORE_DRAFT, MBOX_X_STATUS, 'T', 0 },
	{ STORE_DELETED, MBOX_X_STATUS, 'D', MOZILLA_IMAP_DELETED },
};

/* Returns the text after the date at text, or NULL. RFC 4155 asks for the third form. A named zone counts as UTC. */
static const char *date_parse(const char *text, int64_t *out)
{
	static const char *const forms[] = {
		" %a %b %d %T %z %Y",    " %a %b %d %T %Y %z",    " %a %b %d %T %Y", " %a %b %d %T %Z %Y",
		" %a %b %d %T %Z %Z %Y", " %a %b %d %R %z %Y",    " %a %b %d %R %Y", " %a %b %d %R %Z %Y",
		" %a, %d %b %Y %T %z",   " %a %b %d %Y %T GMT%z", " %a %b %d %Y %T",
	};

	for (size_t i = 0; i < KEEL_COUNT(forms); i++) {
		struct tm tm = { 0 };
		const char *rest = strptime(text, forms[i], &tm);

		if (!rest)
			continue;
		tm.tm_sec -= (int)tm.tm_gmtoff;
		*out = timegm(&tm);
		return rest;
	}
	return NULL;
}

static bool is_blank(const char *text)
{
	return !text[strspn(text, " \t\r\n")];
}

enum mbox_separator mbox_separator_parse(const char *line, int64_t *date)
{
	const char *sender = line + strlen("From ");
	unsigned words = 0;

	if (is_blank(sender + (*sender == '-')))
		return MBOX_BARE;
	for (const char *at = sender - 1; at; at = strchr(at + strspn(at, " "), ' '), words++) {
		const char *rest = date_parse(at, date);

		if (rest)
			return (words <= 1 || *sender == '"') && is_blank(rest) ? MBOX_EXACT : MBOX_DATED;
	}
	return MBOX_UNDATED;
}

bool mbox_is_field(const char *text)
{
	const char *at = text;

	while (*at > ' ' && *at < 0x7f && *at != ':')
		at++;
	return at > text && *at == ':';
}

enum mbox_field mbox_field_find(const char *line)
{
	enum mbox_field field = 0;

	while (field < MBOX_FIELDS && strncasecmp(line, field_names[field], strlen(field_names[field])) != 0)
		field++;
	return field;
}

int mbox_header_append(struct mbox_header *header, enum mbox_field field, const char *data, size_t n)
{
	struct keel_buffer *value = &header->values[field];

	header->has[field] = true;
	value->limit = VALUE_MAX;
	for (size_t i = 0; i < n; i++)
		if (data[i] != '\r' && data[i] != '\n' && data[i])
			keel_buffer_putc(value, (uint8_t)data[i]);
	return value->failed;
}

const char *mbox_header_value(struct mbox_header *header, enum mbox_field field)
{
	const char *text = keel_buffer_text(&header->values[field]);

	return text ? text + strspn(text, " \t") : "";
}

void mbox_header_clear(struct mbox_header *header)
{
	for (size_t i = 0; i < MBOX_FIELDS; i++) {
		header->has[i] = false;
		keel_buffer_clear(&header->values[i]);
	}
}

void mbox_header_free(struct mbox_header *header)
{
	for (size_t i = 0; i < MBOX_FIELDS; i++)
		keel_buffer_free(&header->values[i]);
}

/* Returns 0 for a number that the store cannot keep. */
static uint32_t uid_parse(const char *text, char **end)
{
	const unsigned long long value = strtoull(text, end, 10);

	return value < STORE_IMPORTED_MAX ? (uint32_t)value : 0;
}

void mbox_state_read(struct mbox_header *header, struct mbox_state *out)
{
	/* Thunderbird leaves the Status that a POP3 server has written, and never updates it. */
	const bool mozilla = header->has[MBOX_MOZILLA_STATUS];
	const unsigned long bits = (strtoul(mbox_header_value(header, MBOX_MOZILLA_STATUS), NULL, 16) & 0xffff) |
				   (strtoul(mbox_header_value(header, MBOX_MOZILLA_STATUS2), NULL, 16) & 0xffff0000);
	const char *length = mbox_header_value(header, MBOX_LENGTH);
	char *rest;

	*out = (struct mbox_state){
		.keywords = mbox_header_value(header, mozilla ? MBOX_MOZILLA_KEYS : MBOX_KEYWORDS),
		.forwarded = bits & MOZILLA_FORWARDED,
		.mdn_sent = bits & MOZILLA_MDN_SENT,
		.expunged = bits & MOZILLA_EXPUNGED,
		.length = !mozilla && *length >= '0' && *length <= '9' ? strtoll(length, NULL, 10) : -1,
	};
	for (size_t i = 0; i < KEEL_COUNT(flag_forms); i++)
		if (mozilla ? (bits & flag_forms[i].mozilla) != 0
			    : strchr(mbox_header_value(header, flag_forms[i].field), flag_forms[i].letter) != NULL)
			out->flags |= flag_forms[i].flag;
	if (mozilla)
		return;
	out->uid = uid_parse(mbox_header_value(header, MBOX_UID), NULL);
	out->uidvalidity = uid_parse(
		mbox_header_value(header, header->has[MBOX_FOLDER_DATA] ? MBOX_FOLDER_DATA : MBOX_IMAP_BASE), &rest);
	out->last_uid = uid_parse(rest, NULL);
}

int mbox_flags_append(struct keel_buffer *out, uint32_t flags)
{
	char letters[KEEL_COUNT(flag_forms) + 1] = "", *end = letters;

	for (size_t i = 0; i < KEEL_COUNT(flag_forms); i++)
		if (flag_forms[i].field == MBOX_X_STATUS && flags & flag_forms[i].flag)
			*end++ = flag_forms[i].letter;
	if (*letters)
		keel_buffer_printf(out, "X-Status: %s\n", letters);
	return keel_buffer_printf(out, "Status: %s\n", flags & STORE_SEEN ? "RO" : "O");
}

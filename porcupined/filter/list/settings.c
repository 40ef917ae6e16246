// SPDX-License-Identifier: GPL-2.0-or-later
/* A list's name and options. */
#include <errno.h>
#include <stdio.h>
#include <strings.h>

#include "porcupined/filter/list/list.h"
#include "tools/lib/keel/utf8.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789-_."
#define RATE_DEFAULT 30
#define RATE_DIGITS 6
#define AT(field) offsetof(struct list, field)

const struct list_option list_options[LIST_OPTIONS] = {
	{ "description", LIST_OPTION_TEXT, AT(description) },
	{ "post", LIST_OPTION_CHOICE, AT(post), { "members", "anyone", "moderators", "nobody" } },
	{ "subscribe", LIST_OPTION_CHOICE, AT(subscribe), { "moderated", "anyone", "nobody" } },
	{ "from", LIST_OPTION_CHOICE, AT(from), { "list", "author" } },
	{ "rate", LIST_OPTION_NUMBER, AT(rate) },
};

int list_init(struct list *list, const char *address)
{
	const size_t n = strspn(address, NAME_CHARACTERS);
	char id[LIST_ID_SIZE];

	if (address[n] != '@' || !list_address_is_plain(address))
		return -EINVAL;
	*list = (struct list){ .rate = RATE_DEFAULT };
	memcpy(list->name, address, n);
	snprintf(list->domain, sizeof(list->domain), "%s", address + n + 1);
	snprintf(list->address, sizeof(list->address), "%s", address);
	list_id_derive("", address, n, id);
	if (n <= LIST_STEM_MAX)
		memcpy(list->stem, address, n);
	else
		snprintf(list->stem, sizeof(list->stem), "%.*s-%s", LIST_STEM_MAX - LIST_ID_SIZE, address, id);
	return 0;
}

static int choice_parse(const struct list_option *option, const char *value, unsigned *out, struct keel_buffer *error)
{
	for (unsigned i = 0; option->choices[i]; i++)
		if (!strcasecmp(option->choices[i], value)) {
			*out = i;
			return 0;
		}
	keel_buffer_printf(error, "%s: \"%s\" is not one of", option->name, value);
	for (unsigned i = 0; option->choices[i]; i++)
		keel_buffer_printf(error, "%s %s", i ? "," : "", option->choices[i]);
	return -EINVAL;
}

static int number_parse(const struct list_option *option, const char *value, unsigned *out, struct keel_buffer *error)
{
	const size_t n = strspn(value, "0123456789");

	if (!n || n > RATE_DIGITS || value[n]) {
		keel_buffer_printf(error, "%s: \"%s\" is not a number of up to %d digits", option->name, value,
				   RATE_DIGITS);
		return -EINVAL;
	}
	for (*out = 0; *value; value++)
		*out = *out * 10 + (unsigned)(*value - '0');
	return 0;
}

static int text_parse(const struct list_option *option, const char *value, char *out, struct keel_buffer *error)
{
	size_t n = 0;

	while ((uint8_t)value[n] >= ' ' && value[n] != 0x7f)
		n++;
	if (value[n] || n > LIST_DESCRIPTION_MAX || !keel_is_utf8((const uint8_t *)value, n)) {
		keel_buffer_printf(error, "%s: must be one line of at most %d bytes of UTF-8", option->name,
				   LIST_DESCRIPTION_MAX);
		return -EINVAL;
	}
	memcpy(out, value, n + 1);
	return 0;
}

int list_option_set(struct list *list, const struct list_option *option, const char *value, struct keel_buffer *error)
{
	void *field = (char *)list + option->offset;

	if (option->type == LIST_OPTION_TEXT)
		return text_parse(option, value, field, error);
	return option->type == LIST_OPTION_CHOICE ? choice_parse(option, value, field, error)
						  : number_parse(option, value, field, error);
}

int list_option_append(const struct list *list, const struct list_option *option, struct keel_buffer *out)
{
	const void *field = (const char *)list + option->offset;

	if (option->type == LIST_OPTION_TEXT)
		return keel_buffer_puts(out, field);
	return option->type == LIST_OPTION_CHOICE ? keel_buffer_puts(out, option->choices[*(const unsigned *)field])
						  : keel_buffer_decimal(out, *(const unsigned *)field);
}

int list_settings_encode(const struct list *list, struct keel_buffer *out)
{
	keel_buffer_printf(out, "secret=%s\n", list->secret);
	if (*list->token_secret)
		keel_buffer_printf(out, "token_secret=%s\n", list->token_secret);
	for (size_t i = 0; i < LIST_OPTIONS; i++) {
		keel_buffer_printf(out, "%s=", list_options[i].name);
		list_option_append(list, &list_options[i], out);
		keel_buffer_putc(out, '\n');
	}
	return out->failed;
}

/* An unknown name is one of a later release. */
static int setting_decode(struct list *list, char *line)
{
	struct keel_buffer error = { .failed = -EMSGSIZE }; /* discards the text */
	char *value = strchr(line, '=');

	if (!value)
		return -EBADMSG;
	*value++ = '\0';
	if (!strcmp(line, "secret"))
		snprintf(list->secret, sizeof(list->secret), "%s", value);
	if (!strcmp(line, "token_secret"))
		snprintf(list->token_secret, sizeof(list->token_secret), "%s", value);
	for (size_t i = 0; i < LIST_OPTIONS; i++)
		if (!strcmp(line, list_options[i].name) && list_option_set(list, &list_options[i], value, &error))
			return -EBADMSG;
	return 0;
}

int list_settings_decode(struct list *list, const void *data, size_t n)
{
	for (const char *at = data, *end; n; n -= (size_t)(end + 1 - at), at = end + 1) {
		char line[256];

		end = memchr(at, '\n', n);
		if (!end)
			return -EBADMSG;
		snprintf(line, sizeof(line), "%.*s", (int)(end - at), at);
		if (setting_decode(list, line))
			return -EBADMSG;
	}
	return *list->secret ? 0 : -EBADMSG;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/binding.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "tools/lib/keel/number.h"

/* A text that is taken apart from its front. */
struct words {
	char text[128];
	char *at;
};

/* The word up to the separator, or NULL if there is none; what remains is behind it. */
static char *cut(struct words *words, char separator)
{
	char *end = strchr(words->at, separator), *word = words->at;

	if (!end)
		return NULL;
	*end = '\0';
	words->at = end + 1;
	return word;
}

static bool read_number(const char *text, uint64_t most, uint64_t *out)
{
	const bool hex = text[0] == '0' && text[1] == 'x';

	return !keel_number_parse(text, hex ? KEEL_DECIMAL_OR_HEX : KEEL_DECIMAL, most, out);
}

/* ENDPOINT[/KEY], either of which may be missing where may_lack is set. */
static bool read_endpoint(char *text, bool may_lack, struct binding *out)
{
	char *key = strchr(text, '/');
	uint64_t endpoint = out->endpoint;

	if (key)
		*key++ = '\0';
	if (!(may_lack && !*text) && !read_number(text, UINT32_MAX, &endpoint))
		return false;
	out->endpoint = (uint32_t)endpoint;
	return !key || read_number(key, UINT64_MAX, &out->key);
}

static bool read_device(const char *text, struct binding *out)
{
	if (!*text || strlen(text) >= sizeof(out->device) || strchr(text, '/'))
		return false;
	strcpy(out->device, text);
	return true;
}

/* Six pairs of hexadecimal digits with colons. */
static bool read_hardware(const char *text, struct binding *out)
{
	unsigned i;

	for (i = 0; i < sizeof(out->hardware); i++) {
		if (keel_hex_decode(text, 1, &out->hardware[i]) || text[2] != (i < 5 ? ':' : '\0'))
			return false;
		text += 3;
	}
	out->hardware_length = sizeof(out->hardware);
	return true;
}

static bool read_address(char *text, struct binding *out)
{
	const bool six = *text == '[';
	char *end = six ? strchr(text, ']') : strchr(text, ':');
	uint64_t port = OSNC_SPINE_AM_PORT;

	if (six) {
		if (!end || (end[1] && end[1] != ':'))
			return false;
		text++;
		*end++ = '\0';
		if (!*end)
			end = NULL;
	}
	if (end) {
		*end++ = '\0';
		if (!read_number(end, UINT16_MAX, &port) || !port)
			return false;
	}
	out->port = (uint16_t)port;
	out->address_length = six ? 16 : 4;
	return inet_pton(six ? AF_INET6 : AF_INET, text, out->address) == 1;
}

static bool read_remote(struct words *words, struct binding *out)
{
	char *where = cut(words, '/');

	return where && (read_hardware(where, out) || read_address(where, out)) && read_endpoint(words->at, false, out);
}

static bool read_callee(struct words *words, struct binding *out)
{
	const char *device = cut(words, ':');
	char *number = strchr(words->at, '/');
	uint64_t value = 0;

	if (device && !read_device(device, out))
		return false;
	if (number) {
		*number++ = '\0';
		if (!read_number(number, OSNC_SPINE_MESSAGES_MAX - 1, &value))
			return false;
	}
	out->number = (uint32_t)value;
	if (!*words->at || strlen(words->at) >= sizeof(out->name))
		return false;
	strcpy(out->name, words->at);
	return true;
}

static bool read_region(const char *text, struct binding *out)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";

	if (!*text || strlen(text) >= sizeof(out->name) || text[strspn(text, allowed)])
		return false;
	strcpy(out->name, text);
	return true;
}

static bool read_local(struct words *words, struct binding *out)
{
	const char *device = cut(words, ':');

	return (!device || read_device(device, out)) && read_endpoint(words->at, false, out);
}

int binding_read(const struct manifest_import *import, const char *text, struct binding *out, struct keel_buffer *error)
{
	const bool own = import->rights & OSNC_SPINE_RIGHT_OWN;
	const char *form = "";
	struct words words;
	bool good = false;

	memset(out, 0, sizeof(*out));
	out->import = import;
	out->endpoint = import->endpoint;
	if (!text && own)
		return 0;
	if (!text && import->object == OSNC_SPINE_OBJECT_REGION)
		text = import->name;
	words.at = words.text;
	if (text && strlen(text) < sizeof(words.text)) {
		strcpy(words.text, text);
		good = true;
	} else {
		words.text[0] = '\0';
	}
	switch (import->object) {
	case OSNC_SPINE_OBJECT_PEER:
		form = "DEVICE";
		good = good && read_device(words.at, out);
		break;
	case OSNC_SPINE_OBJECT_REMOTE:
		form = "HARDWARE/ENDPOINT[/KEY] or ADDRESS[:PORT]/ENDPOINT[/KEY]";
		good = good && read_remote(&words, out);
		break;
	case OSNC_SPINE_OBJECT_CALLEE:
		form = "[DEVICE:]EXTENSION[/NUMBER]";
		good = good && read_callee(&words, out);
		break;
	case OSNC_SPINE_OBJECT_REGION:
		form = "REGION, a name of 1 to 15 letters, digits, '-', '_' and '.'";
		good = good && read_region(words.at, out);
		break;
	default:
		form = own ? "[ENDPOINT][/KEY]" : "[DEVICE:]ENDPOINT[/KEY]";
		good = good && (own ? read_endpoint(words.at, true, out) : read_local(&words, out));
	}
	if (good)
		return 0;
	keel_buffer_printf(error, "%s: invalid binding; expected %s=%s", import->name, import->name, form);
	return -EINVAL;
}

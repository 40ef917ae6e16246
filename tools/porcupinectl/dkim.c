// SPDX-License-Identifier: GPL-2.0-or-later
/* The request and the output of `domain dkim`. */
#include <string.h>
#include <time.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/secret.h"
#include "tools/lib/keel/text.h"
#include "tools/porcupinectl/command.h"

#define PEM_MAX 65536

/* Keeps the ASCII of the file: a comment in another charset is no part of a key. */
static int pem_set(json_t *request, const char *member, const char *noun, const char *path, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_secret_free) struct keel_buffer file = { 0 };
	int ret = input_read(path, PEM_MAX, &file);
	char *text;
	size_t len = 0;

	if (!ret)
		ret = keel_text_normalize(&file, NULL, NULL);
	if (ret) {
		keel_buffer_printf(error, "cannot read the %s in %s: %s", noun, path, strerror(-ret));
		return ret;
	}
	text = (char *)file.data;
	for (size_t i = 0; i < file.len; i++) {
		const char octet = text[i];
		const bool line_start = !len || text[len - 1] == '\n';

		/* OpenSSL takes an empty line for the end of PEM headers; only an encrypted key has those. */
		if (octet == '\n' && line_start && !memmem(text, len, "Proc-Type:", 10))
			continue;
		if (octet && !(octet & 0x80) && !(line_start && (octet == ' ' || octet == '\t')))
			text[len++] = octet;
	}
	json_object_set_new(request, member, len ? json_stringn(text, len) : json_string("\n"));
	return 0;
}

int key_read(json_t *request, const char *member, const char *path, struct keel_buffer *error)
{
	return pem_set(request, member, "key", path, error);
}

int certificates_read(json_t *request, const char *member, const char *path, struct keel_buffer *error)
{
	return pem_set(request, member, "certificates", path, error);
}

int dkim_prepare(json_t *request, json_t *local, struct keel_buffer *error)
{
	const char *file = member_text(local, "import");
	const bool generates = member_is_given(request, "rotate") || member_is_given(request, "ed25519");
	const bool adds = generates || file || member_is_given(request, "force");
	const bool retires = member_is_given(request, "retire");

	if (member_is_given(local, "import") != member_is_given(request, "selector"))
		return usage_fail(error, "--import and --selector must be used together");
	if (file && generates)
		return usage_fail(error, "--import excludes --rotate and --ed25519");
	if (member_is_given(request, "status") && (adds || retires))
		return usage_fail(error, "--status excludes the other options");
	if (retires && adds)
		return usage_fail(error, "--retire excludes the other options");
	if (!file)
		return 0;
	return key_read(request, "key", file, error);
}

static const char *date_of(json_t *key, const char *name, char out[16])
{
	const time_t seconds = (time_t)json_integer_value(json_object_get(key, name));
	struct tm date = { 0 };

	gmtime_r(&seconds, &date);
	strftime(out, 16, "%F", &date);
	return out;
}

static void key_advise(json_t *key, FILE *out)
{
	const char *state = text_of(key, "state"), *dns = text_of(key, "dns"), *name = text_of(key, "name");
	const bool pending = !strcmp(state, "pending");
	char date[16];

	if (!strcmp(state, "retired")) {
		fprintf(out, "; keep %s in DNS through %s, for mail in transit\n", name, date_of(key, "until", date));
		return;
	}
	if (!strcmp(state, "expired")) {
		fprintf(out, "; %s can be removed from DNS\n", name);
		return;
	}
	if (!strcmp(text_of(key, "algorithm"), "rsa") && json_integer_value(json_object_get(key, "bits")) < 2048)
		fprintf(out, "; %s is weak: replace it with --rotate\n", text_of(key, "selector"));
	if (!strcmp(dns, "published"))
		return;
	if (!strcmp(dns, "unanswered"))
		fputs("; the DNS query failed: check queue.dns\n", out);
	if (!strcmp(dns, "different") || !strcmp(dns, "several"))
		fprintf(out, "; DNS has %s under this name\n", *dns == 'd' ? "another record" : "several records");
	fputs(pending ? "; publish this record; the key signs once DNS shows it\n"
		      : "; this key signs: its record must be published\n",
	      out);
	fprintf(out, "%s IN TXT %s\n", name, text_of(key, "value"));
}

int dkim_show(json_t *answer, FILE *out)
{
	json_t *keys = json_object_get(answer, "keys"), *key;
	bool active = false;
	char date[16];
	size_t i;

	if (json_array_size(keys))
		fprintf(out, "%-24s %-9s %4s  %-8s %-11s %s\n", "SELECTOR", "ALGORITHM", "BITS", "STATE", "SINCE",
			"DNS");
	json_array_foreach(keys, i, key) {
		fprintf(out, "%-24s %-9s %4d  %-8s %-11s %s\n", text_of(key, "selector"), text_of(key, "algorithm"),
			(int)json_integer_value(json_object_get(key, "bits")), text_of(key, "state"),
			date_of(key, "since", date), text_of(key, "dns"));
		active |= !strcmp(text_of(key, "state"), "active");
	}
	if (!active)
		fprintf(out, "; %s has no active key: its mail is not signed\n", text_of(answer, "domain"));
	json_array_foreach(keys, i, key)
		key_advise(key, out);
	return 0;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* The same input as an alias file, as the input of sendmail, and as an address for SRS. */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/store/local/srs.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/text.h"
#include "tools/lib/keel/utf8.h"
#include "tools/porcupinectl/alias_file.h"
#include "tools/sendmail/compose.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct keel_buffer input;

/* "-" is the input; the file "list" includes itself. */
static int file_read(const char *path, const void *arg, struct keel_buffer *text, struct keel_buffer *error)
{
	if (!strcmp(path, "-"))
		keel_buffer_append(text, input.data, input.len);
	else
		keel_buffer_puts(text, !strcmp(path, "list") ? "a, b\n:include:list" : path);
	if (keel_text_normalize(text, NULL, error))
		return -EILSEQ;
	return keel_utf8_check(text, "", error);
}

static void aliases_check(void)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	json_t *rules = json_array();
	const int ret = alias_file_parse("-", file_read, NULL, rules, &error);

	if (!ret != !error.len)
		abort();
	json_decref(rules);
}

static void sendmail_check(const char *text, size_t size)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer recipients = { 0 }, message = { 0 };
	KEEL_CLEANUP(draft_free) struct draft draft = { 0 };

	for (size_t at = 0, len; at < size; at += len) {
		const char *lf = memchr(text + at, '\n', size - at);

		len = lf ? (size_t)(lf - text) + 1 - at : size - at;
		draft_add_line(&draft, text + at, len, false);
	}
	draft_recipients(&draft, &recipients);
	addresses_extract(text, &recipients);
	for (size_t i = 0; i < recipients.len; i++)
		if (recipients.data[i] && recipients.data[i] < ' ')
			abort();
	draft_compose(&draft, &(struct author){ .address = "a", .name = text, .domain = "d" }, &message);
	for (size_t i = 0; i < message.len; i++)
		if (message.data[i] == '\n' && (!i || message.data[i - 1] != '\r'))
			abort();
}

static void srs_check(const char *text)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer rewritten = { 0 }, original = { 0 };

	if (srs_reverse("unknown", 0, text, &original) != -EINVAL)
		abort();
	if (srs_forward("secret", 0, text, "d", &rewritten))
		return;
	rewritten.data[rewritten.len - strlen("@d")] = '\0';
	if (srs_reverse("secret", 0, (const char *)rewritten.data, &original) ||
	    !strchr(keel_buffer_text(&original), '@'))
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	keel_buffer_append(&input, data, size);
	aliases_check();
	sendmail_check(keel_buffer_text(&input), size);
	srs_check(keel_buffer_text(&input));
	keel_buffer_free(&input);
	return 0;
}

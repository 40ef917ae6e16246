// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A report as XML, JSON, gzip or zip, or a whole message. The summary must be printable ASCII, and a second copy must
 * change no total.
 */
#include <stdlib.h>

#include "porcupined/filter/report/report.h"
#include "tools/lib/keel/buffer.h"
#include "tools/lib/keel/cleanup.h"

#define NOW 1800000000

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void texts_check(json_t *value)
{
	const char *key, *text = json_string_value(value);
	json_t *member;
	size_t i;

	for (; text && *text; text++)
		if (*text < ' ' || *text > '~')
			abort();
	json_array_foreach(value, i, member)
		texts_check(member);
	json_object_foreach(value, key, member)
		texts_check(member);
}

static json_t *totals_get(struct report_summary *summary, const struct keel_buffer *message)
{
	const struct report_origin origin = { "INBOX", "a@b.example", 1, NOW };
	json_auto_t *answer = NULL, *totals = json_array();

	report_summary_add(summary, &origin, message->data, message->len);
	answer = report_summary_publish(summary);
	if (!answer)
		abort();
	texts_check(answer);
	for (const char *const *kind = (const char *const[]){ "dmarc", "tls", NULL }; *kind; kind++) {
		json_object_del(json_object_get(answer, *kind), "advice");
		json_array_append(totals, json_object_get(answer, *kind));
	}
	/* The rows are shared with the summary. */
	return json_deep_copy(totals);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	KEEL_CLEANUP(report_summary_free) struct report_summary *summary = report_summary_new("example.org", NOW, 30);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer message = { 0 };
	json_auto_t *first = NULL, *second = NULL;

	/* An input that begins like a field is a whole message. A zip archive begins with P. */
	if (!size || *data < 'A' || *data > 'O')
		keel_buffer_puts(&message, "Content-Type: text/xml\r\n\r\n");
	if (keel_buffer_append(&message, data, size) || message.len > REPORT_MESSAGE_MAX)
		return 0;
	first = totals_get(summary, &message);
	second = totals_get(summary, &message);
	if (!json_equal(first, second))
		abort();
	return 0;
}

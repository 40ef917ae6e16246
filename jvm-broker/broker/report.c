// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/report.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"

#define SIGNATURES_MOST 4096 /* octets of their names */

void report_init(struct report *r)
{
	*r = (struct report){ .notes = json_array(),
			      .unchecked = json_array(),
			      .nested = json_array(),
			      .nested_digests = json_object(),
			      .upstream_signature = "none" };
	keel_buffer_init(&r->signatures, SIGNATURES_MOST);
}

void report_free(struct report *r)
{
	json_decref(r->notes);
	json_decref(r->unchecked);
	json_decref(r->nested);
	json_decref(r->nested_digests);
	keel_buffer_free(&r->prefix);
	keel_buffer_free(&r->signatures);
}

/* The name of an entry within the outermost archive. That of a refused entry need not be text. */
static json_t *report_entry_name(struct report *r, const struct archive_entry *e)
{
	const size_t mark = r->prefix.len;
	json_t *name = NULL;

	if (!memchr(e->name, '\0', e->name_len) && !keel_buffer_append(&r->prefix, e->name, e->name_len))
		name = json_stringn((const char *)r->prefix.data, r->prefix.len);
	r->prefix.len = mark;
	return name ?: json_string("?");
}

static void note(struct report *r, const struct archive_entry *e, json_t *what)
{
	r->failures++;
	if (json_array_size(r->notes) < REPORT_NOTES_MOST && what) {
		json_object_set_new(what, "entry", report_entry_name(r, e));
		json_array_append(r->notes, what);
	}
	json_decref(what);
}

static const struct archive_entry whole_archive = { .name = "*", .name_len = 1 };

/* The reason may quote a name that is not UTF-8. */
static json_t *reason_text(const char *reason)
{
	json_t *text = json_string(reason);

	return text ? text : json_string("?");
}

void report_unchecked(struct report *r, const struct archive_entry *e, const char *reason)
{
	if (json_array_size(r->unchecked) < REPORT_NOTES_MOST)
		json_array_append_new(r->unchecked,
				      json_pack("{s:o, s:o}", "entry", report_entry_name(r, e ? e : &whole_archive),
						"reason", reason_text(reason)));
}

void report_unverifiable(struct report *r, const struct archive_entry *e, const char *reason)
{
	r->unverifiable++;
	note(r, e ? e : &whole_archive,
	     json_pack("{s:s, s:o}", "outcome", "unverifiable", "reason", reason_text(reason)));
}

size_t report_nested_enter(struct report *r, const struct archive_entry *e)
{
	const size_t mark = r->prefix.len;

	if (json_array_size(r->nested) < REPORT_NESTED_MAX)
		json_array_append_new(r->nested, report_entry_name(r, e));
	keel_buffer_append(&r->prefix, e->name, e->name_len);
	keel_buffer_puts(&r->prefix, "!/");
	return mark;
}

void report_nested_leave(struct report *r, size_t mark)
{
	r->prefix.len = mark;
}

int report_nested_digests(struct report *r, const struct archive_entry *e, const char *upstream, const char *served)
{
	json_t *name;

	if (json_object_get(r->nested_digests, upstream))
		return 0;
	/* A revocation must find every archive, so only the names are limited. */
	name = json_object_size(r->nested_digests) < REPORT_NESTED_MAX ? report_entry_name(r, e) : json_string("?");
	if (json_object_set_new(r->nested_digests, upstream, json_pack("{s:s, s:o}", "sha256", served, "path", name)))
		return -ENOMEM;
	return 0;
}

void report_describe_failures(const struct report *r, struct keel_buffer *out)
{
	const json_t *first = json_array_get(r->notes, 0);
	const json_t *cause = json_object_get(first, "fault") ?: json_object_get(first, "reason") ?: json_object_get(first, "outcome");

	keel_buffer_printf(out, "%.300s (%s)", json_string_value(json_object_get(first, "entry")) ?: "?",
			   json_string_value(cause) ?: "?");
	if (r->failures > 1)
		keel_buffer_printf(out, " and %" PRIu64 " more", r->failures - 1);
}

void report_class(struct report *r, const struct archive_entry *e, const struct change *change)
{
	const bool plain = change->outcome == CHANGE_DONE || change->outcome == CHANGE_NOTHING;

	r->classes++;
	r->outcomes[change->outcome]++;
	for (size_t i = 0; i < CHANGE_COUNTS_N && change->outcome == CHANGE_DONE; i++)
		r->counts[i] += change->counts[i];
	if (change->outcome == CHANGE_NOTHING)
		r->deferred += change->counts[CHANGE_CERTIFIED];
	if (!plain)
		note(r, e,
		     json_pack("{s:s, s:s*, s:s*, s:s*}", "outcome", change_counter(change->outcome), "fault",
			       change->fault, "error", change->error, "reason",
			       change->reason ? rewrite_reason_counter(change->reason) : NULL));
}

void report_signature(struct report *r, const struct archive_entry *e)
{
	if (r->signatures.len)
		keel_buffer_putc(&r->signatures, ' ');
	keel_buffer_append(&r->signatures, e->name, e->name_len);
}

void report_refused(struct report *r, const struct archive_entry *e, enum archive_reason reason)
{
	r->entries_refused++;
	note(r, e, json_pack("{s:s, s:s}", "outcome", "left out", "reason", archive_reason_counter(reason)));
}

const char *report_signatures(struct report *r)
{
	return r->signatures.len ? keel_buffer_text(&r->signatures) : NULL;
}

int report_finish(struct report *r, json_t **out)
{
	json_t *report = json_pack("{s:I, s:I, s:s*, s:O}", "classes", (json_int_t)r->classes, "entries_refused",
				   (json_int_t)r->entries_refused, "removed_signatures", report_signatures(r), "notes",
				   r->notes);

	if (json_object_update_new(report, json_pack("{s:I, s:I, s:I, s:I, s:s, s:O, s:O, s:O}", "failures",
						     (json_int_t)r->failures, "deferred_link_checks",
						     (json_int_t)r->deferred, "newer_classes", (json_int_t)r->newer,
						     "shadowed_entries", (json_int_t)r->shadowed, "upstream_signature",
						     r->upstream_signature, "nested", r->nested, "nested_digests",
						     r->nested_digests, "unchecked", r->unchecked))) {
		json_decref(report);
		return -ENOMEM;
	}
	for (size_t i = 0; i < CHANGE_OUTCOMES_N; i++)
		json_object_set_new(report, change_counter(i), json_integer((json_int_t)r->outcomes[i]));
	for (size_t i = 0; i < CHANGE_COUNTS_N; i++)
		json_object_set_new(report, change_count_name(i), json_integer((json_int_t)r->counts[i]));
	*out = report;
	return 0;
}

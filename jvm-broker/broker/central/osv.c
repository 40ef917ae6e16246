// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/central/osv.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "jvm-broker/archive/archive.h"
#include "jvm-broker/wire/library.h"
#include "jvm-broker/wire/maven_version.h"
#include "tools/lib/keel/cleanup.h"

#define OSV_TEXT_MAX 300
#define OSV_FILE_MAX (16u << 20)   /* bytes */
#define OSV_TOTAL_MAX (2ull << 30) /* bytes, of all files */

/* The end of an interval of versions */
struct end {
	const char *version; /* "": none */
	bool inclusive, is_fix;
};

static void end_lower(struct end *end, const char *introduced, struct end other)
{
	if (!*other.version)
		return;
	if (*introduced && maven_version_compare(other.version, introduced) < !other.inclusive)
		return;
	if (!*end->version || maven_version_compare(other.version, end->version) < 0)
		*end = other;
}

/* Versions below any one limit count. Returns "" for no limit. */
static const char *events_limit(const json_t *events)
{
	const char *highest = "";
	json_t *event;
	size_t i;

	json_array_foreach(events, i, event) {
		const char *limit = wire_text(event, "limit");

		if (strchr(limit, '*'))
			return "";
		if (*limit && (!*highest || maven_version_compare(limit, highest) > 0))
			highest = limit;
	}
	return highest;
}

static bool events_are_paired(const json_t *events)
{
	json_t *event;
	int open = 0;
	size_t i;

	json_array_foreach(events, i, event)
		open += !!*wire_text(event, "introduced") -
			(*wire_text(event, "fixed") || *wire_text(event, "last_affected"));
	return open <= 0;
}

static void end_lower_to_event(struct end *end, const char *introduced, const json_t *event)
{
	end_lower(end, introduced, (struct end){ .version = wire_text(event, "fixed"), .is_fix = true });
	end_lower(end, introduced, (struct end){ .version = wire_text(event, "last_affected"), .inclusive = true });
}

/* Events need not be sorted: an interval ends at the lowest end above its start. */
static void intervals_add(json_t *intervals, const json_t *events, const char *introduced)
{
	struct end end = { .version = events_limit(events) };
	KEEL_AUTO_FREE char *earliest = wire_printf("%s-alpha", introduced);
	json_t *event;
	size_t i;

	/* "0" precedes every version, also 0-alpha. */
	if (!strcmp(introduced, "0"))
		introduced = "";
	json_array_foreach(events, i, event)
		end_lower_to_event(&end, introduced, event);
	/* An inverted range, such as from 9.0.0 to 9.0.0.M10, means the pre-releases. Otherwise only its start is certain. */
	if (*introduced && !*end.version && events_are_paired(events)) {
		json_array_foreach(events, i, event)
			end_lower_to_event(&end, earliest, event);
		if (*end.version)
			introduced = earliest;
		else
			end = (struct end){ .version = introduced, .inclusive = true };
	}
	json_array_append_new(intervals,
			      json_pack("{s:o, s:o}", "range",
					json_sprintf("[%s,%s%c", introduced, end.version, end.inclusive ? ']' : ')'),
					"fixed", wire_printable(end.is_fix ? end.version : "", OSV_TEXT_MAX)));
}

/* An export lists millions of versions, so they share one string, each between newlines. */
static json_t *versions_join(const json_t *versions)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	json_t *version;
	size_t i;

	keel_buffer_putc(&text, '\n');
	json_array_foreach(versions, i, version) {
		keel_buffer_puts(&text, json_string_value(version) ?: "");
		keel_buffer_putc(&text, '\n');
	}
	return json_string(keel_buffer_text(&text));
}

static int package_add(struct osv *osv, const char *name, json_t *id, const json_t *affected)
{
	json_t *intervals = json_array(), *range, *event;
	size_t i, k;

	json_array_foreach(json_object_get(affected, "ranges"), i, range) {
		const json_t *events = json_object_get(range, "events");

		/* The events of a GIT range are commits. */
		if (!strcmp(wire_text(range, "type"), "GIT"))
			continue;
		json_array_foreach(events, k, event)
			if (*wire_text(event, "introduced"))
				intervals_add(intervals, events, wire_text(event, "introduced"));
	}
	if (!json_object_get(osv->packages, name))
		json_object_set_new(osv->packages, name, json_array());
	return json_array_append_new(json_object_get(osv->packages, name),
				     json_pack("{s:O, s:o, s:o}", "id", id, "intervals", intervals, "versions",
					       versions_join(json_object_get(affected, "versions"))));
}

static json_t *advisory_describe(const json_t *record, json_t *id)
{
	const char *severity = wire_text(json_object_get(record, "database_specific"), "severity");
	json_t *aliases = json_array(), *alias;
	size_t i;

	json_array_foreach(json_object_get(record, "aliases"), i, alias)
		json_array_append_new(aliases, wire_printable(json_string_value(alias) ?: "", OSV_TEXT_MAX));
	return json_pack("{s:O, s:o, s:o, s:o}", "id", id, "aliases", aliases, "summary",
			 wire_printable(wire_text(record, "summary"), OSV_TEXT_MAX), "severity",
			 wire_printable(severity, OSV_TEXT_MAX));
}

static int record_add(struct osv *osv, const json_t *record, time_t now)
{
	WIRE_AUTO_JSON json_t *id = wire_printable(wire_text(record, "id"), OSV_TEXT_MAX);
	struct tm modified = { 0 };
	bool is_maven = false;
	json_t *affected;
	size_t i;

	if (strptime(wire_text(record, "modified"), "%Y-%m-%dT%H:%M:%S", &modified)) {
		const time_t changed = timegm(&modified);

		if (changed > osv->newest && changed <= now)
			osv->newest = changed;
	}
	if (*wire_text(record, "withdrawn"))
		return 0;
	json_array_foreach(json_object_get(record, "affected"), i, affected) {
		const json_t *package = json_object_get(affected, "package");
		const char *ecosystem = wire_text(package, "ecosystem");

		/* The URL of a repository other than Maven Central may follow. */
		if (strcmp(ecosystem, "Maven") != 0 && strncmp(ecosystem, "Maven:", strlen("Maven:")) != 0)
			continue;
		if (package_add(osv, wire_text(package, "name"), id, affected))
			return -ENOMEM;
		is_maven = true;
	}
	if (is_maven && json_object_set_new(osv->advisories, json_string_value(id), advisory_describe(record, id)))
		return -ENOMEM;
	return 0;
}

static int entry_add(struct osv *osv, const struct archive_entry *entry, const uint8_t *content, time_t now,
		     struct keel_buffer *error)
{
	WIRE_AUTO_JSON json_t *record = NULL, *shown = NULL;
	KEEL_AUTO_FREE char *name = NULL;

	if (content)
		record = json_loadb((const char *)content, entry->size, JSON_ALLOW_NUL, NULL);
	if (*wire_text(record, "id"))
		return record_add(osv, record, now);
	name = wire_printf("%.*s", (int)entry->name_len, entry->name);
	shown = wire_printable(name, OSV_TEXT_MAX);
	keel_buffer_printf(error, "its entry %s %s", json_string_value(shown) ?: "?",
			   content ? "is not an advisory in the OSV format" : "is damaged or too large");
	return -EBADMSG;
}

int osv_init(struct osv *osv, const void *zip, size_t size, time_t now, struct keel_buffer *error)
{
	static const struct archive_limits limits = { 1u << 20, OSV_FILE_MAX, OSV_TOTAL_MAX };
	KEEL_CLEANUP(archive_inflater_free) struct archive_inflater *inflater = archive_inflater_new();
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena;
	struct archive archive;

	keel_arena_init(&arena, 0);
	*osv = (struct osv){ .advisories = json_object(), .packages = json_object() };
	if (!inflater || !osv->advisories || !osv->packages)
		return -ENOMEM;
	if (archive_open(zip, size, &limits, &arena, &archive)) {
		keel_buffer_puts(error, "it is not a complete ZIP file, or unpacks to more than 2 GiB");
		return -EBADMSG;
	}
	for (uint32_t i = 0; i < archive.n; i++) {
		const struct keel_arena_mark mark = keel_arena_mark(&arena);
		const uint8_t *content = NULL;
		int ret;

		if (!archive_entry_ends(&archive.entries[i], ".json"))
			continue;
		archive_read(&archive, &archive.entries[i], inflater, &arena, &content);
		ret = entry_add(osv, &archive.entries[i], content, now, error);
		if (ret)
			return ret;
		keel_arena_rewind(&arena, mark);
	}
	if (json_object_size(osv->advisories))
		return 0;
	keel_buffer_puts(error, "it has no advisory on a Maven package");
	return -EBADMSG;
}

void osv_exit(struct osv *osv)
{
	json_decref(keel_take(osv->advisories));
	json_decref(keel_take(osv->packages));
}

static const json_t *interval_find(const json_t *affected, const char *version)
{
	json_t *interval;
	size_t i;

	json_array_foreach(json_object_get(affected, "intervals"), i, interval)
		if (maven_range_contains(wire_text(interval, "range"), version))
			return interval;
	return NULL;
}

json_t *osv_match(const struct osv *osv, const char *library)
{
	const char *version = library_version(library);
	KEEL_AUTO_FREE char *line = wire_printf("\n%s\n", version);
	json_t *matches = json_object(), *affected;
	const json_t *list = *version ? json_object_getn(osv->packages, library, (size_t)(version - library) - 1)
				      : NULL;
	size_t i;

	json_array_foreach(list, i, affected) {
		const json_t *interval = interval_find(affected, version);
		const char *id = wire_text(affected, "id");

		if ((interval || strstr(wire_text(affected, "versions"), line)) && !*wire_text(matches, id))
			json_object_set_new(matches, id, json_string(wire_text(interval, "fixed")));
	}
	return matches;
}

static bool advisory_has_name(const json_t *advisory, const char *name)
{
	json_t *alias;
	size_t i;

	json_array_foreach(json_object_get(advisory, "aliases"), i, alias)
		if (!strcasecmp(json_string_value(alias), name))
			return true;
	return !strcasecmp(wire_text(advisory, "id"), name);
}

static void selector_add(json_t *selectors, const char *package, const char *range)
{
	KEEL_AUTO_FREE char *selector = wire_printf("%s:%s", package, range);

	if (library_selector_is_valid(selector))
		json_array_append_new(selectors, wire_printable(selector, LIBRARY_NAME_MAX));
}

json_t *osv_selectors(const struct osv *osv, const char *name)
{
	json_t *selectors = json_array(), *list, *affected, *interval;
	const char *package;
	size_t i, k;

	json_object_foreach(osv->packages, package, list)
		json_array_foreach(list, i, affected) {
			KEEL_AUTO_FREE char *versions = NULL;

			if (!advisory_has_name(json_object_get(osv->advisories, wire_text(affected, "id")), name))
				continue;
			json_array_foreach(json_object_get(affected, "intervals"), k, interval)
				selector_add(selectors, package, wire_text(interval, "range"));
			versions = wire_printf("%s", wire_text(affected, "versions"));
			for (char *rest = versions; rest;) {
				const char *version = strsep(&rest, "\n");

				if (*version && !interval_find(affected, version))
					selector_add(selectors, package, version);
			}
		}
	return selectors;
}

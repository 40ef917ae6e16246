// SPDX-License-Identifier: GPL-2.0-or-later
/* Answers as text. */
#include <string.h>

#include "tools/spinectl/command.h"

static const char *word(const json_t *object, const char *name)
{
	const char *text = json_string_value(json_object_get(object, name));

	return text ? text : "-";
}

static long long number(const json_t *object, const char *name)
{
	return json_integer_value(json_object_get(object, name));
}

static bool is_true(const json_t *object, const char *name)
{
	return json_is_true(json_object_get(object, name));
}

void show_devices(const struct given *given, const json_t *answer, FILE *out)
{
	json_t *device;
	size_t i;

	json_array_foreach(json_object_get(answer, "devices"), i, device) {
		fprintf(out, "%s on %s: %lld of %lld extensions%s%s%s", word(device, "device"), word(device, "lower"),
			number(device, "extensions"), number(device, "limit"), is_true(device, "up") ? "" : ", down",
			is_true(device, "attached") ? "" : ", not attached",
			strcmp(word(device, "mode"), "generic") ? "" : ", generic XDP");
		if (json_object_get(device, "cpu"))
			fprintf(out, ", CPU %lld", number(device, "cpu"));
		fputc('\n', out);
		if (is_true(device, "idle_program"))
			fputs("  its own XDP program gets no packets; dmesg has the reason\n", out);
	}
}

void show_warnings(const json_t *answer, FILE *out)
{
	json_t *warning;
	size_t i;

	json_array_foreach(json_object_get(answer, "warnings"), i, warning)
		fprintf(out, "spinectl: warning: %s\n", json_string_value(warning));
}

void show_maps(const struct given *given, const json_t *answer, FILE *out)
{
	json_t *map;
	size_t i;

	json_array_foreach(json_object_get(answer, "maps"), i, map)
		fprintf(out, "%s %s key_size=%lld value_size=%lld max_entries=%lld\n", word(map, "map"),
			word(map, "type"), number(map, "key_size"), number(map, "value_size"),
			number(map, "max_entries"));
}

void show_elements(const struct given *given, const json_t *answer, FILE *out)
{
	json_t *element, *value;
	size_t i, k;

	json_array_foreach(json_object_get(answer, "elements"), i, element) {
		fputs(word(element, "key"), out);
		json_array_foreach(json_object_get(element, "values"), k, value)
			fprintf(out, " %s", json_string_value(value));
		fputc('\n', out);
	}
}

static void show_left_to_host(const json_t *object, FILE *out)
{
	json_t *reason;
	size_t i;

	json_array_foreach(json_object_get(object, "left_to_host"), i, reason)
		fprintf(out, "left to the host: %s\n", json_string_value(reason));
}

void show_routers(const struct given *given, const json_t *answer, FILE *out)
{
	json_t *router, *way;
	size_t i, k;

	json_array_foreach(json_object_get(answer, "routers"), i, router) {
		fprintf(out, "router on %s, to", word(router, "lower"));
		json_array_foreach(json_object_get(router, "ways"), k, way)
			fprintf(out, "%s %s", k ? "," : "", json_string_value(way));
		fputc('\n', out);
		fflush(out);
		show_left_to_host(router, stderr);
	}
}

void show_installed(const struct given *given, const json_t *answer, FILE *out)
{
	const long long kept = number(answer, "kept_maps");

	fprintf(out, "%s on %s: %lld handler%s", word(answer, "name"), word(answer, "device"),
		number(answer, "handlers"), number(answer, "handlers") == 1 ? "" : "s");
	if (kept)
		fprintf(out, ", %lld map%s kept", kept, kept == 1 ? "" : "s");
	fputc('\n', out);
}

void show_list(const struct given *given, const json_t *answer, FILE *out)
{
	json_t *extension;
	size_t i;

	json_array_foreach(json_object_get(answer, "extensions"), i, extension)
		fprintf(out, "%s %s priority=%lld owner=%lld cost=%lld runs=%lld%s%s\n", word(extension, "device"),
			word(extension, "name"), number(extension, "priority"), number(extension, "owner"),
			number(extension, "cost"), number(json_object_get(extension, "counters"), "runs"),
			is_true(extension, "unbounded") ? " unbounded" : "",
			is_true(extension, "quarantine") ? " quarantined" : "");
}

/* All that is in an object but the names in front: "event=am number=3". */
static void show_fields(const json_t *object, FILE *out)
{
	const char *name;
	json_t *value;

	json_object_foreach((json_t *)(uintptr_t)object, name, value) {
		if (json_is_string(value) && strchr(json_string_value(value), ' '))
			fprintf(out, " %s=\"%s\"", name, json_string_value(value));
		else if (json_is_string(value))
			fprintf(out, " %s=%s", name, json_string_value(value));
		else if (json_is_integer(value))
			fprintf(out, " %s=%" JSON_INTEGER_FORMAT, name, json_integer_value(value));
		else if (json_is_true(value))
			fprintf(out, " %s", name);
	}
	fputc('\n', out);
}

static void show_counters(const json_t *extension, const char *before, FILE *out)
{
	const char *name;
	json_t *value;

	json_object_foreach(json_object_get(extension, "counters"), name, value)
		if (json_integer_value(value))
			fprintf(out, "%s%s %" JSON_INTEGER_FORMAT "\n", before, name, json_integer_value(value));
}

static void show_parts(const json_t *parts, const char *each, FILE *out)
{
	json_t *part;
	size_t i;

	json_array_foreach(parts, i, part) {
		fprintf(out, "  %s", each);
		show_fields(part, out);
	}
}

void show_whole(const struct given *given, const json_t *answer, FILE *out)
{
	const json_t *extension = json_array_get(json_object_get(answer, "extensions"), 0);
	const char *cpu;
	json_t *runs;

	fputs(word(extension, "name"), out);
	show_fields(extension, out);
	show_parts(json_object_get(extension, "handlers"), "handler", out);
	show_parts(json_object_get(extension, "handles"), "handle", out);
	show_parts(json_object_get(extension, "shares"), "share", out);
	show_counters(extension, "  ", out);
	json_object_foreach(json_object_get(extension, "cpu_runs"), cpu, runs)
		fprintf(out, "  cpu %s runs %" JSON_INTEGER_FORMAT "\n", cpu, json_integer_value(runs));
}

void show_stats(const struct given *given, const json_t *answer, FILE *out)
{
	json_t *extension;
	char before[64];
	size_t i;

	if (given->prometheus) {
		fputs(word(answer, "text"), out);
		return;
	}
	json_array_foreach(json_object_get(answer, "extensions"), i, extension) {
		snprintf(before, sizeof(before), "%s %s ", word(extension, "device"), word(extension, "name"));
		show_counters(extension, before, out);
	}
}

/* Those that are not 0, behind a word for all of them. */
static void show_reasons_of(const json_t *counts, const char *before, FILE *out)
{
	const char *reason;
	json_t *count;

	json_object_foreach((json_t *)(uintptr_t)counts, reason, count)
		if (json_integer_value(count)) {
			fprintf(out, "%s %s=%lld", before, reason, (long long)json_integer_value(count));
			before = "";
		}
}

void show_endpoints(const struct given *given, const json_t *answer, FILE *out)
{
	json_t *endpoint;
	size_t i;

	json_array_foreach(json_object_get(answer, "endpoints"), i, endpoint) {
		fprintf(out, "%s %lld", word(endpoint, "device"), number(endpoint, "endpoint"));
		show_reasons_of(json_object_get(endpoint, "messages"), "", out);
		show_reasons_of(json_object_get(endpoint, "sent"), "; sent:", out);
		fputc('\n', out);
	}
}

void show_reasons(const struct given *given, const json_t *answer, FILE *out)
{
	if (json_object_get(answer, "now"))
		fprintf(out, "%s\n", word(answer, "now"));
	if (json_object_get(answer, "stand_in"))
		fprintf(out, "drops the packets of %s, which could not be restored; see spinectl status\n",
			word(answer, "stand_in"));
	if (json_object_get(answer, "options"))
		fprintf(out, "options: %s\n", word(answer, "options"));
	show_left_to_host(answer, out);
	if (json_object_get(answer, "refused"))
		fprintf(out, "last refused: %s\n", word(answer, "refused"));
}

void show_status(const struct given *given, const json_t *answer, FILE *out)
{
	json_t *failure;
	size_t i;

	fprintf(out, "spined %s, process %lld, %lld extensions refused since it started\n", word(answer, "version"),
		number(answer, "pid"), number(answer, "refused"));
	if (json_object_get(answer, "retired"))
		fprintf(out, "warning: %s\n", word(answer, "retired"));
	json_array_foreach(json_object_get(answer, "not_restored"), i, failure)
		fprintf(out, "not restored: \"%s\": %s\n", word(failure, "entry"), word(failure, "why"));
	json_array_foreach(json_object_get(answer, "bypassed"), i, failure)
		fprintf(out, "bypassed: %s: %s\n", word(failure, "device"), word(failure, "why"));
	if (number(answer, "bypasses"))
		fprintf(out, "bypasses since the start: %lld, the last on %s\n", number(answer, "bypasses"),
			word(answer, "last_bypass"));
	if (number(answer, "unpinned"))
		fprintf(out, "not pinned: extensions will lose their tail calls if spined stops: %s\n",
			word(answer, "unpinned_why"));
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/metrics.h"

#include <stdbool.h>

#include "kmod/include/uapi/linux/osnc_spine.h"
#include "tools/lib/keel/cleanup.h"

static const struct {
	const char *name, *text;
} counters[] = {
#define X(name, word, text) { (word), (text) },
	OSNC_SPINE_COUNTERS(X)
#undef X
};

static const struct {
	const char *name, *text, *field;
} gauges[] = {
	{ "spine_extension_cost", "weighted instructions on the longest path", "cost" },
	{ "spine_extension_faults", "faults so far", "faults" },
	{ "spine_extension_quarantine", "1 if the extension is quarantined", "quarantine" },
	{ "spine_extension_unbounded", "1 if the packet handler has no cost bound", "unbounded" },
};

/* Names of devices and extensions need no quoting but for a device's. */
static void put_row(const char *name, const char *suffix, const json_t *extension, const char *cpu, const json_t *value,
		    struct keel_buffer *out)
{
	const char *device = json_string_value(json_object_get(extension, "device"));

	keel_buffer_printf(out, "%s%s{device=\"", name, suffix);
	for (; device && *device; device++) {
		if (*device == '"' || *device == '\\')
			keel_buffer_putc(out, '\\');
		keel_buffer_putc(out, (uint8_t)*device);
	}
	keel_buffer_printf(out, "\",extension=\"%s", json_string_value(json_object_get(extension, "name")));
	if (cpu)
		keel_buffer_printf(out, "\",cpu=\"%s", cpu);
	keel_buffer_printf(out, "\"} %" JSON_INTEGER_FORMAT "\n", json_is_true(value) ? 1 : json_integer_value(value));
}

static void metrics_put_total(const char *name, const char *type, const char *text, json_int_t value,
			      struct keel_buffer *out)
{
	keel_buffer_printf(out, "# HELP %s %s\n# TYPE %s %s\n%s %" JSON_INTEGER_FORMAT "\n", name, text, name, type,
			   name, value);
}

static void metrics_put_bypasses(const json_t *status, struct keel_buffer *out)
{
	metrics_put_total("spine_bypassed", "gauge", "bypasses of extensions that last",
			  (json_int_t)json_array_size(json_object_get(status, "bypassed")), out);
	metrics_put_total("spine_bypasses_total", "counter", "times that packets began to bypass extensions",
			  json_integer_value(json_object_get(status, "bypasses")), out);
	metrics_put_total("spine_unpinned", "gauge", "links and maps that would end with spined",
			  json_integer_value(json_object_get(status, "unpinned")), out);
}

int metrics_write(const json_t *extensions, const json_t *status, struct keel_buffer *out)
{
	json_t *extension, *runs;
	const char *cpu;
	size_t i, k;

	for (k = 0; k < KEEL_COUNT(counters); k++) {
		keel_buffer_printf(out, "# HELP spine_extension_%s_total %s\n# TYPE spine_extension_%s_total counter\n",
				   counters[k].name, counters[k].text, counters[k].name);
		json_array_foreach(extensions, i, extension) {
			char name[64];

			snprintf(name, sizeof(name), "spine_extension_%s", counters[k].name);
			put_row(name, "_total", extension, NULL,
				json_object_get(json_object_get(extension, "counters"), counters[k].name), out);
		}
	}
	for (k = 0; k < KEEL_COUNT(gauges); k++) {
		keel_buffer_printf(out, "# HELP %s %s\n# TYPE %s gauge\n", gauges[k].name, gauges[k].text,
				   gauges[k].name);
		json_array_foreach(extensions, i, extension)
			put_row(gauges[k].name, "", extension, NULL, json_object_get(extension, gauges[k].field), out);
	}
	keel_buffer_puts(out, "# HELP spine_extension_cpu_runs_total handler runs by CPU\n"
			      "# TYPE spine_extension_cpu_runs_total counter\n");
	json_array_foreach(extensions, i, extension)
		json_object_foreach(json_object_get(extension, "cpu_runs"), cpu, runs)
			put_row("spine_extension_cpu_runs", "_total", extension, cpu, runs, out);
	metrics_put_bypasses(status, out);
	return out->failed;
}

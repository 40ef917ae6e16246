// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/audit.h"

#include "porcupined/node/command/parameter.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

/* Appends the entries that a request selects in the queue, as porcupinectl spells them. */
static void selection_describe(json_t *request, struct keel_buffer *out)
{
	static const char *const options[] = { "account", "sender" };
	const json_int_t entry = json_integer_value(json_object_get(request, "entry"));

	if (entry > 0)
		keel_buffer_printf(out, "%s%" JSON_INTEGER_FORMAT, out->len ? " " : "", entry);
	for (size_t i = 0; i < KEEL_COUNT(options); i++) {
		const char *value = json_string_value(json_object_get(request, options[i]));

		if (value)
			keel_buffer_printf(out, "%s--%s=%s", out->len ? " " : "", options[i], value);
	}
	if (!out->len)
		keel_buffer_puts(out, "all");
}

static void object_describe(const struct admin_verb *verb, json_t *request, struct keel_buffer *out)
{
	static const char *const names[] = { "address", "domain", "name" };
	const char *user = json_string_value(json_object_get(request, "user"));
	const char *new_address = json_string_value(json_object_get(request, "new_address"));

	for (size_t i = 0; !out->len && i < KEEL_COUNT(names); i++)
		keel_buffer_puts(out, json_string_value(json_object_get(request, names[i])) ?: "");
	if (user && !strncmp(verb->name, "share.", strlen("share.")))
		keel_buffer_printf(out, " with %s", user);
	if (new_address)
		keel_buffer_printf(out, " to %s", new_address);
	if (!strncmp(verb->name, "queue.", strlen("queue.")))
		selection_describe(request, out);
}

/* Only declared parameters are written, so an undeclared secret stays out too. */
static void arguments_describe(const struct admin_verb *verb, json_t *request, struct keel_buffer *out)
{
	struct parameter parameter;

	for (const char *at = verb->parameters; parameter_next(&at, &parameter);) {
		const json_t *value = json_object_get(request, parameter.name);
		KEEL_AUTO_FREE char *text = NULL;

		if (!value)
			continue;
		if (parameter.type != PARAMETER_SECRET)
			text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
		keel_buffer_printf(out, "%s%s=%.*s", out->len ? " " : "", parameter.name, AUDIT_VALUE_MAX,
				   text ?: "(hidden)");
		if (text && strlen(text) > AUDIT_VALUE_MAX)
			keel_buffer_puts(out, "...");
	}
}

void audit_log(enum audit_event event, const struct admin_verb *verb, json_t *request,
	       const struct keel_control_call *call, const struct principal *principal, const char *why)
{
	static const char *const texts[] = {
		[AUDIT_STARTED] = "admin command started",
		[AUDIT_SUCCEEDED] = "admin command succeeded",
		[AUDIT_FAILED] = "admin command failed",
		[AUDIT_DENIED] = "admin command denied",
	};
	static struct keel_log_limit denials = { .burst = 100, .interval = 60 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer what = { 0 }, arguments = { 0 };
	const bool has_cause = event == AUDIT_FAILED || event == AUDIT_DENIED;
	char uid[24] = "", object[AUDIT_VALUE_MAX];

	object_describe(verb, request, &what);
	arguments_describe(verb, request, &arguments);
	/* A long object must not push the author out of the line. */
	snprintf(object, sizeof(object), "%s", keel_buffer_text(&what) ?: "");
	if (!principal)
		snprintf(uid, sizeof(uid), "uid:%u", (unsigned)keel_control_uid(call));

	const char *const pairs[][2] = {
		{ "verb", verb->name },
		{ "what", object },
		{ "by", principal ? principal->name : uid },
		{ "client", principal ? principal->client : "local" },
		{ "arguments", keel_buffer_text(&arguments) ?: "" },
		{ "why", why },
	};
	const unsigned n = KEEL_COUNT(pairs) - !has_cause;

	if (event == AUDIT_DENIED)
		keel_log_pairs(&denials, KEEL_LOG_WARNING, texts[event], pairs, n);
	else if (principal)
		keel_log_audit(texts[event], pairs, n);
	else
		keel_log_pairs(NULL, KEEL_LOG_NOTICE, texts[event], pairs, n);
}

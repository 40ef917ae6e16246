// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/routing_report.h"

#include "porcupined/admin/change_log.h"
#include "porcupined/admin/owner_notice.h"
#include "porcupined/admin/person/person.h"
#include "porcupined/mail/value/standing.h"
#include "porcupined/node/rules.h"
#include "tools/lib/keel/cleanup.h"

/* ---- the history ---- */

/* Adds the targets that the script of 'routing' has, and that of 'other' lacks. */
static void targets_subtract(json_t *arguments, const char *member, const struct routing *routing,
			     const struct routing *other)
{
	json_auto_t *targets = json_array();

	for (enum routing_way way = ROUTING_REDIRECT; way < ROUTING_WAYS; way++)
		for (const char *target = NULL; (target = routing_target_next(routing, way, target));)
			if (!routing_has_target(other, way, target))
				json_array_append_new(targets, json_string(target));
	if (json_array_size(targets))
		json_object_set(arguments, member, targets);
}

/* A change of the presets has the entry of its command, whose arguments say all. */
static void history_add(const struct admin *admin, const struct routing_change *change, const char *client)
{
	const struct routing *before = &change->before, *after = &change->after;
	json_auto_t *arguments = NULL;

	if (!routing_script_differs(before, after))
		return;
	arguments = json_pack("{s:s}", "script", after->script);
	targets_subtract(arguments, "added", after, before);
	targets_subtract(arguments, "removed", before, after);
	if (before->has_unknown || after->has_unknown)
		json_object_set_new(arguments, "unknown_targets", json_string(after->has_unknown ? "on" : "off"));
	if (before->script_replies != after->script_replies)
		json_object_set_new(arguments, "reply", json_string(after->script_replies ? "on" : "off"));
	change_log_note_arguments(admin, &change->account, "user.route", client, arguments);
}

/* ---- the notice ---- */

static void way_describe(const struct admin *admin, const struct routing_change *change, enum routing_way way,
			 struct keel_buffer *text)
{
	static const char *const headings[ROUTING_WAYS] = {
		[ROUTING_FORWARD] = "Your mail is forwarded to",
		[ROUTING_REDIRECT] = "Your filter rules can send your mail to",
		[ROUTING_NOTIFY] = "Your filter rules can send notifications about your mail to",
	};

	if (!change->after.targets[way].len)
		return;
	keel_buffer_printf(text, "%s:\r\n\r\n", headings[way]);
	for (const char *target = NULL; (target = routing_target_next(&change->after, way, target));) {
		enum outside_class class;

		keel_buffer_printf(text, "    %s", target);
		if (!routing_has_target(&change->before, way, target))
			keel_buffer_puts(text, " (new)");
		if (!person_target_classify(admin, target, &class) && class == OUTSIDE_FORBIDDEN)
			keel_buffer_puts(text, " (this site does not allow that address, so nothing is sent there)");
		keel_buffer_puts(text, "\r\n");
	}
	keel_buffer_puts(text, "\r\n");
}

static void owner_notify(const struct admin *admin, const struct rules *rules, const struct routing_change *change,
			 const char *client, json_t *result)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const struct owner_notice notice = {
		.address = change->account.address,
		.subject = "Your mail is now forwarded",
		.text = &text,
		.client = client,
	};

	if (!routing_diverts_more(&change->before, &change->after) || account_has_left(change->account.flags))
		return;
	for (enum routing_way way = 0; way < ROUTING_WAYS; way++)
		way_describe(admin, change, way, &text);
	if (change->after.has_unknown)
		keel_buffer_puts(&text,
				 "Your filter rules can send your mail to unknown addresses, which they work out "
				 "for each message.\r\n\r\n");
	if (change->after.drops_copy)
		keel_buffer_puts(&text, "No copy stays in your inbox.\r\n\r\n");
	owner_notice_store(admin, rules, &notice, result);
}

void routing_report(const struct admin *admin, const struct rules *rules, const struct routing_watch *watch,
		    const char *client, json_t *result)
{
	const bool notifies = rules->settings.forward_owner_notice || client;

	for (const struct routing_change *change = watch->changes; change; change = change->next) {
		history_add(admin, change, client);
		if (notifies)
			owner_notify(admin, rules, change, client, result);
	}
}

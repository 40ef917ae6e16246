// SPDX-License-Identifier: GPL-2.0-or-later
/* When vacation (RFC 5230) and notify (RFC 5435, RFC 5436) send a message, and with which texts. */
#include "porcupined/filter/sieve/run.h"
#include "tools/lib/keel/cleanup.h"

#define DAY UINT64_C(86400)
#define DAYS_DEFAULT 7
#define DAYS_MAX 365
#define SUBJECT_MAX 900 /* bytes */

/* Returns whether the first word of a field of that name is in a comma-separated list, or with listed false, is not. */
static bool keyword_find(struct sieve_run *run, const char *name, const char *keywords, bool listed)
{
	for (struct sieve_field *field = NULL; (field = sieve_field_next(run, sieve_text(name), field));) {
		struct message_token token;
		struct keel_cursor cursor;
		bool found = false;

		sieve_charge(&run->task, field->raw.len);
		keel_cursor_init(&cursor, field->raw.at, field->raw.len);
		while (!found && message_token_next(&cursor, &token)) {
			if (token.kind != MESSAGE_TOKEN_ATOM)
				continue;
			for (struct message_text list = sieve_text(keywords); list.len && !found;)
				found = sieve_text_equal(sieve_text_split(&list, ','), token.text);
			if (!listed)
				break;
		}
		if (found == listed)
			return true;
	}
	return false;
}

static bool message_is_automatic(struct sieve_run *run)
{
	return run->input->spam || keyword_find(run, "Auto-Submitted", "no", false);
}

/* RFC 5230 4.6 */
static bool message_is_bulk(struct sieve_run *run)
{
	static const char *const names[] = { "List-Id",   "List-Help",  "List-Subscribe", "List-Unsubscribe",
					     "List-Post", "List-Owner", "List-Archive" };

	for (size_t i = 0; i < KEEL_COUNT(names); i++)
		if (sieve_field_next(run, sieve_text(names[i]), NULL))
			return true;
	if (run->input->suspect)
		return true;
	return keyword_find(run, "Precedence", "bulk,list,junk", true) ||
	       keyword_find(run, "X-Auto-Response-Suppress", "All,OOF", true);
}

static bool sender_is_program(struct sieve_address sender)
{
	const struct message_text local = sieve_text_slice(sender.all, 0, sender.local);
	const size_t suffix = strlen("-request");

	return !local.len || message_text_is(local, "MAILER-DAEMON") || message_text_is(local, "LISTSERV") ||
	       message_text_is(local, "majordomo") || sieve_text_begins(local, "owner-") ||
	       (local.len > suffix &&
		message_text_is(sieve_text_slice(local, local.len - suffix, local.len), "-request"));
}

struct alias {
	const struct alias *next;
	struct message_text address, source;
};

/* Returns the valid addresses of :addresses. An invalid one matches nothing, and must not cost the reply. */
static const struct alias *aliases_parse(struct sieve_run *run, const struct sieve_node *node)
{
	struct alias *first = NULL, *alias;

	for (const struct sieve_string *list = sieve_option_strings(node, SIEVE_TAG_ADDRESSES); list;
	     list = list->next) {
		const struct message_text text = sieve_string_expand(run, list);

		keel_buffer_clear(&run->scratch);
		if (!sieve_charge(&run->task, text.len) || !sieve_address_read(text, &run->scratch, NULL))
			continue;
		alias = sieve_alloc(&run->task, sizeof(*alias));
		if (!alias)
			break;
		*alias = (struct alias){ first, sieve_text_take(&run->task, &run->scratch), sieve_text_trim(text) };
		first = alias;
	}
	return first;
}

static const struct alias *alias_find(struct sieve_run *run, const struct alias *alias, struct sieve_address address)
{
	for (; alias && sieve_charge_scan(&run->task, alias->address.len); alias = alias->next)
		if (sieve_text_equal(alias->address, address.all))
			return alias;
	return NULL;
}

/* RFC 5230 4.5. Sets *used if the message names an alias instead of the recipient. */
static bool message_is_personal(struct sieve_run *run, const struct alias *aliases, const struct alias **used)
{
	static const char *const names[] = { "To", "Cc", "Bcc", "Resent-To", "Resent-Cc", "Resent-Bcc" };
	const struct alias *found = NULL;
	struct sieve_address address;

	for (size_t i = 0; i < KEEL_COUNT(names) && !found; i++) {
		for (struct sieve_field *field = NULL; (field = sieve_field_next(run, sieve_text(names[i]), field));) {
			struct message_text list = sieve_field_addresses(run, field);

			while (sieve_address_next(&list, &address) && !run->task.status) {
				if (sieve_address_is_own(run, address))
					return true;
				if (!found)
					found = alias_find(run, aliases, address);
			}
		}
	}
	*used = found;
	return found;
}

/* Returns the validated :from, or NULL for the recipient's address. */
static const char *from_get(struct sieve_run *run, const struct sieve_node *node)
{
	const struct message_text from = sieve_option_expand(run, node, SIEVE_TAG_FROM);

	if (!from.len || run->task.status)
		return NULL;
	sieve_address_parse(&run->task, from);
	sieve_failure_confine(&run->task);
	return sieve_text_export(&run->task, sieve_text_trim(from));
}

static const char *subject_export(struct sieve_run *run, struct message_text subject)
{
	return sieve_text_export(&run->task, sieve_text_limit(subject, SUBJECT_MAX));
}

static const char *vacation_subject(struct sieve_run *run, struct message_text subject)
{
	if (subject.len)
		return subject_export(run, subject);
	subject = sieve_header_text(run, "Subject");
	if (!subject.at)
		return "Automated reply";
	keel_buffer_clear(&run->scratch);
	keel_buffer_puts(&run->scratch, "Auto: ");
	sieve_status(&run->task, keel_buffer_append(&run->scratch, subject.at, subject.len));
	return subject_export(run, sieve_text_of(&run->scratch));
}

static uint64_t vacation_seconds(const struct sieve_node *node)
{
	const struct sieve_option *days = sieve_option_find(node, SIEVE_TAG_DAYS);
	const struct sieve_option *seconds = sieve_option_find(node, SIEVE_TAG_SECONDS);

	if (seconds)
		return seconds->number < DAYS_MAX * DAY ? seconds->number : DAYS_MAX * DAY;
	if (!days)
		return DAYS_DEFAULT * DAY;
	return (days->number < 1 ? 1 : days->number > DAYS_MAX ? DAYS_MAX : days->number) * DAY;
}

static struct message_text option_source(const struct sieve_node *node, enum sieve_tag tag)
{
	const struct sieve_string *string = sieve_option_strings(node, tag);

	return string ? string->text : SIEVE_EMPTY;
}

static struct message_text sender_fold(struct sieve_run *run, struct sieve_address sender)
{
	keel_buffer_clear(&run->scratch);
	/* Without the detail and the dots, which a forger could vary to flood one mailbox with replies. */
	for (size_t i = 0; i < sender.all.len; i++) {
		if (i < sender.local && sender.all.at[i] == '+')
			i = sender.local - 1;
		else if (i >= sender.local || sender.all.at[i] != '.')
			keel_buffer_putc(&run->scratch, sieve_lower(sender.all.at[i]));
	}
	return sieve_text_take(&run->task, &run->scratch);
}

/* RFC 5230 4.2: without a handle, the arguments identify the reply as written, or each subject would get its own. */
static void vacation_key(struct sieve_run *run, const struct sieve_node *node, struct sieve_address sender,
			 uint8_t *key)
{
	struct message_text parts[] = {
		sieve_text("vacation"),
		SIEVE_EMPTY,
		node->tags & TAG(HANDLE) ? sieve_option_expand(run, node, SIEVE_TAG_HANDLE) : node->keys->text,
		option_source(node, SIEVE_TAG_SUBJECT),
		option_source(node, SIEVE_TAG_FROM),
		sieve_text(node->tags & TAG(MIME) ? "mime" : ""),
	};

	parts[1] = sender_fold(run, sender);
	sieve_key_hash(run, parts, node->tags & TAG(HANDLE) ? 3 : KEEL_COUNT(parts), key);
}

void sieve_vacation_run(struct sieve_run *run, const struct sieve_node *node)
{
	const struct sieve_address sender = sieve_path_split(run->input->sender);
	const struct alias *aliases, *used = NULL;
	struct sieve_action *action;

	if (!sieve_conflict_check(run, node, &run->vacation) || sender_is_program(sender) ||
	    message_is_automatic(run) || message_is_bulk(run))
		return;
	aliases = aliases_parse(run, node);
	if (sieve_address_is_own(run, sender) || alias_find(run, aliases, sender) ||
	    !message_is_personal(run, aliases, &used))
		return;
	action = sieve_action_add(run, SIEVE_VACATION);
	if (!action)
		return;
	action->address = sieve_text_export(&run->task, sender.all);
	action->from = from_get(run, node);
	/* The reply does not reveal the address behind an alias. */
	if (!action->from && used)
		action->from = sieve_text_export(&run->task, used->source);
	action->subject = vacation_subject(run, sieve_option_expand(run, node, SIEVE_TAG_SUBJECT));
	action->text = sieve_reason_expand(run, node);
	action->mime = node->tags & TAG(MIME);
	action->seconds = vacation_seconds(node);
	vacation_key(run, node, sender, action->key);
}

void sieve_preset_vacation_run(struct sieve_run *run)
{
	const struct sieve_address sender = sieve_path_split(run->input->sender);
	const struct sieve_vacation *vacation = run->input->vacation;
	struct message_text parts[3] = { sieve_text("preset") };
	const struct alias *used;
	struct sieve_action *action;

	if (!vacation || sender_is_program(sender) || sieve_address_is_own(run, sender))
		return;
	if (message_is_automatic(run) || message_is_bulk(run) || !message_is_personal(run, NULL, &used))
		return;
	action = sieve_action_add(run, SIEVE_VACATION);
	if (!action)
		return;
	action->address = sieve_text_export(&run->task, sender.all);
	action->subject = vacation_subject(run, sieve_text(vacation->subject));
	action->text = vacation->text;
	action->seconds = DAYS_DEFAULT * DAY;
	parts[1] = sender_fold(run, sender);
	parts[2] = sieve_text(vacation->handle);
	sieve_key_hash(run, parts, KEEL_COUNT(parts), action->key);
	if (!run->task.status)
		sieve_vacations_supersede(run);
}

static const char *notification_text(struct sieve_run *run, struct message_text from, struct message_text subject)
{
	from = sieve_text_limit(from.at ? from : SIEVE_EMPTY, SUBJECT_MAX);
	subject = sieve_text_limit(subject.at ? subject : SIEVE_EMPTY, SUBJECT_MAX);
	keel_buffer_clear(&run->scratch);
	sieve_status(&run->task,
		     keel_buffer_printf(&run->scratch, "A message has arrived.\r\n\r\nFrom: %.*s\r\nSubject: %.*s\r\n",
					(int)from.len, from.at, (int)subject.len, subject.at));
	return sieve_text_export(&run->task, sieve_text_of(&run->scratch));
}

void sieve_notify_run(struct sieve_run *run, const struct sieve_node *node)
{
	const struct message_text importance = sieve_option_expand(run, node, SIEVE_TAG_IMPORTANCE);
	struct message_text subject = sieve_option_expand(run, node, SIEVE_TAG_MESSAGE), original;
	struct sieve_action notification = { .kind = SIEVE_NOTIFY, .from = from_get(run, node) };
	struct sieve_mailto mailto;

	if (!sieve_mailto_parse(&run->task, sieve_string_expand(run, node->keys), &mailto) ||
	    (importance.at && !sieve_importance_check(&run->task, importance)) || message_is_automatic(run))
		return;
	original = sieve_header_text(run, "Subject");
	/* RFC 5436 2.7 */
	if (!subject.at)
		subject = mailto.subject.at ? mailto.subject : original;
	notification.subject = subject.len ? subject_export(run, subject) : "New message";
	notification.text = mailto.body.at
				    ? sieve_text_export(&run->task, sieve_text_limit(mailto.body, SIEVE_VALUE_MAX))
				    : notification_text(run, sieve_header_text(run, "From"), original);
	notification.importance = importance.at ? *importance.at - '0' : 0;
	for (size_t i = 0; i < mailto.n; i++) {
		struct sieve_action *action;

		if (sieve_action_find(run, SIEVE_NOTIFY, mailto.recipients[i]))
			continue;
		action = sieve_action_add(run, SIEVE_NOTIFY);
		if (!action)
			return;
		notification.line = action->line;
		notification.site = action->site;
		notification.personal = action->personal;
		*action = notification;
		action->address = mailto.recipients[i];
	}
}

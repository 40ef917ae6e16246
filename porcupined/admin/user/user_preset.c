// SPDX-License-Identifier: GPL-2.0-or-later
/* The verbs for an account's vacation reply and forwarding. End users read their complaints about arguments. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <strings.h>
#include <time.h>

#include "porcupined/node/command/pasted.h"
#include "porcupined/admin/person/person.h"
#include "porcupined/admin/user/user_preset.h"
#include "porcupined/admin/verb.h"
#include "porcupined/mail/script/routing.h"
#include "porcupined/mail/value/address.h"
#include "porcupined/message/message.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"

struct preset {
	enum preset_kind kind;
	struct mail *mail;
	struct store_account account;
	struct keel_buffer stored, changed;
	struct keel_buffer former; /* stored, as this release formats it; also for an absent preset */
	bool is_written;
};

static void preset_exit(struct preset *preset)
{
	keel_buffer_free(&preset->stored);
	keel_buffer_free(&preset->changed);
	keel_buffer_free(&preset->former);
}

static int preset_read(const struct admin *admin, json_t *request, struct preset *preset, struct keel_buffer *error)
{
	char address[STORE_ADDRESS_MAX];
	int ret = admin_address(request, address, error);

	if (!ret)
		ret = admin_account(admin, address, &preset->account, error);
	if (ret)
		return ret;
	ret = script_preset_get(admin->mail, &preset->account, preset->kind, &preset->stored);
	return ret ? admin_say(error, ret, "%s: %s", address, strerror(-ret)) : 0;
}

static bool preset_starts(const struct preset *preset)
{
	return preset_is_enabled(preset->changed.data, preset->changed.len);
}

/* Release 0.2.0 has cleared the flag with the active script, and deliveries then read no preset. */
static bool preset_is_read(const struct preset *preset)
{
	return preset->account.flags & STORE_ACCOUNT_SCRIPTED;
}

static bool preset_is_current(const struct preset *preset)
{
	const struct keel_buffer *value = &preset->changed;

	if (preset_starts(preset) && !preset_is_read(preset))
		return false;
	return value->len == preset->former.len &&
	       (!value->len || !memcmp(value->data, preset->former.data, value->len));
}

static int preset_put(void *arg)
{
	const struct preset *preset = arg;

	return script_preset_put(preset->mail, &preset->account, preset->kind, &preset->changed);
}

static int preset_write(const struct admin *admin, struct preset *preset, struct keel_buffer *error)
{
	const bool takes_over = preset_starts(preset) && person_filters_are_dormant(&preset->account);
	int ret = preset->changed.failed;

	if (!ret && !takes_over && preset_is_current(preset))
		return 0;
	preset->is_written = true;
	preset->mail = admin->mail;
	if (!ret && preset_starts(preset))
		ret = person_filter_start(admin, &preset->account, preset_put, preset);
	else if (!ret)
		ret = preset_put(preset);
	return ret ? admin_change_failed(admin, ret, "not stored", error) : 0;
}

static void preset_warn(const struct preset *preset, json_t *result)
{
	if (preset_starts(preset))
		person_warn_suspended(&preset->account, result);
}

/* Turning a preset off does not stop a rule of the script that does the same. */
static void preset_warn_script(const struct admin *admin, const struct preset *preset, json_t *result)
{
	KEEL_CLEANUP(routing_exit) struct routing routing = { 0 };
	const bool is_vacation = preset->kind == PRESET_VACATION;
	int ret;

	if (preset_starts(preset))
		return;
	ret = routing_load(&routing, admin->mail, &preset->account, admin->site_account);
	if (ret)
		admin_warn(result, "cannot check whether a filter rule does the same: %s", strerror(-ret));
	else if (is_vacation ? routing.script_replies : routing_script_sends(&routing))
		admin_warn(result,
			   "a filter rule of the Sieve script \"%s\" can still %s: change it, or turn the script off%s",
			   routing.script, is_vacation ? "reply" : "send mail elsewhere",
			   remedy_hint("sieve deactivate", preset->account.address).text);
}

/* An absent member leaves *out as it is, here and below. */
static int flag_take(json_t *request, const char *name, bool *out, struct keel_buffer *error)
{
	const json_t *value = json_object_get(request, name);

	if (!value)
		return 0;
	if (!json_is_boolean(value))
		return admin_say(error, -EINVAL, "\"%s\" is not true or false", name);
	*out = json_is_true(value);
	return 0;
}

/* ---- vacation ---- */

static int text_take(json_t *request, const char *name, size_t max, const char *controls, const char **out,
		     struct keel_buffer *error)
{
	const json_t *value = json_object_get(request, name);
	const char *text = json_string_value(value);
	const size_t len = json_string_length(value);

	if (!value)
		return 0;
	if (!text)
		return admin_say(error, -EINVAL, "\"%s\" is not a string", name);
	if (len > max)
		return admin_say(error, -EINVAL, "the %s is too long: it has %zu bytes, and the limit is %zu", name,
				 len, max);
	for (size_t i = 0; i < len; i++)
		if (!text[i] || ((uint8_t)text[i] < ' ' && !strchr(controls, text[i])))
			return admin_say(error, -EINVAL, "the %s contains a control character", name);
	*out = text;
	return 0;
}

static int day_take(json_t *request, const char *name, const char **out, struct keel_buffer *error)
{
	char normal[64] = "";
	struct tm day = { 0 };
	const int ret = text_take(request, name, sizeof(normal), "", out, error);

	if (ret || !**out)
		return ret;
	/* timegm() turns February 30 into a day of March. */
	if (strptime(*out, "%F", &day) && timegm(&day) >= 0)
		strftime(normal, sizeof(normal), "%F", &day);
	if (strcmp(normal, *out) != 0)
		return admin_say(error, -EINVAL, "'%s' is not a date: write year, month and day, as in 2030-07-31",
				 *out);
	return 0;
}

static int vacation_take(json_t *request, struct preset_vacation *vacation, struct keel_buffer *error)
{
	struct sieve_vacation *reply = &vacation->reply;
	int ret = flag_take(request, "enabled", &vacation->enabled, error);

	if (!ret)
		ret = text_take(request, "subject", PRESET_SUBJECT_MAX, "\t", &reply->subject, error);
	if (!ret)
		ret = text_take(request, "text", PRESET_TEXT_MAX, "\t\r\n", &reply->text, error);
	if (!ret)
		ret = day_take(request, "start", &vacation->start, error);
	if (!ret)
		ret = day_take(request, "end", &vacation->end, error);
	if (ret || !vacation->enabled)
		return ret;
	if (!reply->text[strspn(reply->text, " \t\r\n")])
		return admin_say(error, -EINVAL, "the reply needs a text");
	if (*vacation->end && strcmp(vacation->end, vacation->start) < 0)
		return admin_say(error, -EINVAL, "the last day, %s, is before the first", vacation->end);
	if (preset_vacation_state(vacation, (uint64_t)time(NULL)) == VACATION_ENDED)
		return admin_say(error, -EINVAL, "the last day, %s, has passed: change it or leave it empty",
				 vacation->end);
	return 0;
}

static int vacation_report(const struct preset *preset, const struct preset_vacation *vacation, json_t **result)
{
	static const char *const states[] = {
		[VACATION_OFF] = "off",
		[VACATION_SCHEDULED] = "scheduled",
		[VACATION_ON] = "on",
		[VACATION_ENDED] = "ended",
	};
	const char *state = states[preset_vacation_state(vacation, (uint64_t)time(NULL))];

	*result = json_pack("{s:s, s:b, s:s, s:s, s:s, s:s, s:s}", "address", preset->account.address, "enabled",
			    vacation->enabled, "state", state, "subject", vacation->reply.subject, "text",
			    vacation->reply.text, "start", vacation->start, "end", vacation->end);
	preset_warn(preset, *result);
	return *result ? 0 : -ENOMEM;
}

ADMIN_RUN(admin_user_vacation_show)
{
	KEEL_CLEANUP(preset_exit) struct preset preset = { PRESET_VACATION };
	KEEL_CLEANUP(routing_exit) struct routing routing = { 0 };
	int ret = preset_read(admin, request, &preset, error);
	struct preset_vacation vacation = preset_vacation_parse(&preset.stored);

	if (ret)
		return ret;
	ret = routing_load(&routing, admin->mail, &preset.account, admin->site_account);
	if (ret)
		return admin_say(error, ret, "cannot read the filters of %s: %s", preset.account.address,
				 strerror(-ret));
	vacation.enabled &= preset_is_read(&preset);
	ret = vacation_report(&preset, &vacation, result);
	/* The preset's reply replaces that of the script. */
	if (!ret && routing.script_replies && routing.vacation != VACATION_ON)
		json_object_set_new(*result, "script", json_string(routing.script));
	return ret;
}

/* Whether the senders who have had the earlier reply should get this one too. */
static bool vacation_is_new(const struct preset_vacation *vacation, const struct preset_vacation *earlier)
{
	if (preset_vacation_state(earlier, (uint64_t)time(NULL)) != VACATION_ON)
		return true;
	return strcmp(vacation->reply.text, earlier->reply.text) != 0 || strcmp(vacation->start, earlier->start) != 0;
}

ADMIN_RUN(admin_user_vacation_set)
{
	KEEL_CLEANUP(preset_exit) struct preset preset = { PRESET_VACATION };
	int ret = preset_read(admin, request, &preset, error);
	const struct preset_vacation earlier = preset_vacation_parse(&preset.stored);
	struct preset_vacation vacation = earlier;
	char handle[24];

	if (!ret)
		ret = vacation_take(request, &vacation, error);
	if (ret)
		return ret;
	preset_vacation_format(&preset.former, &earlier);
	preset_vacation_format(&preset.changed, &vacation);
	if (!preset_is_current(&preset) && vacation_is_new(&vacation, &earlier)) {
		snprintf(handle, sizeof(handle), "%" PRIu64, keel_clock_us(CLOCK_REALTIME));
		vacation.reply.handle = handle;
		keel_buffer_clear(&preset.changed);
		preset_vacation_format(&preset.changed, &vacation);
	}
	ret = preset_write(admin, &preset, error);
	if (!ret)
		ret = vacation_report(&preset, &vacation, result);
	if (!ret)
		preset_warn_script(admin, &preset, *result);
	verb_result_set_changed(*result, preset.is_written);
	return ret;
}

int preset_reply_build(json_t *text, struct keel_buffer *value, struct keel_buffer *error)
{
	json_auto_t *request = json_pack("{s:b, s:O}", "enabled", true, "text", text);
	struct preset_vacation vacation = { false, "", "", { "", "", "" } };
	const int ret = request ? vacation_take(request, &vacation, error) : -ENOMEM;
	char handle[24];

	snprintf(handle, sizeof(handle), "%" PRIu64, keel_clock_us(CLOCK_REALTIME));
	vacation.reply.handle = handle;
	return ret ? ret : preset_vacation_format(value, &vacation);
}

/* ---- forwarding ---- */

/* A mistake in a local address shows now rather than with each message. */
static int target_check_local(const struct admin *admin, const struct store_account *account, const char *address,
			      struct keel_buffer *error)
{
	KEEL_CLEANUP(mail_targets_free) struct mail_targets targets = { 0 };
	char local[ADDRESS_MAX];
	struct mail_resolve resolve = { .local_part = local, .targets = &targets };
	const char *at = strrchr(address, '@');
	const struct mail_target *rows;
	size_t n;

	snprintf(local, sizeof(local), "%.*s", (int)(at - address), address);
	if (address_lookup_key(local, at + 1, resolve.address))
		return -ENOMEM;
	if (mail_resolve(admin->mail, &resolve) != MAIL_DONE)
		return admin_say(error, resolve.call.error, "%s: %s", address, strerror(-resolve.call.error));
	if (resolve.local && !resolve.n)
		return admin_say(error, -EINVAL, "the address %s does not exist", address);
	if (!resolve.local && !strchr(at, '.'))
		return admin_say(error, -EINVAL, "the address %s is incomplete: its domain has no dot", address);
	rows = mail_targets_get(&targets, &n);
	if (n == 1 && !memcmp(&rows->account, &account->id, sizeof(account->id)))
		return admin_say(error, -EINVAL, "the address %s leads to this account itself", address);
	return 0;
}

static int target_check_allowed(const struct admin *admin, const char *address, struct keel_buffer *error)
{
	enum outside_class class;
	const int ret = person_target_classify(admin, address, &class);

	if (ret)
		return admin_say(error, ret, "%s: %s", address, strerror(-ret));
	if (class == OUTSIDE_FORBIDDEN)
		return admin_say(error, -EINVAL, "this site does not allow forwarding to %s (" OUTSIDE_SETTING ")",
				 address);
	return 0;
}

/* The local part keeps its case, which only the other server may ignore. */
static int target_parse(const char *text, char out[ADDRESS_MAX], struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer bare = { 0 };
	KEEL_AUTO_FREE char *copy = strdup(text);
	char canonical[ADDRESS_MAX];
	const char *address;

	if (!copy)
		return -ENOMEM;
	address = sieve_recipient_parse(pasted_trim(copy), &bare);
	if (!address || address_parse(address, true, canonical))
		return admin_say(error, -EINVAL, "'%s' is not a mail address, such as name@example.org", text);
	snprintf(out, ADDRESS_MAX, "%.*s%s", (int)(strrchr(address, '@') - address), address, strrchr(canonical, '@'));
	return 0;
}

static void target_add(struct sieve_forward *forward, const char *address)
{
	for (size_t i = 0; i < forward->n; i++)
		if (!strcasecmp(forward->targets[i], address))
			return;
	forward->targets[forward->n++] = address;
}

static int targets_take(const struct admin *admin, const struct store_account *account, const json_t *targets,
			char addresses[][ADDRESS_MAX], struct sieve_forward *forward, struct keel_buffer *error)
{
	if (!targets)
		return 0;
	if (!json_is_array(targets))
		return admin_say(error, -EINVAL, "\"targets\" is not an array");
	if (json_array_size(targets) > SIEVE_REDIRECTS_MAX)
		return admin_say(error, -EINVAL, "mail can be forwarded to at most %d addresses", SIEVE_REDIRECTS_MAX);
	forward->n = 0;
	for (size_t i = 0; i < json_array_size(targets); i++) {
		int ret = target_parse(json_string_value(json_array_get(targets, i)) ?: "", addresses[i], error);

		if (!ret)
			ret = target_check_local(admin, account, addresses[i], error);
		if (!ret)
			ret = target_check_allowed(admin, addresses[i], error);
		if (ret)
			return ret;
		target_add(forward, addresses[i]);
	}
	return 0;
}

int preset_forward_build(const struct admin *admin, const struct store_account *account, const json_t *targets,
			 struct keel_buffer *value, struct keel_buffer *error)
{
	struct sieve_forward forward = { .keep = true };
	char addresses[SIEVE_REDIRECTS_MAX][ADDRESS_MAX];
	const int ret = targets_take(admin, account, targets, addresses, &forward, error);

	return ret ? ret : preset_forward_format(value, &forward);
}

/* A stored target is not quoted, and "a,b@example.org" would be no address if it were submitted again. */
static json_t *target_describe(const char *target)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const char *at = strrchr(target, '@');
	char local[ADDRESS_MAX];

	if (!at)
		return json_string(target);
	snprintf(local, sizeof(local), "%.*s", (int)(at - target), target);
	message_address_append(&text, local, at + 1);
	return json_string(keel_buffer_text(&text));
}

static int forward_report(const struct preset *preset, const struct keel_buffer *value, json_t **result)
{
	const struct sieve_forward forward = preset_forward_parse(value);
	json_t *targets = json_array();

	for (size_t i = 0; i < forward.n; i++)
		json_array_append_new(targets, target_describe(forward.targets[i]));
	*result = json_pack("{s:s, s:o, s:b}", "address", preset->account.address, "targets", targets, "keep",
			    forward.keep);
	preset_warn(preset, *result);
	return *result ? 0 : -ENOMEM;
}

ADMIN_RUN(admin_user_forward_show)
{
	KEEL_CLEANUP(preset_exit) struct preset preset = { PRESET_FORWARD };
	int ret = preset_read(admin, request, &preset, error);

	if (ret)
		return ret;
	if (!preset_is_read(&preset))
		keel_buffer_clear(&preset.stored);
	ret = forward_report(&preset, &preset.stored, result);
	if (ret || !json_is_true(json_object_get(request, "route")))
		return ret;
	ret = person_route_describe(admin, &preset.account, *result);
	return ret ? admin_say(error, ret, "cannot follow the mail of %s: %s", preset.account.address, strerror(-ret))
		   : 0;
}

ADMIN_RUN(admin_user_forward_set)
{
	KEEL_CLEANUP(preset_exit) struct preset preset = { PRESET_FORWARD };
	int ret = preset_read(admin, request, &preset, error);
	struct sieve_forward forward = preset_forward_parse(&preset.stored);
	char addresses[SIEVE_REDIRECTS_MAX][ADDRESS_MAX];

	preset_forward_format(&preset.former, &forward);
	if (!ret)
		ret = flag_take(request, "keep", &forward.keep, error);
	if (!ret)
		ret = targets_take(admin, &preset.account, json_object_get(request, "targets"), addresses, &forward,
				   error);
	if (ret)
		return ret;
	preset_forward_format(&preset.changed, &forward);
	ret = preset_write(admin, &preset, error);
	if (!ret)
		ret = forward_report(&preset, &preset.changed, result);
	if (!ret) {
		preset_warn_script(admin, &preset, *result);
		person_warn_unread(admin, &preset.account, *result);
	}
	verb_result_set_changed(*result, preset.is_written);
	return ret;
}

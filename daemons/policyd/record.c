// SPDX-License-Identifier: GPL-2.0-or-later
/* Audit records: what the kernel decided, in the policy's words. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <systemd/sd-journal.h>
#include <unistd.h>

#include "daemons/policyd/manager.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/number.h"

static void send_journal(const json_t *event)
{
	char *text = json_dumps(event, JSON_COMPACT | JSON_PRESERVE_ORDER);

	if (text)
		sd_journal_send("MESSAGE=%s", text, "SYSLOG_IDENTIFIER=policyd-audit", "PRIORITY=5", NULL);
	free(text);
}

void manager_make_folder(const char *path)
{
	KEEL_AUTO_FREE char *folder = strdup(path);
	char *slash = folder ? strrchr(folder, '/') : NULL;

	if (slash && slash != folder) {
		*slash = '\0';
		mkdir(folder, 0755);
	}
}

/* why: NULL clears it. */
static void record_set_error(struct manager *m, const char *why)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 60 };

	free(m->audit_error);
	m->audit_error = why ? strdup(why) : NULL;
	if (why)
		keel_log_limited(&limit, KEEL_LOG_ERROR, "cannot open the audit file", "why", why, NULL);
}

/* A crash can leave a tail that is not a record. That must not keep the machine from enforcing its policy. */
int record_start(struct manager *m, struct keel_buffer *error)
{
	const struct policyd_settings *s = m->settings;
	char damaged[PATH_MAX] = "";
	int ret;

	manager_make_folder(s->audit_path);
	manager_make_folder(s->audit_key);
	ret = audit_open(s->audit_path, s->audit_key, (unsigned)s->audit_every, &m->audit, error);
	if (ret == -EBADMSG) {
		snprintf(damaged, sizeof(damaged), "%s.damaged-%lld", s->audit_path,
			 (long long)keel_clock_read(CLOCK_REALTIME).tv_sec);
		if (renameat2(AT_FDCWD, s->audit_path, AT_FDCWD, damaged, RENAME_NOREPLACE))
			return ret;
		keel_log(KEEL_LOG_ERROR, "the audit file does not end with a record; renamed it", "file", damaged,
			 NULL);
		keel_buffer_clear(error);
		ret = audit_open(s->audit_path, s->audit_key, (unsigned)s->audit_every, &m->audit, error);
	}
	if (ret)
		return ret;
	audit_set_rotation(m->audit, s->audit_max_size, (unsigned)s->audit_keep);
	if (*damaged)
		record_write(m, json_pack("{s:s, s:s}", "event", "audit_damaged", "file", damaged));
	return 0;
}

void record_try_start(struct manager *m)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const int ret = record_start(m, &error);

	if (!ret && m->audit_error) {
		record_write(m, json_pack("{s:s}", "event", "audit_gap"));
		/* Decisions that were first made during the gap get a record again. */
		record_flush_repeats(m);
	}
	record_set_error(m, ret ? keel_buffer_text(&error) : NULL);
}

void record_follow_file(struct manager *m)
{
	int ret;

	if (!m->audit)
		return;
	ret = audit_follow(m->audit);
	if (ret == -ENOENT) {
		manager_make_folder(m->settings->audit_path);
		ret = audit_follow(m->audit);
	}
	record_set_error(m, ret ? strerror(-ret) : NULL);
}

void record_write(struct manager *m, json_t *event)
{
	static struct keel_log_limit limit = { .burst = 3, .interval = 60 };
	int ret;

	if (!event) {
		keel_count(&manager_metric.unrecorded);
		return;
	}
	if (m->settings->audit_journal && !access("/run/systemd/journal/socket", F_OK))
		send_journal(event);
	control_follow(m, event);
	if (!m->audit) {
		if (m->audit_error)
			keel_count(&manager_metric.unrecorded);
		json_decref(event);
		return;
	}
	ret = audit_write(m->audit, event);
	m->audit_write_error = ret;
	if (ret) {
		keel_count(&manager_metric.unrecorded);
		keel_log_limited(&limit, KEEL_LOG_ERROR, "cannot write an audit record", "why", strerror(-ret), NULL);
	}
}

static json_t *object_text(const struct manager *m, unsigned sid)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	if (sid >= m->labels.count || m->labels.objects[sid].class >= ACCESS_CLASSES)
		return json_string("unlabelled");
	policy_object_write(&access_vocabulary, &m->labels.objects[sid], &text);
	return json_string(keel_buffer_text(&text));
}

static const char *operation_word(const struct manager *m, const struct osnc_access_record *r)
{
	const unsigned class = r->target < m->labels.count ? m->labels.objects[r->target].class : ACCESS_CLASSES;

	if (class >= ACCESS_CLASSES || r->operation >= access_vocabulary.classes[class].n_operations)
		return "unknown";
	return access_vocabulary.classes[class].operations[r->operation];
}

/* A process chooses its name, and must not lose its records by one that is no UTF-8. */
static json_t *command_text(const struct osnc_access_record *r)
{
	char text[sizeof(r->command)];
	size_t n = 0;

	for (; n < sizeof(text) && r->command[n]; n++)
		text[n] = r->command[n] & 0x80 ? '?' : r->command[n];
	return json_stringn(text, n);
}

void record_transfer(struct manager *m, const struct osnc_access_record *r)
{
	record_write(m, json_pack("{s:s, s:o, s:s, s:o, s:o, s:i}", "event", "transfer", "subject",
				  object_text(m, r->source), "operation", operation_word(m, r), "object",
				  object_text(m, r->target), "acts_as", object_text(m, r->transfer), "generation",
				  (int)r->generation));
}

/* Takes the reference to object. */
static json_t *decision_pack(const struct manager *m, const struct osnc_access_record *r, const char *operation,
			     json_t *object)
{
	return json_pack("{s:s, s:s, s:o, s:s, s:o, s:i, s:o, s:i}", "event", "decision", "verdict",
			 access_verdict_word(r->verdict), "subject", object_text(m, r->source), "operation", operation,
			 "object", object, "process", (int)r->process, "command", command_text(r), "generation",
			 (int)r->generation);
}

static void decision_add_reason(const struct manager *m, const struct osnc_access_record *r, json_t *event)
{
	struct access_answer answer;
	const char *domain;

	/* a record of an older matrix has no reason any more: its policy is gone */
	if (!event || !m->book || r->verdict == OSNC_ACCESS_PENDING ||
	    r->generation != enforcement_generation(m->enforcement))
		return;
	domain = access_group_name(&m->book->engine, r->source);
	access_explain(&m->book->engine, r->source, r->target, r->operation, &answer);
	json_object_set_new(event, "reason", json_string(access_reason_word(answer.reason)));
	if (domain)
		json_object_set_new(event, "domain", json_string(domain));
	if (answer.rule)
		json_object_set_new(event, "line", json_integer(answer.rule->place.line));
}

/* A module's author chooses its name and those of its imports, which must not cost the record or forge its text. */
void record_sanitize(char *out, const char *name, size_t size)
{
	size_t n = 0;

	for (; n + 1 < size && name[n]; n++)
		out[n] = name[n] >= ' ' && name[n] <= '~' ? name[n] : '?';
	out[n] = '\0';
}

/* A named device may share its SID with others that the policy treats alike. */
static void decision_add_device(json_t *event, unsigned target, const char *device)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	char name[OSNC_DEVICE_NAME_SIZE];

	record_sanitize(name, device, sizeof(name));
	json_object_set_new(event, "device", json_string(name));
	if (target == OSNC_SID_DEVICE)
		return;
	policy_object_write(&access_vocabulary, &(struct policy_object){ ACCESS_DEVICE, { name } }, &text);
	json_object_set_new(event, "object", json_string(keel_buffer_text(&text)));
}

/* Digests share a SID, but keyrings do not. */
static void decision_add_bytecode(const struct manager *m, json_t *event, unsigned target, const char *detail)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	struct policy_object object = { .class = ACCESS_BYTECODE };
	struct osnc_bytecode_facts facts;
	char name[sizeof(facts.name)], digest[2 * OSNC_MODULE_DIGEST_SIZE + 1];

	memcpy(&facts, detail, sizeof(facts));
	if (target < m->labels.count && m->labels.objects[target].class == ACCESS_BYTECODE)
		object = m->labels.objects[target];
	keel_hex_encode(facts.digest, sizeof(facts.digest), digest);
	object.facts[ACCESS_BYTECODE_DIGEST] = digest;
	policy_object_write(&access_vocabulary, &object, &text);
	json_object_set_new(event, "object", json_string(keel_buffer_text(&text)));
	record_sanitize(name, facts.name, sizeof(name));
	json_object_set_new(event, "program", json_string(name));
	if (facts.keyring > 0)
		json_object_set_new(event, "keyring_serial", json_integer(facts.keyring));
}

/* Adds what the target's SID does not tell: the name of a function or device, or the digest and name of a program. */
static void decision_add_detail(const struct manager *m, json_t *event, unsigned kind, unsigned target,
				const char *function)
{
	const bool is_device = target < m->labels.count && m->labels.objects[target].class == ACCESS_DEVICE;
	char name[OSNC_ACCESS_FUNCTION];

	if (kind == OSNC_ACCESS_BYTECODE) {
		decision_add_bytecode(m, event, target, function);
	} else if (*function && is_device) {
		decision_add_device(event, target, function);
	} else if (*function) {
		record_sanitize(name, function, sizeof(name));
		json_object_set_new(event, "function", json_string(name));
	}
}

void record_decision(struct manager *m, const struct osnc_access_record *r, const char *function)
{
	json_t *event = decision_pack(m, r, operation_word(m, r), object_text(m, r->target));

	decision_add_detail(m, event, r->event, r->target, function);
	decision_add_reason(m, r, event);
	record_write(m, event);
}

void record_repeats(const struct osnc_access_decision *decision, uint64_t count, void *arg)
{
	const struct osnc_access_record record = { .target = decision->target, .operation = decision->operation };
	struct manager *m = arg;
	json_t *event = json_pack("{s:s, s:s, s:o, s:s, s:o, s:i, s:I}", "event", "repeated", "verdict",
				  access_verdict_word(decision->verdict), "subject", object_text(m, decision->source),
				  "operation", operation_word(m, &record), "object", object_text(m, decision->target),
				  "generation", (int)decision->generation, "count", (json_int_t)count);

	decision_add_detail(m, event, decision->event, decision->target, decision->function);
	record_write(m, event);
}

void record_flush_repeats(struct manager *m)
{
	const int ret = m->enforcement ? enforcement_flush_repeats(m->enforcement) : 0;

	m->repeat_seconds = 0;
	m->repeat_file = m->audit ? audit_file_start(m->audit) : 0;
	if (ret)
		keel_log(KEEL_LOG_ERROR, "cannot read the counts of repeated decisions", "why", strerror(-ret), NULL);
}

void record_expire_repeats(struct manager *m)
{
	/* the earlier file, which has the records of these decisions, may be gone */
	const bool file_is_new = m->audit && audit_file_start(m->audit) != m->repeat_file;

	if (++m->repeat_seconds >= m->settings->audit_repeat_seconds || file_is_new)
		record_flush_repeats(m);
}

/* From the record's own facts: its SID is shared by all modules that the policy treats alike. */
static json_t *module_text(const struct osnc_module_record *r)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	char name[OSNC_MODULE_NAME_SIZE], digest[2 * OSNC_MODULE_DIGEST_SIZE + 1];
	struct policy_object module = { .class = ACCESS_MODULE };

	record_sanitize(name, r->facts.name, sizeof(name));
	keel_hex_encode(r->facts.digest, OSNC_MODULE_DIGEST_SIZE, digest);
	if (*name)
		module.facts[ACCESS_MODULE_NAME] = name;
	if (r->facts.has_digest)
		module.facts[ACCESS_MODULE_DIGEST] = digest;
	if (r->record.operation != OSNC_OP_UNLOAD_MODULE)
		module.facts[ACCESS_MODULE_SIGNED] = r->facts.is_signed ? "yes" : "no";
	policy_object_write(&access_vocabulary, &module, &text);
	return json_string(keel_buffer_text(&text));
}

void record_module(struct manager *m, const struct osnc_module_record *r)
{
	const struct policy_class *class = &access_vocabulary.classes[ACCESS_MODULE];
	json_t *event;

	if (r->record.operation >= class->n_operations)
		return;
	if (r->record.event == OSNC_ACCESS_UNLOADED) {
		event = json_pack("{s:s, s:o, s:o, s:i, s:o}", "event", "unloaded", "subject",
				  object_text(m, r->record.source), "object", module_text(r), "process",
				  (int)r->record.process, "command", command_text(&r->record));
	} else {
		event = decision_pack(m, &r->record, class->operations[r->record.operation], module_text(r));
		decision_add_reason(m, &r->record, event);
	}
	if (event && r->login_uid != UINT32_MAX)
		json_object_set_new(event, "login_uid", json_integer(r->login_uid));
	record_write(m, event);
}

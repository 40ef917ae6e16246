// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/policyd/preloaded.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "daemons/policyd/manager.h"
#include "daemons/policyd/module/image.h"
#include "daemons/policyd/module/installed.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/thread.h"

struct preloaded {
	struct manager *manager;
	struct event *hashed;
	pthread_t thread;
	json_t *modules; /* name -> { signed, hash, digest }; the thread's until it ends; NULL: no check is running */
	json_t *refused; /* the names, as keys */
	bool outdated;   /* the policy changed during the check */
	atomic_bool stopping;
};

static bool table_needs_digest(const struct access_module_table *table, const char *name, bool is_signed)
{
	const struct access_module_entry *end = table->entries + table->count;
	uint32_t class = 0;

	for (const struct access_module_entry *entry = table->entries; entry < end; entry++)
		if (entry->key.kind == OSNC_MODULE_KEY_NAME && !strcmp(entry->key.name, name))
			class = entry->value;
	for (const struct access_module_entry *entry = table->entries; entry < end; entry++) {
		const struct osnc_module_classes *classes = &entry->key.classes;

		if (entry->key.kind == OSNC_MODULE_KEY_LABEL && classes->name == class &&
		    classes->is_signed == is_signed)
			return classes->digest != OSNC_MODULE_ANY_DIGEST;
	}
	return false;
}

/* A line of /proc/modules ends with the module's taints in parentheses; E is a missing or untrusted signature. */
static json_t *modules_read(const struct access_module_table *table)
{
	const bool kernel_verifies = !access("/sys/module/module/parameters/sig_enforce", F_OK);
	FILE *file = fopen("/proc/modules", "re");
	json_t *modules = json_object();
	KEEL_AUTO_FREE char *line = NULL;
	size_t capacity = 0;

	if (!file)
		return modules;
	while (getline(&line, &capacity, file) > 0) {
		const char *taints = strchr(line, '(');
		const bool is_signed = kernel_verifies && !(taints && strchr(taints, 'E'));

		line[strcspn(line, " ")] = '\0';
		json_object_set_new(modules, line,
				    json_pack("{s:b, s:b}", "signed", is_signed, "hash",
					      table_needs_digest(table, line, is_signed)));
	}
	fclose(file);
	return modules;
}

/* In a thread: unpacking a large module would outlast the wait of a process for its label. */
static void *modules_hash(void *arg)
{
	struct preloaded *preloaded = arg;
	json_auto_t *paths = installed_modules();
	const char *name;
	json_t *module;

	json_object_foreach(preloaded->modules, name, module) {
		const char *path = json_string_value(json_object_get(paths, name));
		json_auto_t *facts = json_object();

		if (preloaded->stopping)
			break;
		if (path && json_is_true(json_object_get(module, "hash")) && !image_describe(path, facts))
			json_object_set(module, "digest", json_object_get(facts, "digest"));
	}
	event_active(preloaded->hashed, EV_READ, 0);
	return NULL;
}

static bool module_has_loader(struct access_probe *probe, const struct policy_object *module)
{
	for (const struct policy_group *group = probe->origin->policy->groups; group; group = group->next) {
		struct access_request request = { { ACCESS_DOMAIN, { group->name } }, *module, OSNC_OP_LOAD_MODULE };
		struct access_answer answer;

		for (; group->subject && request.operation <= OSNC_OP_AUTOLOAD; request.operation++)
			if (!access_probe_explain(probe, &request, &answer) && answer.verdict != OSNC_ACCESS_REFUSED &&
			    answer.reason != ACCESS_REASON_BUILT_IN)
				return true;
	}
	return false;
}

static void module_report(struct preloaded *preloaded, const struct policy_object *module)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	policy_object_write(&access_vocabulary, module, &text);
	keel_log(KEEL_LOG_WARNING, "the policy would refuse a module that is loaded", "module",
		 module->facts[ACCESS_MODULE_NAME], NULL);
	record_write(preloaded->manager,
		     json_pack("{s:s, s:s}", "event", "preloaded", "object", keel_buffer_text(&text)));
}

static void modules_decide(struct preloaded *preloaded, json_t *modules)
{
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena = { 0 };
	struct access_probe probe;
	json_t *facts, *refused;
	const char *name;

	if (access_probe_init(&probe, &preloaded->manager->book->engine, &arena)) {
		keel_log(KEEL_LOG_ERROR, "cannot check the loaded modules", "why", strerror(ENOMEM), NULL);
		return;
	}
	refused = json_object();
	json_object_foreach(modules, name, facts) {
		const char *is_signed = json_is_true(json_object_get(facts, "signed")) ? "yes" : "no";
		const char *digest = json_string_value(json_object_get(facts, "digest"));
		const struct policy_object module = { ACCESS_MODULE, { name, digest, is_signed } };

		if (module_has_loader(&probe, &module))
			continue;
		json_object_set_new(refused, name, json_true());
		if (!json_object_get(preloaded->refused, name))
			module_report(preloaded, &module);
	}
	json_decref(preloaded->refused);
	preloaded->refused = refused;
}

static void on_hashed(evutil_socket_t fd, short what, void *arg)
{
	struct preloaded *preloaded = arg;
	json_auto_t *modules = NULL;

	pthread_join(preloaded->thread, NULL);
	modules = keel_take(preloaded->modules);
	if (preloaded->outdated)
		preloaded_check(preloaded);
	else
		modules_decide(preloaded, modules);
}

void preloaded_check(struct preloaded *preloaded)
{
	const struct book *book = preloaded->manager->book;
	int ret;

	preloaded->outdated = preloaded->modules != NULL;
	if (!book || !book->modules.count) {
		json_object_clear(preloaded->refused);
		return;
	}
	if (preloaded->outdated)
		return;
	preloaded->modules = modules_read(&book->modules);
	ret = keel_thread_start(&preloaded->thread, "module-hash", modules_hash, preloaded);
	if (!ret)
		return;
	json_decref(keel_take(preloaded->modules));
	keel_log(KEEL_LOG_ERROR, "cannot check the loaded modules", "why", strerror(-ret), NULL);
}

json_t *preloaded_refused(const struct preloaded *preloaded)
{
	json_t *names = json_array(), *unused;
	const char *name;

	json_object_foreach(preloaded->refused, name, unused)
		json_array_append_new(names, json_string(name));
	return names;
}

int preloaded_start(struct manager *manager, struct preloaded **out)
{
	struct preloaded *preloaded = calloc(1, sizeof(*preloaded));

	if (!preloaded)
		return -ENOMEM;
	preloaded->manager = manager;
	preloaded->refused = json_object();
	preloaded->hashed = event_new(keel_service_base(manager->service), -1, 0, on_hashed, preloaded);
	if (!preloaded->refused || !preloaded->hashed) {
		preloaded_stop(&preloaded);
		return -ENOMEM;
	}
	*out = preloaded;
	preloaded_check(preloaded);
	return 0;
}

void preloaded_stop(struct preloaded **preloaded)
{
	struct preloaded *stopped = keel_take(*preloaded);

	if (!stopped)
		return;
	stopped->stopping = true;
	if (stopped->modules)
		pthread_join(stopped->thread, NULL);
	if (stopped->hashed)
		event_free(stopped->hashed);
	json_decref(stopped->modules);
	json_decref(stopped->refused);
	free(stopped);
}

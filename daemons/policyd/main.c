// SPDX-License-Identifier: GPL-2.0-or-later
/* policyd: the policy that the enforcement manager in the kernel carries out. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/policyd/manager.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/paths.h"
#include "tools/lib/keel/preflight.h"

static int on_check(const struct keel_preflight *check, const void *settings)
{
	const struct policyd_settings *s = settings;
	int ret = manager_check_policy(s, check->error);

	if (!ret)
		ret = keel_preflight_creatable(check, "audit.path", s->audit_path);
	if (!ret && *s->audit_path)
		ret = keel_preflight_creatable(check, "audit.key", s->audit_key);
	return ret;
}

static int on_start(struct keel_service *service, const void *settings, void **state)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct manager *m = calloc(1, sizeof(*m));
	int ret;

	if (!m)
		return -ENOMEM;
	*state = m;
	m->service = service;
	m->settings = settings;
	manager_make_folder(m->settings->control_path);
	manager_make_folder(m->settings->saved_policy);
	if (m->settings->enforce)
		manager_make_folder(m->settings->last_good_policy);
	ret = manager_start(m, &error);
	if (ret) {
		keel_log(KEEL_LOG_ERROR, "cannot start", "why", error.len ? keel_buffer_text(&error) : strerror(-ret),
			 NULL);
		return ret;
	}
	return control_start(m);
}

static int on_reload(struct keel_service *service, const void *settings, const void *old, void *state)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const struct policyd_settings *s = settings;
	struct manager *m = state;
	const int ret = manager_load(m, s->policy, MANAGER_RELOAD, &error);

	if (ret)
		keel_log(KEEL_LOG_ERROR, "policy refused; the previous one stays active", "why",
			 keel_buffer_text(&error), NULL);
	else
		m->settings = settings;
	return ret;
}

static void on_end(struct keel_service *service, void *state)
{
	struct manager *m = state;

	if (!m)
		return;
	control_end(m);
	manager_end(m);
	free(m);
}

static bool on_wants_last_good(const void *settings)
{
	const struct policyd_settings *s = settings;

	return s->enforce && *s->last_good_policy;
}

int main(int argc, char **argv)
{
	struct keel_service_face face = {
		.name = "policyd",
		.summary = "Enforce an access policy on BPF, SPINE extensions and kernel modules.",
		.default_config = OSNC_SYSCONFDIR "/osnc/policyd.conf",
		.last_good_config = "/var/lib/osnc/last-good.conf",
		.wants_last_good = on_wants_last_good,
		.offset_level = offsetof(struct policyd_settings, log_level),
		.check = on_check,
		.start = on_start,
		.reload = on_reload,
		.end = on_end,
	};

	face.settings = policyd_settings_table;
	return keel_service_main(&face, argc, argv);
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/daemon/check.h"

#include <errno.h>
#include <stdio.h>

#include "porcupined/cluster/member/membership/settings.h"
#include "porcupined/jobs/milter_probe.h"
#include "porcupined/keys/identity.h"
#include "porcupined/node/configuration.h"
#include "porcupined/node/hazard.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/secret.h"

static int tls_check(const struct keel_preflight *check, const struct node_settings *s)
{
	KEEL_CLEANUP(tls_free) struct tls *tls = NULL;

	if (!*s->tls_certificate)
		return 0;
	if (!s->tls_self_signed || !keel_preflight_key_pair_is_absent(s->tls_certificate, s->tls_key))
		return identity_read(s, &tls, check->error);
	return keel_preflight_key_pair_creatable(check, "tls.certificate", s->tls_certificate)
		       ?: keel_preflight_key_pair_creatable(check, "tls.key", s->tls_key);
}

static int password_check(const char *setting, const char *path, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_secret_free) struct keel_buffer file = { 0 };
	int ret;

	if (!*path)
		return 0;
	ret = keel_secret_read(path, &file);
	if (!ret && !file.len)
		ret = -ENODATA;
	if (ret) {
		keel_buffer_printf(error, "%s: ", setting);
		keel_secret_explain(path, ret, error);
	}
	return ret;
}

int daemon_check_passwords(const struct node_settings *s, struct keel_buffer *error)
{
	const int ret = password_check("queue.smarthost_password_file", s->smarthost_password_file, error);

	if (ret)
		return ret;
	return password_check("milter.rspamd_password_file", s->milter_rspamd_password_file, error);
}

/* Stored values override the file. A caller who cannot read the store gets the file's warnings. */
static void settings_warn(const struct node_settings *file)
{
	KEEL_CLEANUP(node_configuration_free) struct node_configuration *configuration = NULL;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer ignored = { 0 };
	json_auto_t *stored = NULL, *hazards = NULL;
	json_t *hazard, *value;
	const char *name;
	size_t i;

	if (member_settings_load(file->store_path, &stored, &ignored)) {
		json_decref(stored);
		stored = json_object();
	}
	configuration = node_configuration_new(file, stored, NULL);
	if (!configuration)
		return;
	json_object_foreach(configuration->retired_stored, name, value)
		fprintf(stderr,
			"porcupined: warning: The stored setting %s is retired, and its value does not apply. %s\n",
			name, keel_retired_find(&node_settings_table, name)->sentence);
	hazards = hazards_find(configuration->active);
	json_array_foreach(hazards, i, hazard)
		fprintf(stderr, "porcupined: warning: %s\n", json_string_value(json_object_get(hazard, "text")));
}

int daemon_check(const struct keel_preflight *check, const void *settings)
{
	const struct node_settings *s = settings;
	int ret = daemon_check_passwords(s, check->error);

	settings_warn(s);
	if (!ret)
		ret = tls_check(check, s);
	if (!ret && *s->trace_path)
		ret = keel_preflight_directory(check, "trace.path", s->trace_path);
	if (!ret)
		ret = keel_preflight_directory(check, "store.path", s->store_path);
	return ret ? ret : milters_probe(check, s);
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/central/control.h"

#include <errno.h>
#include <pwd.h>

#include "jvm-broker/broker/broker.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/secret.h"

#define LIBRARY_USES_MAX 20000

struct verb_call {
	const struct broker *broker;
	struct state *state;
	const json_t *request;
	const char *actor;
	json_t *result; /* NULL: the serial number */
	struct keel_buffer error;
};

static bool call_flag(const struct verb_call *call, const char *name)
{
	return json_is_true(json_object_get(call->request, name));
}

static int verb_publish(struct verb_call *call)
{
	return state_publish(call->state, wire_text(call->request, "name"), wire_text(call->request, "text"),
			     call_flag(call, "audit"), call->actor, &call->error);
}

static int verb_published(struct verb_call *call)
{
	call->result = json_deep_copy(call->state->published);
	return 0;
}

static int verb_revoke(struct verb_call *call)
{
	return state_revoke(call->state, wire_text(call->request, "sha256"), wire_text(call->request, "reason"),
			    call->actor, &call->error);
}

static int verb_unrevoke(struct verb_call *call)
{
	return state_unrevoke(call->state, wire_text(call->request, "sha256"), call->actor, &call->error);
}

static int verb_clients(struct verb_call *call)
{
	json_t *list = json_array(), *client;
	const char *id;

	json_object_foreach(call->broker->central->roster.clients, id, client) {
		json_t *copy = json_copy(client);

		json_object_set_new(copy, "status", json_string(roster_status(client)));
		json_object_set_new(copy, "jdk_update",
				    json_string(jdk_index_update(&call->broker->central->jdks, client)));
		json_array_append_new(list, copy);
	}
	call->result = json_pack("{s:I, s:o}", "serial", state_serial(call->state), "clients", list);
	return 0;
}

static int verb_library(struct verb_call *call)
{
	size_t total;
	json_t *uses = roster_find_library(&call->broker->central->roster, wire_text(call->request, "library"),
					   LIBRARY_USES_MAX, &total);

	call->result = json_pack("{s:I, s:o}", "total", (json_int_t)total, "uses", uses);
	return call->result ? 0 : -ENOMEM;
}

static int verb_jdks(struct verb_call *call)
{
	struct central *central = call->broker->central;

	jdk_index_refresh(&central->jdks, central->state.directory);
	call->result = json_pack("{s:o}", "jdks", jdk_index_list(&central->jdks));
	return call->result ? 0 : -ENOMEM;
}

static int verb_audit(struct verb_call *call)
{
	call->result = json_pack("{s:O}", "records", call->broker->central->roster.records);
	return 0;
}

/* The HTTPS certificate lets clients reach a broker whose certificate is self-signed. Its file may hold the key too. */
static json_t *tls_certificate_read(const struct broker_settings *settings)
{
	static const char end_line[] = "-----END CERTIFICATE-----";
	KEEL_CLEANUP(keel_secret_free) struct keel_buffer pem = { 0 };
	const char *begin, *end;

	if (!settings->https_listen || !settings->https_listen[0] || keel_secret_read(settings->tls_certificate, &pem))
		return NULL;
	begin = strstr(keel_buffer_text(&pem) ?: "", "-----BEGIN CERTIFICATE-----");
	end = begin ? strstr(begin, end_line) : NULL;
	return end ? json_sprintf("%.*s%s\n", (int)(end - begin), begin, end_line) : NULL;
}

static int verb_enroll(struct verb_call *call)
{
	const struct keel_buffer *pem = signer_certificate(call->broker->site->signer);

	if (call_flag(call, "renew")) {
		const int ret = state_token_renew(call->state, &call->error);

		if (ret)
			return ret;
		keel_log(KEEL_LOG_NOTICE, "replaced the clients' token", "by", call->actor, NULL);
	}
	call->result = json_pack("{s:i, s:s, s:s%, s:o*}", "format", WIRE_FORMAT, "token",
				 wire_text(call->state->access, "token"), "certificate", (const char *)pem->data,
				 pem->len, "https_certificate", tls_certificate_read(call->broker->settings));
	return call->result ? 0 : -ENOMEM;
}

static int verb_password(struct verb_call *call)
{
	const char *user = wire_text(call->request, "user");
	const bool remove = call_flag(call, "remove");
	char password[WIRE_RANDOM_SIZE];
	const int ret = state_user_set(call->state, user, remove ? NULL : password, &call->error);

	if (ret)
		return ret;
	keel_log(KEEL_LOG_NOTICE, remove ? "removed a console user" : "set a console password", "user", user, "by",
		 call->actor, NULL);
	call->result = json_pack("{s:s*}", "password", remove ? NULL : password);
	return 0;
}

static const struct {
	const char *name;
	int (*run)(struct verb_call *call);
} verbs[] = {
#define X(name, help) { #name, verb_##name },
	CENTRAL_VERBS(X)
#undef X
};

void central_control_run(struct keel_control_call *control, json_t *request, void *arg)
{
	const struct passwd *account = getpwuid(keel_control_uid(control));
	struct verb_call call = { .broker = arg, .request = request };
	struct keel_log_number uid;
	int ret = -ENOSYS;

	if (!call.broker->central) {
		keel_control_fail(control, "central control is off; set central.path and restart the broker");
		return;
	}
	call.state = &call.broker->central->state;
	call.actor = account ? account->pw_name : keel_log_number(&uid, keel_control_uid(control));
	for (size_t i = 0; i < KEEL_COUNT(verbs); i++)
		if (!strcmp(verbs[i].name, wire_text(request, "verb")))
			ret = verbs[i].run(&call);
	if (ret)
		keel_control_fail(control, "%s", call.error.len ? keel_buffer_text(&call.error) : strerror(-ret));
	else
		keel_control_ok(control, call.result ?: json_pack("{s:I}", "serial", state_serial(call.state)));
	keel_buffer_free(&call.error);
}

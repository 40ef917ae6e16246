// SPDX-License-Identifier: GPL-2.0-or-later
/* This node's copy of the records. A member also keeps it in a file, for a start without a majority. */
#include <errno.h>
#include <event2/event.h>
#include <time.h>

#include "porcupined/keys/acme/state.h"
#include "porcupined/node/tls_names.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"

/* Also held for each release of a reference: jansson does not order the last one behind other threads' reads. */
static pthread_mutex_t values_lock = PTHREAD_MUTEX_INITIALIZER;

struct acme_view acme_view_get(struct acme *acme)
{
	struct acme_view view = { .now = time(NULL) };

	pthread_mutex_lock(&values_lock);
	view.settings = json_incref(acme->settings);
	view.records = json_incref(acme->records);
	view.names = json_incref(acme->names);
	view.listen_error = json_incref(acme->listen_error);
	pthread_mutex_unlock(&values_lock);
	if (acme_flag(json_object_get(view.records, ACME_ACCOUNT), "enabled"))
		view.account = json_object_get(view.records, ACME_ACCOUNT);
	return view;
}

void acme_view_put(struct acme_view *view)
{
	pthread_mutex_lock(&values_lock);
	json_decref(view->settings);
	json_decref(view->records);
	json_decref(view->names);
	json_decref(view->listen_error);
	pthread_mutex_unlock(&values_lock);
}

void acme_value_replace(json_t **place, json_t *value)
{
	pthread_mutex_lock(&values_lock);
	json_decref(*place);
	*place = value;
	pthread_mutex_unlock(&values_lock);
}

/* Returns a copy, because the table of TLS names releases it without values_lock. */
static json_t *record_serve(const struct acme_view *view, json_t *record)
{
	json_t *rsa = acme_flag(view->account, "rsa") ? acme_slot(record, ACME_RSA) : NULL;

	return json_pack("{s:o, s:o, s:o*}", "chain", json_deep_copy(json_object_get(record, "chain")), "key",
			 json_deep_copy(json_object_get(record, "key")), "rsa", json_deep_copy(rsa));
}

static void copy_serve(struct acme *acme)
{
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(acme);
	json_auto_t *served = json_object();
	const char *name;
	json_t *record;

	if (json_equal(view.settings, acme->served_settings))
		return;
	json_object_foreach(view.records, name, record)
		if (view.account && json_object_get(record, "chain"))
			json_object_set_new(served, name, record_serve(&view, record));
	/* Clients without SNI are mostly mail servers, which have the host name from an MX record. */
	record = json_object_get(served, acme_text(view.settings, "hostname"));
	if (!record)
		record = json_object_get(served, acme_text(view.settings, "client_host"));
	if (record)
		json_object_set(served, TLS_NAMES_DEFAULT, record);
	if (served && !tls_names_replace(served))
		acme_value_replace(&acme->served_settings, json_incref(view.settings));
}

/* Takes over records. */
static void copy_replace(struct acme *acme, json_t *records)
{
	acme_value_replace(&acme->records, records);
	acme_value_replace(&acme->served_settings, NULL);
	acme->names_stale = true;
	event_active(acme->listen_review, 0, 0);
}

static void copy_save(struct acme *acme)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 600 };
	KEEL_AUTO_FREE char *text = json_dumps(acme->records, JSON_COMPACT);
	int ret = -ENOMEM;

	if (text)
		ret = keel_disk_replace(acme->copy_path, text, strlen(text), true);
	acme->copy_unsaved = ret != 0;
	if (ret)
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot write the copy of the certificates", "path",
				 acme->copy_path, "why", strerror(-ret), NULL);
}

void acme_copy_load(struct acme *acme)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const int ret = keel_disk_read(AT_FDCWD, acme->copy_path, &text);
	json_t *records = json_loadb((const char *)text.data, text.len, 0, NULL);

	if (!records && ret != -ENOENT)
		keel_log(KEEL_LOG_WARNING, "cannot read the copy of the certificates; fetching them from the cluster",
			 "path", acme->copy_path, "why", strerror(ret ? -ret : EBADMSG), NULL);
	/* Without its stamp, the copy is replaced as soon as the store answers, so damage does not last. */
	json_object_set_new(records, ACME_STAMP, json_integer(-1));
	pthread_mutex_lock(&acme->copying);
	copy_replace(acme, records);
	copy_serve(acme);
	pthread_mutex_unlock(&acme->copying);
}

int acme_copy_refresh(struct acme *acme)
{
	json_t *records;
	int ret;

	pthread_mutex_lock(&acme->copying);
	ret = acme_records_fetch(acme->node->mail, acme->records, &records);
	if (records) {
		copy_replace(acme, records);
		acme->copy_unsaved = true;
	}
	if (acme->copy_unsaved && mail_replicated(acme->node->mail))
		copy_save(acme);
	copy_serve(acme);
	pthread_mutex_unlock(&acme->copying);
	if (ret)
		acme->records_stale = true;
	return ret;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/sync/status.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <sys/stat.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/endpoint.h"

#define SOCKET_DIRECTORY "/run/nat64-sync"
#define ANSWER_SECONDS 30
#define JSON_FLAGS (JSON_COMPACT | JSON_REAL_PRECISION(12))

static const struct {
	const char *name, *description;
} sync_counter_rows[] = {
#define X(field, description) { #field, description },
	SYNC_COUNTERS(X)
#undef X
};

static void sync_status_address(const struct given *given, const char *instance, struct keel_buffer *address)
{
	if (given->socket)
		keel_buffer_printf(address, "unix:%s", given->socket);
	else
		keel_buffer_printf(address, "unix:" SOCKET_DIRECTORY "/%s.sock", instance);
}

int sync_status_listen(const struct given *given, const char *instance, int *fd, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer address = { 0 };

	if (!given->socket)
		mkdir(SOCKET_DIRECTORY, 0755); /* a failure shows when the socket is bound */
	sync_status_address(given, instance, &address);
	return address.failed ? address.failed : keel_endpoint_listen(keel_buffer_text(&address), fd, error);
}

void sync_status_write(int fd, const struct sync_status *status)
{
	json_t *object = json_pack("{s:s, s:s, s:s, s:f, s:I}", "instance", status->instance, "state", status->state,
				   "detail", status->detail, "lag_seconds", (double)status->lag_ms / 1000,
				   "backlog_bytes", (json_int_t)status->backlog_bytes);
	KEEL_AUTO_FREE char *text = NULL;

#define X(field, description) json_object_set_new(object, #field, json_integer((json_int_t)status->counters.field));
	SYNC_COUNTERS(X)
#undef X
	text = json_dumps(object, JSON_FLAGS);
	if (text)
		send(fd, text, strlen(text), MSG_DONTWAIT | MSG_NOSIGNAL);
	json_decref(object);
}

static const char *status_get_text(const json_t *status, const char *key)
{
	const char *text = json_string_value(json_object_get(status, key));

	return text ? text : "";
}

static double status_get_number(const json_t *status, const char *key)
{
	return json_number_value(json_object_get(status, key));
}

static void status_print_metric(const json_t *status, const char *name, bool counter, const char *description,
				double value)
{
	const char *suffix = counter ? "_total" : "";

	printf("# HELP osnc_nat64_sync_%s%s %s\n", name, suffix, description);
	printf("# TYPE osnc_nat64_sync_%s%s %s\n", name, suffix, counter ? "counter" : "gauge");
	printf("osnc_nat64_sync_%s%s{instance=\"%s\"} %.15g\n", name, suffix, status_get_text(status, "instance"),
	       value);
}

static void status_print_prometheus(const json_t *status, bool synchronized)
{
	status_print_metric(status, "synchronized", false, "Whether both routers have all sessions.", synchronized);
	status_print_metric(status, "lag_seconds", false, "Time until the peer confirms a change.",
			    status_get_number(status, "lag_seconds"));
	status_print_metric(status, "backlog_bytes", false, "Data that waits to be sent to the peer.",
			    status_get_number(status, "backlog_bytes"));
	for (size_t i = 0; i < KEEL_COUNT(sync_counter_rows); i++)
		status_print_metric(status, sync_counter_rows[i].name, true, sync_counter_rows[i].description,
				    status_get_number(status, sync_counter_rows[i].name));
}

static void status_print_text(const json_t *status)
{
	const char *detail = status_get_text(status, "detail");

	printf("state %s%s%s\n", status_get_text(status, "state"), *detail ? ": " : "", detail);
	printf("lag_seconds %.3f\n", status_get_number(status, "lag_seconds"));
	printf("backlog_bytes %.0f\n", status_get_number(status, "backlog_bytes"));
	for (size_t i = 0; i < KEEL_COUNT(sync_counter_rows); i++)
		printf("%s %.0f\n", sync_counter_rows[i].name, status_get_number(status, sync_counter_rows[i].name));
}

/* Returns the status, or NULL with errno. */
static json_t *status_fetch(const char *address)
{
	const struct timeval limit = { .tv_sec = ANSWER_SECONDS };
	KEEL_AUTO_CLOSE int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct keel_endpoint endpoint;

	errno = ENAMETOOLONG;
	if (keel_endpoint_parse(address, &endpoint) || fd < 0 ||
	    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)) ||
	    connect(fd, &endpoint.address.any, endpoint.len))
		return NULL;
	errno = EBADMSG;
	return json_loadfd(fd, 0, NULL);
}

int sync_status_show(const struct given *given, const char *instance, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer address = { 0 };
	bool synchronized;
	json_t *status;

	sync_status_address(given, instance, &address);
	if (address.failed)
		return address.failed;
	status = status_fetch(keel_buffer_text(&address));
	if (!status) {
		keel_buffer_printf(error, "cannot get the status from %s: %s; is nat64-sync@%s.service running?",
				   keel_buffer_text(&address), strerror(errno), instance);
		return -EIO;
	}
	synchronized = !strcmp(status_get_text(status, "state"), SYNC_SYNCHRONIZED);
	if (given->prometheus) {
		status_print_prometheus(status, synchronized);
	} else if (given->json) {
		json_dumpf(status, stdout, JSON_FLAGS);
		putchar('\n');
	} else {
		status_print_text(status);
	}
	json_decref(status);
	return synchronized || given->prometheus ? 0 : EXIT_FOUND;
}

void sync_status_note(const char *instance)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer address = { 0 };
	const char *state, *detail;
	json_t *status;

	sync_status_address(&(struct given){ 0 }, instance, &address);
	if (address.failed)
		return;
	status = status_fetch(keel_buffer_text(&address));
	if (!status) {
		printf("note: instance %s: a fail-over can lose sessions, because nat64ctl sync does not answer on %s: "
		       "systemctl status nat64-sync@%s\n",
		       instance, keel_buffer_text(&address), instance);
		return;
	}
	state = status_get_text(status, "state");
	detail = status_get_text(status, "detail");
	if (strcmp(state, SYNC_SYNCHRONIZED) != 0)
		printf("note: instance %s: a fail-over can lose sessions, because nat64ctl sync is %s%s%s\n", instance,
		       state, *detail ? ": " : "", detail);
	json_decref(status);
}

// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Creates the devices and extensions that the settings list. An entry is tried once, as soon as its device exists, so
 * spinectl can remove or replace the result. It is tried again after a reload, and when its lower device returns.
 */
#include <errno.h>
#include <event2/event.h>
#include <fcntl.h>
#include <linux/rtnetlink.h>
#include <netlink/socket.h>
#include <unistd.h>

#include "daemons/spined/arguments.h"
#include "daemons/spined/claim.h"
#include "daemons/spined/link.h"
#include "daemons/spined/spined.h"
#include "daemons/spined/stand_in.h"
#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/rtnetlink.h"

#define OBJECT_MAX (64u << 20) /* bytes */

static const char *entry_text(const json_t *entry, const char *member)
{
	return json_string_value(json_object_get(entry, member));
}

/* Returns an array of requests, each with its "line", or NULL with @error. */
static json_t *entries_parse(enum arguments_kind kind, char *const *lines, struct keel_buffer *error)
{
	json_auto_t *entries = json_array();
	const size_t start = error->len;

	for (; lines && *lines; lines++) {
		json_t *entry;

		keel_buffer_printf(error, "restore.%s: \"%s\": ", kind == ARGUMENTS_DEVICE ? "devices" : "extensions",
				   *lines);
		entry = arguments_parse(kind, *lines, error);
		if (!entry)
			return NULL;
		error->len = start;
		json_object_set_new(entry, "line", json_string(*lines));
		json_array_append_new(entries, entry);
	}
	return json_incref(entries);
}

int restore_validate(const struct spined_settings *settings, struct keel_buffer *error)
{
	json_auto_t *devices = entries_parse(ARGUMENTS_DEVICE, settings->restore_devices, error);
	json_auto_t *extensions = devices ? entries_parse(ARGUMENTS_EXTENSION, settings->restore_extensions, error)
					  : NULL;

	return extensions ? 0 : -EINVAL;
}

static bool entry_is_tried(const json_t *entry)
{
	return json_is_true(json_object_get(entry, "tried"));
}

static void entry_wait(json_t *entry, const char *reason)
{
	if (!json_is_false(json_object_get(entry, "tried")))
		keel_log(KEEL_LOG_NOTICE, "restore waits for a device", "entry", entry_text(entry, "line"), "why",
			 reason, NULL);
	json_object_set_new(entry, "tried", json_false());
	json_object_set_new(entry, "failure", json_string(reason));
}

static void entry_finish(json_t *entry, int ret, struct keel_buffer *error)
{
	const char *why = error->len ? keel_buffer_text(error) : strerror(-ret);

	json_object_set_new(entry, "tried", json_true());
	json_object_del(entry, "failure");
	if (!ret)
		return;
	/* The verifier's log need not be UTF-8. */
	if (json_object_set_new(entry, "failure", json_string(why)))
		json_object_set_new(entry, "failure", json_string(strerror(-ret)));
	keel_log(KEEL_LOG_ERROR, "cannot restore", "entry", entry_text(entry, "line"), "why", why, NULL);
}

static bool restore_fails_closed(const struct spined *spined, const char *device)
{
	json_t *extension;
	size_t i;

	json_array_foreach(spined->restore.extensions, i, extension)
		if (!strcmp(entry_text(extension, "device"), device) && stand_in_is_wanted(extension))
			return true;
	return false;
}

/* The @entry may have failed for an option, such as a CPU that is offline. Its filters do not need those. */
static void restore_plain_device(const json_t *entry, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer ignored = { 0 };
	json_auto_t *request =
		json_pack("{s:s, s:s}", "device", entry_text(entry, "device"), "lower", entry_text(entry, "lower"));
	struct link link;

	if (!device_create(request, &link, &ignored))
		keel_buffer_puts(error, "; the device was created without its options, for its filters");
}

static void restore_device(struct spined *spined, json_t *entry)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const uint32_t lower = if_nametoindex(entry_text(entry, "lower"));
	const char *name = entry_text(entry, "device");
	json_t *extension;
	struct link link;
	size_t i;
	int ret;

	if (!lower) {
		entry_wait(entry, "the lower device does not exist");
		return;
	}
	/* a device that went and returned between two passes has a new index */
	if (entry_is_tried(entry) && json_integer_value(json_object_get(entry, "index")) == lower)
		return;
	json_object_set_new(entry, "index", json_integer(lower));
	if (if_nametoindex(name)) {
		ret = link_find(name, &link, &error);
		if (!ret && link.lower != lower) {
			keel_buffer_printf(&error, "%s exists on another lower device", name);
			ret = -EEXIST;
		}
		entry_finish(entry, ret, &error);
		return;
	}
	ret = device_create(entry, &link, &error);
	if (ret && restore_fails_closed(spined, name))
		restore_plain_device(entry, &error);
	entry_finish(entry, ret, &error);
	json_array_foreach(spined->restore.extensions, i, extension)
		if (!strcmp(entry_text(extension, "device"), name))
			json_object_del(extension, "tried");
}

static int request_add_object(json_t *request, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer data = { .limit = OBJECT_MAX };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	KEEL_AUTO_CLOSE int fd = open(entry_text(request, "file"), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	int ret = fd < 0 ? -errno : keel_disk_read_fd(fd, &data);

	if (!ret)
		ret = keel_base64_write(data.data, data.len, &text);
	if (!ret)
		return json_object_set_new(request, "object", json_string(keel_buffer_text(&text))) ? -ENOMEM : 0;
	keel_buffer_printf(error, "cannot read %s: %s", entry_text(request, "file"), strerror(-ret));
	return ret;
}

static void restore_continue(struct spined *spined);

static void restore_on_closed(int ret, json_t *result, struct keel_buffer *error, void *arg)
{
	struct spined *spined = arg;
	json_auto_t *entry = spined->restore.loading;

	spined->restore.loading = NULL;
	if (ret)
		keel_log(KEEL_LOG_ERROR, "cannot install a stand-in; the entry's packets pass", "entry",
			 entry_text(entry, "line"), "why", keel_buffer_text(error), NULL);
	else
		keel_log(KEEL_LOG_WARNING, "a stand-in drops the entry's packets", "entry", entry_text(entry, "line"),
			 "name", entry_text(result, "name"), NULL);
	json_decref(result);
	restore_continue(spined);
}

/* Returns whether the installation of a stand-in for the failed @entry was started, whose end continues the pass. */
static bool restore_close(struct spined *spined, json_t *entry)
{
	const struct install_caller caller = { .base = spined->restore.base, .done = restore_on_closed, .arg = spined };
	json_auto_t *request = stand_in_request(&spined->kernel, spined->restore.extensions, entry);

	if (!request)
		return false;
	spined->restore.loading = json_incref(entry);
	install_start(spined, request, &caller);
	return true;
}

static void restore_on_installed(int ret, json_t *result, struct keel_buffer *error, void *arg)
{
	struct spined *spined = arg;
	json_auto_t *entry = spined->restore.loading;
	const char *name = entry_text(result, "name");

	spined->restore.loading = NULL;
	if (!ret)
		claim_record(entry, name);
	else if (name)
		ret = claim_existing(&spined->kernel, spined->restore.extensions, entry, name, error);
	json_decref(result);
	if (ret == -ECANCELED && !spined->restore.extensions) /* spined is stopping */
		return;
	if (ret == -ENODEV) /* one that a binding names */
		entry_wait(entry, keel_buffer_text(error));
	else
		entry_finish(entry, ret, error);
	if (!json_object_get(entry, "failure") || !restore_close(spined, entry))
		restore_continue(spined);
}

/* Returns whether an installation was started, whose end continues the pass. */
static bool restore_extension(struct spined *spined, json_t *entry)
{
	const struct install_caller caller = {
		.restores = true, .base = spined->restore.base, .done = restore_on_installed, .arg = spined
	};
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	json_auto_t *request = NULL;
	int ret;

	if (entry_is_tried(entry))
		return false;
	if (!if_nametoindex(entry_text(entry, "device"))) {
		entry_wait(entry, "the spine device does not exist");
		return false;
	}
	request = json_copy(entry);
	ret = request ? request_add_object(request, &error) : -ENOMEM;
	if (ret) {
		entry_finish(entry, ret, &error);
		return restore_close(spined, entry);
	}
	spined->restore.loading = json_incref(entry);
	install_start(spined, request, &caller);
	return true;
}

json_t *restore_failures(const struct spined *spined)
{
	const json_t *lists[] = { spined->restore.devices, spined->restore.extensions };
	json_t *failures = json_array(), *entry;
	size_t i;

	for (size_t list = 0; list < KEEL_COUNT(lists); list++)
		json_array_foreach(lists[list], i, entry)
			if (json_object_get(entry, "failure"))
				json_array_append_new(failures,
						      json_pack("{s:s, s:s}", "entry", entry_text(entry, "line"), "why",
								entry_text(entry, "failure")));
	return failures;
}

static void restore_finish_pass(struct spined *spined)
{
	json_auto_t *failures = restore_failures(spined);

	if (!spined->restore.extensions) /* spined is stopping, and its stand-ins stay */
		return;
	stand_in_prune(&spined->kernel, spined->restore.extensions);
	if (json_array_size(failures) != spined->restore.failures)
		keel_service_status(spined->service, "restore entries that are not in place: %zu",
				    json_array_size(failures));
	spined->restore.failures = json_array_size(failures);
}

/* One extension at a time: equal priorities run in the order of installation, and bindings name earlier entries. */
static void restore_continue(struct spined *spined)
{
	json_t *entry;
	size_t i;

	while (spined->restore.again || spined->restore.next < json_array_size(spined->restore.extensions)) {
		if (spined->restore.again) {
			spined->restore.again = false;
			spined->restore.next = 0;
			json_array_foreach(spined->restore.devices, i, entry)
				restore_device(spined, entry);
		} else if (restore_extension(spined,
					     json_array_get(spined->restore.extensions, spined->restore.next++))) {
			return;
		}
	}
	restore_finish_pass(spined);
}

void restore_settle(struct spined *spined)
{
	spined->restore.again = true;
	if (!spined->restore.loading)
		restore_continue(spined);
}

static bool restore_has_lowers(const struct spined *spined)
{
	json_t *entry;
	size_t i;

	json_array_foreach(spined->restore.devices, i, entry)
		if (!if_nametoindex(entry_text(entry, "lower")))
			return false;
	return true;
}

static void restore_on_link(evutil_socket_t fd, short what, void *arg)
{
	struct spined *spined = arg;
	char ignored[8192];

	while (recv(fd, ignored, sizeof(ignored), MSG_DONTWAIT) >= 0 || errno == ENOBUFS)
		;
	if (restore_has_lowers(spined))
		event_base_loopbreak(spined->restore.base);
}

/* At boot udev may still be creating or renaming the devices, and the network is configured once spined has started. */
static void restore_await_lowers(struct spined *spined)
{
	const struct timeval limit = { .tv_sec = (time_t)spined->settings->device_wait_seconds };
	struct nl_sock *socket = limit.tv_sec ? keel_rtnetlink_open() : NULL;
	struct event_base *base = event_base_new();
	struct event *event = NULL;

	if (!base) {
		nl_socket_free(socket);
		return;
	}
	spined->restore.base = base;
	if (socket && !nl_socket_add_membership(socket, RTNLGRP_LINK) && !restore_has_lowers(spined))
		event = event_new(base, nl_socket_get_fd(socket), EV_READ | EV_PERSIST, restore_on_link, spined);
	if (event) {
		keel_log(KEEL_LOG_NOTICE, "the start waits for lower devices", "seconds", KEEL_N(limit.tv_sec), NULL);
		if (!event_add(event, NULL) && !event_base_loopexit(base, &limit))
			event_base_dispatch(base);
		event_free(event);
	}
	nl_socket_free(socket);
	event_base_free(base);
}

void restore_start(struct spined *spined, bool wait)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct event_base *base = wait ? event_base_new() : NULL;

	restore_stop(spined);
	spined->restore.devices = entries_parse(ARGUMENTS_DEVICE, spined->settings->restore_devices, &error);
	spined->restore.extensions = entries_parse(ARGUMENTS_EXTENSION, spined->settings->restore_extensions, &error);
	if (wait)
		restore_await_lowers(spined);
	spined->restore.base = base ? base : spined->base;
	restore_settle(spined);
	if (!base)
		return;
	event_base_dispatch(base);
	event_base_free(base);
	spined->restore.base = spined->base;
}

void restore_stop(struct spined *spined)
{
	json_decref(keel_take(spined->restore.devices));
	json_decref(keel_take(spined->restore.extensions));
}

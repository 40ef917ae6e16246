// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <grp.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemons/spined/bypass.h"
#include "daemons/spined/entry.h"
#include "daemons/spined/explain.h"
#include "daemons/spined/metrics.h"
#include "daemons/spined/options.h"
#include "daemons/spined/retention.h"
#include "daemons/spined/spined.h"
#include "daemons/spined/traffic.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

/* ---- answers --------------------------------------------------------------------------------------------------- */

/* Ends the call: with result, or with what went wrong. */
static void answer(struct keel_control_call *call, int ret, json_t *result, struct keel_buffer *error)
{
	if (!ret) {
		keel_control_ok(call, result);
		return;
	}
	json_decref(result);
	keel_control_fail(call, "%s", error->len ? keel_buffer_text(error) : strerror(-ret));
}

static const char *word(const json_t *request, const char *name)
{
	const char *text = json_string_value(json_object_get(request, name));

	return text ? text : "";
}

/* What changes the machine itself is root's. */
static bool is_root(struct keel_control_call *call)
{
	if (!keel_control_uid(call))
		return true;
	keel_control_fail(call, "permission denied: this command needs root");
	return false;
}

/* ---- devices --------------------------------------------------------------------------------------------------- */

static void device_add(struct keel_control_call *call, json_t *request, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct link link;
	int ret;

	if (!is_root(call))
		return;
	ret = device_create(request, &link, &error);
	answer(call, ret, ret ? NULL : json_pack("{s:o}", "warnings", device_warnings(&link)), &error);
}

static void device_remove(struct keel_control_call *call, json_t *request, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };

	if (is_root(call))
		answer(call, device_destroy(word(request, "device"), &error), NULL, &error);
}

static int note_device(const struct link *link, void *arg)
{
	const bool generic = link->stack & OSNC_SPINE_STACK_GENERIC_XDP;
	char lower[IF_NAMESIZE] = "";
	json_t *device;

	if (!link->elsewhere)
		if_indextoname(link->lower, lower);
	device = json_pack("{s:s, s:s, s:b, s:b, s:i, s:i, s:s, s:o}", "device", link->name, "lower", lower, "up",
			   link->up, "attached", entry_is_attached(link), "extensions", (int)link->count, "limit",
			   (int)link->limit, "mode", generic ? "generic" : "native", "warnings", device_warnings(link));
	if (link->has_idle_program)
		json_object_set_new(device, "idle_program", json_true());
	if (link->cpu >= 0)
		json_object_set_new(device, "cpu", json_integer(link->cpu));
	return json_array_append_new(arg, device) ? -ENOMEM : 0;
}

static void device_list(struct keel_control_call *call, json_t *request, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error;
	json_t *devices = json_array();
	int ret;

	keel_buffer_init(&error, 0);
	ret = link_each(note_device, devices, &error);
	answer(call, ret, json_pack("{s:o}", "devices", devices), &error);
}

/* ---- extensions ------------------------------------------------------------------------------------------------ */

/* Those that the request means: of its device and name, where given. A member sees his own only. */
int control_find(struct spined *spined, uid_t uid, const json_t *request, json_t **out, struct keel_buffer *error)
{
	const char *device = word(request, "device"), *name = word(request, "name");
	json_t *all, *extension;
	struct link link = { .index = 0 };
	int ret = *device ? link_find(device, &link, error) : 0;
	size_t i;

	if (!ret)
		ret = kernel_extensions(&spined->kernel, link.index, &all, error);
	if (ret)
		return ret;
	*out = json_array();
	json_array_foreach(all, i, extension)
		if ((!*name || !strcmp(word(extension, "name"), name)) &&
		    (!uid || json_integer_value(json_object_get(extension, "owner")) == uid))
			json_array_append(*out, extension);
	json_decref(all);
	if (!*name || json_array_size(*out))
		return 0;
	json_decref(keel_take(*out));
	keel_buffer_printf(error, "extension %s not found", name);
	return -ENOENT;
}

static void list(struct keel_control_call *call, json_t *request, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error;
	json_t *found = NULL;
	int ret;

	keel_buffer_init(&error, 0);
	ret = control_find(arg, keel_control_uid(call), request, &found, &error);
	answer(call, ret, ret ? NULL : json_pack("{s:o}", "extensions", found), &error);
}

static bool is_same(const json_t *one, const json_t *other, const char *member)
{
	return json_equal(json_object_get(one, member), json_object_get(other, member));
}

static bool is_owned(const json_t *endpoint, const json_t *extensions)
{
	json_t *extension, *handle;
	size_t i, j;

	json_array_foreach(extensions, i, extension)
		json_array_foreach(json_object_get(extension, "handles"), j, handle)
			if (json_object_get(handle, "own") && is_same(extension, endpoint, "device") &&
			    is_same(handle, endpoint, "endpoint"))
				return true;
	return false;
}

/* Leaves those of a member's extensions. */
static int keep_own(struct spined *spined, uid_t uid, json_t *endpoints, struct keel_buffer *error)
{
	json_t *extensions = NULL;
	const int ret = control_find(spined, uid, NULL, &extensions, error);

	for (size_t i = json_array_size(endpoints); i--;)
		if (!is_owned(json_array_get(endpoints, i), extensions))
			json_array_remove(endpoints, i);
	json_decref(extensions);
	return ret;
}

static void list_endpoints(struct keel_control_call *call, json_t *request, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error;
	struct link link = { .index = 0 };
	struct spined *spined = arg;
	json_t *found = NULL;
	int ret;

	keel_buffer_init(&error, 0);
	ret = *word(request, "device") ? link_find(word(request, "device"), &link, &error) : 0;
	if (!ret)
		ret = kernel_endpoints(&spined->kernel, link.index, &found, &error);
	if (!ret && keel_control_uid(call))
		ret = keep_own(spined, keel_control_uid(call), found, &error);
	answer(call, ret, json_pack("{s:o?}", "endpoints", found), &error);
}

static void remove_one(struct keel_control_call *call, json_t *request, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error;
	const uid_t uid = keel_control_uid(call);
	struct spined *spined = arg;
	json_auto_t *warnings = json_array();
	json_t *found = NULL, *owner = NULL;
	struct link link;
	int ret;

	keel_buffer_init(&error, 0);
	ret = link_find(word(request, "device"), &link, &error);
	if (!ret && !*word(request, "name")) {
		keel_buffer_puts(&error, "the extension's name is missing");
		ret = -EINVAL;
	}
	if (!ret)
		ret = control_find(spined, uid, request, &found, &error);
	if (!ret)
		owner = json_object_get(json_array_get(found, 0), "owner");
	if (!ret)
		ret = kernel_remove(&spined->kernel, link.index, word(request, "name"),
				    (uint32_t)json_integer_value(owner), &error);
	if (!ret)
		keel_log(KEEL_LOG_INFO, "extension removed", "device", link.name, "name", word(request, "name"), NULL);
	if (!ret) {
		device_warn_displaced(&link, word(request, "name"), warnings);
		routers_settle(spined);
		retention_prune(&spined->kernel);
	}
	json_decref(found);
	answer(call, ret, json_array_size(warnings) ? json_pack("{s:O}", "warnings", warnings) : NULL, &error);
}

/* The device's warnings, if the extension has replied to packets; otherwise NULL. */
static json_t *explain_losses(const json_t *extension)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct link link;

	if (!json_integer_value(json_object_get(json_object_get(extension, "counters"), "replied")) ||
	    link_find(word(extension, "device"), &link, &error) || !(link.stack & OSNC_SPINE_STACK_PEER_NO_NAPI))
		return NULL;
	return device_warnings(&link);
}

static void explain_index(const json_t *extension, struct keel_buffer *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	json_auto_t *warning = NULL;
	struct link link;

	/* A stock loader's program always has this name. */
	if (strcmp(word(extension, "name"), "xdp") != 0 || link_find(word(extension, "device"), &link, &error))
		return;
	warning = bypass_index_warning(&link);
	if (warning)
		keel_buffer_printf(out, "; %s", json_string_value(warning));
}

/* Returns whether the extension cannot run whatever its own state is, and then appends the reason. */
static bool explain_obstacle(const struct spined *spined, const json_t *extension, struct keel_buffer *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct link_lower lower;
	struct link link;

	if (json_object_get(extension, "barred")) {
		keel_buffer_puts(out, "not running: the access policy does not allow it on this device, and packets "
				      "bypass it");
		return true;
	}
	/* no watch: spined is stopping, and must not attach again */
	if (!traffic_is_handled(extension) || !spined->watch || link_find(word(extension, "device"), &link, &error))
		return false;
	if (link.elsewhere)
		return false;
	bypass_check(false, &error);
	if (bypass_reason(&link))
		keel_buffer_printf(out, "not running: packets bypass SPINE: %s", bypass_reason(&link));
	else if (!link_query_lower(&link, &lower, &error) && !lower.up)
		keel_buffer_printf(out, "not running for packets: the lower device %s is down", lower.name);
	else if (!strcmp(word(extension, "confine"), "none"))
		keel_buffer_puts(out, "not running for packets: tenant.traffic grants its owner none");
	return out->len;
}

/* Adds the options that a replacement would keep, and for a stand-in the file that it stands for. */
static void explain_note(struct spined *spined, const json_t *extension, json_t *result)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	json_auto_t *note = kernel_note(&spined->kernel, extension);

	options_format(note, &text);
	if (text.len)
		json_object_set_new(result, "options", json_string(keel_buffer_text(&text) + 1));
	json_object_set(result, "stand_in", json_object_get(note, "stand_in"));
}

static void explain(struct keel_control_call *call, json_t *request, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer said, error;
	const uid_t uid = keel_control_uid(call);
	struct spined *spined = arg;
	json_t *found = NULL, *result = json_object();
	int ret;

	keel_buffer_init(&said, 0);
	keel_buffer_init(&error, 0);
	ret = control_find(spined, uid, request, &found, &error);
	if (!ret) {
		if (!explain_obstacle(spined, json_array_get(found, 0), &said))
			explain_extension(json_array_get(found, 0), &said);
		explain_index(json_array_get(found, 0), &said);
		json_object_set_new(result, "now", json_string(keel_buffer_text(&said)));
		explain_note(spined, json_array_get(found, 0), result);
		json_object_set_new(result, "left_to_host", routers_explain(spined, json_array_get(found, 0)));
		json_object_set_new(result, "warnings", explain_losses(json_array_get(found, 0)));
	}
	for (unsigned i = spined->refusals; i && i + REFUSALS_KEPT > spined->refusals; i--) {
		const struct refused *refused = &spined->refused[(i - 1) % REFUSALS_KEPT];

		if (strcmp(refused->device, word(request, "device")) || strcmp(refused->name, word(request, "name")) ||
		    (uid && uid != refused->owner))
			continue;
		json_object_set_new(result, "refused", json_string(refused->why));
		ret = 0;
		break;
	}
	json_decref(found);
	answer(call, ret, result, &error);
}

/* Checks first, because the poll may be two seconds old. */
static int status_add_bypasses(struct spined *spined, json_t *status, struct keel_buffer *error)
{
	/* no watch: spined is stopping, and must not attach again */
	int ret = spined->watch ? bypass_check(false, error) : 0;

	if (!ret)
		ret = bypass_check_maps(&spined->kernel, error);
	bypass_describe(status);
	return ret;
}

static void metrics(struct keel_control_call *call, json_t *request, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error, text;
	struct spined *spined = arg;
	json_auto_t *status = json_object();
	json_t *all;
	int ret;

	keel_buffer_init(&error, 0);
	keel_buffer_init(&text, 0);
	ret = status_add_bypasses(spined, status, &error);
	if (!ret)
		ret = control_find(spined, keel_control_uid(call), NULL, &all, &error);
	if (!ret) {
		ret = metrics_write(all, status, &text);
		json_decref(all);
	}
	answer(call, ret, ret ? NULL : json_pack("{s:s}", "text", keel_buffer_text(&text)), &error);
}

/* ---- the daemon ------------------------------------------------------------------------------------------------ */

static void status(struct keel_control_call *call, json_t *request, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct spined *spined = arg;
	json_t *result = json_pack("{s:i, s:s, s:i}", "pid", (int)getpid(), "version", OSNC_VERSION, "refused",
				   (int)spined->refusals);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer retired = { 0 };

	if (keel_retired_describe(&spined_settings_table, spined->settings, &retired))
		json_object_set_new(result, "retired", json_string(keel_buffer_text(&retired)));
	/* the entries can hold keys */
	if (!keel_control_uid(call))
		json_object_set_new(result, "not_restored", restore_failures(spined));
	answer(call, status_add_bypasses(spined, result, &error), result, &error);
}

/* Unlike the end of the daemon alone, this takes SPINE off the packets' way: the module can be unloaded then. */
static void stop(struct keel_control_call *call, json_t *request, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error;
	struct spined *spined = arg;
	int ret;

	keel_buffer_init(&error, 0);
	if (!is_root(call))
		return;
	if (entry_unlock_all(&error)) {
		keel_control_fail(call, "%s", keel_buffer_text(&error));
		watch_settle(false, &error);
		return;
	}
	restore_stop(spined);
	watch_stop(spined);
	ret = entry_keep(NULL, 0, &error);
	answer(call, ret, json_pack("{s:i}", "pid", (int)getpid()), &error);
	keel_service_stop(spined->service);
}

static const struct keel_control_verb verbs[] = {
	{ "status", status, "Show the daemon's version and status." },
	{ "device add", device_add, "device, lower[, limit][, port][, cpu]: creates a device." },
	{ "device remove", device_remove, "device: removes a device and its extensions." },
	{ "device list", device_list, "Lists the devices of this network namespace." },
	{ "install", install_run,
	  "device, object[, name, priority, rate, burst, tick, on_failure, owner, match, "
	  "program, set, bindings]: installs an extension." },
	{ "replace", install_run, "Arguments as for install[, reset, discard_maps]: replaces an extension." },
	{ "remove", remove_one, "device, name: removes an extension." },
	{ "list", list, "[device, name]: extensions with handlers, handles and counters." },
	{ "endpoints", list_endpoints, "[device]: Active Message endpoints and their counters." },
	{ "explain", explain, "device, name: an extension's state, or the reason for its last refusal." },
	{ "map list", map_list_run, "device, name: the maps of an extension." },
	{ "map open", map_open_run, "device, name, map: opens a channel to a map, for libspine." },
	{ "endpoint open", relay_open_run, "device, endpoint, key: opens a channel for packets, for libspine." },
	{ "metrics", metrics, "Print all counters in Prometheus text format." },
	{ "stop", stop, "Detaches SPINE from all devices and stops spined." },
};

/* A failure leaves the tenants without host programs, which is no reason to leave root's filters out. */
static void control_share_device(gid_t group)
{
	static const char path[] = "/dev/" OSNC_SPINE_DOOR;

	if (chown(path, (uid_t)-1, group) || chmod(path, 0660))
		keel_log(KEEL_LOG_ERROR, "cannot give the character device to control.group", "path", path, "why",
			 strerror(errno), NULL);
}

int control_start(struct spined *spined, struct keel_buffer *error)
{
	const char *path = spined->settings->control_path, *name = spined->settings->control_group;
	const int inherited = keel_service_inherited(spined->service, "control", 0);
	const struct group *group = *name ? getgrnam(name) : NULL;
	int ret;

	if (*name && !group) {
		keel_buffer_printf(error, "control.group: group %s not found", name);
		return -ENOENT;
	}
	if (group && spined->settings->tenant_device)
		control_share_device(group->gr_gid);
	ret = keel_control_new(spined->base, path, inherited >= 0 ? dup(inherited) : -1,
			       group ? group->gr_gid : (gid_t)-1, verbs, KEEL_COUNT(verbs), spined, &spined->control);
	if (ret)
		keel_buffer_printf(error, "%s: %s", path, strerror(-ret));
	return ret;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/order.h"

#include <errno.h>
#include <string.h>

#include "daemons/spined/loan.h"
#include "daemons/spined/maps.h"
#include "daemons/spined/options.h"
#include "daemons/spined/traffic.h"

int order_read_number(const json_t *request, const char *name, uint32_t least, uint32_t *out, struct keel_buffer *error)
{
	const json_t *value = json_object_get(request, name);

	if (!value)
		return 0;
	if (!json_is_integer(value) || json_integer_value(value) < least || json_integer_value(value) > UINT32_MAX) {
		keel_buffer_printf(error, "%s must be an integer from %u to 4294967295", name, least);
		return -EINVAL;
	}
	*out = (uint32_t)json_integer_value(value);
	return 0;
}

int order_check_tenant(const struct order *order, const struct kernel_wish *wish, struct keel_buffer *error)
{
	const struct spined_settings *s = order->spined->settings;
	json_t *all, *extension;
	size_t i, n = 0;
	int ret;

	if (!order->owner)
		return 0;
	if (wish->priority < s->tenant_priority || wish->rate > s->tenant_rate || wish->burst > s->tenant_burst) {
		keel_buffer_printf(error,
				   "tenant limits exceeded: priority must be at least %llu, rate at most %llu and "
				   "burst at most %llu",
				   (unsigned long long)s->tenant_priority, (unsigned long long)s->tenant_rate,
				   (unsigned long long)s->tenant_burst);
		return -EPERM;
	}
	for (i = 0; i < wish->bindings; i++) {
		if (wish->binding[i].import->object != OSNC_SPINE_OBJECT_PEER)
			continue;
		keel_buffer_printf(error, "%s: only root can bind a device", wish->binding[i].import->name);
		return -EPERM;
	}
	ret = kernel_extensions(&order->spined->kernel, wish->device, &all, error);
	if (ret)
		return ret;
	json_array_foreach(all, i, extension)
		n += json_integer_value(json_object_get(extension, "owner")) == order->owner;
	json_decref(all);
	if (!wish->replace && n >= s->tenant_extensions) {
		keel_buffer_printf(error,
				   "you already have %zu extensions on this device, the limit (tenant.extensions)", n);
		return -EPERM;
	}
	return 0;
}

/* Unless it asks otherwise, an extension of root behaves like a plain XDP program: no budget, and aborting drops. */
static int wish_set_failure_mode(const struct order *order, struct kernel_wish *wish, struct keel_buffer *error)
{
	const json_t *mode = json_object_get(order->request, "on_failure");

	if (!order->owner && !wish->rate) {
		wish->rate = OSNC_SPINE_RATE_MAX;
		wish->burst = wish->burst ? wish->burst : UINT32_MAX;
	}
	/* a module that does not report the host stack does not know the flags either */
	if (!order->owner && order->device.stack != LINK_STACK_UNKNOWN)
		wish->flags = OSNC_SPINE_FLAG_ABORT_DROPS;
	if (!mode || !kernel_failure_mode_parse(json_string_value(mode), &wish->flags))
		return 0;
	keel_buffer_puts(error, "the failure mode must be pass, xdp or drop");
	return -EINVAL;
}

static int wish_set_match(const struct order *order, const struct manifest *manifest, struct kernel_wish *wish,
			  struct keel_buffer *error)
{
	const json_t *match = json_object_get(order->request, "match");

	if (match)
		return match_list_parse(&wish->match, json_is_string(match) ? json_string_value(match) : "", error);
	wish->match = manifest->match;
	return 0;
}

int order_confine(const struct order *order, struct kernel_wish *wish, struct keel_buffer *error)
{
	const struct spined_settings *settings = order->spined->settings;
	bool sees_packets = false;
	int ret;

	for (size_t i = 0; i < wish->handlers; i++)
		sees_packets |= wish->handler[i].event == OSNC_SPINE_ON_PACKET;
	if (!order->owner || !sees_packets)
		return 0;
	ret = traffic_lookup(settings, order->owner, &wish->confine, error);
	if (ret || wish->confine.count)
		return ret;
	keel_buffer_printf(error,
			   "user %u has been granted no traffic; root can add an entry such as "
			   "\"%u: udp port 5000-5999\" to tenant.traffic in spined.conf",
			   order->owner, order->owner);
	return -EPERM;
}

int order_read_wish(const struct order *order, const struct manifest *manifest, struct kernel_wish *wish,
		    struct keel_buffer *error)
{
	const struct spined_settings *s = order->spined->settings;
	const json_t *request = order->request;
	const char *name = json_string_value(json_object_get(request, "name"));
	int ret;

	wish->device = order->device.index;
	wish->owner = order->owner;
	wish->replace = order->replace;
	wish->name = name ? name : manifest->name;
	wish->priority = manifest->priority;
	wish->rate = manifest->rate;
	wish->burst = manifest->burst;
	wish->tick = manifest->tick;
	wish->exports = manifest->exports;
	wish->share = manifest->share;
	wish->shares = manifest->shares;
	if (order->owner) {
		if (wish->priority < s->tenant_priority)
			wish->priority = (uint32_t)s->tenant_priority;
		wish->rate = wish->rate ? wish->rate : OSNC_SPINE_RATE_DEFAULT;
		wish->burst = wish->burst ? wish->burst : OSNC_SPINE_BURST_DEFAULT;
		if (wish->rate > s->tenant_rate)
			wish->rate = (uint32_t)s->tenant_rate;
		if (wish->burst > s->tenant_burst)
			wish->burst = (uint32_t)s->tenant_burst;
	}
	if (!*wish->name) {
		keel_buffer_puts(error, "the object has no extension name; give one with --name");
		return -EINVAL;
	}
	/* The kernel checks the characters, but netlink refuses a long name first, and without this reason. */
	if (strlen(wish->name) >= OSNC_SPINE_NAME_MAX) {
		keel_buffer_puts(error, MANIFEST_NAME_RULE);
		return -EINVAL;
	}
	ret = order_read_number(request, "priority", 0, &wish->priority, error);
	if (!ret)
		ret = order_read_number(request, "rate", 1, &wish->rate, error);
	if (!ret)
		ret = order_read_number(request, "burst", 1, &wish->burst, error);
	if (!ret)
		ret = order_read_number(request, "tick", 1, &wish->tick, error);
	if (!ret)
		ret = wish_set_match(order, manifest, wish, error);
	return ret ? ret : wish_set_failure_mode(order, wish, error);
}

static bool manifest_has_import(const struct manifest *manifest, const char *name)
{
	for (size_t i = 0; i < manifest->imports; i++)
		if (!strcmp(manifest->import[i].name, name))
			return true;
	return false;
}

void order_prune_bindings(struct order *order, const struct manifest *manifest)
{
	const char *name;
	json_t *value;

	json_object_foreach(json_object_get(order->kept, "bindings"), name, value) {
		if (manifest_has_import(manifest, name))
			continue;
		json_object_del(json_object_get(order->request, "bindings"), name);
		json_array_append_new(order->warnings,
				      json_sprintf("the new object has no import %s; its binding is dropped", name));
	}
}

int order_bind(const struct manifest *manifest, const json_t *words, struct binding *binding, size_t *n,
	       struct keel_buffer *error)
{
	const char *name;
	json_t *value;
	int ret = 0;
	size_t i;

	json_object_foreach((json_t *)(uintptr_t)words, name, value) {
		if (loan_name(name))
			continue;
		if (!manifest_has_import(manifest, name) || !json_is_string(value)) {
			keel_buffer_printf(error, "the extension has no import named %s", name);
			return -EINVAL;
		}
	}
	for (i = 0; i < manifest->imports && !ret; i++) {
		const struct manifest_import *import = &manifest->import[i];
		const char *text = json_string_value(json_object_get(words, import->name));

		if (text || !import->optional)
			ret = binding_read(import, text, &binding[(*n)++], error);
	}
	return ret;
}

/* Whether the installer has bound a handle of the extension to something that has no default. */
static bool extension_has_bindings(const json_t *extension)
{
	json_t *handle;
	size_t i;

	json_array_foreach(json_object_get(extension, "handles"), i, handle)
		if (!json_object_get(handle, "own") && !json_object_get(handle, "region"))
			return true;
	return false;
}

static void order_keep_options(struct order *order, const json_t *old, json_t *stored)
{
	json_auto_t *note = stored ? json_incref(stored) : options_recover(old);
	json_auto_t *merged = NULL;

	order->kept = options_select(note, order->request, order->caller.uid);
	merged = json_deep_copy(order->kept);
	json_object_update_recursive(merged, order->request);
	json_object_update(order->request, merged);
	if (!json_object_get(order->kept, "bindings") && extension_has_bindings(old))
		json_array_append_new(order->warnings,
				      json_string("only the bindings given now apply: the earlier ones were another "
						  "user's, or were not recorded"));
}

/* The successor of a map that cannot be opened would start empty. */
static int order_open_maps(struct order *order, const json_t *old, struct object_map *map, size_t *n,
			   struct keel_buffer *error)
{
	const int ret = maps_open_all(old, map, n);
	const char *why = maps_explain_missing(ret);

	if (!ret)
		return 0;
	if (json_is_true(json_object_get(order->request, "discard_maps"))) {
		json_array_append_new(order->warnings,
				      json_sprintf("the entries of some maps are not kept: cannot open them: %s", why));
		return 0;
	}
	keel_buffer_printf(error,
			   "cannot open all maps of the running extension: %s; --discard-maps replaces the extension "
			   "without their entries",
			   why);
	return ret;
}

int order_inherit(struct order *order, struct object_map *map, size_t *n, struct keel_buffer *error)
{
	const char *name = json_string_value(json_object_get(order->request, "name"));
	json_t *extension, *old = NULL;
	json_auto_t *all = NULL, *note = NULL;
	uint32_t owner;
	size_t i;
	int ret;

	if (!name) {
		keel_buffer_puts(error, "the name of the extension to replace is missing");
		return -EINVAL;
	}
	ret = kernel_extensions(&order->spined->kernel, order->device.index, &all, error);
	if (ret)
		return ret;
	json_array_foreach(all, i, extension)
		if (!strcmp(json_string_value(json_object_get(extension, "name")), name))
			old = extension;
	if (!old) {
		keel_buffer_printf(error, "%s: the extension to replace does not exist", name);
		return -ENOENT;
	}
	owner = (uint32_t)json_integer_value(json_object_get(old, "owner"));
	if (!order->caller.uid && !json_object_get(order->request, "owner"))
		order->owner = owner;
	if (order->owner != owner) {
		keel_buffer_printf(error, "%s: the extension belongs to another owner", name);
		return -EPERM;
	}
	ret = order_open_maps(order, old, map, n, error);
	if (ret)
		return ret;
	note = kernel_note(&order->spined->kernel, old);
	maps_restore_names(map, *n, note);
	memcpy(order->old, map, *n * sizeof(*map));
	if (!json_is_true(json_object_get(order->request, "reset")))
		order_keep_options(order, old, note);
	return 0;
}

static bool order_replaces(const struct order *order, const json_t *extension)
{
	return json_equal(json_object_get(extension, "name"), json_object_get(order->request, "name")) &&
	       !strcmp(json_string_value(json_object_get(extension, "device")) ?: "", order->device.name);
}

static bool map_is_shared(const struct order *order, const json_t *extensions, uint32_t id)
{
	json_t *extension;
	size_t i;

	json_array_foreach(extensions, i, extension)
		if (!order_replaces(order, extension) && maps_contain(extension, id))
			return true;
	return false;
}

int order_check_sharers(struct order *order, uint64_t renewed, struct keel_buffer *error)
{
	json_auto_t *all = NULL;
	const int ret = renewed ? kernel_extensions(&order->spined->kernel, 0, &all, error) : 0;

	if (ret)
		return ret;
	for (size_t i = 0; i < OBJECT_MAPS_MAX; i++) {
		const char *name = order->old[i].name;

		if (!(renewed >> i & 1) || !map_is_shared(order, all, order->old[i].id))
			continue;
		if (!json_is_true(json_object_get(order->request, "discard_maps"))) {
			keel_buffer_printf(
				error,
				"cannot change map %s: another extension uses it, and would keep the old one; "
				"--discard-maps ends the sharing",
				name);
			return -EBUSY;
		}
		json_array_append_new(order->warnings,
				      json_sprintf("another extension keeps the old map %s until it is replaced",
						   name));
	}
	return 0;
}

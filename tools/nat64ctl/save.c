// SPDX-License-Identifier: GPL-2.0-or-later
/* The configuration of the namespace as the file that load takes. */
#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/binding.h"
#include "tools/nat64ctl/device_address.h"
#include "tools/nat64ctl/fixed.h"
#include "tools/nat64ctl/map/map.h"
#include "tools/nat64ctl/prefix.h"
#include "tools/nat64ctl/setting.h"
#include "tools/nat64ctl/text.h"

#define TRIES 5 /* while the configuration changes as it is read */

struct save {
	FILE *out;
	const char *instance; /* in hand */
	json_t *names;        /* of each instance in the file, by its name in the kernel */
	json_int_t generation;
	struct devices devices;
};

static void save_end_device(const struct save *save, const struct device *device)
{
	if (device->mtu != DEVICE_DEFAULT_MTU)
		fprintf(save->out, " mtu=%u", device->mtu);
	fputc('\n', save->out);
}

/* In a device statement, pool6 is called prefix and hooks defaults to 0. */
static int save_put_owner(struct save *save, const struct device *device, struct nlattr **attrs)
{
	json_t *all = settings_json(attrs);
	KEEL_AUTO_FREE char *changed = NULL;
	size_t size;
	FILE *out = all ? open_memstream(&changed, &size) : NULL;

	if (out)
		settings_show(attrs, out);
	if (!out || fclose(out)) {
		json_decref(all);
		return -ENOMEM;
	}
	fprintf(save->out, "device %s prefix=%s%s", device->name, json_string_value(json_object_get(all, "pool6")),
		json_integer_value(json_object_get(all, "hooks")) ? " hooks=1" : "");
	for (char *rest = changed, *word; (word = strsep(&rest, " "));)
		if (*word && !text_value(word, "pool6") && !text_value(word, "hooks"))
			fprintf(save->out, " %s", word);
	save_end_device(save, device);
	json_decref(all);
	return json_object_set_new(save->names, device->instance, json_string(device->name)) ? -ENOMEM : 0;
}

static int save_put_devices(const struct save *save, struct keel_buffer *error)
{
	int ret;

	for (size_t i = 0; i < save->devices.count; i++) {
		const struct device *device = &save->devices.device[i];

		if (device->owns)
			continue;
		if (!json_object_get(save->names, device->instance)) {
			keel_buffer_printf(
				error,
				"device %s uses the instance %s, which does not exist; add the instance or remove the device",
				device->name, device->instance);
			return -ENOENT;
		}
		fprintf(save->out, "device %s instance=%s", device->name, device->instance);
		save_end_device(save, device);
	}
	ret = device_address_print(&save->devices, save->out, error);
	return ret ? ret : device_file_print_routes(&save->devices, save->out, error);
}

static int put_instance(uint8_t command, struct nlattr **attrs, void *arg)
{
	const char *name = nla_get_string(attrs[OSNC_NAT64_ATTR_INSTANCE_NAME]);
	struct save *save = arg;

	save->generation = nla_get_u32(attrs[OSNC_NAT64_ATTR_GENERATION]);
	for (size_t i = 0; i < save->devices.count; i++)
		if (save->devices.device[i].owns && !strcmp(save->devices.device[i].instance, name))
			return save_put_owner(save, &save->devices.device[i], attrs);
	if (!save->out || attrs[OSNC_NAT64_ATTR_DEVICE])
		return 0;
	if (nla_get_u8(attrs[OSNC_NAT64_ATTR_MODE]) == OSNC_NAT64_STATEFUL && !attrs[OSNC_NAT64_ATTR_CLIENTS])
		fprintf(stderr,
			"nat64ctl: warning: the loaded module is older than nat64ctl, so its defaults are saved as settings "
			"of instance %s: remove transit=0 and on-link-mtu=0 unless you chose them\n",
			name);
	fprintf(save->out, "instance %s%s", name,
		nla_get_u8(attrs[OSNC_NAT64_ATTR_MODE]) == OSNC_NAT64_STATEFUL ? " mode=stateful" : "");
	settings_show(attrs, save->out);
	fputc('\n', save->out);
	return json_object_set_new(save->names, name, json_string(name)) ? -ENOMEM : 0;
}

static int put_eam(uint8_t command, struct nlattr **attrs, void *arg)
{
	struct nlattr *eam[OSNC_NAT64_EAM_MAX + 1];
	char v4[PREFIX_TEXT], v6[PREFIX_TEXT];
	const struct save *save = arg;

	if (!attrs[OSNC_NAT64_ATTR_EAM] || nla_parse_nested(eam, OSNC_NAT64_EAM_MAX, attrs[OSNC_NAT64_ATTR_EAM], NULL))
		return -EBADMSG;
	fprintf(save->out, "eamt %s %s %s\n", json_string_value(json_object_get(save->names, save->instance)),
		prefix4_show(nla_data(eam[OSNC_NAT64_EAM_V4]), nla_get_u8(eam[OSNC_NAT64_EAM_V4_LENGTH]), v4),
		prefix6_show(nla_data(eam[OSNC_NAT64_EAM_V6]), nla_get_u8(eam[OSNC_NAT64_EAM_V6_LENGTH]), v6));
	return 0;
}

static int put_pool4(uint8_t command, struct nlattr **attrs, void *arg)
{
	const struct save *save = arg;
	json_t *line = pool4_json(attrs);

	if (!line)
		return -EBADMSG;
	if (!json_object_get(line, "implicit")) {
		fprintf(save->out, "pool4 %s ", save->instance);
		show_pool4(line, save->out);
	}
	json_decref(line);
	return 0;
}

static int put_rest(struct keel_netlink *kernel, struct save *save, struct keel_buffer *error)
{
	KEEL_AUTO_FREE struct fixed *fixed = NULL;
	size_t n = 0;
	int ret = keel_netlink_ask(kernel,
				   instance_message(kernel, OSNC_NAT64_CMD_EAMT_GET, NLM_F_DUMP, save->instance),
				   OSNC_NAT64_ATTR_MAX, put_eam, save, error);

	if (!ret)
		ret = keel_netlink_ask(kernel,
				       instance_message(kernel, OSNC_NAT64_CMD_POOL4_GET, NLM_F_DUMP, save->instance),
				       OSNC_NAT64_ATTR_MAX, put_pool4, save, error);
	if (!ret)
		ret = map_save(kernel, save->instance, json_string_value(json_object_get(save->names, save->instance)),
			       save->out, error);
	if (!ret)
		ret = fixed_list(kernel, save->instance, &fixed, &n, error);
	for (size_t i = 0; i < n; i++) {
		fprintf(save->out, "bib %s ", save->instance);
		fixed_show(&fixed[i], save->out);
		fputc('\n', save->out);
	}
	return ret;
}

static int ask_instances(struct keel_netlink *kernel, struct save *save, struct keel_buffer *error)
{
	return keel_netlink_ask(kernel, keel_netlink_message(kernel, OSNC_NAT64_CMD_INSTANCE_GET, NLM_F_DUMP),
				OSNC_NAT64_ATTR_MAX, put_instance, save, error);
}

/* A saved lease would outlive its prefix. */
static void save_omit_edges(struct devices *devices)
{
	size_t kept = 0;

	for (size_t i = 0; i < devices->count; i++)
		if (!devices->device[i].is_edge)
			devices->device[kept++] = devices->device[i];
	devices->count = kept;
}

/* -EAGAIN: it was changed meanwhile. */
static int put_all(struct keel_netlink *kernel, struct save *save, struct keel_buffer *error)
{
	struct save after = { 0 };
	json_t *name;
	int ret = devices_list(&save->devices, error);

	fprintf(save->out, "version %d\n", DEVICE_FILE_VERSION);
	save_omit_edges(&save->devices);
	if (!ret)
		ret = ask_instances(kernel, save, error);
	json_object_foreach(save->names, save->instance, name) {
		if (!ret)
			ret = put_rest(kernel, save, error);
	}
	if (!ret)
		ret = save_put_devices(save, error);
	if (!ret)
		ret = ask_instances(kernel, &after, error);
	return !ret && after.generation != save->generation ? -EAGAIN : ret;
}

int run_save(struct keel_netlink *kernel, const struct given *given, char **operands, int n, struct keel_buffer *error)
{
	int ret = -EAGAIN;

	for (int i = 0; i < TRIES && ret == -EAGAIN; i++) {
		KEEL_AUTO_FREE char *text = NULL;
		struct save save = { .names = json_object() };
		size_t size = 0;

		keel_buffer_clear(error);
		save.out = open_memstream(&text, &size);
		ret = save.out ? put_all(kernel, &save, error) : -ENOMEM;
		if (save.out && fclose(save.out) && !ret)
			ret = -ENOMEM;
		if (!ret)
			fputs(text, stdout);
		json_decref(save.names);
		free(save.devices.device);
	}
	return ret;
}

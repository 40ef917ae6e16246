// SPDX-License-Identifier: GPL-2.0-or-later
/* Parses the version, device and route statements. */
#include "tools/nat64ctl/device_file.h"

#include <errno.h>
#include <stdlib.h>
#include <strings.h>

#include "tools/nat64ctl/device_address.h"
#include "tools/nat64ctl/prefix.h"
#include "tools/nat64ctl/text.h"

/* Returns 0 to continue, 1 to stop, or -errno. */
typedef int device_file_visit_fn(struct device_file *file, char **words, int count, struct keel_buffer *error);

static int device_file_walk(struct device_file *file, const char *text, device_file_visit_fn *visit,
			    struct keel_buffer *error)
{
	int ret = 0;

	for (file->line = 0; *text && !ret;) {
		const size_t length = strcspn(text, "\n");
		char *line = strndup(text, length), *words[TEXT_WORDS_MAX];
		const int count = line ? text_split(line, words, error) : -ENOMEM;

		file->line++;
		ret = count > 0 ? visit(file, words, count, error) : count;
		free(line);
		text += length + (text[length] == '\n');
	}
	return ret < 0 ? ret : 0;
}

static int device_file_read_version(struct device_file *file, char **words, int count, struct keel_buffer *error)
{
	long long version;

	if (strcasecmp(words[0], "version") != 0)
		return 1;
	if (count != 2 || !text_parse_number(words[1], &version)) {
		keel_buffer_puts(error, "expected: version NUMBER");
		return -EINVAL;
	}
	if (version < 1 || version > DEVICE_FILE_VERSION) {
		keel_buffer_printf(error, "version %lld is not supported; this nat64ctl reads versions 1 to %d",
				   version, DEVICE_FILE_VERSION);
		return -EINVAL;
	}
	file->version = version;
	file->version_line = file->line;
	return 1;
}

int device_file_parse_version(struct device_file *file, const char *text, struct keel_buffer *error)
{
	file->version = 1;
	return device_file_walk(file, text, device_file_read_version, error);
}

const struct device_statement *device_file_find(const struct device_file *file, const char *name)
{
	for (size_t i = 0; i < file->devices; i++)
		if (!strcmp(file->device[i].device.name, name))
			return &file->device[i];
	return NULL;
}

/* Counts the words that are settings of an instance in *settings; the transaction validates them. */
static int device_read_word(struct device *device, const char *word, int *settings, struct keel_buffer *error)
{
	const char *value;
	long long mtu;

	if ((value = text_value(word, "mtu"))) {
		if (!text_parse_number(value, &mtu) || mtu < 1280 || mtu > 65535) {
			keel_buffer_printf(error, "mtu must be 1280 to 65535, not '%.40s'", value);
			return -EINVAL;
		}
		device->mtu = mtu;
	} else if ((value = text_value(word, "instance"))) {
		if (!*value || strlen(value) >= sizeof(device->instance)) {
			keel_buffer_printf(error, "'%.40s' is not the name of an instance", value);
			return -EINVAL;
		}
		snprintf(device->instance, sizeof(device->instance), "%s", value);
	} else if (text_value(word, "prefix")) {
		device->owns = true;
	} else {
		++*settings;
	}
	return 0;
}

static int device_file_read_device(struct device_file *file, char **words, int count, struct keel_buffer *error)
{
	struct device device = { .mtu = DEVICE_DEFAULT_MTU };
	int settings = 0;

	for (int i = 2; i < count; i++)
		if (device_read_word(&device, words[i], &settings, error))
			return -EINVAL;
	if (device.owns == !!device.instance[0] || (settings && !device.owns)) {
		keel_buffer_puts(error, "expected: device NAME instance=INSTANCE [mtu=MTU], "
					"or device NAME prefix=PREFIX [mtu=MTU] [SETTING=VALUE]...");
		return -EINVAL;
	}
	if (!link_name_is_valid(words[1])) {
		keel_buffer_printf(error, "'%.40s' is not a device name: 1 to 15 characters, without /, : and %%",
				   words[1]);
		return -EINVAL;
	}
	if (device_file_find(file, words[1])) {
		keel_buffer_printf(error, "line %u declares the device %s already",
				   device_file_find(file, words[1])->line, words[1]);
		return -EINVAL;
	}
	if (file->devices == DEVICE_FILE_DEVICES_MAX) {
		keel_buffer_printf(error, "more than %d devices", DEVICE_FILE_DEVICES_MAX);
		return -E2BIG;
	}
	snprintf(device.name, sizeof(device.name), "%s", words[1]);
	if (device.owns)
		snprintf(device.instance, sizeof(device.instance), "%s", words[1]);
	file->device[file->devices++] = (struct device_statement){ .device = device, .line = file->line };
	return 0;
}

static int route_parse_prefix(const char *word, struct fib_route *route, struct keel_buffer *error)
{
	struct prefix4 v4;
	struct prefix6 v6;

	if (strchr(word, ':')) {
		if (prefix6_parse(word, &v6, error))
			return -EINVAL;
		*route = (struct fib_route){ .family = AF_INET6,
					     .destination = v6.address,
					     .length = v6.length,
					     .metric = FIB_DEFAULT_METRIC6 };
	} else {
		if (prefix4_parse(word, &v4, error))
			return -EINVAL;
		*route = (struct fib_route){ .family = AF_INET, .length = v4.length };
		route->destination.s6_addr32[0] = v4.address.s_addr;
	}
	for (unsigned bit = route->length; bit < 128; bit++) {
		if (route->destination.s6_addr[bit / 8] & 0x80 >> bit % 8) {
			keel_buffer_printf(error, "%s has bits set after its prefix length", word);
			return -EINVAL;
		}
	}
	return 0;
}

static int device_file_read_route(struct device_file *file, char **words, int count, struct keel_buffer *error)
{
	const struct device_statement *device = count == 3 ? device_file_find(file, words[1]) : NULL;
	struct fib_route route;

	if (count != 3) {
		keel_buffer_puts(error, "expected: route DEVICE PREFIX");
		return -EINVAL;
	}
	if (!device) {
		keel_buffer_printf(error, "no earlier line declares the device '%.40s'", words[1]);
		return -EINVAL;
	}
	if (route_parse_prefix(words[2], &route, error))
		return -EINVAL;
	for (size_t i = 0; i < file->routes; i++) {
		if (fib_route_collides(&file->route[i].route, &route)) {
			keel_buffer_printf(error, "line %u routes %s already", file->route[i].line, words[2]);
			return -EINVAL;
		}
	}
	if (file->routes == DEVICE_FILE_ROUTES_MAX) {
		keel_buffer_printf(error, "more than %d routes", DEVICE_FILE_ROUTES_MAX);
		return -E2BIG;
	}
	file->route[file->routes++] =
		(struct route_statement){ .route = route, .device = device - file->device, .line = file->line };
	return 0;
}

static int device_file_read(struct device_file *file, char **words, int count, struct keel_buffer *error)
{
	if (!strcasecmp(words[0], "device"))
		return device_file_read_device(file, words, count, error);
	if (!strcasecmp(words[0], "route"))
		return device_file_read_route(file, words, count, error);
	if (!strcasecmp(words[0], "address"))
		return device_address_read(file, words, count, error);
	return 0;
}

int device_file_parse(struct device_file *file, const char *text, struct keel_buffer *error)
{
	const int ret = device_file_parse_version(file, text, error);

	if (ret || file->version < DEVICE_FILE_VERSION)
		return ret;
	file->route = calloc(DEVICE_FILE_ROUTES_MAX, sizeof(*file->route));
	return file->route ? device_file_walk(file, text, device_file_read, error) : -ENOMEM;
}

void device_file_exit(struct device_file *file)
{
	free(file->route);
	free(file->existing.device);
	nl_socket_free(file->socket);
}

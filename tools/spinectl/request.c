// SPDX-License-Identifier: GPL-2.0-or-later
/* What operands and options ask for, as a request to spined. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/control.h"
#include "tools/lib/keel/disk.h"
#include "tools/spinectl/command.h"

static void set_number(json_t *request, const char *name, uint64_t value)
{
	if (value != UNSET)
		json_object_set_new(request, name, json_integer((json_int_t)value));
}

/* Text that is not UTF-8 becomes a value that spined refuses. */
static void request_set_text(json_t *request, const char *name, const char *text)
{
	if (text && json_object_set_new(request, name, json_string(text)))
		json_object_set_new(request, name, json_string("?"));
}

int fill_which(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	if (n > 0)
		json_object_set_new(request, "device", json_string(operands[0]));
	if (n > 1)
		json_object_set_new(request, "name", json_string(operands[1]));
	return 0;
}

int fill_device_add(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	json_object_set_new(request, "device", json_string(operands[0]));
	json_object_set_new(request, "lower", json_string(operands[1]));
	set_number(request, "limit", given->limit);
	set_number(request, "port", given->port);
	set_number(request, "cpu", given->cpu);
	return 0;
}

/* The whole request is one line, which has a limit. */
int set_object(const char *path, json_t *request, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer data, text;
	int ret;

	keel_buffer_init(&data, KEEL_CONTROL_LINE_MOST / 4 * 3 - 16384);
	keel_buffer_init(&text, 0);
	ret = keel_disk_read(AT_FDCWD, path, &data);
	if (!ret)
		ret = keel_base64_write(data.data, data.len, &text);
	if (!ret)
		return json_object_set_new(request, "object", json_string(keel_buffer_text(&text))) ? -ENOMEM : 0;
	keel_buffer_printf(error, "%s: %s%s", path, strerror(-ret),
			   ret == -EMSGSIZE ? "; remove the debug information with llvm-strip -g" : "");
	return ret;
}

static int set_bindings(char **words, int n, json_t *request, struct keel_buffer *error)
{
	json_t *bindings = json_object();

	json_object_set_new(request, "bindings", bindings);
	for (int i = 0; i < n; i++) {
		char *equals = strchr(words[i], '=');

		if (!equals || equals == words[i]) {
			keel_buffer_printf(error, "invalid binding '%s': use IMPORT=BINDING", words[i]);
			return -EINVAL;
		}
		*equals = '\0';
		if (json_object_get(bindings, words[i])) {
			keel_buffer_printf(error, "%s is bound twice", words[i]);
			return -EINVAL;
		}
		if (json_object_set_new(bindings, words[i], json_string(equals + 1)))
			return -EINVAL;
	}
	return 0;
}

static int request_set_values(json_t *request, const char *const *assignments, struct keel_buffer *error)
{
	json_t *set = json_object();

	json_object_set_new(request, "set", set);
	for (; *assignments; assignments++) {
		const char *equals = strchr(*assignments, '=');
		const size_t length = equals ? (size_t)(equals - *assignments) : 0;

		if (length && json_object_getn(set, *assignments, length)) {
			keel_buffer_printf(error, "%.*s is set twice", (int)length, *assignments);
			return -EINVAL;
		}
		if (!length || json_object_setn_new(set, *assignments, length, json_string(equals + 1))) {
			keel_buffer_printf(error, "invalid --set '%s': use NAME=VALUE", *assignments);
			return -EINVAL;
		}
	}
	return 0;
}

static int fill_extension(const struct given *given, const char *device, const char *name, char **operands, int n,
			  json_t *request, struct keel_buffer *error)
{
	int ret = set_object(operands[0], request, error);

	if (!ret && given->set)
		ret = request_set_values(request, given->set, error);
	json_object_set_new(request, "device", json_string(device));
	if (name)
		json_object_set_new(request, "name", json_string(name));
	request_set_text(request, "on_failure", given->on_failure);
	request_set_text(request, "match", given->match);
	request_set_text(request, "program", given->program);
	set_number(request, "priority", given->priority);
	set_number(request, "rate", given->rate);
	set_number(request, "burst", given->burst);
	set_number(request, "tick", given->tick);
	set_number(request, "owner", given->owner);
	return ret ? ret : set_bindings(operands + 1, n - 1, request, error);
}

int fill_install(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	return fill_extension(given, operands[0], given->name, operands + 1, n - 1, request, error);
}

int fill_replace(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	if (given->reset)
		json_object_set_new(request, "reset", json_true());
	if (given->discard_maps)
		json_object_set_new(request, "discard_maps", json_true());
	return fill_extension(given, operands[0], operands[1], operands + 2, n - 2, request, error);
}

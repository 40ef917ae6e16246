// SPDX-License-Identifier: GPL-2.0-or-later
/* The router extension on several devices, each with all the others as ways out; spined keeps their routes. */
#include <stdio.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/spinectl/command.h"
#include "tools/lib/keel/paths.h"

#define OBJECT OSNC_SPINEDIR "/router.bpf.o"
#define NAME "router"
#define EXIT_REFUSED 1

static const char *word(const json_t *object, const char *name)
{
	const char *text = json_string_value(json_object_get(object, name));

	return text ? text : "";
}

/* The device of kind spine that has this name, or stands on that of this name; NULL: none. */
static json_t *find_device(const json_t *devices, const char *name)
{
	json_t *device;
	size_t i;

	json_array_foreach(devices, i, device)
		if (!strcmp(word(device, "device"), name) || !strcmp(word(device, "lower"), name))
			return device;
	return NULL;
}

/* Stands on @lower then, and is the last of devices. */
static int make_device(const struct global *global, json_t *devices, const char *lower)
{
	char name[16];
	unsigned i = 0;
	int status;

	do
		snprintf(name, sizeof(name), "spine%u", i++);
	while (find_device(devices, name));
	status = ask(global, json_pack("{s:s, s:s, s:s}", "verb", "device add", "device", name, "lower", lower), NULL);
	if (!status)
		json_array_append_new(devices, json_pack("{s:s, s:s}", "device", name, "lower", lower));
	return status;
}

/* Those that the operands mean, in their order. */
static int choose(const struct global *global, char **operands, int n, json_t *chosen)
{
	json_t *answer = NULL, *devices, *device;
	int status = ask(global, json_pack("{s:s}", "verb", "device list"), &answer);

	devices = json_object_get(answer, "devices");
	for (int i = 0; i < n && !status; i++) {
		if (!find_device(devices, operands[i]))
			status = make_device(global, devices, operands[i]);
		device = find_device(devices, operands[i]);
		if (!status && find_device(chosen, word(device, "device"))) {
			fprintf(stderr, "spinectl: %s is given twice\n", operands[i]);
			status = EXIT_REFUSED;
		} else if (!status) {
			json_array_append(chosen, device);
		}
	}
	json_decref(answer);
	return status;
}

/* Root's, as all that may send to other devices. */
static int list_routers(const struct global *global, json_t *routers)
{
	json_t *answer = NULL, *extension;
	const int status = ask(global, json_pack("{s:s}", "verb", "list"), &answer);
	size_t i;

	json_array_foreach(json_object_get(answer, "extensions"), i, extension)
		if (!strcmp(word(extension, "name"), NAME) && !json_integer_value(json_object_get(extension, "owner")))
			json_array_append(routers, extension);
	json_decref(answer);
	return status;
}

/* All chosen ones but this are its ways out, and named in what is printed. */
static int install(const struct global *global, const json_t *chosen, json_t *device, bool replace,
		   const json_t *object)
{
	json_t *bindings = json_object(), *ways = json_array(), *other;
	char port[16];
	size_t i;

	json_array_foreach(chosen, i, other) {
		if (other == device)
			continue;
		snprintf(port, sizeof(port), "port%zu", json_array_size(ways) + 1);
		json_object_set_new(bindings, port, json_string(word(other, "device")));
		json_array_append_new(ways, json_string(word(other, "lower")));
	}
	json_object_set_new(device, "ways", ways);
	return ask(global,
		   json_pack("{s:s, s:s, s:s, s:O, s:o, s:b, s:b}", "verb", replace ? "replace" : "install", "device",
			     word(device, "device"), "name", NAME, "object", object, "bindings", bindings, "reset",
			     true, "discard_maps", true),
		   NULL);
}

/* Adds to the device the reasons why its router leaves traffic to the host. */
static int router_explain(const struct global *global, json_t *device)
{
	json_t *answer = NULL;
	const int status = ask(
		global, json_pack("{s:s, s:s, s:s}", "verb", "explain", "device", word(device, "device"), "name", NAME),
		&answer);

	json_object_set(device, "left_to_host", json_object_get(answer, "left_to_host"));
	json_decref(answer);
	return status;
}

int run_router_start(const struct global *global, const struct given *given, char **operands, int n, json_t **answer)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error;
	json_t *chosen = json_array(), *routers = json_array(), *file = json_object(), *device;
	int status = 0;
	size_t i;

	keel_buffer_init(&error, 0);
	if (set_object(given->object ? given->object : OBJECT, file, &error)) {
		fprintf(stderr, "spinectl: %s\n", error.len ? keel_buffer_text(&error) : "out of memory");
		status = EXIT_REFUSED;
	}
	if (!status)
		status = choose(global, operands, n, chosen);
	if (!status)
		status = list_routers(global, routers);
	json_array_foreach(chosen, i, device)
		if (!status)
			status = install(global, chosen, device, find_device(routers, word(device, "device")),
					 json_object_get(file, "object"));
	json_array_foreach(chosen, i, device)
		if (!status)
			status = router_explain(global, device);
	if (!status)
		*answer = json_pack("{s:b, s:O}", "ok", 1, "routers", chosen);
	json_decref(chosen);
	json_decref(routers);
	json_decref(file);
	return status;
}

int run_router_stop(const struct global *global, const struct given *given, char **operands, int n, json_t **answer)
{
	json_t *routers = json_array(), *router;
	int status = list_routers(global, routers);
	size_t i;

	json_array_foreach(routers, i, router)
		if (!status)
			status = ask(global,
				     json_pack("{s:s, s:s, s:s}", "verb", "remove", "device", word(router, "device"),
					       "name", NAME),
				     NULL);
	json_decref(routers);
	return status;
}

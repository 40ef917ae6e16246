// SPDX-License-Identifier: GPL-2.0-or-later
/* From an object in a request to an extension in the kernel: a confined child loads it, its manifest is held against what was bound, the kernel decides. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <bpf/libbpf.h>

#include "daemons/spined/entry.h"
#include "daemons/spined/explain.h"
#include "daemons/spined/loan.h"
#include "daemons/spined/maps.h"
#include "daemons/spined/options.h"
#include "daemons/spined/order.h"
#include "daemons/spined/order_pin.h"
#include "daemons/spined/reader.h"
#include "daemons/spined/retention.h"
#include "daemons/spined/spined.h"
#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

static void free_order(struct order *order)
{
	LIST_REMOVE(order, link);
	reader_free(&order->reader);
	maps_close(order->maps, order->olds + order->pins);
	keel_buffer_free(&order->object);
	json_decref(order->request);
	json_decref(order->kept);
	json_decref(order->warnings);
	json_decref(order->map_names);
	free(order);
}

/* The cause of a failure may be an option that is not on the command line. */
static void order_explain_kept(const struct order *order, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	options_format(order->kept, &text);
	if (text.len)
		keel_buffer_printf(error, "\nkept from the installed extension, unless you give --reset:%s",
				   keel_buffer_text(&text));
}

static void end_order(struct order *order, int ret, json_t *result, struct keel_buffer *error)
{
	const struct install_caller caller = order->caller;

	if (ret && order->kept)
		order_explain_kept(order, error);
	free_order(order);
	caller.done(ret, result, error, caller.arg);
}

static int borrow(const struct order *order, struct object_map *map, size_t *n, struct keel_buffer *error)
{
	const struct borrower borrower = { order->device.name, order->owner };

	return loans_open(&order->spined->kernel, &borrower, json_object_get(order->request, "bindings"), map, n,
			  error);
}

/* A lender may have gone while the object was loaded; the kernel would take his map for the borrower's own. */
static int check_lenders(const struct order *order, struct keel_buffer *error)
{
	struct object_map map[OBJECT_MAPS_MAX];
	size_t n = 0;
	const int ret = borrow(order, map, &n, error);

	maps_close(map, n);
	return ret;
}

/* ---- the kernel ------------------------------------------------------------------------------------------------ */

static void remember(struct order *order, const char *name, const char *why)
{
	struct refused *refused = &order->spined->refused[order->spined->refusals++ % REFUSALS_KEPT];

	free(refused->why);
	snprintf(refused->device, sizeof(refused->device), "%s", order->device.name);
	snprintf(refused->name, sizeof(refused->name), "%s", name);
	refused->owner = order->owner;
	refused->why = strdup(why ? why : "");
	keel_log(KEEL_LOG_NOTICE, "extension refused", "device", order->device.name, "name", name, "owner",
		 KEEL_N(order->owner), "why", why, NULL);
}

/* The program of the handler that a refusal names. */
static int refused_program(const struct kernel_wish *wish, const struct kernel_refusal *refusal)
{
	for (size_t i = 0; i < wish->handlers; i++)
		if (wish->handler[i].event == refusal->event && wish->handler[i].number == refusal->number)
			return wish->fds[i];
	return -1;
}

/* Sets *@text to a new string. */
static int order_write_note(const struct order *order, char **text, struct keel_buffer *error)
{
	json_auto_t *note = options_record(order->request, order->caller.uid);

	if (json_object_size(order->map_names))
		json_object_set(note, "maps", order->map_names);
	*text = json_dumps(note, JSON_COMPACT);
	if (!*text)
		return -ENOMEM;
	if (strlen(*text) <= OSNC_SPINE_NOTE_MAX)
		return 0;
	keel_buffer_printf(error, "the options and bindings exceed %d bytes", OSNC_SPINE_NOTE_MAX);
	return -E2BIG;
}

/* Returns NULL if the extension may be installed in spite of @refusal, or else the end of the message. */
static const char *order_needs_contract(const struct order *order, const struct kernel_wish *wish,
					const struct kernel_refusal *refusal)
{
	if (order->owner || refusal->event != OSNC_SPINE_ON_PACKET || !strcmp(refusal->word, "foreign_map"))
		return "";
	if (wish->rate != OSNC_SPINE_RATE_MAX || wish->burst != UINT32_MAX)
		return "\na budget needs a bounded cost; without a rate and a burst, root can install this program";
	return NULL;
}

/* The first attempt shows whether the maps must be pinned. */
static int order_install(struct order *order, struct kernel_wish *wish, struct keel_buffer *error)
{
	struct spined *spined = order->spined;
	struct kernel_refusal refusal;
	int ret = kernel_install(&spined->kernel, wish, &refusal, error);

	if (ret && *refusal.word && !order_needs_contract(order, wish, &refusal)) {
		keel_buffer_clear(error);
		ret = retention_add(refused_program(wish, &refusal), error);
		if (ret)
			return ret;
		wish->unbounded = true;
		ret = kernel_install(&spined->kernel, wish, &refusal, error);
	}
	if (ret && *refusal.word) {
		const char *remedy = order_needs_contract(order, wish, &refusal);

		keel_buffer_clear(error);
		explain_refusal(&refusal, refused_program(wish, &refusal), error);
		keel_buffer_puts(error, remedy ? remedy : "");
	}
	return ret;
}

static int give_to_kernel(struct order *order, struct kernel_wish *wish, struct keel_buffer *error)
{
	KEEL_AUTO_FREE char *note = NULL;
	int ret = order_check_tenant(order, wish, error);

	if (!ret)
		ret = order_write_note(order, &note, error);
	if (ret)
		return ret;
	wish->note = note;
	ret = order_install(order, wish, error);
	wish->note = NULL;
	retention_prune(&order->spined->kernel);
	if (ret == -EEXIST && order->caller.restores)
		return ret;
	if (ret)
		remember(order, wish->name, keel_buffer_text(error));
	else
		keel_log(KEEL_LOG_INFO, order->replace ? "extension replaced" : "extension installed", "device",
			 order->device.name, "name", wish->name, "owner", KEEL_N(order->owner), NULL);
	return ret;
}

static void order_warn_of_maps(struct order *order, const struct object_answer *answer)
{
	for (size_t i = 0; i < OBJECT_MAPS_MAX; i++) {
		const char *name = maps_name(&order->old[i]);

		if (answer->dropped >> i & 1 && *name == '.')
			json_array_append_new(order->warnings,
					      json_sprintf("the global variables in %s are reset", name));
		else if (answer->dropped >> i & 1)
			json_array_append_new(order->warnings,
					      json_sprintf("the entries of map %s are not kept", name));
		else if (answer->copied >> i & 1)
			json_array_append_new(
				order->warnings,
				json_sprintf("map %s was copied: changes during the replacement may be missing, "
					     "and programs that use it must open it again",
					     name));
	}
}

static void programs_close(const struct object_answer *answer, const int *fds)
{
	for (uint32_t i = 0; answer && !answer->status && i < answer->handlers; i++)
		close(fds[i]);
}

/* The last line that libbpf or the verifier said is no reason; all of it is for who wrote the extension. */
static void order_finish(struct order *order, const struct object_answer *answer, const int *fds,
			 struct keel_buffer *error)
{
	struct manifest *manifest = malloc(sizeof(*manifest));
	struct binding *binding = calloc(SPINE_MANIFEST_MAX, sizeof(*binding));
	struct kernel_wish wish = { .binding = binding };
	json_t *result = NULL;
	int ret = answer ? answer->status : -EIO;

	if (answer && ret)
		explain_load(ret, answer->said, !order->owner, error);
	if (!ret && (!manifest || !binding))
		ret = -ENOMEM;
	if (!ret)
		ret = manifest_read(answer->note, answer->notes, manifest, error);
	/* an ordinary XDP object has no manifest */
	if (!ret && !*manifest->name && answer->ordinary)
		snprintf(manifest->name, sizeof(manifest->name), "%.15s", answer->handler[0].function);
	if (!ret)
		ret = order_read_wish(order, manifest, &wish, error);
	if (!ret)
		order_prune_bindings(order, manifest);
	if (!ret)
		ret = order_bind(manifest, json_object_get(order->request, "bindings"), binding, &wish.bindings, error);
	if (!ret)
		ret = check_lenders(order, error);
	if (!ret)
		ret = order_check_sharers(order, answer->renewed, error);
	if (!ret) {
		wish.handler = answer->handler;
		wish.fds = fds;
		wish.handlers = answer->handlers;
		ret = order_confine(order, &wish, error);
	}
	if (!ret) {
		order->map_names = maps_record_names(answer);
		ret = give_to_kernel(order, &wish, error);
	}
	if (!ret)
		routers_settle(order->spined);
	if (!ret)
		result = json_pack("{s:s, s:s, s:i, s:i}", "device", order->device.name, "name", wish.name, "handlers",
				   (int)answer->handlers, "kept_maps", (int)answer->kept);
	else if (!error->len)
		keel_buffer_puts(error, strerror(-ret));
	if (ret == -EEXIST && order->caller.restores)
		result = json_pack("{s:s}", "name", wish.name);
	if (!ret && order->replace) {
		device_warn_displaced(&order->device, wish.name, order->warnings);
		order_warn_of_maps(order, answer);
	}
	if (!ret)
		order_pins_create(order, answer);
	if (!ret && *answer->warning)
		json_array_append_new(order->warnings, json_string(answer->warning));
	if (!ret && json_array_size(order->warnings))
		json_object_set(result, "warnings", order->warnings);
	programs_close(answer, fds);
	end_order(order, ret, result, error);
	free(manifest);
	free(binding);
}

static int start_reader(struct order *order);

static void on_read(const struct object_answer *answer, const int *fds, struct keel_buffer *error, void *arg)
{
	struct order *order = arg;
	bool must_reread = false;
	int ret = 0;

	order->reader = NULL;
	if (answer)
		ret = order_pins_open(order, answer, &must_reread, error);
	if (!ret && !must_reread) {
		order_finish(order, answer, fds, error);
		return;
	}
	programs_close(answer, fds);
	if (!ret)
		ret = start_reader(order);
	if (!ret)
		return;
	if (!error->len)
		keel_buffer_puts(error, strerror(-ret));
	end_order(order, ret, NULL, error);
}

/* ---- the verbs ------------------------------------------------------------------------------------------------- */

static int start_reader(struct order *order)
{
	const struct spined_settings *s = order->spined->settings;
	const struct object_order object = {
		.data = order->object.data,
		.n = order->object.len,
		.program = json_string_value(json_object_get(order->request, "program")),
		.program_kept = json_object_get(order->kept, "program"),
		.set = json_object_get(order->request, "set"),
		.old = order->maps,
		.olds = order->olds,
		.pins = order->pins,
		.memory = order->owner ? s->tenant_memory : UINT64_MAX,
		.discards_maps = json_is_true(json_object_get(order->request, "discard_maps")),
		.trusted = !order->owner,
		.processors = (uint32_t)sysconf(_SC_NPROCESSORS_CONF),
	};

	libbpf_num_possible_cpus(); /* cached for the child, which has no sysfs */
	return reader_start(order->caller.base, &object, (unsigned)s->load_seconds, on_read, order, &order->reader);
}

static int request_check_set(const json_t *request, struct keel_buffer *error)
{
	json_t *set = json_object_get(request, "set"), *value;
	bool valid = !set || json_is_object(set);
	const char *name;

	json_object_foreach(set, name, value)
		valid &= json_is_string(value);
	if (valid)
		return 0;
	keel_buffer_puts(error, "set must be an object of strings");
	return -EINVAL;
}

static int begin(struct order *order, struct keel_buffer *error)
{
	const json_t *object = json_object_get(order->request, "object");
	const char *device = json_string_value(json_object_get(order->request, "device"));
	int ret;

	if (!device || !json_is_string(object) ||
	    keel_base64_read(json_string_value(object), json_string_length(object), &order->object)) {
		keel_buffer_puts(error, "the request needs a device and a base64-encoded object");
		return -EINVAL;
	}
	ret = link_find(device, &order->device, error);
	if (!ret)
		ret = order_read_number(order->request, "owner", 0, &order->owner, error);
	if (!ret && order->replace)
		ret = order_inherit(order, order->maps, &order->olds, error);
	if (!ret)
		ret = request_check_set(order->request, error);
	if (!ret)
		ret = borrow(order, order->maps, &order->olds, error);
	if (!ret)
		ret = start_reader(order);
	return ret;
}

/* Each has a process and its maps, long before order_check_tenant() counts it. */
static size_t loads_of(const struct spined *spined, uint32_t owner)
{
	const struct order *order;
	size_t n = 0;

	LIST_FOREACH(order, &spined->orders, link)
	n += order->reader && order->owner == owner;
	return n;
}

void install_start(struct spined *spined, json_t *request, const struct install_caller *caller)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error;
	struct order *order = calloc(1, sizeof(*order));
	const uid_t uid = caller->uid;
	int ret;

	keel_buffer_init(&error, 0);
	if (!order) {
		keel_buffer_puts(&error, "out of memory");
		caller->done(-ENOMEM, NULL, &error, caller->arg);
		return;
	}
	order->spined = spined;
	order->caller = *caller;
	order->request = json_copy(request);
	order->warnings = json_array();
	/* these mark the extensions of restore.c */
	if (uid) {
		json_object_del(order->request, "file");
		json_object_del(order->request, "stand_in");
	}
	order->owner = uid;
	order->replace = !strcmp(json_string_value(json_object_get(request, "verb")), "replace");
	LIST_INSERT_HEAD(&order->spined->orders, order, link);
	if (uid && json_object_get(request, "owner")) {
		keel_buffer_puts(&error, "only root can install for another user");
		ret = -EPERM;
	} else if (uid && loads_of(order->spined, uid) >= order->spined->settings->tenant_extensions) {
		keel_buffer_puts(&error, "too many concurrent loads (tenant.extensions); try again later");
		ret = -EBUSY;
	} else {
		ret = begin(order, &error);
	}
	if (!ret)
		return;
	if (!error.len)
		keel_buffer_puts(&error, strerror(-ret));
	end_order(order, ret, NULL, &error);
}

static void install_answer(int ret, json_t *result, struct keel_buffer *error, void *call)
{
	if (ret)
		keel_control_fail(call, "%s", keel_buffer_text(error));
	else
		keel_control_ok(call, result);
}

void install_run(struct keel_control_call *call, json_t *request, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const char *device = json_string_value(json_object_get(request, "device"));
	struct spined *spined = arg;
	const struct install_caller caller = {
		.uid = keel_control_uid(call), .base = spined->base, .done = install_answer, .arg = call
	};

	/* A filter that no packet would reach must not be reported as installed. */
	if (device && entry_require(device, &error)) {
		keel_control_fail(call, "%s", keel_buffer_text(&error));
		return;
	}
	install_start(spined, request, &caller);
}

void install_end_all(struct spined *spined)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error;

	keel_buffer_init(&error, 0);
	keel_buffer_puts(&error, "spined is stopping");
	while (!LIST_EMPTY(&spined->orders))
		end_order(LIST_FIRST(&spined->orders), -ECANCELED, NULL, &error);
}

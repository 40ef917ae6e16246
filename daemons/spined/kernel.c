// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/kernel.h"

#include <errno.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"

#define TRIES 5                               /* of a dump that changes hit */
#define MESSAGE (16384 + OSNC_SPINE_NOTE_MAX) /* bytes: all handles of an extension, and its note */

static const char *const events[__OSNC_SPINE_ON_END] = {
	[OSNC_SPINE_ON_PACKET] = "packet", [OSNC_SPINE_ON_AM] = "am",     [OSNC_SPINE_ON_TICK] = "tick",
	[OSNC_SPINE_ON_INIT] = "init",     [OSNC_SPINE_ON_EXIT] = "exit", [OSNC_SPINE_ON_FAULT] = "fault",
};

const char *kernel_event_word(uint32_t event)
{
	return event < __OSNC_SPINE_ON_END && events[event] ? events[event] : "?";
}

static const struct {
	const char *name;
	uint32_t flags;
} failure_modes[] = {
	{ "pass", 0 },
	{ "xdp", OSNC_SPINE_FLAG_ABORT_DROPS },
	{ "drop", OSNC_SPINE_FLAG_ABORT_DROPS | OSNC_SPINE_FLAG_FAIL_CLOSED },
};

int kernel_failure_mode_parse(const char *name, uint32_t *flags)
{
	for (size_t i = 0; name && i < KEEL_COUNT(failure_modes); i++)
		if (!strcmp(name, failure_modes[i].name)) {
			*flags = failure_modes[i].flags;
			return 0;
		}
	return -EINVAL;
}

static const char *failure_mode_name(uint32_t flags)
{
	size_t i = 0;

	while (i + 1 < KEEL_COUNT(failure_modes) && failure_modes[i].flags != flags)
		i++;
	return failure_modes[i].name;
}

/* ---- installing ------------------------------------------------------------------------------------------------ */

static bool put_handler(struct nl_msg *message, const struct kernel_wish *wish, size_t i)
{
	const struct object_handler *handler = &wish->handler[i];
	const bool exported = handler->event == OSNC_SPINE_ON_AM && handler->number < OSNC_SPINE_MESSAGES_MAX &&
			      wish->exports & 1u << handler->number;
	struct nlattr *nest = nla_nest_start(message, (int)i + 1);

	return nest && !nla_put_u32(message, OSNC_SPINE_HANDLER_EVENT, handler->event) &&
	       !nla_put_u32(message, OSNC_SPINE_HANDLER_PROGRAM_FD, (uint32_t)wish->fds[i]) &&
	       (handler->event != OSNC_SPINE_ON_AM ||
		!nla_put_u32(message, OSNC_SPINE_HANDLER_NUMBER, handler->number)) &&
	       (!exported || !nla_put_flag(message, OSNC_SPINE_HANDLER_EXPORT)) &&
	       (handler->event != OSNC_SPINE_ON_TICK || !wish->tick ||
		!nla_put_u32(message, OSNC_SPINE_HANDLER_INTERVAL, wish->tick)) &&
	       nla_nest_end(message, nest) >= 0;
}

/* The device's index, or 0 with error. */
static uint32_t device_index(const struct binding *binding, struct keel_buffer *error)
{
	const uint32_t index = if_nametoindex(binding->device);

	if (!index)
		keel_buffer_printf(error, "%s: device %s not found", binding->import->name, binding->device);
	return index;
}

static bool put_target(struct nl_msg *message, const struct binding *binding)
{
	switch (binding->import->object) {
	case OSNC_SPINE_OBJECT_ENDPOINT:
	case OSNC_SPINE_OBJECT_REMOTE:
		return !nla_put_u32(message, OSNC_SPINE_BINDING_ENDPOINT, binding->endpoint) &&
		       !nla_put_u64(message, OSNC_SPINE_BINDING_KEY, binding->key) &&
		       (!binding->hardware_length || !nla_put(message, OSNC_SPINE_BINDING_HARDWARE,
							      (int)binding->hardware_length, binding->hardware)) &&
		       (!binding->address_length || (!nla_put(message, OSNC_SPINE_BINDING_ADDRESS,
							      (int)binding->address_length, binding->address) &&
						     !nla_put_u16(message, OSNC_SPINE_BINDING_PORT, binding->port)));
	case OSNC_SPINE_OBJECT_CALLEE:
		return !nla_put_string(message, OSNC_SPINE_BINDING_NAME, binding->name) &&
		       !nla_put_u32(message, OSNC_SPINE_BINDING_NUMBER, binding->number);
	case OSNC_SPINE_OBJECT_REGION:
		return !nla_put_string(message, OSNC_SPINE_BINDING_NAME, binding->name);
	default:
		return true;
	}
}

static int put_binding(struct nl_msg *message, const struct binding *binding, size_t i, struct keel_buffer *error)
{
	struct nlattr *nest = nla_nest_start(message, (int)i + 1);
	const uint32_t device = *binding->device ? device_index(binding, error) : 0;

	if (*binding->device && !device)
		return -ENODEV;
	if (!nest || nla_put_u32(message, OSNC_SPINE_BINDING_HANDLE, binding->import->handle) ||
	    nla_put_u32(message, OSNC_SPINE_BINDING_OBJECT, binding->import->object) ||
	    nla_put_u32(message, OSNC_SPINE_BINDING_RIGHTS, binding->import->rights) ||
	    (device && nla_put_u32(message, OSNC_SPINE_BINDING_DEVICE, device)) || !put_target(message, binding) ||
	    nla_nest_end(message, nest) < 0)
		return -EMSGSIZE;
	return 0;
}

static bool put_shares(struct nl_msg *message, const struct kernel_wish *wish)
{
	struct nlattr *all = nla_nest_start(message, OSNC_SPINE_ATTR_SHARES);

	for (size_t i = 0; i < wish->shares && all; i++) {
		struct nlattr *one = nla_nest_start(message, (int)i + 1);

		if (!one || nla_put_string(message, OSNC_SPINE_SHARE_MAP, wish->share[i].map) ||
		    nla_put_u32(message, OSNC_SPINE_SHARE_OWNER, wish->share[i].owner) ||
		    nla_nest_end(message, one) < 0)
			return false;
	}
	return all && nla_nest_end(message, all) >= 0;
}

static int match_list_put(struct nl_msg *message, int type, const struct match_list *list)
{
	return list->count ? nla_put(message, type, (int)(list->count * sizeof(*list->match)), list->match) : 0;
}

static int put_wish(struct nl_msg *message, const struct kernel_wish *wish, struct keel_buffer *error)
{
	struct nlattr *nest;
	int ret = 0;
	size_t i;

	if (nla_put_u32(message, OSNC_SPINE_ATTR_DEVICE, wish->device) ||
	    nla_put_string(message, OSNC_SPINE_ATTR_NAME, wish->name) ||
	    nla_put_u32(message, OSNC_SPINE_ATTR_OWNER, wish->owner) ||
	    nla_put_u32(message, OSNC_SPINE_ATTR_PRIORITY, wish->priority) ||
	    (wish->rate && nla_put_u32(message, OSNC_SPINE_ATTR_RATE, wish->rate)) ||
	    (wish->burst && nla_put_u32(message, OSNC_SPINE_ATTR_BURST, wish->burst)) ||
	    (wish->flags && nla_put_u32(message, OSNC_SPINE_ATTR_FLAGS, wish->flags)) ||
	    match_list_put(message, OSNC_SPINE_ATTR_MATCH, &wish->match) ||
	    match_list_put(message, OSNC_SPINE_ATTR_CONFINE, &wish->confine) ||
	    (wish->unbounded && nla_put_flag(message, OSNC_SPINE_ATTR_UNBOUNDED)) ||
	    (wish->note && nla_put(message, OSNC_SPINE_ATTR_NOTE, (int)strlen(wish->note), wish->note)) ||
	    (wish->shares && !put_shares(message, wish)))
		return -EMSGSIZE;
	nest = nla_nest_start(message, OSNC_SPINE_ATTR_HANDLERS);
	for (i = 0; i < wish->handlers && nest; i++)
		if (!put_handler(message, wish, i))
			return -EMSGSIZE;
	if (!nest || nla_nest_end(message, nest) < 0)
		return -EMSGSIZE;
	if (!wish->bindings)
		return 0;
	nest = nla_nest_start(message, OSNC_SPINE_ATTR_BINDINGS);
	for (i = 0; i < wish->bindings && nest && !ret; i++)
		ret = put_binding(message, &wish->binding[i], i, error);
	if (!ret && (!nest || nla_nest_end(message, nest) < 0))
		ret = -EMSGSIZE;
	return ret;
}

static uint32_t number(struct nlattr **attrs, int which)
{
	return attrs[which] ? nla_get_u32(attrs[which]) : 0;
}

static int note_refusal(uint8_t command, struct nlattr **attrs, void *arg)
{
	struct kernel_refusal *refusal = arg;

	if (!attrs[OSNC_SPINE_ATTR_REFUSAL_WORD])
		return 0;
	snprintf(refusal->word, sizeof(refusal->word), "%s", nla_get_string(attrs[OSNC_SPINE_ATTR_REFUSAL_WORD]));
	refusal->at = number(attrs, OSNC_SPINE_ATTR_REFUSAL_AT);
	refusal->cost = number(attrs, OSNC_SPINE_ATTR_COST);
	refusal->event = number(attrs, OSNC_SPINE_ATTR_REFUSAL_EVENT);
	refusal->number = number(attrs, OSNC_SPINE_ATTR_REFUSAL_NUMBER);
	return 0;
}

int kernel_install(struct keel_netlink *kernel, const struct kernel_wish *wish, struct kernel_refusal *refusal,
		   struct keel_buffer *error)
{
	struct nl_msg *message =
		keel_netlink_message(kernel, OSNC_SPINE_CMD_INSTALL, wish->replace ? NLM_F_REPLACE : 0);
	int ret = message && !nlmsg_expand(message, MESSAGE) ? put_wish(message, wish, error) : -ENOMEM;

	*refusal = (struct kernel_refusal){ 0 };
	if (ret) {
		nlmsg_free(message);
		return ret;
	}
	return keel_netlink_ask(kernel, message, OSNC_SPINE_ATTR_MAX, note_refusal, refusal, error);
}

int kernel_remove(struct keel_netlink *kernel, uint32_t device, const char *name, uint32_t owner,
		  struct keel_buffer *error)
{
	struct nl_msg *message = keel_netlink_message(kernel, OSNC_SPINE_CMD_REMOVE, 0);

	if (!message || nla_put_u32(message, OSNC_SPINE_ATTR_DEVICE, device) ||
	    nla_put_string(message, OSNC_SPINE_ATTR_NAME, name) || nla_put_u32(message, OSNC_SPINE_ATTR_OWNER, owner)) {
		nlmsg_free(message);
		return -ENOMEM;
	}
	return keel_netlink_ask(kernel, message, OSNC_SPINE_ATTR_MAX, NULL, NULL, error);
}

int kernel_confine(struct keel_netlink *kernel, uint32_t device, const char *name, uint32_t owner,
		   const struct match_list *traffic, struct keel_buffer *error)
{
	struct nl_msg *message = keel_netlink_message(kernel, OSNC_SPINE_CMD_CONFINE, 0);

	if (!message || nla_put_u32(message, OSNC_SPINE_ATTR_DEVICE, device) ||
	    nla_put_string(message, OSNC_SPINE_ATTR_NAME, name) || nla_put_u32(message, OSNC_SPINE_ATTR_OWNER, owner) ||
	    nla_put(message, OSNC_SPINE_ATTR_CONFINE, (int)(traffic->count * sizeof(*traffic->match)),
		    traffic->match)) {
		nlmsg_free(message);
		return -ENOMEM;
	}
	return keel_netlink_ask(kernel, message, OSNC_SPINE_ATTR_MAX, NULL, NULL, error);
}

static int note_parse(uint8_t command, struct nlattr **attrs, void *note)
{
	const struct nlattr *text = attrs[OSNC_SPINE_ATTR_NOTE];

	if (text)
		*(json_t **)note = json_loadb(nla_data(text), (size_t)nla_len(text), 0, NULL);
	return 0;
}

static int note_request(struct keel_netlink *kernel, uint32_t device, const char *name, uint32_t owner, json_t **note)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct nl_msg *message = keel_netlink_message(kernel, OSNC_SPINE_CMD_NOTE, 0);

	if (!message || nla_put_u32(message, OSNC_SPINE_ATTR_DEVICE, device) ||
	    nla_put_string(message, OSNC_SPINE_ATTR_NAME, name) || nla_put_u32(message, OSNC_SPINE_ATTR_OWNER, owner)) {
		nlmsg_free(message);
		return -ENOMEM;
	}
	return keel_netlink_ask(kernel, message, OSNC_SPINE_ATTR_MAX, note_parse, note, &error);
}

json_t *kernel_note(struct keel_netlink *kernel, const json_t *extension)
{
	const char *device = json_string_value(json_object_get(extension, "device"));
	const char *name = json_string_value(json_object_get(extension, "name"));
	const json_int_t owner = json_integer_value(json_object_get(extension, "owner"));
	json_auto_t *note = NULL;

	if (device && name)
		note_request(kernel, if_nametoindex(device), name, (uint32_t)owner, &note);
	return json_is_object(note) ? json_incref(note) : NULL;
}

/* ---- looking --------------------------------------------------------------------------------------------------- */

static void set_number(json_t *object, const char *name, struct nlattr **attrs, int which)
{
	if (attrs[which])
		json_object_set_new(object, name, json_integer(nla_get_u32(attrs[which])));
}

static void set_device(json_t *object, struct nlattr *device)
{
	char name[IF_NAMESIZE] = "";

	if (device && if_indextoname(nla_get_u32(device), name))
		json_object_set_new(object, "device", json_string(name));
}

static json_t *counters_json(struct nlattr *nest)
{
	static const char *const words[] = {
#define X(name, word, text) [OSNC_SPINE_COUNTER_##name] = (word),
		OSNC_SPINE_COUNTERS(X)
#undef X
	};
	struct nlattr *counter[OSNC_SPINE_COUNTER_MAX + 1] = { NULL };
	json_t *object = json_object();

	if (nest && !nla_parse_nested(counter, OSNC_SPINE_COUNTER_MAX, nest, NULL))
		for (int i = 1; i <= OSNC_SPINE_COUNTER_MAX; i++)
			json_object_set_new(object, words[i],
					    json_integer(counter[i] ? (json_int_t)nla_get_u64(counter[i]) : 0));
	return object;
}

static json_t *handler_json(struct nlattr *nest)
{
	struct nlattr *attrs[OSNC_SPINE_HANDLER_MAX + 1] = { NULL };
	json_t *object = json_object();

	if (nla_parse_nested(attrs, OSNC_SPINE_HANDLER_MAX, nest, NULL))
		return object;
	json_object_set_new(object, "event", json_string(kernel_event_word(number(attrs, OSNC_SPINE_HANDLER_EVENT))));
	set_number(object, "number", attrs, OSNC_SPINE_HANDLER_NUMBER);
	set_number(object, "program", attrs, OSNC_SPINE_HANDLER_PROGRAM_ID);
	set_number(object, "cost", attrs, OSNC_SPINE_HANDLER_COST);
	set_number(object, "interval", attrs, OSNC_SPINE_HANDLER_INTERVAL);
	if (attrs[OSNC_SPINE_HANDLER_UNBOUNDED])
		json_object_set_new(object, "unbounded",
				    json_string(nla_get_string(attrs[OSNC_SPINE_HANDLER_UNBOUNDED])));
	return object;
}

static json_t *handle_json(struct nlattr *nest)
{
	static const char *const objects[__OSNC_SPINE_OBJECT_END] = {
		[OSNC_SPINE_OBJECT_PEER] = "peer",     [OSNC_SPINE_OBJECT_ENDPOINT] = "endpoint",
		[OSNC_SPINE_OBJECT_REMOTE] = "remote", [OSNC_SPINE_OBJECT_CALLEE] = "callee",
		[OSNC_SPINE_OBJECT_REGION] = "region",
	};
	struct nlattr *attrs[OSNC_SPINE_BINDING_MAX + 1] = { NULL };
	json_t *object = json_object();
	uint32_t kind;

	if (nla_parse_nested(attrs, OSNC_SPINE_BINDING_MAX, nest, NULL))
		return object;
	set_number(object, "handle", attrs, OSNC_SPINE_BINDING_HANDLE);
	kind = number(attrs, OSNC_SPINE_BINDING_OBJECT);
	json_object_set_new(object, "object",
			    json_string(kind < __OSNC_SPINE_OBJECT_END && objects[kind] ? objects[kind] : "?"));
	if (number(attrs, OSNC_SPINE_BINDING_RIGHTS) & OSNC_SPINE_RIGHT_OWN)
		json_object_set_new(object, "own", json_true());
	set_device(object, attrs[OSNC_SPINE_BINDING_DEVICE]);
	set_number(object, "endpoint", attrs, OSNC_SPINE_BINDING_ENDPOINT);
	if (attrs[OSNC_SPINE_BINDING_NAME])
		json_object_set_new(object, kind == OSNC_SPINE_OBJECT_REGION ? "region" : "extension",
				    json_string(nla_get_string(attrs[OSNC_SPINE_BINDING_NAME])));
	if (attrs[OSNC_SPINE_BINDING_SIZE])
		json_object_set_new(object, "bytes",
				    json_integer((json_int_t)nla_get_u64(attrs[OSNC_SPINE_BINDING_SIZE])));
	set_number(object, "number", attrs, OSNC_SPINE_BINDING_NUMBER);
	if (attrs[OSNC_SPINE_BINDING_USES])
		json_object_set_new(object, "uses",
				    json_integer((json_int_t)nla_get_u64(attrs[OSNC_SPINE_BINDING_USES])));
	return object;
}

static json_t *share_json(struct nlattr *nest)
{
	struct nlattr *attrs[OSNC_SPINE_SHARE_MAX + 1] = { NULL };

	if (nla_parse_nested(attrs, OSNC_SPINE_SHARE_MAX, nest, NULL) || !attrs[OSNC_SPINE_SHARE_MAP])
		return json_object();
	return json_pack("{s:s, s:I}", "map", nla_get_string(attrs[OSNC_SPINE_SHARE_MAP]), "owner",
			 (json_int_t)number(attrs, OSNC_SPINE_SHARE_OWNER));
}

static json_t *list_json(struct nlattr *nest, json_t *(*convert)(struct nlattr *nest))
{
	json_t *array = json_array();
	struct nlattr *one;
	int left;

	if (nest)
		nla_for_each_nested(one, nest, left) json_array_append_new(array, convert(one));
	return array;
}

/* That of the dearest handler. */
static json_int_t dearest(const json_t *handlers)
{
	json_int_t most = 0;
	json_t *handler;
	size_t i;

	json_array_foreach(handlers, i, handler) {
		const json_int_t cost = json_integer_value(json_object_get(handler, "cost"));

		most = cost > most ? cost : most;
	}
	return most;
}

const json_t *kernel_unbounded_handler(const json_t *extension)
{
	json_t *handler;
	size_t i;

	json_array_foreach(json_object_get(extension, "handlers"), i, handler)
		if (json_object_get(handler, "unbounded"))
			return handler;
	return NULL;
}

/* NULL without the attribute. */
static json_t *match_list_json(const struct nlattr *attribute)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	if (!attribute)
		return NULL;
	match_list_format(nla_data(attribute), (size_t)nla_len(attribute) / sizeof(struct osnc_spine_match), &text);
	return json_string(text.len ? keel_buffer_text(&text) : "none");
}

static json_t *cpu_runs_json(const struct nlattr *attribute)
{
	json_t *object = json_object();
	char name[24];
	uint64_t runs;

	for (size_t cpu = 0; attribute && cpu < (size_t)nla_len(attribute) / sizeof(runs); cpu++) {
		memcpy(&runs, (const char *)nla_data(attribute) + cpu * sizeof(runs), sizeof(runs));
		snprintf(name, sizeof(name), "%zu", cpu);
		if (runs)
			json_object_set_new(object, name, json_integer((json_int_t)runs));
	}
	return object;
}

static int note_extension(uint8_t command, struct nlattr **attrs, void *arg)
{
	json_t *object = json_object();

	if (!attrs[OSNC_SPINE_ATTR_NAME] || !attrs[OSNC_SPINE_ATTR_DEVICE]) {
		json_decref(object);
		return -EBADMSG;
	}
	set_device(object, attrs[OSNC_SPINE_ATTR_DEVICE]);
	json_object_set_new(object, "name", json_string(nla_get_string(attrs[OSNC_SPINE_ATTR_NAME])));
	set_number(object, "owner", attrs, OSNC_SPINE_ATTR_OWNER);
	set_number(object, "priority", attrs, OSNC_SPINE_ATTR_PRIORITY);
	set_number(object, "rate", attrs, OSNC_SPINE_ATTR_RATE);
	set_number(object, "burst", attrs, OSNC_SPINE_ATTR_BURST);
	json_object_set_new(object, "on_failure", json_string(failure_mode_name(number(attrs, OSNC_SPINE_ATTR_FLAGS))));
	set_number(object, "sid", attrs, OSNC_SPINE_ATTR_SID);
	set_number(object, "faults", attrs, OSNC_SPINE_ATTR_FAULTS);
	if (attrs[OSNC_SPINE_ATTR_FAULT_WORD])
		json_object_set_new(object, "fault", json_string(nla_get_string(attrs[OSNC_SPINE_ATTR_FAULT_WORD])));
	json_object_set_new(object, "quarantine", json_boolean(attrs[OSNC_SPINE_ATTR_QUARANTINE] != NULL));
	if (attrs[OSNC_SPINE_ATTR_FAILED_CALL])
		json_object_set_new(object, "failed_call",
				    json_string(nla_get_string(attrs[OSNC_SPINE_ATTR_FAILED_CALL])));
	set_number(object, "failed_error", attrs, OSNC_SPINE_ATTR_FAILED_ERROR);
	if (attrs[OSNC_SPINE_ATTR_BARRED])
		json_object_set_new(object, "barred", json_true());
	json_object_set_new(object, "handlers", list_json(attrs[OSNC_SPINE_ATTR_HANDLERS], handler_json));
	json_object_set_new(object, "cost", json_integer(dearest(json_object_get(object, "handlers"))));
	json_object_set_new(object, "unbounded", json_boolean(kernel_unbounded_handler(object)));
	json_object_set_new(object, "handles", list_json(attrs[OSNC_SPINE_ATTR_BINDINGS], handle_json));
	json_object_set_new(object, "shares", list_json(attrs[OSNC_SPINE_ATTR_SHARES], share_json));
	json_object_set_new(object, "counters", counters_json(attrs[OSNC_SPINE_ATTR_COUNTERS]));
	json_object_set_new(object, "cpu_runs", cpu_runs_json(attrs[OSNC_SPINE_ATTR_CPU_RUNS]));
	json_object_set_new(object, "match", match_list_json(attrs[OSNC_SPINE_ATTR_MATCH]));
	json_object_set_new(object, "confine", match_list_json(attrs[OSNC_SPINE_ATTR_CONFINE]));
	return json_array_append_new(arg, object) ? -ENOMEM : 0;
}

/* Messages by what became of them: first those with which all was well, called so. */
static json_t *reasons_json(struct nlattr *nest, const char *well)
{
	static const char *const words[] = {
#define X(name, word, text) [OSNC_SPINE_DROP_##name] = (word),
		OSNC_SPINE_DROPS(X)
#undef X
	};
	struct nlattr *count[__OSNC_SPINE_DROPS + 1] = { NULL };
	json_t *object = json_object();
	int i;

	if (nla_parse_nested(count, __OSNC_SPINE_DROPS, nest, NULL))
		return object;
	for (i = 0; i < __OSNC_SPINE_DROPS; i++)
		if (count[i + 1])
			json_object_set_new(object, i ? words[i] : well,
					    json_integer((json_int_t)nla_get_u64(count[i + 1])));
	return object;
}

static int note_endpoint(uint8_t command, struct nlattr **attrs, void *arg)
{
	json_t *object;

	if (!attrs[OSNC_SPINE_ATTR_DEVICE] || !attrs[OSNC_SPINE_ATTR_ENDPOINT] || !attrs[OSNC_SPINE_ATTR_DROPS])
		return -EBADMSG;
	object = json_object();
	set_device(object, attrs[OSNC_SPINE_ATTR_DEVICE]);
	set_number(object, "endpoint", attrs, OSNC_SPINE_ATTR_ENDPOINT);
	json_object_set_new(object, "messages", reasons_json(attrs[OSNC_SPINE_ATTR_DROPS], "taken"));
	if (attrs[OSNC_SPINE_ATTR_SENT])
		json_object_set_new(object, "sent", reasons_json(attrs[OSNC_SPINE_ATTR_SENT], "left"));
	return json_array_append_new(arg, object) ? -ENOMEM : 0;
}

static int dump(struct keel_netlink *kernel, uint8_t command, keel_netlink_fn note, uint32_t device, json_t **out,
		struct keel_buffer *error)
{
	json_t *array = NULL;
	int ret = -EAGAIN;

	for (int i = 0; i < TRIES && ret == -EAGAIN; i++) {
		struct nl_msg *message = keel_netlink_message(kernel, command, NLM_F_DUMP);

		json_decref(array);
		array = json_array();
		if (!message || (device && nla_put_u32(message, OSNC_SPINE_ATTR_DEVICE, device))) {
			nlmsg_free(message);
			ret = -ENOMEM;
			break;
		}
		keel_buffer_clear(error);
		ret = keel_netlink_ask(kernel, message, OSNC_SPINE_ATTR_MAX, note, array, error);
	}
	if (ret)
		json_decref(array);
	else
		*out = array;
	return ret;
}

int kernel_extensions(struct keel_netlink *kernel, uint32_t device, json_t **out, struct keel_buffer *error)
{
	return dump(kernel, OSNC_SPINE_CMD_EXTENSION_GET, note_extension, device, out, error);
}

int kernel_endpoints(struct keel_netlink *kernel, uint32_t device, json_t **out, struct keel_buffer *error)
{
	return dump(kernel, OSNC_SPINE_CMD_ENDPOINT_GET, note_endpoint, device, out, error);
}

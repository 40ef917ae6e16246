// SPDX-License-Identifier: GPL-2.0-or-later
/* Decisions about objects that have no SID. */
#include <errno.h>
#include <string.h>

#include "daemons/policyd/access/access.h"

int access_request_parse(const char *subject, const char *object, const char *operation, struct keel_arena *arena,
			 struct access_request *out, struct keel_buffer *error)
{
	int ret = policy_object_parse(&access_vocabulary, subject, arena, &out->subject, error);
	const struct policy_class *class;

	if (!ret)
		ret = policy_object_parse(&access_vocabulary, object, arena, &out->object, error);
	if (ret)
		return ret;
	class = &access_vocabulary.classes[out->object.class];
	ret = policy_operation_find(class, operation, strlen(operation));
	if (ret < 0) {
		keel_buffer_printf(error, "class %s has no operation \"%s\"", class->name, operation);
		return -EINVAL;
	}
	out->operation = (unsigned)ret;
	return 0;
}

int access_probe_init(struct access_probe *probe, const struct access_engine *origin, struct keel_arena *arena)
{
	const struct policy_object blank = { .class = ACCESS_CLASSES };
	int ret = access_labels_init(&probe->labels, arena, OSNC_SID_FIRST_FREE + origin->policy->n_groups + 2);

	probe->origin = origin;
	if (!ret)
		ret = access_engine_init(&probe->engine, origin->policy, &probe->labels, arena);
	if (ret)
		return ret;
	probe->source = probe->labels.count;
	probe->target = probe->source + 1;
	ret = access_label_put(&probe->labels, probe->source, &blank);
	return ret ? ret : access_label_put(&probe->labels, probe->target, &blank);
}

/* The others concern spine devices, which always have their names. */
static bool operation_is_on_any_device(unsigned operation)
{
	return operation == OSNC_OP_ATTACH || operation == OSNC_OP_DETACH;
}

/* The attributes that the kernel decides on. */
static struct policy_object probe_object_get(const struct access_probe *probe, const struct access_request *request)
{
	struct policy_object object = request->object;

	if ((object.class == ACCESS_FUNCTION && !access_label_find(probe->origin->labels, &object)) ||
	    (object.class == ACCESS_MODULE && request->operation == OSNC_OP_UNLOAD_MODULE))
		return (struct policy_object){ .class = object.class };
	if (object.class == ACCESS_DEVICE && operation_is_on_any_device(request->operation) &&
	    !access_device_is_named(probe->origin, object.facts[0]))
		object.facts[0] = NULL;
	if (object.class == ACCESS_MODULE && !object.facts[ACCESS_MODULE_SIGNED])
		object.facts[ACCESS_MODULE_SIGNED] = "no";
	if (object.class == ACCESS_BYTECODE)
		access_bytecode_normalize(&probe->origin->keyrings, &object);
	return object;
}

int access_probe_explain(struct access_probe *probe, const struct access_request *request, struct access_answer *out)
{
	const struct policy_object object = probe_object_get(probe, request);
	const unsigned fixed = access_label_find(&probe->labels, &request->subject);
	const bool built_in = fixed == OSNC_SID_INIT || fixed == OSNC_SID_MANAGER;
	int ret = access_label_put(&probe->labels, probe->source, &request->subject);

	if (!ret)
		ret = access_label_put(&probe->labels, probe->target, &object);
	if (ret)
		return ret;
	probe->engine.revocations = probe->origin->revocations;
	access_engine_update(&probe->engine);
	if (access_is_mediated(&probe->engine, object.class, request->operation))
		access_explain(&probe->engine, built_in ? fixed : probe->source, probe->target, request->operation,
			       out);
	else
		*out = (struct access_answer){ .verdict = OSNC_ACCESS_ALLOWED, .reason = ACCESS_REASON_UNMEDIATED };
	return 0;
}

int access_probe_ports(struct access_probe *probe, const struct access_module_table *devices, const char *subject,
		       struct access_ports *out)
{
	struct access_request request = { { ACCESS_DOMAIN, { subject } }, { ACCESS_DEVICE }, OSNC_OP_ATTACH };
	struct access_answer answer;
	int ret = access_probe_explain(probe, &request, &answer);

	if (ret)
		return ret;
	*out = (struct access_ports){ .may_attach = answer.verdict != OSNC_ACCESS_REFUSED };
	for (unsigned i = 0; i < devices->count; i++) {
		const struct access_module_entry *entry = &devices->entries[i];

		if (entry->key.kind != OSNC_DEVICE_KEY_CLASS && entry->key.kind != OSNC_DEVICE_KEY_NAMED)
			continue;
		request.object = probe->origin->labels->objects[entry->value];
		ret = access_probe_explain(probe, &request, &answer);
		if (ret)
			return ret;
		if (answer.verdict != OSNC_ACCESS_REFUSED)
			out->may_attach = true;
		else if (entry->key.kind == OSNC_DEVICE_KEY_NAMED)
			out->is_banned = true;
	}
	return 0;
}

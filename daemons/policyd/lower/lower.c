// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/policyd/lower/lower.h"

#include <dirent.h>
#include <errno.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <stdio.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/rtnetlink.h"

#define DEVICES "/sys/class/net/"
#define LOWER_PREFIX "lower_"

/* The device, then each lower device once for each path to it. */
struct stack {
	char names[OSNC_DEVICE_LOWERS_MAX + 1][OSNC_DEVICE_NAME_SIZE];
	unsigned count;
};

/* Appends the direct lower devices of an entry. Returns 0, -E2BIG if they do not fit, or another -errno. */
static int stack_extend(struct stack *stack, unsigned index)
{
	char path[sizeof(DEVICES) + OSNC_DEVICE_NAME_SIZE];
	DIR *directory;
	int ret = 0;

	snprintf(path, sizeof(path), DEVICES "%s", stack->names[index]);
	directory = opendir(path);
	if (!directory)
		return errno == ENOENT || errno == ENOTDIR ? 0 : -errno;
	for (const struct dirent *file = readdir(directory); file && !ret; file = readdir(directory)) {
		if (strncmp(file->d_name, LOWER_PREFIX, strlen(LOWER_PREFIX)) != 0)
			continue;
		if (stack->count == KEEL_COUNT(stack->names))
			ret = -E2BIG;
		else
			snprintf(stack->names[stack->count++], OSNC_DEVICE_NAME_SIZE, "%.*s", OSNC_DEVICE_NAME_SIZE - 1,
				 file->d_name + strlen(LOWER_PREFIX));
	}
	closedir(directory);
	return ret;
}

static int stack_read(struct stack *stack, const char *name)
{
	int ret = 0;

	stack->count = 0;
	if (strlen(name) >= OSNC_DEVICE_NAME_SIZE || strchr(name, '/'))
		return 0;
	memcpy(stack->names[stack->count++], name, strlen(name) + 1);
	for (unsigned i = 0; !ret && i < stack->count; i++)
		ret = stack_extend(stack, i);
	return ret;
}

static bool kind_is_open(const struct nlattr *kind)
{
#define X(name) name,
	static const char *const kinds[] = { OSNC_DEVICE_OPEN_KINDS(X) };
#undef X

	for (size_t i = 0; i < KEEL_COUNT(kinds); i++)
		if (!nla_strcmp(kind, kinds[i]))
			return true;
	return false;
}

static int link_read(struct nl_msg *message, void *arg)
{
	struct nlattr *info = nlmsg_find_attr(nlmsg_hdr(message), sizeof(struct ifinfomsg), IFLA_LINKINFO);
	const struct nlattr *kind = info ? nla_find(nla_data(info), nla_len(info), IFLA_INFO_KIND) : NULL;
	bool *is_open = arg;

	*is_open = kind && kind_is_open(kind);
	return NL_OK;
}

/* Returns 1 if the device is of OSNC_DEVICE_OPEN_KINDS, 0 if it is not or does not exist, or -errno. */
static int device_is_open(struct nl_sock *route, const char *name)
{
	const struct ifinfomsg header = { 0 };
	struct nl_msg *message = keel_rtnetlink_message(RTM_GETLINK, 0, &header, sizeof(header));
	bool is_open = false;
	int ret;

	if (message && nla_put_string(message, IFLA_IFNAME, name))
		nlmsg_free(keel_take(message));
	ret = keel_rtnetlink_ask(route, message, link_read, &is_open, NULL);
	if (ret == -ENODEV)
		return 0;
	return ret ? ret : is_open;
}

/* The same for any device of the stack. */
static int stack_is_open(const struct stack *stack)
{
	struct nl_sock *route = keel_rtnetlink_open();
	int ret = route ? 0 : -EIO;

	for (unsigned i = 0; !ret && i < stack->count; i++)
		ret = device_is_open(route, stack->names[i]);
	nl_socket_free(route);
	return ret;
}

static bool answer_is_stricter(const struct access_answer *answer, const struct access_answer *than)
{
	if (answer->verdict == than->verdict)
		return answer->recorded && !than->recorded;
	return answer->verdict == OSNC_ACCESS_REFUSED || than->verdict == OSNC_ACCESS_ALLOWED;
}

static int lower_compare(struct access_probe *probe, const struct access_request *upper, const char *name,
			 enum lower_relation relation, struct access_answer *answer, struct lower_cause *cause)
{
	const struct access_request request = { upper->subject, { ACCESS_DEVICE, { name } }, upper->operation };
	struct access_answer found;
	const int ret = access_probe_explain(probe, &request, &found);

	if (ret || !answer_is_stricter(&found, answer))
		return ret;
	if (relation == LOWER_POSSIBLE && found.verdict == OSNC_ACCESS_ALLOWED)
		return 0;
	*answer = found;
	cause->relation = relation;
	snprintf(cause->name, sizeof(cause->name), "%s", name);
	return 0;
}

static int labels_compare(struct access_probe *probe, const struct access_module_table *devices,
			  const struct access_request *request, enum lower_relation relation,
			  struct access_answer *answer, struct lower_cause *cause)
{
	const unsigned kind = relation == LOWER_UNKNOWN ? OSNC_DEVICE_KEY_CLASS : OSNC_DEVICE_KEY_NAMED;
	int ret = 0;

	for (unsigned i = 0; !ret && i < devices->count; i++) {
		const struct access_module_entry *entry = &devices->entries[i];

		if (entry->key.kind == kind)
			ret = lower_compare(probe, request, probe->origin->labels->objects[entry->value].facts[0],
					    relation, answer, cause);
	}
	return ret;
}

int lower_explain(struct access_probe *probe, const struct access_module_table *devices,
		  const struct access_request *request, struct access_answer *answer, struct lower_cause *cause)
{
	struct stack stack;
	int ret;

	*cause = (struct lower_cause){ .relation = LOWER_PRESENT };
	if (request->object.class != ACCESS_DEVICE || !request->object.facts[0] || !devices->count)
		return 0;
	ret = stack_read(&stack, request->object.facts[0]);
	for (unsigned i = 1; !ret && i < stack.count; i++)
		if (access_lower_is_named(probe->origin, stack.names[i]))
			ret = lower_compare(probe, request, stack.names[i], LOWER_PRESENT, answer, cause);
	if (ret == -E2BIG)
		return labels_compare(probe, devices, request, LOWER_UNKNOWN, answer, cause);
	if (!ret && request->operation == OSNC_OP_ATTACH)
		ret = stack_is_open(&stack);
	if (ret <= 0)
		return ret;
	return labels_compare(probe, devices, request, LOWER_POSSIBLE, answer, cause);
}

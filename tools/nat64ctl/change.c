// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/change.h"

#include <errno.h>
#include <linux/genetlink.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/setting.h"

#define EAMS_A_MESSAGE 48 /* a message is a page */

struct nl_msg *instance_message(const struct keel_netlink *kernel, uint8_t command, int flags, const char *name)
{
	struct nl_msg *message = keel_netlink_message(kernel, command, flags);

	if (message && name && nla_put_string(message, OSNC_NAT64_ATTR_INSTANCE_NAME, name)) {
		nlmsg_free(message);
		return NULL;
	}
	return message;
}

int tell(struct keel_netlink *kernel, struct nl_msg *message, struct keel_buffer *error)
{
	return keel_netlink_ask(kernel, message, OSNC_NAT64_ATTR_MAX, NULL, NULL, error);
}

static void change_warn_retired(struct nl_msg *message)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer warnings = { 0 };
	struct nlattr *attrs[OSNC_NAT64_ATTR_MAX + 1];

	if (!nlmsg_parse(nlmsg_hdr(message), GENL_HDRLEN, attrs, OSNC_NAT64_ATTR_MAX, NULL))
		settings_describe_retired(attrs, "nat64ctl: warning: ", &warnings);
	if (warnings.len)
		fputs(keel_buffer_text(&warnings), stderr);
}

int change_instance(struct keel_netlink *kernel, uint8_t command, const char *name, bool defaults, char **settings,
		    int n, struct keel_buffer *error)
{
	struct nl_msg *message = instance_message(kernel, command, 0, name);
	int ret = message ? 0 : -ENOMEM;

	if (!ret && defaults)
		ret = nla_put_flag(message, OSNC_NAT64_ATTR_DEFAULTS) ? -ENOMEM : 0;
	if (!ret)
		ret = settings_put(message, settings, n, error);
	if (ret) {
		nlmsg_free(message);
		return ret;
	}
	change_warn_retired(message);
	return tell(kernel, message, error);
}

int change_leave_transit(struct keel_netlink *kernel, const char *name, struct keel_buffer *error)
{
	char *setting = "transit=0";
	const int ret = change_instance(kernel, OSNC_NAT64_CMD_INSTANCE_SET, name, false, &setting, 1, error);

	if (!ret)
		fprintf(stderr,
			"nat64ctl: warning: 0.0.0.0 selects the automatic pool, so instance %s gets transit=0 and "
			"bypasses the IPv4 rules\n",
			name);
	return ret;
}

void change_warn_bypass(struct nlattr **attrs)
{
	/* A module without clients does not tell whether transit is set. */
	if (nla_get_u8(attrs[OSNC_NAT64_ATTR_MODE]) != OSNC_NAT64_STATEFUL || !attrs[OSNC_NAT64_ATTR_CLIENTS])
		return;
	if (instance_setting(attrs, OSNC_NAT64_SETTING_TRANSIT) || !instance_setting(attrs, OSNC_NAT64_SETTING_HOOKS))
		return;
	if (!(nla_get_u32(attrs[OSNC_NAT64_ATTR_STRICT_QUOTAS]) & OSNC_NAT64_QUOTA_TRANSIT))
		fprintf(stderr,
			"nat64ctl: warning: instance %s uses what transit mode lacks, so it bypasses the IPv4 rules: see "
			"\"Transit mode\" in nat64(7), or confirm it with transit=0\n",
			nla_get_string(attrs[OSNC_NAT64_ATTR_INSTANCE_NAME]));
}

int run_instance_add(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		     struct keel_buffer *error)
{
	return change_instance(kernel, OSNC_NAT64_CMD_INSTANCE_ADD, operands[0], false, operands + 1, n - 1, error);
}

int run_instance_set(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		     struct keel_buffer *error)
{
	return change_instance(kernel, OSNC_NAT64_CMD_INSTANCE_SET, operands[0], false, operands + 1, n - 1, error);
}

int run_instance_remove(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
			struct keel_buffer *error)
{
	return tell(kernel, instance_message(kernel, OSNC_NAT64_CMD_INSTANCE_REMOVE, 0, operands[0]), error);
}

static int set_pool6(struct keel_netlink *kernel, const char *name, const char *prefix, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer word;
	char *words[1];

	keel_buffer_init(&word, 0);
	keel_buffer_printf(&word, "pool6=%s", prefix);
	words[0] = (char *)keel_buffer_text(&word);
	return change_instance(kernel, OSNC_NAT64_CMD_INSTANCE_SET, name, false, words, 1, error);
}

int run_pool6_set(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		  struct keel_buffer *error)
{
	return set_pool6(kernel, operands[0], operands[1], error);
}

int run_pool6_remove(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		     struct keel_buffer *error)
{
	return set_pool6(kernel, operands[0], "none", error);
}

/* ---- EAMT --------------------------------------------------------------------------------------------- */

int eam_parse(const char *v4, const char *v6, struct eam *out, struct keel_buffer *error)
{
	struct eam eam;
	int ret = prefix4_parse(v4, &eam.v4, error);

	if (!ret)
		ret = prefix6_parse(v6, &eam.v6, error);
	if (!ret)
		*out = eam;
	return ret;
}

static int put_eam(struct nl_msg *message, const struct eam *eam)
{
	struct nlattr *nest = nla_nest_start(message, OSNC_NAT64_ATTR_EAM | NLA_F_NESTED);

	if (!nest || nla_put_u32(message, OSNC_NAT64_EAM_V4, eam->v4.address.s_addr) ||
	    nla_put_u8(message, OSNC_NAT64_EAM_V4_LENGTH, eam->v4.length) ||
	    nla_put(message, OSNC_NAT64_EAM_V6, sizeof(eam->v6.address), &eam->v6.address) ||
	    nla_put_u8(message, OSNC_NAT64_EAM_V6_LENGTH, eam->v6.length))
		return -ENOMEM;
	return nla_nest_end(message, nest) < 0 ? -ENOMEM : 0;
}

int change_eamt(struct keel_netlink *kernel, uint8_t command, const char *name, const struct eam *eams, size_t n,
		struct keel_buffer *error)
{
	for (size_t at = 0; at < n; at += EAMS_A_MESSAGE) {
		struct nl_msg *message = instance_message(kernel, command, 0, name);
		int ret = message ? 0 : -ENOMEM;

		for (size_t i = at; i < n && i < at + EAMS_A_MESSAGE && !ret; i++)
			ret = put_eam(message, &eams[i]);
		if (ret) {
			nlmsg_free(message);
			return ret;
		}
		ret = tell(kernel, message, error);
		if (ret)
			return ret;
	}
	return 0;
}

static int change_one(struct keel_netlink *kernel, uint8_t command, char **operands, struct keel_buffer *error)
{
	struct eam eam;
	const int ret = eam_parse(operands[1], operands[2], &eam, error);

	return ret ? ret : change_eamt(kernel, command, operands[0], &eam, 1, error);
}

int run_eamt_add(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		 struct keel_buffer *error)
{
	return change_one(kernel, OSNC_NAT64_CMD_EAMT_ADD, operands, error);
}

int run_eamt_remove(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		    struct keel_buffer *error)
{
	return change_one(kernel, OSNC_NAT64_CMD_EAMT_REMOVE, operands, error);
}

int run_eamt_flush(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		   struct keel_buffer *error)
{
	return tell(kernel, instance_message(kernel, OSNC_NAT64_CMD_EAMT_REMOVE, 0, operands[0]), error);
}

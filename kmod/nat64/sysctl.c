// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/sysctl.h"

#include <linux/slab.h>
#include <linux/string.h>
#include <linux/sysctl.h>

#include "kmod/compat/sysctl.h"

/* X(name, default, most, "what it limits"): a namespace's root may lower and raise them up to most, which bounds the memory it can take. */
/* clang-format off */
#define NAT64_LIMITS(X) \
	X(max_instances, 16, 256, "Maximum instances in the namespace.") \
	X(max_eamt, 65536, 1048576, "Maximum EAMT entries per instance.") \
	X(max_transactions, 8, 64, "Maximum open netlink transactions in the namespace.") \
	X(max_sessions, 1048576, 67108864, "Maximum sessions of all stateful instances in the namespace.")
/* clang-format on */

#define X(name, standard, most, ...) static unsigned int name##_most = most;
NAT64_LIMITS(X)
#undef X

/* clang-format off */
static const struct ctl_table rows[] = {
#define X(name, standard, most, ...) \
	{ .procname = #name, \
	  .data = (void *)offsetof(struct nat64_net, name), \
	  .maxlen = sizeof(u32), \
	  .mode = 0644, \
	  .proc_handler = proc_douintvec_minmax, \
	  .extra1 = SYSCTL_ONE, \
	  .extra2 = &name##_most },
	NAT64_LIMITS(X)
#undef X
		COMPAT_SYSCTL_END
};
/* clang-format on */

#define ROWS (ARRAY_SIZE(rows) - COMPAT_SYSCTL_ENDS)

/* ---- what instances start from: net.nat64.default.*, a row for each setting that is a number ---------------------- */

static u32 bounds[__OSNC_NAT64_SETTING_END][2] = {
#define X(name, text, kind, least, most, ...) [OSNC_NAT64_SETTING_##name] = { (u32)(least), (u32)(most) },
	OSNC_NAT64_SETTINGS(X)
#undef X
};

/* With _ where the setting has -. */
static char names[__OSNC_NAT64_SETTING_END][32];

/* Ends with an empty row, which some kernels need. */
static struct ctl_table default_rows[__OSNC_NAT64_SETTING_END] __ro_after_init;
static unsigned int default_row_count __ro_after_init;

static void __init nat64_sysctl_add_default(int setting, const char *name, const char *kind)
{
	if (!strcmp(kind, "RETIRED"))
		return;
	strscpy(names[setting], name, sizeof(names[setting]));
	strreplace(names[setting], '-', '_');
	default_rows[default_row_count++] = (struct ctl_table){
		.procname = names[setting],
		.data = (void *)(offsetof(struct nat64_net, defaults.value) + setting * sizeof(u32)),
		.maxlen = sizeof(u32),
		.mode = 0644,
		.proc_handler = (s32)bounds[setting][0] < 0 ? proc_dointvec_minmax : proc_douintvec_minmax,
		.extra1 = &bounds[setting][0],
		.extra2 = &bounds[setting][1],
	};
}

void __init nat64_sysctl_init(void)
{
#define X(name, text, kind, ...) \
	static_assert(sizeof(text) <= sizeof(names[0])); \
	nat64_sysctl_add_default(OSNC_NAT64_SETTING_##name, text, #kind);
	OSNC_NAT64_SETTINGS(X)
#undef X
}

/* ---- both ------------------------------------------------------------------------------------------------------ */

/* A table of a namespace's own, whose data are offsets in its struct. NULL: no memory. */
static struct ctl_table_header *add(struct nat64_net *nn, const char *path, const struct ctl_table *template,
				    size_t size, unsigned int count)
{
	struct ctl_table *table = kmemdup(template, size, GFP_KERNEL_ACCOUNT);
	struct ctl_table_header *header;
	unsigned int i;

	if (!table)
		return NULL;
	for (i = 0; i < count; i++)
		table[i].data = (char *)nn + (unsigned long)table[i].data;
	header = compat_register_net_sysctl(nn->net, path, table, count);
	if (!header)
		kfree(table);
	return header;
}

static void drop(struct ctl_table_header *header)
{
	const struct ctl_table *table = header->ctl_table_arg;

	unregister_net_sysctl_table(header);
	kfree(table);
}

int nat64_sysctl_register(struct nat64_net *nn)
{
#define X(name, standard, ...) nn->name = standard;
	NAT64_LIMITS(X)
#undef X
	nat64_settings_default(&nn->defaults);
	nn->sysctl = add(nn, "net/nat64", rows, sizeof(rows), ROWS);
	if (!nn->sysctl)
		return -ENOMEM;
	nn->sysctl_defaults = add(nn, "net/nat64/default", default_rows, sizeof(default_rows), default_row_count);
	if (!nn->sysctl_defaults) {
		drop(nn->sysctl);
		return -ENOMEM;
	}
	return 0;
}

void nat64_sysctl_unregister(struct nat64_net *nn)
{
	drop(nn->sysctl_defaults);
	drop(nn->sysctl);
}

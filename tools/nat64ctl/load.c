// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A file with the whole configuration of a namespace, a statement a line:
 *
 *	# a comment
 *	version NUMBER
 *	instance NAME [SETTING=VALUE]...
 *	eamt NAME IPV4-PREFIX IPV6-PREFIX
 *	map NAME IPV6-PREFIX IPV4-PREFIX EA-BITS [OPTION=VALUE]...
 *	pool4 NAME PREFIX [PORT[-PORT] [MARK]]
 *	bib NAME PROTOCOL IPV6#PORT IPV4#PORT
 *	device NAME instance=INSTANCE|prefix=PREFIX [SETTING=VALUE]...   (version 2: device_file.h)
 *	address DEVICE ADDRESS[/LENGTH]                                  (version 2)
 *	route DEVICE PREFIX                                              (version 2)
 *
 * What it names is made or changed, what it does not name is removed; instances that stay keep their counters. BIB entries are no part
 * of the kernel's transaction: they follow when the rest is in force.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/device_file.h"
#include "tools/nat64ctl/entries.h"
#include "tools/nat64ctl/map/map.h"
#include "tools/nat64ctl/text.h"

#define EAMS_PER_BATCH 48 /* as many as one netlink message holds */
#define INSTANCES_MAX 256

struct names {
	char **name;
	size_t n;
};

static void free_names(struct names *names)
{
	for (size_t i = 0; i < names->n; i++)
		free(names->name[i]);
	free(names->name);
}

/* The index of name, or names->n. */
static size_t names_find(const struct names *names, const char *name)
{
	size_t i = 0;

	while (i < names->n && strcmp(names->name[i], name))
		i++;
	return i;
}

static bool has_name(const struct names *names, const char *name)
{
	return names_find(names, name) < names->n;
}

static int add_name(struct names *names, const char *name)
{
	char **grown = realloc(names->name, (names->n + 1) * sizeof(*grown));

	if (!grown)
		return -ENOMEM;
	names->name = grown;
	grown[names->n] = strdup(name);
	if (!grown[names->n])
		return -ENOMEM;
	names->n++;
	return 0;
}

/* ---- statements --------------------------------------------------------------------------------------- */

struct load {
	struct keel_netlink *kernel;
	struct names there;            /* in the kernel before */
	struct names stateful;         /* among those */
	struct names in_transit;       /* likewise */
	struct names stated;           /* in the file so far */
	bool nested[INSTANCES_MAX];    /* by index in stated: eamt-overlap is set */
	bool automatic[INSTANCES_MAX]; /* likewise: it can have an automatic pool */
	bool transit[INSTANCES_MAX];   /* likewise: without a pool4, it has the implicit one */
	struct entries eamt, pool4, bib;
	struct device_file devices;
	size_t eams_sent;
	unsigned line; /* that an error is reported for; 0: the whole file */
};

/* What goes with a device is not the file's. */
static int note_name(uint8_t command, struct nlattr **attrs, void *arg)
{
	const char *name = nla_get_string(attrs[OSNC_NAT64_ATTR_INSTANCE_NAME]);
	struct load *load = arg;
	int ret;

	if (attrs[OSNC_NAT64_ATTR_DEVICE])
		return 0;
	ret = add_name(&load->there, name);
	if (!ret && nla_get_u8(attrs[OSNC_NAT64_ATTR_MODE]) == OSNC_NAT64_STATEFUL)
		ret = add_name(&load->stateful, name);
	if (!ret && instance_setting(attrs, OSNC_NAT64_SETTING_TRANSIT))
		ret = add_name(&load->in_transit, name);
	return ret;
}

/* A fail-over pair is never in transit mode by default, so only the change is news. */
static int load_warn_bypass(uint8_t command, struct nlattr **attrs, void *arg)
{
	const struct load *load = arg;

	if (!instance_setting(attrs, OSNC_NAT64_SETTING_FAILOVER) ||
	    has_name(&load->in_transit, nla_get_string(attrs[OSNC_NAT64_ATTR_INSTANCE_NAME])))
		change_warn_bypass(attrs);
	return 0;
}

/* Sends the pending EAMT entries, which are of one instance. On failure, load->line is that of the rejected entry. */
static int send_eams(struct load *load, struct keel_buffer *error)
{
	const size_t count = load->eamt.count - load->eams_sent;
	struct eam batch[EAMS_PER_BATCH];
	const struct entry *pending;
	const char *name;

	if (!count)
		return 0;
	pending = &load->eamt.entry[load->eams_sent];
	name = load->stated.name[pending->instance];
	load->eams_sent += count;
	for (size_t i = 0; i < count; i++)
		batch[i] = pending[i].eam;
	if (!change_eamt(load->kernel, OSNC_NAT64_CMD_EAMT_ADD, name, batch, count, error))
		return 0;
	/* A rejected message changes nothing, so the entries can be retried singly. */
	keel_buffer_clear(error);
	for (size_t i = 0; i < count; i++) {
		const int ret = change_eamt(load->kernel, OSNC_NAT64_CMD_EAMT_ADD, name, &batch[i], 1, error);

		if (ret) {
			load->line = pending[i].line;
			return ret;
		}
	}
	return 0;
}

/* The value that an instance statement gives a setting, or otherwise. */
static const char *words_value(char **words, int n, const char *name, const char *otherwise)
{
	for (int i = n - 1; i >= 2; i--)
		if (text_value(words[i], name))
			return text_value(words[i], name);
	return otherwise;
}

static bool word_is_off(const char *word)
{
	long long value;

	return (text_parse_flag(word, &value) || text_parse_number(word, &value)) && !value;
}

/* Whether the instance can use the router's addresses while it has no pool4. */
static bool words_allow_automatic(char **words, int n)
{
	if (strcasecmp(words_value(words, n, "mode", ""), "stateful") != 0)
		return false;
	if (!strchr(words_value(words, n, "pool6", ""), ':'))
		return false;
	if (!word_is_off(words_value(words, n, "transit", "0")) ||
	    !word_is_off(words_value(words, n, "address-per-host", "0")))
		return false;
	return !word_is_off(words_value(words, n, "hooks", "1")) && word_is_off(words_value(words, n, "failover", "0"));
}

/* owned: the instance belongs to a device, which exists. */
static int state_instance(struct load *load, char **words, int n, bool owned, struct keel_buffer *error)
{
	int ret;

	if (n < 2 || has_name(&load->stated, words[1])) {
		keel_buffer_puts(error,
				 n < 2 ? "instance NAME [SETTING=VALUE]..." : "the instance is already declared");
		return -EINVAL;
	}
	if (load->stated.n == INSTANCES_MAX) {
		keel_buffer_printf(error, "more than %d instances", INSTANCES_MAX);
		return -E2BIG;
	}
	load->nested[load->stated.n] = !word_is_off(words_value(words, n, "eamt-overlap", "0"));
	load->automatic[load->stated.n] = words_allow_automatic(words, n);
	load->transit[load->stated.n] = !word_is_off(words_value(words, n, "transit", "1"));
	ret = add_name(&load->stated, words[1]);
	if (ret)
		return ret;
	if (!owned && !has_name(&load->there, words[1]))
		return change_instance(load->kernel, OSNC_NAT64_CMD_INSTANCE_ADD, words[1], false, words + 2, n - 2,
				       error);
	/* Not an error, because released versions load such a file. */
	if (has_name(&load->stateful, words[1]) && !words_value(words, n, "mode", NULL))
		fprintf(stderr,
			"nat64ctl: warning: line %u has no mode, so instance %s keeps its mode and pool4 now, but is "
			"stateless after a restart: add mode=stateful\n",
			load->line, words[1]);
	ret = change_instance(load->kernel, OSNC_NAT64_CMD_INSTANCE_SET, words[1], true, words + 2, n - 2, error);
	if (!ret)
		ret = tell(load->kernel, instance_message(load->kernel, OSNC_NAT64_CMD_EAMT_REMOVE, 0, words[1]),
			   error);
	if (!ret)
		ret = map_flush(load->kernel, words[1], error);
	/* What was mapped on lines that are stated again goes on: only the end of the transaction counts. */
	for (int i = 2; i < n && !ret; i++)
		if (!strcasecmp(words[i], "mode=stateful"))
			ret = tell(load->kernel,
				   instance_message(load->kernel, OSNC_NAT64_CMD_POOL4_REMOVE, 0, words[1]), error);
	return ret;
}

/* Checks the number of words against usage and finds the instance that the statement names. */
static int entry_init(struct entry *entry, const struct load *load, char **words, bool complete, const char *usage,
		      struct keel_buffer *error)
{
	if (!complete) {
		keel_buffer_printf(error, "expected: %s", usage);
		return -EINVAL;
	}
	*entry = (struct entry){ .line = load->line, .instance = names_find(&load->stated, words[1]) };
	if (entry->instance < load->stated.n)
		return 0;
	keel_buffer_printf(error, "no earlier line declares the instance '%s'", words[1]);
	return -EINVAL;
}

static int state_pool4(struct load *load, char **words, int n, struct keel_buffer *error)
{
	struct entry entry;
	int ret = entry_init(&entry, load, words, n >= 3 && n <= 5, "pool4 NAME PREFIX [PORT[-PORT] [MARK]]", error);

	if (!ret)
		ret = pool4_parse(words + 2, n - 2, &entry.pool4, error);
	if (!ret)
		ret = change_pool4(load->kernel, OSNC_NAT64_CMD_POOL4_ADD, words[1], words + 2, n - 2, error);
	return ret ? ret : entries_add(&load->pool4, &entry);
}

static int state_eam(struct load *load, char **words, int n, struct keel_buffer *error)
{
	const size_t pending = load->eamt.count - load->eams_sent;
	struct entry entry;
	int ret = entry_init(&entry, load, words, n == 4, "eamt NAME IPV4-PREFIX IPV6-PREFIX", error);

	if (!ret)
		ret = eam_parse(words[2], words[3], &entry.eam, error);
	if (!ret && entries_check_eam(&entry, error))
		ret = -EINVAL;
	if (!ret && pending &&
	    (pending == EAMS_PER_BATCH || load->eamt.entry[load->eams_sent].instance != entry.instance))
		ret = send_eams(load, error);
	return ret ? ret : entries_add(&load->eamt, &entry);
}

static int state_map(struct load *load, char **words, int n, struct keel_buffer *error)
{
	struct entry entry;
	const int ret = entry_init(&entry, load, words, n >= 5, "map NAME " MAP_RULE_USAGE, error);

	return ret ? ret : map_state(load->kernel, words, n, error);
}

static int state_bib(struct load *load, char **words, int n, struct keel_buffer *error)
{
	struct entry entry;
	int ret = entry_init(&entry, load, words, n == 5, "bib NAME PROTOCOL IPV6#PORT IPV4#PORT", error);

	if (!ret)
		ret = fixed_parse(words + 2, &entry.bib, error);
	if (ret)
		return ret;
	/* The module would refuse these only after the commit. */
	if (entry.bib.pool.s_addr == INADDR_ANY && !load->automatic[entry.instance]) {
		keel_buffer_puts(
			error,
			"0.0.0.0 needs a stateful instance with a pool6, with hooks and without failover or transit");
		return -EINVAL;
	}
	if (!entry.bib.pool_port) {
		keel_buffer_puts(error, "the IPv4 port must not be 0");
		return -EINVAL;
	}
	if (entry.bib.pool.s_addr == INADDR_ANY && load->transit[entry.instance]) {
		load->transit[entry.instance] = false;
		ret = change_leave_transit(load->kernel, words[1], error);
	}
	return ret ? ret : entries_add(&load->bib, &entry);
}

/* device_file_parse() has validated the statement, except for what concerns instances. */
static int state_device(struct load *load, char **words, int n, struct keel_buffer *error)
{
	const struct device *device = &device_file_find(&load->devices, words[1])->device;
	const struct device_statement *owner = device_file_find(&load->devices, device->instance);
	char *settings[TEXT_WORDS_MAX + 1] = { words[0], words[1], "hooks=0" };
	int count = 3, ret;

	if (!device->owns) {
		if (owner && owner->device.owns)
			keel_buffer_printf(error, "the instance %s belongs to the device of that name",
					   device->instance);
		else if (!has_name(&load->stated, device->instance))
			keel_buffer_printf(error, "no earlier line declares the instance '%s'", device->instance);
		else
			return 0;
		return -EINVAL;
	}
	for (int i = 2; i < n; i++) {
		/* "prefix=" is one character longer than "pool6=". */
		if (text_value(words[i], "prefix"))
			settings[count++] = memcpy(words[i] + 1, "pool6", 5);
		else if (!text_value(words[i], "mtu"))
			settings[count++] = words[i];
	}
	ret = send_eams(load, error);
	return ret ? ret : state_instance(load, settings, count, true, error);
}

static int state(struct load *load, char *line, struct keel_buffer *error)
{
	char *words[TEXT_WORDS_MAX];
	const int n = text_split(line, words, error);

	if (n <= 0)
		return n;
	if (!strcasecmp(words[0], "instance")) {
		const int ret = send_eams(load, error);

		return ret ? ret : state_instance(load, words, n, false, error);
	}
	if (!strcasecmp(words[0], "eamt"))
		return state_eam(load, words, n, error);
	if (!strcasecmp(words[0], "pool4"))
		return state_pool4(load, words, n, error);
	if (!strcasecmp(words[0], "map"))
		return state_map(load, words, n, error);
	if (!strcasecmp(words[0], "bib"))
		return state_bib(load, words, n, error);
	if (!strcasecmp(words[0], "version")) {
		if (load->line == load->devices.version_line)
			return 0;
		keel_buffer_puts(error, "version must be the first statement");
	} else if (!strcasecmp(words[0], "device") || !strcasecmp(words[0], "route") ||
		   !strcasecmp(words[0], "address")) {
		if (load->devices.version >= DEVICE_FILE_VERSION)
			return strcasecmp(words[0], "device") ? 0 : state_device(load, words, n, error);
		keel_buffer_printf(error, "%s needs 'version 2' as the file's first statement", words[0]);
	} else {
		keel_buffer_printf(
			error,
			"unknown statement '%.40s'; expected instance, eamt, map, pool4, bib, device, address or route",
			words[0]);
	}
	return -EINVAL;
}

static int remove_rest(struct load *load, struct keel_buffer *error)
{
	for (size_t i = 0; i < load->there.n && !load->devices.is_edge; i++) {
		int ret;

		if (has_name(&load->stated, load->there.name[i]))
			continue;
		ret = tell(load->kernel,
			   instance_message(load->kernel, OSNC_NAT64_CMD_INSTANCE_REMOVE, 0, load->there.name[i]),
			   error);
		if (ret)
			return ret;
	}
	return 0;
}

/* The kernel names no entry when it rejects a commit. Looks for the line, and replaces the message if there is one. */
static void load_locate_conflict(struct load *load, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer conflict = { 0 };

	if (!strncmp(keel_buffer_text(error), "EAMT:", 5))
		load->line = entries_check_overlap(&load->eamt, load->nested, &conflict);
	else
		load->line = entries_check_pool4(&load->pool4, &conflict);
	if (!load->line)
		return;
	keel_buffer_clear(error);
	keel_buffer_puts(error, keel_buffer_text(&conflict));
}

/* Runs the transaction. On failure it ends with the socket, and nothing has changed. */
static int load_commit(struct load *load, char *text, struct keel_buffer *error)
{
	struct keel_netlink *kernel = load->kernel;
	int ret = tell(kernel, keel_netlink_message(kernel, OSNC_NAT64_CMD_BEGIN, 0), error);

	/* what is there is read within the transaction: if it changes before the commit, the kernel refuses that */
	if (!ret)
		ret = keel_netlink_ask(kernel, keel_netlink_message(kernel, OSNC_NAT64_CMD_INSTANCE_GET, NLM_F_DUMP),
				       OSNC_NAT64_ATTR_MAX, note_name, load, error);
	while (!ret && text) {
		load->line++;
		ret = state(load, strsep(&text, "\n"), error);
	}
	if (!ret)
		ret = send_eams(load, error);
	if (ret)
		return ret;
	load->line = entries_check_bib(&load->bib, &load->pool4, load->transit, error);
	ret = load->line ? -EINVAL : remove_rest(load, error);
	if (ret)
		return ret;
	ret = tell(kernel, keel_netlink_message(kernel, OSNC_NAT64_CMD_COMMIT, 0), error);
	if (ret == -EINVAL)
		load_locate_conflict(load, error);
	return ret;
}

/* ---- BIB entries, when the rest is in force ------------------------------------------------------------- */

static struct entry *stated_bib(const struct load *load, size_t instance, const struct fixed *fixed)
{
	for (size_t i = 0; i < load->bib.count; i++)
		if (load->bib.entry[i].instance == instance && fixed_same(&load->bib.entry[i].bib, fixed))
			return &load->bib.entry[i];
	return NULL;
}

/* Removes what is not stated first: what is may want its ports. */
static int remove_bibs(struct load *load, size_t instance, struct keel_buffer *error)
{
	const char *name = load->stated.name[instance];
	KEEL_AUTO_FREE struct fixed *there = NULL;
	size_t n = 0;
	int ret = fixed_list(load->kernel, name, &there, &n, error);

	for (size_t i = 0; i < n && !ret; i++) {
		struct entry *entry = stated_bib(load, instance, &there[i]);

		if (entry)
			entry->active = true;
		else
			ret = fixed_change(load->kernel, OSNC_NAT64_CMD_BIB_REMOVE, name, &there[i], error);
	}
	return ret;
}

static int follow_bibs(struct load *load, struct keel_buffer *error)
{
	int ret = 0;

	for (size_t i = 0; i < load->stated.n && !ret; i++)
		ret = remove_bibs(load, i, error);
	for (size_t i = 0; i < load->bib.count && !ret; i++) {
		const struct entry *entry = &load->bib.entry[i];

		load->line = entry->line;
		if (!entry->active)
			ret = fixed_change(load->kernel, OSNC_NAT64_CMD_BIB_ADD, load->stated.name[entry->instance],
					   &entry->bib, error);
	}
	if (ret)
		keel_buffer_puts(error, " (the file is active, except for the remaining static BIB entries)");
	return ret;
}

static int load_apply(struct load *load, char *text, struct keel_buffer *error)
{
	int ret = device_file_parse(&load->devices, text, error);

	if (!ret)
		ret = device_file_prepare(&load->devices, error);
	if (ret)
		load->line = load->devices.line;
	else
		ret = load_commit(load, text, error);
	if (ret) {
		device_file_undo(&load->devices);
		return ret;
	}
	ret = device_file_apply(&load->devices, error);
	load->line = load->devices.line;
	return ret ? ret : follow_bibs(load, error);
}

static void load_exit(struct load *load)
{
	free_names(&load->there);
	free_names(&load->stateful);
	free_names(&load->in_transit);
	free_names(&load->stated);
	free(load->eamt.entry);
	free(load->pool4.entry);
	free(load->bib.entry);
	device_file_exit(&load->devices);
}

int load_edge(struct keel_netlink *kernel, char *text, struct keel_buffer *error)
{
	struct load load = { .kernel = kernel, .devices.is_edge = true };
	const int ret = load_apply(&load, text, error);

	load_exit(&load);
	return ret;
}

static int load_text(struct keel_netlink *kernel, const char *path, char *text, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	struct load load = { .kernel = kernel };
	const int ret = load_apply(&load, text, &why);

	if (!ret) {
		keel_netlink_ask(kernel, keel_netlink_message(kernel, OSNC_NAT64_CMD_INSTANCE_GET, NLM_F_DUMP),
				 OSNC_NAT64_ATTR_MAX, load_warn_bypass, &load, &why);
	} else {
		keel_buffer_puts(error, text_name(path));
		if (load.line)
			keel_buffer_printf(error, ":%u", load.line);
		keel_buffer_printf(error, ": %s", why.len ? keel_buffer_text(&why) : strerror(-ret));
	}
	load_exit(&load);
	return ret;
}

int run_load(struct keel_netlink *kernel, const struct given *given, char **operands, int n, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const int ret = text_read(operands[0], &text, error);
	char empty[] = "";

	return ret ? ret : load_text(kernel, operands[0], text.len ? (char *)text.data : empty, error);
}

int run_unload(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
	       struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	struct device_file file = { .version = 1 };
	char empty[32];

	/* Stopping the unit must work even if the file has been removed or damaged. */
	if (!text_read(operands[0], &text, error))
		device_file_parse_version(&file, keel_buffer_text(&text), error);
	if (error->len)
		fprintf(stderr, "nat64ctl: %s; leaving devices alone\n", keel_buffer_text(error));
	keel_buffer_clear(error);
	snprintf(empty, sizeof(empty), "version %u", file.version);
	return load_text(kernel, operands[0], empty, error);
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* What the policy of this daemon speaks of; the operations are those of kmod/include/uapi/linux/osnc_access.h. */
#include "daemons/policyd/access/access.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

#define X(name, word, text) word,
static const char *const process_operations[] = { OSNC_PROCESS_OPERATIONS(X) };
static const char *const command_operations[] = { OSNC_COMMAND_OPERATIONS(X) };
static const char *const program_operations[] = { OSNC_PROGRAM_OPERATIONS(X) };
static const char *const map_operations[] = { OSNC_MAP_OPERATIONS(X) };
static const char *const device_operations[] = { OSNC_DEVICE_OPERATIONS(X) };
static const char *const extension_operations[] = { OSNC_EXTENSION_OPERATIONS(X) };
static const char *const endpoint_operations[] = { OSNC_ENDPOINT_OPERATIONS(X) };
static const char *const remote_operations[] = { OSNC_REMOTE_OPERATIONS(X) };
static const char *const function_operations[] = { OSNC_FUNCTION_OPERATIONS(X) };
static const char *const module_operations[] = { OSNC_MODULE_OPERATIONS(X) };
static const char *const region_operations[] = { OSNC_REGION_OPERATIONS(X) };
static const char *const bytecode_operations[] = { OSNC_BYTECODE_OPERATIONS(X) };
#undef X

static const char *const name_fact[] = { "name" };
static const char *const bytecode_facts[] = { "digest", "signed", "keyring" };
static const char *const type_fact[] = { "type" };
static const char *const process_facts[] = { "exe", "uid", "cgroup", "unit" };
static const char *const extension_facts[] = { "name", "owner" };
static const char *const function_facts[] = { "name", "module" };
static const char *const module_facts[] = { "name", "digest", "signed", "signer" };

#define NAMED(operations_, facts_) \
	.operations = operations_, .n_operations = COUNT(operations_), .facts = facts_, .n_facts = COUNT(facts_)

static const struct policy_class classes[ACCESS_CLASSES] = {
	/* who has been transferred to a domain makes things, too */
	[ACCESS_DOMAIN] = { .name = "domain", NAMED(process_operations, name_fact), .subject = true },
	[ACCESS_PROCESS] = { .name = "process", NAMED(process_operations, process_facts), .subject = true },
	[ACCESS_COMMAND] = { .name = "command", NAMED(command_operations, name_fact) },
	[ACCESS_PROGRAM] = { .name = "program", NAMED(program_operations, type_fact) },
	[ACCESS_MAP] = { .name = "map", NAMED(map_operations, type_fact) },
	[ACCESS_DEVICE] = { .name = "device", NAMED(device_operations, name_fact) },
	[ACCESS_EXTENSION] = { .name = "extension", NAMED(extension_operations, extension_facts), .subject = true },
	[ACCESS_ENDPOINT] = { .name = "endpoint",
			      .operations = endpoint_operations,
			      .n_operations = COUNT(endpoint_operations) },
	[ACCESS_REMOTE] = { .name = "remote",
			    .operations = remote_operations,
			    .n_operations = COUNT(remote_operations) },
	[ACCESS_FUNCTION] = { .name = "function", NAMED(function_operations, function_facts) },
	[ACCESS_MODULE] = { .name = "module",
			    NAMED(module_operations, module_facts),
			    .caseless = 1u << ACCESS_MODULE_DIGEST | 1u << ACCESS_MODULE_SIGNED },
	[ACCESS_REGION] = { .name = "region", NAMED(region_operations, type_fact) },
	[ACCESS_BYTECODE] = { .name = "bytecode",
			      NAMED(bytecode_operations, bytecode_facts),
			      .caseless = 1u << ACCESS_BYTECODE_DIGEST | 1u << ACCESS_BYTECODE_SIGNED },
};

static const char *const options[] = { "strict-ports" };

const struct policy_vocabulary access_vocabulary = { classes, ACCESS_CLASSES, ACCESS_DOMAIN, options, COUNT(options) };

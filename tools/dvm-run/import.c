// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvm-run/import.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "jvm-broker/security/security.h"
#include "tools/dvm-run/java_command.h"
#include "tools/lib/keel/cleanup.h"

static void property_add(struct keel_buffer *list, const char *property)
{
	keel_buffer_append(list, &property, sizeof(property));
}

static size_t lines_count(const struct keel_buffer *text)
{
	size_t n = 0;

	for (size_t i = 0; i < text->len; i++)
		n += text->data[i] == '\n';
	return n;
}

int import_policy(const char *name, const char *jdk, char *const *arguments, struct keel_buffer *text,
		  struct keel_buffer *error)
{
	KEEL_CLEANUP(security_import_exit) struct security_import import = { .prefix = "dvm-run: " };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer properties = { 0 };
	char home[sizeof("java.home=") + PATH_MAX] = "java.home=";
	struct java_command command;
	int ret;

	if (realpath(jdk, home + strlen(home)))
		property_add(&properties, home);
	java_command_parse(&command, arguments);
	for (size_t i = 0; i < command.n_options; i++)
		if (!strncmp(arguments[i], "-D", 2))
			property_add(&properties, arguments[i] + 2);
	property_add(&properties, NULL);
	if (properties.failed) {
		keel_buffer_printf(error, "cannot import %s: out of memory", name);
		return -ENOMEM;
	}
	import.properties = (const char *const *)properties.data;
	ret = security_import(&import, &(struct security_policy){ name, (const char *)text->data, text->len }, error);
	if (ret)
		return ret;
	fputs(keel_buffer_text(&import.omitted) ?: "", stderr);
	if (import.unchecked.len)
		fprintf(stderr,
			"dvm-run: %s: permissions without an equivalent: %zu; dvmctl policy import lists them\n", name,
			lines_count(&import.unchecked));
	keel_buffer_free(text);
	*text = import.text;
	import.text = (struct keel_buffer){ 0 };
	return 0;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/change/named.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#define NAME_MOST 1024 /* octets of CLASS.METHOD that patterns are held against */

static void replace(char *text, char from, char to)
{
	for (; *text; text++)
		if (*text == from)
			*text = to;
}

int named_hook(const char *text, bool told, char **copy, struct rewrite_hook *hook)
{
	char *dot;

	if (!text || !*text)
		return 0;
	*copy = strdup(text);
	if (!*copy)
		return -ENOMEM;
	dot = strrchr(*copy, '.');
	if (!dot || dot == *copy || !dot[1])
		return -EINVAL;
	*dot = '\0';
	replace(*copy, '.', '/');
	*hook = (struct rewrite_hook){ *copy, dot + 1, told };
	return 0;
}

bool named_matches(const char *patterns, const char *name)
{
	char pattern[NAME_MOST];

	while (*patterns) {
		const size_t len = strcspn(patterns, ",");

		if (len < sizeof(pattern)) {
			memcpy(pattern, patterns, len);
			pattern[len] = '\0';
			if (!fnmatch(pattern, name, 0))
				return true;
		}
		patterns += len + (patterns[len] == ',');
	}
	return false;
}

bool named_call(void *arg, const struct classfile_reference_parts *callee)
{
	char name[NAME_MOST];
	const int n = arg ? snprintf(name, sizeof(name), "%.*s.%.*s", (int)callee->owner_name.len,
				     callee->owner_name.data, (int)callee->name.len, callee->name.data)
			  : 0;

	if (!arg || n < 0 || n >= (int)sizeof(name))
		return true; /* a long name is no way past a guard */
	replace(name, '/', '.');
	return named_matches(arg, name);
}

int named_package(const char *text, char *to)
{
	const size_t len = strlen(text ?: NAMED_PACKAGE);

	if (len >= REWRITE_PACKAGE_MAX)
		return -EMSGSIZE;
	memcpy(to, text ?: NAMED_PACKAGE, len + 1);
	replace(to, '.', '/');
	if (len)
		memcpy(to + len, "/", 2);
	return 0;
}

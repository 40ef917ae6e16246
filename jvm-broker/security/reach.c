// SPDX-License-Identifier: GPL-2.0-or-later
/* The files and ports that some domain may use, for a confinement of the whole process. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "jvm-broker/security/pattern.h"

static uint32_t type_operations(const struct policy *policy, const struct policy_group *type, unsigned class)
{
	uint32_t operations = 0;

	for (const struct policy_group *domain = policy->groups; domain; domain = domain->next) {
		if (!domain->subject)
			continue;
		operations |= security_operations(policy, POLICY_ALLOW, domain, type, class) &
			      ~security_operations(policy, POLICY_DENY, domain, type, class);
		operations |= security_operations(policy, POLICY_PERMISSIVE, domain, type, class);
	}
	return operations;
}

/* The values of which the attribute must have one; NULL if it can have any. */
static const struct policy_value *matcher_values(const struct policy_matcher *matcher, unsigned fact)
{
	for (const struct policy_test *test = matcher->tests; test; test = test->next)
		if (test->fact == fact && !test->differs)
			return test->values;
	return NULL;
}

static void file_add(struct security_reach *reach, uint32_t operations, const char *pattern, size_t len,
		     const char *suffix)
{
	keel_buffer_putc(&reach->files, (uint8_t)operations);
	keel_buffer_append(&reach->files, pattern, len);
	keel_buffer_append(&reach->files, suffix, strlen(suffix) + 1);
}

static void files_add(struct security_reach *reach, const struct policy_matcher *matcher, uint32_t operations)
{
	const struct policy_value *value = matcher_values(matcher, 0);

	if (operations && !value)
		file_add(reach, operations, "*", 1, "");
	for (; operations && value; value = value->next)
		file_add(reach, operations, value->text, value->len, "");
}

/* Code may read its JAR, or what is below its directory. A pattern without a directory says nothing about those. */
static void code_add(struct security_reach *reach, const struct policy_matcher *matcher)
{
	for (const struct policy_value *value = matcher_values(matcher, 0); value; value = value->next) {
		const char *entry = strstr(value->text, "!/");

		if (*value->text == '/' && memchr(value->text + 1, '/', strcspn(value->text + 1, "*?")))
			file_add(reach, security_operation(SECURITY_CLASS_FILE, "read"), value->text,
				 entry ? (size_t)(entry - value->text) : value->len, "/*");
	}
}

static bool matcher_has_port(const struct policy_matcher *matcher, unsigned port)
{
	char text[sizeof("4294967295")];

	for (const struct policy_test *test = matcher->tests; test; test = test->next) {
		if (test->fact != SECURITY_SOCKET_PORT)
			continue;
		snprintf(text, sizeof(text), "%u", port);
		if (!policy_test_passes(test, text))
			return false;
	}
	return true;
}

static void ports_add(struct security_reach *reach, const struct policy_matcher *matcher, uint32_t operations)
{
	const struct policy_value *value = matcher_values(matcher, SECURITY_SOCKET_PORT);
	uint64_t least = 0, most = SECURITY_PORT_MAX;

	if (!operations || matcher_values(matcher, SECURITY_SOCKET_PATH))
		return;
	/* Most types name one port, and need no search. */
	if (value && !value->next && !value->range && !pattern_has_wildcard(value->text))
		least = most = strtoull(value->text, NULL, 10);
	for (uint64_t port = least; port <= most && port <= SECURITY_PORT_MAX; port++)
		if (matcher_has_port(matcher, (unsigned)port))
			reach->ports.data[port] |= (uint8_t)operations;
}

/* A Unix socket that listens is a new file, and one that is removed needs delete as any other. */
static void sockets_add(struct security_reach *reach, const struct policy_matcher *matcher, uint32_t operations)
{
	if (!(operations & security_operation(SECURITY_CLASS_SOCKET, "listen")))
		return;
	for (const struct policy_value *value = matcher_values(matcher, SECURITY_SOCKET_PATH); value;
	     value = value->next)
		file_add(reach, SECURITY_REACH_BIND, value->text, value->len, "");
}

int security_reach_init(struct security_reach *reach, const struct policy *policy)
{
	for (unsigned port = 0; port <= SECURITY_PORT_MAX; port++)
		if (keel_buffer_putc(&reach->ports, 0))
			return -ENOMEM;
	for (const struct policy_group *group = policy->groups; group; group = group->next) {
		const uint32_t on_files = type_operations(policy, group, SECURITY_CLASS_FILE);
		const uint32_t on_sockets = type_operations(policy, group, SECURITY_CLASS_SOCKET);

		for (const struct policy_matcher *matcher = group->matchers; matcher; matcher = matcher->next) {
			if (matcher->class == SECURITY_CLASS_CODE)
				code_add(reach, matcher);
			if (matcher->class == SECURITY_CLASS_FILE)
				files_add(reach, matcher, on_files);
			if (matcher->class != SECURITY_CLASS_SOCKET)
				continue;
			ports_add(reach, matcher, on_sockets);
			sockets_add(reach, matcher, on_sockets);
		}
	}
	return reach->files.failed ? -ENOMEM : 0;
}

void security_reach_exit(struct security_reach *reach)
{
	keel_buffer_free(&reach->files);
	keel_buffer_free(&reach->ports);
}

static bool buffers_equal(const struct keel_buffer *a, const struct keel_buffer *b)
{
	return a->len == b->len && (!a->len || !memcmp(a->data, b->data, a->len));
}

bool security_reach_equal(const struct security_reach *a, const struct security_reach *b)
{
	return buffers_equal(&a->files, &b->files) && buffers_equal(&a->ports, &b->ports);
}

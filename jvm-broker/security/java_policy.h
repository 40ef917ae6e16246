/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Internal: a java.policy file as it is written, and the rights that it grants. */
#ifndef JVM_BROKER_SECURITY_JAVA_POLICY_H
#define JVM_BROKER_SECURITY_JAVA_POLICY_H

#include "jvm-broker/security/security.h"

#define JAVA_BOM "\xef\xbb\xbf"

struct java_permission {
	unsigned line;
	const char *class, *name, *actions; /* "" if absent */
	struct java_permission *next;
};

struct java_grant {
	unsigned line;
	const char *code_base;   /* NULL: all code */
	const char *restriction; /* "signedBy", "principal" or NULL */
	struct java_permission *permissions;
	struct java_grant *next;
};

/* Returns 0, or -EINVAL or -ENOMEM with error. */
int java_policy_parse(const struct security_policy *source, struct keel_arena *arena, struct java_grant **out,
		      struct keel_buffer *error);

/* From the narrowest to the widest */
enum java_extent {
	JAVA_EXACT,
	JAVA_CLASS_DIRECTORY, /* a code base that ends with a slash */
	JAVA_CHILDREN,        /* of a directory, without their descendants */
	JAVA_DESCENDANTS,
	JAVA_DOMAIN, /* the hosts whose names end with the text */
	JAVA_PREFIX, /* the settings whose names begin with the text */
	JAVA_ALL,
};

/* The code or the objects that an entry names. Two scopes are disjoint, or one lies in the other. */
struct java_scope {
	unsigned class;
	enum java_extent extent;
	const char *text; /* literal; a directory has no final slash, so the root is "" */
};

struct java_right {
	struct java_scope code, target;
	unsigned least, most; /* ports */
	uint32_t operations;
	bool all; /* it comes from AllPermission */
};

/* The context of the functions that read names. Each returns false or NULL, with a cause, for a name that is unusable. */
struct java_names {
	const char *const *properties;
	const char *defaults[8]; /* of the JVM, as NAME=VALUE */
	struct keel_arena *arena;
	struct keel_buffer *cause;
	bool failed;   /* out of memory */
	bool is_local; /* a default of a user.* property was used */
};

void java_names_set_defaults(struct java_names *names);
/* Replaces each ${property}. */
const char *java_expand(struct java_names *names, const char *text);
/* Without follow, a symbolic link in the last component stands for itself. */
bool java_file_parse(struct java_names *names, const char *name, bool follow, struct java_scope *scope);
bool java_code_base_parse(struct java_names *names, const char *url, struct java_scope *scope);
/* Sets the target and the ports. */
bool java_socket_parse(struct java_names *names, const char *name, struct java_right *right);

#define JAVA_GROUPS_MAX 4096

/* Appends the policy that grants each code the union of its rights. Returns 0, -ENOMEM or -E2BIG. */
int java_rights_write(const struct java_right *rights, size_t n, struct keel_arena *arena, struct keel_buffer *out);

#endif

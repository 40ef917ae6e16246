/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * JVM policies (dvm-policy(5)) outside the JVM: their vocabulary, their compilation into the table that the gate reads,
 * their analysis, and the records that the gate sends back. Documentation/design/dvm-security.md describes the formats.
 */
#ifndef JVM_BROKER_SECURITY_H
#define JVM_BROKER_SECURITY_H

#include "tools/lib/policy/policy.h"

#define SECURITY_POLICY_MAX (16u << 20) /* bytes of policy text */
#define SECURITY_DIGEST_LEN 64          /* hexadecimal digits of a SHA-256 */
#define SECURITY_PORT_MAX 65535
/* The ports that Linux chooses from by default */
#define SECURITY_EPHEMERAL_LEAST 32768
#define SECURITY_EPHEMERAL_MOST 60999

/* The line of a JDK's release file that marks it as secured. The number is the version of the gate's protocol. */
#define SECURITY_RELEASE_LINE "DVM_GATE=\"1\"\n"
/* Without this line, the dvm-run of the last release would leave child JVMs unchecked. */
#define SECURITY_RELEASE_LEVEL_LINE "DVM_LEVEL=\"2\"\n"
/* The line of a copy whose gate evaluates a java.policy, and knows the class permission. dvm-run requires it. */
#define SECURITY_RELEASE_MANAGER_LINE "DVM_MANAGER=\"1\"\n"
/* The key of the line that names the stock JDK */
#define SECURITY_RELEASE_SOURCE "DVM_SOURCE"

enum security_class {
	SECURITY_CLASS_CODE, /* attributes: jar, sha256 */
	SECURITY_CLASS_FILE,
	SECURITY_CLASS_SOCKET,
	SECURITY_CLASS_LIBRARY,
	SECURITY_CLASS_CLASS,
	SECURITY_CLASS_JVM,
	SECURITY_CLASS_METHOD,
	SECURITY_CLASS_DOMAIN,
	SECURITY_CLASS_PROPERTY, /* these three are settings: checked only if the policy has a type for them */
	SECURITY_CLASS_ENVIRONMENT,
	SECURITY_CLASS_TLS,
	SECURITY_CLASS_PERMISSION,
	SECURITY_CLASS_COUNT
};

/* Indexes of attributes in the classes that have several. */
enum {
	SECURITY_CODE_JAR = 0,
	SECURITY_CODE_SHA256 = 1,
	SECURITY_SOCKET_HOST = 0,
	SECURITY_SOCKET_PORT = 1,
	SECURITY_SOCKET_PATH = 2,
	SECURITY_REFLECT_JAR = 1,
};

extern const struct policy_vocabulary security_vocabulary;

/* The bit of the named operation, or 0 if the class lacks it. */
uint32_t security_operation(unsigned class, const char *name);

/* The system properties that code may read without a rule, as under the JDK's own java.policy; NULL-terminated. */
extern const char *const security_standard_properties[];

static inline bool security_class_is_setting(unsigned class)
{
	return class >= SECURITY_CLASS_PROPERTY && class <= SECURITY_CLASS_TLS;
}

/* Whether the policy has a type for objects of the class. */
bool security_class_has_type(const struct policy *policy, unsigned class);
/* False for a class of settings for which the policy has no type. */
bool security_class_is_checked(const struct policy *policy, unsigned class);

enum security_mode { SECURITY_ENFORCE, SECURITY_AUDIT, SECURITY_LEARN };

const char *security_mode_name(enum security_mode mode);
/* Returns the mode with this name, or -EINVAL. */
int security_mode_parse(const char *name);

struct security_policy {
	const char *name; /* for error messages */
	const char *text;
	size_t len;
	enum security_mode mode;
	const char *const *revoked; /* SHA-256 digests of JAR files, in hexadecimal */
	size_t n_revoked;
	const char *file; /* of a java.policy, as the JVM names it; NULL for a central one */
};

/* Parses the text into the arena. Returns 0, or -EINVAL or -ENOMEM with a message appended to error. */
int security_parse(const struct security_policy *policy, struct keel_arena *arena, const struct policy **out,
		   struct keel_buffer *error);
/* Appends the gate's table for either language. Returns 0, or -EINVAL or -ENOMEM with a message appended to error. */
int security_compile(const struct security_policy *policy, struct keel_buffer *table, struct keel_buffer *error);

enum security_check_flags {
	SECURITY_CHECK_LINKS = 1 << 0, /* the policy is for this host, so its symbolic links count */
	SECURITY_CHECK_TRUST = 1 << 1, /* add a note for each grant of full trust */
};

/* Appends lines "PREFIX NAME:LINE:COLUMN: warning: ..." and "... note: ...". Returns the number of warnings. */
unsigned security_check(const struct policy *policy, const char *prefix, const char *name, unsigned flags,
			struct keel_buffer *out);

/* The operations of the class that amount to full trust on an object with these attributes, which may be patterns. */
uint32_t security_trust_operations(const struct policy_object *target);

/* The object's domain or type, as the gate finds it; NULL if it has none. */
const struct policy_group *security_group_find(const struct policy *policy, const struct policy_object *object);
bool security_rule_applies(const struct policy_rule *rule, const struct policy_group *domain,
			   const struct policy_group *type);
/* The operations of the class that the rules with this effect name. domain and type may be NULL. */
uint32_t security_operations(const struct policy *policy, enum policy_effect effect, const struct policy_group *domain,
			     const struct policy_group *type, unsigned class);
/* Appends the names, separated by commas. */
void security_operations_write(unsigned class, uint32_t operations, struct keel_buffer *out);

struct security_access {
	const char *code;      /* a domain, the absolute path of a JAR, or an object of the class code */
	const char *operation; /* its name */
	const char *target;    /* an object, or the absolute path of a file */
	const char *digests;   /* of the JAR at that path and those around it, with commas between; NULL = unknown */
};

/* Appends the decision and its reasons. Returns 1 if the access succeeds, 0 if not, or -errno with error. */
int security_explain(const struct policy *policy, const struct security_access *access, struct keel_buffer *out,
		     struct keel_buffer *error);

/*
 * Appends a line for each right that code loses or gains; if before is NULL, it gains all that it has.
 * Returns 0, or -E2BIG or -ENOMEM with error.
 */
int security_diff(const struct policy *before, const struct policy *after, struct keel_buffer *out,
		  struct keel_buffer *error);

/* Among the operations on a file: creating a Unix socket */
#define SECURITY_REACH_BIND (1u << 7)

/* The union of all domains' rights on files and ports: what the process as a whole may need */
struct security_reach {
	struct keel_buffer files; /* entries: a byte of operations of the class file, a pattern, and NUL */
	struct keel_buffer ports; /* a byte of operations of the class socket for each port */
};

/*
 * Fills a zeroed reach, which is wider than the rights where an earlier type or an exclusion narrows a pattern. Returns
 * 0 or -ENOMEM.
 */
int security_reach_init(struct security_reach *reach, const struct policy *policy);
void security_reach_exit(struct security_reach *reach);
bool security_reach_equal(const struct security_reach *a, const struct security_reach *b);

/* Translates a policy file of Java's SecurityManager. */
struct security_import {
	const char *const *properties; /* NAME=VALUE; NULL-terminated, or NULL. The last one of a name counts. */
	const char *prefix;            /* of each line in the reports */

	struct keel_buffer text;      /* the policy */
	struct keel_buffer omitted;   /* a line for each entry whose rights the policy lacks */
	struct keel_buffer unchecked; /* a line for each permission that the secured JDK has no check for */
	bool is_local;                /* the text depends on the working directory or the user */
};

/* Whether the text begins as a java.policy file does. */
bool security_is_java_policy(const char *text, size_t len);

/* Fills the buffers. Resolves this host's symbolic links. Returns 0, or -EINVAL or -ENOMEM with error. */
int security_import(struct security_import *import, const struct security_policy *source, struct keel_buffer *error);
void security_import_exit(struct security_import *import);

enum security_verdict {
	SECURITY_CODE, /* the first class from a JAR or directory was defined */
	SECURITY_REFUSED,
	SECURITY_PERMITTED, /* not allowed, but let through by the mode or a permissive rule */
	SECURITY_AUDITED,   /* allowed, and selected by an audit rule */
};

/* No string is NULL or has a control character. Code in the JVM chooses most of their content. */
struct security_record {
	enum security_verdict verdict;
	const char *jar, *sha256;
	const char *domain; /* "" if the code has none */
	const char *operation;
	const char *target; /* in policy syntax; for SECURITY_CODE, empty */
	const char *type;   /* "" if the target has none */
	const char *reason;
	const char *file; /* for SECURITY_CODE, the outermost archive; set by dvm-run */
	int pid;          /* of the JVM; set by dvm-run */
};

const char *security_verdict_name(enum security_verdict verdict);
/* Splits a line from the gate in place; the record points into it. Returns 0 or -EINVAL. */
int security_record_parse(char *line, struct security_record *out);

/* Learn mode: collects permitted operations and writes the rules that allow them. */
struct security_learner;

/* The start of the reason in a record that calls for a rule, or under a java.policy for the grant that follows it */
#define SECURITY_MISSING_RULE "missing rule"
#define SECURITY_MISSING_GRANT "missing grant: "
/* The same for a hint about the targets of other records: "port", "process NUMBER" or "link TARGET" follows */
#define SECURITY_VARIES "varies: "

bool security_reason_starts(const char *reason, const char *start);

/* Starts a line of a learned java.policy that the operator must not overlook. */
#define SECURITY_WARNING "// Warning: "

/* The host on which the JVM runs. */
struct security_host {
	char name[256];
	unsigned least_port, most_port; /* the kernel chooses among these for port 0 */
};

/* Returns NULL when out of memory. */
struct security_learner *security_learner_alloc(const struct security_host *host);
void security_learner_free(struct security_learner **learner);
/* Ignores records that call for no rule. A failure is reported by security_learner_write(). */
void security_learner_add(struct security_learner *learner, const struct security_record *record);
/* Appends the text of base, followed by the learned statements. Returns 0, or -errno with a message in error. */
int security_learner_write(struct security_learner *learner, const struct security_policy *base,
			   struct keel_buffer *out, struct keel_buffer *error);

#endif

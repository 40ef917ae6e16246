/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * JVM policies (dvm-policy(5)) outside the JVM: their vocabulary, their compilation into the table that the gate reads,
 * and the records that the gate sends back. Documentation/design/dvm-security.md describes both formats.
 */
#ifndef JVM_BROKER_SECURITY_H
#define JVM_BROKER_SECURITY_H

#include "tools/lib/policy/policy.h"

#define SECURITY_POLICY_MAX (16u << 20) /* bytes of policy text */
#define SECURITY_DIGEST_LEN 64          /* hexadecimal digits of a SHA-256 */

/* The line of a JDK's release file that marks it as secured. The number is the version of the gate's protocol. */
#define SECURITY_RELEASE_LINE "DVM_GATE=\"1\"\n"

enum security_class {
	SECURITY_CLASS_CODE, /* attributes: jar, sha256 */
	SECURITY_CLASS_FILE,
	SECURITY_CLASS_SOCKET,
	SECURITY_CLASS_LIBRARY,
	SECURITY_CLASS_CLASS,
	SECURITY_CLASS_JVM,
	SECURITY_CLASS_METHOD,
	SECURITY_CLASS_DOMAIN,
	SECURITY_CLASS_COUNT
};

/* Indexes of attributes in the classes that have several. */
enum {
	SECURITY_CODE_SHA256 = 1,
	SECURITY_SOCKET_HOST = 0,
	SECURITY_SOCKET_PORT = 1,
	SECURITY_SOCKET_PATH = 2,
	SECURITY_REFLECT_JAR = 1,
};

extern const struct policy_vocabulary security_vocabulary;

/* The bit of the named operation, or 0 if the class lacks it. */
uint32_t security_operation(unsigned class, const char *name);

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
};

/* Parses the text into the arena. Returns 0, or -EINVAL or -ENOMEM with a message appended to error. */
int security_parse(const struct security_policy *policy, struct keel_arena *arena, const struct policy **out,
		   struct keel_buffer *error);
/* Appends the gate's table. Returns 0, or -EINVAL or -ENOMEM with a message appended to error. */
int security_compile(const struct security_policy *policy, struct keel_buffer *table, struct keel_buffer *error);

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
};

const char *security_verdict_name(enum security_verdict verdict);
/* Splits a line from the gate in place; the record points into it. Returns 0 or -EINVAL. */
int security_record_parse(char *line, struct security_record *out);

/* Learn mode: collects permitted operations and writes the rules that allow them. */
struct security_learner;

/* Returns NULL when out of memory. */
struct security_learner *security_learner_alloc(void);
void security_learner_free(struct security_learner **learner);
/* Ignores records that call for no rule. A failure is reported by security_learner_write(). */
void security_learner_add(struct security_learner *learner, const struct security_record *record);
/* Appends the text of base, followed by the learned statements. Returns 0, or -errno with a message in error. */
int security_learner_write(struct security_learner *learner, const struct security_policy *base,
			   struct keel_buffer *out, struct keel_buffer *error);

#endif

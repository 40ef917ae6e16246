// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/member.h"

#include <errno.h>
#include <stdio.h>

#include "jvm-broker/broker/report.h"
#include "jvm-broker/rewrite/failing.h"
#include "tools/lib/keel/cleanup.h"

#define SUFFIX_LEN (sizeof(".class") - 1)

const struct archive_part member_unnamed = { .name = "*.class", .name_len = sizeof("*.class") - 1 };

/* Is the text the given name, or a path that ends with it? */
static bool text_ends_with_name(struct classfile_text text, const void *name, size_t len)
{
	return len && text.len >= len && !memcmp(text.data + text.len - len, name, len) &&
	       (text.len == len || text.data[text.len - len - 1] == '/');
}

/* Keeps the supertypes and members, so that callers link and then meet the error. */
static bool replacement_from_class(struct entry_hand *hand, const struct classfile *c, const char *error,
				   const char *message)
{
	struct rewrite r;
	bool done;

	if (rewrite_init(&r, &hand->arena, c))
		return false;
	done = !rewrite_to_failing(&r, error, message) && !rewrite_emit(&r, &hand->changed, NULL);
	rewrite_free(&r);
	return done;
}

static bool replacement_from_name(struct entry_hand *hand, struct classfile_text name, const char *error,
				  const char *message)
{
	char *text = keel_arena_zeroed(&hand->arena, name.len + 1, 1);

	if (!text || !name.len || CLASSFILE_TEXT_IS(name, "module-info"))
		return false;
	memcpy(text, name.data, name.len);
	return !strpbrk(text, ";[.") && !rewrite_failing_stub(text, error, message, &hand->arena, &hand->changed);
}

/* Writes a class that throws, and says why, into hand->changed. c: NULL if it cannot be parsed. */
static bool replacement_write(struct entry_hand *hand, const struct classfile *c, struct classfile_text name,
			      const struct change *change)
{
	const char *error = change->error
				    ?: change->outcome == CHANGE_UNREAD ? "java/lang/ClassFormatError"
									: "java/lang/VerifyError";
	const char *cause = change->reason ? rewrite_reason_text(change->reason) : change->fault;
	/* these passed verification before a pass failed on them */
	const bool valid = c && !classfile_is_module_info(c) && change->reason != REWRITE_REASON_RESERVED &&
			   (change->outcome == CHANGE_REFUSED || change->outcome == CHANGE_BROKEN);
	char message[384], version[96];

	if (c && change->fault == verify_axiom_name(VERIFY_AXIOM_VERSION_MAJOR)) {
		snprintf(version, sizeof(version), "version %u.%u is not supported by verify.image (Java %u)", c->major,
			 c->minor, hand->passes.release);
		cause = version;
	}
	snprintf(message, sizeof(message), "jvm-broker refused this class: %s%s%s", change_counter(change->outcome),
		 cause ? ", " : "", cause ?: "");
	keel_buffer_clear(&hand->changed);
	return (valid && replacement_from_class(hand, c, error, message)) ||
	       replacement_from_name(hand, name, error, message);
}

static struct member_result member_attest(const struct jar_maker *maker, struct entry_hand *hand,
					  const struct classfile *c, const struct entry_content *content)
{
	struct member_result result = { .newer = c && c->major > VERIFY_MAJOR_OFFSET + maker->release };
	struct passes passes = hand->passes;

	/* The class is served anyway, and a newer JVM may run it: verify it, but not against this JDK. */
	if (result.newer) {
		passes.release = verify_release_newer(c);
		passes.universe = NULL;
	} else if (passes.release < VERIFY_RELEASE_MAX) {
		passes.release = VERIFY_RELEASE_MAX;
	}
	result.change = change_verify(&passes, content->octets, content->size, &hand->arena);
	return result;
}

struct member_result member_process(const struct jar_maker *maker, struct entry_hand *hand,
				    const struct archive_part *part, bool in_archive, struct entry_content *content)
{
	const struct classfile_text stem = { (const uint8_t *)part->name, (uint32_t)(part->name_len - SUFFIX_LEN) };
	struct member_result result = { .change = { .outcome = CHANGE_NOTHING } };
	struct classfile parsed;
	const struct classfile *c =
		classfile_parse(content->octets, content->size, &hand->arena, &parsed, NULL) ? NULL : &parsed;
	const struct classfile_text name = c ? classfile_name_of(c, c->this_class) : stem;
	/* it is at its own path, perhaps below WEB-INF/classes or the like */
	const bool placed = c && text_ends_with_name(stem, name.data, name.len);
	const bool embeds = placed && in_archive;

	hand->passes.release = part->release > maker->release ? part->release : maker->release;
	if (maker->attest)
		return member_attest(maker, hand, c, content);
	/* An incoming certifier, as from another broker, is generated again: a forged one would disable the checks. */
	if (embeds && text_ends_with_name(name, CHANGE_CERTIFIER, strlen(CHANGE_CERTIFIER))) {
		result.drop = true;
		result.certifier = name;
		return result;
	}
	/* A class for a newer JDK may inherit methods that verify.image lacks. */
	if (part->release > maker->release)
		hand->passes.hierarchy = NULL;
	hand->passes.certify = maker->policy->passes.certify && embeds;
	result.change = entry_change(hand, content);
	if (result.change.outcome == CHANGE_DONE && result.change.counts[CHANGE_CERTIFIED])
		result.certifier = name;
	if (content->changed || result.change.outcome == CHANGE_NOTHING || !hand->passes.failing)
		return result;
	result.drop = !replacement_write(hand, c, placed ? name : stem, &result.change);
	*content = (struct entry_content){ hand->changed.data, hand->changed.len, true };
	return result;
}

int jar_make_class(const struct jar_maker *maker, const char *name, const uint8_t *data, size_t len,
		   struct keel_buffer *out, json_t **report_json, struct keel_buffer *error)
{
	const struct archive_entry entry = { .name = name, .name_len = (uint32_t)strlen(name) };
	const struct archive_part part = { .name = name, .name_len = entry.name_len };
	KEEL_CLEANUP(entry_hand_free) struct entry_hand hand;
	KEEL_CLEANUP(report_free) struct report report;
	struct entry_content content = { data, len, false };
	struct member_result result;
	bool is_fatal;

	report_init(&report);
	if (entry_hand_init(&hand, &maker->policy->passes))
		return -ENOMEM;
	result = member_process(maker, &hand, &part, false, &content);
	report_class(&report, &entry, &result.change);
	report.newer = result.newer;
	if (maker->strict && archive_java_finds_end(data, len))
		report_unverifiable(&report, &entry, "it is also a ZIP");
	is_fatal = report.unverifiable || (maker->attest && report.failures);
	if (result.drop || (is_fatal && !maker->tolerated)) {
		report_describe_failures(&report, error);
		return -ENOEXEC;
	}
	if (content.changed && keel_buffer_append(out, content.octets, content.size))
		return -ENOMEM;
	return report_finish(&report, report_json);
}

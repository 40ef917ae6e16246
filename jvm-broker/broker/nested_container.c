// SPDX-License-Identifier: GPL-2.0-or-later
/* Verifies the members of a container. It is served unchanged, so it fails if a member would have to change. */
#include <assert.h>
#include <errno.h>

#include "jvm-broker/broker/container.h"
#include "jvm-broker/broker/making.h"
#include "jvm-broker/broker/member.h"
#include "jvm-broker/broker/path.h"
#include "jvm-broker/broker/search.h"
#include "jvm-broker/wire/wire.h"
#include "tools/lib/keel/cleanup.h"

#define NOT_REWRITABLE "it needs changes, but the file around it cannot be rewritten"

struct visit {
	struct making making;
	struct entry_hand hand;
	struct archive tail; /* the ZIP that java finds in the container; without entries if there is none */
	bool tail_is_member; /* and so has been verified */
};

static void class_verify(struct visit *visit, const struct archive_entry *e, struct entry_content *content)
{
	struct report *report = visit->making.report;
	struct member_result result;

	keel_arena_reset(&visit->hand.arena);
	result = member_process(visit->making.maker, &visit->hand, &member_unnamed, false, content);
	report->newer += result.newer;
	report_class(report, e, &result.change);
	if (content->changed)
		report_unverifiable(report, e, NOT_REWRITABLE);
}

/* Every fault is a failure in the report, so that verify.tolerated applies to it. */
static int archive_verify(const struct making *m, const struct archive_entry *e, const struct entry_content *content,
			  enum nested_kind kind)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer rewritten = { 0 }, why = { 0 };
	enum archive_reason unopened;
	const int ret = nested_verify(m, e, content, kind, &unopened, &rewritten, &why);

	if (ret == -EBADMSG || ret == -EKEYREJECTED)
		report_unverifiable(m->report, e, keel_buffer_text(&why));
	else if (ret)
		return ret;
	else if (unopened)
		report_unverifiable(m->report, e, archive_reason_text(unopened));
	else if (rewritten.len)
		report_unverifiable(m->report, e, NOT_REWRITABLE);
	return 0;
}

/* Does java find the same central directory in the member as in the container, and the same entries at its offsets? */
static bool member_is_tail(struct visit *visit, const struct unpack_member *member)
{
	const struct archive *tail = &visit->tail;
	struct archive zip;
	uint64_t start;

	if (!tail->n)
		return false;
	keel_arena_reset(&visit->hand.arena);
	if (archive_open_as_java(member->data, member->size, NULL, &visit->hand.arena, &zip))
		return false;
	if (zip.n != tail->n || zip.prefix > tail->prefix)
		return false;
	start = tail->prefix - zip.prefix;
	if (member->size > tail->size - start || memcmp(tail->data + start, member->data, member->size) != 0)
		return false;
	for (uint32_t i = 0; i < zip.n; i++) {
		const struct archive_entry *own = &zip.entries[i], *found = &tail->entries[i];
		const uint64_t name_at = (uint64_t)((const uint8_t *)own->name - zip.data);

		if ((const uint8_t *)found->name != tail->data + start + name_at)
			return false;
		if (found->at != start + own->at || found->reason != own->reason)
			return false;
	}
	return true;
}

static int member_visit(void *arg, const struct unpack_member *member)
{
	const struct archive_entry e = { .name = member->name, .name_len = (uint32_t)member->name_len };
	struct entry_content content = { member->data, member->size, false };
	struct visit *visit = arg;
	const struct making *m = &visit->making;
	char digest[WIRE_SHA256_SIZE];
	bool has_code;
	int ret;

	if (container_member_is_class(member)) {
		class_verify(visit, &e, &content);
		return 0;
	}
	has_code = search_is_needed(member->data, member->size) && nested_is_wanted(m, &e, &content);
	if (!has_code && !path_names_archive(e.name, e.name_len))
		return 0;
	wire_sha256(member->data, member->size, digest);
	ret = report_nested_digests(m->report, &e, digest, digest);
	if (ret || !has_code)
		return ret;
	visit->tail_is_member |= member_is_tail(visit, member);
	return archive_verify(m, &e, &content, NESTED_UNNAMED);
}

/* On a class path, java ignores the container's format and takes the ZIP near its end, which need not be a member. */
static int tail_verify(const struct making *m, const uint8_t *data, size_t len)
{
	static const struct archive_entry e = { .name = "*", .name_len = 1 };

	if (search_tail(m->maker->unpacker, data, len, m->searchable) != SEARCH_CODE)
		return 0;
	return archive_verify(m, &e, &(struct entry_content){ data, len, false }, NESTED_TAIL);
}

int nested_container_run(const struct making *m, const uint8_t *data, size_t len)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena;
	struct policy policy = *m->maker->policy;
	struct jar_maker maker = *m->maker;
	struct visit visit = { .making = *m };
	int ret;

	assert(maker.strict);
	/* No certifier can be added, so deferred link checks are left to the JVM's verifier. */
	policy.passes.certify = false;
	maker.policy = &policy;
	visit.making.maker = &maker;
	keel_arena_init(&arena, 0);
	/* A failure leaves it empty, and is for tail_verify() to report. */
	archive_open_as_java(data, len, NULL, &arena, &visit.tail);
	ret = entry_hand_init(&visit.hand, &policy.passes);
	if (!ret)
		ret = unpacker_walk(maker.unpacker, data, len, m->unpacked, member_visit, &visit, &why);
	entry_hand_free(&visit.hand);
	/* JARs carry such files as samples, and no JVM loads classes from them, except from the tail. */
	if (ret == UNPACK_UNREADABLE && m->is_in_zip)
		report_unchecked(m->report, NULL, keel_buffer_text(&why));
	else if (ret == UNPACK_UNREADABLE || ret == -EBADMSG)
		report_unverifiable(m->report, NULL, keel_buffer_text(&why));
	else if (ret)
		return ret;
	return visit.tail_is_member ? 0 : tail_verify(&visit.making, data, len);
}

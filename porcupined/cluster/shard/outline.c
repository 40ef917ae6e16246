// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * An index and a term identify an entry and the whole log before it. The log with the greatest last position, in Raft's
 * order, has every committed entry, so a replica that takes it has again all that it has ever acknowledged to effect.
 */
#include "porcupined/cluster/shard/outline.h"

#include "tools/lib/keel/cursor.h"

#define ENCODING_VERSION 1

static const struct outline_span *outline_spans(const struct outline *outline, size_t *count)
{
	*count = outline->spans.len / sizeof(struct outline_span);
	return (const struct outline_span *)outline->spans.data;
}

void outline_entry_add(struct outline *outline, const struct replica_position *entry, uint64_t previous_term)
{
	size_t count;
	struct outline_span *spans = (struct outline_span *)outline_spans(outline, &count);
	const struct outline_span span = { entry->index, entry->index, entry->term, previous_term };

	if (count && spans[count - 1].term == entry->term && spans[count - 1].last + 1 == entry->index)
		spans[count - 1].last++;
	else
		keel_buffer_append(&outline->spans, &span, sizeof(span));
}

void outline_free(struct outline *outline)
{
	keel_buffer_free(&outline->spans);
}

const struct outline_span *outline_span_find(const struct outline *outline, const struct replica_position *entry)
{
	size_t count;
	const struct outline_span *spans = outline_spans(outline, &count);

	for (size_t i = 0; i < count; i++)
		if (spans[i].term == entry->term && spans[i].first <= entry->index && entry->index <= spans[i].last)
			return &spans[i];
	return NULL;
}

/* ---- The log that ends at a position ---- */

/* Finds the lowest index that is known to have the term of 'at', and returns the term before it, or 0. */
static uint64_t term_start_find(const struct outline_survey *survey, const struct replica_position *at, uint64_t *first)
{
	uint64_t previous = 0;

	*first = at->index;
	for (const struct outline *outline = survey->outlines; outline < survey->outlines + survey->count; outline++) {
		size_t count;
		const struct outline_span *spans = outline_spans(outline, &count);

		for (const struct outline_span *span = spans; count && span < spans + count; span++) {
			if (span->term != at->term || span->first > *first)
				continue;
			if (span->first < *first || !previous)
				previous = span->previous_term;
			*first = span->first;
		}
	}
	return previous;
}

/* The end of the run of one term that includes the index. The term is 0 if the outlines do not tell. */
static struct replica_position run_find(const struct outline_survey *survey, const struct replica_position *last,
					uint64_t index)
{
	struct replica_position at = *last;

	while (at.term) {
		uint64_t first;
		const uint64_t previous = term_start_find(survey, &at, &first);

		if (index >= first)
			break;
		at = (struct replica_position){ first - 1, previous };
	}
	return at;
}

uint64_t outline_term_find(const struct outline_survey *survey, const struct replica_position *last, uint64_t index)
{
	return run_find(survey, last, index).term;
}

uint64_t outline_term_end(const struct outline_survey *survey, const struct replica_position *last,
			  const struct outline_span *span)
{
	const uint64_t end = run_find(survey, last, span->first).index;

	return end < span->last ? end : span->last;
}

/* The lowest index after which each entry up to 'last' is on some replica. */
static uint64_t reach_find(const struct outline_survey *survey, const struct replica_position *last)
{
	uint64_t index = last->index;

	for (;;) {
		const struct replica_position entry = { index, outline_term_find(survey, last, index) };
		const struct outline_span *span = NULL;

		for (unsigned i = 0; !span && i < survey->count; i++)
			span = outline_span_find(&survey->outlines[i], &entry);
		if (!span)
			return index;
		index = span->first - 1;
	}
}

/* ---- The plan ---- */

static void position_raise(struct replica_position *best, uint64_t index, uint64_t term)
{
	if (term > best->term || (term == best->term && index > best->index))
		*best = (struct replica_position){ index, term };
}

struct summary {
	struct replica_position best, best_intact;
	uint64_t term, applied, witnessed;
	unsigned rejoining;
};

static struct summary survey_summarize(const struct outline_survey *survey)
{
	struct summary summary = { 0 };

	for (const struct outline *outline = survey->outlines; outline < survey->outlines + survey->count; outline++) {
		struct replica_position last = { outline->snapshot.index, outline->snapshot.term };
		size_t count;
		const struct outline_span *spans = outline_spans(outline, &count);

		for (size_t i = 0; i < count; i++)
			position_raise(&last, spans[i].last, spans[i].term);
		position_raise(&summary.best, last.index, last.term);
		if (!outline->rejoining)
			position_raise(&summary.best_intact, last.index, last.term);
		summary.rejoining += outline->rejoining;
		if (outline->term > summary.term)
			summary.term = outline->term;
		if (outline->applied > summary.applied)
			summary.applied = outline->applied;
		if (outline->witnessed > summary.witnessed)
			summary.witnessed = outline->witnessed;
	}
	if (summary.best.term > summary.term)
		summary.term = summary.best.term;
	return summary;
}

/* Makes the machine's own state the base. Returns false if the configuration there is unknown. */
static bool base_make(struct outline_plan *plan, const struct outline_survey *survey, uint64_t term)
{
	const struct outline *own = survey->outlines;

	if (!survey->configuration || own->applied < REPLICA_BOOTSTRAP_INDEX)
		return false;
	plan->base = (struct replica_snapshot){ own->applied, term, *survey->configuration };
	plan->base.configuration.index = own->applied;
	plan->base_progress = own->progress;
	return true;
}

/* Whether any replica has an entry or its snapshot at that index, of whichever term. */
static bool index_is_held(const struct outline_survey *survey, uint64_t index)
{
	for (const struct outline *outline = survey->outlines; outline < survey->outlines + survey->count; outline++) {
		size_t count;
		const struct outline_span *spans = outline_spans(outline, &count);

		if (outline->snapshot.index == index)
			return true;
		for (size_t i = 0; i < count; i++)
			if (spans[i].first <= index && index <= spans[i].last)
				return true;
	}
	return false;
}

/* The lowest snapshot from which a machine with that progress can continue leaves the most entries for the others. */
static bool snapshot_find(struct outline_plan *plan, const struct outline_survey *survey, uint64_t progress)
{
	const uint64_t reach = reach_find(survey, &plan->last);
	const struct outline *best = NULL;

	for (const struct outline *outline = survey->outlines; outline < survey->outlines + survey->count; outline++) {
		const uint64_t index = outline->snapshot.index;

		if (!index || index < reach || index > plan->last.index || outline->snapshot_progress > progress)
			continue;
		if (!best || index < best->snapshot.index)
			best = outline;
	}
	if (!best)
		return false;
	plan->base = best->snapshot;
	plan->base_progress = best->snapshot_progress;
	return true;
}

static bool base_find(struct outline_plan *plan, const struct outline_survey *survey)
{
	const struct outline *own = survey->outlines;
	uint64_t term;

	if (plan->verdict == OUTLINE_REPAIR)
		return snapshot_find(plan, survey,
				     own->has_machine ? survey->outlines[plan->source].progress : OUTLINE_NO_STATE - 1);
	if (snapshot_find(plan, survey, own->progress))
		return true;
	if (own->applied < reach_find(survey, &plan->last))
		return false;
	term = outline_term_find(survey, &plan->last, own->applied);
	/* If all replicas have lost that entry, all make the same choice, and none can contradict it. */
	if (!term && !index_is_held(survey, own->applied))
		term = outline_term_find(survey, &plan->last, own->applied + 1);
	return term && base_make(plan, survey, term);
}

static bool log_plan(struct outline_plan *plan, const struct outline_survey *survey, const struct summary *summary,
		     const struct replica_position *last)
{
	plan->last = *last;
	return last->index >= summary->applied && last->index >= summary->witnessed && base_find(plan, survey);
}

static bool machine_plan(struct outline_plan *plan, const struct outline_survey *survey, const struct summary *summary)
{
	const uint64_t applied = survey->outlines->applied;

	if (log_plan(plan, survey, summary, &summary->best))
		return true;
	/* Entries that only a minority can have had are not committed. */
	if (summary->rejoining < survey->majority)
		return log_plan(plan, survey, summary, &summary->best_intact);
	if (plan->verdict == OUTLINE_REPAIR)
		return false;
	/* The end of the log is lost everywhere, but this machine has all that is known of it. */
	if (applied <= summary->best.index || applied < summary->applied || applied < summary->witnessed)
		return false;
	plan->last = (struct replica_position){ applied, summary->best.term ? summary->best.term : 1 };
	return base_make(plan, survey, plan->last.term);
}

void outline_plan_make(struct outline_plan *plan, const struct outline_survey *survey)
{
	const struct summary summary = survey_summarize(survey);
	const struct outline *own = survey->outlines;

	/* No other replica may know the last term in which this one has stood or voted. */
	*plan = (struct outline_plan){ OUTLINE_READY,
				       .term = summary.term < survey->time ? survey->time : summary.term + 1 };
	if (own->has_machine && machine_plan(plan, survey, &summary))
		return;
	plan->verdict = OUTLINE_REPAIR;
	for (unsigned i = 1; i < survey->count; i++) {
		const struct outline *other = &survey->outlines[i];

		if (!other->rejoining && other->has_machine &&
		    other->progress > survey->outlines[plan->source].progress)
			plan->source = i;
	}
	if (survey->count == 1 || !machine_plan(plan, survey, &summary))
		plan->verdict = OUTLINE_LACKS;
}

/* ---- Encoding ---- */

int outline_encode(const struct outline *outline, struct keel_buffer *out)
{
	const uint64_t fields[] = {
		outline->term,           outline->witnessed,     outline->map_index,
		outline->progress,       outline->applied,       outline->snapshot_progress,
		outline->snapshot.index, outline->snapshot.term, outline->snapshot.configuration.index
	};
	size_t count;
	const struct outline_span *spans = outline_spans(outline, &count);
	const size_t skipped = count > OUTLINE_SPANS_MAX ? count - OUTLINE_SPANS_MAX : 0;

	keel_buffer_putc(out, ENCODING_VERSION);
	keel_buffer_putc(out, outline->rejoining);
	keel_buffer_putc(out, outline->has_machine);
	for (size_t i = 0; i < sizeof(fields) / sizeof(*fields); i++)
		keel_buffer_le64(out, fields[i]);
	keel_buffer_le16(out, (uint16_t)(count - skipped));
	for (size_t i = skipped; i < count; i++) {
		keel_buffer_le64(out, spans[i].first);
		keel_buffer_le64(out, spans[i].last);
		keel_buffer_le64(out, spans[i].term);
		keel_buffer_le64(out, spans[i].previous_term);
	}
	if (outline->snapshot.index)
		replica_configuration_encode(&outline->snapshot.configuration, out);
	return out->failed;
}

static bool span_decode(struct outline *outline, struct keel_cursor *in)
{
	struct outline_span span;

	span.first = keel_cursor_le64(in);
	span.last = keel_cursor_le64(in);
	span.term = keel_cursor_le64(in);
	span.previous_term = keel_cursor_le64(in);
	if (!span.first || span.first > span.last || span.last > REPLICA_NUMBER_MAX)
		return false;
	if (!span.term || span.term > REPLICA_NUMBER_MAX || span.previous_term > span.term)
		return false;
	return !keel_buffer_append(&outline->spans, &span, sizeof(span));
}

bool outline_decode(struct outline *outline, const void *data, size_t len)
{
	struct replica_snapshot *snapshot = &outline->snapshot;
	uint64_t configuration_index;
	uint64_t *const fields[] = { &outline->term,     &outline->witnessed, &outline->map_index,
				     &outline->progress, &outline->applied,   &outline->snapshot_progress,
				     &snapshot->index,   &snapshot->term,     &configuration_index };
	struct keel_cursor in;

	keel_cursor_init(&in, data, len);
	if (keel_cursor_u8(&in) != ENCODING_VERSION)
		return false;
	outline->rejoining = keel_cursor_u8(&in);
	outline->has_machine = keel_cursor_u8(&in);
	for (size_t i = 0; i < sizeof(fields) / sizeof(*fields); i++)
		*fields[i] = keel_cursor_le64(&in);
	for (unsigned count = keel_cursor_le16(&in); count; count--)
		if (!span_decode(outline, &in))
			return false;
	if (!keel_cursor_ok(&in) || outline->term > REPLICA_NUMBER_MAX)
		return false;
	if (!snapshot->index)
		return !snapshot->term && !keel_cursor_left(&in);
	if (!replica_configuration_decode(&snapshot->configuration, in.at, keel_cursor_left(&in)))
		return false;
	snapshot->configuration.index = configuration_index;
	return true;
}

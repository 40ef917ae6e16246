// SPDX-License-Identifier: GPL-2.0-or-later
/* Applies an organizer's cancellation to the attendee's copy (RFC 5546, 3.2.5). */
#include "porcupined/protocol/itip/receive.h"

#include <sys/param.h>

/* The event stays, so that the user sees the cancellation and an earlier request cannot bring the event back. */
static void line_cancel(const struct receiving *receiving, struct content_line *line, struct itip_revision revision)
{
	content_set(&receiving->itip->content, line, "STATUS", "CANCELLED");
	content_remove_all(line, "VALARM");
	itip_sequence_set(&receiving->itip->content, line, revision.sequence);
	itip_state_set(receiving, line, revision);
}

bool itip_exclusions_apply(const struct receiving *receiving)
{
	const struct itip_object *message = receiving->message;
	bool has_changed = false;

	ITIP_EACH_PART(old, receiving->stored) {
		if (old->is_cancelled || old->is_spared || itip_part_for(message, old->id) ||
		    !itip_override_lags(old, message))
			continue;
		line_cancel(receiving, old->line, message->master->written);
		has_changed = true;
	}
	return has_changed;
}

static enum itip_outcome series_cancel(const struct receiving *receiving, struct itip_revision revision)
{
	const struct itip_object *stored = receiving->stored;
	const int order = stored->master ? itip_revision_compare(revision, stored->master->exchanged) : 1;
	enum itip_outcome outcome = order < 0 ? ITIP_OUTCOME_OUTDATED : ITIP_OUTCOME_APPLIED;

	ITIP_EACH_PART(old, stored) {
		/* Each override counts its own SEQUENCE. */
		const struct itip_revision own = { old->exchanged.sequence, MAX(revision.stamp, old->exchanged.stamp) };

		if (old->is_spared || itip_override_is_later(receiving, old))
			continue;
		if (order < 0 && !itip_override_lags(old, receiving->message))
			continue;
		/* A cancelled master takes each later revision, or a late request could bring it back. */
		if (old->is_cancelled && (old != stored->master || !order))
			continue;
		/* A copy that a client has stored has no stamp. */
		if (!stored->master && !old->exchanged.stamp && revision.sequence < old->exchanged.sequence)
			continue;
		line_cancel(receiving, old->line, old == stored->master ? revision : own);
		outcome = ITIP_OUTCOME_CANCELLED;
	}
	return outcome;
}

static enum itip_outcome instances_cancel(const struct receiving *receiving)
{
	enum itip_outcome outcome = ITIP_OUTCOME_APPLIED;
	const struct itip_object *stored = receiving->stored;
	struct itip *itip = receiving->itip;

	ITIP_EACH_PART(part, receiving->message) {
		const struct itip_part *base = itip_part_for(stored, part->id);
		struct content_line *line = base ? base->line : NULL;

		if (!base || base->is_cancelled || base->is_spared)
			continue;
		if (itip_revision_compare(part->written, base->exchanged) < 0) {
			outcome = outcome == ITIP_OUTCOME_APPLIED ? ITIP_OUTCOME_OUTDATED : outcome;
			continue;
		}
		if (base == stored->master && !itip_instance_exists(itip, base, part->id))
			continue;
		if (base == stored->master)
			line = itip_part_copy(itip, &itip->content, stored->calendar, base, part->id);
		content_set_parameter(&itip->content, content_find(line, "RECURRENCE-ID"), "RANGE",
				      content_parameter(&itip->content, content_find(part->line, "RECURRENCE-ID"),
							"RANGE"));
		line_cancel(receiving, line, part->written);
		outcome = ITIP_OUTCOME_CANCELLED;
	}
	return outcome;
}

enum itip_outcome itip_cancel_apply(const struct receiving *receiving)
{
	const bool is_edited = itip_removal_spare(receiving->itip, receiving->message, receiving->stored);
	const struct itip_part *master = receiving->message->master;
	const enum itip_outcome outcome = master ? series_cancel(receiving, master->written)
						 : instances_cancel(receiving);

	return is_edited && outcome != ITIP_OUTCOME_CANCELLED ? ITIP_OUTCOME_UPDATED : outcome;
}

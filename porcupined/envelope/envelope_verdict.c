// SPDX-License-Identifier: GPL-2.0-or-later
/* Whether a message is junk for one of its recipients. */
#include "porcupined/envelope/envelope.h"

static bool target_is_excused(const struct envelope_message *message, const struct envelope_target *target)
{
	return target->listing == ENVELOPE_EXCUSED && message->is_forged && !message->is_marked;
}

static bool target_is_doubted(const struct envelope_message *message, const struct envelope_target *target)
{
	return message->is_doubted && target->listing != ENVELOPE_RESCUED;
}

enum envelope_verdict envelope_verdict(const struct envelope_message *message, const struct envelope_target *target)
{
	if (target->listing == ENVELOPE_ALLOWED)
		return ENVELOPE_WANTED;
	if (message->spam && !target_is_excused(message, target))
		return message->is_forged ? ENVELOPE_FORGED : ENVELOPE_SPAM;
	if (target->is_suspect || target->listing == ENVELOPE_BLOCKED)
		return ENVELOPE_SUSPECT;
	return target_is_doubted(message, target) ? ENVELOPE_SUSPECT : ENVELOPE_WANTED;
}

const char *envelope_verdict_cause(const struct envelope_message *message, const struct envelope_target *target)
{
	if (target->listing == ENVELOPE_ALLOWED)
		return target->is_listed_by_site ? "sender allowed by the site" : "allowed sender";
	if (message->spam && !target_is_excused(message, target))
		return "spam";
	if (target->listing == ENVELOPE_BLOCKED)
		return target->is_listed_by_site ? "sender blocked by the site" : "blocked sender";
	if (target->is_suspect)
		return "suspected junk";
	if (message->is_doubted)
		return target_is_doubted(message, target) ? "unproven sender" : "rescued sender";
	return target_is_excused(message, target) ? "allowed forwarder" : NULL;
}

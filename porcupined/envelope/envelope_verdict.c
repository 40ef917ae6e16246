// SPDX-License-Identifier: GPL-2.0-or-later
/* Whether a message is junk for one of its recipients. */
#include "porcupined/envelope/envelope.h"

enum envelope_verdict envelope_verdict(const struct envelope_message *message, const struct envelope_target *target)
{
	if (target->listing == ENVELOPE_ALLOWED)
		return ENVELOPE_WANTED;
	if (message->spam)
		return message->is_forged ? ENVELOPE_FORGED : ENVELOPE_SPAM;
	if (target->is_suspect || target->listing == ENVELOPE_BLOCKED)
		return ENVELOPE_SUSPECT;
	return ENVELOPE_WANTED;
}

const char *envelope_verdict_cause(const struct envelope_message *message, const struct envelope_target *target)
{
	if (target->listing == ENVELOPE_ALLOWED)
		return "allowed sender";
	if (message->spam)
		return "spam";
	if (target->listing == ENVELOPE_BLOCKED)
		return "blocked sender";
	return target->is_suspect ? "suspected junk" : NULL;
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/inbound/submission/correspondents.h"

#include "porcupined/filter/junk/sender.h"
#include "porcupined/front/inbound/incoming.h"
#include "tools/lib/keel/cleanup.h"

static bool message_is_personal(const struct incoming *in)
{
	if (in->envelope.recipients > SENDER_RECIPIENTS_MAX || in->spam || in->held)
		return false;
	/* Read receipts have the null sender. */
	return *in->sender.data && !sender_header_is_automatic(in->fields.data, in->fields.len);
}

void correspondents_report(const struct incoming *in)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer paths = { 0 };
	size_t n;
	const struct envelope_target *targets = envelope_targets(&in->envelope, &n);

	if (!in->envelope.queued || !message_is_personal(in))
		return;
	for (size_t i = 0; i < n; i++) {
		const char *path = envelope_text(&in->envelope, targets[i].address);

		if (targets[i].kind == ENVELOPE_REMOTE)
			keel_buffer_append(&paths, path, strlen(path) + 1);
	}
	if (paths.len && !paths.failed && in->c->login)
		user_recipients_note(in->c, &paths);
}

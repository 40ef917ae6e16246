// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/inbound/verification/suspicion.h"

#include <stdio.h>

#include "porcupined/filter/origin/doubt.h"
#include "porcupined/front/inbound/smtp_trace.h"
#include "porcupined/front/inbound/verification/listing.h"
#include "porcupined/front/inbound/verification/scoring.h"

static bool suspicion_applies(const struct verification *verification)
{
	const struct incoming *in = verification->in;

	if (!in->c->rules->settings.junk_suspect_unproven || !verification_is_enforced(verification))
		return false;
	/* The message has a verdict already. */
	if (verification->fate != ORIGIN_ACCEPT || in->spam || in->block_list)
		return false;
	/* Not every gateway records its client's greeting. */
	return !verification->via_gateway && !scoring_is_active(verification);
}

void suspicion_find(struct verification *verification)
{
	char client[INET6_ADDRSTRLEN];

	verification->in->doubt = NULL;
	if (suspicion_applies(verification) && listing_client_format(verification, client))
		verification->in->doubt = doubt_find(&verification->origin, verification->round.answers);
}

void suspicion_trace(struct incoming *in)
{
	char text[128];

	if (!in->doubt || in->refusal)
		return;
	snprintf(text, sizeof(text), "no domain proves the message, and %s", in->doubt->text);
	smtp_trace_recipients(in, "verified", text);
}

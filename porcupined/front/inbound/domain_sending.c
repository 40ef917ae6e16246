// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/inbound/domain_sending.h"

#include <stdio.h>
#include <stdlib.h>

#include "porcupined/front/delivery/domain_charge.h"
#include "porcupined/front/inbound/incoming.h"
#include "porcupined/front/net/clients.h"

void domain_sending_refund(struct incoming *in)
{
	domain_refund(&in->domain_charges);
}

/* Returns false if the message is refused. No retry helps one that alone exceeds the limit. */
static bool message_charge(struct incoming *in, const char *address, enum domain_source source, uint64_t recipients)
{
	const struct loop *loop = in->c->loop;
	struct domain_refusal refusal;
	bool is_final;
	char *reply;

	if (domain_charge(loop->rules, address, source, recipients, &in->domain_charges, &refusal))
		return true;
	is_final = recipients > refusal.limit;
	in->refusal = SMTP_REASON_SENDING_LIMIT;
	if (asprintf(&reply, "%s The domain %s may send to %llu outside recipients per %s%s\r\n",
		     is_final ? "550 5.7.1" : "450 4.7.1", refusal.domain, (unsigned long long)refusal.limit,
		     refusal.period, is_final ? "" : "; try again later") >= 0) {
		free(in->reply);
		in->reply = reply;
	}
	return false;
}

bool domain_sending_admit(struct incoming *in)
{
	size_t n;
	const struct envelope_target *targets = envelope_targets(&in->envelope, &n);
	uint64_t submitted = 0, forwarded = 0;

	for (size_t i = 0; i < n; i++) {
		submitted += targets[i].kind == ENVELOPE_REMOTE && !targets[i].repeated;
		forwarded += targets[i].kind == ENVELOPE_FORWARD && !targets[i].repeated;
		if (i + 1 < n && targets[i + 1].index == targets[i].index)
			continue;
		if (!message_charge(in, envelope_text(&in->envelope, targets[i].recipient), DOMAIN_FORWARDED,
				    forwarded))
			return false;
		forwarded = 0;
	}
	if (in->account)
		message_charge(in, in->account, DOMAIN_SUBMITTED, submitted);
	return false;
}

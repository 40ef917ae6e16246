// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/daemon/fronts/calls.h"

#define ROW(kind, name, state) [LINK_##kind] = { #name, front_##name, sizeof(struct state) }

/* rights.c narrows LINK_MAIL. Each other handler takes from the front only what its job lets it decide. */
const struct front_request front_requests[LINK_REQUESTS] = {
	ROW(READY, ready, front_call),
	ROW(BARRIER, barrier, front_call),
	ROW(LOG, log, front_call),
	ROW(TRACE, trace, front_call),

	ROW(SESSION_GET, session_get, front_call),
	ROW(SESSION_MOVE, session_move, front_call),
	ROW(SESSION_PUT, session_put, front_call),
	ROW(SESSION_RENEW, session_renew, front_call),
	ROW(SESSION_COUNT, session_count, front_call),
	ROW(MESSAGE_RATE, message_rate, front_call),
	ROW(TALLY, tally, front_call),

	ROW(MAIL, mail, front_mail_call),
	ROW(BODY_APPEND, body_append, front_call),
	ROW(BODY_READ, body_read, front_call),
	ROW(BODY_CLOSE, body_close, front_call),
	ROW(HAS_NODE, has_node, front_call),

	ROW(AUTHOR, author, front_job_call),
	ROW(SRS_SENDER, srs_sender, front_job_call),
	ROW(KEYS_AWAIT, keys_await, front_job_call),
	ROW(MAY_SIGN, may_sign, front_call),
	ROW(NOTICE, notice, front_call),

	ROW(CALLOUT, callout, front_callout_call),
	ROW(DNS_RECORDS, dns_records, front_dns_call),
	ROW(DNS_NAMES, dns_names, front_dns_call),
	ROW(DNS_ADDRESSES, dns_addresses, front_dns_call),
	ROW(MILTER_OPEN, milter_open, front_call),

	ROW(TLS_OFFER, tls_offer, front_call),
	ROW(TLS_SIGN, tls_sign, front_call),
	ROW(TLS_DECRYPT, tls_decrypt, front_call),
};

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/link/session.h"

#include <string.h>

#include "porcupined/link/link.h"

#define CODE_MAX 999
#define PHASE(name) (1u << SESSION_##name)

void session_code_opening(struct codec *c, struct session_opening *opening)
{
	struct smtp_client_config *config = &opening->config;

	codec_text(c, &config->hostname);
	codec_bool(c, &config->starttls);
	codec_bool(c, &config->tls_needed);
	codec_bool(c, &config->implicit_tls);
	codec_optional_text(c, &config->user);
	if (config->user)
		codec_text(c, &config->password);
	LINK_CODE_VALUE(c, opening->address);
	codec_text(c, &opening->host);
	codec_u32(c, &opening->timeout);
	CODEC_NUMBER(c, opening->proof, SESSION_PROOF_DANE);
	codec_optional_text(c, &opening->dane_base);
	codec_optional_text(c, &opening->dane_domain);
	codec_buffer(c, &opening->tlsa);
}

void session_code_envelope(struct codec *c, struct session_envelope *envelope)
{
	struct smtp_client_mail *mail = &envelope->mail;

	codec_text(c, &mail->sender);
	codec_u64(c, &mail->size);
	codec_bool(c, &mail->eight_bit);
	codec_bool(c, &mail->utf8);
	codec_bool(c, &mail->is_probe);
	codec_bool(c, &envelope->seven_bit);
	codec_chars(c, envelope->author, sizeof(envelope->author));
	CODEC_NUMBER(c, mail->n, SMTP_CLIENT_RECIPIENTS);
	mail->recipients = envelope->recipients;
	mail->dsns = mail->is_probe ? NULL : envelope->dsns;
	for (size_t i = 0; i < mail->n; i++) {
		struct smtp_dsn *dsn = &envelope->dsns[i];

		codec_text(c, &envelope->recipients[i]);
		CODEC_NUMBER(c, dsn->ret, UINT8_MAX);
		CODEC_NUMBER(c, dsn->notify, UINT8_MAX);
		codec_optional_text(c, &dsn->envid);
		codec_optional_text(c, &dsn->orcpt);
	}
}

/* The texts go into the log, the queue's records and the reports to senders. */
static void outcome_code(struct codec *c, struct smtp_outcome *outcome)
{
	if (!c->out)
		*outcome = (struct smtp_outcome){ .fate = SMTP_FATE_OPEN };
	CODEC_NUMBER(c, outcome->fate, SMTP_FATE_REFUSED);
	if (outcome->fate == SMTP_FATE_OPEN)
		return;
	CODEC_NUMBER(c, outcome->code, CODE_MAX);
	codec_chars(c, outcome->status, sizeof(outcome->status));
	codec_chars(c, outcome->text, sizeof(outcome->text));
	codec_bool(c, &outcome->dsn);
	codec_require(c, *outcome->status && !outcome->status[strspn(outcome->status, "0123456789.")]);
	for (char *at = outcome->text; *at; at++)
		if (*at < ' ' || *at > '~')
			*at = '?';
}

void session_code_report(struct codec *c, struct session_report *report, size_t recipients)
{
	struct session_state *state = &report->state;

	outcome_code(c, &state->trouble);
	codec_bool(c, &state->is_in_doubt);
	codec_bool(c, &state->offers_eight_bit);
	codec_bool(c, &state->has_tls);
	codec_bool(c, &state->has_ended);
	codec_bool(c, &state->has_timed_out);
	for (size_t i = 0; i < recipients; i++)
		outcome_code(c, &report->outcomes[i]);
}

static bool report_is_possible(const struct session_progress *progress, enum session_event event,
			       const struct session_report *report)
{
	const bool may_be_taken = event == SESSION_DONE && (progress->phase == SESSION_SENT || progress->is_probe);

	if (report->state.trouble.fate == SMTP_FATE_TAKEN)
		return false;
	if (event == SESSION_READY && progress->needs_tls && !report->state.has_tls)
		return false;
	if (event == SESSION_BODY && progress->is_probe)
		return false;
	for (size_t i = 0; i < progress->recipients; i++) {
		const uint8_t fate = report->outcomes[i].fate;

		if (fate == SMTP_FATE_TAKEN && !may_be_taken)
			return false;
		if (fate == SMTP_FATE_OPEN && event == SESSION_DONE)
			return false;
	}
	return true;
}

bool session_report_accept(struct session_progress *progress, uint32_t event, struct codec *c,
			   struct session_report *report)
{
	static const struct {
		unsigned from;
		enum session_phase to;
	} steps[] = {
		[SESSION_READY] = { PHASE(GREETING) | PHASE(BETWEEN), SESSION_IDLE },
		[SESSION_BODY] = { PHASE(ENVELOPE), SESSION_SENDING },
		[SESSION_DONE] = { PHASE(ENVELOPE) | PHASE(SENDING) | PHASE(SENT), SESSION_BETWEEN },
		[SESSION_CLOSED] = { PHASE(GREETING) | PHASE(BETWEEN) | PHASE(QUITTING), SESSION_OVER },
		[SESSION_TLS_FAILED] = { PHASE(GREETING), SESSION_OVER },
	};

	if (event >= sizeof(steps) / sizeof(*steps) || !(steps[event].from & 1u << progress->phase))
		return false;
	session_code_report(c, report, progress->recipients);
	if (codec_finish(c) || !report_is_possible(progress, event, report))
		return false;
	progress->phase = steps[event].to;
	if (event == SESSION_DONE)
		progress->recipients = 0;
	return true;
}

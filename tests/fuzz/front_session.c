// SPDX-License-Identifier: GPL-2.0-or-later
/* Each input as a front's report on a session with another server: two bytes select the state and the event. */
#include "porcupined/link/session.h"
#include "tools/lib/keel/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void text_verify(const char *text)
{
	for (; *text; text++)
		keel_assert(*text >= ' ' && *text <= '~');
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct session_progress before = { 0 }, after;
	struct session_report report;
	struct codec c;

	if (size < 2)
		return 0;
	before.phase = (enum session_phase)(data[0] % (SESSION_OVER + 1));
	before.recipients = data[1] >> 4;
	after = before;
	c = codec_reader(data + 2, size - 2, NULL);
	if (!session_report_accept(&after, data[1] & 15, &c, &report))
		return 0;
	text_verify(report.state.trouble.text);
	for (size_t i = 0; i < before.recipients; i++) {
		keel_assert(report.outcomes[i].fate != SMTP_FATE_TAKEN || before.phase == SESSION_SENT);
		text_verify(report.outcomes[i].status);
		text_verify(report.outcomes[i].text);
	}
	return 0;
}

// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ManageSieve sessions against any client. The first octet selects the configuration and the cuts. The rest is sent
 * twice, whole and in pieces: replies and requests must be the same, and only a logged-in client may reach a script.
 */
#include <assert.h>

#include "porcupined/protocol/managesieve/managesieve.h"

#define SCRIPT_MAX 64

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void request_answer(struct managesieve_session *s, bool *logged_in, struct keel_buffer *out)
{
	const struct managesieve_request *r = managesieve_session_request(s);
	enum managesieve_reason reason = MANAGESIEVE_REASON_NONE;

	assert(*logged_in == (r->verb != MANAGESIEVE_LOGIN));
	keel_buffer_printf(out, "<%d %llu>", r->verb, (unsigned long long)r->size);
	if (r->verb == MANAGESIEVE_LOGIN) {
		assert(*r->credentials->user && *r->credentials->secret);
		*logged_in = *r->credentials->secret == 's';
		reason = *logged_in ? reason : MANAGESIEVE_REASON_LOGIN_FAILED;
	}
	if (r->name)
		managesieve_name_append(out, r->name, false);
	if (r->new_name)
		managesieve_name_append(out, r->new_name, true);
	if (r->script) {
		assert(r->size <= 4096);
		managesieve_script_append(out, r->script, r->size);
	}
	managesieve_session_answer(s, reason, r->name, out);
}

static void session_run(uint8_t choice, const uint8_t *at, const uint8_t *end, size_t piece, struct keel_buffer *out)
{
	const struct managesieve_config config = { "copy", SCRIPT_MAX, 10, choice & 1 ? 5 : 0, 3, choice & 2 };
	struct managesieve_session *s = managesieve_session_new(&config);
	bool logged_in = false, may_login = !(choice & 4);
	enum managesieve_event event;

	managesieve_session_greet(s, may_login, MANAGESIEVE_REASON_NONE, out);
	do {
		const uint8_t *stop = (size_t)(end - at) > piece ? at + piece : end;

		event = managesieve_session_step(s, &at, stop, out);
		assert(event != MANAGESIEVE_EVENT_WAIT && at <= stop);
		if (event == MANAGESIEVE_EVENT_REQUEST) {
			assert(may_login);
			request_answer(s, &logged_in, out);
		}
		/* The amount of input that STARTTLS discards depends on the cuts. */
	} while (at < end && (event == MANAGESIEVE_EVENT_INPUT || event == MANAGESIEVE_EVENT_REQUEST));
	assert(event != MANAGESIEVE_EVENT_TLS || (config.starttls && !logged_in));
	managesieve_session_secured(s, out);
	managesieve_session_expire(s, MANAGESIEVE_REASON_SHUTDOWN, out);
	assert(managesieve_session_step(s, &at, end, out) == MANAGESIEVE_EVENT_CLOSE);
	managesieve_session_free(&s);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct keel_buffer whole = { 0 }, cut = { 0 };

	if (!size)
		return 0;
	session_run(*data, data + 1, data + size, size, &whole);
	session_run(*data, data + 1, data + size, 1 + (*data >> 4), &cut);
	assert(whole.len == cut.len && !memcmp(whole.data, cut.data, cut.len));
	keel_buffer_free(&whole);
	keel_buffer_free(&cut);
	return 0;
}

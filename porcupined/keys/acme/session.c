// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/keys/acme/session.h"

#include <jose/b64.h>
#include <jose/jws.h>
#include <openssl/err.h>
#include <openssl/x509.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "porcupined/keys/acme/key.h"
#include "porcupined/keys/acme/view.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"

#define TASK_SECONDS 300
#define REQUEST_SECONDS 90L
#define CONNECT_SECONDS 20L
#define BODY_BYTES_MAX (256u << 10)
#define NONCE_TRIES_MAX 20
#define BUSY_TRIES_MAX 3
#define WAIT_STEP_US 50000
#define STATUS_TOO_MANY 429
#define STATUS_UNAVAILABLE 503

enum method { METHOD_GET, METHOD_HEAD, METHOD_POST };

bool acme_session_fail(struct acme_session *session, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(session->error, sizeof(session->error), format, arguments);
	va_end(arguments);
	/* It quotes the authority, which quotes the servers that it has asked. */
	for (char *at = session->error; *at; at++)
		if (*at < ' ' || *at > '~')
			*at = '?';
	return false;
}

const char *acme_problem_type(const json_t *problem)
{
	static const char urn[] = "urn:ietf:params:acme:error:";
	const char *type = acme_text(problem, "type");

	return strncmp(type, urn, strlen(urn)) ? type : type + strlen(urn);
}

bool acme_session_fail_problem(struct acme_session *session, const json_t *problem)
{
	if (!*acme_problem_type(problem))
		return acme_session_fail(session, "the authority refuses without a cause (HTTP status %ld)",
					 session->status);
	return acme_session_fail(session, "%s: %s", acme_problem_type(problem), acme_text(problem, "detail"));
}

static bool session_may_continue(struct acme_session *session)
{
	if (!session->tick(session->arg))
		return acme_session_fail(session, "the order was cancelled");
	if (keel_clock_ms(CLOCK_MONOTONIC) >= session->deadline)
		return acme_session_fail(session, "the authority has not completed the order in %d seconds",
					 TASK_SECONDS);
	return true;
}

bool acme_session_wait(struct acme_session *session, uint64_t ms)
{
	const uint64_t end = keel_clock_ms(CLOCK_MONOTONIC) + ms;

	while (keel_clock_ms(CLOCK_MONOTONIC) < end) {
		if (!session_may_continue(session))
			return false;
		usleep(WAIT_STEP_US);
	}
	return true;
}

/* ---- HTTPS ---- */

static size_t body_append(char *data, size_t size, size_t n, void *body)
{
	return keel_buffer_append(body, data, n) ? 0 : n;
}

static int transfer_is_over(void *session, curl_off_t expected, curl_off_t received, curl_off_t due, curl_off_t sent)
{
	return !session_may_continue(session);
}

static bool trust_configure(CURL *easy, const char *authorities)
{
	const char *file = getenv(X509_get_default_cert_file_env());
	const char *directory = getenv(X509_get_default_cert_dir_env());
	struct curl_blob blob = { (void *)authorities, strlen(authorities), CURL_BLOB_COPY };
	bool failed = false;

	if (*authorities) {
		failed |= curl_easy_setopt(easy, CURLOPT_CAINFO_BLOB, &blob);
		file = directory = NULL;
	}
	if (*authorities || file)
		failed |= curl_easy_setopt(easy, CURLOPT_CAINFO, file);
	if (*authorities || directory)
		failed |= curl_easy_setopt(easy, CURLOPT_CAPATH, directory);
	return !failed;
}

static bool url_is_loopback(const char *url)
{
	static const char *const prefixes[] = { "https://127.0.0.1:", "https://localhost:", "https://[::1]:",
						"https://127.0.0.1/", "https://localhost/", "https://[::1]/" };

	for (size_t i = 0; i < KEEL_COUNT(prefixes); i++)
		if (!strncmp(url, prefixes[i], strlen(prefixes[i])))
			return true;
	return false;
}

static bool transfer_configure(struct acme_session *session, enum method method, const char *url)
{
	CURL *easy = session->easy;
	bool failed = !trust_configure(easy, acme_text(session->account, "ca"));

	failed |= curl_easy_setopt(easy, CURLOPT_URL, url);
	failed |= curl_easy_setopt(easy, CURLOPT_NOBODY, (long)(method == METHOD_HEAD));
	failed |= curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "https");
	failed |= curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
	/* Otherwise a stuck name server delays the node's stop. */
	failed |= curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);
	failed |= curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT, CONNECT_SECONDS);
	failed |= curl_easy_setopt(easy, CURLOPT_TIMEOUT, REQUEST_SECONDS);
	failed |= curl_easy_setopt(easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
	failed |= curl_easy_setopt(easy, CURLOPT_USERAGENT, "porcupined/" OSNC_VERSION);
	failed |= curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, body_append);
	failed |= curl_easy_setopt(easy, CURLOPT_WRITEDATA, &session->body);
	failed |= curl_easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, transfer_is_over);
	failed |= curl_easy_setopt(easy, CURLOPT_XFERINFODATA, session);
	failed |= curl_easy_setopt(easy, CURLOPT_NOPROGRESS, 0L);
	/* https_proxy could not reach it. */
	if (url_is_loopback(url))
		failed |= curl_easy_setopt(easy, CURLOPT_PROXY, "");
	return !failed;
}

static json_t *header_get(CURL *easy, const char *name)
{
	struct curl_header *header;

	return curl_easy_header(easy, name, 0, CURLH_HEADER, -1, &header) ? NULL : json_string(header->value);
}

static void response_clear(struct acme_session *session)
{
	keel_buffer_free(&session->body);
	keel_buffer_init(&session->body, BODY_BYTES_MAX);
	json_decref(keel_take(session->answer));
	json_decref(keel_take(session->location));
	session->status = 0;
	session->retry_seconds = 0;
}

/* Newer versions of curl cut CURLINFO_RETRY_AFTER to six hours, and an authority's limits last for days. */
static long long retry_after_read(CURL *easy)
{
	json_auto_t *header = header_get(easy, "Retry-After");
	const char *text = json_string_value(header) ?: "";

	if (!text[strspn(text, "0123456789")])
		return strtoll(text, NULL, 10);
	return curl_getdate(text, NULL) - time(NULL);
}

static void response_read(struct acme_session *session)
{
	json_t *nonce = header_get(session->easy, "Replay-Nonce");
	const long long seconds = retry_after_read(session->easy);

	curl_easy_getinfo(session->easy, CURLINFO_RESPONSE_CODE, &session->status);
	session->retry_seconds = MAX(0, MIN(seconds, INT32_MAX));
	session->location = header_get(session->easy, "Location");
	session->answer = json_loadb((const char *)session->body.data, session->body.len, 0, NULL);
	if (nonce) {
		json_decref(session->nonce);
		session->nonce = nonce;
	}
}

static void fields_free(struct curl_slist **fields)
{
	curl_slist_free_all(*fields);
}

/* Returns true if there is a response, with any status. url and post must not belong to the previous one. */
static bool transfer_run(struct acme_session *session, enum method method, const char *url, const char *post)
{
	KEEL_CLEANUP(fields_free) struct curl_slist *fields = NULL;
	char cause[CURL_ERROR_SIZE] = "";
	CURLcode code = CURLE_OUT_OF_MEMORY;
	bool failed = !transfer_configure(session, method, url);

	response_clear(session);
	failed |= curl_easy_setopt(session->easy, CURLOPT_ERRORBUFFER, cause);
	if (method == METHOD_POST) {
		fields = curl_slist_append(NULL, "Content-Type: application/jose+json");
		failed |= curl_easy_setopt(session->easy, CURLOPT_HTTPHEADER, fields);
		failed |= curl_easy_setopt(session->easy, CURLOPT_POSTFIELDS, post);
	}
	if (!failed)
		code = curl_easy_perform(session->easy);
	if (code == CURLE_OK)
		response_read(session);
	curl_easy_reset(session->easy);
	ERR_clear_error();
	if (code == CURLE_OK)
		return true;
	if (code == CURLE_ABORTED_BY_CALLBACK)
		return false;
	if (session->body.failed)
		return acme_session_fail(session, "the authority's answer exceeds %u KiB", BODY_BYTES_MAX >> 10);
	session->is_down = code != CURLE_URL_MALFORMAT;
	return acme_session_fail(session, "cannot reach the authority at \"%.200s\": %s", url,
				 *cause ? cause : curl_easy_strerror(code));
}

/* ---- requests ---- */

json_t *acme_jws_sign(const json_t *header, const json_t *payload, const json_t *jwk)
{
	json_auto_t *jws = json_pack("{s:o}", "payload", payload ? jose_b64_enc_dump(payload) : json_string(""));
	json_auto_t *signature = json_pack("{s:o}", "protected", json_copy((json_t *)header));

	if (!jws || !signature || !jose_jws_sig(NULL, jws, signature, jwk))
		return NULL;
	return json_incref(jws);
}

static bool response_is_success(const struct acme_session *session)
{
	return session->status / 100 == 2;
}

static bool post_run(struct acme_session *session, const char *url, const json_t *payload)
{
	json_auto_t *header = NULL, *jws = NULL;
	KEEL_AUTO_FREE char *text = NULL;

	if (!session->nonce) {
		if (!transfer_run(session, METHOD_HEAD, acme_text(session->directory, "newNonce"), NULL))
			return false;
		if (!response_is_success(session))
			return true;
	}
	if (!session->nonce)
		return acme_session_fail(session, "the authority sends no nonce");
	header = json_pack("{s:s, s:s, s:o}", "alg", "ES256", "url", url, "nonce", keel_take(session->nonce));
	if (session->account_url)
		json_object_set(header, "kid", session->account_url);
	else
		json_object_set_new(header, "jwk", acme_jwk_public(session->jwk));
	jws = acme_jws_sign(header, payload, session->jwk);
	text = json_dumps(jws, JSON_COMPACT);
	if (!text)
		return acme_session_fail(session, "cannot sign a request with the account's key");
	return transfer_run(session, METHOD_POST, url, text);
}

/* RFC 8555 6.6 */
static bool response_is_briefly_busy(const struct acme_session *session)
{
	if (session->status != STATUS_TOO_MANY && session->status != STATUS_UNAVAILABLE)
		return false;
	return session->retry_seconds && session->retry_seconds <= ACME_WAIT_SECONDS_MAX;
}

static bool request_run(struct acme_session *session, enum method method, const char *url, const json_t *payload)
{
	unsigned nonce_tries = 0, busy_tries = 0;

	for (;;) {
		bool answered;

		if (method == METHOD_POST)
			answered = post_run(session, url, payload);
		else
			answered = transfer_run(session, method, url, NULL);
		if (!answered)
			return false;
		if (response_is_success(session))
			return true;
		/* RFC 8555 6.5: the refusal has a fresh nonce. */
		if (!strcmp(acme_problem_type(session->answer), "badNonce") && ++nonce_tries < NONCE_TRIES_MAX)
			continue;
		if (!response_is_briefly_busy(session) || ++busy_tries == BUSY_TRIES_MAX)
			break;
		if (!acme_session_wait(session, (uint64_t)session->retry_seconds * 1000))
			return false;
	}
	session->is_down = session->status == STATUS_UNAVAILABLE;
	return acme_session_fail_problem(session, session->answer);
}

bool acme_session_get(struct acme_session *session, const char *url)
{
	return request_run(session, METHOD_GET, url, NULL);
}

bool acme_session_post(struct acme_session *session, const char *url, const json_t *payload)
{
	return request_run(session, METHOD_POST, url, payload);
}

static bool session_open(struct acme_session *session)
{
	const char *url = acme_text(session->account, "authority");

	if (!session->easy)
		session->easy = curl_easy_init();
	if (!session->jwk)
		session->jwk = acme_jwk_parse(acme_text(session->account, "key"));
	if (!session->easy || !session->jwk)
		return acme_session_fail(session, "cannot load the account's key");
	if (!acme_session_get(session, url))
		return false;
	if (!*acme_text(session->answer, "newOrder"))
		return acme_session_fail(session, "%.200s is not an ACME directory", url);
	session->directory = json_incref(session->answer);
	return true;
}

bool acme_session_begin(struct acme_session *session)
{
	if (session->is_down)
		return false;
	session->deadline = keel_clock_ms(CLOCK_MONOTONIC) + UINT64_C(1000) * TASK_SECONDS;
	response_clear(session);
	if (!session->directory)
		session->is_down = !session_open(session);
	return !session->is_down;
}

void acme_session_exit(struct acme_session *session)
{
	response_clear(session);
	json_decref(session->directory);
	json_decref(session->account_url);
	json_decref(session->jwk);
	json_decref(session->nonce);
	curl_easy_cleanup(session->easy);
}

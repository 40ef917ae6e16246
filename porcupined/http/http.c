// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/http/http.h"

#include <openssl/err.h>

#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

static size_t body_append(char *data, size_t size, size_t n, void *body)
{
	if (!body)
		return n;
	return keel_buffer_append(body, data, n) ? 0 : n;
}

static int request_is_cancelled(void *arg, curl_off_t expected, curl_off_t received, curl_off_t due, curl_off_t sent)
{
	const struct http_request *request = arg;

	return request->is_cancelled(request->arg);
}

static int connection_note(void *arg, char *remote, char *local, int remote_port, int local_port)
{
	struct http_session *session = arg;

	session->has_connected = true;
	return CURL_PREREQFUNC_OK;
}

static bool session_configure(struct http_session *session, const struct http_request *request,
			      struct curl_slist **headers)
{
	CURL *easy = session->easy;
	bool failed = false;

	for (size_t i = 0; i < KEEL_COUNT(request->headers) && request->headers[i]; i++) {
		struct curl_slist *longer = curl_slist_append(*headers, request->headers[i]);

		if (!longer)
			return false;
		*headers = longer;
	}
	curl_easy_reset(easy);
	failed |= curl_easy_setopt(easy, CURLOPT_URL, request->url);
	failed |= curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, request->schemes ?: "https");
	failed |= curl_easy_setopt(easy, CURLOPT_PROXY, request->is_direct ? "" : NULL);
	failed |= curl_easy_setopt(easy, CURLOPT_NOBODY, (long)request->is_head);
	failed |= curl_easy_setopt(easy, CURLOPT_USERAGENT, "porcupined");
	failed |= curl_easy_setopt(easy, CURLOPT_HTTPHEADER, *headers);
	failed |= curl_easy_setopt(easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
	failed |= curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)request->timeout_ms);
	failed |= curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, (long)request->connect_timeout_ms);
	failed |= curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
	/* Otherwise a stuck name server holds the request beyond its timeout, and delays the node's stop. */
	failed |= curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);
	failed |= curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, connection_note);
	failed |= curl_easy_setopt(easy, CURLOPT_PREREQDATA, session);
	failed |= curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, body_append);
	failed |= curl_easy_setopt(easy, CURLOPT_WRITEDATA, request->response_max ? &session->body : NULL);
	failed |= curl_easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, request_is_cancelled);
	failed |= curl_easy_setopt(easy, CURLOPT_XFERINFODATA, request);
	failed |= curl_easy_setopt(easy, CURLOPT_NOPROGRESS, 0L);
	failed |= curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, session->error);
	if (request->body) {
		failed |= curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)request->body_len);
		failed |= curl_easy_setopt(easy, CURLOPT_POSTFIELDS, request->body);
	}
	if (request->configure)
		failed |= !request->configure(easy, request->arg);
	return !failed;
}

CURLcode http_session_request(struct http_session *session, const struct http_request *request)
{
	struct curl_slist *headers = NULL;
	CURLcode code = CURLE_OUT_OF_MEMORY;

	keel_assert(request->timeout_ms && request->is_cancelled);
	keel_buffer_free(&session->body);
	*session = (struct http_session){ .easy = session->easy };
	keel_buffer_init(&session->body, request->response_max);
	if (!session->easy)
		session->easy = curl_easy_init();
	if (session->easy && session_configure(session, request, &headers)) {
		code = curl_easy_perform(session->easy);
		curl_easy_getinfo(session->easy, CURLINFO_RESPONSE_CODE, &session->status);
	}
	/* The request is gone when the session closes its connections. */
	curl_easy_setopt(session->easy, CURLOPT_NOPROGRESS, 1L);
	curl_slist_free_all(headers);
	ERR_clear_error();
	if (code == CURLE_ABORTED_BY_CALLBACK)
		snprintf(session->error, sizeof(session->error), "the request was cancelled");
	if (code != CURLE_OK && !*session->error)
		snprintf(session->error, sizeof(session->error), "%s", curl_easy_strerror(code));
	return code;
}

const char *http_session_header(struct http_session *session, const char *name)
{
	struct curl_header *header;

	return curl_easy_header(session->easy, name, 0, CURLH_HEADER, -1, &header) ? NULL : header->value;
}

void http_session_exit(struct http_session *session)
{
	curl_easy_cleanup(keel_take(session->easy));
	keel_buffer_free(&session->body);
}

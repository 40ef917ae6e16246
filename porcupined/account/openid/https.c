// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/openid/https.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "porcupined/http/http.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/credential.h"
#include "tools/lib/keel/log.h"

#define ANSWER_BYTES_MAX (1u << 20)

struct request {
	struct oauth_https *https;
	struct oauth_check *check;
	const char *url;
	const char *form, *bearer; /* optional */
	bool is_introspection;
	struct http_session http;
};

bool oauth_https_init(struct oauth_https *https)
{
	*https = (struct oauth_https){ .lock = PTHREAD_MUTEX_INITIALIZER };
	return curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
}

void oauth_https_exit(struct oauth_https *https)
{
	while (https->n_idle)
		curl_easy_cleanup(https->idle[--https->n_idle]);
	curl_global_cleanup();
}

uint64_t oauth_check_time_left(const struct oauth_check *check)
{
	const uint64_t deadline = check->began + check->config->timeout * 1000;
	const uint64_t now = keel_clock_ms(CLOCK_MONOTONIC);

	return deadline > now ? deadline - now : 0;
}

void oauth_parameter_append(struct keel_buffer *out, const char *name, const char *value)
{
	char *escaped = curl_easy_escape(NULL, value, 0);

	if (!escaped) {
		out->failed = -ENOMEM;
		return;
	}
	keel_buffer_printf(out, "&%s=", name);
	keel_buffer_puts(out, escaped);
	explicit_bzero(escaped, strlen(escaped));
	curl_free(escaped);
}

static CURL *handle_get(struct oauth_https *https)
{
	CURL *easy = NULL;

	pthread_mutex_lock(&https->lock);
	if (https->n_idle)
		easy = https->idle[--https->n_idle];
	pthread_mutex_unlock(&https->lock);
	return easy;
}

static void handle_put(struct oauth_https *https, CURL *easy)
{
	curl_easy_reset(easy);
	pthread_mutex_lock(&https->lock);
	if (https->n_idle < OAUTH_HTTPS_IDLE_MAX)
		https->idle[https->n_idle++] = keel_take(easy);
	pthread_mutex_unlock(&https->lock);
	curl_easy_cleanup(easy);
}

static bool request_is_cancelled(void *arg)
{
	const struct request *request = arg;

	return atomic_load(&request->https->stopped);
}

/* RFC 6749 2.3.1 encodes both credentials before HTTP does. */
static bool credential_set(CURL *easy, CURLoption option, const char *text)
{
	char *escaped = curl_easy_escape(easy, text, 0);
	const bool set = escaped && curl_easy_setopt(easy, option, escaped) == CURLE_OK;

	curl_free(escaped);
	return set;
}

static bool request_configure(CURL *easy, void *arg)
{
	const struct request *request = arg;
	const struct oauth_config *config = request->check->config;
	/* Otherwise a handle ignores a corrected file of authorities for a day. */
	bool failed = curl_easy_setopt(easy, CURLOPT_CA_CACHE_TIMEOUT, 0L);

	if (*config->ca_file) {
		failed |= curl_easy_setopt(easy, CURLOPT_CAINFO, config->ca_file);
		failed |= curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
	}
	if (request->is_introspection || (request->form && *config->client_secret)) {
		failed |= !credential_set(easy, CURLOPT_USERNAME, config->client_id);
		failed |= !credential_set(easy, CURLOPT_PASSWORD, config->client_secret);
	}
	if (request->bearer) {
		failed |= curl_easy_setopt(easy, CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
		failed |= curl_easy_setopt(easy, CURLOPT_XOAUTH2_BEARER, request->bearer);
	}
	return !failed;
}

static json_t *request_fail(struct request *request, const char *why)
{
	oauth_check_fail(request->check, OAUTH_UNAVAILABLE, "cannot request %.200s: %s", request->url, why);
	return NULL;
}

/* A clock that is ahead refuses fresh tokens as expired, and one that is behind accepts expired ones. */
static void clocks_compare(struct http_session *http)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 600 };
	time_t theirs, ahead;

	/* The date of a cached answer is old. */
	if (http_session_header(http, "Age"))
		return;
	theirs = curl_getdate(http_session_header(http, "Date") ?: "", NULL);
	ahead = time(NULL) - theirs;
	if (theirs < 0 || llabs(ahead) <= OAUTH_CLOCK_SKEW_SECONDS)
		return;
	keel_log_limited(&limit, KEEL_LOG_WARNING,
			 "the clock differs from the OpenID provider's; tokens expire wrongly",
			 ahead > 0 ? "seconds_ahead" : "seconds_behind", KEEL_N((uint64_t)llabs(ahead)), NULL);
}

static json_t *answer_read(struct request *request)
{
	json_t *answer;
	long status = request->http.status;
	const bool is_grant = request->form && !request->is_introspection;

	/* RFC 6749 5.2: the refusal of a grant names its cause. */
	if (is_grant && (status == 400 || status == 401))
		status = 200;
	if (status != 200) {
		const bool denied = request->is_introspection && (status == 401 || status == 403);

		snprintf(request->http.error, sizeof(request->http.error), "HTTP status %ld%s", status,
			 denied ? "; check oauth.client_id and oauth.client_secret" : "");
		return request_fail(request, request->http.error);
	}
	clocks_compare(&request->http);
	answer = json_loadb((const char *)request->http.body.data, request->http.body.len, 0, NULL);
	if (json_is_object(answer))
		return answer;
	json_decref(answer);
	return request_fail(request, "the answer is not a JSON object");
}

static json_t *request_perform(struct request *request)
{
	const struct http_request http = { .url = request->url,
					   .body = request->form,
					   .body_len = request->form ? strlen(request->form) : 0,
					   .response_max = ANSWER_BYTES_MAX,
					   .timeout_ms = oauth_check_time_left(request->check),
					   .is_cancelled = request_is_cancelled,
					   .configure = request_configure,
					   .arg = request };

	if (!http.timeout_ms)
		return request_fail(request, "oauth.timeout has passed behind other requests");
	if (atomic_load(&request->https->stopped))
		return request_fail(request, "the node is stopping");
	if (http_session_request(&request->http, &http) == CURLE_OK)
		return answer_read(request);
	return request_fail(request,
			    request->http.body.failed ? "the answer is larger than 1 MiB" : request->http.error);
}

static json_t *request_run(struct request *request)
{
	json_t *answer;

	request->http.easy = handle_get(request->https);
	answer = request_perform(request);
	if (request->http.easy)
		handle_put(request->https, request->http.easy);
	keel_buffer_free(&request->http.body);
	return answer;
}

json_t *oauth_https_get(struct oauth_https *https, struct oauth_check *check, const char *url)
{
	return request_run(&(struct request){ https, check, url });
}

json_t *oauth_https_introspect(struct oauth_https *https, struct oauth_check *check, const char *url)
{
	KEEL_CLEANUP(keel_buffer_wipe) struct keel_buffer form = { 0 };
	struct request request = { https, check, url, .is_introspection = true };

	keel_buffer_puts(&form, "token_type_hint=access_token");
	oauth_parameter_append(&form, "token", check->token);
	if (form.failed)
		return request_fail(&request, "out of memory");
	request.form = keel_buffer_text(&form);
	return request_run(&request);
}

json_t *oauth_https_post(struct oauth_https *https, struct oauth_check *check, const char *url, const char *form)
{
	return request_run(&(struct request){ https, check, url, .form = form });
}

json_t *oauth_https_get_as(struct oauth_https *https, struct oauth_check *check, const char *url, const char *token)
{
	return request_run(&(struct request){ https, check, url, .bearer = token });
}

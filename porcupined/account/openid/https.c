// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/openid/https.h"

#include <openssl/err.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/credential.h"
#include "tools/lib/keel/log.h"

#define ANSWER_BYTES_MAX (1u << 20)

struct request {
	struct oauth_https *https;
	struct oauth_check *check;
	const char *url;
	bool (*complete)(struct request *request); /* optional */
	const char *argument;                      /* of complete() */
	CURL *easy;
	struct keel_buffer form; /* of an introspection */
	struct keel_buffer answer;
	char error[CURL_ERROR_SIZE];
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

static CURL *handle_get(struct oauth_https *https)
{
	CURL *easy = NULL;

	pthread_mutex_lock(&https->lock);
	if (https->n_idle)
		easy = https->idle[--https->n_idle];
	pthread_mutex_unlock(&https->lock);
	return easy ? easy : curl_easy_init();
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

static size_t answer_append(char *data, size_t size, size_t n, void *arg)
{
	return keel_buffer_append(arg, data, n) ? 0 : n;
}

static int request_is_cancelled(void *arg, curl_off_t expected, curl_off_t received, curl_off_t due, curl_off_t sent)
{
	const struct request *request = arg;

	return atomic_load(&request->https->stopped);
}

static bool request_configure(struct request *request, uint64_t timeout_ms)
{
	const char *ca_file = request->check->config->ca_file;
	CURL *easy = request->easy;
	bool failed = false;

	failed |= curl_easy_setopt(easy, CURLOPT_URL, request->url);
	failed |= curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "https");
	failed |= curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
	/* Otherwise a stuck name server holds the request beyond its timeout. */
	failed |= curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);
	failed |= curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)timeout_ms);
	failed |= curl_easy_setopt(easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
	failed |= curl_easy_setopt(easy, CURLOPT_USERAGENT, "porcupined");
	failed |= curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, answer_append);
	failed |= curl_easy_setopt(easy, CURLOPT_WRITEDATA, &request->answer);
	failed |= curl_easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, request_is_cancelled);
	failed |= curl_easy_setopt(easy, CURLOPT_XFERINFODATA, request);
	failed |= curl_easy_setopt(easy, CURLOPT_NOPROGRESS, 0L);
	failed |= curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, request->error);
	/* Otherwise a handle ignores a corrected file of authorities for a day. */
	failed |= curl_easy_setopt(easy, CURLOPT_CA_CACHE_TIMEOUT, 0L);
	if (*ca_file) {
		failed |= curl_easy_setopt(easy, CURLOPT_CAINFO, ca_file);
		failed |= curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
	}
	return !failed;
}

/* RFC 6749 2.3.1 encodes both credentials before HTTP does. */
static bool credential_set(CURL *easy, CURLoption option, const char *text)
{
	char *escaped = curl_easy_escape(easy, text, 0);
	const bool set = escaped && curl_easy_setopt(easy, option, escaped) == CURLE_OK;

	curl_free(escaped);
	return set;
}

static bool request_add_token(struct request *request)
{
	static const char prefix[] = "token_type_hint=access_token&token=";
	const struct oauth_config *config = request->check->config;
	char *token = curl_easy_escape(request->easy, request->check->token, 0);
	bool failed = false;

	if (!token)
		return false;
	keel_buffer_puts(&request->form, prefix);
	keel_buffer_puts(&request->form, token);
	explicit_bzero(token, strlen(token));
	curl_free(token);
	if (request->form.failed)
		return false;
	failed |= curl_easy_setopt(request->easy, CURLOPT_POSTFIELDS, keel_buffer_text(&request->form));
	failed |= !credential_set(request->easy, CURLOPT_USERNAME, config->client_id);
	failed |= !credential_set(request->easy, CURLOPT_PASSWORD, config->client_secret);
	return !failed;
}

static bool request_add_form(struct request *request)
{
	const struct oauth_config *config = request->check->config;
	bool failed = curl_easy_setopt(request->easy, CURLOPT_POSTFIELDS, request->argument);

	if (*config->client_secret) {
		failed |= !credential_set(request->easy, CURLOPT_USERNAME, config->client_id);
		failed |= !credential_set(request->easy, CURLOPT_PASSWORD, config->client_secret);
	}
	return !failed;
}

static bool request_add_bearer(struct request *request)
{
	bool failed = curl_easy_setopt(request->easy, CURLOPT_HTTPAUTH, CURLAUTH_BEARER);

	failed |= curl_easy_setopt(request->easy, CURLOPT_XOAUTH2_BEARER, request->argument);
	return !failed;
}

static json_t *request_fail(struct request *request, const char *why)
{
	oauth_check_fail(request->check, OAUTH_UNAVAILABLE, "cannot request %.200s: %s", request->url, why);
	return NULL;
}

/* A clock that is ahead refuses fresh tokens as expired, and one that is behind accepts expired ones. */
static void clocks_compare(CURL *easy)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 600 };
	struct curl_header *header;
	time_t theirs, ahead;

	/* The date of a cached answer is old. */
	if (curl_easy_header(easy, "Age", 0, CURLH_HEADER, -1, &header) == CURLHE_OK)
		return;
	if (curl_easy_header(easy, "Date", 0, CURLH_HEADER, -1, &header) != CURLHE_OK)
		return;
	theirs = curl_getdate(header->value, NULL);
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
	long status = 0;

	curl_easy_getinfo(request->easy, CURLINFO_RESPONSE_CODE, &status);
	/* RFC 6749 5.2: the refusal of a grant names its cause. */
	if (request->complete == request_add_form && (status == 400 || status == 401))
		status = 200;
	if (status != 200) {
		const bool denied = request->form.len && (status == 401 || status == 403);

		snprintf(request->error, sizeof(request->error), "HTTP status %ld%s", status,
			 denied ? "; check oauth.client_id and oauth.client_secret" : "");
		return request_fail(request, request->error);
	}
	clocks_compare(request->easy);
	answer = json_loadb((const char *)request->answer.data, request->answer.len, 0, NULL);
	if (json_is_object(answer))
		return answer;
	json_decref(answer);
	return request_fail(request, "the answer is not a JSON object");
}

static json_t *request_perform(struct request *request)
{
	const uint64_t timeout_ms = oauth_check_time_left(request->check);
	CURLcode code;

	if (!timeout_ms)
		return request_fail(request, "oauth.timeout has passed behind other requests");
	if (atomic_load(&request->https->stopped))
		return request_fail(request, "the node is stopping");
	if (!request->easy || !request_configure(request, timeout_ms))
		return request_fail(request, "out of memory");
	if (request->complete && !request->complete(request))
		return request_fail(request, "out of memory");
	code = curl_easy_perform(request->easy);
	ERR_clear_error();
	if (request->answer.failed)
		return request_fail(request, "the answer is larger than 1 MiB");
	if (code != CURLE_OK)
		return request_fail(request, *request->error ? request->error : curl_easy_strerror(code));
	return answer_read(request);
}

static json_t *request_run(struct request *request)
{
	json_t *answer;

	request->easy = handle_get(request->https);
	keel_buffer_init(&request->answer, ANSWER_BYTES_MAX);
	answer = request_perform(request);
	if (request->easy)
		handle_put(request->https, request->easy);
	keel_buffer_wipe(&request->form);
	keel_buffer_free(&request->answer);
	return answer;
}

json_t *oauth_https_get(struct oauth_https *https, struct oauth_check *check, const char *url)
{
	return request_run(&(struct request){ https, check, url });
}

json_t *oauth_https_introspect(struct oauth_https *https, struct oauth_check *check, const char *url)
{
	return request_run(&(struct request){ https, check, url, request_add_token });
}

json_t *oauth_https_post(struct oauth_https *https, struct oauth_check *check, const char *url, const char *form)
{
	return request_run(&(struct request){ https, check, url, request_add_form, form });
}

json_t *oauth_https_get_as(struct oauth_https *https, struct oauth_check *check, const char *url, const char *token)
{
	return request_run(&(struct request){ https, check, url, request_add_bearer, token });
}

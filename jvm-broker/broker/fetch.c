// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/fetch.h"

#include <curl/curl.h>
#include <errno.h>
#include <openssl/err.h>
#include <openssl/x509.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <time.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/disk.h"

#define REDIRECTS_MAX 10
#define IDLE_MAX 16 /* connection pools that are kept between downloads */
#define POLL_MS 200
#define RECEIVE_SIZE (256 << 10)
#define RETRY_AFTER_MAX 86400

struct fetcher {
	char *authority, *netrc, *proxy, *no_proxy;
	uint64_t timeout_ms;
	pthread_mutex_t lock;
	CURLM *idle[IDLE_MAX]; /* each multi handle owns its keep-alive connections */
	size_t idle_n;
};

struct transfer {
	struct fetch_request *request;
	CURL *easy; /* NULL once it has ended */
	struct curl_slist *headers;
	uint64_t received, active_ms;
	int error;
	char message[CURL_ERROR_SIZE];
};

bool fetch_url_is_valid(const char *url)
{
	CURLU *parsed = curl_url();
	const bool valid = parsed && !curl_url_set(parsed, CURLUPART_URL, url, CURLU_NON_SUPPORT_SCHEME);

	curl_url_cleanup(parsed);
	return valid;
}

void fetch_url_redact(const char *url, struct keel_buffer *out)
{
	/* The last @, wherever it is: a password may contain an unescaped @ or slash. */
	const char *at = strrchr(url, '@'), *scheme_end = strstr(url, "://");

	if (at && scheme_end && scheme_end < at)
		keel_buffer_append(out, url, (size_t)(scheme_end + 3 - url));
	keel_buffer_puts(out, at ? at + 1 : url);
}

static long transfer_status(const struct transfer *t)
{
	long status = 0;

	curl_easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &status);
	return status;
}

static size_t transfer_on_header(char *data, size_t size, size_t n, void *arg)
{
	struct transfer *t = arg;

	t->active_ms = keel_clock_ms(CLOCK_MONOTONIC);
	return size * n;
}

static int body_store(struct fetch_request *request, const char *data, size_t len)
{
	if (request->buffer)
		return keel_buffer_append(request->buffer, data, len);
	return keel_disk_write(request->fd, data, len);
}

static size_t transfer_on_body(char *data, size_t size, size_t n, void *arg)
{
	struct transfer *t = arg;

	t->active_ms = keel_clock_ms(CLOCK_MONOTONIC);
	/* counted after content decoding, which bounds a compression bomb too */
	t->received += size * n;
	if (t->received > t->request->size_max)
		t->error = -EFBIG;
	else if (transfer_status(t) == 200)
		t->error = body_store(t->request, data, size * n);
	return t->error ? 0 : size * n;
}

static int transfer_set_validator(struct transfer *t)
{
	const char *validator = t->request->validator;
	char header[CACHE_VALIDATOR_MOST + 32];

	if (!*validator)
		return 0;
	snprintf(header, sizeof(header), "%s: %s", *validator == 'E' ? "If-None-Match" : "If-Modified-Since",
		 validator + 1);
	t->headers = curl_slist_append(NULL, header);
	return t->headers && !curl_easy_setopt(t->easy, CURLOPT_HTTPHEADER, t->headers) ? 0 : -ENOMEM;
}

static int transfer_configure(struct transfer *t, const struct fetcher *f)
{
	const bool tls = !strncasecmp(t->request->url, "https:", 6);
	CURL *easy = t->easy;
	int failed = 0;

#define SET(option, value) (failed |= curl_easy_setopt(easy, CURLOPT_##option, value) != CURLE_OK)
	SET(URL, t->request->url);
	SET(PRIVATE, t);
	SET(NOSIGNAL, 1L);
	SET(BUFFERSIZE, (long)RECEIVE_SIZE);
	SET(ERRORBUFFER, t->message);
	SET(USERAGENT, "jvm-broker/" OSNC_VERSION);
	SET(PROTOCOLS_STR, "http,https");
	SET(REDIR_PROTOCOLS_STR, tls ? "https" : "http,https");
	SET(FOLLOWLOCATION, 1L);
	SET(MAXREDIRS, (long)REDIRECTS_MAX);
	/* libcurl still decodes a response that is compressed regardless */
	SET(ACCEPT_ENCODING, "identity");
	SET(MAXFILESIZE_LARGE, (curl_off_t)t->request->size_max);
	SET(SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
	/* set even if empty, so that the environment has no say */
	SET(PROXY, f->proxy);
	SET(NOPROXY, f->no_proxy);
	SET(HEADERFUNCTION, transfer_on_header);
	SET(HEADERDATA, t);
	SET(WRITEFUNCTION, transfer_on_body);
	SET(WRITEDATA, t);
	if (*f->authority) {
		SET(CAINFO, f->authority);
		SET(CAPATH, NULL);
	}
	if (*f->netrc) {
		SET(NETRC, (long)CURL_NETRC_OPTIONAL);
		SET(NETRC_FILE, f->netrc);
	}
#undef SET
	return failed ? -ENOMEM : transfer_set_validator(t);
}

static void transfer_save_validator(struct transfer *t)
{
	char *validator = t->request->validator;
	struct curl_header *header;
	int len = 0;

	if (!curl_easy_header(t->easy, "ETag", 0, CURLH_HEADER, -1, &header))
		len = snprintf(validator, CACHE_VALIDATOR_MOST, "E%s", header->value);
	else if (!curl_easy_header(t->easy, "Last-Modified", 0, CURLH_HEADER, -1, &header))
		len = snprintf(validator, CACHE_VALIDATOR_MOST, "M%s", header->value);
	if (len <= 0 || len >= CACHE_VALIDATOR_MOST)
		validator[0] = '\0';
}

static uint64_t transfer_read_modified(const struct transfer *t)
{
	struct curl_header *header;
	time_t date;

	if (curl_easy_header(t->easy, "Last-Modified", 0, CURLH_HEADER, -1, &header))
		return 0;
	date = curl_getdate(header->value, NULL);
	return date < 0 ? 0 : (uint64_t)date;
}

static int transfer_status_result(struct transfer *t)
{
	struct fetch_request *r = t->request;
	curl_off_t wait = 0;

	if (r->status == 304 && *r->validator)
		return FETCH_NOT_MODIFIED;
	snprintf(r->cause, sizeof(r->cause), "HTTP status %u%s", r->status,
		 r->status == 401 || r->status == 403 ? "; check the credentials in the URL or in upstream.netrc"
		 : r->status == 407                   ? "; check the credentials in upstream.proxy"
						      : "");
	if (r->status == 404 || r->status == 410)
		return -ENOENT;
	curl_easy_getinfo(t->easy, CURLINFO_RETRY_AFTER, &wait);
	r->retry_after = wait <= 0 ? 0 : wait > RETRY_AFTER_MAX ? RETRY_AFTER_MAX : (unsigned)wait;
	return r->status == 429 || (r->status == 503 && r->retry_after) ? -EBUSY : -EPROTO;
}

static int transfer_result(struct transfer *t, CURLcode code)
{
	struct fetch_request *r = t->request;

	r->status = t->easy ? (unsigned)transfer_status(t) : 0;
	if (code == CURLE_FILESIZE_EXCEEDED)
		t->error = -EFBIG;
	/* the size of an error page is of no interest */
	if (r->status && r->status != 200 && (t->error == -EFBIG || (!t->error && !code)))
		return transfer_status_result(t);
	if (t->error) {
		snprintf(r->cause, sizeof(r->cause), "%s",
			 t->error == -EFBIG       ? "larger than limits.file_size"
			 : t->error == -ETIMEDOUT ? "no data within upstream.timeout"
						  : strerror(-t->error));
		return t->error;
	}
	if (code) {
		/* the detailed text of a proxy error may quote the proxy's URL, password included */
		snprintf(r->cause, sizeof(r->cause), "%s",
			 *t->message && !strchr(t->message, '@') ? t->message : curl_easy_strerror(code));
		return code == CURLE_OPERATION_TIMEDOUT ? -ETIMEDOUT : -EHOSTUNREACH;
	}
	transfer_save_validator(t);
	r->modified = transfer_read_modified(t);
	return 0;
}

static void transfer_stop(struct transfer *t, CURLM *multi, CURLcode code)
{
	t->request->result = transfer_result(t, code);
	if (t->easy && multi)
		curl_multi_remove_handle(multi, t->easy);
	curl_easy_cleanup(t->easy);
	curl_slist_free_all(t->headers);
	t->easy = NULL;
}

static void transfer_start(struct transfer *t, const struct fetcher *f, CURLM *multi, struct fetch_request *request)
{
	*t = (struct transfer){ .request = request,
				.easy = curl_easy_init(),
				.active_ms = keel_clock_ms(CLOCK_MONOTONIC) };
	t->error = t->easy && multi ? transfer_configure(t, f) : -ENOMEM;
	if (!t->error && curl_multi_add_handle(multi, t->easy))
		t->error = -ENOMEM;
	if (t->error)
		transfer_stop(t, multi, CURLE_OK);
}

/* Advances all transfers and ends those that are complete, idle or cancelled. Returns how many remain. */
static size_t transfers_step(const struct fetcher *f, CURLM *multi, struct transfer *transfers, size_t n, bool cancel)
{
	const CURLMsg *message;
	size_t remaining = 0;
	int count;

	cancel |= curl_multi_perform(multi, &count) != CURLM_OK;
	while ((message = curl_multi_info_read(multi, &count)))
		for (size_t i = 0; i < n; i++)
			if (message->msg == CURLMSG_DONE && transfers[i].easy == message->easy_handle) {
				transfer_stop(&transfers[i], multi, message->data.result);
				break;
			}
	for (struct transfer *t = transfers; t < transfers + n; t++) {
		if (t->easy && (cancel || keel_clock_ms(CLOCK_MONOTONIC) - t->active_ms >= f->timeout_ms)) {
			t->error = cancel ? -ECANCELED : -ETIMEDOUT;
			transfer_stop(t, multi, CURLE_OK);
		}
		remaining += t->easy != NULL;
	}
	return remaining;
}

static CURLM *fetcher_multi_get(struct fetcher *f)
{
	CURLM *multi;

	pthread_mutex_lock(&f->lock);
	multi = f->idle_n ? f->idle[--f->idle_n] : NULL;
	pthread_mutex_unlock(&f->lock);
	if (multi)
		return multi;
	multi = curl_multi_init();
	if (multi)
		curl_multi_setopt(multi, CURLMOPT_MAXCONNECTS, 2L * FETCH_BATCH_MAX);
	return multi;
}

static void fetcher_multi_put(struct fetcher *f, CURLM *multi)
{
	pthread_mutex_lock(&f->lock);
	if (multi && f->idle_n < IDLE_MAX)
		f->idle[f->idle_n++] = keel_take(multi);
	pthread_mutex_unlock(&f->lock);
	if (multi)
		curl_multi_cleanup(multi);
}

void fetcher_run(struct fetcher *f, struct fetch_request *requests, size_t n, const atomic_bool *cancel)
{
	struct transfer transfers[FETCH_BATCH_MAX];
	CURLM *multi = fetcher_multi_get(f);

	for (size_t i = 0; i < n; i++)
		transfer_start(&transfers[i], f, multi, &requests[i]);
	while (multi && transfers_step(f, multi, transfers, n, atomic_load(cancel)))
		curl_multi_poll(multi, NULL, 0, POLL_MS, NULL);
	fetcher_multi_put(f, multi);
}

/* libcurl reads these files only at the first download; report a mistake at start instead. */
static int fetcher_check_files(const struct broker_settings *s, struct keel_buffer *error)
{
	X509_STORE *store;
	bool loaded;

	if (*s->netrc && access(s->netrc, R_OK)) {
		keel_buffer_printf(error, "upstream.netrc: cannot read %s: %s", s->netrc, strerror(errno));
		return -EINVAL;
	}
	if (!*s->authority)
		return 0;
	store = X509_STORE_new();
	loaded = store && X509_STORE_load_file(store, s->authority);
	X509_STORE_free(store);
	ERR_clear_error();
	if (!loaded)
		keel_buffer_printf(error, "upstream.authority: cannot read PEM certificates from %s", s->authority);
	return loaded ? 0 : -EINVAL;
}

int fetcher_alloc(const struct broker_settings *s, struct fetcher **out, struct keel_buffer *error)
{
	const int ret = fetcher_check_files(s, error);
	struct fetcher *f;

	if (ret)
		return ret;
	if (curl_global_init(CURL_GLOBAL_DEFAULT))
		return -ENOMEM;
	f = malloc(sizeof(*f));
	if (!f)
		return -ENOMEM;
	*f = (struct fetcher){ .authority = strdup(s->authority),
			       .netrc = strdup(s->netrc),
			       .proxy = strdup(s->proxy),
			       .no_proxy = strdup(s->no_proxy),
			       .timeout_ms = s->upstream_timeout * 1000 };
	pthread_mutex_init(&f->lock, NULL);
	if (!f->authority || !f->netrc || !f->proxy || !f->no_proxy) {
		fetcher_free(&f);
		return -ENOMEM;
	}
	*out = f;
	return 0;
}

void fetcher_free(struct fetcher **fetcher)
{
	struct fetcher *f = keel_take(*fetcher);

	if (!f)
		return;
	while (f->idle_n)
		curl_multi_cleanup(f->idle[--f->idle_n]);
	pthread_mutex_destroy(&f->lock);
	free(f->authority);
	free(f->netrc);
	free(f->proxy);
	free(f->no_proxy);
	free(f);
	curl_global_cleanup();
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvm-run/link.h"

#include <errno.h>
#include <openssl/cms.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <poll.h>
#include <stdlib.h>

#include "jvm-broker/wire/wire.h"
#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/text.h"

#define LINK_RESPONSE_MAX (64u << 20)
#define LINK_CAUSE_MAX 1500
#define LINK_CONNECT_SECONDS 3L
#define LINK_IDLE_SECONDS 600L /* the broker may have to download and verify many JARs before it answers */

struct transfer {
	CURLM *multi;
	CURL *curl;
	char detail[CURL_ERROR_SIZE];
	struct link_request *request;
	uint64_t size;
	int write_error;
};

static void bio_free(BIO **bio)
{
	BIO_free(*bio);
}

static int site_add_url(struct site *site, const char *url, struct keel_buffer *error)
{
	size_t len = strlen(url);

	if ((strncasecmp(url, "http://", 7) != 0 && strncasecmp(url, "https://", 8) != 0) || strpbrk(url, "@?# ,")) {
		keel_buffer_puts(
			error,
			"--broker needs a URL of the form http://HOST:PORT or https://HOST:PORT; repeat it for several");
		return -EINVAL;
	}
	if (site->n == SITE_BROKERS_MAX) {
		keel_buffer_printf(error, "--broker may be given at most %d times", SITE_BROKERS_MAX);
		return -EINVAL;
	}
	while (url[len - 1] == '/')
		len--;
	site->urls[site->n++] = wire_printf("%.*s", (int)len, url);
	return 0;
}

int site_init(struct site *site, const char *const *urls, const char *path, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { .limit = LINK_RESPONSE_MAX };
	KEEL_CLEANUP(bio_free) BIO *pem = NULL;
	KEEL_AUTO_FREE char *authorization = NULL;
	int ret = keel_disk_read(AT_FDCWD, path, &text);

	if (!ret)
		ret = keel_text_normalize(&text, NULL, NULL);
	*site = (struct site){ 0 };
	for (; *urls; urls++)
		if (site_add_url(site, *urls, error))
			return -EINVAL;
	if (ret) {
		keel_buffer_printf(error, "cannot read the site file %s: %s; dvmctl broker enroll prints one", path,
				   strerror(-ret));
		return ret;
	}
	site->file = json_loadb((const char *)text.data, text.len, 0, NULL);
	pem = BIO_new_mem_buf(wire_text(site->file, "certificate"), -1);
	site->certificate = pem ? PEM_read_bio_X509(pem, NULL, NULL, NULL) : NULL;
	if (!site->certificate || !wire_is_hex(wire_text(site->file, "token"), WIRE_RANDOM_SIZE)) {
		keel_buffer_printf(error, "%s is not a site file; dvmctl broker enroll prints one", path);
		return -EINVAL;
	}
	authorization = wire_printf("Authorization: Bearer %s", wire_text(site->file, "token"));
	site->headers = curl_slist_append(NULL, authorization);
	return site->headers && curl_slist_append(site->headers, "Content-Type: application/json") &&
			       !curl_global_init(CURL_GLOBAL_DEFAULT)
		       ? 0
		       : -ENOMEM;
}

void site_exit(struct site *site)
{
	curl_slist_free_all(site->headers);
	X509_free(site->certificate);
	json_decref(site->file);
	for (size_t i = 0; i < site->n; i++)
		free(site->urls[i]);
}

/* The certificate is pinned: those in the signature are ignored, and no chain is built. */
static bool signature_is_valid(X509 *certificate, const struct keel_buffer *signature, const void *data, size_t len)
{
	const unsigned char *der = signature->data;
	CMS_ContentInfo *cms = d2i_CMS_ContentInfo(NULL, &der, (long)signature->len);
	KEEL_CLEANUP(bio_free) BIO *content = BIO_new_mem_buf(data, (int)len);
	STACK_OF(X509) *signers = sk_X509_new_null();
	const bool valid = cms && content && signers && sk_X509_push(signers, certificate) > 0 &&
			   CMS_verify(cms, signers, NULL, content, NULL,
				      CMS_BINARY | CMS_NOINTERN | CMS_NO_SIGNER_CERT_VERIFY) == 1;

	sk_X509_free(signers);
	CMS_ContentInfo_free(cms);
	ERR_clear_error();
	return valid;
}

json_t *site_unseal(const struct site *site, const struct keel_buffer *sealed, const char *type)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer signature = { 0 };
	const uint8_t *end = sealed->len ? memchr(sealed->data, '\n', sealed->len) : NULL;
	WIRE_AUTO_JSON json_t *document = NULL;
	size_t len;

	if (!end || keel_base64_read(sealed->data, (size_t)(end - sealed->data), &signature) || !signature.len)
		return NULL;
	len = sealed->len - (size_t)(end + 1 - sealed->data);
	if (!signature_is_valid(site->certificate, &signature, end + 1, len))
		return NULL;
	document = json_loadb((const char *)end + 1, len, 0, NULL);
	if (strcmp(wire_text(document, "type"), type) != 0 || wire_number(document, "format") != WIRE_FORMAT)
		return NULL;
	/* The site signs the states of all groups. */
	if (!strcmp(type, "state") && strcmp(wire_text(document, "group"), wire_text(site->file, "group")) != 0)
		return NULL;
	return keel_take(document);
}

static size_t transfer_write(char *data, size_t size, size_t n, void *arg)
{
	struct transfer *transfer = arg;
	struct link_request *request = transfer->request;
	long status = 0;

	curl_easy_getinfo(transfer->curl, CURLINFO_RESPONSE_CODE, &status);
	transfer->size += n;
	if (request->fd <= 0 || status != 200)
		transfer->write_error = keel_buffer_append(&request->response, data, n);
	else if (transfer->size > request->size_max)
		transfer->write_error = -EFBIG;
	else
		transfer->write_error = keel_disk_write(request->fd, data, n);
	return transfer->write_error ? 0 : n;
}

static void transfer_configure(struct transfer *transfer, const struct link *link, size_t broker, const char *body)
{
	const struct site *site = link->site;
	const char *authority = wire_text(site->file, "https_certificate");
	KEEL_AUTO_FREE char *url = wire_printf("%s%s", site->urls[broker], transfer->request->path);
	CURL *curl = transfer->curl;

	curl_easy_setopt(curl, CURLOPT_URL, url);
	curl_easy_setopt(curl, CURLOPT_PROXY, "");
	curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
	curl_easy_setopt(curl, CURLOPT_HTTPHEADER, site->headers);
	curl_easy_setopt(curl, CURLOPT_USERAGENT, "dvm-run/" OSNC_VERSION);
	curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, LINK_CONNECT_SECONDS);
	curl_easy_setopt(curl, CURLOPT_TIMEOUT, transfer->request->seconds);
	curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
	curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, link->idle_seconds ?: LINK_IDLE_SECONDS);
	curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, transfer_write);
	curl_easy_setopt(curl, CURLOPT_WRITEDATA, transfer);
	curl_easy_setopt(curl, CURLOPT_PRIVATE, transfer);
	curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, transfer->detail);
	/* Abandoning a request must not wait for a name server. */
	curl_easy_setopt(curl, CURLOPT_QUICK_EXIT, 1L);
	if (body)
		curl_easy_setopt(curl, CURLOPT_COPYPOSTFIELDS, body);
	/* in addition to the system's directory of authorities */
	if (*authority)
		curl_easy_setopt(curl, CURLOPT_CAINFO_BLOB,
				 (&(struct curl_blob){ (void *)authority, strlen(authority), CURL_BLOB_COPY }));
}

static void cause_set(struct link_request *request, const char *text)
{
	KEEL_AUTO_FREE char *line = wire_printf("%.*s", (int)strcspn(text, "\r\n"), text);
	WIRE_AUTO_JSON json_t *printable = wire_printable(line, LINK_CAUSE_MAX);

	keel_buffer_clear(&request->response);
	keel_buffer_puts(&request->response, json_string_value(printable) ?: "");
	if (request->status)
		keel_buffer_printf(&request->response, " (HTTP status %ld)", request->status);
}

static void transfer_free(struct transfer *transfer)
{
	transfer->request->transfer = NULL;
	curl_multi_remove_handle(transfer->multi, transfer->curl);
	curl_easy_cleanup(transfer->curl);
	free(transfer);
}

static void transfer_end(struct transfer *transfer, CURLcode code)
{
	struct link_request *request = transfer->request;

	if (!code)
		curl_easy_getinfo(transfer->curl, CURLINFO_RESPONSE_CODE, &request->status);
	request->write_error = transfer->write_error;
	if (transfer->write_error)
		cause_set(request, strerror(-transfer->write_error));
	else if (code)
		cause_set(request, *transfer->detail ? transfer->detail : curl_easy_strerror(code));
	else if (!link_request_succeeded(request) && !request->response.len)
		cause_set(request, "unexpected empty response; check the URL and its port");
	else if (!link_request_succeeded(request))
		cause_set(request, link_request_cause(request));
	transfer_free(transfer);
}

void link_start(struct link *link, size_t broker, struct link_request *request)
{
	KEEL_AUTO_FREE char *body = request->body ? json_dumps(request->body, JSON_COMPACT) : NULL;
	struct transfer *transfer = malloc(sizeof(*transfer));

	request->response.limit = LINK_RESPONSE_MAX;
	link->multi = link->multi ?: curl_multi_init();
	if (!transfer) {
		cause_set(request, strerror(ENOMEM));
		return;
	}
	*transfer = (struct transfer){ .multi = link->multi, .curl = curl_easy_init(), .request = request };
	request->transfer = transfer;
	if (link->multi && transfer->curl && (body || !request->body)) {
		transfer_configure(transfer, link, broker, body);
		if (!curl_multi_add_handle(link->multi, transfer->curl))
			return;
	}
	transfer_end(transfer, CURLE_OUT_OF_MEMORY);
}

/* Returns how many requests have ended, or -1. */
static int link_advance(struct link *link)
{
	int n, ended = 0;

	if (curl_multi_perform(link->multi, &n))
		return -1;
	for (const CURLMsg *message; (message = curl_multi_info_read(link->multi, &n)); ended++) {
		char *transfer;

		curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &transfer);
		transfer_end((void *)transfer, message->data.result);
	}
	return ended;
}

bool link_wait(struct link *link, int milliseconds)
{
	struct curl_waitfd cancel = { link->cancel, CURL_WAIT_POLLIN };
	const int ended = link_advance(link);

	if (ended)
		return ended > 0;
	if (curl_multi_poll(link->multi, &cancel, link->cancel >= 0, milliseconds, NULL))
		return false;
	return link_advance(link) >= 0 && !cancel.revents;
}

bool link_request_succeeded(const struct link_request *request)
{
	return request->status / 100 == 2;
}

bool link_run(struct link *link, struct link_request *request)
{
	link_start(link, link->broker, request);
	while (request->transfer)
		if (!link_wait(link, 1000) && request->transfer)
			transfer_end(request->transfer, CURLE_ABORTED_BY_CALLBACK);
	return link_request_succeeded(request);
}

const char *link_url(const struct link *link)
{
	return link->site->urls[link->broker];
}

void link_exit(struct link *link)
{
	curl_multi_cleanup(keel_take(link->multi));
}

const char *link_request_cause(struct link_request *request)
{
	return keel_buffer_text(&request->response) ?: "";
}

void link_request_exit(struct link_request *request)
{
	if (request->transfer)
		transfer_free(request->transfer);
	keel_buffer_free(&request->response);
}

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

#define LINK_RESPONSE_MAX (64u << 20)
#define LINK_CAUSE_MAX 1500
#define LINK_CONNECT_SECONDS 3L
#define LINK_IDLE_SECONDS 600L /* the broker may have to download and verify many JARs before it answers */

struct transfer {
	CURL *curl;
	struct link_request *request;
	uint64_t size;
	int write_error;
};

static void bio_free(BIO **bio)
{
	BIO_free(*bio);
}

int site_init(struct site *site, const char *url, const char *path, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { .limit = LINK_RESPONSE_MAX };
	KEEL_CLEANUP(bio_free) BIO *pem = NULL;
	KEEL_AUTO_FREE char *authorization = NULL;
	const int ret = keel_disk_read(AT_FDCWD, path, &text);

	*site = (struct site){ .url = wire_printf("%s", url) };
	if ((strncasecmp(url, "http://", 7) != 0 && strncasecmp(url, "https://", 8) != 0) || strpbrk(url, "@?# ")) {
		keel_buffer_puts(error, "--broker needs a URL of the form http://HOST:PORT or https://HOST:PORT");
		return -EINVAL;
	}
	for (size_t len = strlen(url); site->url[len - 1] == '/'; len--)
		site->url[len - 1] = '\0';
	if (ret) {
		keel_buffer_printf(error, "cannot read the site file %s: %s; dvmctl broker enroll prints one", path,
				   strerror(-ret));
		return ret;
	}
	if (text.len >= 3 && !memcmp(text.data, "\xef\xbb\xbf", 3))
		keel_buffer_drop(&text, 3);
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
	free(site->url);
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

static void transfer_configure(struct transfer *transfer, const struct site *site, const char *body)
{
	const char *authority = wire_text(site->file, "https_certificate");
	KEEL_AUTO_FREE char *url = wire_printf("%s%s", site->url, transfer->request->path);
	CURL *curl = transfer->curl;

	curl_easy_setopt(curl, CURLOPT_URL, url);
	curl_easy_setopt(curl, CURLOPT_PROXY, "");
	curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
	curl_easy_setopt(curl, CURLOPT_HTTPHEADER, site->headers);
	curl_easy_setopt(curl, CURLOPT_USERAGENT, "dvm-run/" OSNC_VERSION);
	curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, LINK_CONNECT_SECONDS);
	curl_easy_setopt(curl, CURLOPT_TIMEOUT, transfer->request->seconds);
	curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
	curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, LINK_IDLE_SECONDS);
	curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, transfer_write);
	curl_easy_setopt(curl, CURLOPT_WRITEDATA, transfer);
	if (body)
		curl_easy_setopt(curl, CURLOPT_POSTFIELDS, body);
	/* in addition to the system's directory of authorities */
	if (*authority)
		curl_easy_setopt(curl, CURLOPT_CAINFO_BLOB,
				 (&(struct curl_blob){ (void *)authority, strlen(authority), CURL_BLOB_COPY }));
}

static CURLcode transfer_run(struct link *link, CURL *curl)
{
	struct curl_waitfd cancel = { link->cancel, CURL_WAIT_POLLIN };
	CURLcode code = CURLE_ABORTED_BY_CALLBACK;
	const CURLMsg *message;
	int n;

	if (curl_multi_add_handle(link->multi, curl))
		return CURLE_OUT_OF_MEMORY;
	while (!curl_multi_perform(link->multi, &n) && n && !cancel.revents)
		if (curl_multi_poll(link->multi, &cancel, link->cancel >= 0, 1000, NULL))
			break;
	message = curl_multi_info_read(link->multi, &n);
	if (message)
		code = message->data.result;
	curl_multi_remove_handle(link->multi, curl);
	return code;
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

bool link_run(struct link *link, struct link_request *request)
{
	KEEL_AUTO_FREE char *body = request->body ? json_dumps(request->body, JSON_COMPACT) : NULL;
	struct transfer transfer = { curl_easy_init(), request };
	CURLcode code = CURLE_OUT_OF_MEMORY;
	char detail[CURL_ERROR_SIZE] = "";

	request->response.limit = LINK_RESPONSE_MAX;
	link->multi = link->multi ?: curl_multi_init();
	if (link->multi && transfer.curl && (body || !request->body)) {
		transfer_configure(&transfer, link->site, body);
		curl_easy_setopt(transfer.curl, CURLOPT_ERRORBUFFER, detail);
		code = transfer_run(link, transfer.curl);
	}
	if (!code)
		curl_easy_getinfo(transfer.curl, CURLINFO_RESPONSE_CODE, &request->status);
	curl_easy_cleanup(transfer.curl);
	if (code)
		cause_set(request, transfer.write_error ? strerror(-transfer.write_error)
				   : *detail            ? detail
							: curl_easy_strerror(code));
	else if (request->status / 100 != 2)
		cause_set(request, link_request_cause(request));
	return request->status / 100 == 2;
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
	keel_buffer_free(&request->response);
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/sts/sts_response.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "tools/lib/keel/number.h"

#define LINE_BYTES_MAX (16u << 10)
#define FRAMING_MAX (512u << 10) /* a policy in chunks of one byte fits */
#define STATUS_AT (sizeof("HTTP/1.1 ") - 1)
#define MEDIA_TYPE "text/plain"
#define MALFORMED "the HTTP response is malformed"
#define TOO_LARGE "the policy is larger than 64 KiB"

static void response_fail(struct sts_response *response, const char *error)
{
	snprintf(response->error, sizeof(response->error), "%s", error);
	response->stage = STS_OVER;
}

static bool response_has_end(const struct sts_response *response)
{
	return response->is_chunked || response->has_length;
}

static void status_read(struct sts_response *response, const char *line)
{
	uint64_t status;

	if (strlen(line) <= STATUS_AT || strncmp(line, "HTTP/1.", strlen("HTTP/1.")) != 0 ||
	    keel_number_read(&(const char *){ line + STATUS_AT }, KEEL_DECIMAL, 999, &status)) {
		response_fail(response, MALFORMED);
		return;
	}
	*response = (struct sts_response){ STS_FIELDS, .status = (unsigned)status, .framing = response->framing };
	/* Another response follows one of class 1. */
	if (status == 200 || status / 100 == 1)
		return;
	snprintf(response->error, sizeof(response->error), "HTTP status %u", response->status);
	response->stage = STS_OVER;
}

static bool value_begins(const char *value, const char *word)
{
	return strcspn(value, "; \t") == strlen(word) && !strncasecmp(value, word, strlen(word));
}

static void field_read(struct sts_response *response, char *line)
{
	const char *name = strsep(&line, ":"), *value = line ? line + strspn(line, " \t") : "";

	if (!strcasecmp(name, "Content-Type")) {
		response->is_plain = value_begins(value, MEDIA_TYPE);
	} else if (!strcasecmp(name, "Transfer-Encoding")) {
		response->is_chunked = value_begins(value, "chunked");
		if (!response->is_chunked && !value_begins(value, "identity"))
			response_fail(response, "the transfer coding is not supported");
	} else if (!strcasecmp(name, "Content-Length")) {
		response->has_length = true;
		if (keel_number_read(&value, KEEL_DECIMAL, UINT64_MAX, &response->left))
			response_fail(response, MALFORMED);
	}
}

static void fields_end(struct sts_response *response)
{
	if (response->status != 200)
		response->stage = STS_STATUS;
	else if (!response->is_plain)
		response_fail(response, "the policy's media type is not " MEDIA_TYPE);
	else if (response->is_chunked)
		response->stage = STS_CHUNK_SIZE;
	else
		response->stage = response->has_length && !response->left ? STS_OVER : STS_BODY;
}

static void line_read(struct sts_response *response, char *line)
{
	if (response->stage == STS_STATUS)
		status_read(response, line);
	else if (response->stage == STS_FIELDS && *line)
		field_read(response, line);
	else if (response->stage == STS_FIELDS)
		fields_end(response);
	else if (response->stage == STS_CHUNK_END && !*line)
		response->stage = STS_CHUNK_SIZE;
	else if (response->stage == STS_CHUNK_END ||
		 keel_number_read(&(const char *){ line }, KEEL_HEX, UINT64_MAX, &response->left))
		response_fail(response, MALFORMED);
	else
		response->stage = response->left ? STS_BODY : STS_OVER;
}

/* Each returns the number of bytes that it has used; 0 if it needs more. */
static size_t line_take(struct sts_response *response, char *data, size_t len)
{
	char *end = memchr(data, '\n', MIN(len, LINE_BYTES_MAX));
	const size_t used = end ? (size_t)(end + 1 - data) : 0;

	response->framing += used;
	if (response->framing > FRAMING_MAX || (!end && len >= LINE_BYTES_MAX)) {
		response_fail(response, "the HTTP header is too large");
		return len;
	}
	if (!end)
		return 0;
	if (end > data && end[-1] == '\r')
		end--;
	*end = '\0';
	line_read(response, data);
	return used;
}

static size_t body_take(struct sts_response *response, const char *data, size_t len)
{
	const size_t used = response_has_end(response) ? (size_t)MIN(len, response->left) : len;

	response->left -= MIN(used, response->left);
	if (response->body.len + used > STS_POLICY_BYTES_MAX)
		response_fail(response, TOO_LARGE);
	else if (keel_buffer_append(&response->body, data, used))
		response_fail(response, "out of memory");
	else if (response_has_end(response) && !response->left)
		response->stage = response->is_chunked ? STS_CHUNK_END : STS_OVER;
	return used;
}

void sts_response_feed(struct sts_response *response, struct keel_buffer *input)
{
	size_t at = 0, used = 1;

	while (used && at < input->len && response->stage != STS_OVER) {
		char *data = (char *)input->data + at;

		if (response->stage == STS_BODY)
			used = body_take(response, data, input->len - at);
		else
			used = line_take(response, data, input->len - at);
		at += used;
	}
	keel_buffer_drop(input, at);
}

/* Many servers close without TLS's alert. To refuse those would send their mail without a policy. */
void sts_response_end(struct sts_response *response)
{
	if (response->stage == STS_BODY && !response_has_end(response))
		response->stage = STS_OVER;
	else if (response->stage != STS_OVER)
		response_fail(response, "the server has closed the connection too early");
}

// SPDX-License-Identifier: GPL-2.0-or-later
/* A DMARC aggregate report, in the schema of RFC 7489 or RFC 9990. Unknown elements are skipped. */
#include <arpa/inet.h>
#include <ctype.h>
#include <expat.h>
#include <malloc.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/param.h>

#include "porcupined/filter/report/parse.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"
#include "tools/lib/keel/text.h"

#define RECORDS_MAX 100000
#define PARSER_MEMORY_MAX (96u << 20) /* expat copies the file, and keeps every distinct name */
#define VALUE_SIZE 512
#define TIME_MAX (UINT64_C(1) << 40)

/* X(element, its parent, its name) */
#define ELEMENTS(X) \
	X(METADATA, FEEDBACK, "report_metadata") \
	X(ORG_NAME, METADATA, "org_name") \
	X(EMAIL, METADATA, "email") \
	X(ID, METADATA, "report_id") \
	X(RANGE, METADATA, "date_range") \
	X(BEGIN, RANGE, "begin") \
	X(END, RANGE, "end") \
	X(POLICY, FEEDBACK, "policy_published") \
	X(DOMAIN, POLICY, "domain") \
	X(P, POLICY, "p") \
	X(PCT, POLICY, "pct") \
	X(TESTING, POLICY, "testing") \
	X(RECORD, FEEDBACK, "record") \
	X(ROW, RECORD, "row") \
	X(SOURCE_IP, ROW, "source_ip") \
	X(COUNT, ROW, "count") \
	X(EVALUATED, ROW, "policy_evaluated") \
	X(DISPOSITION, EVALUATED, "disposition") \
	X(DKIM_ALIGNED, EVALUATED, "dkim") \
	X(SPF_ALIGNED, EVALUATED, "spf") \
	X(REASON, EVALUATED, "reason") \
	X(REASON_TYPE, REASON, "type") \
	X(IDENTIFIERS, RECORD, "identifiers") \
	X(HEADER_FROM, IDENTIFIERS, "header_from") \
	X(AUTH, RECORD, "auth_results") \
	X(DKIM, AUTH, "dkim") \
	X(DKIM_DOMAIN, DKIM, "domain") \
	X(DKIM_RESULT, DKIM, "result") \
	X(SPF, AUTH, "spf") \
	X(SPF_DOMAIN, SPF, "domain") \
	X(SPF_RESULT, SPF, "result")

enum element {
	ELEMENT_OUTSIDE, /* of the feedback element, which some reporters wrap in another */
	ELEMENT_UNKNOWN,
	ELEMENT_FEEDBACK,
#define X(element, parent, name) ELEMENT_##element,
	ELEMENTS(X)
#undef X
};

struct reader {
	XML_Parser parser;
	struct report *report;
	const char *fault;
	bool is_complete;
	enum element path[REPORT_DEPTH_MAX + 1];
	size_t depth;
	char value[VALUE_SIZE]; /* the start of the innermost element's text */
	size_t value_len;

	char domain[REPORT_DOMAIN_SIZE];
	bool is_partial; /* pct= or t=y */
	struct record {
		struct report_source source;
		bool has_count;
	} record;
	struct authentication {
		char domain[REPORT_TEXT_SIZE];
		bool passed;
	} authentication;
};

/* ---- expat's memory: its hooks have no argument ---- */

static _Thread_local size_t memory_used;

static void *memory_resize(void *old, size_t size)
{
	const size_t others = memory_used - malloc_usable_size(old);
	void *resized;

	if (size > PARSER_MEMORY_MAX || others + size > PARSER_MEMORY_MAX)
		return NULL;
	resized = realloc(old, MAX(size, 1));
	if (resized)
		memory_used = others + malloc_usable_size(resized);
	return resized;
}

static void *memory_alloc(size_t size)
{
	return memory_resize(NULL, size);
}

static void memory_free(void *memory)
{
	memory_used -= malloc_usable_size(memory);
	free(memory);
}

/* ---- values ---- */

static void reader_stop(struct reader *r, const char *fault)
{
	if (!r->fault && !r->is_complete)
		r->fault = fault;
	XML_StopParser(r->parser, XML_FALSE);
}

static void number_take(struct reader *r, const char *value, uint64_t max, uint64_t *out, const char *fault)
{
	if (keel_number_parse(value, KEEL_DECIMAL, max, out))
		reader_stop(r, fault);
}

static void name_take(char out[REPORT_TEXT_SIZE], const char *value)
{
	report_text_copy(out, REPORT_TEXT_SIZE, value, strlen(value));
	for (; *out; out++)
		*out = (char)tolower((unsigned char)*out);
}

/* Reporters spell an IPv6 address differently. A record without a valid address still counts. */
static void address_take(struct report_source *source, const char *value)
{
	const int family = strchr(value, ':') ? AF_INET6 : AF_INET;
	struct in6_addr address;

	if (inet_pton(family, value, &address) == 1)
		inet_ntop(family, &address, source->address, sizeof(source->address));
}

static enum report_level level_parse(const char *policy)
{
	if (!strcasecmp(policy, "reject"))
		return REPORT_LEVEL_STRICT;
	return strcasecmp(policy, "quarantine") ? REPORT_LEVEL_NONE : REPORT_LEVEL_CAUTIOUS;
}

static bool reason_is_forwarding(const char *type)
{
	return !strcasecmp(type, "forwarded") || !strcasecmp(type, "trusted_forwarder") ||
	       !strcasecmp(type, "mailing_list");
}

static void authentication_end(struct reader *r, char out[REPORT_TEXT_SIZE])
{
	if (r->authentication.passed && !*out)
		memcpy(out, r->authentication.domain, REPORT_TEXT_SIZE);
	r->authentication = (struct authentication){ 0 };
}

static void record_end(struct reader *r)
{
	struct report *report = r->report;
	struct report_source *source = &r->record.source;

	/* Some reporters send one empty record for a day without mail. */
	if (!r->record.has_count && *source->address)
		reader_stop(r, "a record has no count");
	else if (report->rows.len == RECORDS_MAX * sizeof(*source))
		reader_stop(r, "it has more than 100000 records");
	else if (source->count && keel_buffer_append(&report->rows, source, sizeof(*source)))
		reader_stop(r, REPORT_NO_MEMORY);
	if (source->dkim || source->spf)
		report->passed += source->count;
	else
		report->failed += source->count;
	r->record = (struct record){ 0 };
}

/* Returns false if the element is not part of a record. */
static bool record_take(struct reader *r, enum element element, const char *value)
{
	struct report_source *source = &r->record.source;

	switch (element) {
	case ELEMENT_SOURCE_IP:
		address_take(source, value);
		break;
	case ELEMENT_COUNT:
		r->record.has_count = *value;
		if (*value)
			number_take(r, value, REPORT_COUNT_MAX, &source->count, "a count is not a number up to 10^9");
		break;
	case ELEMENT_DISPOSITION:
		source->stopped = level_parse(value) != REPORT_LEVEL_NONE;
		break;
	case ELEMENT_DKIM_ALIGNED:
		source->dkim = !strcasecmp(value, "pass");
		break;
	case ELEMENT_SPF_ALIGNED:
		source->spf = !strcasecmp(value, "pass");
		break;
	case ELEMENT_REASON_TYPE:
		source->forwarded |= reason_is_forwarding(value);
		break;
	case ELEMENT_HEADER_FROM:
		name_take(source->from, value);
		break;
	case ELEMENT_DKIM_DOMAIN:
	case ELEMENT_SPF_DOMAIN:
		name_take(r->authentication.domain, value);
		break;
	case ELEMENT_DKIM_RESULT:
	case ELEMENT_SPF_RESULT:
		r->authentication.passed = !strcasecmp(value, "pass");
		break;
	case ELEMENT_DKIM:
		authentication_end(r, source->dkim_domain);
		break;
	case ELEMENT_SPF:
		authentication_end(r, source->spf_domain);
		break;
	case ELEMENT_RECORD:
		record_end(r);
		break;
	default:
		return false;
	}
	return true;
}

static void head_take(struct reader *r, enum element element, const char *value)
{
	struct report *report = r->report;
	uint64_t percent;

	switch (element) {
	case ELEMENT_ORG_NAME:
	case ELEMENT_EMAIL:
		if (*value && (element == ELEMENT_ORG_NAME || !*report->reporter))
			report_text_copy(report->reporter, sizeof(report->reporter), value, strlen(value));
		break;
	case ELEMENT_ID:
		report_text_copy(report->id, sizeof(report->id), value, strlen(value));
		break;
	case ELEMENT_BEGIN:
	case ELEMENT_END:
		number_take(r, value, TIME_MAX, element == ELEMENT_BEGIN ? &report->begin : &report->end,
			    "a date is not a number of seconds");
		break;
	case ELEMENT_DOMAIN:
		report_text_copy(r->domain, sizeof(r->domain), value, strlen(value));
		break;
	case ELEMENT_P:
		report->level = level_parse(value);
		break;
	case ELEMENT_PCT:
		r->is_partial |= !keel_number_parse(value, KEEL_DECIMAL, 99, &percent);
		break;
	case ELEMENT_TESTING:
		r->is_partial |= !strcasecmp(value, "y");
		break;
	case ELEMENT_FEEDBACK:
		r->is_complete = true;
		reader_stop(r, NULL);
		break;
	default:
		break;
	}
}

/* ---- elements ---- */

static enum element element_find(enum element parent, const char *qualified)
{
	static const struct {
		enum element element, parent;
		const char *name;
	} rows[] = {
#define X(element, parent, name) { ELEMENT_##element, ELEMENT_##parent, name },
		ELEMENTS(X)
#undef X
	};
	const char *colon = strrchr(qualified, ':'), *name = colon ? colon + 1 : qualified;

	if (parent == ELEMENT_OUTSIDE)
		return strcmp(name, "feedback") ? ELEMENT_OUTSIDE : ELEMENT_FEEDBACK;
	for (size_t i = 0; i < KEEL_COUNT(rows); i++)
		if (rows[i].parent == parent && !strcmp(rows[i].name, name))
			return rows[i].element;
	return ELEMENT_UNKNOWN;
}

static void element_start(void *arg, const XML_Char *name, const XML_Char **attributes)
{
	struct reader *r = arg;

	if (r->depth == REPORT_DEPTH_MAX) {
		reader_stop(r, "the XML is nested more than 16 levels deep");
		return;
	}
	r->path[r->depth + 1] = element_find(r->path[r->depth], name);
	r->depth++;
	r->value_len = 0;
}

static void element_text(void *arg, const XML_Char *text, int len)
{
	struct reader *r = arg;
	const size_t skipped = r->value_len ? 0 : report_content_start((const uint8_t *)text, (size_t)len);
	const size_t n = MIN((size_t)len - skipped, sizeof(r->value) - r->value_len);

	memcpy(r->value + r->value_len, text + skipped, n);
	r->value_len += n;
}

static void element_end(void *arg, const XML_Char *name)
{
	struct reader *r = arg;
	const enum element element = r->path[r->depth];
	char value[VALUE_SIZE + 1];

	/* expat also ends an empty element whose start has stopped it. */
	if (r->fault)
		return;
	r->depth--;
	report_text_copy(value, sizeof(value), r->value, r->value_len);
	r->value_len = 0;
	if (!record_take(r, element, value))
		head_take(r, element, value);
}

/* Without a document type there are no entities to expand or fetch. */
static void doctype_start(void *arg, const XML_Char *name, const XML_Char *system, const XML_Char *public, int subset)
{
	reader_stop(arg, "the XML has a document type declaration");
}

static const char *reader_finish(const struct reader *r, const char *domain)
{
	struct report *report = r->report;

	if (r->fault)
		return r->fault;
	if (XML_GetErrorCode(r->parser) == XML_ERROR_NO_MEMORY)
		return "the XML needs more than 96 MiB of memory";
	if (!r->is_complete && XML_GetErrorCode(r->parser) != XML_ERROR_NONE)
		return "the XML is truncated or not well-formed";
	if (!*r->domain)
		return "the XML is not a DMARC report with a policy's domain";
	report->is_foreign = !report_text_is_domain(r->domain, domain);
	report->proven = report->passed;
	/* RFC 7489 6.6.4: the rest of the mail gets the next milder policy. */
	if (r->is_partial && report->level != REPORT_LEVEL_NONE)
		report->level--;
	return NULL;
}

const char *report_dmarc_parse(const uint8_t *data, size_t n, const char *domain, struct report *report)
{
	static const XML_Memory_Handling_Suite memory = { memory_alloc, memory_resize, memory_free };
	const size_t start = report_content_start(data, n);
	/* Only ASCII is kept, and in this encoding no byte is invalid, whatever the file declares. */
	const char *encoding = keel_text_is_utf16(data, n) ? "UTF-16" : "ISO-8859-1";
	struct reader r = { XML_ParserCreate_MM(encoding, &memory, NULL), report };
	const char *fault;

	if (!r.parser)
		return REPORT_NO_MEMORY;
	report->kind = REPORT_DMARC;
	XML_SetUserData(r.parser, &r);
	XML_SetElementHandler(r.parser, element_start, element_end);
	XML_SetCharacterDataHandler(r.parser, element_text);
	XML_SetStartDoctypeDeclHandler(r.parser, doctype_start);
	/* In one piece: before 2.6, expat needs quadratic time for a token that spans many. */
	XML_Parse(r.parser, (const char *)data + start, (int)(n - start), XML_TRUE);
	fault = reader_finish(&r, domain);
	XML_ParserFree(r.parser);
	return fault;
}

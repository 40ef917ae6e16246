// SPDX-License-Identifier: GPL-2.0-or-later
/* The certificates of the names that lead here, and the records that restrict them: TLSA and CAA. */
#include <strings.h>

#include "porcupined/admin/domain/zone/check.h"
#include "tools/lib/keel/number.h"

#define CAA_CRITICAL 128
#define CAA_SPACE " \t"
#define CAA_FIELD_SIZE 512

/* Returns ZONE_RENEWED, ZONE_ABANDONED or "". */
static const char *name_use(struct zone_check *check, const char *name)
{
	const char *use;

	if (!check->facts->issuer)
		return "";
	use = json_string_value(json_array_get(zone_lookup(check->answers, ZONE_ACME, name), 0));
	return use ? use : "";
}

void zone_check_certificates(struct zone_check *check)
{
	const char *name;
	json_t *needed;

	json_object_foreach(check->tls_names, name, needed) {
		json_t *faults = zone_lookup(check->answers, ZONE_TLS, zone_select(check, "", name));
		const char *fault = json_string_value(json_array_get(faults, 0));
		const enum zone_result failure = json_is_true(needed) ? ZONE_ERROR : ZONE_WARNING;
		const bool is_abandoned = !strcmp(name_use(check, name), ZONE_ABANDONED);

		if (!faults)
			zone_report(check, ZONE_UNKNOWN, "the certificate could not be verified in time");
		else if (fault && zone_contains(check->aliases, name))
			zone_report(check, failure,
				    "%s: add --name %s to porcupinectl acme enable, or the name to tls.certificate",
				    fault, name);
		else if (fault)
			zone_report(check, failure, "%s: get a certificate for this name%s", fault,
				    check->facts->is_for_page ? "" : " (porcupinectl acme, or tls.certificate)");
		else if (is_abandoned)
			zone_report(check, failure,
				    "the certificate is no longer renewed: replace the records that lead to this name, "
				    "or repeat porcupinectl acme enable with --name %s and without --skip for it",
				    name);
		else
			zone_report(check, ZONE_OK, "valid on this node");
	}
}

/* ---- TLSA ---- */

/* RFC 7672 3.1.3. The record is "USAGE SELECTOR MATCHING DATA". */
static bool tlsa_is_usable(const char *record)
{
	const size_t head = strlen("3 1 1 "), len = strlen(record);

	if (len <= head || record[head - 1] != ' ')
		return false;
	if (!strchr("23", record[0]) || !strchr("01", record[2]))
		return false;
	if (record[4] == '1')
		return len == head + 64;
	if (record[4] == '2')
		return len == head + 128;
	return record[4] == '0';
}

static void tlsa_match(struct zone_check *check, const char *host)
{
	json_t *missing = zone_lookup(check->answers, ZONE_DANE, host);
	json_t *missing_rsa = zone_lookup(check->answers, ZONE_DANE_RSA, host);
	const char *record = json_string_value(json_array_get(missing, 0));
	const char *record_rsa = json_string_value(json_array_get(missing_rsa, 0));

	if (!missing || !missing_rsa) {
		zone_report(check, ZONE_UNKNOWN, "the certificate could not be compared in time");
		return;
	}
	if (record)
		zone_report(check, ZONE_ERROR,
			    "no record matches the certificate, so senders that use DANE defer all mail if the zone is "
			    "signed: replace or remove the records");
	else if (record_rsa)
		zone_report(check, ZONE_WARNING,
			    "no record matches the RSA certificate, so senders that use DANE without ECDSA defer their "
			    "mail: add this one");
	else
		zone_report(check, ZONE_OK, "matches the certificate");
	if (record && *record)
		zone_fix(check, "TLSA", json_string(record));
	if (record_rsa && !json_equal(missing, missing_rsa))
		zone_fix(check, "TLSA", json_string(record_rsa));
}

static void tlsa_check(struct zone_check *check, const char *host)
{
	json_t *records = zone_lookup(check->answers, "TLSA", zone_select(check, ZONE_TLSA_PREFIX, host));
	const char *record;

	if (!records) {
		zone_report_unknown(check, check->name);
		return;
	}
	ZONE_EACH(records, record) {
		if (tlsa_is_usable(record)) {
			tlsa_match(check, host);
			return;
		}
	}
	if (json_array_size(records))
		zone_report(check, ZONE_WARNING, "no record is usable for SMTP: use the form 3 1 1, or remove them");
}

/* Every node has the certificates of ACME, but only its own files. */
void zone_check_tlsa(struct zone_check *check)
{
	json_t *records = zone_lookup(check->answers, "MX", check->facts->domain);
	const char *record;

	ZONE_EACH(records, record) {
		const char *host = zone_record_host(record);

		if (json_object_get(check->tls_names, host) || !strcmp(name_use(check, host), ZONE_RENEWED))
			tlsa_check(check, host);
	}
}

/* ---- CAA (RFC 8659) ---- */

/* Copies the text up to a separator, without white space and cut to size. Returns the text after the separator. */
static const char *caa_field_read(const char *text, const char *separators, char field[CAA_FIELD_SIZE])
{
	size_t len = 0;

	for (; *text && !strchr(separators, *text); text++)
		if (!strchr(CAA_SPACE, *text) && len + 1 < CAA_FIELD_SIZE)
			field[len++] = *text;
	field[len] = '\0';
	return *text ? text + 1 : text;
}

/* RFC 8657 */
static bool caa_parameter_permits(const json_t *issuer, const char *tag, const char *value)
{
	const char *account = json_string_value(json_object_get(issuer, "account"));
	char method[CAA_FIELD_SIZE];

	if (!strcasecmp(tag, "accounturi"))
		return !account || !strcmp(value, account);
	if (strcasecmp(tag, "validationmethods") != 0)
		return true;
	while (*value) {
		value = caa_field_read(value, ",", method);
		if (!strcmp(method, "http-01"))
			return true;
	}
	return false;
}

/* An authority that does not state its identities may be any that the record names. */
static bool caa_issue_permits(const json_t *issuer, const char *text)
{
	json_t *identities = json_object_get(issuer, "identities");
	char domain[CAA_FIELD_SIZE], tag[CAA_FIELD_SIZE], value[CAA_FIELD_SIZE];
	bool permits = !json_array_size(identities);
	const char *identity;

	text = caa_field_read(text, ";", domain);
	ZONE_EACH(identities, identity)
		permits |= !strcasecmp(identity, domain);
	while (permits && *text) {
		text = caa_field_read(text, "=", tag);
		text = caa_field_read(text, ";", value);
		permits = caa_parameter_permits(issuer, tag, value);
	}
	return permits && *domain;
}

static bool caa_tag_is_known(const char *tag)
{
	static const char *const known[] = { "issuewild", "iodef", "issuemail", "issuevmc", NULL };

	for (const char *const *name = known; *name; name++)
		if (!strcasecmp(tag, *name))
			return true;
	return false;
}

static void caa_evaluate(struct zone_check *check, json_t *records, const char *host)
{
	const json_t *issuer = check->facts->issuer;
	const char *identity = json_string_value(json_array_get(json_object_get(issuer, "identities"), 0));
	bool restricts = false, permits = false;
	char tag[CAA_FIELD_SIZE];
	const char *record;

	ZONE_EACH(records, record) {
		const char *text = record;
		uint64_t flags = 0;

		keel_number_read(&text, KEEL_DECIMAL, UINT8_MAX, &flags);
		text = caa_field_read(text + strspn(text, " "), " ", tag);
		if (!strcasecmp(tag, "issue")) {
			restricts = true;
			permits |= caa_issue_permits(issuer, text);
		} else if ((flags & CAA_CRITICAL) && !caa_tag_is_known(tag)) {
			zone_report(check, ZONE_ERROR,
				    "the unknown critical tag \"%s\" forbids certificates for %s: remove that record",
				    tag, host);
			return;
		}
	}
	if (restricts && !permits) {
		zone_report(
			check, ZONE_ERROR,
			"the records forbid the ACME authority to issue or renew the certificate for %s: add one for it",
			host);
		if (identity)
			zone_fix(check, "CAA", json_sprintf("0 issue \"%s\"", identity));
	} else if (restricts && !identity) {
		zone_report(check, ZONE_OK, "not compared: the ACME authority does not state its name");
	} else {
		zone_report(check, ZONE_OK, "permits the ACME authority");
	}
}

/* The nearest name with records decides. 'seen' has the names that another host's search has passed. */
static void caa_check(struct zone_check *check, const char *host, json_t *seen)
{
	if (strcmp(name_use(check, host), ZONE_RENEWED) != 0)
		return;
	for (const char *name = host; *name && !json_object_get(seen, name); name += *name == '.') {
		json_t *records = zone_lookup(check->answers, "CAA", zone_select(check, "", name));

		json_object_set_new(seen, name, json_true());
		if (!records) {
			zone_report_unknown(check, name);
			return;
		}
		if (json_array_size(records)) {
			caa_evaluate(check, records, host);
			return;
		}
		name += strcspn(name, ".");
	}
}

void zone_check_caa(struct zone_check *check)
{
	json_auto_t *seen = json_object();
	const char *host;
	json_t *needed;

	ZONE_EACH(check->facts->site.exchangers, host)
		caa_check(check, host, seen);
	json_object_foreach(check->tls_names, host, needed)
		caa_check(check, host, seen);
}

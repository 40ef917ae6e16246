// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/site.h"

#include <strings.h>

static const struct {
	const char *name, *element, *type;
	bool implicit_tls;
} services[] = {
#define X(listener, element, type, implicit_tls) { #listener, element, type, implicit_tls },
	SITE_SERVICES(X)
#undef X
};

static void xml_text_append(struct keel_buffer *out, const char *text)
{
	for (; *text; text++) {
		if (strchr("<>&\"", *text))
			keel_buffer_printf(out, "&#%d;", *text);
		else
			keel_buffer_putc(out, (uint8_t)*text);
	}
}

void site_exit(struct site *site)
{
	json_decref(site->hosts);
}

static const char *site_host(const struct site *site, size_t index)
{
	const char *host = json_string_value(json_array_get(site->hosts, index));

	return host ? host : "";
}

static void server_append(const struct site *site, unsigned service, const char *host, struct keel_buffer *out)
{
	keel_buffer_printf(out, "    <%s type=\"%s\">\n      <hostname>", services[service].element,
			   services[service].type);
	xml_text_append(out, host);
	keel_buffer_printf(out,
			   "</hostname>\n      <port>%u</port>\n      <socketType>%s</socketType>\n"
			   "      <username>%%EMAILADDRESS%%</username>\n"
			   "      <authentication>password-cleartext</authentication>\n    </%s>\n",
			   site->ports[service], services[service].implicit_tls ? "SSL" : "STARTTLS",
			   services[service].element);
}

void site_autoconfig_append(const struct site *site, struct keel_buffer *out)
{
	keel_buffer_puts(out, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<clientConfig version=\"1.1\">\n"
			      "  <emailProvider id=\"");
	xml_text_append(out, site_host(site, 0));
	keel_buffer_puts(out,
			 "\">\n    <domain>%EMAILDOMAIN%</domain>\n    <displayName>%EMAILDOMAIN%</displayName>\n");
	for (unsigned i = 0; i < SITE_SERVICE_COUNT; i++)
		for (size_t n = 0; site->ports[i] && n < json_array_size(site->hosts); n++)
			server_append(site, i, site_host(site, n), out);
	keel_buffer_puts(out, "  </emailProvider>\n</clientConfig>\n");
}

/* Takes over name and value. */
static void record_add(json_t *records, json_t *name, const char *type, json_t *value)
{
	json_array_append_new(records, json_pack("{s:o, s:s, s:o}", "name", name, "type", type, "value", value));
}

static void host_note(json_t *notes, const char *host, const char *needs)
{
	json_array_append_new(notes, strchr(host, '.')
					     ? json_sprintf("%s needs %s", host, needs)
					     : json_sprintf("%s is not a full host name: set hostname", host));
}

json_t *site_records(const struct site *site, const char *domain, json_t *exchangers)
{
	json_t *records = json_array(), *notes = json_array(), *exchanger;
	bool host_noted = false;
	size_t n;

	json_array_foreach(exchangers, n, exchanger) {
		const char *host = json_string_value(exchanger);

		record_add(records, json_sprintf("%s.", domain), "MX", json_sprintf("10 %s.", host));
		host_note(notes, host, "an A or AAAA record, and its address a PTR record with that name");
		/* Receivers check mail with the null sender against the name in EHLO (RFC 7208 10.1.3). */
		if (strchr(host, '.') && strcasecmp(host, domain) != 0)
			record_add(records, json_sprintf("%s.", host), "TXT", json_string("\"v=spf1 a ~all\""));
		host_noted |= !strcasecmp(host, site_host(site, 0));
	}
	if (!host_noted)
		host_note(notes, site_host(site, 0), "an A or AAAA record");
	if (json_array_size(site->hosts) > 1)
		json_array_append_new(
			notes, json_sprintf("most clients keep one host name, and lose service with that node: give "
					    "mail.%s the addresses of all nodes, add it to their certificates, "
					    "and run porcupinectl cluster set autoconfig.host mail.%s",
					    domain, domain));
	record_add(records, json_sprintf("%s.", domain), "TXT", json_string("\"v=spf1 mx ~all\""));
	if (site->smarthost)
		json_array_append_new(notes,
				      json_string("add queue.smarthost to the SPF record, as its provider says"));
	record_add(records, json_sprintf("_dmarc.%s.", domain), "TXT", json_string("\"v=DMARC1; p=none\""));
	/* RFC 6186 and RFC 8314 5.1 */
	for (unsigned i = 0; i < SITE_SERVICE_COUNT; i++)
		for (n = 0; site->ports[i] && n < json_array_size(site->hosts); n++)
			record_add(records, json_sprintf("_%s._tcp.%s.", services[i].name, domain), "SRV",
				   json_sprintf("%u 1 %u %s.", 10 * i, site->ports[i], site_host(site, n)));
	for (n = 0; site->managesieve_port && n < json_array_size(site->hosts); n++) /* RFC 5804 1.8 */
		record_add(records, json_sprintf("_sieve._tcp.%s.", domain), "SRV",
			   json_sprintf("0 1 %u %s.", site->managesieve_port, site_host(site, n)));
	if (site->autoconfig_port)
		record_add(records, json_sprintf("autoconfig.%s.", domain), "CNAME",
			   json_sprintf("%s.", site_host(site, 0)));
	if (site->autoconfig_port && site->autoconfig_port != 80)
		json_array_append_new(
			notes, json_sprintf("clients connect to autoconfig.%s on port 80: forward that to port %u, "
					    "or set autoconfig.listen = \"*:80\"",
					    domain, site->autoconfig_port));
	return json_pack("{s:s, s:o, s:o}", "domain", domain, "records", records, "notes", notes);
}

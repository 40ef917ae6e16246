// SPDX-License-Identifier: GPL-2.0-or-later
/* `domain reports`. The node has reduced the reporters' texts to printable ASCII. */
#include <time.h>

#include "tools/porcupinectl/command.h"

static json_int_t count_get(json_t *object, const char *name)
{
	return json_integer_value(json_object_get(object, name));
}

static const char *day_format(json_t *object, const char *name, char out[16])
{
	const time_t seconds = (time_t)count_get(object, name);
	struct tm parts;

	return gmtime_r(&seconds, &parts) && strftime(out, 16, "%F", &parts) ? out : "?";
}

static void domains_show(json_t *row, const char *key, const char *label, FILE *out)
{
	json_t *domain;
	size_t i;

	json_array_foreach(json_object_get(row, key), i, domain)
		fprintf(out, "%s%s", i ? "," : label, json_string_value(domain));
}

static void sources_show(json_t *sources, FILE *out)
{
	int width = (int)strlen("SOURCE");
	json_t *row;
	size_t i;

	json_array_foreach(sources, i, row)
		if ((int)strlen(text_of(row, "address")) > width)
			width = (int)strlen(text_of(row, "address"));
	if (json_array_size(sources))
		fprintf(out, "\n%-*s  %7s  %7s  %9s  %7s  %7s  FROM, AND THE DOMAINS THAT WERE PROVEN\n", width,
			"SOURCE", "FAILED", "PASSED", "FORWARDED", "BY DKIM", "BY SPF");
	json_array_foreach(sources, i, row) {
		fprintf(out, "%-*s  %7lld  %7lld  %9lld  %7lld  %7lld  %s", width,
			*text_of(row, "address") ? text_of(row, "address") : "?", count_get(row, "failed"),
			count_get(row, "passed"), count_get(row, "forwarded"), count_get(row, "dkim"),
			count_get(row, "spf"), text_of(row, "from"));
		domains_show(row, "dkim_domains", " dkim=", out);
		domains_show(row, "spf_domains", " spf=", out);
		fputc('\n', out);
	}
}

static void failures_show(json_t *failures, FILE *out)
{
	json_t *row;
	size_t i;

	if (json_array_size(failures))
		fprintf(out, "\n%7s  %-28s  HOST AND DETAIL\n", "FAILED", "RESULT");
	json_array_foreach(failures, i, row)
		fprintf(out, "%7lld  %-28s  %s %s\n", count_get(row, "failed"), text_of(row, "result"),
			text_of(row, "host"), text_of(row, "detail"));
}

static void totals_show(json_t *totals, const char *title, const char *unit, FILE *out)
{
	json_t *advice = json_object_get(totals, "advice"), *row;
	char day[16];
	size_t i;

	fprintf(out, "\n%s reports: %lld; policy: %s; %s passed: %lld, failed: %lld\n", title,
		count_get(totals, "reports"), text_of(totals, "policy"), unit, count_get(totals, "passed"),
		count_get(totals, "failed"));
	json_array_foreach(json_object_get(totals, "reporters"), i, row)
		fprintf(out, "  from %s: %lld, until %s\n", text_of(row, "name"), count_get(row, "reports"),
			day_format(row, "latest", day));
	sources_show(json_object_get(totals, "sources"), out);
	failures_show(json_object_get(totals, "failures"), out);
	if (count_get(totals, "omitted"))
		fprintf(out, "(rows that are only in the totals: %lld)\n", count_get(totals, "omitted"));
	fprintf(out, "\n%s advice: %s. %s\n", title, text_of(advice, "state"), text_of(advice, "text"));
}

static void messages_show(json_t *rows, const char *title, json_int_t total, FILE *out)
{
	char day[16];
	json_t *row;
	size_t i;

	if (total)
		fprintf(out, "\n%s: %lld\n", title, total);
	json_array_foreach(rows, i, row)
		fprintf(out, "  %s UID %lld of %s from <%s>: %s\n", text_of(row, "mailbox"), count_get(row, "uid"),
			day_format(row, "arrival", day), text_of(row, "sender"), text_of(row, "cause"));
	if (total > (json_int_t)json_array_size(rows))
		fprintf(out, "  (and %lld more)\n", total - (json_int_t)json_array_size(rows));
}

int domain_reports_show(json_t *answer, FILE *out)
{
	const char *problem = text_of(answer, "problem");

	if (*problem)
		fprintf(stderr, "porcupinectl: %s\n", problem);
	if (*problem && !count_get(answer, "messages"))
		return 1;
	fprintf(out, "Messages to %s in %lld days: %lld; duplicate reports: %lld\n", text_of(answer, "account"),
		count_get(answer, "days"), count_get(answer, "messages"), count_get(answer, "duplicates"));
	totals_show(json_object_get(answer, "dmarc"), "DMARC", "messages", out);
	totals_show(json_object_get(answer, "tls"), "TLS", "sessions", out);
	messages_show(json_object_get(answer, "broken_messages"), "Unreadable", count_get(answer, "broken"), out);
	messages_show(json_object_get(answer, "ignored_messages"), "Ignored", count_get(answer, "ignored"), out);
	return *problem != '\0';
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/page.h"

#include <stdlib.h>
#include <time.h>

#include "jvm-broker/wire/disk.h"
#include "tools/lib/keel/cleanup.h"

#define PAGE_ROWS_MAX 200

const char page_style[] =
	":root{color-scheme:light dark;--line:#8885;--bad:#c5221f;--good:#188038;--link:#1a5fb4}"
	"@media(prefers-color-scheme:dark){:root{--bad:#f28b82;--good:#81c995;--link:#8ab4f8}}"
	"body{font:15px/1.45 system-ui,sans-serif;margin:0}a{color:var(--link)}"
	"header{display:flex;flex-wrap:wrap;gap:.5em 1.5em;align-items:center;padding:.7em 1.5em;background:#1f2d3d;color:#fff}"
	"header a{color:#cfe0f5;text-decoration:none}header a[aria-current]{color:#fff;border-bottom:2px solid}"
	"header form{margin:0 0 0 auto}main{padding:.5em 1.5em 2em;overflow-x:auto}h1{font-size:1.5em}h2{font-size:1.15em}"
	"table{border-collapse:collapse;width:100%}dd,td{overflow-wrap:anywhere}"
	"td,th{text-align:left;vertical-align:top;padding:.4em 1em .4em 0;border-bottom:1px solid var(--line)}"
	"td{min-width:6em}time,button{white-space:nowrap}code,textarea{font:13px/1.45 ui-monospace,monospace}"
	"dl{display:grid;grid-template-columns:max-content auto;gap:.2em 1.5em}dt{font-weight:600}dd{margin:0}"
	"form{margin:1em 0}td form{margin:0}label{margin-right:1em}input,button,select{font:inherit;max-width:100%}"
	".login label{display:block;margin-bottom:.8em}.login input{display:block}"
	"textarea{display:block;box-sizing:border-box;width:100%;margin-bottom:1em}"
	".error{border-left:4px solid var(--bad);background:#c5221f18;padding:.6em 1em;overflow-wrap:anywhere}"
	".refused,.revoked,.unreachable,.outdated{color:var(--bad)}.running{color:var(--good)}\n";

static void html_escape(struct keel_buffer *out, const char *text)
{
	for (; *text; text++)
		if (strchr("&<>\"'", *text))
			keel_buffer_printf(out, "&#%d;", *text);
		else
			keel_buffer_putc(out, (uint8_t)*text);
}

static void html_time(struct keel_buffer *out, json_int_t seconds)
{
	const time_t time = (time_t)seconds;
	char text[64];
	struct tm tm;

	if (gmtime_r(&time, &tm) && strftime(text, sizeof(text), "%F %T", &tm))
		keel_buffer_printf(out, "<time>%s</time>", text);
}

/*
 * Appends constant markup. %s is a string, which is always escaped; %d and %t are a json_int_t, as a number and as a
 * time; %f is the hidden token of a form and takes no argument.
 */
static void html(struct page *page, const char *markup, ...)
{
	va_list arguments;

	va_start(arguments, markup);
	for (; *markup; markup++) {
		if (*markup != '%')
			keel_buffer_putc(&page->html, (uint8_t)*markup);
		else if (*++markup == 's')
			html_escape(&page->html, va_arg(arguments, const char *));
		else if (*markup == 'd')
			keel_buffer_printf(&page->html, "%" JSON_INTEGER_FORMAT, va_arg(arguments, json_int_t));
		else if (*markup == 't')
			html_time(&page->html, va_arg(arguments, json_int_t));
		else
			keel_buffer_printf(&page->html, "<input type=hidden name=token value=%s>", page->token);
	}
	va_end(arguments);
}

static void page_begin(struct page *page, const char *title)
{
	static const char *const links[][2] = { { "/", "Clients" },
						{ "/refusals", "Refusals" },
						{ "/policy", "Policy" },
						{ "/revocations", "Revocations" } };

	html(page,
	     "<!DOCTYPE html><html lang=en><meta charset=utf-8><meta name=viewport content='width=device-width'>"
	     "<title>%s - jvm-broker</title><link rel=stylesheet href=/console.css><header><b>jvm-broker</b>",
	     title);
	for (size_t i = 0; page->user && i < KEEL_COUNT(links); i++)
		html(page, "<a href='%s'%s>%s</a>", links[i][0], strcmp(title, links[i][1]) ? "" : " aria-current=page",
		     links[i][1]);
	if (page->user)
		html(page, "<form method=post action=/logout>%f%s <button>Log out</button></form>", page->user);
	html(page, "</header><main><h1>%s</h1>", title);
	if (*page->error)
		html(page, "<p class=error role=alert>%s</p>", page->error);
}

static void page_end(struct page *page)
{
	html(page, "</main></html>\n");
}

void page_failure(struct page *page)
{
	page_begin(page, "Error");
	page_end(page);
}

void page_login(struct page *page)
{
	page_begin(page, "Log in");
	html(page, "<form method=post action=/login class=login>%f"
		   "<label>User<input name=user autocomplete=username required autofocus></label>"
		   "<label>Password<input type=password name=password autocomplete=current-password required></label>"
		   "<button>Log in</button></form>"
		   "<p>To get a password, run <code>dvmctl broker password USER</code> on the broker's host.</p>");
	page_end(page);
}

/* Does any text in the value contain the search term? */
static bool value_matches(json_t *value, const char *search)
{
	const char *key;
	json_t *member;
	size_t i;

	json_array_foreach(value, i, member)
		if (value_matches(member, search))
			return true;
	json_object_foreach(value, key, member)
		if (value_matches(member, search))
			return true;
	return !*search || (json_is_string(value) && strcasestr(json_string_value(value), search));
}

static void search_form(struct page *page)
{
	html(page, "<form><input type=search name=search value='%s' aria-label=Search> <button>Search</button></form>",
	     page->search);
}

static void table_end(struct page *page, size_t matches, const char *none)
{
	html(page, "</table>");
	if (!matches)
		html(page, "<p>%s</p>", *page->search ? "Nothing matches the search." : none);
	else if (matches > PAGE_ROWS_MAX)
		html(page, "<p>Showing %d of %d. Search to see the others.</p>", (json_int_t)PAGE_ROWS_MAX,
		     (json_int_t)matches);
}

static void client_status(struct page *page, const json_t *client)
{
	html(page, "<span class='%s'>%s</span>", roster_status(client), roster_status(client));
	if (json_object_get(client, "exit_status"))
		html(page, " with status %d", wire_number(client, "exit_status"));
}

static void client_serial(struct page *page, const json_t *client)
{
	const json_int_t serial = wire_number(client, "serial"), current = state_serial(page->state);

	if (serial == current)
		html(page, "current");
	else
		html(page, "<span class='%s'>%s (serial %d)</span>",
		     json_object_get(client, "exit_status") ? "" : "outdated",
		     serial < current ? "older" : "newer than the broker's", serial);
}

static void client_row(struct page *page, const json_t *client)
{
	html(page, "<tr><td><a href='/client?id=%s'>%s</a><td>%s<td>%s<td>%s<td>%d<td>", wire_text(client, "id"),
	     *wire_text(client, "application") ? wire_text(client, "application") : "unnamed",
	     wire_text(client, "host"), wire_text(client, "user"), wire_text(client, "jdk"),
	     (json_int_t)json_array_size(json_object_get(client, "jars")));
	client_status(page, client);
	html(page, "<td>");
	client_serial(page, client);
	html(page, "<td>%t", wire_number(client, "seen"));
}

void page_clients(struct page *page)
{
	WIRE_AUTO_JSON json_t *matching = json_array();
	size_t shown = 0;
	const char *id;
	json_t *client;

	json_object_foreach(page->roster->clients, id, client)
		if (value_matches(client, page->search))
			json_array_append(matching, client);
	page_begin(page, "Clients");
	search_form(page);
	html(page, "<table><tr><th>Application<th>Host<th>User<th>JDK<th>JARs<th>Status<th>Policy<th>Last seen (UTC)");
	/* newest first, and those that have exited last */
	for (int exited = 0; exited < 2; exited++)
		for (size_t i = json_array_size(matching); i--;) {
			client = json_array_get(matching, i);
			if (!!json_object_get(client, "exit_status") == exited && shown++ < PAGE_ROWS_MAX)
				client_row(page, client);
		}
	table_end(page, shown, "No client has registered. Start one with dvm-run --broker URL.");
	page_end(page);
}

static void records_table(struct page *page, const char *id)
{
	size_t shown = 0;

	html(page, "<table><tr><th>Time (UTC)<th>Client<th>Verdict<th>Domain<th>Operation<th>Target<th>Reason");
	for (size_t i = json_array_size(page->roster->records); i--;) {
		json_t *record = json_array_get(page->roster->records, i);
		const char *verdict = wire_text(record, "verdict");

		if ((id && strcmp(id, wire_text(record, "client")) != 0) || !value_matches(record, page->search) ||
		    shown++ >= PAGE_ROWS_MAX)
			continue;
		html(page,
		     "<tr><td>%t<td><a href='/client?id=%s'>%s on %s</a><td class='%s'>%s<td>%s<td>%s<td><code>%s</code><td>%s",
		     wire_number(record, "time"), wire_text(record, "client"), wire_text(record, "application"),
		     wire_text(record, "host"), strcmp(verdict, "refused") ? "" : "refused", verdict,
		     wire_text(record, "domain"), wire_text(record, "operation"), wire_text(record, "target"),
		     wire_text(record, "reason"));
	}
	table_end(page, shown, "There are no audit records.");
}

void page_refusals(struct page *page)
{
	page_begin(page, "Refusals");
	search_form(page);
	records_table(page, NULL);
	page_end(page);
}

static void jars_table(struct page *page, const json_t *jars)
{
	json_t *jar;
	size_t i;

	html(page, "<h2>JARs</h2><table><tr><th>Path<th>SHA-256<th>Revocation");
	json_array_foreach(jars, i, jar) {
		const char *sha256 = wire_text(jar, "sha256");

		html(page, "<tr><td>%s<td><code>%s</code><td>", wire_text(jar, "path"), sha256);
		if (state_is_revoked(page->state, sha256))
			html(page, "<span class=revoked>revoked</span>");
		else
			html(page,
			     "<form method=post action=/revocations>%f<input type=hidden name=sha256 value='%s'>"
			     "<input name=reason placeholder=Reason aria-label=Reason required> <button>Revoke</button></form>",
			     sha256);
	}
	html(page, "</table>");
}

void page_client(struct page *page)
{
	const json_t *client = json_object_get(page->roster->clients, page->id);

	page_begin(page, "Client");
	if (client) {
		html(page,
		     "<dl><dt>Application<dd>%s<dt>Host<dd>%s<dt>Address<dd>%s<dt>User<dd>%s<dt>Process<dd>%d<dt>JDK<dd>%s"
		     "<dt>Started (UTC)<dd>%t<dt>Last seen (UTC)<dd>%t<dt>Status<dd>",
		     wire_text(client, "application"), wire_text(client, "host"), wire_text(client, "address"),
		     wire_text(client, "user"), wire_number(client, "pid"), wire_text(client, "jdk"),
		     wire_number(client, "started"), wire_number(client, "seen"));
		client_status(page, client);
		html(page, "<dt>Policy<dd>");
		client_serial(page, client);
		html(page, "</dl>");
		jars_table(page, json_object_get(client, "jars"));
	} else {
		html(page, "<p>This client is no longer registered.</p>");
	}
	html(page, "<h2>Refusals</h2>");
	records_table(page, page->id);
	page_end(page);
}

void page_policy_version(const struct state *state, char out[WIRE_SHA256_SIZE])
{
	KEEL_AUTO_FREE char *text = disk_path("%s\n%s", wire_text(state->published, "mode"), state_policy(state) ?: "");

	wire_sha256(text, strlen(text), out);
}

void page_policy(struct page *page)
{
	const bool audit = page->draft ? page->draft_audit
				       : !strcmp(wire_text(page->state->published, "mode"), "audit");
	char version[WIRE_SHA256_SIZE];

	page_policy_version(page->state, version);
	page_begin(page, "Policy");
	if (state_policy(page->state))
		html(page, "<p>Serial %d. The last change of policy or revocations was made by %s at %t UTC.</p>",
		     state_serial(page->state), wire_text(page->state->published, "changed_by"),
		     state_serial(page->state));
	else
		html(page,
		     "<p>No policy is published, so clients cannot start. dvm-policy(5) describes the language.</p>");
	/* the parser drops a newline after the start tag */
	html(page,
	     "<form method=post action=/policy>%f<input type=hidden name=version value='%s'>"
	     "<textarea name=policy rows=16 spellcheck=false aria-label=Policy>\n%s</textarea>"
	     "<label>Mode <select name=mode><option value=enforce>enforce: refuse and record"
	     "<option value=audit%s>audit: only record</select></label><button>Publish</button></form>",
	     version, page->draft ?: state_policy(page->state) ?: "", audit ? " selected" : "");
	page_end(page);
}

void page_revocations(struct page *page)
{
	json_t *revoked = json_object_get(page->state->published, "revoked"), *entry;
	const char *sha256;

	page_begin(page, "Revocations");
	html(page, "<p>A revoked JAR loses every right in running JVMs, and the broker no longer serves it.</p>"
		   "<form method=post action=/revocations>%f<label>SHA-256 <input name=sha256 size=64 required></label>"
		   "<label>Reason <input name=reason></label><button>Revoke</button></form>"
		   "<table><tr><th>SHA-256<th>Reason<th>By<th>Time (UTC)<th>Action");
	json_object_foreach(revoked, sha256, entry)
		html(page,
		     "<tr><td><a href='/?search=%s'><code>%s</code></a><td>%s<td>%s<td>%t<td><form method=post action=/unrevoke>"
		     "%f<input type=hidden name=sha256 value='%s'><button>Withdraw</button></form>",
		     sha256, sha256, wire_text(entry, "reason"), wire_text(entry, "by"), wire_number(entry, "time"),
		     sha256);
	html(page, "</table>");
	if (!json_object_size(revoked))
		html(page, "<p>No JAR is revoked.</p>");
	page_end(page);
}

// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/html.h"

#include <time.h>

const char keel_html_style[] =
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
	".error{border-left:4px solid var(--bad);background:#c5221f18;padding:.6em 1em;overflow-wrap:anywhere}";

static void html_escape(struct keel_buffer *out, const char *text)
{
	for (; *text; text++)
		if (strchr("&<>\"'", *text))
			keel_buffer_printf(out, "&#%d;", *text);
		else
			keel_buffer_putc(out, (uint8_t)*text);
}

static void html_time(struct keel_buffer *out, long long seconds)
{
	const time_t time = (time_t)seconds;
	char text[64];
	struct tm tm;

	if (gmtime_r(&time, &tm) && strftime(text, sizeof(text), "%F %T", &tm))
		keel_buffer_printf(out, "<time>%s</time>", text);
}

void keel_html_vappend(struct keel_buffer *out, const char *token, const char *markup, va_list arguments)
{
	for (; *markup; markup++) {
		if (*markup != '%')
			keel_buffer_putc(out, (uint8_t)*markup);
		else if (*++markup == 's')
			html_escape(out, va_arg(arguments, const char *));
		else if (*markup == 'd')
			keel_buffer_printf(out, "%lld", va_arg(arguments, long long));
		else if (*markup == 'g')
			keel_buffer_printf(out, "%.4g", va_arg(arguments, double));
		else if (*markup == 't')
			html_time(out, va_arg(arguments, long long));
		else
			keel_buffer_printf(out, "<input type=hidden name=token value=%s>", token);
	}
}

void keel_html_append(struct keel_buffer *out, const char *markup, ...)
{
	va_list arguments;

	va_start(arguments, markup);
	keel_html_vappend(out, "''", markup, arguments);
	va_end(arguments);
}

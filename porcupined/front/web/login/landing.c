// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/login/landing.h"

#include <event2/http.h>

#include "porcupined/front/web/login/login.h"
#include "tools/lib/keel/cleanup.h"

#define URL_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~%/?&=@+"
#define LANDING_MAX 2000 /* bytes; its encoded form must fit a request's header */

static void field_append(struct keel_buffer *url, const char *name, const char *value)
{
	KEEL_AUTO_FREE char *key = evhttp_encode_uri(name);
	KEEL_AUTO_FREE char *text = evhttp_encode_uri(value);

	if (key && text)
		keel_buffer_printf(url, "%c%s=%s", memchr(url->data, '?', url->len) ? '&' : '?', key, text);
}

void landing_take(struct visit *visit)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer url = { 0 };
	const char *name;
	json_t *value;

	if (keel_buffer_puts(&url, visit->path))
		return;
	json_object_foreach(visit->fields, name, value)
		field_append(&url, name, json_string_value(value));
	json_object_set_new(visit->fields, "next", json_string(keel_buffer_text(&url)));
}

/* Anything else could lead a visitor who has just given the password to another site. */
static bool landing_is_own(const struct visit *visit, const char *url)
{
	const struct page_route *route;
	char path[LANDING_MAX + 1];

	if (strlen(url) > LANDING_MAX || url[strspn(url, URL_CHARACTERS)])
		return false;
	snprintf(path, sizeof(path), "%.*s", (int)strcspn(url, "?"), url);
	route = login_route_find(&(struct visit){ .is_portal = visit->is_portal, .path = path });
	return route && !login_route_is_public(route);
}

const char *landing_get(const struct visit *visit)
{
	const char *url = visit_field(visit, "next");

	return landing_is_own(visit, url) ? url : "/";
}

const char *landing_url(struct keel_buffer *out, const struct visit *visit, const char *path)
{
	const char *url = landing_get(visit);

	if (!keel_buffer_puts(out, path) && strcmp(url, "/") != 0)
		field_append(out, "next", url);
	return keel_buffer_text(out) ?: path;
}

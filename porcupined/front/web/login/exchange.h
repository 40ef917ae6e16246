/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A visit, with what the server and the login pages know of it besides. */
#ifndef PORCUPINED_FRONT_WEB_LOGIN_EXCHANGE_H
#define PORCUPINED_FRONT_WEB_LOGIN_EXCHANGE_H

#include "porcupined/account/login/web_login.h"
#include "porcupined/front/web/visit.h"
#include "porcupined/node/node.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/web.h"

#define HTTP_TOO_MANY_REQUESTS 429
#define EXCHANGE_COOKIE_SIZE (KEEL_WEB_COOKIE_SIZE + 2 * (STORE_ADDRESS_MAX - 1))
#define EXCHANGE_STAMP_SIZE 64
#define EXCHANGE_UNAVAILABLE "The account cannot be reached at the moment. Try again shortly."

struct exchange {
	struct visit visit;
	struct web_client client;
	struct store_account account;    /* of the session */
	char stamp[EXCHANGE_STAMP_SIZE]; /* see stamp.h; may be empty */
	int64_t authenticated;           /* the ID token's auth_time, or 0 */
	struct oauth_provider *provider; /* NULL unless single sign-on is offered */
	char host[272];                  /* as the browser names the server */

	/* The server sends these cookies if they have changed. */
	char cookie[EXCHANGE_COOKIE_SIZE];      /* a secret, and after a login the address in hexadecimal */
	char flow_cookie[EXCHANGE_COOKIE_SIZE]; /* the secret of a login at the provider, and its destination */
};

static inline struct exchange *exchange_of(struct visit *visit)
{
	return KEEL_CONTAINER_OF(visit, struct exchange, visit);
}

/* Derives a value for one purpose from a secret, alike on all nodes. */
void exchange_derive(const char *purpose, const char *secret, char out[KEEL_WEB_DIGEST_SIZE]);
void exchange_redirect(struct exchange *exchange, const char *location);
/*
 * Adds the fields of a query or a form to the visit; a file of a multipart form becomes base64.
 * False if one is not text in UTF-8, or if there are too many.
 */
bool exchange_add_fields(struct exchange *exchange, const char *encoded, size_t len);

#endif

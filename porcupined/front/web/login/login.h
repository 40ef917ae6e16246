/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The login pages, and the check that precedes all other pages. */
#ifndef PORCUPINED_FRONT_WEB_LOGIN_LOGIN_H
#define PORCUPINED_FRONT_WEB_LOGIN_LOGIN_H

#include "porcupined/front/web/login/exchange.h"

#define LOGIN_OPENID_PATH VISIT_OPENID_PATH
#define LOGIN_RESET_PATH "/reset"

/* Any thread. Returns NULL if the listener has no such page. */
const struct page_route *login_route_find(const struct visit *visit);
/* Any thread. True for the steps of a login and for the logout. */
bool login_route_is_public(const struct page_route *route);
/* Any thread. Whether single sign-on is offered. */
bool login_has_provider(const struct visit *visit);
/* Any thread. error may be NULL. */
void login_show(struct exchange *exchange, int status, const char *error);
/* Any thread: a page that only reports an error. */
void login_show_error(struct exchange *exchange, int status, const char *text);

/* ---- on a worker ---- */

/* Serves the route, if the visitor may see it. */
void login_serve(struct exchange *exchange, const struct page_route *route);
/* Shows the page that follows a step of a login. */
void login_continue(struct exchange *exchange, enum visit_verdict verdict);
/* The pages before and after the login at the OpenID provider. */
void openid_begin_serve(struct visit *visit);
void openid_return_serve(struct visit *visit);
/* The page of a reset link. */
void reset_serve(struct visit *visit);

/* ---- the dashboard's password, which needs no store; on the loop ---- */

bool overview_login_is_valid(const struct visit *visit, const struct keel_web_visit *web);
void overview_login_submit(struct exchange *exchange, struct keel_web_visit *web);

#endif

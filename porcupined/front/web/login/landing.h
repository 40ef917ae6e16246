/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The page that a visitor has asked for before the login. It travels through the login's steps in the field "next". */
#ifndef PORCUPINED_FRONT_WEB_LOGIN_LANDING_H
#define PORCUPINED_FRONT_WEB_LOGIN_LANDING_H

#include "porcupined/front/web/visit.h"

/* Makes the visit's own page the destination. */
void landing_take(struct visit *visit);
/* Returns "/" unless the field is a page of this listener. */
const char *landing_get(const struct visit *visit);
/* Appends the path of a step with the destination in its query, and returns all of out. */
const char *landing_url(struct keel_buffer *out, const struct visit *visit, const char *path);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The part of the page Second factor that moves the user's mail apps to application passwords. */
#ifndef PORCUPINED_FRONT_WEB_LOGIN_MAIL_APPS_H
#define PORCUPINED_FRONT_WEB_LOGIN_MAIL_APPS_H

#include "porcupined/front/web/visit.h"

/* Serves the confirmation. Returns false for any other request. */
bool mail_apps_serve(struct visit *visit);
/* For an account that has a second factor. */
void mail_apps_show(struct visit *visit);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Serves the settings for mail clients and the MTA-STS policy. For the thread of the front's loop. */
#ifndef PORCUPINED_FRONT_WEB_AUTOCONFIG_H
#define PORCUPINED_FRONT_WEB_AUTOCONFIG_H

#include "porcupined/front/web/http.h"

/* Returns false, without a reply, unless the decoded path is that of one of the files. */
bool autoconfig_serve(struct evhttp_request *request, const char *path);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* QR codes as inline SVG, which needs no exception from the Content-Security-Policy. Pure. */
#ifndef PORCUPINED_FRONT_WEB_LOGIN_QR_H
#define PORCUPINED_FRONT_WEB_LOGIN_QR_H

#include "tools/lib/keel/buffer.h"

/* Appends nothing if the text is too long or memory is short. */
void qr_append(struct keel_buffer *html, const char *text);

#endif

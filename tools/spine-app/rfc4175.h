/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Uncompressed video over RTP (RFC 4175) with four bytes per pixel. Pure. */
#ifndef SPINE_APP_RFC4175_H
#define SPINE_APP_RFC4175_H

#include <stddef.h>
#include <stdint.h>

#include "tools/lib/spine/spine.h"

/*
 * Copies the line segments of one RTP packet into @window of @screen, clipped to it. Returns 1 for the last packet of a
 * frame, otherwise 0; or -EINVAL for a malformed packet, whose segments before the error have been drawn.
 */
int rfc4175_draw(const uint8_t *packet, size_t length, const struct spine_window *window, uint8_t *screen);

#endif

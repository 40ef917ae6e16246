/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The frame buffer in BAR 0 of a PCI display device without a driver, and one window on it. */
#ifndef SPINE_APP_SCREEN_H
#define SPINE_APP_SCREEN_H

#include "tools/spine-app/operand.h"

struct screen {
	struct spine_region *region; /* NULL without a spine device */
	uint8_t *pixels;
	struct pair mode;
	struct spine_window window;
};

/* Maps and clears the frame buffer; with @device also as the region "screen". Ends the process on failure. */
void screen_open(struct screen *screen, const char *device, const char *pci, struct pair mode);

/* Places the window, clipped to the screen, and clears its old place. False: @position is off the screen. */
bool screen_place_window(struct screen *screen, struct pair position, struct pair size);

#endif

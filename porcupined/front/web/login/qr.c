// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/login/qr.h"

#include <qrencode.h>

#define QUIET_MODULES 4
#define MODULE_PIXELS 4

void qr_append(struct keel_buffer *html, const char *text)
{
	QRcode *code = QRcode_encodeString8bit(text, 0, QR_ECLEVEL_M);
	int side;

	if (!code)
		return;
	side = code->width + 2 * QUIET_MODULES;
	keel_buffer_printf(
		html,
		"<svg class=qr role=img aria-label='QR code' width=%d height=%d viewBox='0 0 %d %d' "
		"shape-rendering=crispEdges><rect width=100%% height=100%% fill=white /><path fill=black d='",
		side * MODULE_PIXELS, side * MODULE_PIXELS, side, side);
	for (int i = 0; i < code->width * code->width; i++)
		if (code->data[i] & 1)
			keel_buffer_printf(html, "M%d %dh1v1h-1z", i % code->width + QUIET_MODULES,
					   i / code->width + QUIET_MODULES);
	keel_buffer_puts(html, "'/></svg>");
	QRcode_free(code);
}

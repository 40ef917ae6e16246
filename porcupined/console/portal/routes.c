// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/console/view/view.h"

static void start_serve(struct visit *visit)
{
	view_begin(visit, visit->principal.name);
	view_end(visit);
}

const struct page_route portal_routes[] = { { "/", start_serve }, { NULL } };
const struct view_link portal_menu[] = { { "Second factor", "/second-factor" }, { NULL } };

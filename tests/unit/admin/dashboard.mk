# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,dashboard_page,tests/unit/admin/dashboard/page.c $(patsubst %,porcupined/admin/dashboard/%.c,history page plot) \
	tools/lib/keel/buffer.c tools/lib/keel/html.c,jansson,))

# SPDX-License-Identifier: GPL-2.0-or-later
SPINECTL := $(patsubst %,tools/spinectl/%.c,command element main map request router show)
$(eval $(call program,spinectl,$(SPINECTL),spine keel,libevent jansson,))
$(eval $(call install_program,spinectl,$(SBINDIR)))

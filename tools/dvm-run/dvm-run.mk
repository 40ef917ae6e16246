# SPDX-License-Identifier: GPL-2.0-or-later
DVM_RUN := $(patsubst %,tools/dvm-run/%.c,audit local main session)
$(eval $(call program,dvm-run,$(DVM_RUN),security policy keel,libevent libcrypto jansson,))
$(eval $(call install_program,dvm-run,$(BINDIR)))

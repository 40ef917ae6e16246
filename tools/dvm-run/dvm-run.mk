# SPDX-License-Identifier: GPL-2.0-or-later
DVM_RUN := $(patsubst %,tools/dvm-run/%.c,agent audit broker cache digest import java_command link local main revocation session spool)
$(eval $(call program,dvm-run,$(DVM_RUN),archive security policy wire keel,libevent libcrypto libcurl libdeflate jansson,))
$(eval $(call install_program,dvm-run,$(BINDIR)))

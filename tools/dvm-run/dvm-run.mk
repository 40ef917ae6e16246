# SPDX-License-Identifier: GPL-2.0-or-later
DVM_RUN := $(patsubst %,tools/dvm-run/%.c,agent audit broker cache channel children import inventory java_allowed \
	java_command join keeper landlock link local local_code main prune race revocation run session spool view)
$(eval $(call program,dvm-run,$(DVM_RUN),wire archive security policy keel,libevent libcrypto libcurl libdeflate jansson,))
$(eval $(call install_program,dvm-run,$(BINDIR)))

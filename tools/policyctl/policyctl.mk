# SPDX-License-Identifier: GPL-2.0-or-later
POLICYCTL := $(patsubst %,tools/policyctl/%.c,command daemon inspect learn learn_rules learn_text main question)
$(eval $(call program,policyctl,$(POLICYCTL),audit policylint policylower policymodule access policy keel,\
	jansson libnl-genl-3.0 libevent libcrypto libsystemd liblzma zlib libzstd,))
$(eval $(call install_program,policyctl,$(BINDIR)))

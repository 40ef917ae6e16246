# SPDX-License-Identifier: GPL-2.0-or-later
DVMCTL := $(patsubst %,tools/dvmctl/%.c,broker central command diff dump explain flaw jdk main output policy print profile progress rewrite runtime state sweep text tree verify)
$(eval $(call program,dvmctl,$(DVMCTL),wire jdk change archive rewrite discharge universe verify classfile security policy keel,\
	libcrypto libdeflate libevent jansson,-lm))
$(eval $(call install_program,dvmctl,$(BINDIR)))

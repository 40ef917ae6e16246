# SPDX-License-Identifier: GPL-2.0-or-later
MANUAL_SRCS := $(sources) porcupined/node/settings.c
ifeq ($(CC_FOR_BUILD),)
$(eval $(call program,porcupined-manual,$(MANUAL_SRCS),keel))
else
# A cross-build runs this program too, but has no libkeel for the machine that builds.
$(B)/bin/porcupined-manual: $(MANUAL_SRCS) $(patsubst %,tools/lib/keel/%.c,assert buffer cleanup defaults manual setting)
	$(say) LD $@
	@mkdir -p $(@D)
	$(Q)$(CC_FOR_BUILD) $(CPPFLAGS) -O1 -o $@ $^
endif
$(eval $(call install_generated_page,porcupined.conf.5,porcupined-manual))
$(eval $(call install_generated_page,porcupined-metrics.7,porcupined-manual))

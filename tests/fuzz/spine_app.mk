# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call fuzzer,spine_app,tests/fuzz/spine_app.c $(patsubst %,tools/spine-app/%.c,operand rfc4175 source) \
	$(patsubst %,tools/lib/keel/%.c,buffer cleanup),,))
# gcc drops the unused main loop only when it optimizes.
ifeq ($(VARIANT),san)
$(call objs,tests/fuzz/spine_app.c): override CFLAGS += -O1 -Wno-old-style-declaration
endif

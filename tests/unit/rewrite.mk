# SPDX-License-Identifier: GPL-2.0-or-later
REWRITE_UNIT := $(REWRITE)
$(eval $(call unit,rewrite,tests/unit/rewrite/rewrite.c $(REWRITE_UNIT) $(CLASSFILE_SPECIMEN),,))
$(eval $(call unit,rewrite_code,tests/unit/rewrite/code.c tests/unit/rewrite/paired.c tests/unit/classfile/specimen.c \
	tests/unit/verify/program.c $(REWRITE) $(VERIFY) $(CLASSFILE) $(patsubst %,tools/lib/keel/%.c,arena buffer),,))
$(eval $(call unit,rewrite_guard,tests/unit/rewrite/guard.c tests/unit/verify/program.c \
	$(REWRITE) $(VERIFY) $(CLASSFILE) $(patsubst %,tools/lib/keel/%.c,arena buffer),,))
$(eval $(call unit,rewrite_meter,tests/unit/rewrite/meter.c tests/unit/verify/program.c \
	$(REWRITE) $(VERIFY) $(CLASSFILE) $(patsubst %,tools/lib/keel/%.c,arena buffer),,))

# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call fuzzer,spine_app,tests/fuzz/spine_app.c $(patsubst %,tools/spine-app/%.c,operand rfc4175 source) \
	$(patsubst %,tools/lib/keel/%.c,buffer cleanup),,))

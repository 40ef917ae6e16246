# SPDX-License-Identifier: GPL-2.0-or-later
MANAGESIEVE := $(sources)
MANAGESIEVE_KEEL := $(patsubst %,tools/lib/keel/%.c,base64 buffer credential sasl)
$(eval $(call library,managesieve,$(MANAGESIEVE)))

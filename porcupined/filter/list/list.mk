# SPDX-License-Identifier: GPL-2.0-or-later
LIST_CORE := $(sources)
LIST_KEEL := $(patsubst %,tools/lib/keel/%.c,base64 buffer cursor)
$(eval $(call library,list,$(LIST_CORE)))

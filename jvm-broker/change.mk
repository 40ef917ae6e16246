# SPDX-License-Identifier: GPL-2.0-or-later
CHANGE := $(patsubst %,jvm-broker/change/%.c,change classpath crew entry inherited named source)
$(eval $(call library,change,$(CHANGE)))

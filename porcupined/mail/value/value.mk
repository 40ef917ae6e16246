# SPDX-License-Identifier: GPL-2.0-or-later
VALUE := $(sources)
$(eval $(call library,value,$(VALUE)))

# SPDX-License-Identifier: GPL-2.0-or-later
MAIL_WIRE := $(sources)
$(eval $(call library,mail_wire,$(MAIL_WIRE)))
